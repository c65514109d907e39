//! `LaneSwitch`: how one end of a hop moves a flow from its stream to a lane (ADR 30).
//!
//! The ends exchange one [`SwitchOffset`] each on the lane. An offset says how many bytes its sender has put on the
//! stream, and all later bytes follow on the lane. The stream stays open. It ends a direction with a *trailer*, the
//! number of all bytes.
//!
//! **Invariant:** only the stream, which is authenticated, can end a direction cleanly. Nothing on the lane can.

/// The first bytes of each direction of a lane.
pub type SwitchOffset = [u8; 8];
/// The last bytes of each direction of a stream whose flow has moved.
pub type Trailer = [u8; 8];

/// The acceptor's answer if the flow stays on its stream.
const DECLINED: SwitchOffset = [0xff; 8];
/// The most bytes that may follow a trailer: more than the kernel's buffers hold. A stream that has ended in both directions
/// can no longer end the flow, so a peer must not be able to announce an endless rest.
const IN_TRANSIT_MAX: u64 = 128 << 20;

/// What carries bytes of a flow on one hop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Carrier {
    /// The HTTP/2 or QUIC stream on which the flow began.
    Stream,
    /// The flow's own TCP connection.
    Lane,
}

/// Where the next bytes of a flow come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NextRead {
    /// The stream, to its end.
    Stream,
    /// The stream, but at most this many bytes.
    RestOfStream(u64),
    /// The lane.
    Lane,
    /// Nowhere until the acceptor has answered: its trailer could be taken for bytes of the flow.
    Wait,
    /// All bytes have been read.
    End,
}

/// Why a flow must be reset.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LaneSwitchError {
    /// The lane or the stream ended early.
    #[error("the lane ended before all bytes of the flow had arrived")]
    Truncated,
    /// An offset or the trailer contradicts what has arrived.
    #[error("the bytes on the lane do not match the peer's count")]
    Mismatch,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    OnStream,
    /// The dialler has sent its offset.
    Proposed,
    /// The peer's first `stream_bytes` are on the stream.
    Moved {
        stream_bytes: u64,
    },
}

/// One end of one hop of a flow.
#[derive(Debug, Clone)]
pub struct LaneSwitch {
    phase: Phase,
    sent: u64,
    received: u64,
    has_finished: bool,
    /// What has arrived of the peer's trailer.
    trailer: Vec<u8>,
    /// All bytes that the peer has sent, once its stream has ended.
    total: Option<u64>,
}

impl LaneSwitch {
    /// A flow that has already sent and received so many bytes on its stream.
    pub fn after(sent: u64, received: u64) -> Self {
        Self { phase: Phase::OnStream, sent, received, has_finished: false, trailer: Vec::new(), total: None }
    }

    /// The dialler's offset; `None` if the flow cannot move. Once the offset is sent, a failure of the lane resets the
    /// flow.
    pub fn propose(&mut self) -> Option<SwitchOffset> {
        self.may_move().then(|| {
            self.phase = Phase::Proposed;
            self.sent.to_be_bytes()
        })
    }

    /// Takes the dialler's offset, and returns the acceptor's.
    pub fn answer(&mut self, offset: SwitchOffset) -> Result<SwitchOffset, LaneSwitchError> {
        if !self.may_move() {
            return Ok(DECLINED);
        }
        self.move_at(offset).map(|()| self.sent.to_be_bytes())
    }

    /// Takes the acceptor's offset.
    pub fn conclude(&mut self, offset: SwitchOffset) -> Result<(), LaneSwitchError> {
        if offset == DECLINED {
            self.phase = Phase::OnStream;
            return Ok(());
        }
        self.move_at(offset)
    }

    /// A direction that has ended has no place for a trailer.
    fn may_move(&self) -> bool {
        self.phase == Phase::OnStream && !self.has_finished && self.total.is_none()
    }

    fn move_at(&mut self, offset: SwitchOffset) -> Result<(), LaneSwitchError> {
        let stream_bytes = u64::from_be_bytes(offset);
        if stream_bytes < self.received {
            return Err(LaneSwitchError::Mismatch);
        }
        self.phase = Phase::Moved { stream_bytes };
        Ok(())
    }

    /// Where to write; `None` until the acceptor has answered.
    pub fn next_write(&self) -> Option<Carrier> {
        match self.phase {
            Phase::OnStream => Some(Carrier::Stream),
            Phase::Proposed => None,
            Phase::Moved { .. } => Some(Carrier::Lane),
        }
    }

    /// Counts bytes that were written where [`LaneSwitch::next_write`] said.
    pub fn wrote(&mut self, count: usize) {
        self.sent += count as u64;
    }

    /// Ends the sending direction, once [`LaneSwitch::next_write`] allows a write. Returns what to write on the stream
    /// before its end.
    pub fn finish(&mut self) -> Option<Trailer> {
        let is_first = !std::mem::replace(&mut self.has_finished, true);
        (is_first && self.next_write() == Some(Carrier::Lane)).then(|| self.sent.to_be_bytes())
    }

    /// Whether the sending direction has ended.
    pub fn has_finished(&self) -> bool {
        self.has_finished
    }

    /// Where to read.
    pub fn next_read(&self) -> NextRead {
        match self.phase {
            _ if self.total == Some(self.received) => NextRead::End,
            Phase::OnStream => NextRead::Stream,
            Phase::Proposed => NextRead::Wait,
            Phase::Moved { stream_bytes } if self.received < stream_bytes => {
                NextRead::RestOfStream(stream_bytes - self.received)
            }
            Phase::Moved { .. } => NextRead::Lane,
        }
    }

    /// Counts bytes that were read where [`LaneSwitch::next_read`] said. After an error they must not be passed on.
    pub fn read(&mut self, count: usize) -> Result<(), LaneSwitchError> {
        self.received += count as u64;
        if self.total.is_some_and(|total| self.received > total) { Err(LaneSwitchError::Mismatch) } else { Ok(()) }
    }

    /// Whether what remains of the stream is the peer's trailer, or its reset.
    pub fn awaits_trailer(&self) -> bool {
        self.total.is_none() && self.next_read() == NextRead::Lane
    }

    /// Takes bytes of the stream while [`LaneSwitch::awaits_trailer`].
    pub fn read_trailer(&mut self, bytes: &[u8]) -> Result<(), LaneSwitchError> {
        self.trailer.extend_from_slice(bytes);
        if self.trailer.len() > size_of::<Trailer>() { Err(LaneSwitchError::Mismatch) } else { Ok(()) }
    }

    /// The stream has ended cleanly.
    pub fn stream_ended(&mut self) -> Result<(), LaneSwitchError> {
        let total = match self.phase {
            Phase::OnStream => self.received,
            Phase::Proposed | Phase::Moved { .. } => {
                u64::from_be_bytes(self.trailer[..].try_into().map_err(|_| LaneSwitchError::Truncated)?)
            }
        };
        if total.checked_sub(self.received).is_none_or(|rest| rest > IN_TRANSIT_MAX) {
            return Err(LaneSwitchError::Mismatch);
        }
        self.total = Some(total);
        Ok(())
    }

    /// The lane has ended while more was expected. Without an error, the trailer may still show that nothing is missing.
    pub fn lane_ended(&self) -> Result<(), LaneSwitchError> {
        if self.awaits_trailer() { Ok(()) } else { Err(LaneSwitchError::Truncated) }
    }
}

#[cfg(test)]
mod tests;
