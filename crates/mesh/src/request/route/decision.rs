//! The result of [`super::route`].

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use serde::Serialize;

use super::RouteRequest;
use super::tier::{Target, Tier};
use crate::model::{
    AbortStatus, BackendScope, ClusterTraffic, Denial, Destination, HttpRule, ObjectRef, Protocol, Reason, ServiceName,
    TrafficPolicy, View,
};
use crate::model::{CONNECT_TIMEOUT, RetryCondition, RetryPolicy};
use crate::request::balance::session::Session;

/// Where a request may go. The proxy acts on it, the access log records it, `hubctl explain` prints it.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct RouteDecision {
    /// The revision of the view it was made on.
    pub revision: u64,
    /// The service, when the host names one.
    pub service: Option<ServiceName>,
    /// The service port.
    pub port: u16,
    /// The `targetPort` of a ServiceEntry without resolution; see [`Self::passthrough_port`].
    #[serde(skip)]
    pub target_port: Option<u16>,
    /// The protocol of the port.
    pub protocol: Protocol,
    /// The subset that a rule chose.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subset: Option<String>,
    /// What to do.
    pub outcome: RouteOutcome,
    /// The HTTP rule that matched; its rewrites, header operations and cross-origin rules are to be applied.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<Arc<HttpRule>>,
    /// Index of the rule's match that was met; `None` when the rule has none. [`super::rewrite`] needs it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub matched: Option<usize>,
    /// Index of the rule's destination that was chosen.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub destination: Option<usize>,
    /// The traffic policy of the destination.
    pub policy: Arc<TrafficPolicy>,
    /// The DestinationRule that it comes from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy_origin: Option<ObjectRef>,
    /// How long connecting to one target may take.
    #[serde(serialize_with = "crate::request::retry::decision::as_millis")]
    pub connect_timeout: Duration,
    /// Timeout of the whole request, including retries.
    #[serde(with = "crate::model::optional_millis", skip_serializing_if = "Option::is_none")]
    pub timeout: Option<Duration>,
    /// The client's `grpc-timeout`, if it is shorter than the rule's timeout. Any client can make it as short as it likes.
    #[serde(skip)]
    pub client_deadline: Option<Duration>,
    /// The retry policy.
    pub retry: Arc<RetryPolicy>,
    /// Faults to inject into this request.
    pub fault: InjectedFault,
    /// Destinations of copies of this request.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub mirrors: Vec<Destination>,
    /// Set when equal requests go to the same endpoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub affinity: Option<Affinity>,
    /// Set when the request continues a persistent session.
    #[serde(skip)]
    pub resumed: Option<Box<ResumedSession>>,
    /// How requests are divided between clusters; `None` when no other cluster is considered.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "across")]
    pub cross_cluster: Option<CrossClusterRouting>,
    /// Set when any endpoint of the Service and its subset may take the request.
    #[serde(skip)]
    pub balanced_over: Option<ServiceScope>,
    /// Whether another pod may replace the one that the client chose. Set when the client has dialled one pod of a
    /// headless Service.
    #[serde(skip)]
    pub client_choice: Option<ClientChoice>,
    /// The subset is one of several among which the service's own rule divides requests.
    #[serde(skip)]
    pub is_rollout: bool,
    /// What the destination may lead to, if it is a backend of a Gateway of the Gateway API.
    #[serde(skip)]
    pub backend_scope: Option<Arc<BackendScope>>,
    /// A service that the decision needs and the view lacks: the caller requests it and decides again.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "wants")]
    pub missing_service: Option<ServiceName>,
    /// The reasons for the decision.
    pub reasons: Vec<Reason>,
}

/// The name by which a Service was requested.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServiceScope {
    /// Its `cluster.local` name or its cluster IP.
    Cluster,
    /// Its clusterset name or address.
    Clusterset,
}

/// Whether a client that has dialled one pod of a headless Service needs exactly that pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientChoice {
    /// The client needs exactly this pod, so it must learn when the pod cannot be reached.
    Pod,
    /// The request names the Service, so another pod takes it if this one cannot be reached.
    PodOrService(ServiceScope),
}

/// How requests are divided between the local cluster and others; [`crate::request::decide_spillover`] decides for each.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct CrossClusterRouting {
    /// What is configured.
    pub rules: Arc<ClusterTraffic>,
    /// The local tiers, which come first and may spill over; `None` where the order of tiers is all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub local: Option<LocalTiers>,
    /// So many tiers, from the first, may take the load of others. The rest are a last resort, such as drained clusters.
    #[serde(skip)]
    pub regular_tiers: usize,
    /// The local endpoints are among the rest, because the cluster is evacuated.
    #[serde(skip)]
    pub is_evacuated: bool,
}

/// The local cluster's part of a decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct LocalTiers {
    /// Number of tiers, from the first.
    pub tiers: usize,
    /// Number of endpoints, ready or not.
    pub endpoints: usize,
}

/// Faults for one request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct InjectedFault {
    /// Delay before forwarding.
    #[serde(with = "crate::model::optional_millis", skip_serializing_if = "Option::is_none")]
    pub delay: Option<Duration>,
    /// Respond with this instead of forwarding, after the delay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub abort: Option<AbortStatus>,
}

/// The hash that selects the endpoint of equal requests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Affinity {
    /// The hash of the request.
    pub hash: u64,
    /// A cookie that the response sets, so that the next request has the same hash.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub set_cookie: Option<SetCookie>,
}

/// A persistent session whose pod the rule can still reach.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResumedSession {
    /// What its token says.
    pub session: Session,
    /// The tier of the pod.
    pub tier: usize,
    /// The pod, which is tried first.
    pub target: Target,
}

/// A cookie made for affinity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SetCookie {
    /// The whole value of `Set-Cookie`.
    pub value: String,
}

/// The policy without a DestinationRule.
static DEFAULT_POLICY: LazyLock<Arc<TrafficPolicy>> = LazyLock::new(Arc::default);
/// The retry policy for a request whose rule sets none.
static DEFAULT_RETRY: LazyLock<Arc<RetryPolicy>> = LazyLock::new(Arc::default);

impl RouteDecision {
    /// The initial decision: rejected.
    pub(super) fn undecided(view: &View, request: &RouteRequest<'_>) -> Self {
        Self {
            revision: view.revision,
            service: request.host.service().cloned(),
            port: request.port,
            target_port: None,
            protocol: if request.connection.udp { Protocol::Udp } else { Protocol::Auto },
            subset: None,
            outcome: RouteOutcome::Refuse,
            rule: None,
            matched: None,
            destination: None,
            policy: Arc::clone(&DEFAULT_POLICY),
            policy_origin: None,
            connect_timeout: CONNECT_TIMEOUT,
            timeout: None,
            client_deadline: None,
            retry: Arc::clone(&DEFAULT_RETRY),
            fault: InjectedFault::default(),
            mirrors: Vec::new(),
            affinity: None,
            resumed: None,
            cross_cluster: None,
            balanced_over: None,
            client_choice: None,
            is_rollout: false,
            backend_scope: None,
            missing_service: None,
            reasons: Vec::new(),
        }
    }

    /// The initial decision for a request that no client sent. As in Envoy, no response to it is retried.
    pub(super) fn undecided_without_client(view: &View, request: &RouteRequest<'_>) -> Self {
        static RETRY: LazyLock<Arc<RetryPolicy>> = LazyLock::new(|| {
            let on = [RetryCondition::ConnectFailure, RetryCondition::RefusedStream].into();
            Arc::new(RetryPolicy { on, ..RetryPolicy::default() })
        });
        Self { retry: Arc::clone(&RETRY), ..Self::undecided(view, request) }
    }

    /// Whether the mesh knows the host at this port. If not, a captured request is routed by its address instead.
    pub fn is_for_known_host(&self) -> bool {
        let unknown = |reason: &Reason| matches!(reason, Reason::NotInMesh | Reason::UnknownPort { .. });
        // A rule whose destination is missing has still decided, and must not be bypassed.
        let is_rule = |reason: &Reason| matches!(reason, Reason::Rule { .. });
        (self.service.is_some() && !self.reasons.iter().any(unknown)) || self.reasons.iter().any(is_rule)
    }

    /// Returns the scope in which any pod of the Service may take the request, at least if the first choice fails.
    /// `None` if the request is bound to its target.
    pub fn service_scope(&self) -> Option<ServiceScope> {
        match self.client_choice {
            Some(ClientChoice::PodOrService(scope)) => Some(scope),
            Some(ClientChoice::Pod) | None => self.balanced_over,
        }
    }

    /// Whether later requests of the client should reach the same pod.
    pub fn is_sticky(&self) -> bool {
        self.affinity.is_some() || self.resumed.is_some()
    }

    /// Whether a pod may decline the request, provided that its body can be sent again.
    pub fn spills_on_load(&self) -> bool {
        self.cross_cluster.as_ref().is_some_and(|it| it.rules.on_load)
            && self.balanced_over.is_some()
            && !self.is_sticky()
    }

    /// Whether the request leaves an evacuated cluster that could serve it.
    pub fn is_evacuated(&self) -> bool {
        self.cross_cluster.as_ref().is_some_and(|it| it.is_evacuated)
    }

    /// The port to dial if the outcome is [`RouteOutcome::Passthrough`].
    pub fn passthrough_port(&self) -> u16 {
        self.target_port.unwrap_or(self.port)
    }

    /// Rejects the request for this reason.
    pub(super) fn refuse(&mut self, reason: Reason) {
        self.outcome = RouteOutcome::Refuse;
        self.reasons.push(reason);
    }

    /// Rejects because no route matches the request (Istio: 404 with the flag NR).
    pub(super) fn no_route(&mut self, object: Option<&ObjectRef>) {
        self.reasons.extend(object.map(|object| Reason::NoRule { object: object.clone() }));
        self.refuse(Reason::NoRoute);
    }

    /// Records a service that is needed and is not in the view; the first one counts.
    pub(super) fn note_missing_service(&mut self, view: &View, service: Option<&ServiceName>) {
        let missing = service.filter(|name| !name.is_service_entry() && !view.services.contains_key(*name));
        if self.missing_service.is_none() {
            self.missing_service = missing.cloned();
        }
    }

    /// The denial in the response and in logs; `None` when there is a target to try.
    pub fn denial(&self) -> Option<Denial> {
        if self.outcome != RouteOutcome::Refuse {
            return None;
        }
        let named = self.reasons.iter().find_map(|reason| match reason {
            Reason::UnknownService => Some(Denial::NotExported),
            Reason::UnknownPort { .. } => Some(Denial::UnknownPort),
            Reason::NoGateway => Some(Denial::ClusterUnreachable),
            Reason::NoRoute => Some(Denial::NoRoute),
            Reason::Denied { denial } => Some(*denial),
            _ => None,
        });
        Some(named.unwrap_or(Denial::NoEndpoint))
    }
}

/// The outcome of [`super::route`].
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "outcome")]
pub enum RouteOutcome {
    /// Send it to a target of the first tier that has a usable one.
    Forward {
        /// Best first.
        tiers: Arc<[Tier]>,
    },
    /// Not a service of the mesh: dial the host that the client requested (Istio's ALLOW_ANY).
    Passthrough,
    /// Respond with a redirect.
    Redirect {
        /// 3xx.
        status: u16,
        /// The value of `Location`.
        location: String,
    },
    /// Respond with the rule's direct response, or with 500 if the chosen destination is unresolved.
    Direct,
    /// Nothing can serve it; the last reason says why.
    Refuse,
}
