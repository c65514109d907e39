//! An update as messages of bounded size. Each is encoded only when it is about to be sent.

use std::sync::Arc;
use std::vec;

use api::hub as pb;
use hub_state::{Entry, Key, Update};
use prost::Message;

use crate::wire::{to_key, to_resource};

/// The target size of a page: a page ends with the resource that reaches this size. Each watch keeps a buffer as large
/// as its largest page.
pub(crate) const PAGE_BYTES: usize = 16 * 1024;

/// The pages of one response: at least one message, with `more` set in all but the last.
pub(crate) struct Pages {
    /// What every page says; `None` after the last.
    header: Option<pb::WatchResponse>,
    put: vec::IntoIter<Arc<Entry>>,
    deleted: vec::IntoIter<Key>,
    page_bytes: usize,
}

impl Pages {
    pub(crate) fn new(header: pb::WatchResponse, update: Update, page_bytes: usize) -> Self {
        Self { header: Some(header), put: update.put.into_iter(), deleted: update.deleted.into_iter(), page_bytes }
    }
}

impl Iterator for Pages {
    type Item = pb::WatchResponse;

    fn next(&mut self) -> Option<pb::WatchResponse> {
        let header = self.header.take()?;
        let mut room = self.page_bytes;
        let deleted = fill(&mut room, self.deleted.by_ref().map(|key| to_key(&key)));
        let put = fill(&mut room, self.put.by_ref().map(|entry| to_resource(&entry.key, &entry.resource)));
        let more = self.put.len() + self.deleted.len() > 0;
        self.header = more.then(|| header.clone());
        Some(pb::WatchResponse { put, deleted, more, ..header })
    }
}

fn fill<M: Message>(room: &mut usize, mut items: impl Iterator<Item = M>) -> Vec<M> {
    let mut taken = Vec::new();
    while *room > 0
        && let Some(item) = items.next()
    {
        *room = room.saturating_sub(item.encoded_len());
        taken.push(item);
    }
    taken
}
