//! Policies in front of a workload or a gateway's routes: authorizers, tokens, policies and rate limits.
//!
//! [`PolicyEnforcer::admit`] decides on one HTTP request, [`PolicyEnforcer::admit_connection`] on a connection whose
//! bytes are opaque. Pure decisions are in `mesh` (`authorize`, `limits`); here are the keys of token issuers, the
//! external authorizers and the buckets of rate limits. A process has one enforcer: buckets and keys outlive the
//! configurations that use them.

mod authorizer;
mod downstream;
mod edits;
mod evaluation;
mod limits;
mod outcome;
mod rate_limit_headers;
mod reauthorize;
mod refusal_reason;
mod responses;
mod route_authorizer;
mod tokens;

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use http::Request;
use mesh::model::{
    AuthorizationAction, AuthorizationRules, Denial, ExternalAuthorizer, ExternalAuthorizerProtocol, InboundPolicy,
    Reason,
};
use mesh::request::{AccessDecision, ApplicableRateLimit, Claims};

use crate::calls::CallClient;
use crate::error::flag;
use crate::http::body::Body;

use authorizer::{BodyPrefix, Verdict};
use evaluation::describe_verdict;
use outcome::PolicyEvaluation;
use refusal_reason::RefusalReason;

pub use downstream::DownstreamInfo;
pub(crate) use downstream::{certificate_of_peer, with_access_request};
pub use edits::ResponseHeaders;
pub use limits::PendingLimits;
pub use outcome::{Admission, ConnectionAdmission, ConnectionRefusal, Refusal};
pub use rate_limit::RateLimiter;
pub use reauthorize::{FlowContent, OpenFlow, Reauthorizer};
pub(crate) use route_authorizer::{PendingChecks, RouteCheck};
pub use tokens::is_valid_token;

/// Applies inbound policies; clones share it.
#[derive(Clone)]
pub struct PolicyEnforcer(Arc<Engine>);

struct Engine {
    calls: CallClient,
    keys: tokens::KeyStore,
    limiter: RateLimiter,
    counts_after_routing: bool,
}

impl PolicyEnforcer {
    /// An enforcer that reaches key servers and authorizers with this client.
    pub fn new(calls: CallClient, limiter: RateLimiter) -> Self {
        Self::with_counting(calls, limiter, false)
    }

    /// An enforcer for an ingress or egress gateway, which leaves rate limits to [`Self::pending_limits`].
    pub fn before_routes(calls: CallClient, limiter: RateLimiter) -> Self {
        Self::with_counting(calls, limiter, true)
    }

    fn with_counting(calls: CallClient, limiter: RateLimiter, counts_after_routing: bool) -> Self {
        let fetching = calls.clone();
        let fetch: tokens::Fetch = Arc::new(move |url, fetch| {
            let calls = fetching.clone();
            Box::pin(async move { calls.fetch(&url, &fetch).await.map_err(|error| error.message) })
        });
        Self(Arc::new(Engine { calls, keys: tokens::KeyStore::new(fetch), limiter, counts_after_routing }))
    }

    /// Decides on a request before any of it is forwarded: authorizers, tokens, policies, then limits, as in Istio.
    /// The request has been admitted ([`crate::http::headers::admit`]): policies match the path that is forwarded. Each step sees the
    /// headers that the steps before it added or removed.
    pub fn admit(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
    ) -> impl Future<Output = Result<Admission, Box<Refusal>>> {
        self.evaluate(policy, downstream, request, !self.0.counts_after_routing)
    }

    /// Like [`Self::admit`], but takes no token from a rate limit.
    pub(crate) async fn admit_uncounted(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
    ) -> Result<Admission, Box<Refusal>> {
        self.evaluate(policy, downstream, request, false).await
    }

    async fn evaluate(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
        is_counted: bool,
    ) -> Result<Admission, Box<Refusal>> {
        let mut evaluation = PolicyEvaluation::default();
        // Most workloads have no policy, and skip the work.
        if policy.tokens.is_empty()
            && policy.authorization.is_empty()
            && policy.rate_limits.is_empty()
            && policy.body_limits.is_empty()
        {
            evaluation.reasons.push(Reason::AllowedByDefault);
            return Ok(evaluation.admit());
        }
        let grpc = crate::http::reply::is_grpc(request.headers());
        let decided: Pin<Box<dyn Future<Output = Result<(), RefusalReason>> + Send + '_>> =
            Box::pin(self.decide(policy, downstream, request, is_counted, &mut evaluation));
        match decided.await {
            Ok(()) => Ok(evaluation.admit()),
            Err(reason) => Err(Box::new(reason.into_refusal(evaluation, request, downstream, grpc))),
        }
    }

    async fn decide(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
        is_counted: bool,
        evaluation: &mut PolicyEvaluation,
    ) -> Result<(), RefusalReason> {
        let downstream = &downstream.with_remote_ip(policy, request.headers());
        // Authorizers must not mistake a client's header for a verified claim.
        tokens::remove_claim_headers(&policy.tokens, request.headers_mut());
        self.ask_authorizers(policy, downstream, request, evaluation).await?;
        evaluation.claims = self.authenticate(policy, request, evaluation).await?;
        let claims = evaluation.claims.clone();
        let claims = claims.as_deref();
        if !policy.authorization.is_empty() {
            evaluation.authorize(policy, downstream, request, claims)?;
        }
        limits::limit_body(mesh::request::body_limit(policy), request, evaluation)?;
        let applied = with_access_request(downstream, Some(&*request), claims, |access| {
            mesh::request::applicable_rate_limits(&policy.rate_limits, access)
        });
        if !is_counted {
            evaluation.uncounted = applied;
            return Ok(());
        }
        limits::limit_rate(&self.0.limiter, &applied, evaluation).await
    }

    /// What counts [`Admission::uncounted`] once the request's route is known.
    pub fn pending_limits(&self, uncounted: Vec<ApplicableRateLimit>) -> PendingLimits {
        PendingLimits { limiter: self.0.limiter.clone(), of_gateway: uncounted }
    }

    async fn authenticate(
        &self,
        policy: &InboundPolicy,
        request: &mut Request<Body>,
        evaluation: &mut PolicyEvaluation,
    ) -> Result<Option<Arc<Claims>>, RefusalReason> {
        if policy.tokens.is_empty() {
            return Ok(None);
        }
        evaluation.is_edited = true;
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let keys = self.0.keys.with_servers(&policy.key_servers);
        let accepted = tokens::authenticate(&keys, &policy.tokens, request, now).await;
        let Some(accepted) = accepted.map_err(RefusalReason::InvalidToken)? else { return Ok(None) };
        evaluation.reasons.push(Reason::Rule { origin: accepted.rule.origin.clone() });
        Ok(Some(accepted.claims))
    }

    /// Queries the authorizers of the CUSTOM policies that match. These policies cannot refer to claims.
    async fn ask_authorizers(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
        evaluation: &mut PolicyEvaluation,
    ) -> Result<(), RefusalReason> {
        let (authorizers, reasons) = with_access_request(downstream, Some(&*request), None, |access| {
            mesh::request::select_authorizers(policy, access)
        });
        evaluation.reasons.extend(reasons);
        for authorizer in authorizers {
            self.ask_authorizer(&authorizer, downstream, request, evaluation).await?;
        }
        Ok(())
    }

    async fn ask_authorizer(
        &self,
        authorizer: &mesh::model::ExternalAuthorizer,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
        evaluation: &mut PolicyEvaluation,
    ) -> Result<(), RefusalReason> {
        let body = std::mem::replace(request.body_mut(), crate::http::body::empty());
        let (body_prefix, body) =
            BodyPrefix::read(body, authorizer.body).await.map_err(RefusalReason::BodyUnavailable)?;
        *request.body_mut() = body;
        let verdict =
            authorizer::check_request(&self.0.calls, authorizer, downstream, &clone_head(request), &body_prefix).await;
        evaluation.follow_verdict(authorizer, verdict, request)
    }

    /// Decides on a connection whose bytes are opaque, before the application is connected to.
    pub async fn admit_connection(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
    ) -> Result<ConnectionAdmission, Box<ConnectionRefusal>> {
        let decision = with_access_request(downstream, None::<&Request<()>>, None, |access| {
            mesh::request::authorize(policy, access)
        });
        let AccessDecision { outcome, external_authorizers: ask, audit, mut reasons } = decision;
        let refuse = |denial, flag, reasons| ConnectionRefusal { denial, flag, reasons, audit };
        for authorizer in ask {
            let verdict = Box::pin(authorizer::check_connection(&self.0.calls, &authorizer, downstream)).await;
            reasons.push(Reason::Note { text: describe_verdict(&authorizer.name, &verdict) });
            let passes = match verdict {
                Verdict::Allowed(_) => true,
                Verdict::Denied(_) | Verdict::Invalid(_) => false,
                Verdict::Failed(_) => authorizer.fail_open,
            };
            if !passes {
                return Err(Box::new(refuse(Denial::Policy, flag::UNAUTHORIZED_EXTERNAL_SERVICE, reasons)));
            }
        }
        match outcome {
            Ok(()) => Ok(ConnectionAdmission { reasons, audit }),
            Err(denial) => Err(Box::new(refuse(denial, flag::NONE, reasons))),
        }
    }
}

/// The reason for a denial by [`evades_authorizer`].
pub(crate) const EVADES_AUTHORIZER: &str =
    "an HTTP authorizer applies, and this is not an HTTP request; hint: declare the port's protocol";

/// Whether a CUSTOM policy whose authorizer supports only HTTP requests applies to a connection. On a port declared as
/// opaque the policy cannot be meant. Where the client's first bytes decide, it must not be skipped: they may be a
/// request in a form that the application understands and this proxy does not.
pub(crate) fn evades_authorizer(policy: &InboundPolicy, downstream: &DownstreamInfo) -> bool {
    let asks = |rules: &&Arc<AuthorizationRules>| {
        let http =
            |authorizer: &ExternalAuthorizer| matches!(authorizer.protocol, ExternalAuthorizerProtocol::Http { .. });
        !rules.dry_run && matches!(&rules.action, AuthorizationAction::Custom(authorizer) if http(authorizer))
    };
    // As DENY, the policy matches what it would query about.
    let deny = |rules: &Arc<AuthorizationRules>| {
        Arc::new(AuthorizationRules { action: AuthorizationAction::Deny, ..AuthorizationRules::clone(rules) })
    };
    let authorization: Vec<_> = policy.authorization.iter().filter(asks).map(deny).collect();
    let policy = InboundPolicy { authorization, ..InboundPolicy::default() };
    with_access_request(downstream, None::<&http::Request<()>>, None, |access| {
        mesh::request::authorize(&policy, access).outcome.is_err()
    })
}

/// The head without the body, which cannot be shared.
fn clone_head<B>(request: &Request<B>) -> Request<()> {
    let mut head = Request::new(());
    *head.method_mut() = request.method().clone();
    *head.uri_mut() = request.uri().clone();
    *head.version_mut() = request.version();
    *head.headers_mut() = request.headers().clone();
    head
}
