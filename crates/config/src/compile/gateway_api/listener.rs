//! One listener of a Gateway or a ListenerSet: its protocol, host, kinds of routes and certificates.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::gateway_api::{GROUP, GatewayListener, ListenerTls, ParentReference};
use federation_crds::{Kind, Manifest};
use mesh::model::{HostPattern, ServerTlsMode};
use serde_json::Value;

use super::certificates::ListenerCertificates;
use super::client_validation::{ClientValidation, ClientValidations};
use super::matches::hostname;
use super::material::roots_beside;
use super::problem::{Problem, without_effect};
use super::rules::Rules;
use super::tls_options::TlsOptions;
use crate::compile::unprotected::Unprotected;
use crate::finding::Finding;
use crate::gateway_status::{Condition, ListenerStatus, Port, Proxies};
use crate::mesh_config::NamespaceSelector;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::ServedGateway;
use crate::resolve::gateway_ports::RESERVED_PORTS;
use crate::resolve::gateways::Gateways;
use crate::resolve::secrets::ResolvedSecret;

const PROTOCOLS: [(&str, Protocol); 5] = [
    ("HTTP", Protocol::Http),
    ("HTTPS", Protocol::Https),
    ("TLS", Protocol::Tls),
    ("TCP", Protocol::Tcp),
    ("UDP", Protocol::Udp),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    Http,
    Https,
    Tls,
    Tcp,
    Udp,
}

impl Protocol {
    fn route_kinds(self) -> &'static [Kind] {
        match self {
            Self::Http | Self::Https => &[Kind::HttpRoute, Kind::GrpcRoute],
            Self::Tls => &[Kind::TlsRoute],
            Self::Tcp => &[Kind::TcpRoute],
            Self::Udp => &[Kind::UdpRoute],
        }
    }
}

pub(super) struct Listener<'a> {
    /// The Gateway or ListenerSet that defines it.
    pub(super) owner: &'a Manifest,
    pub(super) spec: &'a GatewayListener,
    pub(super) path: String,
    pub(super) protocol: Protocol,
    pub(super) port: Port,
    pub(super) host: HostPattern,
    pub(super) kinds: Vec<Kind>,
    /// The certificates of its valid references, if it terminates TLS. Without any, it rejects handshakes.
    pub(super) certificates: Option<Vec<ResolvedSecret<'a>>>,
    pub(super) clients: Option<Arc<ClientValidation>>,
    pub(super) options: TlsOptions,
    /// Another TLS listener of its port matches some of its host names.
    pub(super) overlaps: bool,
    pub(super) rejection: Option<Problem>,
    pub(super) conflict: Option<Problem>,
    unresolved: Vec<Problem>,
    pub(super) attached_routes: usize,
    /// The rules of the routes that share each host, oldest route first.
    pub(super) hosts: BTreeMap<HostPattern, Vec<Rules>>,
    /// The closed rules of routes whose host name cannot be repaired, with their namespace and size.
    pub(super) for_unknown_hosts: Vec<(&'a str, Rules, usize)>,
    pub(super) unprotected: Unprotected,
}

impl<'a> Listener<'a> {
    /// The listeners of a Gateway, or of one of its ListenerSets.
    pub(super) fn all_of(
        resolved: &'a Resolved<'a>,
        (gateway, clients): (&ServedGateway, &ClientValidations),
        (owner, specs): (&'a Manifest, &'a [GatewayListener]),
    ) -> Vec<Self> {
        let read = |(index, spec): (usize, &'a GatewayListener)| {
            let mut listener = Self {
                owner,
                spec,
                path: format!("spec.listeners[{index}]"),
                protocol: Protocol::Tcp,
                port: Port { number: spec.port.try_into().unwrap_or_default(), is_udp: spec.protocol == "UDP" },
                host: HostPattern::any(),
                kinds: Vec::new(),
                certificates: None,
                clients: clients.of_port(spec.port).filter(|_| spec.protocol == "HTTPS").cloned(),
                options: TlsOptions::default(),
                overlaps: false,
                rejection: None,
                conflict: None,
                unresolved: Vec::new(),
                attached_routes: 0,
                hosts: BTreeMap::new(),
                for_unknown_hosts: Vec::new(),
                unprotected: Unprotected::default(),
            };
            listener.rejection = listener.read(resolved, gateway).err();
            listener
        };
        specs.iter().enumerate().map(read).collect()
    }

    pub(super) fn is_selected_by(&self, ParentReference { section_name, port, .. }: &ParentReference) -> bool {
        section_name.as_ref().is_none_or(|name| *name == self.spec.name)
            && port.is_none_or(|port| port == self.spec.port)
    }

    fn read(&mut self, resolved: &'a Resolved<'a>, gateway: &ServedGateway) -> Result<(), Problem> {
        let spec = self.spec;
        let path = self.path.clone();
        let known = PROTOCOLS.into_iter().find(|(name, _)| *name == spec.protocol);
        (_, self.protocol) = known.ok_or_else(|| Problem {
            reason: "UnsupportedProtocol",
            ..Problem::unknown_word(format!("{path}.protocol"), &spec.protocol, &PROTOCOLS.map(|(name, _)| name))
        })?;
        // The host of an invalid listener must be known too, because it stays reserved.
        let allowed_routes = self.read_allowed_routes();
        if let Some(text) = &spec.hostname {
            let path = format!("{path}.hostname");
            if matches!(self.protocol, Protocol::Tcp | Protocol::Udp) {
                return Err(Problem::unsupported(path, "TCP and UDP have no host names", "remove the field"));
            }
            self.host = hostname(text, &path)?;
        }
        allowed_routes?;
        self.check_port(resolved, gateway)?;
        self.options = TlsOptions::read(spec, &path)?;
        let mode = spec.tls.as_ref().map(|tls| (tls, tls.mode.as_deref().unwrap_or("Terminate")));
        let invalid = |message, hint| Err(Problem::unsupported(format!("{path}.tls"), message, hint));
        match (self.protocol, mode) {
            (Protocol::Https, Some((_, "Terminate"))) if self.options.is_mesh() => {
                if self.clients.is_some() {
                    return invalid(
                        "ISTIO_MUTUAL cannot use the roots in spec.tls.frontend",
                        "exempt the port with perPort",
                    );
                }
            }
            (Protocol::Https | Protocol::Tls, Some((tls, "Terminate"))) => {
                let certificates = ListenerCertificates::read(resolved, self.owner, tls, &path);
                self.unresolved.splice(..0, certificates.unresolved);
                self.certificates = Some(certificates.found);
                self.apply_terminate_mode(resolved, tls);
            }
            (Protocol::Tls, Some((_, "Passthrough"))) | (Protocol::Http | Protocol::Tcp | Protocol::Udp, None) => {}
            (Protocol::Https | Protocol::Tls, None) => {
                return invalid("this protocol needs tls", "add tls.certificateRefs with the name of a Secret");
            }
            (Protocol::Https | Protocol::Tls, Some(_)) => {
                return invalid("the mode is not supported", "use Terminate, or Passthrough with the protocol TLS");
            }
            (_, Some(_)) => return invalid("this protocol has no TLS", "use the protocol HTTPS or TLS"),
        }
        self.reject_filters()
    }

    /// A filter may be a login, so the listener must not serve without it.
    fn reject_filters(&self) -> Result<(), Problem> {
        let is_empty = |filters: &Value| filters.as_array().is_some_and(Vec::is_empty);
        match &self.spec.filters {
            None => Ok(()),
            Some(Value::Object(phases)) if phases.values().all(is_empty) => Ok(()),
            Some(_) => Err(Problem::unsupported(
                format!("{}.filters", self.path),
                "filters of listeners are not implemented",
                "use an ExternalAuth filter in the routes, or an AuthorizationPolicy with action CUSTOM",
            )),
        }
    }

    /// If the Gateway validates clients too, its roots and the stricter mode apply.
    fn apply_terminate_mode(&mut self, resolved: &Resolved<'_>, tls: &ListenerTls) {
        let Some(mode @ (ServerTlsMode::Mutual | ServerTlsMode::OptionalMutual)) = self.options.mode else { return };
        if let Some(of_gateway) = &mut self.clients {
            if of_gateway.mode != ServerTlsMode::Mutual {
                Arc::make_mut(of_gateway).mode = mode;
            }
            return;
        }
        let Some(first) = tls.certificate_refs.first() else { return };
        let path = format!("{}.tls.certificateRefs[0]", self.path);
        let mut clients = ClientValidation { mode, roots: Arc::default(), rejection: None, unresolved: Vec::new() };
        match roots_beside(resolved, self.owner, first, &path) {
            Ok(roots) => clients.roots = Arc::new(roots),
            Err(problem) => {
                clients.rejection = Some(Problem { reason: "NoValidCACertificate", ..problem.clone() });
                let is_new = self.unresolved.iter().all(|known| known.message != problem.message);
                self.unresolved.extend(is_new.then_some(problem));
            }
        }
        self.clients = Some(Arc::new(clients));
    }

    fn read_allowed_routes(&mut self) -> Result<(), Problem> {
        let allowed = self.spec.allowed_routes.as_ref();
        let path = format!("{}.allowedRoutes", self.path);
        let named = allowed.map(|allowed| allowed.kinds.as_slice()).unwrap_or_default();
        let suitable = self.protocol.route_kinds();
        if named.is_empty() {
            self.kinds = suitable.into();
        }
        for (index, it) in named.iter().enumerate() {
            match Kind::find(it.group.as_deref().unwrap_or(GROUP), &it.kind).filter(|kind| suitable.contains(kind)) {
                Some(kind) if self.kinds.contains(&kind) => {}
                Some(kind) => self.kinds.push(kind),
                None => {
                    let path = format!("{path}.kinds[{index}]");
                    let message = format!("{:?} cannot attach to this listener", it.kind);
                    self.unresolved.push(Problem::new(
                        "InvalidRouteKinds",
                        path,
                        message,
                        format!("use {}", Vec::from_iter(suitable.iter().map(|kind| kind.as_str())).join(" or ")),
                    ));
                }
            }
        }
        let Some(namespaces) = allowed.and_then(|allowed| allowed.namespaces.as_ref()) else { return Ok(()) };
        match namespaces.from.as_deref().unwrap_or("Same") {
            "Selector" if namespaces.selector.as_ref().and_then(NamespaceSelector::of).is_none() => {
                let hint = "set matchLabels, or matchExpressions with In, NotIn, Exists or DoesNotExist";
                Err(Problem::unsupported(
                    format!("{path}.namespaces.selector"),
                    "the selector is missing or invalid",
                    hint,
                ))
            }
            "Same" | "All" | "Selector" => Ok(()),
            other => Err(Problem::unknown_word(format!("{path}.namespaces.from"), other, &["Same", "All", "Selector"])),
        }
    }

    fn check_port(&self, resolved: &Resolved<'_>, gateway: &ServedGateway) -> Result<(), Problem> {
        let unavailable =
            |message: String, hint| Err(Problem::new("PortUnavailable", format!("{}.port", self.path), message, hint));
        let Port { number, is_udp } = self.port;
        let ports = |name| resolved.services().get(name).into_iter().flat_map(|it| &it.ports);
        let has_port = |name| ports(name).any(|it| it.number == number && it.protocol.is_udp() == is_udp);
        let gateways = Gateways::of(resolved);
        let pods = gateways.pods_of_api_gateway(&gateway.name).into_iter().flatten();
        let pods = pods.filter_map(|pod| resolved.workloads().get(pod));
        let targets = pods.flat_map(|pod| resolved.gateway_ports.of_listener(&gateway.proxies, pod, self.port));
        if let Some(reserved) = targets.chain([self.port]).find(|it| RESERVED_PORTS.contains(&it.number)) {
            return unavailable(format!("the gateway uses port {} itself", reserved.number), "use another port");
        }
        match &gateway.proxies {
            Proxies::Existing(services) if !services.iter().any(has_port) => {
                let transport = if is_udp { "UDP " } else { "" };
                unavailable(
                    format!("the gateway's Service has no {transport}port {number}"),
                    "add the port to the Service",
                )
            }
            _ => Ok(()),
        }
    }

    /// Whether it wins over newer listeners. No missing Secret or ConfigMap changes that.
    pub(super) fn holds_its_place(&self) -> bool {
        self.rejection.is_none() && self.conflict.is_none()
    }

    /// Whether it is known which host it has, or would have without its mistakes.
    pub(super) fn has_known_host(&self) -> bool {
        let is_read = self.spec.hostname.is_none() || self.host != HostPattern::any();
        is_read && matches!(self.protocol, Protocol::Http | Protocol::Https | Protocol::Tls)
    }

    /// Whether the gateway opens its port.
    pub(super) fn is_open(&self) -> bool {
        self.obstacles().next().is_none()
    }

    /// Whether requests can reach its routes.
    pub(super) fn serves(&self) -> bool {
        self.is_open() && self.certificates.as_ref().is_none_or(|all| !all.is_empty())
    }

    /// Whether the gateway can add TLS to what it forwards.
    pub(super) fn may_originate_tls(&self) -> bool {
        !self.port.is_udp && !self.passes_tls_through()
    }

    pub(super) fn passes_tls_through(&self) -> bool {
        self.protocol == Protocol::Tls && self.certificates.is_none()
    }

    fn obstacles(&self) -> impl Iterator<Item = &Problem> {
        self.rejection.iter().chain(&self.conflict).chain(self.clients.iter().flat_map(|it| &it.rejection))
    }

    /// Its findings, without those of the Gateway's client validation.
    pub(super) fn findings(&self) -> impl Iterator<Item = Finding> {
        let has_references = self.spec.tls.as_ref().is_some_and(|it| !it.certificate_refs.is_empty());
        let why_unused = match self.options.is_mesh() {
            true => Some("the gateway presents its mesh certificate with ISTIO_MUTUAL"),
            false => {
                self.passes_tls_through().then_some("the backend presents the certificate if TLS is passed through")
            }
        };
        let unused = why_unused.filter(|_| has_references && self.is_open()).map(|why| ("certificateRefs", why));
        let ignored = self.options.ignored.iter().map(|why| ("options", why.as_str())).chain(unused);
        let problems =
            self.rejection.iter().chain(&self.conflict).chain(&self.unresolved).map(|it| it.finding(self.owner));
        problems
            .chain(ignored.map(|(field, why)| without_effect(self.owner, format!("{}.tls.{field}", self.path), why)))
    }

    pub(super) fn status(&self, of_gateway: Option<&Problem>) -> ListenerStatus {
        let conflicted = match Condition::unless("Conflicted", &self.conflict) {
            none if none.is_true => Condition { is_true: false, reason: "NoConflicts", ..none },
            conflict => Condition { is_true: true, ..conflict },
        };
        let own = self.obstacles().chain(&self.unresolved).filter(|_| !self.serves());
        let mut programmed = Condition::unless("Programmed", of_gateway.into_iter().chain(own));
        if !programmed.is_true && programmed.reason != conflicted.reason {
            programmed.reason = "Invalid";
        }
        let unresolved = self.unresolved.iter().chain(self.clients.iter().flat_map(|it| &it.unresolved));
        let accepted = Condition::unless("Accepted", self.obstacles());
        let resolved = Condition::unless("ResolvedRefs", unresolved);
        let overlapping = self.overlaps.then(|| Condition {
            kind: "OverlappingTLSConfig",
            is_true: true,
            reason: "OverlappingHostnames",
            message: "another listener of this port matches some of the same host names".to_owned(),
        });
        ListenerStatus {
            name: self.spec.name.clone(),
            supported_kinds: self.kinds.iter().map(|kind| kind.as_str()).collect(),
            attached_routes: self.attached_routes,
            conditions: [accepted, conflicted, resolved, programmed].into_iter().chain(overlapping).collect(),
        }
    }
}
