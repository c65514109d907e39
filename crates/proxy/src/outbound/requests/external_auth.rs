//! Connects the check of a route's `ExternalAuth` filter to the request's context and to the authorizer.

use std::net::SocketAddr;
use std::sync::Arc;

use http::{Request, Response, request};
use http_body_util::{BodyExt, Limited};
use mesh::model::{ExternalAuth, Host, HttpRule, View};
use mesh::request::{Doubts, OwnCall, RouteDecision};

use crate::calls::{CallClient, CallTransport};
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::interim;
use crate::io::stream::BoxFuture;
use crate::outbound::Engine;
use crate::outbound::context::{IngressKind, RequestContext};
use crate::policy::enforcer::{Admission, DownstreamInfo, Refusal, RouteCheck};

/// The largest body of an authorizer's response, in bytes. The gateway holds it in memory for each check.
const RESPONSE_MAX: usize = 64 << 10;

/// A rule with an authorizer, at a gateway.
pub(crate) struct GuardedRule<'a> {
    rule: &'a HttpRule,
    auth: &'a Arc<ExternalAuth>,
    context: &'a RequestContext,
}

impl<'a> GuardedRule<'a> {
    pub(crate) fn of(decision: &'a RouteDecision, ingress: &'a IngressKind) -> Option<Self> {
        let IngressKind::Gateway(context) = ingress else { return None };
        let rule = decision.rule.as_deref()?;
        Some(Self { rule, auth: rule.external_auth.as_ref()?, context })
    }

    /// Queries the authorizer of the rule, and makes its changes to the request.
    pub(crate) async fn authorize(
        self,
        engine: &Arc<Engine>,
        view: &View,
        head: &mut request::Parts,
        body: &mut Body,
    ) -> Result<Admission, Box<Refusal>> {
        let Self { rule, auth, context } = self;
        let check = RouteCheck {
            auth,
            owner: &rule.origin.object.namespace,
            timeout: rule.timeout,
            tokens: view.workload.as_ref().map(|it| it.config.inbound.tokens.as_slice()).unwrap_or_default(),
            downstream: downstream(engine, context),
            calls: CallClient::new(ToAuthorizer { engine: Arc::clone(engine), auth: auth.clone() }),
            pending: &engine.pending_checks,
        };
        let mut request = Request::from_parts(head.clone(), std::mem::take(body));
        let outcome = check.admit(&mut request).await;
        (*head, *body) = request.into_parts();
        outcome.map_err(|refusal| Box::new(Refusal { audit: context.policy_verdict.audit, ..*refusal }))
    }
}

/// The route's owner does not know the gateway's trusted hops, so the authorizer gets the client behind them as the source.
pub(super) fn downstream(engine: &Engine, context: &RequestContext) -> DownstreamInfo {
    let own = context.peer.as_ref().and_then(|_| engine.config.credentials.svid());
    DownstreamInfo {
        peer: context.peer.clone(),
        certificate: context.certificate.clone(),
        local_identity: own.map(|svid| svid.id().clone()),
        port: context.port,
        source: Some(SocketAddr::new(context.client(), context.source.port())),
        remote_ip: context.remote_ip,
        destination_ip: context.destination_ip,
        sni: context.sni.clone(),
        scheme: context.scheme,
        doubts: Doubts::default(),
    }
}

/// Sends every call to the backend of one filter.
struct ToAuthorizer {
    engine: Arc<Engine>,
    auth: Arc<ExternalAuth>,
}

impl CallTransport for ToAuthorizer {
    fn send<'a>(
        &'a self,
        _call: OwnCall<'a>,
        _host: Option<&'a Host>,
        _port: u16,
        request: Request<Body>,
    ) -> BoxFuture<'a, Result<Response<Body>, UpstreamError>> {
        Box::pin(interim::discard(async move {
            let (head, body) = self.engine.send_check(&self.auth.backend, request).await?.into_parts();
            let body = Limited::new(body, RESPONSE_MAX).collect().await.map_err(|error| {
                UpstreamError::connect(format!("cannot read a response of at most {RESPONSE_MAX} bytes: {error}"))
            })?;
            Ok(Response::from_parts(head, body.map_err(|never| match never {}).boxed_unsync()))
        }))
    }
}
