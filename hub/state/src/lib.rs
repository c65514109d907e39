//! The hub's replicated state: its content, how one command changes it, and who may see which part of it.
//!
//! What it is: a pure library. [`State::apply`] takes a [`Command`] and returns an [`ApplyResult`]: the outcome, the
//! visible changes and the rows that a store must write. The time, the actor and every random value come inside the
//! command, so that each replica computes the same bytes from the same log.
//!
//! What it is not: it has no clock, no randomness, no I/O and no protobuf. Signatures are checked and messages decoded
//! by the shell in `hub`; a [`SignedFact`] contains the decoded [`FactContent`] next to the bytes.
//!
//! Invariants (checked by [`State::validate`], after every apply in tests):
//! * **one revision per visible change**: a command that changes anything raises the revision by exactly one, and every
//!   resource it touched has that revision;
//! * **all or nothing**: a rejected command changes no row;
//! * **rows are the state**: `State::from_rows(state.rows()) == state`;
//! * **an address is stable**: a service keeps its address while it is exported, and no two services share one;
//! * **projections do not leak**: an agent sees an export of another cluster only if it was exported to its own.
//!
//! Start reading at [`Command`], then `state/dispatch.rs`, `state/transact.rs` and `projection.rs`.

mod access;
mod address;
mod audit;
mod authorize;
pub mod backup;
mod bytes;
mod claims;
mod command;
mod credential;
mod decision;
mod drain;
mod feature_level;
pub mod format;
mod forms;
mod history;
mod indexes;
mod instances;
mod join_entry;
mod key;
mod key_range;
mod lease;
mod lease_clock;
mod mesh_file;
mod projection;
mod projections;
mod quota;
mod record;
mod refusal;
mod requests;
mod resource;
mod retired;
mod row;
mod sites;
mod state;
mod tagged;
mod token;
mod validate;
mod visibility;

pub use access::{AccessDenied, Permission};
pub use address::{AddressRecord, SWEEP_INTERVAL, SWEEPS_UNTIL_RELEASE};
pub use audit::departure_text;
pub use authorize::{Role, Verb, authorize};
pub use claims::{ClaimDecision, ClaimTime};
pub use command::{
    Action, ApplyResult, AuditEntry, Change, Command, Compare, Join, Leave, LeaveStep, Operation, Outcome, RowChange,
};
pub use credential::{
    Credential, CredentialState, IssuedCredential, Operator, OperatorRole, ROOT_HOLDER, SHARED_CREDENTIAL,
};
pub use decision::{
    Acceptance, Admission, Content, Decision, Effect, Grants, HandIn, Membership, Numbers, Presence, Recovery,
    Returned, Subject,
};
pub use drain::{DrainOptions, DrainRecord};
pub use feature_level::{FeatureLevel, HistoryId};
pub use format::FormatError;
pub use history::History;
pub use instances::{Checkpoint, Circumstances, Claim, FencedInstance, HolderSign, Instance, Instances, Standing};
pub use join_entry::{JoinEntry, JoinImport};
pub use key::{Key, Kind};
pub use lease::LeaseRecord;
pub use lease_clock::{LeaseClock, Reach, Reached};
pub use mesh_file::{
    Difference, MemberView, MeshChange, MeshPlan, MeshUpdate, MeshView, Omitted, PlanError, WantedEntry, WantedMember,
    WantedMesh, WantedScope,
};
pub use projection::{Delta, Viewer, diff, patch, projection};
pub use projections::{Audience, Entry, Filter, Projections, Update};
pub use quota::{
    AUDIT_KEPT, CREDENTIALS_KEPT, ClusterQuota, FORMER_MEMBERS_KEPT, QuotaOverrides, REQUESTS_KEPT, TOKENS_KEPT, Usage,
};
pub use record::NodeChange;
pub use refusal::Refusal;
pub use requests::{Ceiling, CredentialRequest, DrainRequest, NewToken, TokenRequest};
pub use resource::{ClusterRecord, FactContent, MemberDetails, Resource, Resources, SignedFact, Statement, Value};
pub use retired::Retired;
pub use row::RowError;
pub use sites::{NamePrefix, OwnNamespace, SiteLimits};
pub use state::State;
pub use state::former_members::Lineage;
pub use state::names::NameState;
pub use state::unattended::UnattendedJoin;
pub use tagged::Tagged;
pub use token::{PresentedToken, TOKEN_TTL_MAX_SECONDS, Token, TokenState, TokenUse};
pub use validate::InvariantViolation;
