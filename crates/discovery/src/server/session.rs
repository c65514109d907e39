//! The server's side of one stream, without any I/O: what the client has, what it may get, what to send next.
//!
//! At most one response per type is unacknowledged. Changes that come meanwhile are not queued: the next response is
//! the difference between what the client has and the newest snapshot.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::xds::{DeltaDiscoveryRequest, DeltaDiscoveryResponse};

use super::changes::Changes;
use super::snapshot::{Peer, Snapshot};
use super::subscription::Subscription;
use crate::kind::Kind;

/// Names that one client may subscribe to per type, so that its state stays bounded.
pub const MAX_NAMES: usize = 20_000;
/// Types that one client may subscribe to and that this version does not know.
pub(super) const MAX_UNKNOWN_TYPES: usize = 32;
/// Bytes of the URL of such a type.
const MAX_TYPE_URL: usize = 256;

/// Why the server ends a stream.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Violation {
    /// Subscriptions to types that no newer version can have: too many, or with too long a URL.
    #[error(
        "the client subscribed to more than {MAX_UNKNOWN_TYPES} unknown types, or to a type URL longer than \
         {MAX_TYPE_URL} bytes"
    )]
    UnknownTypes,
    /// More names than a client may have.
    #[error("the client subscribed to more than {MAX_NAMES} names")]
    TooManyNames,
}

/// How far a client has come with one type, for `/debug/clients`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SyncProgress {
    /// Revision of the last acknowledged response.
    pub acked_revision: u64,
    /// Resources that the client has.
    pub resources: usize,
    /// The last rejection's text, or why a resource cannot be sent.
    pub refused: Option<String>,
    /// What the client has and does not wholly understand, because it is older than the agent.
    pub not_understood: Option<String>,
}

/// The state of one client's stream.
#[derive(Debug)]
pub struct Session {
    peer: Peer,
    snapshot: Option<Arc<Snapshot>>,
    subscriptions: BTreeMap<Kind, Subscription>,
    progress: BTreeMap<Kind, SyncProgress>,
    sent_revision: BTreeMap<Kind, u64>,
    /// Type URLs of newer clients that this version does not know, and whether they were answered.
    unknown_types: BTreeMap<String, bool>,
    nonce: u64,
}

impl Session {
    /// A stream of an admitted client.
    pub fn new(peer: Peer) -> Self {
        Self {
            peer,
            snapshot: None,
            subscriptions: BTreeMap::new(),
            progress: BTreeMap::new(),
            sent_revision: BTreeMap::new(),
            unknown_types: BTreeMap::new(),
            nonce: 0,
        }
    }

    /// The proxy at the other end of the session.
    pub fn peer(&self) -> &Peer {
        &self.peer
    }

    /// How far the client has come.
    pub fn progress(&self) -> &BTreeMap<Kind, SyncProgress> {
        &self.progress
    }

    /// Takes a newer snapshot.
    pub fn handle_snapshot(&mut self, snapshot: Arc<Snapshot>) {
        self.subscriptions.values_mut().for_each(Subscription::handle_snapshot);
        self.snapshot = Some(snapshot);
    }

    /// The same at less cost, with the changes since [`Session::snapshot`].
    pub fn handle_changes(&mut self, snapshot: Arc<Snapshot>, changes: &Changes) {
        for (kind, subscription) in &mut self.subscriptions {
            subscription.handle_changes(*kind, changes, &self.peer);
        }
        self.snapshot = Some(snapshot);
    }

    /// The newest snapshot that it was given.
    pub fn snapshot(&self) -> Option<&Arc<Snapshot>> {
        self.snapshot.as_ref()
    }

    /// Takes a request: the first of a type, a change of subscription, an ack or a nack.
    pub fn handle_request(&mut self, request: &DeltaDiscoveryRequest) -> Result<(), Violation> {
        let Some(kind) = Kind::of_type_url(&request.type_url) else {
            return self.handle_unknown_type(&request.type_url);
        };
        let first = !self.subscriptions.contains_key(&kind);
        let subscription = self.subscriptions.entry(kind).or_default();
        if first {
            subscription.initial_response_due = true;
            subscription.sent_versions = request.initial_resource_versions.clone().into_iter().collect();
            subscription.wildcard = request.resource_names_subscribe.is_empty();
        }
        if !request.response_nonce.is_empty() && subscription.pending_nonce.as_ref() == Some(&request.response_nonce) {
            subscription.pending_nonce = None;
            let progress = self.progress.entry(kind).or_default();
            progress.acked_revision = self.sent_revision.get(&kind).copied().unwrap_or_default();
            let (refused, remarks) = match &request.error_detail {
                Some(status) if status.code == 0 => (None, Some(status.message.clone())),
                Some(status) => (Some(status.message.clone()), None),
                None => (None, None),
            };
            if refused.is_some() {
                subscription.handle_refusal();
            }
            subscription.is_incomplete = request.error_detail.is_some();
            progress.refused = refused.or_else(|| subscription.too_large.clone());
            progress.not_understood = remarks;
        }
        for name in &request.resource_names_unsubscribe {
            subscription.unsubscribe(name);
        }
        for name in &request.resource_names_subscribe {
            subscription.subscribe(name, first);
        }
        if subscription.names.len() > MAX_NAMES || subscription.sent_versions.len() > MAX_NAMES {
            return Err(Violation::TooManyNames);
        }
        Ok(())
    }

    /// A newer client may subscribe to types that this version does not have: it gets an empty response.
    fn handle_unknown_type(&mut self, type_url: &str) -> Result<(), Violation> {
        if self.unknown_types.contains_key(type_url) {
            return Ok(());
        }
        if self.unknown_types.len() >= MAX_UNKNOWN_TYPES || type_url.len() > MAX_TYPE_URL {
            return Err(Violation::UnknownTypes);
        }
        tracing::info!(
            node = %self.peer.node,
            type_url,
            "a client subscribed to an unknown type; hint: the client is newer than this agent"
        );
        self.unknown_types.insert(type_url.to_owned(), false);
        Ok(())
    }

    /// The next response, if one is due: call until it returns `None`.
    pub fn poll_response(&mut self) -> Option<DeltaDiscoveryResponse> {
        let snapshot = self.snapshot.clone()?;
        if let Some((type_url, answered)) = self.unknown_types.iter_mut().find(|(_, answered)| !**answered) {
            *answered = true;
            self.nonce += 1;
            return Some(DeltaDiscoveryResponse {
                system_version_info: snapshot.revision.to_string(),
                type_url: type_url.clone(),
                nonce: self.nonce.to_string(),
                ..DeltaDiscoveryResponse::default()
            });
        }
        for kind in Kind::ALL {
            let is_partial = kind == Kind::Mesh && self.subscriptions.values().any(|other| other.truncated);
            let Some(subscription) = self.subscriptions.get_mut(&kind) else { continue };
            // The first Mesh makes a client ready, so it waits for all that did not fit into one response.
            if subscription.pending_nonce.is_some() || (is_partial && subscription.initial_response_due) {
                continue;
            }
            let progress = self.progress.entry(kind).or_default();
            if subscription.is_current() {
                progress.acked_revision = snapshot.revision;
                continue;
            }
            let was_too_large = subscription.too_large.take();
            let response = subscription.next(kind, &snapshot, &self.peer);
            if subscription.too_large != was_too_large {
                if let Some(error) = &subscription.too_large {
                    tracing::error!(node = %self.peer.node, error, "a resource is too large");
                }
                progress.refused.clone_from(&subscription.too_large);
            }
            progress.resources = subscription.sent_versions.len();
            let Some(mut response) = response else {
                // Nothing to send counts as acknowledged.
                progress.acked_revision = snapshot.revision;
                continue;
            };
            self.nonce += 1;
            response.nonce = self.nonce.to_string();
            subscription.pending_nonce = Some(response.nonce.clone());
            // A part of a revision does not acknowledge it.
            let revision = if subscription.truncated { progress.acked_revision } else { snapshot.revision };
            self.sent_revision.insert(kind, revision);
            return Some(response);
        }
        None
    }
}
