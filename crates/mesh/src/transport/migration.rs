//! `Migration`: how one end moves an inner connection from one flow to the next (ADR 34).
//!
//! Both ends follow the same rule. When an end gets a new flow, or reads [`LEAVE`], it writes `LEAVE` after its current record
//! and continues on the next flow. If there is none yet, the connection is *parked*.
//!
//! **Invariant:** an end closes a flow only after it has read all of it. A gateway that has seen both ends close therefore
//! holds no byte of the connection.

mod records;

use std::time::Duration;

use records::RecordCursor;

use crate::timers::PARKING_TIME;
pub use records::{Framing, LEAVE};

/// The most flows that a connection holds while it still reads the oldest.
const FLOWS_MAX: usize = 8;
/// Bytes that an end writes on a new flow before the peer has read the old one. Messages fit, and do not pause.
const AHEAD_MAX: usize = 64 << 10;

/// How long to stay on a gateway that exits after `time_left`, if there is no other. Requests should have their chance to
/// finish, because a replacement may never come.
pub fn time_until_parking(time_left: Duration) -> Duration {
    time_left - PARKING_TIME.min(time_left / 2)
}

/// What to write. Flows are numbered from the oldest that has not been released.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteStep {
    /// Any number of bytes.
    Flow(usize),
    /// At most so many bytes, which do not reach past the current record.
    RestOfRecord(usize, usize),
    /// [`LEAVE`].
    Leave(usize),
    /// Nothing until a flow is attached.
    Parked,
    /// This direction has ended.
    End,
}

/// Where to read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReadStep {
    /// The flow with this number.
    Flow(usize),
    /// Nowhere until a flow is attached.
    Parked,
    /// This direction has ended.
    End,
}

/// The peer attaches flows without leaving the old ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the connection has too many unfinished moves")]
pub struct TooManyFlows;

/// One end of an inner connection. Its fields count flows from the connection's first.
#[derive(Debug, Clone)]
pub struct Migration {
    attached: usize,
    released: usize,
    /// Flows that the peer has read to their end.
    delivered: usize,
    /// Bytes on the flow that is being written.
    ahead: usize,
    /// The flow to which writing has to move.
    target: usize,
    /// `None` after the end of the direction.
    writing: Option<usize>,
    reading: Option<usize>,
    written: RecordCursor,
    read: RecordCursor,
}

impl Migration {
    /// A connection before the first byte on its first flow.
    pub fn new(framing: Framing) -> Self {
        let cursor = RecordCursor::new(framing);
        Self {
            attached: 1,
            released: 0,
            delivered: 0,
            ahead: 0,
            target: 0,
            writing: Some(0),
            reading: Some(0),
            written: cursor.clone(),
            read: cursor,
        }
    }

    /// Whether it has begun to leave its first flow.
    pub fn has_moved(&self) -> bool {
        self.target > 0
    }

    /// Adds the next flow. The peer must attach the same flows in the same order.
    pub fn attach(&mut self) -> Result<(), TooManyFlows> {
        if self.attached - self.released >= FLOWS_MAX {
            return Err(TooManyFlows);
        }
        self.target = self.attached;
        self.attached += 1;
        Ok(())
    }

    /// Leaves the newest flow, although there is no other.
    pub fn park(&mut self) {
        self.target = self.attached;
    }

    /// Whether a direction waits for the next flow.
    pub fn is_parked(&self) -> bool {
        [self.writing, self.reading].contains(&Some(self.attached))
    }

    /// What to write.
    pub fn next_write(&self) -> WriteStep {
        match self.writing {
            None => WriteStep::End,
            Some(flow) if flow == self.attached => WriteStep::Parked,
            Some(flow) if flow == self.target => WriteStep::Flow(flow - self.released),
            Some(flow) if self.written.is_between_records() => WriteStep::Leave(flow - self.released),
            Some(flow) => WriteStep::RestOfRecord(flow - self.released, self.written.step()),
        }
    }

    /// Takes bytes of the connection that were written.
    pub fn wrote(&mut self, bytes: &[u8]) {
        self.written.advance(bytes);
        self.ahead = self.ahead.saturating_add(bytes.len());
    }

    /// [`LEAVE`] was written.
    pub fn wrote_leave(&mut self) {
        self.writing = self.writing.map(|flow| flow + 1);
        self.ahead = 0;
    }

    /// Whether writes should wait for an old flow. The peer cannot use later bytes yet, and they would take the link from
    /// those that have to leave a gateway before it exits.
    pub fn should_yield(&self) -> bool {
        self.writing.is_some_and(|flow| flow > self.delivered) && self.ahead >= AHEAD_MAX
    }

    /// The peer has closed a released flow.
    pub fn delivered(&mut self) {
        self.delivered += 1;
    }

    /// The flow that was being written has been shut down, which ends this direction of the connection.
    pub fn finish(&mut self) {
        self.writing = None;
    }

    /// Where to read.
    pub fn next_read(&self) -> ReadStep {
        match self.reading {
            None => ReadStep::End,
            Some(flow) if flow == self.attached => ReadStep::Parked,
            Some(flow) => ReadStep::Flow(flow - self.released),
        }
    }

    /// Takes what was read; no bytes at the end of the flow. Returns how many of them belong to the connection.
    pub fn read(&mut self, bytes: &[u8]) -> usize {
        if bytes.is_empty() {
            self.reading = None;
        }
        let Some((offset, flow)) = self.read.advance(bytes).zip(self.reading) else { return bytes.len() };
        self.reading = Some(flow + 1);
        self.target = self.target.max(flow + 1);
        offset
    }

    /// Gives up the oldest flow if both directions are done with it. The caller then closes it.
    pub fn release(&mut self) -> bool {
        let is_done = |direction: Option<usize>| direction.is_none_or(|flow| flow > self.released);
        let is_unused =
            self.has_moved() && self.released < self.attached && is_done(self.writing) && is_done(self.reading);
        self.released += usize::from(is_unused);
        is_unused
    }
}

/// The server's record of the authentic claims for one connection. It makes each claim single-use, and keeps flows in order.
#[derive(Debug, Clone, Copy, Default)]
pub struct ClaimOrder {
    last_attempt: u64,
    moves: u64,
}

impl ClaimOrder {
    /// Whether to confirm a claim. A client numbers its attempts from 1, and states how many flows it has entered before. If
    /// the server has counted fewer, that news is still on its way.
    pub fn admit(&mut self, attempt: u64, moves: u64) -> bool {
        let is_next = attempt > self.last_attempt && moves == self.moves;
        if is_next {
            self.last_attempt = attempt;
        }
        is_next
    }

    /// Whether to attach the flow of a confirmed attempt. A client that has made a later attempt has given this one up.
    pub fn enter(&mut self, attempt: u64) -> bool {
        let is_last = attempt == self.last_attempt;
        self.moves += u64::from(is_last);
        is_last
    }
}

#[cfg(test)]
mod tests;
