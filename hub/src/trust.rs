//! What a node trusts and presents: the hub's roots, its own certificate, and the bundle of every member (ADR 12).
//!
//! The roots are not part of the replicated state: a node needs them before it can talk to any other, and their key must
//! be in no backup. Start reading at `roots.rs`, which has the rules.
//!
//! The calls that spread the roots also carry what else stays outside Raft: the reports and summaries of agents (ADR 58),
//! and the time of the last backup.

mod certify;
mod credential_service;
mod files;
mod last_backup;
mod member_metrics;
mod members;
mod metrics;
mod node_trust;
mod own;
mod peers;
mod reports;
mod roots;
mod service;
mod summaries;
mod summary_exchange;

pub(crate) use credential_service::CredentialService;
pub(crate) use node_trust::NodeTrust;
pub(crate) use service::CertificateService;

#[cfg(test)]
mod tests;
