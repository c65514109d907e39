//! One route of any kind: its compiled rules, and its status at each parent.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::gateway_api::{ConnectionRule, GrpcRouteRule, HttpRouteRule, ParentReference, RouteSpec};
use federation_crds::{CostlyPattern, Manifest, ManifestKey, costly_pattern};
use mesh::model::{HostPattern, HttpAction, HttpMatch, HttpRule, Origin, RouteLimits};

use super::backends::{Backends, Caller};
use super::hostnames::Entries;
use super::matches::{self, Rank, hostname};
use super::problem::{Problem, without_effect};
use super::room::NAMESPACE_BYTES_MAX;
use super::route_limits::{RoutePolicies, UnclaimedPolicies};
use super::rule::{self, RuleSpec};
use super::rules::{RankedRule, Rules};
use crate::compile::json_size::json_size;
use crate::compile::memo::Memo;
use crate::finding::Finding;
use crate::gateway_status::{Condition, ParentStatus, RouteStatus};
use crate::object::reference_of;
use crate::resolve::Resolved;

/// What a virtual host takes in the proxy's configuration besides its rules, in bytes.
const HOST_BYTES: usize = 256;

/// A route, which is compiled only when a parent of ours needs it.
pub(super) struct Route<'a> {
    resolved: &'a Resolved<'a>,
    entries: &'a Entries,
    pub(super) manifest: &'a Manifest,
    pub(super) parents: &'a [ParentReference],
    compiled: BTreeMap<Caller<'a>, Arc<CompiledRoute>>,
    policies: RoutePolicies<'a>,
    remembered: Remembered,
    /// With the index of the reference. Most routes have one, and a map would allocate room for eleven.
    statuses: Vec<(usize, ParentStatus)>,
    rejections: Vec<Problem>,
}

/// The forms in which a route was compiled: for the Gateways of a namespace, or with `None` for sidecars.
#[derive(Default)]
pub(crate) struct Remembered(Vec<(Option<String>, Arc<CompiledRoute>)>);

#[derive(Default)]
pub(super) struct CompiledRoute {
    pub(super) hosts: Vec<HostPattern>,
    pub(super) rules: Rules,
    /// The size of the rules in a proxy's configuration.
    pub(super) bytes: usize,
    /// Why it is unknown which requests the route is for.
    pub(super) rejection: Option<Problem>,
    unresolved: Vec<Problem>,
    /// Why rules reject their traffic.
    invalid_rules: Vec<Problem>,
    /// The findings that have no condition.
    ignored: Vec<Finding>,
}

impl<'a> Route<'a> {
    /// `None` if the object is not a route.
    pub(super) fn new(
        resolved: &'a Resolved<'a>,
        entries: &'a Entries,
        manifest: &'a Manifest,
        policies: &mut UnclaimedPolicies<'a>,
        memo: &mut Memo<Remembered>,
    ) -> Option<Self> {
        let parents = match manifest {
            Manifest::HttpRoute(route) => &route.spec.parent_refs,
            Manifest::GrpcRoute(route) => &route.spec.parent_refs,
            Manifest::TlsRoute(route) => &route.spec.parent_refs,
            Manifest::TcpRoute(route) | Manifest::UdpRoute(route) => &route.spec.parent_refs,
            _ => return None,
        };
        let compiled = BTreeMap::new();
        let statuses = Vec::with_capacity(parents.len());
        let rejections = Vec::new();
        let remembered = memo.take(manifest).unwrap_or_default();
        let policies = policies.claim(manifest);
        Some(Self { resolved, entries, manifest, parents, compiled, policies, remembered, statuses, rejections })
    }

    /// The route as a caller runs it.
    pub(super) fn compiled(&mut self, caller: Caller<'a>) -> Arc<CompiledRoute> {
        let backends = Backends {
            resolved: self.resolved,
            entries: self.entries,
            route: self.manifest,
            caller,
            unresolved: Vec::new(),
        };
        let namespace = if let Caller::Gateway(namespace) = caller { Some(namespace) } else { None };
        let known = self.remembered.0.iter().find(|(of, _)| of.as_deref() == namespace).map(|(_, it)| Arc::clone(it));
        let route = known.unwrap_or_else(|| {
            let route = Arc::new(compile(backends, namespace.and_then(|_| self.policies.limits())));
            self.remembered.0.push((namespace.map(str::to_owned), Arc::clone(&route)));
            route
        });
        self.compiled.insert(caller, Arc::clone(&route));
        route
    }

    /// Records the outcome of the reference with this index.
    pub(super) fn set_status(
        &mut self,
        (index, controller): (usize, &'static str),
        compiled: &CompiledRoute,
        rejection: Option<Problem>,
    ) {
        let mut conditions =
            vec![Condition::unless("Accepted", &rejection), Condition::unless("ResolvedRefs", &compiled.unresolved)];
        if let Some(problem) = compiled.invalid_rules.first().filter(|_| rejection.is_none()) {
            let effect = if compiled.rules.connections.is_some() { "flows are rejected" } else { "requests get 500" };
            let reason = problem.reason;
            let message = format!("Dropped Rule, whose {effect}: {problem}");
            conditions.push(Condition { kind: "PartiallyInvalid", is_true: true, reason, message });
        }
        self.statuses.push((index, ParentStatus { parent: self.parents[index].clone(), controller, conditions }));
        self.rejections.extend(rejection);
    }

    /// Adds its findings. Returns its status, if it has a parent of ours.
    pub(super) fn finish(
        mut self,
        memo: &mut Memo<Remembered>,
        findings: &mut Vec<Finding>,
    ) -> Option<(ManifestKey, RouteStatus)> {
        memo.keep(self.manifest, self.remembered);
        let has_gateway = self.compiled.keys().any(|caller| *caller != Caller::Sidecars);
        self.policies.report(has_gateway, self.compiled.contains_key(&Caller::Sidecars), findings);
        let problems = self.compiled.values().flat_map(|it| it.unresolved.iter().chain(&it.invalid_rules));
        findings.extend(problems.chain(&self.rejections).map(|problem| problem.finding(self.manifest)));
        findings.extend(self.compiled.values().flat_map(|it| &it.ignored).cloned());
        self.statuses.sort_by_key(|(index, _)| *index);
        let parents: Vec<_> = self.statuses.into_iter().map(|(_, status)| status).collect();
        let generation = self.manifest.metadata().generation;
        (!parents.is_empty()).then(|| (self.manifest.key(), RouteStatus { generation, parents }))
    }
}

/// What the rules of HTTPRoutes and GRPCRoutes have in common.
trait Rule {
    /// An HTTPRoute without rules has one that matches everything.
    const IS_HTTP: bool;

    fn spec(&self) -> RuleSpec<'_>;

    fn matches(&self, path: &str) -> Result<Vec<(Rank, HttpMatch)>, Problem>;
}

impl Rule for HttpRouteRule {
    const IS_HTTP: bool = true;

    fn spec(&self) -> RuleSpec<'_> {
        let Self { name, filters, backend_refs: backends, timeouts, retry, session_persistence, matches: _ } = self;
        let timeouts = timeouts.as_ref();
        let retry = retry.as_ref();
        let sessions = session_persistence.as_ref();
        RuleSpec { name: name.as_deref(), filters, backends, timeouts, retry, sessions, is_grpc: false }
    }

    fn matches(&self, path: &str) -> Result<Vec<(Rank, HttpMatch)>, Problem> {
        self.matches
            .iter()
            .enumerate()
            .map(|(index, it)| matches::http(it, &format!("{path}.matches[{index}]")))
            .collect()
    }
}

impl Rule for GrpcRouteRule {
    const IS_HTTP: bool = false;

    fn spec(&self) -> RuleSpec<'_> {
        let Self { name, filters, backend_refs: backends, session_persistence, matches: _ } = self;
        let sessions = session_persistence.as_ref();
        RuleSpec { name: name.as_deref(), filters, backends, sessions, is_grpc: true, ..RuleSpec::default() }
    }

    fn matches(&self, path: &str) -> Result<Vec<(Rank, HttpMatch)>, Problem> {
        self.matches
            .iter()
            .enumerate()
            .map(|(index, it)| matches::grpc(it, &format!("{path}.matches[{index}]")))
            .collect()
    }
}

fn compile(mut backends: Backends<'_>, limits: Option<Arc<RouteLimits>>) -> CompiledRoute {
    let manifest = backends.route;
    let mut route = CompiledRoute::default();
    let (defaults, hostnames, outcome) = match manifest {
        Manifest::HttpRoute(it) => {
            (&it.spec.use_default_gateways, &it.spec.hostnames[..], read(&it.spec, limits, &mut backends, &mut route))
        }
        Manifest::GrpcRoute(it) => {
            (&it.spec.use_default_gateways, &it.spec.hostnames[..], read(&it.spec, limits, &mut backends, &mut route))
        }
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
    route.rejection = outcome.and(hosts.map(|hosts| route.hosts = hosts)).err();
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

/// Makes one rule for each match.
fn read<R: Rule>(
    spec: &RouteSpec<R>,
    limits: Option<Arc<RouteLimits>>,
    backends: &mut Backends<'_>,
    route: &mut CompiledRoute,
) -> Result<(), Problem> {
    if let Some(CostlyPattern { path, message }) = costly_pattern(backends.route) {
        return Err(Problem::unsupported(path, message, CostlyPattern::HINT));
    }
    let object = Arc::new(reference_of(backends.route.key()));
    let mut rules = Vec::new();
    let default = (spec.rules.is_empty() && R::IS_HTTP).then_some(None);
    for (index, written) in spec.rules.iter().map(Some).chain(default).enumerate() {
        let path = format!("spec.rules[{index}]");
        let mut conditions = written.map(|it| it.matches(&path)).transpose()?.unwrap_or_default();
        if conditions.is_empty() {
            conditions.push(if R::IS_HTTP { matches::every_request() } else { matches::every_call(0) });
        }
        let spec = written.map(Rule::spec).unwrap_or_default();
        let origin = Origin { object: Arc::clone(&object), path, name: spec.name.map(str::to_owned) };
        let has_only_prefixes = conditions.iter().all(|(_, condition)| matches::is_prefix(condition));
        let rule = rule::compile(&spec, origin.clone(), has_only_prefixes, backends).unwrap_or_else(|problem| {
            let failing = rule::failing(origin, &problem.message);
            // A filter that refers to another object is a reference too.
            if problem.reason == "InvalidKind" { &mut backends.unresolved } else { &mut route.invalid_rules }
                .push(problem);
            failing
        });
        // Other meshes send such requests to the parent.
        if backends.caller == Caller::Sidecars
            && spec.backends.is_empty()
            && matches!(rule.action, HttpAction::Route(_))
        {
            let message = "the rule has no backend, so it answers 500";
            let hint = "add the parent to backendRefs";
            route.ignored.push(Problem::unsupported(&rule.origin.path, message, hint).finding(backends.route));
        }
        let rule = HttpRule { limits: limits.clone(), ..rule };
        let size = json_size(&rule);
        let has_login = spec.filters.iter().any(|it| it.kind == "ExternalAuth" || it.external_auth.is_some());
        for (rank, condition) in conditions {
            route.bytes += size + json_size(&condition);
            // A route that no Gateway has room for must not take the agent's memory either.
            if route.bytes > NAMESPACE_BYTES_MAX {
                return Err(Problem::new(
                    "TooManyRules",
                    "spec.rules",
                    "the rules are too large",
                    "use fewer matches or filters",
                ));
            }
            let rule = Arc::new(HttpRule { matches: vec![condition], ..rule.clone() });
            rules.push(RankedRule { rank, rule, has_login });
        }
    }
    route.rules = Rules { requests: rules.into(), ..Rules::default() };
    Ok(())
}
