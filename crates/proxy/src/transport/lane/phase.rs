//! The phases of one end of a hop, from its stream to the end of its lane.

use std::io;
use std::pin::Pin;
use std::task::Context;
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep_until};

use super::negotiation::Negotiation;
use super::socket::Lane;
use crate::io::copy::abort_tcp;

/// How long the lane is still read after a failure. A reset on the stream can overtake the last bytes on the lane.
const LAST_BYTES_TIMEOUT: Duration = Duration::from_secs(1);
/// How long the trailer may take after the lane has ended.
const TRAILER_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) enum Phase {
    /// The flow stays on its stream.
    OnStream,
    /// The flow is on its stream, and may move.
    Negotiating(Box<Negotiation>),
    OnLane(Lane, LaneState),
    /// Nothing more is read or written.
    Failed(Failure),
}

pub(super) enum LaneState {
    Open,
    /// The socket has ended. Only the trailer can show that nothing is missing.
    AwaitingTrailer(Deadline),
    /// The flow has failed, and the lane is only read.
    LastBytes(Failure, Deadline),
}

/// When the lane is given up.
type Deadline = Pin<Box<Sleep>>;

/// The first error since the flow began to move. Every later call returns it.
pub(super) struct Failure(io::ErrorKind, String);

impl From<&io::Error> for Failure {
    fn from(error: &io::Error) -> Self {
        Self(error.kind(), error.to_string())
    }
}

impl Phase {
    pub(super) fn lane(&self) -> Option<&Lane> {
        if let Self::OnLane(lane, _) = self { Some(lane) } else { None }
    }

    pub(super) fn lane_mut(&mut self) -> Option<&mut Lane> {
        if let Self::OnLane(lane, _) = self { Some(lane) } else { None }
    }

    /// Counts bytes of either direction.
    pub(super) fn count(&mut self, bytes: usize) {
        if let Self::Negotiating(negotiation) = self {
            negotiation.count(bytes);
        }
    }

    /// Returns the failure, if there has been one.
    pub(super) fn check(&self) -> io::Result<()> {
        match self {
            Self::Failed(failure) | Self::OnLane(_, LaneState::LastBytes(failure, _)) => {
                Err(io::Error::new(failure.0, failure.1.clone()))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn is_overdue(&mut self, cx: &mut Context<'_>) -> bool {
        match self {
            Self::OnLane(_, LaneState::AwaitingTrailer(deadline) | LaneState::LastBytes(_, deadline)) => {
                deadline.as_mut().poll(cx).is_ready()
            }
            _ => false,
        }
    }

    /// Returns whether that has set a deadline.
    pub(super) fn lane_ended(&mut self, now: Instant) -> bool {
        let Self::OnLane(_, state @ LaneState::Open) = self else { return false };
        *state = LaneState::AwaitingTrailer(Box::pin(sleep_until(now + TRAILER_TIMEOUT)));
        true
    }

    pub(super) fn trailer_arrived(&mut self) {
        if let Self::OnLane(_, state @ LaneState::AwaitingTrailer(_)) = self {
            *state = LaneState::Open;
        }
    }

    /// Ends writing now, and reading soon.
    pub(super) fn fail(&mut self, error: &io::Error, now: Instant) {
        if let Self::OnLane(_, state @ (LaneState::Open | LaneState::AwaitingTrailer(_))) = self {
            *state = LaneState::LastBytes(error.into(), Box::pin(sleep_until(now + LAST_BYTES_TIMEOUT)));
        }
    }

    /// Ends both directions now.
    pub(super) fn give_up(&mut self, error: &io::Error) {
        self.abort();
        let earlier = self.check().err();
        *self = Self::Failed(earlier.as_ref().unwrap_or(error).into());
    }

    /// Makes a later drop discard what the kernel has not sent on the lane.
    pub(super) fn abort(&self) {
        if let Some(lane) = self.lane() {
            abort_tcp(lane.socket.get_ref());
        }
    }
}
