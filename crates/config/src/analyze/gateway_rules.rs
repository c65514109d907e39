//! Rules for gateways that contain a Service port or a mesh identity which Istio would not match.
//!
//! Such a value can deny a request, but cannot grant access.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::istio::authorization_policy::{Action, PolicyRule};
use mesh::CollectTree as _;
use mesh::model::{Effect, GatewayConfig, Workload};
use mesh::request::is_anonymous_in_istio;

use crate::compile::istio::security::PortNames;

/// The fields of a source that match the client's identity, without their prefix `not`.
const IDENTITY_FIELDS: [&str; 4] = ["principals", "namespaces", "serviceAccounts", "trustDomains"];
/// The keys of the conditions that match the client's identity.
const IDENTITY_KEYS: [&str; 5] = [
    "source.principal",
    "source.namespace",
    "source.serviceAccount",
    "source.trustDomain",
    "request.headers[x-forwarded-client-cert]",
];

/// A gateway's pod that the policy selects.
pub(super) struct GatewayPod<'a> {
    pub(super) config: Arc<GatewayConfig>,
    pub(super) workload: &'a Workload,
}

/// The texts of a finding about a rule.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Note {
    pub(super) message: String,
    pub(super) hint: String,
}

/// A list of a rule that is not empty, such as `ports` or `notPrincipals`.
struct List<'a> {
    values: Vec<&'a str>,
    is_negated: bool,
}

impl List<'_> {
    fn effect(&self, action: Action) -> Effect {
        match (action, self.is_negated) {
            (Action::Allow, false) | (Action::Deny | Action::Custom, true) => Effect::Grants,
            _ => Effect::Restricts,
        }
    }

    fn has_port(&self, port: u16) -> bool {
        self.values.iter().any(|value| value.parse() == Ok(port))
    }
}

/// The notes about one rule. Replicas of a gateway give the same notes, which are returned once.
pub(super) fn notes(action: Action, rule: &PolicyRule, gateways: &[GatewayPod<'_>]) -> BTreeSet<Note> {
    let ports = port_lists(rule);
    let identities = identity_lists(rule);

    let mut notes = BTreeSet::new();
    for gateway in gateways {
        for list in &ports {
            notes.extend(service_ports(list, list.effect(action), gateway));
        }
        notes.extend(identities.iter().filter_map(|list| mesh_identity(list.effect(action), &gateway.config)));
    }
    notes
}

fn port_lists(rule: &PolicyRule) -> Vec<List<'_>> {
    let operations = rule.to.iter().flat_map(|to| &to.operation);
    let lists = operations.flat_map(|it| [(&it.ports, false), (&it.not_ports, true)]);
    let lists = lists.map(|(ports, is_negated)| List { values: ports.iter().map(|it| &**it).collect(), is_negated });
    lists.chain(condition_lists(rule, &["destination.port"])).filter(|list| !list.values.is_empty()).collect()
}

fn identity_lists(rule: &PolicyRule) -> Vec<List<'_>> {
    let is_identity =
        |name: &str| IDENTITY_FIELDS.iter().any(|it| name.trim_start_matches("not").eq_ignore_ascii_case(it));
    let fields = rule.from.iter().flat_map(|from| &from.source).flat_map(|source| source.fields());
    let lists = fields.filter(|(name, _)| is_identity(name));
    let lists = lists.map(|(name, values)| List { values, is_negated: name.starts_with("not") });
    lists.chain(condition_lists(rule, &IDENTITY_KEYS)).filter(|list| !list.values.is_empty()).collect()
}

fn condition_lists<'a>(rule: &'a PolicyRule, keys: &'static [&str]) -> impl Iterator<Item = List<'a>> {
    let conditions = rule.when.iter().filter(move |when| keys.iter().any(|key| when.key.eq_ignore_ascii_case(key)));
    let lists = conditions.flat_map(|when| [(&when.values, false), (&when.not_values, true)]);
    lists.map(|(values, is_negated)| List { values: values.iter().map(String::as_str).collect(), is_negated })
}

/// One note for each listener that the list means by a Service port, and not by the port of the pod.
fn service_ports(list: &List<'_>, effect: Effect, gateway: &GatewayPod<'_>) -> Vec<Note> {
    let tcp = gateway.config.listeners.iter().map(|it| PortNames::of(it, false, gateway.workload));
    let udp = gateway.config.udp_listeners.iter().map(|it| PortNames::of(it, true, gateway.workload));

    let note = |PortNames { of_pod, of_services }| {
        let port = of_services.into_iter().find(|port| list.has_port(*port))?;
        let message = match effect {
            Effect::Grants => format!("port {port} is a port of the gateway's Service, so it cannot grant access"),
            Effect::Restricts => format!("port {port} can match at the gateway, where Istio matches only {of_pod}"),
        };
        Some(Note { message, hint: format!("replace {port} with {of_pod}, the port of the gateway's pod") })
    };
    tcp.chain(udp).filter(|names| !list.has_port(names.of_pod)).filter_map(note).collect()
}

fn mesh_identity(effect: Effect, gateway: &GatewayConfig) -> Option<Note> {
    let anonymous = gateway.listeners.iter().filter(|listener| is_anonymous_in_istio(listener));
    let numbers: BTreeSet<u16> = anonymous.map(|listener| listener.port).collect_tree();
    let numbers = Vec::from_iter(numbers.iter().map(u16::to_string));
    let ports = match numbers.as_slice() {
        [] => return None,
        [number] => format!("port {number}"),
        _ => format!("ports {}", numbers.join(", ")),
    };

    let message = match effect {
        Effect::Grants => format!("a mesh identity cannot grant access on {ports} of the gateway"),
        Effect::Restricts => format!("identities match differently than in Istio on {ports} of the gateway"),
    };
    let hint = "use a server with tls.mode ISTIO_MUTUAL for mesh callers, and name the trust domain of other clients";
    Some(Note { message, hint: hint.to_owned() })
}
