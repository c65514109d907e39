//! The compiled rules of a route, and how those of several routes are merged.

use std::cmp::Reverse;
use std::sync::Arc;

use mesh::model::{
    Destination, HeaderOperations, Host, HostRoutes, HttpAction, HttpRule, ObjectRef, TcpRule, Visibility,
    WeightedDestination,
};

use super::matches::Rank;

/// A rule with one match, and its precedence among the rules of a host.
#[derive(Clone, PartialEq)]
pub(super) struct RankedRule {
    pub(super) rank: Rank,
    pub(super) rule: Arc<HttpRule>,
    /// Whether it was written with an `ExternalAuth` filter, even an invalid one.
    pub(super) has_login: bool,
}

/// The rules of one route. Clones share them.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Rules {
    /// Those of an HTTPRoute or a GRPCRoute.
    pub(super) requests: Arc<[RankedRule]>,
    /// That of a TLSRoute, a TCPRoute or a UDPRoute.
    pub(super) connections: Option<Arc<TcpRule>>,
    /// Set where the route attaches to a listener.
    pub(super) host_rank: HostRank,
}

/// The specificity of a host name as a route has written it, before a listener narrowed it. `None` without a host name.
pub(super) type HostRank = Option<(bool, usize)>;

impl Rules {
    /// Everything that gets traffic, including mirrors and authorizers.
    pub(super) fn destinations(&self) -> impl Iterator<Item = &Destination> {
        let rules = || self.requests.iter().map(|ranked| &ranked.rule);
        let routed =
            rules().flat_map(|rule| if let HttpAction::Route(all) = &rule.action { all.as_slice() } else { &[] });
        let weighted = routed.chain(self.connections.iter().flat_map(|rule| &rule.destinations));
        let mirrors = rules().flat_map(|rule| &rule.mirrors).map(|it| &it.destination);
        let authorizers = rules().flat_map(|rule| &rule.external_auth).map(|it| &it.backend);
        weighted.map(|it| &it.destination).chain(mirrors).chain(authorizers)
    }

    /// A copy in which each of those has been changed.
    pub(super) fn with_destinations(&self, change: impl Fn(&mut Destination)) -> Self {
        let mut requests = self.requests.to_vec();
        let mut connections = self.connections.clone();
        for rule in requests.iter_mut().map(|ranked| Arc::make_mut(&mut ranked.rule)) {
            if let HttpAction::Route(all) = &mut rule.action {
                all.iter_mut().for_each(|it| change(&mut it.destination));
            }
            rule.mirrors.iter_mut().for_each(|it| change(&mut it.destination));
            if let Some(auth) = &mut rule.external_auth {
                change(&mut Arc::make_mut(auth).backend);
            }
            close_without_authorizer(rule);
        }
        let weighted = connections.iter_mut().flat_map(|rule| &mut Arc::make_mut(rule).destinations);
        weighted.for_each(|it| change(&mut it.destination));
        Self { requests: requests.into(), connections, host_rank: self.host_rank }
    }
}

/// Makes a rule whose authorizer is an invalid backend answer 500, as it would with that backend alone.
pub(super) fn close_without_authorizer(rule: &mut HttpRule) {
    let Some(auth) = rule.external_auth.take_if(|auth| matches!(auth.backend.host, Host::Unresolved(_))) else {
        return;
    };
    let nowhere = WeightedDestination {
        destination: auth.backend.clone(),
        weight: 1,
        headers: HeaderOperations::default(),
        rewrite: None,
    };
    rule.action = HttpAction::Route(vec![nowhere]);
    rule.mirrors.clear();
    rule.fault = None;
}

/// The rules of routes of one kind, which come oldest first, in the order in which a proxy tries them.
pub(super) fn merge<'a>(
    origin: ObjectRef,
    gateway: &str,
    routes: impl Iterator<Item = &'a Rules> + Clone,
) -> HostRoutes {
    let mut ranked: Vec<(HostRank, &RankedRule)> = with_host_ranks(routes.clone())
        .flat_map(|(host_rank, rules)| rules.requests.iter().map(move |rule| (host_rank, rule)))
        .collect();
    // The sort is stable, so the older route and its earlier rule win a tie.
    ranked.sort_by_key(|(host_rank, it)| Reverse((*host_rank, it.rank)));
    HostRoutes {
        origin,
        visible_to: Visibility::Everywhere,
        gateways: [gateway.to_owned()].into(),
        http: ranked.into_iter().map(|(_, it)| Arc::clone(&it.rule)).collect(),
        tls: Vec::new(),
        tcp: for_connections(routes).and_then(|rules| rules.connections.clone()).into_iter().collect(),
        wildcard: None,
    }
}

/// The route that gets the connections of a host: the oldest of those with the most specific host name.
pub(super) fn for_connections<'a>(routes: impl Iterator<Item = &'a Rules> + Clone) -> Option<&'a Rules> {
    with_host_ranks(routes).min_by_key(|(host_rank, _)| Reverse(*host_rank)).map(|(_, rules)| rules)
}

/// A route without host names ties with the most specific route. Otherwise a route for `/` that repeats its listener's
/// host name would take all requests from it.
fn with_host_ranks<'a>(routes: impl Iterator<Item = &'a Rules> + Clone) -> impl Iterator<Item = (HostRank, &'a Rules)> {
    let best = routes.clone().filter_map(|rules| rules.host_rank).max();
    routes.map(move |rules| (rules.host_rank.or(best), rules))
}
