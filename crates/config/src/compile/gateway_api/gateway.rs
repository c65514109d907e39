//! One Gateway: whether it is accepted, its listeners and ListenerSets, and the pods that run it.

use std::collections::BTreeMap;

use federation_crds::Manifest;
use federation_crds::gateway_api::GatewaySpec;
use mesh::model::{ServerTlsMode, Workload};

use super::backend_tls::BackendTls;
use super::client_validation::ClientValidations;
use super::listener::Listener;
use super::problem::{Problem, without_effect};
use super::room::Room;
use crate::compile::compiled::Compiled;
use crate::compile::json_size::json_size;
use crate::finding::{Finding, Severity, codes};
use crate::gateway_status::{Condition, GatewayStatus, ListenerSetStatus, ListenerStatus, Proxies, Status};
use crate::object::{self, reference_of};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::{GatewayApi, SERVICE_TYPE_ANNOTATION, ServedGateway, ServedListenerSet};
use crate::resolve::gateways::Gateways;

/// What a listener takes in the proxy's configuration besides its routes and what its owner wrote, in bytes.
const LISTENER_BYTES: usize = 512;

pub(super) struct Gateway<'a> {
    pub(super) served: &'a ServedGateway,
    /// Why no pod runs any of it.
    pub(super) rejection: Option<Problem>,
    /// Its own listeners first, then its ListenerSets, oldest first.
    pub(super) groups: Vec<ListenerGroup<'a>>,
    /// By `<namespace>/<pod>`.
    pub(super) pods: Vec<(&'a str, &'a Workload)>,
    pub(super) room: Room<'a>,
    pub(super) closed_room: Room<'a>,
    clients: ClientValidations,
    pub(super) backend_tls: BackendTls,
}

/// The listeners of a Gateway itself, or of one ListenerSet.
pub(super) struct ListenerGroup<'a> {
    pub(super) owner: &'a Manifest,
    /// Why a ListenerSet is not attached. It has no listeners then.
    pub(super) rejection: Option<Problem>,
    pub(super) listeners: Vec<Listener<'a>>,
}

impl<'a> Gateway<'a> {
    pub(super) fn new(resolved: &'a Resolved<'a>, served: &'a ServedGateway, compiled: &mut Compiled) -> Self {
        let spec = &served.gateway.spec;
        let gateways = Gateways::of(resolved);
        let keys = gateways.pods_of_api_gateway(&served.name).into_iter().flatten();
        let pods = keys
            .filter_map(|key| resolved.workloads().get_key_value(key))
            .map(|(key, it)| (key.as_str(), it))
            .collect();
        let clients = ClientValidations::new(resolved, served);
        let listeners = Listener::all_of(resolved, (served, &clients), (&served.manifest, &spec.listeners));
        if spec.default_scope.as_ref().is_some_and(|scope| scope != "None") {
            compiled.findings.push(without_effect(
                &served.manifest,
                "spec.defaultScope",
                "default Gateways are not implemented",
            ));
        }
        let class = GatewayApi::of(resolved).classes.get(spec.gateway_class_name.as_str()).cloned();
        let of_class = class.filter(|class| class.spec.parameters_ref.is_some()).map(|_| {
            let hint = "remove parametersRef from the GatewayClass";
            Problem::new("InvalidParameters", "spec.gatewayClassName", "the class is not accepted", hint)
        });
        Self {
            served,
            rejection: of_class.or_else(|| rejection(spec)),
            groups: vec![ListenerGroup { owner: &served.manifest, rejection: None, listeners }],
            pods,
            room: Room::of_gateway(),
            closed_room: Room::of_closed_routes(),
            clients,
            backend_tls: BackendTls::new(resolved, served),
        }
    }

    /// ListenerSets must come oldest first.
    pub(super) fn add_listener_set(&mut self, resolved: &'a Resolved<'a>, served: &'a ServedListenerSet) {
        let owner = &served.manifest;
        let specs = &served.set.spec.listeners;
        let problem = |reason, message, hint| Some(Problem::new(reason, "spec.parentRef", message, hint));
        let rejection = if !served.is_allowed {
            problem(
                "NotAllowed",
                "the Gateway allows no ListenerSets of this namespace",
                "ask its owner to set allowedListeners",
            )
        } else if self.rejection.is_some() {
            problem("ParentNotAccepted", "the Gateway is not accepted", "see the Gateway's status")
        } else if !self.room.take(owner.namespace(), specs.len() * LISTENER_BYTES + json_size(specs)) {
            problem(
                "TooManyListeners",
                "the Gateway has no room for more listeners of this namespace",
                "use another Gateway",
            )
        } else {
            None
        };
        let specs = if rejection.is_none() { specs.as_slice() } else { &[] };
        let listeners = Listener::all_of(resolved, (self.served, &self.clients), (owner, specs));
        self.groups.push(ListenerGroup { owner, rejection, listeners });
    }

    /// The listeners whose ports are opened.
    pub(super) fn open_listeners(&self) -> impl Iterator<Item = &Listener<'a>> {
        let all = self.groups.iter().flat_map(|group| &group.listeners);
        all.filter(|listener| self.rejection.is_none() && listener.is_open())
    }

    /// The other listeners.
    pub(super) fn closed_listeners(&self) -> impl Iterator<Item = &Listener<'a>> {
        let all = self.groups.iter().flat_map(|group| &group.listeners);
        all.filter(|listener| self.rejection.is_some() || !listener.is_open())
    }

    /// Adds the status and the findings of the Gateway and its ListenerSets.
    pub(super) fn report(&self, status: &mut Status, findings: &mut Vec<Finding>) {
        let ServedGateway { manifest, gateway, proxies, .. } = self.served;
        let Some((own, sets)) = self.groups.split_first() else { return };
        let of_clients = self.clients.all().flat_map(|it| it.unresolved.iter().chain(&it.rejection));
        let unresolved = self.backend_tls.identity.as_ref().err();
        findings.extend(self.rejection.iter().chain(unresolved).chain(of_clients).map(|it| it.finding(manifest)));
        findings.extend(self.finding_without_pods());
        findings.extend(self.unused_port_settings());
        findings.extend(self.groups.iter().flat_map(|group| &group.listeners).flat_map(Listener::findings));

        let mut attached_listener_sets = 0;
        for set in sets {
            findings.extend(set.rejection.iter().map(|problem| problem.finding(set.owner)));
            let (accepted, listeners) = set.status(set.rejection.as_ref(), Listener::serves);
            attached_listener_sets += usize::from(accepted.is_true);
            status
                .listener_sets
                .insert(set.owner.key(), ListenerSetStatus { gateway: manifest.key(), accepted, listeners });
        }
        let mut ports = BTreeMap::new();
        for listener in self.open_listeners() {
            ports.entry(listener.port).or_insert_with(|| listener.spec.protocol.to_lowercase());
        }
        let (accepted, listeners) = own.status(self.rejection.as_ref(), Listener::is_open);
        let conditions = [resolved_refs(unresolved, &listeners)].into_iter().chain(self.insecure_mode()).collect();
        let generation = gateway.metadata.generation;
        let proxies = proxies.clone();
        let reported =
            GatewayStatus { generation, accepted, conditions, proxies, listeners, attached_listener_sets, ports };
        status.gateways.insert(manifest.key(), reported);
    }

    /// A wrong number in `perPort` leaves the port that was meant without its validation.
    fn unused_port_settings(&self) -> impl Iterator<Item = Finding> {
        let frontend = self.served.gateway.spec.tls.iter().flat_map(|tls| &tls.frontend);
        let specs = || self.groups.iter().flat_map(|group| &group.listeners).map(|listener| listener.spec);
        let entries = frontend.flat_map(|it| it.per_port.iter().enumerate());
        let unused =
            entries.filter(move |(_, entry)| !specs().any(|it| it.port == entry.port && it.protocol == "HTTPS"));
        unused.map(|(index, entry)| {
            let path = format!("spec.tls.frontend.perPort[{index}].port");
            let message = format!("no HTTPS listener has port {}", entry.port);
            without_effect(&self.served.manifest, path, &message)
                .hint("use the listener's port, not the target port of its Service")
        })
    }

    fn insecure_mode(&self) -> Option<Condition> {
        self.clients.all().any(|it| it.mode == ServerTlsMode::InsecureFallback).then(|| Condition {
            kind: "InsecureFrontendValidationMode",
            is_true: true,
            reason: "ConfigurationChanged",
            message: "clients without a valid certificate are admitted".to_owned(),
        })
    }

    fn finding_without_pods(&self) -> Option<Finding> {
        let object = reference_of(self.served.manifest.key());
        let finding = |code, message: &str| object::finding(&object, "spec.addresses", code, message);
        match &self.served.proxies {
            Proxies::Unusable(why) => Some(
                finding(codes::REFERENCED_RESOURCE_NOT_FOUND, why)
                    .hint("name the Service of an ingress gateway in the same namespace, or remove the addresses"),
            ),
            _ if !self.pods.is_empty() || self.rejection.is_some() => None,
            Proxies::Existing(_) => Some(finding(codes::NO_MATCHING_WORKLOADS, "the Service selects no gateway pod")),
            // That is usual for files, and for the first seconds of a Gateway.
            Proxies::Managed => Some(Finding {
                severity: Severity::Info,
                ..finding(codes::NO_MATCHING_WORKLOADS, "no pod runs the Gateway yet").hint(
                    "on Kubernetes, the agent deploys pods if it is allowed to; otherwise name the Service of an ingress \
                     gateway in an address of type Hostname",
                )
            }),
        }
    }
}

impl<'a> ListenerGroup<'a> {
    /// The condition `Accepted`, which needs one valid listener, and the status of each listener.
    fn status(
        &self,
        rejection: Option<&Problem>,
        is_valid: fn(&Listener<'a>) -> bool,
    ) -> (Condition, Vec<ListenerStatus>) {
        let invalid: Vec<&str> =
            self.listeners.iter().filter(|it| !is_valid(it)).map(|it| it.spec.name.as_str()).collect();
        let mut accepted = Condition::unless("Accepted", rejection);
        if accepted.is_true && !invalid.is_empty() {
            let is_true = invalid.len() < self.listeners.len();
            let message = format!("invalid listeners: {}", invalid.join(", "));
            accepted = Condition { is_true, reason: "ListenersNotValid", message, ..accepted };
        }
        (accepted, self.listeners.iter().map(|listener| listener.status(rejection)).collect())
    }
}

/// The Gateway's condition sums up those of its own listeners.
fn resolved_refs(own: Option<&Problem>, listeners: &[ListenerStatus]) -> Condition {
    let condition = Condition::unless("ResolvedRefs", own);
    let is_unresolved = |it: &&ListenerStatus| it.conditions.iter().any(|it| it.kind == condition.kind && !it.is_true);
    match listeners.iter().find(is_unresolved).filter(|_| condition.is_true) {
        Some(listener) => {
            let message = format!("see the status of listener {}", listener.name);
            Condition { is_true: false, reason: "ListenersNotResolved", message, ..condition }
        }
        None => condition,
    }
}

fn rejection(spec: &GatewaySpec) -> Option<Problem> {
    for (index, address) in spec.addresses.iter().enumerate() {
        // Without the field, a Gateway that is meant for the cluster could get a public address.
        if address.routability.as_ref().is_some_and(|scope| !scope.is_empty()) {
            let path = format!("spec.addresses[{index}].routability");
            let hint = format!(
                "remove the field; for an internal address, annotate the Gateway with {SERVICE_TYPE_ANNOTATION}: ClusterIP"
            );
            return Some(Problem::new("UnsupportedAddress", path, "routability is not implemented", hint));
        }
        let message = match (address.kind.as_deref().unwrap_or("IPAddress"), address.value.as_deref()) {
            ("IPAddress", Some(value)) if !value.is_empty() && value.parse::<std::net::IpAddr>().is_err() => {
                format!("{value:?} is not an IP address")
            }
            ("IPAddress" | "Hostname", _) => continue,
            (other, _) => format!("the type {other:?} is not supported"),
        };
        let hint = "use the type IPAddress for the address of a load balancer, or Hostname for an existing Service";
        return Some(Problem::new("UnsupportedAddress", format!("spec.addresses[{index}]"), message, hint));
    }
    let parameters = spec.infrastructure.as_ref()?.parameters_ref.as_ref()?;
    (!parameters.group.is_empty() || parameters.kind.as_deref() != Some("ConfigMap") || parameters.namespace.is_some())
        .then(|| {
            let path = "spec.infrastructure.parametersRef";
            let message = "parameters must be a ConfigMap in the Gateway's namespace";
            Problem::new("InvalidParameters", path, message, "set group: \"\" and kind: ConfigMap")
        })
}
