//! Whether detours help, as one client sees it for one destination (ADR 41).
//!
//! **Guarantee:** detours fail at most [`TOLERATED_LOSS`] of the requests in addition to those that fail without them,
//! apart from a few requests at the start. It does not matter why they fail: the other cluster may hang, be too far for
//! a timeout that the proxy does not know, or share the cause of the trouble.

use std::time::Instant;

use super::server_load::{Answer, Decline};

/// The share of all requests that may be lost to find out whether detours help again.
const TOLERATED_LOSS: f64 = 0.01;
/// The initial balance: how many requests a client may lose before it has any evidence. It is small because a service
/// can have hundreds of clients.
const BALANCE_FIRST: f64 = 1.0;
/// The highest balance that builds up from tolerated losses alone, while there is no incident.
const BALANCE_CALM: f64 = 3.0;
/// The time constant, in seconds, with which the balance decays towards [`BALANCE_FIRST`]. Without decay, a hundred
/// clients with few requests each would all have savings to lose.
const SAVINGS_MEMORY: f64 = 60.0;
/// The highest balance that detours can build up by preventing failures. It keeps a run of bad luck from stopping them.
const BALANCE_MAX: f64 = 8.0;
/// The window stops growing at twice the detours that are under way, plus this many for bursts.
const WINDOW_SPARE: f64 = 3.0;
/// How much an unused window shrinks with each detour.
const WINDOW_DECAY: f64 = 0.05;
/// The weight of one request in the share of failures without a detour.
const DIRECT_WEIGHT: f64 = 1.0 / 32.0;

/// For how many later detours the account remembers that a client gave up during a detour.
const HURRY_MEMORY: u32 = 32;

/// The failures that detours have prevented and caused.
#[derive(Debug)]
pub struct DetourAccount {
    /// Prevented and tolerated failures, minus caused ones. Detours pause while it is below 1.
    balance: f64,
    /// When the last request began.
    updated_at: Option<Instant>,
    /// The number of detours that are under way.
    open: u32,
    /// The limit of `open`, unless the balance is larger. It doubles with each round of successes, so few requests are
    /// at risk before the first result.
    window: f64,
    /// The share of failures among the recent requests that took no detour.
    direct_error_share: f64,
    /// How many more detours ask remote pods for spare room, because a client gave up during a recent detour.
    hurried: u32,
}

impl Default for DetourAccount {
    fn default() -> Self {
        Self { balance: BALANCE_FIRST, updated_at: None, open: 0, window: 1.0, direct_error_share: 0.0, hurried: 0 }
    }
}

impl DetourAccount {
    /// Notes a new request, and returns whether pods may decline it.
    pub fn begin_request(&mut self, now: Instant) -> bool {
        let pause = now.saturating_duration_since(self.updated_at.replace(now).unwrap_or(now));
        if self.balance > BALANCE_FIRST {
            self.balance =
                BALANCE_FIRST + (self.balance - BALANCE_FIRST) * (-pause.as_secs_f64() / SAVINGS_MEMORY).exp();
        }

        if self.is_window_full() && !self.is_overdrawn() {
            // Long polls can fill the window, and would keep it full for a long time.
            self.window += TOLERATED_LOSS;
        } else if self.balance < BALANCE_CALM {
            self.balance += TOLERATED_LOSS;
        }

        self.has_room()
    }

    /// Whether one more declined request may go to another cluster.
    pub fn has_room(&self) -> bool {
        !self.is_overdrawn() && !self.is_window_full()
    }

    /// Notes that a declined request goes to another cluster for the first time. [`Self::end_detour`] must follow.
    pub fn begin_detour(&mut self) {
        self.open += 1;
    }

    /// Notes the end of a request that took a detour, wherever it has ended. A client that gives up counts as a
    /// failure.
    pub fn end_detour(&mut self, answer: Answer) {
        self.hurried = if answer == Answer::Abandoned { HURRY_MEMORY } else { self.hurried.saturating_sub(1) };

        let has_failed = answer != Answer::Served;
        self.balance = BALANCE_MAX.min(self.balance + self.direct_error_share - f64::from(has_failed));

        let is_window_used = self.window < 2.0 * f64::from(self.open) + WINDOW_SPARE;
        let change = match (has_failed, is_window_used) {
            (true, _) => -1.0,
            (false, true) => 1.0,
            (false, false) => -WINDOW_DECAY,
        };
        self.window = (self.window + change).max(1.0);
        self.open -= 1;
    }

    /// Notes the end of a request that took no detour.
    pub fn end_direct(&mut self, answer: Answer) {
        self.direct_error_share += (f64::from(answer != Answer::Served) - self.direct_error_share) * DIRECT_WEIGHT;
    }

    /// Whether the next pod should accept a declined request only if the request need not wait there. `why` is the
    /// first pod's reason for declining.
    ///
    /// A little more load can make other callers' requests late. That risk is not worth taking to relieve a failing
    /// pod, or while clients are giving up.
    pub fn needs_spare_room(&self, why: Decline, is_remote: bool) -> bool {
        if is_remote { self.hurried > 0 } else { why == Decline::Failing }
    }

    /// Whether detours are paused because they have failed more requests than they have saved.
    pub fn is_overdrawn(&self) -> bool {
        self.balance < 1.0
    }

    fn is_window_full(&self) -> bool {
        f64::from(self.open) + 1.0 > self.window.max(self.balance)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// How many of 10,000 requests take a detour, if each is declined and ends before the next.
    fn detours(account: &mut DetourAccount, fails_at_home: fn(u32) -> bool, fails_away: fn(u32) -> bool) -> usize {
        let answer = |has_failed| if has_failed { Answer::Failed } else { Answer::Served };
        let takes_detour = |number: &u32| {
            let is_detour = account.begin_request(Instant::now());
            if is_detour {
                account.begin_detour();
                account.end_detour(answer(fails_away(*number)));
            } else {
                account.end_direct(answer(fails_at_home(*number)));
            }
            is_detour
        };
        (0..10_000).filter(takes_detour).count()
    }

    #[test]
    fn detours_continue_only_while_they_fail_less_than_other_requests() {
        let mut account = DetourAccount::default();
        assert!((90..130).contains(&detours(&mut account, |number| number % 5 == 0, |_| true)));
        assert!(detours(&mut account, |number| number % 5 == 0, |number| number % 10 == 0) > 9_500);
    }

    #[test]
    fn only_a_client_with_many_requests_has_savings() {
        let lost_at_once = |interval: Duration| {
            let mut account = DetourAccount::default();
            let start = Instant::now();

            assert!((0..10_000).all(|number| account.begin_request(start + interval * number)));
            std::iter::from_fn(|| account.has_room().then(|| account.begin_detour())).count()
        };

        assert_eq!([Duration::from_secs(3), Duration::from_millis(30)].map(lost_at_once), [1, 3]);
    }

    #[test]
    fn few_detours_are_under_way_until_some_have_succeeded() {
        let mut account = DetourAccount::default();
        let fill = |account: &mut DetourAccount| {
            std::iter::from_fn(|| account.has_room().then(|| account.begin_detour())).count()
        };

        assert_eq!(fill(&mut account), 1);
        account.end_detour(Answer::Served);
        assert_eq!(fill(&mut account), 2);
        account.end_detour(Answer::Failed);
        assert_eq!(fill(&mut account), 0);
    }
}
