//! Decides where a call goes that a proxy makes for itself (ADR 24).
//!
//! No VirtualService or Sidecar applies. Only the ServiceEntry that the agent chose can answer, and only DestinationRules
//! of the reference's namespace, the service's namespace and the root namespace apply.

use std::sync::Arc;

use super::context::{CallScope, Context};
use super::decision::{RouteDecision, RouteOutcome, Target, Tier};
use super::lookup::{self, LookupResult};
use super::{RouteRequest, destination, scope};
use crate::model::{CallTarget, ClientTls, Destination, Host, OriginateTls, Reason, TrafficPolicy, View};

/// A call of the proxy itself.
#[derive(Debug, Clone, Copy)]
pub struct OwnCall<'a> {
    /// The host as the URL or the provider names it.
    pub name: &'a str,
    /// What the agent resolved the host to. `None` if the agent is older, or if only an issuer's discovery document names
    /// the host.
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
    let (owner, https) = match call.purpose {
        CallPurpose::Provider => (None, false),
        CallPurpose::Keys { owner, https } => (Some(owner), https),
    };
    let (name, entries_of) = match call.target {
        Some(CallTarget::Entry { namespace, host }) => (host.as_str(), Some(namespace.as_str())),
        Some(CallTarget::Service(_) | CallTarget::Outside) => (call.name, None),
        None => (call.name, owner),
    };
    let mut decision = RouteDecision::undecided_without_client(view, request);
    if call.target.is_none() && call.purpose == CallPurpose::Provider {
        // An older agent does not say which ServiceEntry is meant, and the provider must work during an upgrade.
        let to = Destination { host: request.host.clone(), subset: None, port: Some(request.port) };
        destination::decide(&Context::new(view, request), &to, None, &mut decision);
    } else {
        if https {
            let tls = Box::new(OriginateTls { sni: Some(call.name.to_owned()), ..OriginateTls::default() });
            decision.policy = Arc::new(TrafficPolicy { tls: ClientTls::Originate(tls), ..TrafficPolicy::default() });
        }
        let scope = CallScope { name, owner, entries_of, https };
        decide(&Context::of_call(view, request, scope), scope, &mut decision);
    }
    // To pass through is to dial the request's authority, which in the check of an authorizer is the client's choice.
    if decision.outcome == RouteOutcome::Passthrough {
        let target = Target::Hostname {
            host: name.to_owned(),
            port: decision.passthrough_port(),
            weight: 1,
            one_address: false,
        };
        decision.outcome = RouteOutcome::Forward { tiers: [Tier { targets: vec![target] }].into() };
    }
    decision
}

fn decide(context: &Context<'_>, scope: CallScope<'_>, decision: &mut RouteDecision) {
    let host = context.request.host;
    // Any namespace can list an address in its EndpointSlices, so an address selects no service.
    let found = if let Host::Address(_) = host { LookupResult::NotInMesh } else { lookup::find(context, host) };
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
        Some(owner) if !scope.https && is_pod_of(owner) => decision.outcome = scope::passthrough(context, decision),
        Some(_) => decision.outcome = RouteOutcome::Passthrough,
        None => {
            decision.reasons.push(Reason::Note { text: format!("the destination {} is not known", scope.name) });
            decision.refuse(Reason::NoEndpoint);
        }
    }
}
