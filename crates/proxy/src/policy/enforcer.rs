//! Policies in front of a workload or a gateway's routes: authorizers, tokens, policies and rate limits.
//!
//! [`PolicyEnforcer::admit`] decides on one HTTP request, [`PolicyEnforcer::admit_connection`] on a connection whose
//! bytes are opaque. Pure decisions are in `mesh` (`authorize`, `limits`); here are the keys of token issuers, the
//! external authorizers and the buckets of rate limits. A process has one enforcer: buckets and keys outlive the
//! configurations that use them.

mod authorizer;
mod downstream;
mod edits;
mod rate_limit;
mod reauthorize;
mod refusal_reason;
mod responses;
mod route_authorizer;
mod size_limits;
mod tokens;

use std::borrow::Cow;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use http::{Request, Response};
use mesh::model::{
    AuthorizationAction, AuthorizationRules, Denial, ExternalAuthorizer, ExternalAuthorizerProtocol, InboundPolicy,
    Reason,
};
use mesh::request::{AccessDecision, AccessRequest, Claims, ConnectionFacts, HttpRequest};

use crate::calls::CallClient;
use crate::error::flag;
use crate::http::body::Body;
use crate::http::headers;
use crate::records::access::OpenRecord;

use authorizer::{BodyPrefix, Verdict};
use refusal_reason::RefusalReason;

pub use downstream::DownstreamInfo;
pub use edits::ResponseHeaders;
pub use reauthorize::{FlowContent, OpenFlow, Reauthorizer};
pub(crate) use route_authorizer::{PendingChecks, RouteCheck};
pub use tokens::is_valid_token;

/// Applies inbound policies; clones share it.
#[derive(Clone)]
pub struct PolicyEnforcer(Arc<Engine>);

struct Engine {
    calls: CallClient,
    keys: tokens::KeyStore,
    limiter: rate_limit::RateLimiter,
}

/// A request that is allowed.
pub struct Admission {
    /// Whether an authorizer or a token rule may have edited the request.
    pub is_edited: bool,
    /// Header changes for the response to the client.
    pub response_headers: ResponseHeaders,
    /// The claims of a verified token.
    pub claims: Option<Arc<Claims>>,
    /// The reasons of the decision; part of the access log.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
}

/// A request that is rejected.
pub struct Refusal {
    /// The response to the client, headers complete.
    pub response: Response<Body>,
    /// The reason for the denial.
    pub denial: Denial,
    /// The response flag of the access log.
    pub flag: &'static str,
    /// `response_code_details` of the access log.
    pub details: Cow<'static, str>,
    /// The reasons of the decision.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
}

impl Refusal {
    /// Records the rejection and returns its response.
    pub fn respond(self, mut record: OpenRecord) -> Response<Body> {
        let Self { response, denial, flag, details, reasons, audit } = self;
        record.update(|record| {
            record.flags = flag;
            record.response_code_details = details;
            record.error = Some(denial.to_string());
            record.retriable = denial.is_retriable();
            record.reasons.extend(reasons);
            record.audit = audit;
        });
        record.local_reply(response)
    }
}

/// A connection that is allowed.
#[derive(Debug, Clone, PartialEq)]
pub struct ConnectionAdmission {
    /// The reasons of the decision.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
}

/// A connection that is rejected.
#[derive(Debug, Clone, PartialEq)]
pub struct ConnectionRefusal {
    /// The reason for the denial.
    pub denial: Denial,
    /// The response flag of the access log.
    pub flag: &'static str,
    /// The reasons of the decision.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
}

/// The decision on a request so far.
#[derive(Default)]
struct PolicyEvaluation {
    is_edited: bool,
    claims: Option<Arc<Claims>>,
    reasons: Vec<Reason>,
    audit: bool,
    response: ResponseHeaders,
}

impl PolicyEnforcer {
    /// An enforcer that reaches key servers and authorizers with this client.
    pub fn new(calls: CallClient) -> Self {
        let fetching = calls.clone();
        let fetch: tokens::Fetch = Arc::new(move |url, fetch| {
            let calls = fetching.clone();
            Box::pin(async move { calls.fetch(&url, &fetch).await.map_err(|error| error.message) })
        });
        let (keys, limiter) = (tokens::KeyStore::new(fetch), rate_limit::RateLimiter::default());
        Self(Arc::new(Engine { calls, keys, limiter }))
    }

    /// Decides on a request before any of it is forwarded: authorizers, tokens, policies, then limits, as in Istio.
    /// The request has been admitted ([`headers::admit`]): policies match the path that is forwarded. Each step sees the
    /// headers that the steps before it added or removed.
    pub async fn admit(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &mut Request<Body>,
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
            Box::pin(self.decide(policy, downstream, request, &mut evaluation));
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
        evaluation: &mut PolicyEvaluation,
    ) -> Result<(), RefusalReason> {
        let downstream = &downstream.with_remote_ip(policy, request.headers());
        // Authorizers must not mistake a client's header for a verified claim.
        tokens::remove_claim_headers(&policy.tokens, request.headers_mut());
        self.ask_authorizers(policy, downstream, request, evaluation).await?;
        evaluation.claims = self.authenticate(policy, request, evaluation).await?.map(Arc::new);
        let claims = evaluation.claims.clone();
        let claims = claims.as_deref();
        if !policy.authorization.is_empty() {
            evaluation.authorize(policy, downstream, request, claims)?;
        }
        size_limits::limit_body(policy, request, evaluation)?;
        let applied = with_access_request(downstream, Some(&*request), claims, |access| {
            let applied = mesh::request::applicable_rate_limits(policy, access);
            (!applied.is_empty()).then(|| self.0.limiter.take(&applied))
        });
        let Some(limited) = applied else { return Ok(()) };
        if let Some(origin) = limited.exceeded.clone() {
            evaluation.reasons.push(Reason::Rule { origin });
            return Err(RefusalReason::RateLimited(Box::new(limited)));
        }
        evaluation.response.set_all(limited.headers);
        Ok(())
    }

    async fn authenticate(
        &self,
        policy: &InboundPolicy,
        request: &mut Request<Body>,
        evaluation: &mut PolicyEvaluation,
    ) -> Result<Option<Claims>, RefusalReason> {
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
        let refuse = |flag, reasons| ConnectionRefusal { denial: Denial::Policy, flag, reasons, audit };
        for authorizer in ask {
            let verdict = Box::pin(authorizer::check_connection(&self.0.calls, &authorizer, downstream)).await;
            reasons.push(Reason::Note { text: describe_verdict(&authorizer.name, &verdict) });
            let passes = match verdict {
                Verdict::Allowed(_) => true,
                Verdict::Denied(_) | Verdict::Invalid(_) => false,
                Verdict::Failed(_) => authorizer.fail_open,
            };
            if !passes {
                return Err(Box::new(refuse(flag::UNAUTHORIZED_EXTERNAL_SERVICE, reasons)));
            }
        }
        match outcome {
            Ok(()) => Ok(ConnectionAdmission { reasons, audit }),
            Err(_) => Err(Box::new(refuse(flag::NONE, reasons))),
        }
    }
}

impl PolicyEvaluation {
    /// Edits or rejects a request as its authorizer decided.
    fn follow_verdict(
        &mut self,
        authorizer: &ExternalAuthorizer,
        verdict: Verdict,
        request: &mut Request<Body>,
    ) -> Result<(), RefusalReason> {
        self.reasons.push(Reason::Note { text: describe_verdict(&authorizer.name, &verdict) });
        match verdict {
            Verdict::Allowed(edits) => {
                self.is_edited = true;
                edits.apply(request).map_err(|why| {
                    self.reasons.push(Reason::Note { text: why.to_owned() });
                    RefusalReason::AuthorizerFailed(authorizer.status_on_error)
                })?;
                self.response.extend(edits.response);
                Ok(())
            }
            Verdict::Denied(written) => Err(RefusalReason::DeniedByAuthorizer(written)),
            Verdict::Failed(_) if authorizer.fail_open => Ok(()),
            Verdict::Failed(_) | Verdict::Invalid(_) => {
                Err(RefusalReason::AuthorizerFailed(authorizer.status_on_error))
            }
        }
    }

    /// Applies the AUDIT, DENY and ALLOW policies.
    fn authorize(
        &mut self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &Request<Body>,
        claims: Option<&Claims>,
    ) -> Result<(), RefusalReason> {
        let decision = with_access_request(downstream, Some(request), claims, |access| {
            mesh::request::authorize_locally(policy, access)
        });
        self.reasons.extend(decision.reasons);
        self.audit = decision.audit;
        decision.outcome.map_err(RefusalReason::Policy)
    }

    fn admit(self) -> Admission {
        let Self { is_edited, claims, reasons, audit, response } = self;
        Admission { is_edited, response_headers: response, claims, reasons, audit }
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

/// Builds the request attributes, for a request or for a connection without one.
pub(crate) fn with_access_request<B, T>(
    downstream: &DownstreamInfo,
    request: Option<&Request<B>>,
    claims: Option<&Claims>,
    decide: impl FnOnce(&AccessRequest<'_>) -> T,
) -> T {
    let authority = request.and_then(headers::authority);
    let http = request.map(|request| HttpRequest {
        method: request.method().as_str(),
        scheme: downstream.scheme,
        authority: authority.as_ref().map_or("", |authority| authority.as_str()),
        path_and_query: request.uri().path_and_query().map_or("/", |target| target.as_str()),
        headers: request.headers(),
    });
    decide(&AccessRequest {
        peer: downstream.peer.as_ref().map(|peer| &peer.id),
        port: downstream.port,
        http: http.as_ref(),
        claims,
        connection: ConnectionFacts {
            source_ip: downstream.source.map(|source| source.ip()),
            remote_ip: downstream.remote_ip,
            destination_ip: downstream.destination_ip,
            sni: downstream.sni.as_deref(),
            scheme: None,
            udp: false,
        },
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

fn describe_verdict(name: &str, verdict: &Verdict) -> String {
    match verdict {
        Verdict::Allowed(_) => format!("{name} allowed it"),
        Verdict::Denied(response) => format!("{name} denied it with {}", response.status.as_u16()),
        Verdict::Failed(why) | Verdict::Invalid(why) => format!("{name} failed: {why}"),
    }
}
