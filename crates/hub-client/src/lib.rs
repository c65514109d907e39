//! Everything that talks *to* the hub: the files that `hub init` writes, the credential of an operator, the client of
//! the API and the one call that makes a cluster a member.
//!
//! What it is not: a part of the hub's process, and no policy. It finds a node that answers and verifies that it is the
//! hub; what to write there is the caller's business.
//!
//! Invariants:
//! * Nothing is sent to a peer before TLS has authenticated it as `hub` in `isthmus-system` of the hub's own trust
//!   domain: verified against the bundle in the credential, or, in [`join`], against the root whose hash the
//!   operator provided.
//! * Every call may meet several nodes: it is retried only when the hub cannot have rejected it, and what changes
//!   state has a request id that makes the retry apply once.
//! * Private keys are written 0600 and are never printed. Only that of the hub's root is ever sent, to its nodes.
//!
//! Start reading at [`init`](fn@init), then [`HubClient`], then [`join`](fn@join).

mod certificates;
mod client;
mod connection;
mod credentials;
mod decisions;
mod error;
mod init;
mod instance;
mod join;
mod last_scope;
mod lifetime;
mod member;
mod member_file;
mod mesh_file;
mod nodes;
mod operator;
mod pages;
mod pinned;
mod previous;
mod repeated;
mod root_directory;
mod signed_bundle;
mod succession;
mod watch;

pub mod ca_rotation;
pub mod summary;

pub use client::HubClient;
pub use decisions::{DECISION_ID_BYTES, DecisionStream, return_as_stranger};
pub use error::HubError;
pub use init::{
    Advertised, InitError, InitRequest, Member, check_members, distinct, init, is_host_port, issue_node, issue_node_tls,
};
pub use instance::{
    Fence, INSTANCE_HEADER, Lineage, OwnInstance, Standing, Verdict, instance_in_directory, instance_on_kubernetes,
};
pub use join::{
    FIRST_BUNDLE_SERIAL, JoinConfig, JoinError, JoinOutcome, PreparedJoin, UNATTENDED_TOKEN_ID, join, join_audience,
    join_proof_message, join_with_credential,
};
pub use last_scope::LastScope;
pub use lifetime::{Expiry, NODE_TTL};
pub use member::{AGENT_ACCOUNT, MemberClientError, member_client};
pub use member_file::{MemberFile, MemberFileError};
pub use operator::{KubernetesHub, OperatorClientError, OperatorCredential, OperatorError};
pub use previous::Previous;
pub use repeated::STREAMS_HEADER;
pub use root_directory::{Root, RootDirectory, RootError, Rotation};
pub use signed_bundle::{SignedBundle, next_serial, sign_bundle};
pub use tonic::Code;
pub use watch::{Watch, WatchPosition};

/// The system account of hub nodes in the hub's trust domain.
pub const HUB_ACCOUNT: &str = "hub";
/// The system account of operators in the hub's trust domain.
pub const OPERATOR_ACCOUNT: &str = "operator";

#[cfg(test)]
mod testing;
