//! Principals, trust domains and namespaces in authorization rules.
//!
//! Policies are written for the trust domain that the cluster had in Istio, usually `cluster.local`. A list that grants access
//! matches no more than it did there. A list that restricts also matches what its author probably meant.
//! Istio's clusters usually share their trust domain, so such a list matches it in every member.
//!
//! A value that would mean the local trust domain in any cluster also gets the name [`HOME_TRUST_DOMAIN`]. With that
//! name, a proxy evaluates a request that has moved from another cluster as the caller's own cluster would (ADR 39).

use std::collections::BTreeSet;

use federation_crds::istio::authorization_policy::IdentityPart;
use mesh::model::{ConditionKey, ConditionValue, Effect, HOME_TRUST_DOMAIN, InboundPolicy, Pattern, StringMatch};

use crate::resolve::Resolved;

/// Istio's generic name of the local trust domain.
const GENERIC_NAME: &str = "cluster.local";

/// The names of the local trust domain.
pub(crate) struct LocalNames<'a> {
    own: &'a str,
    /// MeshConfig's `trustDomain`.
    in_istio: &'a str,
    aliases: &'a [String],
    /// The end of the default trust domains of all clusters.
    mesh_suffix: String,
}

impl<'a> LocalNames<'a> {
    pub(crate) fn new(resolved: &'a Resolved<'_>) -> Self {
        Self {
            own: resolved.mesh.trust_domain.as_str(),
            in_istio: resolved.mesh_config.istio_trust_domain.as_deref().unwrap_or(GENERIC_NAME),
            aliases: &resolved.mesh_config.trust_domain_aliases,
            mesh_suffix: format!(".{}", resolved.mesh.mesh_id),
        }
    }

    /// What one principal or trust domain of a rule matches.
    pub(super) fn matches(&self, value: &str, part: IdentityPart, effect: Effect) -> Vec<StringMatch> {
        let mut all = match part {
            IdentityPart::Principal => self.principal(value, effect),
            IdentityPart::TrustDomain => self.trust_domain(value, effect),
        };
        all.extend(self.in_every_member(value, part, effect));
        all
    }

    /// What a value matches in all members. Returns `None` unless it restricts a trust domain that the clusters share.
    pub(crate) fn in_every_member(&self, value: &str, part: IdentityPart, effect: Effect) -> Option<StringMatch> {
        let (domain, path) = match part {
            IdentityPart::TrustDomain => (value, ""),
            IdentityPart::Principal => {
                let value = value.strip_prefix("spiffe://").unwrap_or(value);
                match value.find('/') {
                    Some(slash) => Some(value.split_at(slash)).filter(|(domain, _)| !domain.ends_with('*'))?,
                    None => (value.ends_with('*').then_some(value)?, "/*"),
                }
            }
        };
        (effect == Effect::Restricts && self.is_shared(domain)).then(|| StringMatch::in_every_member(path))?
    }

    /// Whether a trust domain is this cluster's, or the default one of any member.
    pub(crate) fn is_of_mesh(&self, domain: &str) -> bool {
        domain == self.own || domain.ends_with(&self.mesh_suffix)
    }

    /// Whether a trust domain, which may have a `*` at one end, is a name that all clusters had in Istio. The name of one
    /// member is not, even if MeshConfig lists it.
    fn is_shared(&self, domain: &str) -> bool {
        let written = StringMatch::of_policy_value(domain);
        let names = self.aliases.iter().map(String::as_str).chain([self.in_istio]);
        let mut shared = names.filter(|name| *name == GENERIC_NAME || !self.is_of_mesh(name));
        domain == GENERIC_NAME || (written != StringMatch::Present && shared.any(|name| written.matches(name)))
    }

    /// What one value of `principals` matches, apart from [`Self::in_every_member`].
    fn principal(&self, value: &str, effect: Effect) -> Vec<StringMatch> {
        let value = value.strip_prefix("spiffe://").filter(|_| effect == Effect::Restricts).unwrap_or(value);
        let (domain, path) = value.split_at(value.find('/').unwrap_or(value.len()));
        let written = StringMatch::of_policy_value(value);
        if path.is_empty() {
            let is_prefix = matches!(written, StringMatch::Prefix(_));
            let names = self.names_meant(domain, effect, false).into_iter().filter(|_| is_prefix);
            let prefixes = names.map(|name| StringMatch::Prefix(format!("{name}/")));
            return [written].into_iter().chain(prefixes).collect();
        }

        // Istio replaces an alias only in a principal that has all five parts.
        let names = self.names_meant(domain, effect, value.split('/').count() == 5);
        if domain.ends_with('*') || names.is_empty() {
            return vec![written];
        }
        self.with_every_name(&names, domain, path, effect)
    }

    /// What one value of `trustDomains` matches, apart from [`Self::in_every_member`].
    fn trust_domain(&self, value: &str, effect: Effect) -> Vec<StringMatch> {
        let names = self.names_meant(value, effect, true);
        if names.is_empty() {
            return vec![StringMatch::of_policy_value(value)];
        }
        self.with_every_name(&names, value, "", effect)
    }

    /// Returns the names that a trust domain in a policy stands for, apart from aliases. `domain` may have a `*` at one
    /// end. The result is empty if `domain` does not mean the local trust domain.
    fn names_meant(&self, domain: &str, effect: Effect, with_aliases: bool) -> Vec<&'a str> {
        if self.is_local_in_any_cluster(domain, effect, with_aliases) {
            vec![self.own, HOME_TRUST_DOMAIN]
        } else if StringMatch::of_policy_value(domain).matches(self.own) {
            vec![self.own]
        } else {
            Vec::new()
        }
    }

    /// Whether a trust domain stands for the local one in every cluster that has this MeshConfig.
    fn is_local_in_any_cluster(&self, domain: &str, effect: Effect, with_aliases: bool) -> bool {
        let written = StringMatch::of_policy_value(domain);
        let restricts = effect == Effect::Restricts;
        // `trustDomain` alone grants nothing, because it may be the name of another cluster.
        let is_adopted = self.in_istio == GENERIC_NAME || self.aliases.iter().any(|alias| alias == self.in_istio);
        domain == GENERIC_NAME
            || ((restricts || is_adopted) && written.matches(self.in_istio))
            || ((restricts || with_aliases) && self.aliases.iter().any(|alias| written.matches(alias)))
    }

    fn with_every_name(&self, names: &[&str], domain: &str, path: &str, effect: Effect) -> Vec<StringMatch> {
        let written = StringMatch::of_policy_value(domain);
        let names = names.iter().copied().chain(self.aliases.iter().map(String::as_str));
        // After a star at the start, a star at the end is literal. Only a restriction may read it as a wildcard.
        let is_literal = effect == Effect::Grants && domain.starts_with('*') && path.ends_with('*');
        let names = names.map(|name| if is_literal || written.matches(name) { domain } else { name });
        // A pattern also covers other trust domains, and a certificate from outside the mesh can have any name.
        let as_written = (effect == Effect::Restricts || domain.contains('*')).then_some(domain);
        names.chain(as_written).map(|name| StringMatch::of_policy_value(&format!("{name}{path}"))).collect()
    }

    /// The trust domains outside the mesh that the rules name.
    pub(super) fn partners(&self, policy: &InboundPolicy) -> BTreeSet<String> {
        let rules = || policy.authorization.iter().flat_map(|policy| &policy.rules);
        let lists = rules().flat_map(|rule| &rule.from).flat_map(|source| [&source.principals, &source.trust_domains]);
        let of_conditions = rules()
            .flat_map(|rule| &rule.when)
            .filter(|it| matches!(it.key, ConditionKey::SourcePrincipal | ConditionKey::SourceTrustDomain))
            .flat_map(|it| it.values.any.iter().chain(&it.values.not))
            .filter_map(|value| if let ConditionValue::Text(text) = value { Some(text) } else { None });
        let mut partners = BTreeSet::new();
        for value in lists.flat_map(|list| list.any.iter().chain(&list.not)).chain(of_conditions) {
            let (StringMatch::Exact(text) | StringMatch::Prefix(text)) = value else { continue };
            let domain = text.split('/').next().unwrap_or_default();
            let is_local = domain == HOME_TRUST_DOMAIN || !self.names_meant(domain, Effect::Restricts, true).is_empty();
            if !is_local && !domain.ends_with(&self.mesh_suffix) {
                partners.insert(domain.to_owned());
            }
        }
        partners
    }
}

/// Unlike in other fields, every star in a namespace is a wildcard.
pub(super) fn namespace(value: &str) -> Result<StringMatch, String> {
    let rest = value.strip_prefix('*').or_else(|| value.strip_suffix('*')).unwrap_or(value);
    let is_name = value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-*".contains(&byte));
    if !rest.contains('*') || !is_name {
        return Ok(StringMatch::of_policy_value(value));
    }
    Pattern::new(value.replace('*', "[a-z0-9-]*")).map(StringMatch::Regex).map_err(|error| error.to_string())
}
