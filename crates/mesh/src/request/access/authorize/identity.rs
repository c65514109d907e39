//! The identities of a client: from mesh mTLS, from the claim of an east-west gateway, or from the certificate that a
//! partner presents to an ingress gateway.
//!
//! A partner's CA can issue any name. Its certificates match every list that restricts, as in Istio, but gain access only
//! where a rule names their trust domain.

use std::collections::BTreeSet;

use super::unmeshed_client::UnmeshedClient;
use crate::model::{CLUSTER_ZONE, Effect, HOME_TRUST_DOMAIN, SpiffeId, StringMatch};
use crate::request::ClientCertificate;

/// A part of an identity that rules compare.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Principal,
    TrustDomain,
    Namespace,
    ServiceAccount,
}

/// A mesh identity, as rules write it.
pub(super) struct MeshIdentity<'a> {
    id: &'a SpiffeId,
    /// `<trust domain>/ns/<namespace>/sa/<account>`.
    principal: String,
    /// `<namespace>/<account>`.
    service_account: String,
    /// The identity's additional principals. Set only when the request is read as in the caller's own cluster.
    at_home: Option<LocalPrincipals>,
}

/// The additional principals that an identity has in its own cluster.
struct LocalPrincipals {
    /// The principal in [`HOME_TRUST_DOMAIN`].
    marked: String,
    /// The principal in `cluster.local`.
    generic: String,
}

impl<'a> MeshIdentity<'a> {
    pub(super) fn of(id: &'a SpiffeId) -> Self {
        let (namespace, account) = (id.namespace().as_str(), id.account());
        let principal = format!("{}/ns/{namespace}/sa/{account}", id.trust_domain());
        Self { id, principal, service_account: format!("{namespace}/{account}"), at_home: None }
    }

    /// The identity as its own cluster sees it, where the names of the local trust domain also match it.
    pub(super) fn at_home(id: &'a SpiffeId) -> Self {
        let principal = |domain: &str| format!("{domain}/ns/{}/sa/{}", id.namespace(), id.account());
        let at_home = LocalPrincipals { marked: principal(HOME_TRUST_DOMAIN), generic: principal(CLUSTER_ZONE) };
        Self { at_home: Some(at_home), ..Self::of(id) }
    }

    pub(super) fn matches(&self, part: Part, wanted: &StringMatch) -> bool {
        self.matches_verified(part, wanted) || self.at_home.as_ref().is_some_and(|local| local.matches(part, wanted))
    }

    /// Whether `wanted` may match some identity in this identity's trust domain.
    fn may_share_domain_with(&self, part: Part, wanted: &StringMatch) -> bool {
        match (part, wanted) {
            (Part::TrustDomain, _) => self.matches(part, wanted),
            (Part::Principal, StringMatch::Exact(text) | StringMatch::Prefix(text)) => text
                .split_once('/')
                .is_none_or(|(domain, _)| self.matches(part, &StringMatch::Prefix(format!("{domain}/")))),
            (Part::Principal | Part::Namespace | Part::ServiceAccount, _) => true,
        }
    }

    fn matches_verified(&self, part: Part, wanted: &StringMatch) -> bool {
        wanted.matches_member(match part {
            Part::Principal => &self.principal,
            Part::TrustDomain => self.id.trust_domain().as_str(),
            Part::Namespace => self.id.namespace().as_str(),
            Part::ServiceAccount => &self.service_account,
        })
    }
}

impl LocalPrincipals {
    /// Whether `wanted` matches the identity by a name of the local trust domain. `cluster.local` counts too: a list
    /// can have it as an alias, without [`HOME_TRUST_DOMAIN`].
    fn matches(&self, part: Part, wanted: &StringMatch) -> bool {
        match (part, wanted) {
            (Part::Principal, StringMatch::Exact(text) | StringMatch::Prefix(text))
                if text.split_once('/').is_some_and(|(domain, _)| domain == CLUSTER_ZONE) =>
            {
                wanted.matches(&self.generic)
            }
            (Part::Principal, _) => wanted.matches_member(&self.marked),
            (Part::TrustDomain, StringMatch::Exact(name)) => [HOME_TRUST_DOMAIN, CLUSTER_ZONE].contains(&name.as_str()),
            (Part::TrustDomain | Part::Namespace | Part::ServiceAccount, _) => false,
        }
    }
}

/// The identity of an unmeshed client, which rules compare in addition to its gateway's.
pub(super) enum ClaimedIdentity<'a> {
    /// An identity that the server does not trust. It matches only lists that restrict access.
    Doubted(MeshIdentity<'a>),
    /// An identity that the server trusts. It matches lists that grant access too.
    Believed(MeshIdentity<'a>),
    /// The gateway has named no identity. Any identity in the gateway's trust domain may be the client's, so all of
    /// them match lists that restrict.
    Unknown,
}

impl<'a> ClaimedIdentity<'a> {
    /// Converts what is known about an unmeshed client to the identity that rules compare. `read` is
    /// [`MeshIdentity::of`] or [`MeshIdentity::at_home`].
    pub(super) fn of(client: &'a UnmeshedClient, read: fn(&'a SpiffeId) -> MeshIdentity<'a>) -> Self {
        match client {
            UnmeshedClient::Claimed(identity) => Self::Doubted(read(identity)),
            UnmeshedClient::Identified(identity) => Self::Believed(read(identity)),
            UnmeshedClient::Unidentified => Self::Unknown,
        }
    }

    pub(super) fn matches(&self, gateway: &MeshIdentity<'_>, part: Part, wanted: &StringMatch, effect: Effect) -> bool {
        match (self, effect) {
            (Self::Believed(identity), _) | (Self::Doubted(identity), Effect::Restricts) => {
                identity.matches(part, wanted)
            }
            (Self::Unknown, Effect::Restricts) => gateway.may_share_domain_with(part, wanted),
            (Self::Doubted(_) | Self::Unknown, Effect::Grants) => false,
        }
    }
}

/// A client from outside the mesh that has presented a valid certificate.
pub(super) struct Partner<'a> {
    pub(super) certificate: &'a ClientCertificate,
    /// The trust domains that can gain access.
    pub(super) domains: Option<&'a BTreeSet<String>>,
}

impl Partner<'_> {
    pub(super) fn matches(&self, part: Part, wanted: &StringMatch, effect: Effect) -> bool {
        if wanted.is_for_members_only() || (effect == Effect::Grants && !self.is_named_by(part, wanted)) {
            return false;
        }
        let mut principals = self.certificate.uris.iter().filter_map(|uri| uri.strip_prefix("spiffe://"));
        (part == Part::Principal && *wanted == StringMatch::Present)
            || principals.any(|principal| part_of(principal, part).is_some_and(|text| wanted.matches(&text)))
    }

    fn is_named_by(&self, part: Part, wanted: &StringMatch) -> bool {
        let domain = match (part, wanted) {
            (Part::TrustDomain, StringMatch::Exact(domain)) => Some(domain.as_str()),
            (Part::Principal, StringMatch::Exact(text) | StringMatch::Prefix(text)) => {
                text.split_once('/').map(|(domain, _)| domain)
            }
            _ => None,
        };
        domain.zip(self.domains).is_some_and(|(domain, partners)| partners.contains(domain))
    }
}

/// Outside the mesh, a SPIFFE ID can have any path.
fn part_of(principal: &str, part: Part) -> Option<String> {
    let segment_after = |marker: &str| principal.split_once(marker)?.1.split('/').next();
    Some(match part {
        Part::Principal => principal.to_owned(),
        Part::TrustDomain => principal.split('/').next()?.to_owned(),
        Part::Namespace => segment_after("/ns/")?.to_owned(),
        Part::ServiceAccount => format!("{}/{}", segment_after("/ns/")?, segment_after("/sa/")?),
    })
}
