//! Reads the rules of an HTTPRoute or a GRPCRoute. A mistake in one rule or match leaves the others in effect.

use std::sync::Arc;

use federation_crds::gateway_api::{GrpcRouteMatch, GrpcRouteRule, HttpRouteMatch, HttpRouteRule, RouteSpec};
use federation_crds::{CostlyPattern, costly_pattern};
use mesh::model::{HttpAction, HttpMatch, HttpRule, Origin, RouteLimits, StringMatch};

use super::backends::{Backends, Caller};
use super::closed;
use super::matches::{self, Rank};
use super::problem::Problem;
use super::room::NAMESPACE_BYTES_MAX;
use super::rule::{self, RuleSpec};
use super::rules::RankedRule;
use crate::compile::failing::failing;
use crate::compile::json_size::json_size;
use crate::finding::Finding;
use crate::object::reference_of;

type Match = (Rank, HttpMatch);

/// What the rules of HTTPRoutes and GRPCRoutes have in common.
pub(super) trait Rule {
    type Written;

    /// An HTTPRoute without rules has one that matches everything.
    const IS_HTTP: bool;
    const COMPILE: fn(&Self::Written, &str) -> Result<Match, Problem>;
    const WIDEN: fn(&Self::Written, bool) -> Match;

    fn spec(&self) -> RuleSpec<'_>;

    fn matches(&self) -> &[Self::Written];
}

impl Rule for HttpRouteRule {
    type Written = HttpRouteMatch;

    const IS_HTTP: bool = true;
    const COMPILE: fn(&HttpRouteMatch, &str) -> Result<Match, Problem> = matches::http;
    const WIDEN: fn(&HttpRouteMatch, bool) -> Match = closed::widen_http;

    fn spec(&self) -> RuleSpec<'_> {
        let Self { name, filters, backend_refs: backends, timeouts, retry, session_persistence, matches: _ } = self;
        let timeouts = timeouts.as_ref();
        let retry = retry.as_ref();
        let sessions = session_persistence.as_ref();
        RuleSpec { name: name.as_deref(), filters, backends, timeouts, retry, sessions, is_grpc: false }
    }

    fn matches(&self) -> &[HttpRouteMatch] {
        &self.matches
    }
}

impl Rule for GrpcRouteRule {
    type Written = GrpcRouteMatch;

    const IS_HTTP: bool = false;
    const COMPILE: fn(&GrpcRouteMatch, &str) -> Result<Match, Problem> = matches::grpc;
    const WIDEN: fn(&GrpcRouteMatch, bool) -> Match = |written, _| closed::widen_grpc(written);

    fn spec(&self) -> RuleSpec<'_> {
        let Self { name, filters, backend_refs: backends, session_persistence, matches: _ } = self;
        let sessions = session_persistence.as_ref();
        RuleSpec { name: name.as_deref(), filters, backends, sessions, is_grpc: true, ..RuleSpec::default() }
    }

    fn matches(&self) -> &[GrpcRouteMatch] {
        &self.matches
    }
}

#[derive(Default)]
pub(super) struct ReadRules {
    /// One for each match.
    pub(super) rules: Vec<RankedRule>,
    pub(super) bytes: usize,
    /// A rule that answers 500 for each match whose requests must not reach another route.
    pub(super) closed: Vec<RankedRule>,
    pub(super) rejection: Option<Problem>,
    pub(super) invalid_rules: Vec<Problem>,
    pub(super) dropped_matches: Vec<Problem>,
    pub(super) ignored: Vec<Finding>,
}

pub(super) fn read<R: Rule>(
    spec: &RouteSpec<R>,
    limits: Option<Arc<RouteLimits>>,
    backends: &mut Backends<'_>,
) -> ReadRules {
    let object = Arc::new(reference_of(backends.route.key()));
    let mut budget = Budget { excess: costly_pattern(backends.route), is_spent: false };
    let mut read = ReadRules::default();
    let default = (spec.rules.is_empty() && R::IS_HTTP).then_some(None);
    for (index, written) in spec.rules.iter().map(Some).chain(default).enumerate() {
        let spec = written.map(Rule::spec).unwrap_or_default();
        let path = format!("spec.rules[{index}]");
        let origin = Origin { object: Arc::clone(&object), path, name: spec.name.map(str::to_owned) };
        let has_login = spec.filters.iter().any(|it| it.kind == "ExternalAuth" || it.external_auth.is_some());
        // A rule that has only matches is the usual way to block a path.
        let blocks =
            written.is_some_and(|it| !it.matches().is_empty()) && spec.backends.is_empty() && spec.filters.is_empty();
        let is_restricted = has_login || blocks || limits.is_some();
        let written = written.map(Rule::matches).unwrap_or_default();

        let mut valid = Vec::new();
        let mut widened = Vec::new();
        if written.is_empty() {
            valid.push(if R::IS_HTTP { matches::every_request() } else { matches::every_call(0) });
        }
        for (index, condition) in written.iter().enumerate() {
            let path = format!("{}.matches[{index}]", origin.path);
            match budget.charge(&path, R::COMPILE(condition, &path)) {
                Ok(condition) => valid.push(condition),
                Err(problem) if is_restricted => {
                    widened.push(R::WIDEN(condition, has_login));
                    read.invalid_rules.push(problem);
                }
                Err(problem) => read.dropped_matches.push(problem),
            }
        }
        if is_restricted {
            let closed = failing(origin.clone(), "the route is not accepted");
            read.closed.extend(valid.iter().chain(&widened).map(|it| ranked(&closed, it.clone(), has_login)));
            read.add(&failing(origin.clone(), "a match of the rule is invalid"), widened, has_login);
        }
        let rule = read.compile(&spec, origin, &valid, backends);
        read.add(&HttpRule { limits: limits.clone(), ..rule }, valid, has_login);
    }
    if read.rules.is_empty() && read.rejection.is_none() && !read.dropped_matches.is_empty() {
        read.rejection = Some(read.dropped_matches.remove(0));
    }
    read
}

impl ReadRules {
    fn compile(
        &mut self,
        spec: &RuleSpec<'_>,
        origin: Origin,
        valid: &[Match],
        backends: &mut Backends<'_>,
    ) -> HttpRule {
        let has_only_prefixes = valid.iter().all(|(_, condition)| matches::is_prefix(condition));
        let rule = rule::compile(spec, origin.clone(), has_only_prefixes, backends).unwrap_or_else(|problem| {
            let failing = failing(origin, &problem.message);
            // A filter that refers to another object is a reference too.
            if problem.reason == "InvalidKind" { &mut backends.unresolved } else { &mut self.invalid_rules }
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
            self.ignored.push(Problem::unsupported(&rule.origin.path, message, hint).finding(backends.route));
        }
        rule
    }

    fn add(&mut self, rule: &HttpRule, conditions: Vec<Match>, has_login: bool) {
        let size = json_size(rule);
        for condition in conditions {
            self.bytes += size + json_size(&condition.1);
            // A route that no Gateway has room for must not take the agent's memory either.
            if self.bytes > NAMESPACE_BYTES_MAX {
                let hint = "use fewer matches or filters";
                self.rejection = Some(Problem::new("TooManyRules", "spec.rules", "the rules are too large", hint));
                return self.rules.clear();
            }
            self.rules.push(ranked(rule, condition, has_login));
        }
    }
}

fn ranked(rule: &HttpRule, (rank, condition): Match, has_login: bool) -> RankedRule {
    RankedRule { rank, rule: Arc::new(HttpRule { matches: vec![condition], ..rule.clone() }), has_login }
}

/// From the first match that exceeds the route's limit on, no regular expression is valid.
struct Budget {
    excess: Option<CostlyPattern>,
    is_spent: bool,
}

impl Budget {
    fn charge(&mut self, path: &str, compiled: Result<Match, Problem>) -> Result<Match, Problem> {
        if let Some(excess) = self.excess.take_if(|it| it.path == path) {
            self.is_spent = true;
            return Err(Problem::unsupported(path, excess.message, CostlyPattern::HINT));
        }
        let (rank, condition) = compiled?;
        let maps = [&condition.headers, &condition.literal_headers, &condition.query_params];
        let is_expression = |it: &StringMatch| matches!(it, StringMatch::Regex(_));
        if self.is_spent && maps.into_iter().flat_map(|it| it.values()).chain(&condition.uri).any(is_expression) {
            let message = "an earlier regular expression of the route is too costly";
            return Err(Problem::unsupported(path, message, CostlyPattern::HINT));
        }
        Ok((rank, condition))
    }
}
