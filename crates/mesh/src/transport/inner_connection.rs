//! Through which gateway a client's proxy opens an inner connection, and when it gives one up:
//! because a hop has stalled, or because it carries cancelled transfers.

use std::time::Duration;

use super::silence::overdue_after;
use crate::timers::EJECT_MIN;

/// What busy proxies may add to a round trip.
const SLACK: Duration = Duration::from_millis(250);
/// Below this round trip, windows are small, and a handshake costs more than the wait behind one.
const FAR: Duration = Duration::from_millis(20);

/// What a local gateway has to offer for a cluster, the best first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum BestPath {
    /// It has a usable path, or has reported nothing yet.
    #[default]
    Good,
    /// All its paths lose many packets.
    Lossy,
    /// Answers are overdue on all its paths, or from the gateway itself.
    InDoubt,
    /// It has no usable path.
    Down,
}

/// Local gateways are tried in ascending order of this. An earlier field outweighs all later ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct GatewayRank {
    /// What the gateway reports.
    pub best_path: BestPath,
    /// It has lately failed a flow to the cluster.
    pub has_failed: bool,
    /// A connection to the same service has lately stalled. That can also be the fault of the server.
    pub has_stalled: bool,
    /// The proxy's open flows through it.
    pub flows: u32,
}

/// The times of the check of an inner connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StallTimeouts {
    /// After this time without an answer, the connection is pinged. After as much again, it is doubted.
    pub overdue_after: Duration,
    /// A ping that takes longer has waited behind other bytes.
    pub late_after: Duration,
    /// The connection has stalled if nothing at all arrives for this long after an answer was late.
    pub stalled_after: Duration,
    /// Whether a cancelled transfer retires the connection at once, without a ping.
    pub assumes_backlog: bool,
}

impl StallTimeouts {
    /// For a path with this round trip.
    pub fn of(round_trip: Duration) -> Self {
        Self {
            overdue_after: overdue_after(round_trip),
            late_after: SLACK + round_trip * 2,
            stalled_after: EJECT_MIN + round_trip * 4,
            assumes_backlog: round_trip >= FAR,
        }
    }

    /// The same as `stalled_after`, counted from the ping for an overdue answer.
    pub fn stalled_after_ping(&self) -> Duration {
        self.late_after + self.stalled_after - self.overdue_after
    }
}

/// What a client has sent on a connection, and may still wait in a gateway.
#[derive(Debug, Clone, Copy, Default)]
pub struct Uploads {
    /// A stream has sent more than a message.
    pub has_bulk: bool,
    /// Such a stream was cancelled.
    pub has_cancelled_bulk: bool,
    /// A stream may have sent its last bytes without getting a response to them.
    pub has_unconfirmed: bool,
    /// Streams were open side by side. Otherwise the response of the last stream confirms the uploads before it.
    pub was_shared: bool,
}

/// What a connection without streams may drop when it closes. The gateways cannot see into it, so they deliver the bytes of
/// cancelled streams too, unless the whole connection is reset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Backlog {
    /// A completed upload may still be under way.
    Keep,
    /// Whatever keeps arriving.
    DropIncoming,
    /// Also what was sent, because all uploads were answered or cancelled.
    DropAll,
}

impl Uploads {
    /// What may be dropped after these uploads.
    pub fn backlog(self) -> Backlog {
        match self {
            Self { has_unconfirmed: true, .. } if self.has_bulk || self.was_shared => Backlog::Keep,
            Self { has_cancelled_bulk: true, .. } => Backlog::DropAll,
            Self { .. } => Backlog::DropIncoming,
        }
    }
}
