//! What one rule of a route does with its requests.

use std::sync::Arc;
use std::time::Duration;

use federation_crds::gateway_api::{Backend, Filter, Retry, Timeouts};
use mesh::model::{
    HeaderOperations, HttpAction, HttpRule, Origin, RetryCondition, RetryPolicy, TcpRule, WeightedDestination,
};

use super::backends::Backends;
use super::filters::{self, Place};
use super::problem::{Problem, limit, number};
use super::rules::close_without_authorizer;
use super::sessions;
use crate::compile::failing::{failing, nowhere};

/// The largest weight that the API allows.
const WEIGHT_MAX: u32 = 1_000_000;
/// The most retries of a request, so that a route cannot multiply the load on a failing backend without limit.
const RETRIES_MAX: u32 = 100;

const NO_BACKEND: &str = "the rule has no backend with a weight";

/// A rule of an HTTPRoute or a GRPCRoute, without its matches.
#[derive(Default)]
pub(super) struct RuleSpec<'a> {
    pub(super) name: Option<&'a str>,
    pub(super) filters: &'a [Filter],
    pub(super) backends: &'a [Backend],
    pub(super) timeouts: Option<&'a Timeouts>,
    pub(super) retry: Option<&'a Retry>,
    pub(super) sessions: Option<&'a serde_json::Value>,
    pub(super) is_grpc: bool,
}

/// The rule without matches. `has_only_prefixes` says whether all of them are path prefixes.
pub(super) fn compile(
    spec: &RuleSpec<'_>,
    origin: Origin,
    has_only_prefixes: bool,
    backends: &mut Backends<'_>,
) -> Result<HttpRule, Problem> {
    let path = origin.path.clone();
    let mut rule = failing(origin, NO_BACKEND);
    let mut destinations = destinations(spec.backends, &path, backends)?;
    let place = if spec.is_grpc { Place::GrpcRule } else { Place::HttpRule { has_only_prefixes } };
    for (index, (written, backend)) in spec.backends.iter().zip(&mut destinations).enumerate() {
        filters::apply_to_backend(&written.filters, place, &format!("{path}.backendRefs[{index}]"), backend)?;
    }
    if let Some(written) = spec.sessions {
        rule.sessions = Some(Arc::new(sessions::compile(written, &rule.origin, backends.route)?));
    }
    // A backend of weight 0 keeps the sessions that it has.
    if rule.sessions.is_none() || destinations.iter().all(|it| it.weight == 0) {
        rule.unweighted = WeightedDestination::take_unweighted(&mut destinations);
    }
    if !destinations.is_empty() {
        rule.action = HttpAction::Route(destinations);
    }
    filters::apply(spec.filters, place, &path, &mut rule, backends)?;
    if matches!(rule.action, HttpAction::Redirect(_)) && (rule.rewrite.is_some() || !spec.backends.is_empty()) {
        let message = "RequestRedirect cannot be combined with URLRewrite or backendRefs";
        return Err(Problem::new("IncompatibleFilters", format!("{path}.filters"), message, "use separate rules"));
    }
    let timeout = |text: Option<&String>, name| limit(text, &format!("{path}.timeouts.{name}"));
    rule.timeout = timeout(spec.timeouts.and_then(|it| it.request.as_ref()), "request")?;
    let per_try_timeout = timeout(spec.timeouts.and_then(|it| it.backend_request.as_ref()), "backendRequest")?;
    rule.retry = retry(spec.retry, per_try_timeout, &format!("{path}.retry"))?.map(Arc::new);
    close_without_authorizer(&mut rule);
    Ok(rule)
}

/// The rule of a TLSRoute, a TCPRoute or a UDPRoute. If there is a problem, the rule rejects everything.
pub(super) fn of_connections(
    written: &[Backend],
    origin: Origin,
    backends: &mut Backends<'_>,
) -> (TcpRule, Option<Problem>) {
    let mut found = match written.iter().position(|backend| !backend.filters.is_empty()) {
        Some(index) => {
            let path = format!("{}.backendRefs[{index}].filters", origin.path);
            Err(Problem::unsupported(path, "this kind of route has no filters", "remove the field"))
        }
        None => destinations(written, &origin.path, backends),
    };
    let unweighted = found.as_mut().map(WeightedDestination::take_unweighted).unwrap_or_default();
    let (destinations, problem) = match found {
        Ok(all) if all.is_empty() => (nowhere(NO_BACKEND), None),
        Ok(all) => (all, None),
        Err(problem) => (nowhere(&problem.message), Some(problem)),
    };
    (TcpRule { origin, matches: Vec::new(), destinations, unweighted }, problem)
}

fn destinations(
    written: &[Backend],
    path: &str,
    backends: &mut Backends<'_>,
) -> Result<Vec<WeightedDestination>, Problem> {
    let mut destinations = Vec::new();
    for (index, backend) in written.iter().enumerate() {
        let path = format!("{path}.backendRefs[{index}]");
        let destination = backends.destination(backend, &path);
        let weight = number(backend.weight.unwrap_or(1), 0..=WEIGHT_MAX, &format!("{path}.weight"))?;
        destinations.push(WeightedDestination {
            destination,
            weight,
            headers: HeaderOperations::default(),
            rewrite: None,
        });
    }
    Ok(destinations)
}

/// Without `retry` and `backendRequest`, the mesh's default applies, which repeats only what is safe to repeat.
fn retry(spec: Option<&Retry>, per_try_timeout: Option<Duration>, path: &str) -> Result<Option<RetryPolicy>, Problem> {
    let on = [RetryCondition::ConnectFailure, RetryCondition::RefusedStream].into();
    let mut policy = RetryPolicy { configured: true, per_try_timeout, on, ..RetryPolicy::default() };
    policy.per_try_covers_body = per_try_timeout.is_some();
    let Some(Retry { codes, attempts, backoff }) = spec else { return Ok(per_try_timeout.map(|_| policy)) };
    policy.on.insert(RetryCondition::Reset);
    policy.statuses =
        codes.iter().map(|code| number(*code, 400..=599, &format!("{path}.codes"))).collect::<Result<_, _>>()?;
    if let Some(attempts) = attempts {
        policy.attempts = number(*attempts, 0..=RETRIES_MAX, &format!("{path}.attempts"))?;
    }
    if let Some(backoff) = limit(backoff.as_ref(), &format!("{path}.backoff"))? {
        policy.backoff = backoff;
        policy.backoff_is_minimum = true;
    }
    Ok(Some(policy))
}
