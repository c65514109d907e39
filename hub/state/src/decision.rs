//! The decisions that members keep, so that a restore undoes none (ADR 56).
//!
//! A decision is all that the hub has decided about one member or credential, so a later one replaces an earlier one.
//! Members store [`Decision`] as postcard, so a released type never changes.

use std::collections::BTreeSet;

use mesh::model::{ClusterName, CredentialName, Scope, ScopeRecord};
use serde::{Deserialize, Serialize};

use crate::resource::{ClusterRecord, SignedFact};

/// What a decision is about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    /// A current or former member.
    Member(ClusterName),
    /// A named credential, or the shared one.
    Credential(CredentialName),
}

/// One decision, with its place among the others about its subject.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    /// What was decided.
    pub content: Content,
    /// When that held.
    pub numbers: Numbers,
}

/// Revisions at which the parts of a decision held. Revisions also grow from one history to the next.
///
/// The parts are numbered apart, so that a scope that is set after a restore does not hide an earlier removal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Numbers {
    /// For the join or removal of a member, and for a credential.
    pub standing: u64,
    /// For a member's scope.
    pub scope: u64,
}

/// What was decided.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// Who has a name, and with which rights.
    Member(Box<Membership>),
    /// Which key has a credential's name. Any earlier key of that name has ended.
    Credential {
        /// The credential's name.
        name: CredentialName,
        /// The hash of its key; `None` once it is revoked.
        key_sha256: Option<[u8; 32]>,
    },
}

/// What was decided about a member's name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// The name.
    pub cluster: ClusterName,
    /// The last join under the name.
    pub record: ClusterRecord,
    /// Whether that join still holds.
    pub standing: Presence,
    /// The scope of the name, if it ever had one.
    pub scope: Option<ScopeRecord>,
}

/// Whether a cluster is in the mesh.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Presence {
    /// It is a member.
    Member {
        /// Its roots, by which a restored hub authenticates it. `None` if they are too large to hand out.
        bundle: Option<SignedFact>,
        /// Who has let it in.
        admission: Admission,
    },
    /// It has left, was removed, or is leaving.
    Removed,
}

/// Who has let a member in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Admission {
    /// An operator, with a token or a join entry.
    Operator,
    /// A site credential; `None` if the hub has forgotten which.
    Site(Option<CredentialName>),
}

/// Whether a restored hub takes back joins and wider scopes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Grants {
    /// They take effect once the restore is confirmed. Until then, a later removal may exist.
    OnceConfirmed,
    /// They wait until an operator accepts them by name.
    Declined,
}

/// The last restore of a hub.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    /// When it was made, in Unix milliseconds.
    pub at_ms: u64,
    /// Whether joins and wider scopes return.
    pub grants: Grants,
    /// The member without a scope, or the operator, that knows of no later decision.
    pub confirmed_by: Option<String>,
    /// The revision of the earliest backup that this state descends from. It has every decision up to that number.
    pub(crate) floor: u64,
    /// The highest number of a subject that the hub has forgotten since. No unknown subject returns from before it.
    pub(crate) forgotten: u64,
}

/// How a decision changes what a backup says.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Effect {
    /// A member is removed.
    Removal,
    /// A credential is revoked.
    Revocation,
    /// A member loses rights.
    NarrowerScope,
    /// A member gains rights.
    WiderScope,
    /// A cluster becomes a member.
    Join,
}

/// What a restored hub knows about the decisions on one subject.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Numbered {
    pub(crate) subject: Subject,
    /// The numbers of the newest decision, whether it came back or was made here.
    pub(crate) numbers: Numbers,
    /// What has come back since the last restore.
    pub(crate) returned: BTreeSet<Effect>,
    /// The newest decision, if its join or wider scope is not in effect.
    pub(crate) waiting: Option<Membership>,
}

/// One line of the report of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Returned {
    /// The member or credential.
    pub subject: Subject,
    /// What the decision changes.
    pub effect: Effect,
    /// Whether it is not in effect.
    pub is_waiting: bool,
}

/// Decisions that a member hands to a restored hub. The shell has checked their seals.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandIn {
    /// Decisions of earlier histories.
    pub decisions: Vec<Decision>,
    /// The authenticated member, if it has now handed in all that it keeps.
    pub completed_by: Option<ClusterName>,
}

/// What an operator lets take effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Acceptance {
    /// The operator confirms the restore, in place of a member.
    Confirmation,
    /// The waiting decisions about these members.
    Members(BTreeSet<ClusterName>),
    /// None of the waiting decisions about these members, which are dropped for good.
    Rejection(BTreeSet<ClusterName>),
}

impl Subject {
    /// The name of the member or credential.
    pub fn name(&self) -> &str {
        match self {
            Self::Member(name) => name.as_str(),
            Self::Credential(name) => name.as_str(),
        }
    }
}

impl Numbers {
    pub(crate) fn at(revision: u64) -> Self {
        Self { standing: revision, scope: revision }
    }
}

impl Content {
    /// What it is about.
    pub fn subject(&self) -> Subject {
        match self {
            Self::Member(member) => Subject::Member(member.cluster.clone()),
            Self::Credential { name, .. } => Subject::Credential(name.clone()),
        }
    }

    /// Whether a member keeps this decision. A member without a scope keeps all, and any other those about itself and
    /// its possible peers. `scope` is the keeper's.
    pub fn is_kept_by(&self, keeper: &ClusterName, scope: Option<&Scope>) -> bool {
        let Some(scope) = scope.filter(|it| it.restricts()) else { return true };
        let Self::Member(member) = self else { return false };

        let sees_keeper = member.scope.as_ref().is_none_or(|it| it.scope.allows_peer(keeper));
        member.cluster == *keeper || (sees_keeper && scope.allows_peer(&member.cluster))
    }
}

impl Effect {
    /// The name in the API and in messages.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Removal => "removal",
            Self::Revocation => "revocation",
            Self::NarrowerScope => "narrower scope",
            Self::WiderScope => "wider scope",
            Self::Join => "join",
        }
    }
}
