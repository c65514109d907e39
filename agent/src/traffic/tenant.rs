//! The reports of one namespace's proxies. Pure.
//!
//! Reports of the last minute are kept by the second in which they arrived, so that a window holds the same number of
//! reports from each proxy. Older ones are added up into steps of [`STEP_SECONDS`].

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::ops::Range;

use admin_api::live::{Counts, EdgeCounts, EdgeKey, HISTORY_SECONDS, STEP_SECONDS};

use super::rows::{read_key, read_rows, write_key, write_row};

/// How long reports are kept by the second, at least.
pub(super) const FINE_SECONDS: u64 = 60;
/// What an allocation costs beyond its content, in bytes.
const ALLOCATION: usize = 16;

#[derive(Default)]
pub(super) struct Tenant {
    /// The edges that rows refer to, by the text of their keys.
    edges: HashMap<Box<str>, KnownEdge>,
    /// Ids of edges that were forgotten.
    free_ids: Vec<usize>,
    /// The closed steps, oldest first.
    steps: VecDeque<Rows>,
    /// The seconds after these steps, oldest first.
    seconds: VecDeque<Rows>,
    /// The bytes of the keys and the rows.
    content_bytes: usize,
    /// Reports from before this time were dropped early.
    pub(super) dropped_before: u64,
}

struct KnownEdge {
    id: usize,
    last_seen: u64,
}

/// What arrived during a step or a second.
struct Rows {
    start: u64,
    encoded: Vec<u8>,
}

impl Rows {
    fn bytes(&self) -> usize {
        self.encoded.capacity() + ALLOCATION
    }
}

impl Tenant {
    /// The memory that it uses.
    pub(super) fn bytes(&self) -> usize {
        let table = self.edges.capacity() * 8 / 7 * (size_of::<(Box<str>, KnownEdge)>() + 1);
        let lists = (self.steps.capacity() + self.seconds.capacity()) * size_of::<Rows>();
        2 * size_of::<Self>() + table + lists + self.free_ids.capacity() * size_of::<usize>() + self.content_bytes
    }

    pub(super) fn is_empty(&self) -> bool {
        self.steps.is_empty() && self.seconds.is_empty()
    }

    pub(super) fn edge_count(&self) -> usize {
        self.edges.len()
    }

    /// All ids are below this number.
    pub(super) fn id_limit(&self) -> usize {
        self.edges.len() + self.free_ids.len()
    }

    pub(super) fn record(&mut self, edges: impl Iterator<Item = EdgeCounts>, now: u64) {
        let mut rows = match self.seconds.pop_back_if(|last| last.start == now) {
            Some(rows) => {
                self.content_bytes -= rows.bytes();
                rows
            }
            None => self.begin_second(now),
        };
        let mut key = String::new();
        for EdgeCounts { edge, counts } in edges {
            write_key(&mut key, &edge);
            write_row(&mut rows.encoded, self.id_of(&key, now), &counts);
        }
        self.content_bytes += rows.bytes();
        self.seconds.push_back(rows);
    }

    fn begin_second(&mut self, now: u64) -> Rows {
        if let Some(last) = self.seconds.back_mut() {
            self.content_bytes -= last.bytes();
            // A copy, because an allocator may not shrink a block in place.
            last.encoded = last.encoded.as_slice().to_vec();
            self.content_bytes += last.bytes();
        }
        Rows { start: now, encoded: Vec::new() }
    }

    fn id_of(&mut self, key: &str, now: u64) -> usize {
        if let Some(known) = self.edges.get_mut(key) {
            known.last_seen = now;
            return known.id;
        }
        let id = self.free_ids.pop().unwrap_or(self.edges.len());
        self.edges.insert(key.into(), KnownEdge { id, last_seen: now });
        self.content_bytes += key.len() + ALLOCATION;
        id
    }

    /// Adds up old seconds, and drops what is older than the history.
    pub(super) fn advance(&mut self, now: u64) {
        while let Some(start) = self.seconds.front().map(|first| step_of(first.start))
            && start + STEP_SECONDS + FINE_SECONDS <= now
        {
            self.close_step(start);
        }
        self.drop_before(step_of(now.saturating_sub(HISTORY_SECONDS)));
    }

    fn close_step(&mut self, start: u64) {
        let mut sums: BTreeMap<usize, Counts> = BTreeMap::new();
        while let Some(second) = self.seconds.pop_front_if(|first| step_of(first.start) == start) {
            self.content_bytes -= second.bytes();
            read_rows(&second.encoded, |id, counts| sums.entry(id).or_default().add(counts));
        }
        let mut encoded = Vec::new();
        sums.iter().for_each(|(id, counts)| write_row(&mut encoded, *id, counts));
        let step = Rows { start, encoded: encoded.as_slice().to_vec() };
        self.content_bytes += step.bytes();
        self.steps.push_back(step);
    }

    /// Drops the oldest step or second to save memory.
    pub(super) fn drop_oldest(&mut self) {
        let step_end = self.steps.front().map(|step| step.start + STEP_SECONDS);
        if let Some(end) = step_end.or_else(|| Some(self.seconds.front()?.start + 1)) {
            self.dropped_before = end;
            self.drop_before(end);
        }
    }

    fn drop_before(&mut self, time: u64) {
        let before = self.content_bytes;
        for list in [&mut self.steps, &mut self.seconds] {
            while let Some(rows) = list.pop_front_if(|first| first.start < time) {
                self.content_bytes -= rows.bytes();
            }
        }
        if self.content_bytes == before {
            return;
        }
        for (key, edge) in self.edges.extract_if(|_, edge| edge.last_seen < time) {
            self.content_bytes -= key.len() + ALLOCATION;
            self.free_ids.push(edge.id);
        }
        if self.edges.is_empty() {
            self.free_ids = Vec::new();
        }
        self.edges.shrink_to(self.edges.len() * 2);
    }

    /// The known edges with their ids.
    pub(super) fn edges(&self) -> impl Iterator<Item = (usize, EdgeKey)> {
        self.edges.iter().map(|(key, edge)| (edge.id, read_key(key)))
    }

    /// Calls `visit` with the time, the edge's id and the counts of each row that starts during `times`.
    pub(super) fn visit(&self, times: &Range<u64>, mut visit: impl FnMut(u64, usize, &Counts)) {
        for rows in self.steps.iter().chain(&self.seconds).filter(|rows| times.contains(&rows.start)) {
            read_rows(&rows.encoded, |id, counts| visit(rows.start, id, counts));
        }
    }
}

/// The start of the step that contains a time.
pub(super) fn step_of(time: u64) -> u64 {
    time - time % STEP_SECONDS
}
