//! Attempts: which target is next, and what its failure means for the following ones.

mod account;
mod declines;
mod distance;
mod distance_entry;
mod doubt;
mod loads;
pub(crate) mod selected;
mod stale;

use std::sync::{Arc, OnceLock};

use http::Response;
use mesh::model::{ClusterName, Denial};
use mesh::request::{
    Answer, Attempt, Blame, ClientChoice, ClusterLoss, ClusterReach, Culprit, Decline, Detour, FailedAttempt, Failure,
    NoHealthyUpstream, Outcome, PODS_TRIED_MAX, Pick, RetryDecision, RouteDecision, RouteOutcome, Target, TieBreak,
    Tier, UpstreamWait,
};
use tokio::time::Instant;

use super::destinations::{Destination, OutlierContext};
use super::judge::Judge;
use super::outcome::{ClientWatch, DeferredOutcome, awaits_grpc_trailers, status_of};
use super::spillover::ClusterOrder;
use crate::error::{UpstreamError, flag};
use crate::http::body::{Body, UploadWatch};
use crate::outbound::{Engine, TargetKey};
use crate::overload::Share;
use crate::policy::circuit_breaker::Permit;
use crate::records::metrics::MetricEvent;
use account::AccountEntry;
use selected::LoadGuards;
pub(crate) use selected::SelectedTarget;

/// The attempts at one request or connection.
pub(crate) struct Attempts<'a> {
    engine: &'a Engine,
    pub(crate) decision: &'a RouteDecision,
    pub(crate) destination: Arc<Destination>,
    /// The decision with the targets of a newer view, once an attempt has failed.
    retargeted: Option<Box<RouteDecision>>,
    client: ClientWatch,
    tried: Vec<TargetKey>,
    /// How many tiers, from the first, are tried after the others.
    deprioritized_tiers: usize,
    /// The clusters that warm up, and whether this request tries the others first.
    returning: Vec<(Option<ClusterName>, bool)>,
    /// Whether the attempts are for an HTTP request, which every working server answers.
    is_request: bool,
    /// The request's entry in its destination's detour account. Set only with `overflow.onLoad`.
    account: Option<AccountEntry>,
    /// The request's share, which tells whether the client has closed its connection.
    share: Option<&'a Share>,
    /// Whether the call may move to the nearest clusters, once that has been asked.
    moves_to_nearest: OnceLock<bool>,
    marking: Marking,
    must_stay_local: bool,
    declined: Option<Box<Declined>>,
    /// Whether the limit of requests to other clusters was reached.
    capped: bool,
    /// The tier that retries stay in, when the policy does not let them go elsewhere.
    pinned_tier: Option<usize>,
    /// The permit for the retry in flight.
    permit: Option<Permit>,
    /// When the first attempt began.
    began: Instant,
    /// Deadline of the wait for a healthy upstream, once it has begun.
    upstream_wait_deadline: Option<Instant>,
    /// Number of attempts made.
    pub(crate) made: u32,
    /// Number of attempts that count against the retry policy ([`mesh::request::counts_as_attempt`]).
    counted: u32,
}

/// What the request's decline token allows a server's sidecar to report if the application has not seen the request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Marking {
    None,
    /// The sidecar may report only that a policy or a limit has rejected the request.
    Refusable,
    /// The sidecar may decline the request, or report that a policy or a limit has rejected it.
    Declinable,
}

/// A request that has been declined.
struct Declined {
    why: Decline,
    detour: Detour,
    /// How many targets had failed before. Those that have only declined may get a later attempt.
    failed_targets: usize,
    /// It has not left the local cluster yet, and `cap.maxSharePercent` applies.
    needs_budget: bool,
    /// Whether the pod of the current attempt should decline the request at the first sign of a queue.
    needs_spare_room: bool,
    /// One number for all attempts, so that a full cluster stays skipped.
    draw: f64,
}

/// What a retry depends on, apart from the failure itself.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RetrySafety {
    pub(crate) idempotent: bool,
    pub(crate) replayable: bool,
}

/// Why no further attempt is made.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NoRetry {
    pub(crate) why: &'static str,
    /// Set when a limit of retries is the reason.
    pub(crate) flag: Option<&'static str>,
}

impl<'a> Attempts<'a> {
    pub(crate) fn new(engine: &'a Engine, decision: &'a RouteDecision, upload: UploadWatch) -> Self {
        let destination = engine.destinations.of(decision);
        let keys = targets(decision).filter_map(|target| TargetKey::of(decision, target));
        destination.track_new_endpoints(decision, keys);
        let ClusterOrder { deprioritized_tiers, returning } =
            destination.spillover.cluster_order(Judge { engine, decision, destination: &destination });
        Self {
            engine,
            decision,
            destination,
            client: ClientWatch::new(decision, upload),
            retargeted: None,
            tried: Vec::new(),
            deprioritized_tiers,
            returning,
            is_request: false,
            account: None,
            share: None,
            moves_to_nearest: OnceLock::new(),
            marking: Marking::None,
            must_stay_local: false,
            declined: None,
            capped: false,
            pinned_tier: None,
            permit: None,
            began: Instant::now(),
            upstream_wait_deadline: None,
            made: 0,
            counted: 0,
        }
    }

    /// Creates the state for the attempts at an HTTP request.
    pub(crate) fn of_request(
        engine: &'a Engine,
        decision: &'a RouteDecision,
        upload: UploadWatch,
        share: Option<&'a Share>,
    ) -> Self {
        let mut attempts = Self::new(engine, decision, upload);
        attempts.is_request = true;
        attempts.share = share;
        attempts.account = decision.spills_on_load().then(|| AccountEntry::new(&attempts.destination));

        // While the dialled pod is avoided after a failure, use the newest targets instead. The first request after that
        // tries the pod again.
        if matches!(decision.client_choice, Some(ClientChoice::PodOrService(_))) {
            let now = std::time::Instant::now();
            if targets(decision).all(|pod| !attempts.load_of(pod, now).is_preferred()) {
                attempts.take_newest_targets();
            }
        }
        attempts
    }

    /// The next target.
    pub(crate) fn next(&mut self) -> Option<SelectedTarget> {
        let limit = self.current().cross_cluster.as_ref().and_then(|across| across.rules.max_requests);
        let in_flight = self.destination.spillover.try_acquire(limit);
        self.capped = in_flight.is_none();
        let now = std::time::Instant::now();
        let is_declined = self.declined.is_some();
        let on_detour = if is_declined { self.pick_on_detour(now) } else { None };
        let (pick, distance) = self.prefer_nearest(on_detour.or_else(|| self.pick(now))?, now);
        let key = TargetKey::of(self.decision, &pick.target)?;
        self.made += 1;
        if self.made > 1 && !is_declined {
            self.count(MetricEvent::Retry);
        }
        let spillover = in_flight.filter(|_| pick.target.cluster().is_some());
        let group = key.remote().map(|key| self.destination.group(key, &self.engine.health));
        let whole_group = group.as_ref().filter(|_| !pick.target.is_remote_pod());
        let target = whole_group.map_or_else(|| self.engine.health.entry(&key), |group| group.health.clone()).start();
        let load = LoadGuards { target, pod: OnceLock::new(), _spillover: spillover };

        let mut chosen =
            SelectedTarget { target: pick.target, tier: pick.tier, key, group, load, asked_at: None, distance };
        if self.is_request {
            chosen.record_request(now);
        }
        Some(chosen)
    }

    fn pick(&self, now: std::time::Instant) -> Option<Pick> {
        let load = |target: &Target| self.load_of(target, now);
        let tables = |tier: &Tier| self.destination.hash_ring(self.decision, tier);
        let deferred_tiers = self.deprioritized_tiers;
        let tie_break = TieBreak {
            entropy: rand::random(),
            round_robin_counter: self.destination.turn(),
            hash_rings: Some(&tables),
            deferred_tiers,
            may_have_ejected: self.destination.has_ejected(self.decision),
            may_be_warming: self.destination.is_warming(self.decision),
        };
        mesh::request::pick(self.current(), &load, tie_break)
    }

    /// The error of a request that has no target.
    pub(crate) fn no_target_error(&self) -> UpstreamError {
        if self.capped {
            return UpstreamError::overflow(
                "too many requests in flight to other clusters, and no local endpoint is left",
            );
        }
        refusal_error(self.decision)
    }

    /// Whether a target is outside the tier that retries stay in.
    fn is_outside_pinned_tier(&self, target: &Target) -> bool {
        let (Some(pinned_tier), RouteOutcome::Forward { tiers }) = (self.pinned_tier, &self.current().outcome) else {
            return false;
        };
        tiers.get(pinned_tier).is_some_and(|tier| !tier.targets.contains(target))
    }

    pub(crate) fn count(&self, event: MetricEvent) {
        let service = self.decision.service.as_ref().map(crate::records::access::host_of).unwrap_or_default();
        self.engine.config.recorder.metrics.policy_event(event, &service);
    }

    /// Waits for a connection, at most until the deadline of the wait for a healthy upstream.
    pub(crate) async fn within_upstream_wait<T>(
        &self,
        connecting: impl Future<Output = Result<T, UpstreamError>>,
    ) -> Result<T, UpstreamError> {
        let Some(until) = self.upstream_wait_deadline else { return connecting.await };
        let over = || UpstreamError::denied(Denial::ClusterUnreachable, "no healthy upstream within connectTimeout");
        tokio::time::timeout_at(until, connecting).await.unwrap_or_else(|_| Err(over()))
    }

    fn end_backoff(&self, chosen: &SelectedTarget) {
        chosen.health().into_iter().flatten().for_each(|health| health.lock().record_reached());
        if let Some(cluster) = TargetKey::of_cluster(self.decision, &chosen.target) {
            self.engine.health.entry(&cluster).lock().record_reached();
        }
        if self.decision.policy.outlier.is_some() && chosen.pod().is_some() {
            let metrics = &self.engine.config.recorder.metrics;
            self.destination.observe(&OutlierContext::of(self.decision), &chosen.key, Outcome::Connected, metrics);
        }
    }

    /// Records that the target accepted a connection.
    pub(crate) fn record_connected(&self, chosen: &SelectedTarget) {
        self.end_backoff(chosen);
        self.observe(chosen, Some(Outcome::Connected));
    }

    /// Records that the target responded. `Some`: only the end of the response shows whether it has failed.
    pub(crate) fn record_response(
        &mut self,
        chosen: &SelectedTarget,
        response: &Response<Body>,
    ) -> Option<DeferredOutcome> {
        self.end_backoff(chosen);
        let now = std::time::Instant::now();
        chosen.record_answer(now);

        let answer = || match self.share.is_some_and(Share::has_client_closed) {
            true => Answer::Abandoned,
            false => Answer::of_status(status_of(response).effective()),
        };
        self.account.iter_mut().for_each(|account| account.record_response(answer()));
        chosen.distance.iter().for_each(|entry| entry.record(answer(), chosen.asked_at.map(|at| now - at)));

        let observed = OutlierContext::of(self.decision);
        if !(observed.needs_outcomes() && awaits_grpc_trailers(response)) {
            self.observe(chosen, self.client.outcome_of(&chosen.key, status_of(response)));
            return None;
        }
        let (destination, metrics) = (Arc::clone(&self.destination), self.engine.config.recorder.metrics.clone());
        let key = chosen.pod().unwrap_or(&chosen.key).clone();
        let health = chosen.health().map(|it| it.cloned());
        Some(DeferredOutcome { destination, observed, key, health, metrics, client: self.client.clone() })
    }

    /// Attributes the failure of an attempt.
    pub(crate) fn blame(&self, chosen: &SelectedTarget, error: &UpstreamError) -> Blame {
        self.client.blame(&chosen.key, error.facts())
    }

    /// Attributes the failure of an attempt without a response, and reports it to outlier detection.
    pub(crate) fn record_failure(&self, chosen: &SelectedTarget, error: &UpstreamError) -> Blame {
        let blame = self.blame(chosen, error);
        self.observe(chosen, blame.outcome);
        chosen.distance.iter().for_each(|entry| entry.record(blame.answer(), None));
        if !blame.may_be_silence() {
            chosen.withdraw_request();
        }
        blame
    }

    fn observe(&self, chosen: &SelectedTarget, outcome: Option<Outcome>) {
        let Some(outcome) = outcome else { return };
        for health in chosen.health().into_iter().flatten() {
            health.lock().record_outcome(outcome, std::time::Instant::now);
        }
        let (key, pods) = chosen.pod().map_or((&chosen.key, chosen.target.pods()), |pod| (pod, 1));
        let observed = OutlierContext::of(self.decision).in_units_of(pods);
        self.destination.observe(&observed, key, outcome, &self.engine.config.recorder.metrics);
    }

    /// What a failure counts against: a pod of another cluster, its whole target, or both.
    fn culprits(&self, chosen: &SelectedTarget, error: &UpstreamError, blame: &Blame) -> [Option<TargetKey>; 2] {
        if error.denial == Some(Denial::ClusterUnreachable) {
            return [TargetKey::of_cluster(self.decision, &chosen.target).or(Some(chosen.key.clone())), None];
        }
        // After the connection is made, only the pod's own proxy can refuse a request.
        let is_of_pod = chosen.pod().is_some() && (blame.culprit == Culprit::Server || error.denial.is_some());
        let pods_tried = 1 + self.tried.iter().filter(|key| key.is_pod_of(&chosen.key)).count();
        [chosen.pod().cloned(), (!is_of_pod || pods_tried >= PODS_TRIED_MAX).then(|| chosen.key.clone())]
    }

    /// Whether an idempotent request would get another attempt if it gave up this one.
    pub(crate) fn would_retry(&self, error: &UpstreamError) -> bool {
        let attempt = Attempt {
            blame: mesh::request::blame(&error.facts()),
            attempts_made: self.counted + 1,
            idempotent: true,
            replayable: true,
            response_started: false,
        };
        matches!(mesh::request::retry(&self.decision.retry, &attempt), RetryDecision::Again { .. })
            && (self.permit.is_some() || self.destination.circuit_breaker.admit_retry(&self.decision.policy).is_some())
    }

    /// Determines whether an attempt has failed because of a long outage of the target's cluster.
    fn cluster_loss(&self, target: &Target, error: &UpstreamError) -> ClusterLoss {
        let Some(cluster) = target.cluster().filter(|_| error.denial == Some(Denial::ClusterUnreachable)) else {
            return ClusterLoss::None;
        };
        let reach = |cluster: &ClusterName| self.engine.remote_dialer.gateways.reach(cluster);
        ClusterLoss::of(&self.engine.view(), self.current(), cluster, &|it| reach(it) == ClusterReach::Lost)
    }

    /// Whether to try again after a failure. A target that could not be connected to is put in backoff.
    pub(crate) async fn retry(
        &mut self,
        chosen: SelectedTarget,
        error: &UpstreamError,
        blame: Blame,
        repeatable: RetrySafety,
    ) -> Result<(), NoRetry> {
        self.end_detour();
        let culprits = self.culprits(&chosen, error, &blame);
        let SelectedTarget { key, load, tier, target, .. } = chosen;
        drop(load);
        if let Some(propagation) = blame.propagation {
            return self.after_stale_target(key, propagation, repeatable).await;
        }

        let policy = &self.decision.retry;
        let unreachable = blame.is_unreachable;
        if unreachable {
            culprits.iter().flatten().for_each(|key| self.engine.health.record_unreachable(key));
        }
        // An error of the application is no reason to give up the state that its pod has for the session.
        let is_balanced = self.decision.resumed.is_none();
        if unreachable || (is_balanced && policy.avoids_previous(&self.decision.policy.balancer)) {
            self.tried.extend(culprits.into_iter().flatten());
        }
        self.pinned_tier = (is_balanced && !unreachable && !policy.remote_localities).then_some(tier);
        if unreachable {
            self.take_newest_targets();
        }

        let untried = self.has_untried_target();
        let loss = self.cluster_loss(&target, error);
        let no_healthy_upstream = NoHealthyUpstream {
            denial: error.denial,
            has_untried_targets: untried,
            elapsed: self.began.elapsed(),
            connect_timeout: self.decision.connect_timeout,
            loss,
        };
        match mesh::request::wait_for_healthy_upstream(&no_healthy_upstream) {
            UpstreamWait::Retry { pause, remaining: left } if repeatable.replayable => {
                // Waiting for a healthy upstream is no further attempt: nothing was sent.
                self.made -= 1;
                self.tried.clear();
                self.upstream_wait_deadline = Some(Instant::now() + left);
                tokio::time::sleep(pause.mul_f64(rand::random_range(0.5..1.0))).await;
                return Ok(());
            }
            UpstreamWait::TimedOut => {
                let why = match loss {
                    ClusterLoss::Final => "the cluster is lost",
                    ClusterLoss::MayReturn | ClusterLoss::None => "no healthy upstream within connectTimeout",
                };
                return Err(NoRetry { why, flag: None });
            }
            UpstreamWait::Retry { .. } | UpstreamWait::DoNotWait => {}
        }

        let failed = FailedAttempt {
            failure: error.failure,
            denial: error.denial,
            has_untried_target: untried,
            attempts_made: self.made,
        };
        if mesh::request::counts_as_attempt(&failed) {
            self.counted += 1;
        }

        let attempt = Attempt {
            blame,
            attempts_made: self.counted.max(1),
            idempotent: repeatable.idempotent,
            replayable: repeatable.replayable,
            response_started: false,
        };
        let pause = match mesh::request::retry(policy, &attempt) {
            RetryDecision::No { why } => return Err(NoRetry { why, flag: None }),
            RetryDecision::Again { pause } => pause,
        };

        self.permit = None;
        self.permit = self.destination.circuit_breaker.admit_retry(&self.decision.policy);
        if self.permit.is_none() {
            self.count(MetricEvent::RetryOverflow);
            return Err(NoRetry { why: "too many retries in flight", flag: Some(flag::UPSTREAM_OVERFLOW) });
        }

        if let Some(required) = policy.required_backoff(rand::random()) {
            tokio::time::sleep(required).await;
        } else if !untried || !pause.is_zero() {
            // The only target gets time to recover.
            let least = if unreachable { policy.backoff / 2 } else { std::time::Duration::ZERO };
            tokio::time::sleep(least + pause.max(policy.backoff).mul_f64(rand::random::<f64>())).await;
        }
        Ok(())
    }
}

/// Returns all targets of a decision, starting with the best tier.
pub(crate) fn targets(decision: &RouteDecision) -> impl Iterator<Item = &Target> {
    let tiers = match &decision.outcome {
        RouteOutcome::Forward { tiers } => &tiers[..],
        _ => &[],
    };
    tiers.iter().flat_map(|tier| &tier.targets)
}

/// The error of a decision that has no target, or none that is healthy.
pub(crate) fn refusal_error(decision: &RouteDecision) -> UpstreamError {
    let why: Vec<String> = decision.reasons.iter().map(ToString::to_string).collect();
    let message = format!("no destination is available: {}", why.join("; "));
    let refused = decision.outcome == RouteOutcome::Refuse;
    if refused && decision.reasons.contains(&mesh::model::Reason::NotInMesh) {
        return UpstreamError::black_hole(message);
    }
    let error = match decision.denial() {
        None if !refused => UpstreamError::denied(Denial::NoEndpoint, "no healthy upstream: all endpoints are ejected"),
        denial => UpstreamError::denied(denial.unwrap_or(Denial::NoEndpoint), message),
    };
    // Nothing was tried, so there is nothing to retry.
    UpstreamError { failure: Failure::Rejected, ..error }
}
