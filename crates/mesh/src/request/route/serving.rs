//! Whether the visitors of a gateway can go to another cluster: the answer of `/healthz/serving` in an evacuation.
//!
//! A gateway does not know the gateways of other clusters. It relies on the exports of its backends, and assumes that a
//! cluster that runs the same backends also serves the same routes.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::evacuation::{by_rule, for_each_backend};
use super::lookup::ResolvedService;
use super::rollout::RuleDestinations;
use super::tier::Target;
use crate::model::{ClusterName, Destination, Reach, Reason, RemoteCluster, Service, ServiceName, View};

/// Which clusters run the backends of a gateway's routes. This depends only on the view, so it can be cached with the
/// view.
#[derive(Debug, Default)]
pub struct GatewayBackends {
    /// One exported or imported service for each placement. Thousands of services have only a few placements.
    shared: BTreeMap<Placement, ServiceName>,
    /// All Services that the routes name, including those that the view lacks.
    services: BTreeSet<ServiceName>,
}

/// Where a backend runs.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Placement {
    local: LocalPods,
    /// The other clusters that export ready pods of the backend.
    others: BTreeSet<ClusterName>,
}

/// The state of a backend in the local cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LocalPods {
    Ready,
    /// The cluster runs the Service, but no pod can serve the route.
    NotReady,
    /// The service is only imported.
    Absent,
}

/// What a load balancer should do with the visitors of a gateway whose cluster is evacuated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Visitors {
    /// Visitors can leave: another cluster runs the same backends, and every exported backend has pods elsewhere.
    Leave,
    /// Visitors can probably leave: no export shows which cluster serves the same routes, but all clusters that could
    /// are available.
    LeaveUnverified,
    /// Visitors must stay, so the gateway keeps passing its health check.
    Stay(WhyVisitorsStay),
}

/// Why no other cluster can take the visitors of a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WhyVisitorsStay {
    /// No available cluster has a ready pod of this backend.
    Backend(ServiceName),
    /// This cluster is drained or unreachable, and may be the only other one that serves the routes.
    Cluster(ClusterName),
}

impl GatewayBackends {
    /// Analyzes the routes of the view's gateway. Each distinct destination is routed once.
    pub fn of(view: &View) -> Self {
        let mut backends = Self::default();
        let mut seen = HashSet::new();
        for_each_backend(view, |context, rule, chosen| {
            let port = chosen.port.unwrap_or_else(|| context.requested_port());
            if seen.insert((&chosen.host, &chosen.subset, port, context.request.connection.udp)) {
                backends.add(context, rule, chosen);
            }
        });
        backends
    }

    fn add(&mut self, context: &Context<'_>, rule: RuleDestinations<'_>, chosen: &Destination) {
        let decision = by_rule(context, rule, chosen, None);
        let named = decision.service.iter().chain(&decision.missing_service);
        self.services.extend(named.filter(|it| !it.is_service_entry()).cloned());

        let service = decision.service.as_ref().and_then(|name| context.view.services.get(name));
        let Some(service) = service.filter(|it| it.export.is_some() || !it.imports.is_empty()) else { return };

        let local = if targets(&decision).any(|it| it.cluster().is_none()) {
            LocalPods::Ready
        } else if service.export.is_some() || !service.endpoints.is_empty() {
            LocalPods::NotReady
        } else {
            LocalPods::Absent
        };

        // The gateway of another cluster reaches its own pods, even if this route may not.
        let by_clusterset = ResolvedService { clusterset: true, ..ResolvedService::of(service) };
        let others = other_clusters(service, &by_rule(context, rule, chosen, Some(&by_clusterset)));
        self.shared.entry(Placement { local, others }).or_insert_with(|| service.name.clone());
    }

    /// The Services that the routes name. A gateway requests Services on demand, and [`Self::visitors`] needs them all.
    pub fn services(&self) -> impl Iterator<Item = &ServiceName> {
        self.services.iter()
    }

    /// Decides whether visitors can leave. `has_path` is what the east-west gateways report about a cluster.
    pub fn visitors(&self, view: &View, has_path: impl Fn(&ClusterName) -> Option<bool>) -> Visitors {
        // Gateways keep paths only to the clusters that they import from.
        let is_available = |it: &RemoteCluster| {
            let is_reached = has_path(&it.name).filter(|_| it.imported).unwrap_or(it.stale_since_ms.is_none());
            it.share_percent > 0 && is_reached
        };
        let available: BTreeSet<_> = view.clusters.values().filter(|it| is_available(it)).map(|it| &it.name).collect();
        let (served, unserved): (Vec<_>, Vec<_>) =
            self.shared.iter().partition(|(placement, _)| placement.others.iter().any(|it| available.contains(it)));

        // A backend without pods anywhere does not make visitors stay if other backends can move.
        let stranded = unserved.iter().find(|(placement, _)| placement.local == LocalPods::Ready || served.is_empty());
        if let Some((_, service)) = stranded {
            return Visitors::Stay(WhyVisitorsStay::Backend((*service).clone()));
        }
        if served.iter().any(|(placement, _)| placement.local != LocalPods::Absent) {
            return Visitors::Leave;
        }

        // Any cluster may be the other site. Outbound-only members, such as laptops, count only if no other is
        // available.
        let may_be_site = |it: &RemoteCluster| it.peering.reach == Reach::Direct || available.is_empty();
        match view.clusters.values().find(|it| may_be_site(it) && !available.contains(&it.name)) {
            Some(cluster) => Visitors::Stay(WhyVisitorsStay::Cluster(cluster.name.clone())),
            None => Visitors::LeaveUnverified,
        }
    }
}

impl fmt::Display for WhyVisitorsStay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Backend(service) => write!(f, "no other available cluster exports a ready pod of {service}"),
            Self::Cluster(cluster) => write!(f, "{cluster} is drained or unreachable, and may be the only other site"),
        }
    }
}

fn targets(decision: &RouteDecision) -> impl Iterator<Item = &Target> {
    let tiers = if let RouteOutcome::Forward { tiers } = &decision.outcome { &tiers[..] } else { &[] };
    tiers.iter().flat_map(|tier| &tier.targets)
}

/// The other clusters that have ready pods for a decision by the clusterset name.
fn other_clusters(service: &Service, decision: &RouteDecision) -> BTreeSet<ClusterName> {
    // With `local-only` or a BackendTLSPolicy, routing does not look at the exports.
    if decision.reasons.contains(&Reason::ClusterScope) {
        let ready = service.imports.iter().filter(|(_, import)| import.groups.iter().any(|group| group.healthy > 0));
        return ready.map(|(cluster, _)| cluster.clone()).collect();
    }
    targets(decision).filter_map(Target::cluster).cloned().collect()
}

#[cfg(test)]
mod tests;
