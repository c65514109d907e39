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
use mesh::model::{ClusterName, ScopeRecord, ServiceName, TrustDomain};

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

/// The accepted facts of one cluster.
#[derive(Debug, Clone, PartialEq)]
pub struct AcceptedMember {
    /// Its bundle; everything else is verified against it.
    pub bundle: AcceptedFact<Bundle>,
    /// The bundle, parsed.
    pub trust: TrustBundle,
    /// The gateways in front of it.
    pub gateways: Option<AcceptedFact<GatewaySet>>,
    /// Its exports that this cluster may see.
    pub exports: BTreeMap<ServiceName, AcceptedFact<Export>>,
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

impl AcceptedMember {
    /// The exports that are in effect and offered to a cluster. The exporter decides to whom an export is offered, not
    /// the hub.
    pub fn offered_to(&self, own: &ClusterName) -> impl Iterator<Item = (&ServiceName, &Export)> {
        let offered = move |export: &Export| {
            export.to_clusters.is_empty() || export.to_clusters.iter().any(|cluster| cluster == own.as_str())
        };
        let accepted = self.exports.iter().filter(|_| self.bundle.present).filter(|(_, fact)| fact.present);
        let is_in_scope = move |name: &ServiceName| {
            self.scope.as_ref().is_none_or(|it| it.scope.allows_export(name) && it.scope.allows_peer(own))
        };
        accepted
            .map(|(name, fact)| (name, &fact.value))
            .filter(move |(name, export)| offered(export) && is_in_scope(name))
    }
}

#[cfg(test)]
pub(crate) mod tests;
