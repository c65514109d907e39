//! Traffic between hub nodes: openraft's messages, forwarded requests and probes, in gRPC over mutual TLS that admits
//! only hub nodes.

mod channel;
mod contacts;
mod envelope;
mod messages;
mod network;
mod peers;
mod transport;

pub(crate) use channel::PeerChannels;
#[cfg(test)]
pub(crate) use envelope::Envelope;
pub(crate) use messages::{NameClaim, NodeRequest, NodeResponse, NodeStatus, SnapshotHeader};
pub(crate) use peers::Peers;
pub(crate) use transport::{MESSAGE_MAX, PeerMessage, Transport};
