//! The commands in the log, and the results of applying them.

use mesh::model::{ClusterName, CredentialName, Scope, TrustDomain};
use serde::{Deserialize, Serialize};

use crate::authorize::Role;
use crate::credential::IssuedCredential;
use crate::decision::{Acceptance, HandIn};
use crate::drain::DrainOptions;
use crate::feature_level::{FeatureLevel, HistoryId};
use crate::instances::{Checkpoint, Claim, HolderSign};
use crate::join_entry::JoinImport;
use crate::key::Key;
use crate::mesh_file::MeshUpdate;
use crate::quota::QuotaOverrides;
use crate::record::NodeChange;
use crate::refusal::Refusal;
use crate::requests::{CredentialRequest, DrainRequest, NewToken, TokenRequest};
use crate::resource::{Resource, SignedFact};
use crate::retired::Retired;
use crate::sites::SiteLimits;
use crate::tagged::Tagged;

/// One requested change. `actor` and `now_ms` are stamped by the leader before the command is logged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// The SPIFFE id of the writer, or `token:<id>` or `joins:<cluster>` for a join.
    pub actor: String,
    /// Unix milliseconds on the leader.
    pub now_ms: u64,
    /// The requested action.
    pub action: Action,
}

/// A requested action. New variants go at the end, and have a [`Tagged`] payload; see [`crate::format`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Compare, then put and delete; all or nothing.
    Transact {
        /// Makes a retry by the same actor apply once.
        request_id: String,
        /// The role of the actor; operations are authorised when applied.
        role: Role,
        /// Conditions on revisions.
        compares: Vec<Compare>,
        /// Changes, in order.
        operations: Vec<Operation>,
    },
    /// Stores a token whose id and secret the shell generated.
    CreateToken(NewToken),
    /// Withdraws a token.
    RevokeToken {
        /// The token's id.
        id: String,
    },
    /// A cluster becomes a member.
    Join(Join),
    /// A cluster's lease ran out.
    ExpireLease {
        /// The cluster that holds the lease.
        cluster: ClusterName,
        /// The epoch of the lease that ran out.
        epoch: u64,
    },
    /// A cluster whose lease had run out is back.
    ReviveLease {
        /// The cluster that holds the lease.
        cluster: ClusterName,
    },
    /// A cluster is to be drained.
    Drain {
        /// The cluster to drain.
        cluster: ClusterName,
        /// The role of the actor.
        role: Role,
        /// The time in which its share falls to zero, in milliseconds.
        over_ms: u64,
    },
    /// A drain is to end.
    Undrain {
        /// The cluster whose drain ends.
        cluster: ClusterName,
        /// The role of the actor.
        role: Role,
    },
    /// One step of a cluster's leaving the mesh.
    Leave(Leave),
    /// Raises the feature level and migrates every row. Proposed only once every node supports the level.
    RaiseFeatureLevel {
        /// The new level.
        level: FeatureLevel,
        /// Random; used if the state has no history id yet.
        history_id: HistoryId,
    },
    /// Records a change of the hub's own nodes.
    ChangeNode {
        /// The node's ID.
        id: u64,
        /// The change to apply to the node.
        change: NodeChange,
    },
    /// Changes the limits of a member.
    SetQuota {
        /// The cluster that the quota applies to.
        cluster: ClusterName,
        /// The limits to change.
        overrides: QuotaOverrides,
        /// The other limits return to their defaults.
        reset: bool,
    },
    /// Marks addresses that nobody exports, and releases those that were marked long enough.
    SweepAddresses {
        /// One more than the last sweep; any other number changes nothing.
        sweep: u64,
    },
    /// Stores a token that admits another CA under the name or trust domain of a cluster that left.
    CreateTokenReusingName(NewToken),
    /// Stores a credential whose certificate the shell has issued.
    CreateCredential {
        /// The new credential.
        credential: IssuedCredential,
        /// The hashes of the hub's roots, which are not in the state.
        roots: Vec<String>,
    },
    /// Revokes a named credential, or the shared one.
    RevokeCredential {
        /// The credential's name.
        name: CredentialName,
        /// The hashes of the hub's roots.
        roots: Vec<String>,
    },
    /// Adds to the audit log that another root issues now.
    RecordRootRotation {
        /// The hash of the new root.
        root: String,
    },
    /// An evacuation or a drill.
    DrainWithOptions {
        /// The cluster to drain.
        cluster: ClusterName,
        /// The role of the actor.
        role: Role,
        /// The time in which its share falls to zero, in milliseconds.
        over_ms: u64,
        /// Who moves, and for how long.
        options: DrainOptions,
    },
    /// Removes a cluster's drain if it is a drill whose time is over.
    EndDrill {
        /// The drained cluster.
        cluster: ClusterName,
    },
    /// Stores a token that gives its member a scope.
    CreateScopedToken {
        /// The new token.
        token: NewToken,
        /// As in [`Self::CreateTokenReusingName`].
        reuses_name: bool,
        /// The member's rights.
        scope: Scope,
    },
    /// Stores the credential of a token creator who may give only some rights.
    CreateCredentialWithCeiling {
        /// The new credential.
        credential: IssuedCredential,
        /// The hashes of the hub's roots.
        roots: Vec<String>,
        /// The widest scope of its tokens.
        ceiling: Scope,
    },
    /// Replaces a member's scope, and withdraws the exports outside it.
    SetScope {
        /// The member.
        cluster: ClusterName,
        /// Its new rights.
        scope: Scope,
        /// The time of the scope that the operator has changed; 0 if there was none.
        replaces_set_at_ms: u64,
    },
    /// A claim that changes a member's instances.
    ClaimName {
        /// The member.
        cluster: ClusterName,
        /// What the agent says.
        claim: Claim,
        /// What the leader has observed.
        sign: HolderSign,
    },
    /// A fenced instance no longer calls.
    NoteStoppedInstance {
        /// The member.
        cluster: ClusterName,
        /// The instance's id.
        instance: String,
    },
    /// Gives a member's name to one of its fenced instances.
    HandOver {
        /// The member.
        cluster: ClusterName,
        /// The instance's id.
        instance: String,
    },
    /// An agent's action, which is refused if its instance may not act for the member.
    OfInstance {
        /// The member.
        cluster: ClusterName,
        /// The instance's id.
        instance: String,
        /// Unused.
        retired: Retired<Option<(u64, u64)>>,
        /// What the agent asks for.
        action: Box<Self>,
    },
    /// The holder of a member's name has stored a checkpoint.
    NoteCheckpoint {
        /// The member.
        cluster: ClusterName,
        /// The instance's id.
        instance: String,
        /// Ignored unless it is later than the known one.
        checkpoint: Checkpoint,
        /// Unused.
        retired: Retired<(u64, u64)>,
    },
    /// A member knows of more restrictions than the backup from which the hub was restored. Only a node of 0.6.0 proposes it.
    DoubtScopes {
        /// Its count of restrictions from before the restore.
        count: u64,
    },
    /// A member needs a range for the global addresses of its pods.
    ClaimPodRange {
        /// The member.
        cluster: ClusterName,
        /// The role of the actor.
        role: Role,
    },
    /// Stores the credential of a token creator that many sites share.
    CreateSiteCredential {
        /// The new credential.
        credential: IssuedCredential,
        /// The hashes of the hub's roots.
        roots: Vec<String>,
        /// The scope that all of its sites have.
        ceiling: Scope,
        /// The limits on the sites that the credential admits.
        limits: SiteLimits,
    },
    /// Creates a token and redeems it, for a cluster whose right to join the proposing node has verified.
    JoinUnattended {
        /// The join, with a token ID that the proposing node has generated.
        join: Join,
        /// The scope of a listed cluster. A site gets the scope of the actor's credential instead.
        scope: Option<Scope>,
    },
    /// Stores a token. Succeeds the three variants that create one.
    IssueToken(Tagged<TokenRequest>),
    /// Stores a credential. Succeeds the three variants that create one.
    IssueCredential(Tagged<CredentialRequest>),
    /// Starts a drain. Succeeds the two variants that start one.
    StartDrain(Tagged<DrainRequest>),
    /// A restored hub takes back decisions that were made after its backup.
    ReturnDecisions(Tagged<HandIn>),
    /// An operator lets returned joins and wider scopes take effect.
    AcceptDecisions(Tagged<Acceptance>),
    /// Makes the join entries of a node's file the state's list, unless the state has one.
    ImportJoinEntries(Tagged<JoinImport>),
    /// Applies a mesh file; all or nothing.
    UpdateMesh(Tagged<MeshUpdate>),
}

impl Action {
    /// The action without [`Self::OfInstance`].
    pub fn requested(&self) -> &Self {
        if let Self::OfInstance { action, .. } = self { action } else { self }
    }

    /// The level that the state must have reached for this action.
    pub fn feature_level(&self) -> FeatureLevel {
        match self {
            Self::Transact { .. }
            | Self::CreateToken(_)
            | Self::RevokeToken { .. }
            | Self::Join(_)
            | Self::ExpireLease { .. }
            | Self::ReviveLease { .. }
            | Self::Drain { .. }
            | Self::Undrain { .. }
            | Self::Leave(_)
            | Self::RaiseFeatureLevel { .. } => FeatureLevel::INITIAL,
            Self::ChangeNode { .. }
            | Self::SetQuota { .. }
            | Self::SweepAddresses { .. }
            | Self::CreateTokenReusingName(_) => FeatureLevel::VERSIONED,
            Self::CreateCredential { .. } | Self::RevokeCredential { .. } | Self::RecordRootRotation { .. } => {
                FeatureLevel::CREDENTIALS
            }
            Self::DrainWithOptions { .. }
            | Self::EndDrill { .. }
            | Self::CreateScopedToken { .. }
            | Self::CreateCredentialWithCeiling { .. }
            | Self::SetScope { .. }
            | Self::ClaimName { .. }
            | Self::NoteStoppedInstance { .. }
            | Self::NoteCheckpoint { .. }
            | Self::DoubtScopes { .. }
            | Self::HandOver { .. } => FeatureLevel::MEMBER_CONTROLS,
            Self::OfInstance { action, .. } => action.feature_level().max(FeatureLevel::MEMBER_CONTROLS),
            Self::ClaimPodRange { .. } | Self::CreateSiteCredential { .. } | Self::JoinUnattended { .. } => {
                FeatureLevel::RECOVERY
            }
            Self::IssueToken(_) | Self::IssueCredential(_) | Self::StartDrain(_) => FeatureLevel::TAGGED,
            Self::ReturnDecisions(_) | Self::AcceptDecisions(_) => FeatureLevel::TAGGED,
            Self::ImportJoinEntries(_) | Self::UpdateMesh(_) => FeatureLevel::TAGGED,
        }
    }

    /// A stable word per action, for logs.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Transact { .. } => "transact",
            Self::CreateToken(_) | Self::CreateScopedToken { .. } | Self::IssueToken(_) => "create-token",
            Self::RevokeToken { .. } => "revoke-token",
            Self::Join(_) | Self::JoinUnattended { .. } => "join",
            Self::ExpireLease { .. } => "expire-lease",
            Self::ReviveLease { .. } => "revive-lease",
            Self::Drain { .. } | Self::DrainWithOptions { .. } | Self::StartDrain(_) => "drain",
            Self::EndDrill { .. } => "end-drill",
            Self::Undrain { .. } => "undrain",
            Self::Leave(_) => "leave",
            Self::RaiseFeatureLevel { .. } => "raise-feature-level",
            Self::ChangeNode { .. } => "change-node",
            Self::SetQuota { .. } => "set-quota",
            Self::SweepAddresses { .. } => "sweep-addresses",
            Self::CreateTokenReusingName(_) => "create-token-reusing-name",
            Self::CreateCredential { .. } | Self::CreateCredentialWithCeiling { .. } | Self::IssueCredential(_) => {
                "create-credential"
            }
            Self::RevokeCredential { .. } => "revoke-credential",
            Self::RecordRootRotation { .. } => "record-root-rotation",
            Self::SetScope { .. } => "set-scope",
            Self::ClaimName { .. } => "claim-name",
            Self::NoteStoppedInstance { .. } => "note-stopped-instance",
            Self::NoteCheckpoint { .. } => "note-mark",
            Self::DoubtScopes { .. } => "doubt-scopes",
            Self::HandOver { .. } => "hand-over",
            Self::ClaimPodRange { .. } => "claim-pod-range",
            Self::CreateSiteCredential { .. } => "create-site-credential",
            Self::ReturnDecisions(_) => "return-decisions",
            Self::AcceptDecisions(_) => "accept-decisions",
            Self::ImportJoinEntries(_) => "import-join-entries",
            Self::UpdateMesh(_) => "update-mesh",
            Self::OfInstance { action, .. } => action.name(),
        }
    }
}

/// A condition on one key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compare {
    /// The key of the resource to compare.
    pub key: Key,
    /// The revision it must have; 0 = it must not exist.
    pub revision: u64,
}

/// One change to one key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    /// Stores a signed fact.
    Put {
        /// The key; must be the one that the fact is about.
        key: Key,
        /// The signed fact to store.
        fact: SignedFact,
    },
    /// Removes a resource; removing an absent one changes nothing.
    Delete {
        /// The key of the resource to delete.
        key: Key,
    },
}

/// A step of leaving.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leave {
    /// The cluster that is leaving.
    pub cluster: ClusterName,
    /// The role of the actor.
    pub role: Role,
    /// Also if it is the only exporter of services.
    pub force: bool,
    /// The step of leaving to apply.
    pub step: LeaveStep,
}

/// The steps of leaving.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaveStep {
    /// Exports are withdrawn and tokens void; the cluster publishes no more.
    Withdraw,
    /// Record, bundle, gateways and lease are removed.
    Remove,
}

/// A join whose proof and self-signed bundle the shell has verified.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Join {
    /// The token's id.
    pub token_id: String,
    /// SHA-256 of the secret that was presented.
    pub secret_sha256: [u8; 32],
    /// The cluster that joins.
    pub cluster: ClusterName,
    /// The cluster's trust domain.
    pub trust_domain: TrustDomain,
    /// The same for every retry of one join.
    pub request_id: String,
    /// Names the CA that proved possession of its key; see [`crate::State::recognise`].
    pub key_fingerprint: [u8; 32],
    /// The first bundle, signed by that root.
    pub bundle: SignedFact,
}

/// The result of applying a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyResult {
    /// The response to the caller.
    pub outcome: Result<Outcome, Refusal>,
    /// The state's revision afterwards.
    pub revision: u64,
    /// Visible changes, in order; each key at most once.
    pub changes: Vec<Change>,
    /// Rows to persist, in key order.
    pub rows: Vec<RowChange>,
}

/// A command that was accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The revision at which it took effect, possibly long ago if this is a retry.
    pub revision: u64,
    /// True when an earlier attempt had already taken effect.
    pub replayed: bool,
}

/// One resource before and after.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The revision that made the change.
    pub revision: u64,
    /// The key of the changed resource.
    pub key: Key,
    /// Before; `None` = did not exist.
    pub before: Option<Resource>,
    /// After; `None` = no longer exists.
    pub after: Option<Resource>,
}

/// One row to write: `None` deletes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowChange {
    /// The row's key.
    pub key: Vec<u8>,
    /// The row's new value.
    pub value: Option<Vec<u8>>,
}

/// One line of the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditEntry {
    /// The revision of the write.
    pub revision: u64,
    /// The time of the action, in Unix milliseconds.
    pub at_ms: u64,
    /// The identity that made the change.
    pub actor: String,
    /// The action, as text.
    pub action: String,
}
