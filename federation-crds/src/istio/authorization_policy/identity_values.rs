//! The values of an AuthorizationPolicy that contain a trust domain.

use mesh::model::Effect;

use super::{Action, AuthorizationPolicySpec, PolicyRule};

/// One principal or trust domain in a source or a condition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdentityValue<'a> {
    /// Its field, such as `spec.rules[0].from[0].source.principals[1]`.
    pub path: String,
    /// The value as it is written.
    pub text: &'a str,
    /// What the value is compared with.
    pub part: IdentityPart,
    /// What a match with the value means for a request.
    pub effect: Effect,
}

/// The part of the client's identity that a value is compared with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IdentityPart {
    /// `principals` and `source.principal`.
    Principal,
    /// `trustDomains` and `source.trustDomain`.
    TrustDomain,
}

impl AuthorizationPolicySpec {
    /// The principals and trust domains of all rules.
    pub fn identity_values(&self) -> Vec<IdentityValue<'_>> {
        let effect = if self.action == Action::Allow { Effect::Grants } else { Effect::Restricts };
        let rules = self.rules.iter().enumerate();
        rules.flat_map(|(index, rule)| of_rule(rule, &format!("spec.rules[{index}]"), effect)).collect()
    }
}

fn of_rule<'a>(rule: &'a PolicyRule, path: &str, effect: Effect) -> Vec<IdentityValue<'a>> {
    let mut all = Vec::new();
    let mut add = |list: String, values: &'a [String], part, effect| {
        let values = values.iter().enumerate();
        all.extend(values.map(|(index, text)| IdentityValue { path: format!("{list}[{index}]"), text, part, effect }));
    };

    for (index, from) in rule.from.iter().enumerate() {
        let Some(source) = &from.source else { continue };
        let field = |name: &str| format!("{path}.from[{index}].source.{name}");
        add(field("principals"), &source.principals, IdentityPart::Principal, effect);
        add(field("notPrincipals"), &source.not_principals, IdentityPart::Principal, effect.opposite());
        add(field("trustDomains"), &source.trust_domains, IdentityPart::TrustDomain, effect);
        add(field("notTrustDomains"), &source.not_trust_domains, IdentityPart::TrustDomain, effect.opposite());
    }

    for (index, when) in rule.when.iter().enumerate() {
        let part = match &*when.key {
            "source.principal" => IdentityPart::Principal,
            "source.trustDomain" => IdentityPart::TrustDomain,
            _ => continue,
        };
        add(format!("{path}.when[{index}].values"), &when.values, part, effect);
        add(format!("{path}.when[{index}].notValues"), &when.not_values, part, effect.opposite());
    }
    all
}
