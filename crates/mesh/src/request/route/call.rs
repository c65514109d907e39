//! Decides where a call goes that a proxy makes for itself (ADR 24).
//!
//! No VirtualService or Sidecar applies. Only the ServiceEntry that the agent chose can answer, and only DestinationRules
//! of the reference's namespace, the service's namespace and the root namespace apply.

use std::sync::Arc;

use super::context::{CallScope, Context};
use super::decision::{RouteDecision, RouteOutcome};
use super::entries::NamedBy;
use super::entry_names::has_only_routes;
use super::lookup::{self, LookupResult};
use super::passthrough::passthrough;
use super::tier::{Target, Tier};
use super::{RouteRequest, destination, index};
use crate::model::{
    CallTarget, ClientTls, Destination, Host, OriginateTls, Reason, Service, TrafficPolicy, View, may_mean_service,
};

/// A call of the proxy itself.
#[derive(Debug, Clone, Copy)]
pub struct OwnCall<'a> {
    /// The host as the URL or the provider names it.
    pub name: &'a str,
    /// What the agent resolved the host to. `None` if only an issuer's discovery document names the host.
    pub target: Option<&'a CallTarget>,
    /// What the call is for.
    pub purpose: CallPurpose<'a>,
}

/// What a call is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallPurpose<'a> {
    /// A check or an export. MeshConfig owns the reference.
    Provider,
    /// A key set or a discovery document. Its server may be outside the mesh, whatever the workload may reach.
    Keys {
        /// The namespace of the RequestAuthentication.
        owner: &'a str,
        /// Whether the proxy connects with TLS and verifies the server with the system's roots.
        https: bool,
        /// The root namespace, if the agent reported it.
        root: Option<&'a str>,
        /// Whether the host of the URL has a trailing dot.
        absolute: bool,
    },
}

impl OwnCall<'_> {
    /// The host to route. `parsed` is [`Self::name`] as a workload would use it.
    pub fn host(&self, parsed: Host) -> Host {
        match (self.target, parsed) {
            (Some(CallTarget::Service(host)), _) => host.clone(),
            (Some(CallTarget::Entry { host, .. }), _) => Host::External(host.clone()),
            (None, parsed) | (_, parsed @ Host::Address(_)) => parsed,
            (Some(CallTarget::Outside), _) => Host::External(self.name.to_owned()),
        }
    }
}

/// Decides where a call may go. The host of the request is [`OwnCall::host`].
pub fn route_call(view: &View, call: &OwnCall<'_>, request: &RouteRequest<'_>) -> RouteDecision {
    if let (None, CallPurpose::Keys { owner, root, absolute, .. }) = (call.target, call.purpose)
        && let Some(target) = discovered_target(view, call.name, absolute, &[owner, root.unwrap_or(owner)], request)
    {
        let call = OwnCall { target: Some(&target), ..*call };
        return route_call(view, &call, &RouteRequest { host: &call.host(request.host.clone()), ..*request });
    }
    let (owner, https, absolute) = match call.purpose {
        CallPurpose::Provider => (None, false, false),
        CallPurpose::Keys { owner, https, absolute, .. } => (Some(owner), https, absolute),
    };
    let (name, entries_of) = match call.target {
        Some(CallTarget::Entry { namespace, host }) => (host.as_str(), Some(namespace.as_str())),
        Some(CallTarget::Service(_) | CallTarget::Outside) => (call.name, None),
        None => (call.name, owner),
    };
    let mut decision = RouteDecision::undecided_without_client(view, request);
    if https {
        let tls = Box::new(OriginateTls { sni: Some(call.name.to_owned()), ..OriginateTls::default() });
        decision.policy = Arc::new(TrafficPolicy { tls: ClientTls::Originate(tls), ..TrafficPolicy::default() });
    }
    let scope = CallScope { name, owner, entries_of, https };
    decide(&Context::of_call(view, request, scope), scope, &mut decision);

    // To pass through is to dial the request's authority, which in the check of an authorizer is the client's choice.
    if decision.outcome == RouteOutcome::Passthrough {
        let target = Target::Hostname {
            // Without its dot, the search domains of the pod could turn the name into that of a Service.
            host: if absolute && !https { format!("{name}.") } else { name.to_owned() },
            port: decision.passthrough_port(),
            weight: 1,
            one_address: false,
        };
        decision.outcome = RouteOutcome::Forward { tiers: [Tier::new(vec![target])].into() };
    }
    decision
}

/// Decides where the check of a route's authorizer may go.
pub fn route_check(view: &View, backend: &Destination, request: &RouteRequest<'_>) -> RouteDecision {
    let scope = CallScope {
        name: &backend.host.text(),
        // The gateway's DestinationRules apply, as they do to the route's backends.
        owner: view.workload.as_ref().map(|gateway| gateway.namespace.as_str()),
        entries_of: None,
        https: false,
    };
    let mut decision = RouteDecision::undecided_without_client(view, request);
    // Without a scope, the endpoints of the backend could be the pods of any namespace.
    let backend = Destination { scope: Some(backend.scope.clone().unwrap_or_default()), ..backend.clone() };
    destination::decide(&Context::of_call(view, request, scope), &backend, None, &mut decision);
    // To pass through is to dial the request's authority, so the client would choose its own authorizer.
    if decision.outcome == RouteOutcome::Passthrough {
        decision.refuse(Reason::NoEndpoint);
    }
    decision
}

/// Resolves the host of a key URL that the agent has not seen, by the agent's rules. `None` if the host is an address or may
/// be a Service.
fn discovered_target(
    view: &View,
    name: &str,
    absolute: bool,
    trusted: &[&str],
    request: &RouteRequest<'_>,
) -> Option<CallTarget> {
    let covers = |entry: &&Service| entry.name.name().strip_prefix('*').is_none_or(|suffix| name.ends_with(suffix));
    let of = |namespace: &str| -> Vec<&Service> {
        index::entries_for(view, name).filter(covers).filter(|it| it.name.namespace().as_str() == namespace).collect()
    };
    // Whether a VirtualService's host reads as a Service's name depends on the ServiceEntries of all namespaces.
    let entries = Vec::from_iter(trusted.iter().flat_map(|namespace| of(namespace)).filter(|it| !has_only_routes(it)));
    let has_entry = entries.iter().any(|entry| entry.name.name() != "*");
    match request.host {
        Host::External(_) => {}
        Host::Cluster(_) if !may_mean_service(name, absolute, trusted, has_entry) => {}
        _ => return None,
    }
    Some(match entries.iter().find(|entry| entry.port(request.port).is_some()) {
        Some(entry) => CallTarget::Entry { namespace: entry.name.namespace().clone(), host: name.to_owned() },
        None => CallTarget::Outside,
    })
}

fn decide(context: &Context<'_>, scope: CallScope<'_>, decision: &mut RouteDecision) {
    let host = context.request.host;
    // Any namespace can list an address in its EndpointSlices, so an address selects no service.
    let found =
        if let Host::Address(_) = host { LookupResult::NotInMesh } else { lookup::find(context, host, NamedBy::Rule) };
    match found {
        // TLS to a Service goes to its address in DNS, because the certificate identifies the server.
        LookupResult::Service(resolved) if !scope.https || resolved.service.name.is_service_entry() => {
            let port = resolved.pod.map_or(context.request.port, |pod| pod.service_port);
            return destination::route_to_service(context, &resolved, None, port, decision);
        }
        _ if scope.https => {}
        LookupResult::Missing(service) => decision.note_missing_service(context.view, Some(&service)),
        _ => decision.note_missing_service(context.view, host.service()),
    }
    decision.service = None;
    // Any namespace can also claim an address as that of its workload.
    let is_pod_of = |owner| match host {
        Host::Address(address) => {
            lookup::meshed_pod(context, *address).is_some_and(|(_, id, _)| id.namespace().as_str() == owner)
        }
        _ => false,
    };
    match scope.owner {
        Some(owner) if !scope.https && is_pod_of(owner) => decision.outcome = passthrough(context, decision),
        Some(_) => decision.outcome = RouteOutcome::Passthrough,
        None => {
            decision.reasons.push(Reason::Note { text: format!("the destination {} is not known", scope.name) });
            decision.refuse(Reason::NoEndpoint);
        }
    }
}
