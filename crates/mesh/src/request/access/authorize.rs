//! Evaluates authorization policies for a request or a connection: CUSTOM, then DENY, then ALLOW.
//!
//! Semantics are Istio's (<https://istio.io/latest/docs/reference/config/security/authorization-policy/>), as its rules
//! work in Envoy: on an opaque connection an ALLOW rule with a field that needs HTTP never matches, and rules of the
//! other actions ignore the field.

mod attributes;
mod doubts;
mod explanation;
mod federated;
mod home;
mod identity;
mod inbound;
mod path;
mod principal;
mod request;
mod rule;
mod server_names;
mod unmeshed_client;

use std::sync::Arc;

use serde::Serialize;

use crate::model::{
    AuthorizationAction, AuthorizationRules, Denial, ExternalAuthorizer, ExternalAuthorizerProtocol, InboundPolicy,
    Origin, Reason,
};

use attributes::Readings;
use rule::{granting_rule, restricting_rule};

pub use doubts::{Doubts, Forwarder, imitates_member, is_anonymous_in_istio, trusts_forwarder};
pub use explanation::denying_conditions;
pub use federated::policy_for_peer;
pub use home::{Home, HomeReport};
pub use inbound::{
    InboundDecision, InboundPeer, PortScope, authorize_inbound, authorize_inbound_udp, reauthorize_inbound,
};
pub use request::AccessRequest;
pub use server_names::{mesh_server, reported_server_name, server_names_at_gateway, server_names_at_sidecar};
pub use unmeshed_client::UnmeshedClient;

/// The result of the authorization policies.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct AccessDecision {
    /// Whether it is allowed; valid only if all [`Self::external_authorizers`] allow it.
    pub outcome: Result<(), Denial>,
    /// External authorizers to query first, in order; a denial is final.
    #[serde(rename = "ask")]
    pub external_authorizers: Vec<Arc<ExternalAuthorizer>>,
    /// An AUDIT policy matched: the access log marks it.
    pub audit: bool,
    /// Which rule of which object decided; also what a dry run would have decided.
    pub reasons: Vec<Reason>,
}

/// Maximum of policies without a matching rule that the reasons name.
const NAMED_MAX: usize = 8;

/// The note that explains a denial if the request would be allowed but for the reading at its [`Home`].
const DENIED_AT_HOME: &str =
    "the caller's own cluster has this Service too, and these policies would deny the call there";

/// Decides on authorization alone, for a request that neither authorizers nor token rules change.
pub fn authorize(policy: &InboundPolicy, request: &AccessRequest<'_>) -> AccessDecision {
    let (external_authorizers, mut reasons) = select_authorizers(policy, request);
    let local = authorize_locally(policy, request);
    reasons.extend(local.reasons);
    AccessDecision { external_authorizers, reasons, ..local }
}

/// The first step of [`authorize`]: the authorizers to query, and the CUSTOM rules that matched.
pub fn select_authorizers(
    policy: &InboundPolicy,
    request: &AccessRequest<'_>,
) -> (Vec<Arc<ExternalAuthorizer>>, Vec<Reason>) {
    let mut reasons = Vec::new();
    if !policy.authorization.iter().any(|rules| matches!(rules.action, AuthorizationAction::Custom(_))) {
        return (Vec::new(), reasons);
    }
    (custom(policy, &Readings::of(policy, request), &mut reasons), reasons)
}

/// The last step of [`authorize`]: the AUDIT, DENY and ALLOW policies. The authorizers must have allowed the request.
pub fn authorize_locally(policy: &InboundPolicy, request: &AccessRequest<'_>) -> AccessDecision {
    let external_authorizers = Vec::new();
    if policy.authorization.is_empty() {
        let reasons = vec![Reason::AllowedByDefault];
        return AccessDecision { outcome: Ok(()), external_authorizers, audit: false, reasons };
    }

    let readings = Readings::of(policy, request);
    let client = request.doubts.and_then(|doubts| doubts.unmeshed_client.as_ref());
    let mut reasons = Vec::from_iter(client.map(UnmeshedClient::reason));
    let audit = audit(policy, &readings, &mut reasons);
    // The same policies may admit the pod, so its operator should look at why it has no name.
    let outcome = deny_or_allow(policy, &readings, &mut reasons)
        .map_err(|denial| if client == Some(&UnmeshedClient::Unidentified) { Denial::Unidentified } else { denial });

    if let Err(denial) = outcome {
        if readings.without_home().is_some_and(|here| deny_or_allow(policy, &here, &mut Vec::new()).is_ok()) {
            reasons.push(Reason::Note { text: DENIED_AT_HOME.to_owned() });
        }
        reasons.push(Reason::Denied { denial });
    }
    AccessDecision { outcome, external_authorizers, audit, reasons }
}

fn deny_or_allow(policy: &InboundPolicy, readings: &Readings<'_>, reasons: &mut Vec<Reason>) -> Result<(), Denial> {
    deny(policy, readings, reasons).and_then(|()| allow(policy, readings, reasons))
}

/// The authorizers of the CUSTOM policies that match, each once, ordered by name as Istio orders them.
fn custom(policy: &InboundPolicy, readings: &Readings<'_>, reasons: &mut Vec<Reason>) -> Vec<Arc<ExternalAuthorizer>> {
    let mut authorizers: Vec<Arc<ExternalAuthorizer>> = Vec::new();
    for rules in &policy.authorization {
        let AuthorizationAction::Custom(authorizer) = &rules.action else { continue };
        // Such a service can check HTTP only, so Istio ignores the policy for other connections.
        if !readings.is_http() && matches!(authorizer.protocol, ExternalAuthorizerProtocol::Http { .. }) {
            continue;
        }
        let Some(origin) = restricting_rule(rules, readings) else { continue };
        if rules.dry_run {
            reasons.push(dry_run(origin, "would ask"));
            continue;
        }
        reasons.push(Reason::Rule { origin: origin.clone() });
        if !authorizers.contains(authorizer) {
            authorizers.push(authorizer.clone());
        }
    }
    authorizers.sort_by(|one, other| one.name.cmp(&other.name));
    authorizers
}

fn audit(policy: &InboundPolicy, readings: &Readings<'_>, reasons: &mut Vec<Reason>) -> bool {
    let mut audit = false;
    for rules in policies_with_action(policy, &AuthorizationAction::Audit) {
        let Some(origin) = restricting_rule(rules, readings) else { continue };
        if rules.dry_run {
            reasons.push(dry_run(origin, "would audit"));
        } else {
            reasons.push(Reason::Rule { origin: origin.clone() });
            audit = true;
        }
    }
    audit
}

fn deny(policy: &InboundPolicy, readings: &Readings<'_>, reasons: &mut Vec<Reason>) -> Result<(), Denial> {
    for rules in policies_with_action(policy, &AuthorizationAction::Deny) {
        let Some(origin) = restricting_rule(rules, readings) else { continue };
        if rules.dry_run {
            reasons.push(dry_run(origin, "would deny"));
        } else {
            reasons.push(Reason::Rule { origin: origin.clone() });
            return Err(Denial::Policy);
        }
    }
    Ok(())
}

/// Without an enforced ALLOW policy everything is allowed; with one, what one of them matches.
fn allow(policy: &InboundPolicy, readings: &Readings<'_>, reasons: &mut Vec<Reason>) -> Result<(), Denial> {
    dry_run_allow(policy, readings, reasons);
    let enforced = policies_with_action(policy, &AuthorizationAction::Allow).filter(|rules| !rules.dry_run);
    if let Some(origin) = granting_rule(enforced.clone(), readings) {
        reasons.push(Reason::Rule { origin: origin.clone() });
        return Ok(());
    }
    if enforced.clone().next().is_none() {
        reasons.push(Reason::AllowedByDefault);
        return Ok(());
    }
    reasons.extend(enforced.take(NAMED_MAX).map(|rules| Reason::NoRule { object: rules.origin.clone() }));
    Err(Denial::Policy)
}

/// What the dry-run ALLOW policies would decide if they were the only ones.
fn dry_run_allow(policy: &InboundPolicy, readings: &Readings<'_>, reasons: &mut Vec<Reason>) {
    let on_trial = || policies_with_action(policy, &AuthorizationAction::Allow).filter(|rules| rules.dry_run);
    let matched = granting_rule(on_trial(), readings);
    match (matched, on_trial().next()) {
        (Some(origin), _) => reasons.push(dry_run(origin, "would allow")),
        (None, Some(rules)) => {
            let text = format!("dry run: {} would deny: none of its rules match", rules.origin);
            reasons.push(Reason::Note { text });
        }
        (None, None) => {}
    }
}

fn dry_run(origin: &Origin, verb: &str) -> Reason {
    Reason::Note { text: format!("dry run: {origin} {verb}") }
}

fn policies_with_action<'a>(
    policy: &'a InboundPolicy,
    action: &'a AuthorizationAction,
) -> impl Iterator<Item = &'a AuthorizationRules> + Clone + 'a {
    policy.authorization.iter().map(Arc::as_ref).filter(move |rules| rules.action == *action)
}

#[cfg(test)]
mod tests;
