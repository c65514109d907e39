//! AuthorizationPolicy.

use std::sync::Arc;

use federation_crds::Kind;
use federation_crds::istio::AuthorizationPolicy;
use federation_crds::istio::authorization_policy::{Action, DRY_RUN_ANNOTATION, PolicyRule, parse_dry_run};
use mesh::model::{
    AuthorizationAction, AuthorizationRule, AuthorizationRules, ConditionKey, ExternalAuthorizer, Namespace, ObjectRef,
    Origin,
};

use super::conditions;
use super::identities::LocalNames;
use super::sources::InvalidValue;
use super::sources::RuleReader;
use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::Resolved;

/// A policy as the proxies of one namespace get it. `failOpen` is meant for outages, so it does not apply if the
/// configuration keeps these proxies from ever reaching the authorizer.
pub(super) fn for_caller(
    resolved: &Resolved<'_>,
    policy: Arc<AuthorizationRules>,
    caller: &Namespace,
) -> Arc<AuthorizationRules> {
    if let AuthorizationAction::Custom(authorizer) = &policy.action
        && authorizer.fail_open
        && let Some(target) = &authorizer.destination.target
        && resolved.calls().obstacle(target, authorizer.destination.port, Some(caller)).is_some()
    {
        let closed = ExternalAuthorizer { fail_open: false, ..ExternalAuthorizer::clone(authorizer) };
        let action = AuthorizationAction::Custom(Arc::new(closed));
        return Arc::new(AuthorizationRules { action, ..AuthorizationRules::clone(&policy) });
    }
    policy
}

pub(super) fn rules(
    policy: &AuthorizationPolicy,
    resolved: &Resolved<'_>,
    findings: &mut Vec<Finding>,
) -> AuthorizationRules {
    let origin = object::reference(Kind::AuthorizationPolicy, &policy.metadata);
    let annotations = policy.metadata.annotations.as_ref();
    let dry_run =
        annotations.and_then(|all| all.get(DRY_RUN_ANNOTATION)).is_some_and(|value| parse_dry_run(value) == Some(true));
    let action = action(policy, &origin.namespace, resolved).unwrap_or_else(|(path, message)| {
        let hint = "until this is fixed, the policy denies all requests that its rules match";
        findings.push(object::finding(&origin, path, codes::REFERENCED_RESOURCE_NOT_FOUND, message).hint(hint));
        AuthorizationAction::Deny
    });
    let reader = RuleReader { namespace: &origin.namespace, names: LocalNames::new(resolved), effect: action.effect() };
    let rules = policy.spec.rules.iter().enumerate();
    match rules.map(|(index, rule)| one_rule(&origin, index, rule, &reader)).collect::<Result<Vec<_>, _>>() {
        Ok(mut rules) => {
            if policy.spec.action == Action::Custom && action == AuthorizationAction::Deny {
                // DENY rules apply after the verification of tokens, which may have removed or added these headers.
                for rule in &mut rules {
                    rule.when.retain(|condition| !matches!(condition.key, ConditionKey::Header(_)));
                }
            }
            AuthorizationRules { origin, action, rules, dry_run }
        }
        // It is unknown what the policy should deny, so it denies everything.
        Err((path, message)) => {
            let hint = "until this is fixed, the policy denies all requests";
            findings.push(object::finding(&origin, path, codes::NOT_COMPILED, message).hint(hint));
            deny_all(origin, dry_run)
        }
    }
}

fn deny_all(origin: ObjectRef, dry_run: bool) -> AuthorizationRules {
    let rule = AuthorizationRule {
        origin: Origin { object: Arc::new(origin.clone()), path: "spec".to_owned(), name: None },
        from: Vec::new(),
        to: Vec::new(),
        when: Vec::new(),
    };
    AuthorizationRules { origin, action: AuthorizationAction::Deny, rules: vec![rule], dry_run }
}

fn action(
    policy: &AuthorizationPolicy,
    namespace: &str,
    resolved: &Resolved<'_>,
) -> Result<AuthorizationAction, InvalidValue> {
    Ok(match policy.spec.action {
        Action::Allow => AuthorizationAction::Allow,
        Action::Deny => AuthorizationAction::Deny,
        Action::Audit => AuthorizationAction::Audit,
        Action::Custom => {
            let name = policy.spec.provider.as_ref().map(|provider| provider.name.as_str()).unwrap_or_default();
            let missing = || format!("external authorizer {name:?} not found in MeshConfig's extensionProviders");
            let authorizer = resolved.mesh_config.authorizers.get(name).ok_or_else(missing);
            let authorizer = authorizer.and_then(|authorizer| resolved.calls().authorizer(authorizer, namespace));
            AuthorizationAction::Custom(Arc::new(authorizer.map_err(|why| ("spec.provider.name".to_owned(), why))?))
        }
    })
}

fn one_rule(
    origin: &ObjectRef,
    index: usize,
    rule: &PolicyRule,
    reader: &RuleReader<'_>,
) -> Result<AuthorizationRule, InvalidValue> {
    let path = format!("spec.rules[{index}]");
    let mut compiled = AuthorizationRule {
        origin: Origin { object: Arc::new(origin.clone()), path: path.clone(), name: None },
        from: Vec::new(),
        to: Vec::new(),
        when: Vec::new(),
    };
    for (index, from) in rule.from.iter().enumerate() {
        let path = format!("{path}.from[{index}].source");
        compiled.from.push(reader.source(from.source.as_ref(), &path)?);
    }
    for (index, to) in rule.to.iter().enumerate() {
        let path = format!("{path}.to[{index}].operation");
        compiled.to.push(reader.operation(to.operation.as_ref(), &path)?);
    }
    for (index, when) in rule.when.iter().enumerate() {
        compiled.when.push(conditions::read(when, &format!("{path}.when[{index}]"), reader)?);
    }
    Ok(compiled)
}
