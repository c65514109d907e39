//! How well an agent could do a leader's work. Pure.

use std::time::Duration;

use tokio::time::Instant;

/// How long a leader may be without the hub or a watch before another agent may take over. Elections of the hub are shorter.
const LOSS_GRACE: Duration = Duration::from_secs(15);
/// How long a member may take to read the cluster before it leaves the Lease alone.
const START_GRACE: Duration = Duration::from_secs(30);

/// What the agent's tasks report about themselves.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Health {
    pub(crate) phase: Phase,
    /// Since when the hub has not answered.
    pub(crate) hub_lost: Option<Instant>,
    /// Since when a watch of the API server fails.
    pub(crate) watch_lost: Option<Instant>,
}

/// How far an agent's start has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The cluster may have to join a mesh, which only a leader does.
    #[default]
    Joining,
    /// It has been reading the cluster since then.
    Starting(Instant),
    Serving,
}

/// What an agent does about the Lease follows from this.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fitness {
    /// It asks an impaired holder for the Lease.
    Fit,
    /// Something has just failed. It neither asks nor gives way.
    Unsure,
    /// It gives way to a fit agent. Without one it leads, because some of the work can be done.
    Impaired,
    /// It does not hold the Lease.
    Unable,
}

impl Health {
    pub(super) fn fitness(&self, now: Instant) -> Fitness {
        match (self.phase, self.hub_lost.into_iter().chain(self.watch_lost).min()) {
            (Phase::Starting(since), _) if now >= since + START_GRACE => Fitness::Unable,
            (Phase::Joining | Phase::Starting(_), _) => Fitness::Impaired,
            (Phase::Serving, Some(since)) if now >= since + LOSS_GRACE => Fitness::Impaired,
            (Phase::Serving, Some(_)) => Fitness::Unsure,
            (Phase::Serving, None) => Fitness::Fit,
        }
    }
}

/// Starts, continues or ends a loss. Returns whether that is news.
pub(crate) fn note_loss(since: &mut Option<Instant>, is_lost: bool) -> bool {
    let is_news = since.is_some() != is_lost;
    *since = is_lost.then(|| since.unwrap_or_else(Instant::now));
    is_news
}
