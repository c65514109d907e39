//! Predicts for which callers the authorization policies decide differently once calls move from one cluster to
//! another.
//!
//! The dry run of an evacuation and the analysis both use this module. It runs the proxies' own decision for each
//! caller, on sample requests that it derives from the rules of both clusters.

mod callers;
mod cluster_access;
mod samples;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use crate::CollectTree as _;
use crate::model::{AuthorizationRule, ObjectRef, Reason};
use crate::request::{AccessDecision, AccessRequest, ConnectionFacts, Doubts, HomeReport, authorize_locally};

use callers::Caller;
pub use cluster_access::ClusterAccess;
use cluster_access::PodAccess;
use samples::SampleRequest;

/// Maximum number of callers that a message lists.
const NAMED_MAX: usize = 5;

/// A change of the cluster that serves one cluster's calls to a service.
#[derive(Debug, Clone, Copy)]
pub struct Move<'a> {
    /// The service, as `<namespace>/<name>`.
    pub service: &'a str,
    /// The cluster of the callers.
    pub callers: &'a ClusterAccess,
    /// The cluster that serves the calls today. It may be the cluster of the callers.
    pub from: &'a ClusterAccess,
    /// The cluster that would serve them.
    pub to: &'a ClusterAccess,
}

/// The callers for whom a [`Move`] changes the decision on some requests.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct MoveEffects {
    /// Callers that are allowed today and would be denied, keyed by the policy that would deny them.
    pub denied: BTreeMap<ObjectRef, CallerNames>,
    /// Callers that are denied today and would be allowed, keyed by the policy that denies them today.
    pub lifted: BTreeMap<ObjectRef, CallerNames>,
}

/// Service accounts as `<namespace>/<name>`. A `*` stands for any name that no rule mentions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CallerNames(pub BTreeSet<String>);

impl fmt::Display for CallerNames {
    /// Lists the first few callers, with the names before the patterns.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut names = Vec::from_iter(self.0.iter().map(String::as_str));
        names.sort_by_key(|name| name.contains('*'));

        let (named, rest) = names.split_at(names.len().min(NAMED_MAX));
        f.write_str(&named.join(", "))?;
        if rest.is_empty() { Ok(()) } else { write!(f, " and {} more", rest.len()) }
    }
}

impl Move<'_> {
    /// Compares the decisions before and after the move. Nothing differs unless both clusters have pods of the service.
    pub fn effects(&self) -> MoveEffects {
        let mut effects = MoveEffects::default();
        let [before, after] = [self.from, self.to].map(|cluster| self.servers_in(cluster));
        let [rules_before, rules_after] = [&before, &after].map(Servers::rules);
        let Some(first_pod) = before.pods.first() else { return effects };
        if !before.has_policy() && !after.has_policy() {
            return effects;
        }

        let requests = samples::requests(&rules_before, &rules_after);
        let is_own = self.callers.trust_domain == self.from.trust_domain;
        let usual_address = is_own.then_some(first_pod.address);
        let groups = callers::groups(self.callers, &[rules_before, rules_after].concat(), usual_address);
        let ports: BTreeSet<_> = before.pods.iter().flat_map(|pod| &pod.ports).map(|it| it.number).collect_tree();

        for (group, port) in groups.iter().flat_map(|group| ports.iter().map(move |port| (group, *port))) {
            let changes = requests.iter().filter_map(|request| {
                let call = Call { caller: &group.sample, port, request };
                Change::between(&before.decide(call), &after.decide(call))
            });
            for change in BTreeSet::from_iter(changes) {
                let names = match change {
                    Change::DeniedBy(policy) => effects.denied.entry(policy).or_default(),
                    Change::LiftedFrom(policy) => effects.lifted.entry(policy).or_default(),
                };
                names.0.extend(group.names.iter().cloned());
            }
        }

        effects
    }

    fn servers_in<'a>(&self, cluster: &'a ClusterAccess) -> Servers<'a> {
        let arrival = if cluster.trust_domain == self.callers.trust_domain {
            Arrival::Local
        } else if self.callers.services.contains_key(self.service) {
            Arrival::Moved
        } else {
            Arrival::Remote
        };
        Servers { cluster, pods: cluster.services.get(self.service).map_or(&[], Vec::as_slice), arrival }
    }
}

/// How a call reaches a cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Arrival {
    /// The caller is in the cluster that serves the call.
    Local,
    /// The caller is in another cluster, which has the Service too.
    Moved,
    /// The caller is in another cluster, which does not have the Service.
    Remote,
}

/// One sample call.
#[derive(Clone, Copy)]
struct Call<'a> {
    caller: &'a Caller,
    /// The port of the Service.
    port: u16,
    request: &'a SampleRequest,
}

/// The pods of the service in one cluster.
struct Servers<'a> {
    cluster: &'a ClusterAccess,
    pods: &'a [PodAccess],
    arrival: Arrival,
}

impl<'a> Servers<'a> {
    fn rules(&self) -> Vec<&'a AuthorizationRule> {
        self.pods.iter().flat_map(|pod| &pod.policy.authorization).flat_map(|policy| &policy.rules).collect()
    }

    fn has_policy(&self) -> bool {
        self.pods.iter().any(|pod| !pod.policy.authorization.is_empty())
    }

    /// The decision of each pod that has the port.
    fn decide(&self, call: Call<'_>) -> Vec<AccessDecision> {
        self.pods.iter().filter_map(|pod| self.decide_at(pod, call)).collect()
    }

    fn decide_at(&self, pod: &PodAccess, Call { caller, port, request }: Call<'_>) -> Option<AccessDecision> {
        let port = pod.ports.iter().find(|it| it.number == port)?;
        if self.arrival == Arrival::Local && !pod.has_sidecar {
            return Some(authorize_locally(&Default::default(), &AccessRequest::default()));
        }

        let source_ip = match self.arrival {
            Arrival::Local => caller.address,
            Arrival::Moved | Arrival::Remote => self.cluster.gateway_address.or(Some(pod.address)),
        };
        let report = HomeReport { address: caller.address, is_plain_text: false };
        let home = (self.arrival == Arrival::Moved).then(|| Arc::new(report.into()));
        let connection = ConnectionFacts { source_ip, destination_ip: Some(pod.address), ..request.connection() };

        let http = port.is_http.then(|| request.http());
        let request = AccessRequest {
            peer: Some(&caller.id),
            port: port.target,
            http: http.as_ref(),
            claims: request.claims(),
            connection,
            certificate: None,
            doubts: Some(&Doubts { home, ..Doubts::default() }),
        };
        Some(authorize_locally(&pod.policy, &request))
    }
}

/// How a move changes the decision on one call.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    DeniedBy(ObjectRef),
    LiftedFrom(ObjectRef),
}

/// How many pods of a cluster allow a call. Versions of a service can have different policies.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum AllowedBy {
    NoPod,
    SomePods,
    AllPods,
}

impl AllowedBy {
    /// Summarizes the decisions of a cluster's pods. Returns `None` if no pod has the port.
    fn of(decisions: &[AccessDecision]) -> Option<Self> {
        match decisions.iter().filter(|it| it.outcome.is_ok()).count() {
            _ if decisions.is_empty() => None,
            0 => Some(Self::NoPod),
            count if count < decisions.len() => Some(Self::SomePods),
            _ => Some(Self::AllPods),
        }
    }
}

impl Change {
    fn between(before: &[AccessDecision], after: &[AccessDecision]) -> Option<Self> {
        match AllowedBy::of(after)?.cmp(&AllowedBy::of(before)?) {
            std::cmp::Ordering::Less => denying_policy(after, before).map(Self::DeniedBy),
            std::cmp::Ordering::Equal => None,
            std::cmp::Ordering::Greater => denying_policy(before, after).map(Self::LiftedFrom),
        }
    }
}

/// Finds the policy that causes a denial. Of several ALLOW policies, it prefers the one that allows the call in the
/// other cluster.
fn denying_policy(denying: &[AccessDecision], allowing: &[AccessDecision]) -> Option<ObjectRef> {
    fn policies(decision: &AccessDecision) -> impl Iterator<Item = &ObjectRef> {
        decision.reasons.iter().filter_map(|reason| match reason {
            Reason::Rule { origin } => Some(&*origin.object),
            Reason::NoRule { object } => Some(object),
            _ => None,
        })
    }

    let denial = denying.iter().find(|it| it.outcome.is_err())?;
    let allows_elsewhere = |policy: &&ObjectRef| allowing.iter().flat_map(policies).any(|it| it == *policy);
    policies(denial).find(allows_elsewhere).or_else(|| policies(denial).next()).cloned()
}
