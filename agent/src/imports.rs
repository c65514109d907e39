//! The announcements of other clusters, and which of them are accepted.
//!
//! The hub only relays these facts. Each is accepted when a root of the cluster's *accepted* bundle signed it and its
//! serial did not go back; a new bundle must be signed by the one before it or a successor of that, or accepted by an operator.
//! What was accepted last is kept on disk, so that a restart forgets no serial. [`withdrawn`] says what remains of a withdrawn export.

mod accept;
pub(crate) mod scope;
pub(crate) mod store;
mod succession;
pub(crate) mod withdrawn;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::trust::{Bundle, Export, GatewaySet, Signed};
use identity::TrustBundle;
use imbl::OrdMap;
use mesh::model::{ClusterName, ScopeRecord, ServiceName, TrustDomain, changed_shared_keys};

pub use accept::{accept, withdraw};
pub(crate) use accept::{check_export, signed_parts};

/// An accepted fact.
#[derive(Debug, Clone, PartialEq)]
pub struct AcceptedFact<T> {
    /// The signed message, as received.
    pub signed: Signed,
    /// The decoded content of the message.
    pub value: T,
    /// Whether the hub contains it now; a withdrawn fact is kept for its serial.
    pub present: bool,
}

/// The accepted facts of one cluster. Clones share the exports that they do not change.
#[derive(Debug, Clone, PartialEq)]
pub struct AcceptedMember {
    /// Its bundle; everything else is verified against it.
    pub bundle: AcceptedFact<Bundle>,
    /// The bundle, parsed.
    pub trust: TrustBundle,
    /// The gateways in front of it.
    pub gateways: Option<AcceptedFact<GatewaySet>>,
    /// Its exports that this cluster may see.
    pub exports: OrdMap<ServiceName, Arc<AcceptedFact<Export>>>,
    /// Its rights, if they were ever limited. They are kept with the bundle, so that it is never used without them.
    pub scope: Option<ScopeRecord>,
}

/// All accepted facts.
#[derive(Debug, Clone, Default)]
pub struct AcceptedFacts {
    /// Accepted members, by cluster name.
    pub members: BTreeMap<ClusterName, Arc<AcceptedMember>>,
    /// Fingerprints of the roots that each cluster took out of its bundle. An operator's acceptance of these is outdated.
    pub retired: BTreeMap<ClusterName, BTreeSet<String>>,
}

impl PartialEq for AcceptedFacts {
    /// Members with thousands of exports are mostly the same object.
    fn eq(&self, other: &Self) -> bool {
        let mut pairs = self.members.iter().zip(&other.members);
        self.members.len() == other.members.len()
            && self.retired == other.retired
            && pairs.all(|((name, a), (other_name, b))| name == other_name && (Arc::ptr_eq(a, b) || a == b))
    }
}

/// The settings that acceptance depends on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AcceptancePolicy {
    /// This cluster; its own facts are not imports.
    pub own: ClusterName,
    /// Trust domains that no other cluster may claim: this cluster's and the hub's.
    pub reserved: BTreeSet<TrustDomain>,
    /// Whether a new cluster needs a fingerprint.
    pub manual: bool,
    /// The root (`sha256:<hex>`) that an operator accepted for each cluster. It replaces what is known under that name.
    pub fingerprints: BTreeMap<ClusterName, String>,
    /// The digest of the wider scope that an operator accepted for each cluster.
    pub scope_digests: BTreeMap<ClusterName, String>,
}

/// What a fact is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FactKind {
    /// Roots of a cluster.
    Bundle,
    /// Gateways of a cluster.
    Gateways,
    /// An exported service.
    Export,
    /// The rights of a cluster. Unlike the others, the hub states it.
    Scope,
}

impl FactKind {
    /// The text in [`Signed::kind`] and in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Bundle => "bundle",
            Self::Gateways => "gateways",
            Self::Export => "export",
            Self::Scope => "scope",
        }
    }
}

/// A rejected fact; the one that was accepted before stays.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the {}{} of cluster {cluster:?} was rejected: {reason}",
    kind.as_str(),
    if name.is_empty() { String::new() } else { format!(" {name:?}") }
)]
pub struct FactRefusal {
    /// The kind of the fact.
    pub kind: FactKind,
    /// The cluster that it claims to come from.
    pub cluster: String,
    /// The service; empty for bundles and gateways.
    pub name: String,
    /// The reason for the rejection.
    pub reason: Reason,
}

/// Why a fact is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    /// It does not decode, or its content breaks a rule.
    #[error("it is malformed: {0}")]
    Malformed(String),
    /// It is stored under another key than its own.
    #[error("the name in its content does not match its key at the hub")]
    KeyMismatch,
    /// It claims the trust domain of this cluster, the hub or another member.
    #[error("the trust domain {0} does not belong to the cluster")]
    TrustDomain(String),
    /// The bundle names another trust domain than before.
    #[error("it changes the cluster's trust domain")]
    TrustDomainChanged,
    /// No bundle of the cluster is accepted (yet).
    #[error("no trust bundle has been accepted for the cluster")]
    UnknownCluster,
    /// Nobody accepted this root, and acceptance is manual or the cluster is known with another CA.
    #[error(
        "its root {0} was not accepted; hint: compare the fingerprint with that cluster's root, then run `hubctl \
         trust accept`"
    )]
    NotAccepted(String),
    /// The signature is not by a root of the accepted bundle.
    #[error("its signature is not valid: {0}")]
    Signature(identity::SignatureError),
    /// It is older than the one accepted before.
    #[error("its serial {serial} is older than {seen}")]
    Replayed {
        /// The serial of the fact.
        serial: u64,
        /// The highest serial seen.
        seen: u64,
    },
    /// Another fact with the same serial was accepted before.
    #[error("its content differs from an earlier signed fact with the same serial {0}")]
    Equivocated(u64),
    /// The scope is wider than the one in effect, and acceptance is manual.
    #[error(
        "it widens the scope to {scope}; hint: if that is intended, run `hubctl trust accept` with `--scope {digest}`"
    )]
    WiderScope {
        /// The scope at the hub.
        scope: String,
        /// What names this change.
        digest: String,
    },
    /// The hub has an older scope than the one in effect, which is given.
    #[error(
        "the hub has an older and wider one than the rights in effect ({0}), as after a restore; hint: see `hubctl hub decisions`, or set it again with `hubctl cluster scope`"
    )]
    OlderScope(String),
}

impl Reason {
    /// The label in metrics.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Malformed(_) => "malformed",
            Self::KeyMismatch => "misfiled",
            Self::TrustDomain(_) => "trust-domain",
            Self::TrustDomainChanged => "moved",
            Self::UnknownCluster => "unknown-cluster",
            Self::NotAccepted(_) | Self::WiderScope { .. } => "not-accepted",
            Self::Signature(_) => "signature",
            Self::Replayed { .. } | Self::OlderScope(_) => "replayed",
            Self::Equivocated(_) => "equivocated",
        }
    }
}

impl AcceptedFacts {
    /// The services of which an export has changed, or may be offered to other clusters than before.
    pub(crate) fn changed_exports<'a>(&'a self, before: &'a Self) -> BTreeSet<&'a ServiceName> {
        let mut changed = BTreeSet::new();
        for (cluster, new) in &self.members {
            match before.members.get(cluster) {
                Some(old) if Arc::ptr_eq(old, new) => {}
                Some(old) if old.offers_like(new) => changed.extend(changed_shared_keys(&old.exports, &new.exports)),
                old => changed.extend(old.into_iter().chain([new]).flat_map(|member| member.exports.keys())),
            }
        }

        let gone = before.members.iter().filter(|(cluster, _)| !self.members.contains_key(*cluster));
        changed.extend(gone.flat_map(|(_, member)| member.exports.keys()));
        changed
    }
}

impl AcceptedMember {
    /// The export of a service, if it is in effect and offered to a cluster. The exporter decides to whom an export is
    /// offered, not the hub.
    pub(crate) fn offer(&self, own: &ClusterName, name: &ServiceName) -> Option<&Export> {
        self.exports.get(name).filter(|fact| self.is_offered(own, name, fact)).map(|fact| &fact.value)
    }

    /// Each [offer](Self::offer) to a cluster.
    pub fn offered_to(&self, own: &ClusterName) -> impl Iterator<Item = (&ServiceName, &Export)> {
        let offered = self.exports.iter().filter(|(name, fact)| self.is_offered(own, name, fact));
        offered.map(|(name, fact)| (name, &fact.value))
    }

    /// The offers of some services. It takes time in proportion to their number, or to that of the exports if it is lower.
    pub(crate) fn offers_among<'a>(
        &self,
        own: &ClusterName,
        names: &'a BTreeSet<ServiceName>,
    ) -> Vec<(&'a ServiceName, &Export)> {
        let offer = |name| Some((name, self.offer(own, name)?));
        if names.len() < self.exports.len() {
            names.iter().filter_map(offer).collect()
        } else {
            self.exports.keys().filter_map(|name| names.get(name)).filter_map(offer).collect()
        }
    }

    fn is_offered(&self, own: &ClusterName, name: &ServiceName, fact: &AcceptedFact<Export>) -> bool {
        let audience = &fact.value.to_clusters;
        self.bundle.present
            && fact.present
            && (audience.is_empty() || audience.iter().any(|cluster| cluster == own.as_str()))
            && self.scope.as_ref().is_none_or(|it| it.scope.allows_export(name) && it.scope.allows_peer(own))
    }

    /// Whether an export that both versions of a member have means the same in both.
    fn offers_like(&self, other: &Self) -> bool {
        self.bundle.present == other.bundle.present
            && self.scope == other.scope
            && self.trust.trust_domain() == other.trust.trust_domain()
    }
}

#[cfg(test)]
pub(crate) mod tests;
