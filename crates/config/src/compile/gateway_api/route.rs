//! One route of any kind, and its compiled rules.

use std::sync::Arc;

use federation_crds::Manifest;
use federation_crds::gateway_api::{ConnectionRule, ParentReference};
use mesh::model::{HostPattern, HttpRule, Origin, RouteLimits};

use super::backends::{Backends, Caller};
use super::matches::{every_request, hostname};
use super::problem::{Problem, without_effect};
use super::request_rules::{self, ReadRules};
use super::route_limits::RoutePolicies;
use super::rules::{RankedRule, Rules};
use super::{closed, rule};
use crate::compile::json_size::json_size;
use crate::finding::Finding;
use crate::object::reference_of;
use crate::resolve::Resolved;
use crate::resolve::hosts::intersection;
use crate::resolve::stage::Stage;

/// What a virtual host takes in the proxy's configuration besides its rules, in bytes.
const HOST_BYTES: usize = 256;

#[derive(Default, PartialEq)]
pub(super) struct CompiledRoute {
    pub(super) hosts: Vec<HostPattern>,
    /// Only in a closed form: it may be meant for more than `hosts`.
    pub(super) has_unknown_host: bool,
    pub(super) rules: Rules,
    /// The size of the rules in a proxy's configuration.
    pub(super) bytes: usize,
    /// Why it is unknown which requests the route is for.
    pub(super) rejection: Option<Problem>,
    /// What takes the route's place if it is rejected or finds no room: its restricted matches, which answer 500.
    pub(super) closed: Option<Box<Self>>,
    pub(super) unresolved: Vec<Problem>,
    /// Why rules reject their traffic.
    pub(super) invalid_rules: Vec<Problem>,
    /// Why matches are left out.
    pub(super) dropped_matches: Vec<Problem>,
    /// The findings that have no condition.
    pub(super) ignored: Vec<Finding>,
}

/// `None` if the object is not a route.
pub(super) fn parent_refs(manifest: &Manifest) -> Option<&[ParentReference]> {
    match manifest {
        Manifest::HttpRoute(route) => Some(&route.spec.parent_refs),
        Manifest::GrpcRoute(route) => Some(&route.spec.parent_refs),
        Manifest::TlsRoute(route) => Some(&route.spec.parent_refs),
        Manifest::TcpRoute(route) | Manifest::UdpRoute(route) => Some(&route.spec.parent_refs),
        _ => None,
    }
}

impl CompiledRoute {
    /// A route as a caller runs it. It is compiled only when a parent of ours needs it.
    pub(super) fn of(resolved: &Resolved<'_>, route: &Manifest, caller: Caller<'_>) -> Arc<Self> {
        let namespace = if let Caller::Gateway(namespace) = caller { Some(namespace.to_owned()) } else { None };
        resolved.memo(Stage::Parts, &(route.key(), namespace), |resolved, (key, namespace), _| {
            let Some(route) = resolved.object(key) else { return Self::default() };
            let caller = namespace.as_deref().map_or(Caller::Sidecars, Caller::Gateway);
            let limits = namespace.as_ref().and_then(|_| RoutePolicies::of(resolved, key).limits());
            compile(Backends { resolved, route, caller, unresolved: Vec::new() }, limits)
        })
    }

    /// A route without rules.
    pub(super) fn for_any_host() -> Self {
        Self { hosts: vec![HostPattern::any()], ..Self::default() }
    }

    /// The same rules, before those of any kind of route.
    pub(super) fn ranked_first(&self) -> Self {
        let requests =
            self.rules.requests.iter().map(|it| RankedRule { rank: [usize::MAX; 5], ..it.clone() }).collect();
        Self { rules: Rules { requests, ..Rules::default() }, ..Self::default() }
    }

    /// In place of a closed form: one rule that comes before all others, and answers 500 for every request.
    pub(super) fn widened_to_all(&self) -> Self {
        let widen = |first: &RankedRule| {
            let rule = Arc::new(HttpRule { matches: vec![every_request().1], ..HttpRule::clone(&first.rule) });
            RankedRule { rank: [usize::MAX; 5], rule, has_login: false }
        };
        let requests = self.rules.requests.iter().take(1).map(widen).collect();
        Self { rules: Rules { requests, ..Rules::default() }, ..Self::default() }
    }

    /// The same rules, for only the hosts within a pattern.
    pub(super) fn narrowed_to(&self, pattern: &HostPattern) -> Self {
        let hosts = self.hosts.iter().filter_map(|host| intersection(host, pattern)).cloned().collect();
        Self { hosts, rules: self.rules.clone(), bytes: self.bytes, ..Self::default() }
    }

    fn take(&mut self, read: ReadRules) -> Result<(), Problem> {
        self.closed = (!read.closed.is_empty()).then(|| {
            let bytes = read.closed.iter().map(|it| json_size(&it.rule)).sum::<usize>() + HOST_BYTES;
            Box::new(Self {
                bytes,
                rules: Rules { requests: read.closed.into(), ..Rules::default() },
                ..Self::default()
            })
        });
        self.rules.requests = read.rules.into();
        self.bytes = read.bytes;
        self.invalid_rules = read.invalid_rules;
        self.dropped_matches = read.dropped_matches;
        self.ignored = read.ignored;
        read.rejection.map_or(Ok(()), Err)
    }
}

fn compile(mut backends: Backends<'_>, limits: Option<Arc<RouteLimits>>) -> CompiledRoute {
    let manifest = backends.route;
    let mut route = CompiledRoute::default();
    let (defaults, hostnames, outcome) = match manifest {
        Manifest::HttpRoute(it) => (
            &it.spec.use_default_gateways,
            &it.spec.hostnames[..],
            route.take(request_rules::read(&it.spec, limits, &mut backends)),
        ),
        Manifest::GrpcRoute(it) => (
            &it.spec.use_default_gateways,
            &it.spec.hostnames[..],
            route.take(request_rules::read(&it.spec, limits, &mut backends)),
        ),
        Manifest::TlsRoute(it) => (
            &it.spec.use_default_gateways,
            &it.spec.hostnames[..],
            read_first(&it.spec.rules, &mut backends, &mut route),
        ),
        Manifest::TcpRoute(it) | Manifest::UdpRoute(it) => {
            (&it.spec.use_default_gateways, &[][..], read_first(&it.spec.rules, &mut backends, &mut route))
        }
        _ => return route,
    };
    if defaults.as_ref().is_some_and(|scope| scope != "None") {
        route.ignored.push(without_effect(manifest, "spec.useDefaultGateways", "default Gateways are not implemented"));
    }
    let hosts = hostnames.iter().enumerate().map(|(index, text)| hostname(text, &format!("spec.hostnames[{index}]")));
    let hosts = if hostnames.is_empty() { Ok(vec![HostPattern::any()]) } else { hosts.collect() };
    let hosts = hosts.or_else(|problem| match backends.caller {
        Caller::Gateway(_) => Err(problem),
        // Sidecars do not use host names.
        Caller::Sidecars => {
            route.ignored.push(problem.finding(manifest));
            Ok(Vec::new())
        }
    });
    route.rejection = outcome.and(hosts.map(|hosts| route.hosts = hosts)).err();
    if let Some(closed) = &mut route.closed {
        closed.hosts = closed::hosts(hostnames);
        closed.has_unknown_host = closed.hosts.len() < hostnames.len();
    }
    CompiledRoute { unresolved: backends.unresolved, bytes: route.bytes + HOST_BYTES, ..route }
}

/// A rule for connections has no matches, so the first one takes them all.
fn read_first(rules: &[ConnectionRule], backends: &mut Backends<'_>, route: &mut CompiledRoute) -> Result<(), Problem> {
    let missing = || Problem::unsupported("spec.rules", "the route has no rule", "add a rule with backendRefs");
    let first = rules.first().ok_or_else(missing)?;
    if rules.len() > 1 {
        route.ignored.push(without_effect(backends.route, "spec.rules[1]", "only the first rule gets traffic"));
    }
    let object = Arc::new(reference_of(backends.route.key()));
    let origin = Origin { object, path: "spec.rules[0]".to_owned(), name: first.name.clone() };
    let (rule, problem) = rule::of_connections(&first.backend_refs, origin, backends);
    route.invalid_rules.extend(problem);
    (route.bytes, route.rules.connections) = (json_size(&rule), Some(Arc::new(rule)));
    Ok(())
}
