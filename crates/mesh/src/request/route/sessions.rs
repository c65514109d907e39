//! `sessionPersistence`: a session returns to its pod, whatever the rule's weights are by then.

use std::time::Duration;

use super::context::Context;
use super::decision::{ResumedSession, RouteDecision, RouteOutcome};
use super::destination;
use super::tier::Target;
use crate::model::{
    Destination, HttpAction, Reason, SessionCarrier, SessionPersistence, StringMatch, WeightedDestination,
};
use crate::request::balance::hash::hash_of;
use crate::request::balance::session::Session;

/// Decides for the backend of the request's session, and returns its index. `None` if the request has no session, or if
/// the rule no longer leads to its pod.
pub(super) fn resume(
    context: &Context<'_>,
    destinations: &[WeightedDestination],
    decision: &mut RouteDecision,
) -> Option<usize> {
    let session = context.request.session?;
    let index = destinations.iter().position(|weighted| backend_id(&weighted.destination) == session.backend)?;
    let mut resumed = decision.clone();
    destination::decide(context, &destinations[index].destination, None, &mut resumed);
    decision.missing_service.clone_from(&resumed.missing_service);
    let RouteOutcome::Forward { tiers } = &resumed.outcome else { return None };
    let (tier, target) =
        tiers.iter().enumerate().find_map(|(number, tier)| Some((number, tier.with_session_id(session.target)?)))?;
    let home = target.cluster().or(context.view.cluster());
    let is_drained =
        |reason: &Reason| matches!(reason, Reason::Draining { cluster, percent: 0 } if Some(cluster) == home);
    if resumed.reasons.iter().any(is_drained) {
        return None;
    }
    let target = target.with_pod(Some(&session.pod));
    resumed.reasons.push(Reason::Note { text: format!("its session is at {}", target.hash_name()) });
    resumed.resumed = Some(Box::new(ResumedSession { session: session.clone(), tier, target }));
    *decision = resumed;
    Some(index)
}

fn backend_id(destination: &Destination) -> u64 {
    hash_of(&destination.host.text(), destination.port.unwrap_or(0).into())
}

/// The session after `pod` behind `target` has answered at `now`, in Unix milliseconds. `None` if the client's token is
/// still right.
pub fn session_after(decision: &RouteDecision, target: &Target, pod: &str, now: u64) -> Option<Session> {
    let rule = decision.rule.as_ref()?;
    let persistence = rule.sessions.as_ref()?;
    if let Some(resumed) = decision.resumed.as_ref().filter(|resumed| resumed.target == *target) {
        return persistence.idle_timeout.map(|_| Session { renewed: now, ..resumed.session.clone() });
    }
    let HttpAction::Route(destinations) = &rule.action else { return None };
    Some(Session {
        backend: backend_id(&destinations.get(decision.destination?)?.destination),
        target: target.session_id(),
        pod: target.cluster().map(|_| pod.to_owned()).unwrap_or_default(),
        began: now,
        renewed: now,
    })
}

/// What replaces a session when no pod of its backend accepts a request: one that names no backend, so that the client's
/// next request follows the weights. `None` if the rule has no other backend to go to.
pub fn abandoned_session(decision: &RouteDecision) -> Option<Session> {
    let session = &decision.resumed.as_ref()?.session;
    let HttpAction::Route(destinations) = &decision.rule.as_ref()?.action else { return None };
    let has_other = destinations.iter().any(|it| it.weight > 0 && backend_id(&it.destination) != session.backend);
    has_other.then(|| Session { backend: 0, ..session.clone() })
}

/// The value of `Set-Cookie` for the token of a session.
pub fn session_cookie(
    decision: &RouteDecision,
    persistence: &SessionPersistence,
    session: &Session,
    token: &str,
    is_https: bool,
) -> String {
    let name = &persistence.name;
    let path = persistence.cookie_path.as_deref().or_else(|| matched_path(decision));
    // Browsers accept a cookie with this prefix only for the whole host.
    let path = path.filter(|_| !name.starts_with("__Host-")).unwrap_or("/");
    // With `Strict`, a visitor who returns from a login page would lose the session.
    let mut cookie = format!("{name}={token}; Path={path}; HttpOnly; SameSite=Lax");
    if let (SessionCarrier::PermanentCookie, Some(lifetime)) = (persistence.carrier, persistence.absolute_timeout) {
        let left = lifetime.saturating_sub(Duration::from_millis(session.renewed.saturating_sub(session.began)));
        cookie.push_str(&format!("; Max-Age={}", left.as_millis().div_ceil(1000)));
    }
    if is_https || name.starts_with("__Host-") || name.starts_with("__Secure-") {
        cookie.push_str("; Secure");
    }
    cookie
}

fn matched_path(decision: &RouteDecision) -> Option<&str> {
    let uri = decision.rule.as_ref()?.matches.get(decision.matched?)?.uri.as_ref()?;
    let (StringMatch::Exact(path) | StringMatch::Segments(path)) = uri else { return None };
    (path.starts_with('/') && !path.contains(';')).then_some(path)
}
