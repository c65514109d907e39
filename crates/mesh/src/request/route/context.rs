//! The client and its request.

use std::sync::{Arc, LazyLock};

use super::{EntryPoint, RouteRequest};
use crate::model::{
    BackendScope, Destination, DestinationRules, Labels, Namespace, OutboundPolicy, Server, Service, TopologyLabels,
    UnknownHosts, View, Visibility, Workload,
};

/// The arguments of a decision.
pub(super) struct Context<'a> {
    pub(super) view: &'a View,
    pub(super) request: &'a RouteRequest<'a>,
    /// The client: the sidecar's workload, or the gateway itself. Without one only what all namespaces see is visible.
    workload: Option<&'a Workload>,
    /// Set for a call of the proxy itself.
    pub(super) call: Option<CallScope<'a>>,
    /// Set while a rule of this server of a gateway is applied.
    server: Option<&'a Server>,
}

/// Whose objects apply to a call of the proxy itself.
#[derive(Clone, Copy)]
pub(super) struct CallScope<'a> {
    /// The name to resolve if DNS is needed.
    pub(super) name: &'a str,
    /// The namespace of the reference; `None` for MeshConfig.
    pub(super) owner: Option<&'a str>,
    /// The only namespace whose ServiceEntries apply.
    pub(super) entries_of: Option<&'a str>,
    /// The URL requires TLS, which no DestinationRule may weaken.
    pub(super) https: bool,
}

impl<'a> Context<'a> {
    pub(super) fn new(view: &'a View, request: &'a RouteRequest<'a>) -> Self {
        Self { view, request, workload: view.workload.as_deref(), call: None, server: None }
    }

    pub(super) fn at(&self, server: &'a Server) -> Self {
        Self { server: Some(server), ..*self }
    }

    /// What a destination of the rule may lead to, if that is limited.
    pub(super) fn scope_of<'d>(&self, destination: &'d Destination) -> Option<&'d Arc<BackendScope>> {
        static DEFAULT: LazyLock<Arc<BackendScope>> = LazyLock::new(Arc::default);
        let is_limited = self.server.is_some_and(|server| server.protocol.is_isolated());
        destination.scope.as_ref().or_else(|| is_limited.then(|| &*DEFAULT))
    }

    /// The port of a destination that names none, unless its service has only one.
    pub(super) fn requested_port(&self) -> u16 {
        self.server_port().unwrap_or(self.request.port)
    }

    fn server_port(&self) -> Option<u16> {
        self.server?.port
    }

    pub(super) fn of_call(view: &'a View, request: &'a RouteRequest<'a>, call: CallScope<'a>) -> Self {
        Self { call: Some(call), ..Self::new(view, request) }
    }

    /// Whether a host that a ServiceEntry or a VirtualService defines may answer the request.
    pub(super) fn may_use_entry(&self, entry: &Service) -> bool {
        self.call.is_none_or(|call| {
            call.entries_of == Some(entry.name.namespace().as_str()) && entry.port(self.request.port).is_some()
        })
    }

    pub(super) fn workload(&self) -> Option<&'a Workload> {
        self.workload
    }

    /// The destination port, to which `port` in rules refers.
    pub(super) fn dialled_port(&self) -> u16 {
        match self.request.entry_point {
            EntryPoint::Workload => self.request.port,
            EntryPoint::Gateway(port) => {
                let listener = self.workload.and_then(|workload| workload.config.gateway.as_ref()?.listener(port));
                self.server_port().or(listener.map(|listener| listener.port)).unwrap_or(port)
            }
        }
    }

    pub(super) fn is_in(&self, namespace: &Namespace) -> bool {
        self.workload.is_some_and(|workload| workload.namespace == *namespace)
    }

    pub(super) fn has_labels(&self, wanted: &Labels) -> bool {
        wanted.is_empty() || self.topology_labels().is_some_and(|client| client.has(wanted))
    }

    /// A label of the client, topology labels included.
    pub(super) fn label(&self, key: &str) -> Option<&'a str> {
        self.topology_labels()?.label(key)
    }

    fn topology_labels(&self) -> Option<TopologyLabels<'a>> {
        let Workload { labels, locality, .. } = self.workload?;
        Some(TopologyLabels { labels, locality, cluster: self.view.cluster() })
    }

    pub(super) fn sees(&self, visibility: &Visibility) -> bool {
        match self.workload {
            Some(workload) => visibility.includes(&workload.namespace),
            None => *visibility == Visibility::Everywhere,
        }
    }

    pub(super) fn sees_service(&self, service: &Service) -> bool {
        self.sees(&service.config.visible_to)
            && service.config.entry.as_ref().is_none_or(|entry| self.sees(&entry.visible_to))
    }

    pub(super) fn sees_port(&self, service: &Service, port: u16) -> bool {
        let visible_to = service.config.entry.as_ref().and_then(|entry| entry.ports_visible_to.get(&port));
        visible_to.is_none_or(|visible_to| self.sees(visible_to))
    }

    /// Whether the client may not dial hosts that the mesh does not know.
    pub(super) fn is_restricted(&self) -> bool {
        self.outbound().is_some_and(|outbound| outbound.unknown != UnknownHosts::Allow)
    }

    /// Selects the rules for a client: those of its own namespace, or else the first in the compiler's order.
    ///
    /// A rule that the root namespace exports is a default for the mesh, also for the gateways in that namespace.
    pub(super) fn destination_rules<'s>(&self, service: &'s Service) -> Option<&'s DestinationRules> {
        let is_override = |rules: &DestinationRules| {
            let namespace = rules.origin.namespace.as_str();
            (!rules.of_service || (rules.is_private() && namespace != service.name.namespace().as_str()))
                && self.workload().is_some_and(|workload| workload.namespace.as_str() == namespace)
        };
        let rules = service.config.destinations.iter().map(Arc::as_ref).filter(|rules| self.applies(rules));
        rules.min_by_key(|rules| !is_override(rules))
    }

    pub(super) fn applies(&self, rules: &DestinationRules) -> bool {
        let is_trusted = |call: CallScope<'_>| rules.of_service || call.owner == Some(rules.origin.namespace.as_str());
        if self.call.is_some_and(|call| call.https || !is_trusted(call)) {
            return false;
        }
        match self.workload {
            Some(workload) => rules.applies_to(&workload.namespace, &workload.labels),
            None => rules.of_service && rules.workload_selector.is_empty() && self.sees(&rules.visible_to),
        }
    }

    /// `region/zone/subzone`, or empty.
    pub(super) fn locality(&self) -> &'a str {
        self.workload.map_or("", |workload| workload.locality.as_str())
    }

    /// The Sidecar's outbound policy; a gateway has none.
    pub(super) fn outbound(&self) -> Option<&'a OutboundPolicy> {
        let of_workload = self.request.entry_point == EntryPoint::Workload;
        self.workload.filter(|_| of_workload).map(|workload| &workload.config.outbound)
    }
}
