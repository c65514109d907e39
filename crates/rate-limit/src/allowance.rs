//! What a proxy may spend of one bucket.

use std::time::{Duration, Instant};

use crate::bucket::{BucketStatus, Rate, TokenBucket};
use crate::messages::{BucketId, Grant, TokenRequest};
use crate::table::Expiring;

/// How long a proxy keeps tokens that it does not spend.
pub(crate) const GRANT_LIFETIME: Duration = Duration::from_secs(1);
/// The usual least time between two calls about an empty or unknown bucket.
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// Other proxies return tokens and limits change, so even a slow bucket can have tokens after this time.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// Longer than any request waits.
const CALL_LIFETIME: Duration = Duration::from_secs(15);

/// `W` stands for a request that waits.
#[derive(Debug)]
pub(crate) struct Allowance<W> {
    /// Of a shared limit, this copies the agent's bucket at each answer, so an outage begins at that level.
    local: TokenBucket,
    /// Granted tokens.
    held: u32,
    /// What the last grant left after the waiting requests. The next one is fetched when half of it is spent.
    spare: u32,
    /// Requests that were admitted while their grant was late.
    owed: u32,
    state: State,
    /// When the state began.
    since: Instant,
    waiting: Vec<W>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Idle,
    /// It is queued or in a call, to get tokens.
    Fetching,
    /// It is queued or in a call, to return tokens.
    Returning,
    /// The shared bucket is empty for this long.
    Empty(Duration),
    /// The agent does not know the limit, because its configuration is older or newer.
    Unknown,
}

/// What decides on a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Grant,
    LocalBucket,
    /// The agent has said that there is no token.
    Denial,
    /// The request waits for the agent until this time.
    Agent(Instant),
}

impl<W> Allowance<W> {
    pub(crate) fn new(rate: Rate, now: Instant) -> Self {
        let local = TokenBucket::full(rate, now);
        Self { local, held: 0, spare: 0, owed: 0, state: State::Idle, since: now, waiting: Vec::new() }
    }

    /// Brings the allowance up to date for a request that may wait until `deadline`.
    pub(crate) fn source(&mut self, rate: Rate, deadline: Option<Instant>, now: Instant) -> Source {
        // A batch of the old rate can be far more than the new limit allows.
        if rate != self.local.rate {
            self.held = 0;
        }
        self.local.refill(rate, now);
        match self.state {
            State::Empty(pause) if now >= self.since + pause => self.state = State::Idle,
            State::Unknown if now >= self.since + PAUSE_MIN => self.state = State::Idle,
            _ => {}
        }
        match self.state {
            _ if self.held > 0 => Source::Grant,
            State::Empty(_) => Source::Denial,
            State::Unknown => Source::LocalBucket,
            State::Idle | State::Fetching | State::Returning => deadline.map_or(Source::LocalBucket, Source::Agent),
        }
    }

    pub(crate) fn status(&self, source: Source) -> BucketStatus {
        let status = self.local.plus(self.held).status();
        match source {
            Source::Grant | Source::Agent(_) => BucketStatus { allowed: true, ..status },
            Source::LocalBucket => status,
            Source::Denial => BucketStatus { allowed: false, remaining: 0, ..status },
        }
    }

    /// Takes a token. Returns whether the bucket must be queued.
    pub(crate) fn spend(&mut self, now: Instant) -> bool {
        if self.held == 0 {
            self.local.take(1);
            self.owed = self.owed.saturating_add(self.is_asking().into());
            return false;
        }
        self.held -= 1;
        self.held < self.spare / 2 && self.state == State::Idle && self.begin(State::Fetching, now)
    }

    /// Adds a request that waits. Returns whether the bucket must be queued.
    pub(crate) fn wait(&mut self, waiter: W, now: Instant) -> bool {
        self.waiting.push(waiter);
        self.begin(State::Fetching, now)
    }

    /// Starts to return the tokens of an old grant. Returns whether the bucket must be queued.
    pub(crate) fn return_unused(&mut self, now: Instant) -> bool {
        self.held > 0 && now >= self.since + GRANT_LIFETIME && self.begin(State::Returning, now)
    }

    fn begin(&mut self, state: State, now: Instant) -> bool {
        let begins = !self.is_asking();
        if begins {
            self.state = state;
            self.since = now;
        }
        begins
    }

    fn is_asking(&self) -> bool {
        matches!(self.state, State::Fetching | State::Returning)
    }

    fn waiting_count(&self) -> u32 {
        self.waiting.len().try_into().unwrap_or(u32::MAX)
    }

    /// What to say to the agent, now that the bucket has its turn.
    pub(crate) fn request(&mut self, bucket: BucketId) -> Option<TokenRequest> {
        let wanted = self.waiting_count();
        match self.state {
            State::Fetching => Some(TokenRequest { bucket, wanted: wanted.max(1), returned: 0 }),
            State::Returning => Some(TokenRequest { bucket, wanted, returned: std::mem::take(&mut self.held) }),
            State::Idle | State::Empty(_) | State::Unknown => None,
        }
    }

    /// Takes the agent's answer, and returns the requests that must try again.
    pub(crate) fn answered(&mut self, grant: Option<Grant>, now: Instant) -> Vec<W> {
        let Some(Grant { tokens, left }) = grant else { return self.end_call(State::Unknown, now) };
        self.held = self.held.saturating_add(tokens.saturating_sub(self.owed)).min(self.local.rate.burst);
        self.spare = tokens.saturating_sub(self.waiting_count());
        self.local = TokenBucket::with_tokens(self.local.rate, left, now);
        self.end_call(if left < 1.0 { State::Empty(pause(&self.local)) } else { State::Idle }, now)
    }

    /// The call has no answer. Returns the requests that must try again.
    pub(crate) fn failed(&mut self, now: Instant) -> Vec<W> {
        self.end_call(State::Idle, now)
    }

    fn end_call(&mut self, state: State, now: Instant) -> Vec<W> {
        self.state = state;
        self.since = now;
        self.owed = 0;
        std::mem::take(&mut self.waiting)
    }
}

/// How long to reject requests without asking. Tokens collect meanwhile, so a small bucket gets a pause in which it
/// cannot overflow.
fn pause(empty: &TokenBucket) -> Duration {
    let half_full = empty.rate.time_for(empty.rate.size() / 2.0);
    empty.status().retry_after.clamp(PAUSE_MIN.min(half_full), PAUSE_MAX)
}

impl<W> Expiring for Allowance<W> {
    fn expires(&self) -> Instant {
        let lifetime = if self.is_asking() { CALL_LIFETIME } else { 2 * GRANT_LIFETIME };
        self.local.expires().max(self.since + lifetime)
    }
}
