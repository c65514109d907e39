//! Applies the limits of a gateway and of the request's route.

use http::{Request, request};
use mesh::model::RouteLimits;
use mesh::request::RouteDecision;

use super::external_auth::downstream;
use crate::http::body::Body;
use crate::outbound::Engine;
use crate::outbound::context::{IngressKind, RequestContext};
use crate::policy::enforcer::{Admission, PendingLimits, Refusal};

/// The limits of a request that has some.
pub(crate) struct GatewayLimits<'a> {
    pending: &'a PendingLimits,
    route: Option<&'a RouteLimits>,
    context: &'a RequestContext,
}

impl<'a> GatewayLimits<'a> {
    /// A route does not count the preflights that the gateway answers. They have no API key, so all browsers would
    /// share one bucket.
    pub(crate) fn of(decision: &'a RouteDecision, ingress: &'a IngressKind, is_preflight: bool) -> Option<Self> {
        let IngressKind::Gateway(context) = ingress else { return None };
        let pending = context.policy_verdict.limits.as_ref()?;
        let route = decision.rule.as_ref().filter(|_| !is_preflight).and_then(|rule| rule.limits.as_deref());
        (route.is_some() || !pending.is_empty()).then_some(Self { pending, route, context })
    }

    pub(crate) async fn admit(
        self,
        engine: &Engine,
        head: &mut request::Parts,
        body: &mut Body,
    ) -> Result<Admission, Box<Refusal>> {
        let Self { pending, route, context } = self;
        let taken = std::mem::replace(head, Request::new(()).into_parts().0);
        let mut request = Request::from_parts(taken, std::mem::take(body));
        let outcome = pending.admit(route, &downstream(engine, context), context.claims.as_deref(), &mut request).await;
        (*head, *body) = request.into_parts();
        outcome.map_err(|refusal| Box::new(Refusal { audit: context.policy_verdict.audit, ..*refusal }))
    }
}
