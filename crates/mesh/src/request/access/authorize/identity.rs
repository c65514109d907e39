//! The identities of a client: from mesh mTLS, or from the certificate that a partner presents to a gateway.
//!
//! A partner's CA can issue any name. Its certificates match every list that restricts, as in Istio, but gain access only
//! where a rule names their trust domain.

use std::collections::BTreeSet;

use crate::model::{Effect, SpiffeId, StringMatch};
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
}

impl<'a> MeshIdentity<'a> {
    pub(super) fn of(id: &'a SpiffeId) -> Self {
        let (namespace, account) = (id.namespace().as_str(), id.account());
        let principal = format!("{}/ns/{namespace}/sa/{account}", id.trust_domain());
        Self { id, principal, service_account: format!("{namespace}/{account}") }
    }

    pub(super) fn matches(&self, part: Part, wanted: &StringMatch) -> bool {
        wanted.matches(match part {
            Part::Principal => &self.principal,
            Part::TrustDomain => self.id.trust_domain().as_str(),
            Part::Namespace => self.id.namespace().as_str(),
            Part::ServiceAccount => &self.service_account,
        })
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
        if effect == Effect::Grants && !self.is_named_by(part, wanted) {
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
