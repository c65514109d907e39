//! Linearizable reads that wait together share one round of heartbeats.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Mutex;

use crate::raft_types::Raft;

/// The leader's rounds, one at a time.
#[derive(Default)]
pub(super) struct ReadIndex {
    begun: AtomicU64,
    last: Mutex<Round>,
}

#[derive(Default)]
struct Round {
    number: u64,
    /// `None` if no quorum confirmed the leader.
    index: Option<u64>,
}

impl ReadIndex {
    /// The log index that a read must wait for, from a round that began after this call.
    pub(super) async fn get(&self, raft: &Raft) -> Option<u64> {
        let too_early = self.begun.load(Ordering::SeqCst);
        let mut last = self.last.lock().await;
        if last.number <= too_early {
            let number = self.begun.fetch_add(1, Ordering::SeqCst) + 1;
            let index = raft.get_read_log_id().await.ok().map(|(read, _)| read.map_or(0, |id| id.index));
            *last = Round { number, index };
        }
        last.index
    }
}
