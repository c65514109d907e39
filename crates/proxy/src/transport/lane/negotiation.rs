//! The steps of one end from an offer to a lane. The flow continues on its stream meanwhile.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Instant;

use mesh::transport::{Carrier, DecayingByteCount, FlowClass, LaneSwitch, SwitchOffset};
use tokio_util::task::AbortOnDropHandle;

use super::offers::LaneOffer;
use super::socket::Lane;
use crate::io::stream::BoxFuture;
use crate::overload::pressure::is_memory_tight;

/// The rate of a flow is looked at after so many bytes, so that small messages read no clock.
const CHECK_BYTES: usize = 128 << 10;

/// Begins to connect the lane of a busy flow. After `None` it is asked again later.
pub type DialLane = Box<dyn FnMut() -> Option<BoxFuture<'static, io::Result<Lane>>> + Send>;

pub(super) enum Negotiation {
    /// The acceptor waits for the dialler.
    Offered(LaneOffer),
    /// The dialler waits until the flow is busy.
    Watching {
        dial: DialLane,
        recent: DecayingByteCount,
        unchecked: usize,
    },
    Connecting(AbortOnDropHandle<io::Result<Lane>>),
    /// The dialler waits for the acceptor's offset.
    Proposed(BoxFuture<'static, io::Result<(Lane, SwitchOffset)>>),
}

/// How a negotiation ended, unless it broke the flow.
pub(super) enum Outcome {
    Moved(Lane),
    /// A direction had already ended, or the dialler went away.
    Stayed,
    /// The flow stays on its stream.
    CannotConnect(io::Error),
}

impl Negotiation {
    pub(super) fn watching(dial: DialLane) -> Self {
        Self::Watching { dial, recent: DecayingByteCount::new(Instant::now()), unchecked: 0 }
    }

    /// Counts bytes of either direction.
    pub(super) fn count(&mut self, bytes: usize) {
        if let Self::Watching { unchecked, .. } = self {
            *unchecked += bytes;
        }
    }

    pub(super) fn poll(&mut self, cx: &mut Context<'_>, switch: &mut LaneSwitch) -> Poll<io::Result<Outcome>> {
        loop {
            *self = match self {
                Self::Offered(offer) => {
                    let Ok((lane, offset)) = ready!(Pin::new(&mut offer.claimed).poll(cx)) else {
                        return Poll::Ready(Ok(Outcome::Stayed));
                    };
                    lane.send_offset(switch.answer(offset).map_err(io::Error::other)?)?;
                    return Poll::Ready(Ok(outcome(lane, switch)));
                }
                // No waker is needed: only the task of the flow adds bytes.
                Self::Watching { unchecked: ..CHECK_BYTES, .. } => return Poll::Pending,
                Self::Watching { dial, recent, unchecked } => {
                    let now = Instant::now();
                    recent.add(now, std::mem::take(unchecked));
                    let is_due = recent.class(now) == FlowClass::Bulk && !is_memory_tight();
                    let Some(connecting) = is_due.then(dial).flatten() else { return Poll::Pending };
                    Self::Connecting(AbortOnDropHandle::new(telemetry::spawn(connecting)))
                }
                Self::Connecting(task) => {
                    let lane = match ready!(Pin::new(task).poll(cx)).map_err(io::Error::other).flatten() {
                        Ok(lane) => lane,
                        Err(error) => return Poll::Ready(Ok(Outcome::CannotConnect(error))),
                    };
                    let Some(offset) = switch.propose() else { return Poll::Ready(Ok(Outcome::Stayed)) };
                    lane.send_offset(offset)?;
                    Self::Proposed(Box::pin(lane.receive_offset()))
                }
                Self::Proposed(answer) => {
                    let (lane, offset) = ready!(answer.as_mut().poll(cx))?;
                    switch.conclude(offset).map_err(io::Error::other)?;
                    return Poll::Ready(Ok(outcome(lane, switch)));
                }
            };
        }
    }
}

fn outcome(lane: Lane, switch: &LaneSwitch) -> Outcome {
    if switch.next_write() == Some(Carrier::Lane) { Outcome::Moved(lane) } else { Outcome::Stayed }
}
