//! What one watch has sent, and what it sends next.

use api::hub as pb;
use hub_state::{Filter, Update, Viewer};
use tonic::Status;

use super::feed::Published;
use super::pages::{PAGE_BYTES, Pages};

/// Why a watch looks for something to send.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    /// A change may concern it.
    News,
    /// The client is to learn the revision, even if nothing changed for it.
    Progress,
}

pub(super) struct Cursor {
    viewer: Viewer,
    /// The client has its projection as of this revision; `None` = it has nothing.
    revision: Option<u64>,
    /// The revision of the last message.
    pub(super) announced: u64,
    /// Empty = not known.
    history_id: Vec<u8>,
    addresses: Vec<String>,
    page_bytes: usize,
}

impl Cursor {
    pub(super) fn new(viewer: Viewer, request: pb::WatchRequest) -> Self {
        Self {
            viewer,
            revision: (request.revision > 0).then_some(request.revision),
            announced: 0,
            history_id: request.history_id,
            addresses: Vec::new(),
            page_bytes: if request.paged { PAGE_BYTES } else { usize::MAX },
        }
    }

    /// Whether the client has seen what this node has not: a later revision, or another history.
    pub(super) fn is_beyond(&self, published: &Published) -> bool {
        let same_history = self.history_id.is_empty() || published.history_id.is_some_and(|id| self.history_id == id.0);
        !same_history || self.revision > Some(published.projections.revision())
    }

    /// What to send now, if anything.
    pub(super) fn advance(
        &mut self,
        published: &Published,
        addresses: Vec<String>,
        occasion: Occasion,
    ) -> Result<Option<Pages>, Status> {
        let projections = &published.projections;
        let known = self.revision.filter(|_| !self.is_beyond(published));
        let delta = known.and_then(|revision| projections.update(&self.viewer, revision));
        let snapshot = delta.is_none();
        let update = delta.map_or_else(|| read(published, &self.viewer, &Filter::default()), Ok)?;
        self.revision = Some(projections.revision());
        let moved = addresses != self.addresses;
        if occasion == Occasion::News && !snapshot && !moved && update == Update::default() {
            return Ok(None);
        }
        self.announced = projections.revision();
        self.history_id = published.history_id.map(|id| id.0.to_vec()).unwrap_or_default();
        self.addresses = addresses;
        let header = pb::WatchResponse {
            revision: self.announced,
            snapshot,
            history_id: self.history_id.clone(),
            hub_addresses: if moved { self.addresses.clone() } else { Vec::new() },
            ..pb::WatchResponse::default()
        };
        Ok(Some(Pages::new(header, update, self.page_bytes)))
    }
}

/// The update for a reader that has nothing.
pub(crate) fn read(published: &Published, viewer: &Viewer, filter: &Filter) -> Result<Update, Status> {
    match published.projections.read(viewer, filter) {
        Some(put) => Ok(Update { put, deleted: Vec::new() }),
        None => Err(Status::permission_denied("the cluster is no longer a member; hint: join again")),
    }
}
