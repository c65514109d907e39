//! Which connection of a pool gets the next call, and when another one is dialled, under the call's [`Sharing`].

use super::sharing::{PodRule, Sharing};

/// How the pod of a connection suits a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PodFit {
    /// It was chosen for the call, or any pod will do.
    Chosen,
    /// Another pod was chosen.
    Other,
    /// The call must stay away from it.
    Shunned,
}

/// One connection that takes new calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candidate {
    /// The calls in progress on it.
    pub active: usize,
    /// How its pod suits the call.
    pub pod: PodFit,
    /// Whether its peer and its lifetime allow one more call.
    pub has_room: bool,
    /// Whether it has lately carried much bulk data.
    pub is_heavy: bool,
    /// Whether it is due for replacement.
    pub is_old: bool,
}

/// The state of one destination's pool, apart from its connections.
#[derive(Debug, Clone, Copy, Default)]
pub struct PoolState {
    /// The number of its connections.
    pub connections: usize,
    /// The dials under way.
    pub dialling: usize,
    /// The calls that wait for a connection, the asking one included.
    pub waiting: usize,
    /// The number of pods that should have a connection, and have none.
    pub unknown_pods: usize,
}

/// How long a call has waited.
#[derive(Debug, Clone, Copy, Default)]
pub struct Waiter {
    /// Whether a connection is being dialled for it.
    pub has_own_dial: bool,
    /// Whether it has stopped waiting for the dials of others.
    pub is_late: bool,
}

/// What to do for a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Selection {
    /// Use the connection with this index.
    Use(usize),
    /// Dial a connection, and take whichever is ready first.
    Dial,
    /// Wait until the pool changes.
    Wait,
}

impl Candidate {
    /// Whether a call may join, if up to `streams` share it.
    fn takes_one_of(&self, streams: usize) -> bool {
        self.has_room && self.active < streams && (self.active == 0 || !self.is_heavy)
    }
}

/// Selects the next step of a call: an open connection, else a dial, else the least busy connection.
///
/// Among equal open connections the first wins. Calls then gather on it and are sent together, and the others can close.
pub fn select(
    connections: impl Iterator<Item = Candidate> + Clone,
    pool: PoolState,
    waiter: Waiter,
    sharing: &Sharing,
) -> Selection {
    let keeps_to_pod = sharing.pod == PodRule::Required && !waiter.is_late;
    if keeps_to_pod && waiter.has_own_dial {
        return Selection::Wait;
    }

    let worst_fit = if keeps_to_pod { PodFit::Chosen } else { PodFit::Other };
    let allowed = || connections.clone().enumerate().filter(|(_, it)| it.pod <= worst_fit && it.has_room);

    // Where calls do not share, the last bytes of a transfer may still be ahead on an unused connection.
    let rank = |it: &Candidate| (it.pod, it.is_heavy && sharing.streams == 1, it.is_old);
    let open = allowed().filter(|(_, it)| it.takes_one_of(sharing.streams)).min_by_key(|(_, it)| rank(it));
    let least_busy = |may_join: &dyn Fn(&Candidate) -> bool| {
        allowed().filter(|(_, it)| may_join(it)).min_by_key(|(_, it)| (it.active, it.pod))
    };
    if let Some((index, _)) = open.or_else(|| least_busy(&|it| it.takes_one_of(sharing.streams_if_none_is_open))) {
        return Selection::Use(index);
    }
    if waiter.has_own_dial {
        return Selection::Wait;
    }

    // While more connections may be dialled, a dial ends sooner than a wait behind bulk data.
    let shunned = connections.clone().filter(|it| it.pod == PodFit::Shunned).count();
    let may_grow = pool.may_grow(shunned, sharing);
    let last_resort = least_busy(&|it| it.active < sharing.streams_max && (!it.is_heavy || !may_grow));

    // The dials of others may be lost. They may also be slow for lack of CPU, so a late call adds only a few.
    let needed = pool.needed_dials(sharing);
    let allowed_dials = match waiter.is_late {
        true => needed.max(2).min(sharing.dials_max).saturating_mul(2),
        false => sharing.dials_max,
    };

    if !waiter.is_late && pool.dialling >= needed {
        Selection::Wait
    } else if pool.dialling < allowed_dials && (may_grow || last_resort.is_none()) {
        Selection::Dial
    } else {
        last_resort.map_or(Selection::Wait, |(index, _)| Selection::Use(index))
    }
}

/// Whether to dial for later calls, after a call has taken its connection. `seeks_pod` tells whether a pod lacks a
/// connection that they could use.
pub fn should_dial_ahead(
    mut connections: impl Iterator<Item = Candidate> + Clone,
    pool: PoolState,
    seeks_pod: bool,
    sharing: &Sharing,
) -> bool {
    let shunned = connections.clone().filter(|it| it.pod == PodFit::Shunned).count();
    if !pool.may_grow(shunned, sharing) || pool.dialling >= sharing.dials_max {
        return false;
    }

    // The spare connections grow by at most half of the pool at a time.
    let may_add_spare = sharing.dials_ahead && pool.dialling * sharing.streams <= pool.connections / 2;
    let is_spare =
        |it: Candidate| it.pod != PodFit::Shunned && it.takes_one_of(sharing.streams) && !it.is_heavy && !it.is_old;
    (seeks_pod && pool.dialling == 0) || (may_add_spare && !connections.any(is_spare))
}

impl PoolState {
    /// Shunned connections take at most half of the room from the others.
    fn may_grow(&self, shunned: usize, sharing: &Sharing) -> bool {
        self.connections + self.dialling - shunned.min(sharing.connections_max / 2) < sharing.connections_max
    }

    /// How many dials serve all calls that wait.
    fn needed_dials(&self, sharing: &Sharing) -> usize {
        let for_calls = self.waiting.div_ceil(sharing.streams.max(sharing.streams_if_none_is_open));
        if sharing.pod == PodRule::Required { for_calls.max(self.unknown_pods) } else { for_calls }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Selection::{Dial, Use, Wait};
    use super::*;
    use crate::transport::{Demand, Grade, RemoteCall, Traffic, sharing};

    const NEW: Waiter = Waiter { has_own_dial: false, is_late: false };
    const DIALS: Waiter = Waiter { has_own_dial: true, ..NEW };
    const LATE: Waiter = Waiter { is_late: true, ..NEW };

    fn rule(traffic: Traffic, grade: Grade) -> Sharing {
        sharing(Demand::Remote(RemoteCall { traffic, grade, round_trip: Duration::ZERO, pods: 3 }), || false)
    }

    /// Each word has the calls of one connection, and `h` if it is heavy, `o` if it is old, `p` if it leads to another
    /// pod, and `s` if that is shunned.
    fn parse(text: &str) -> impl Iterator<Item = Candidate> + Clone {
        text.split_whitespace().map(|word| Candidate {
            active: word.trim_end_matches(char::is_alphabetic).parse().unwrap(),
            pod: match word {
                _ if word.contains('s') => PodFit::Shunned,
                _ if word.contains('p') => PodFit::Other,
                _ => PodFit::Chosen,
            },
            has_room: true,
            is_heavy: word.contains('h'),
            is_old: word.contains('o'),
        })
    }

    /// Each case has the connections, the numbers of dials and of waiting calls, the call, and its step.
    #[track_caller]
    fn check(sharing: &Sharing, unknown_pods: usize, cases: &[(&str, [usize; 2], Waiter, Selection)]) {
        for &(given, [dialling, waiting], waiter, expected) in cases {
            let pool = PoolState { connections: parse(given).count(), dialling, waiting, unknown_pods };
            assert_eq!(select(parse(given), pool, waiter, sharing), expected, "{given}, {pool:?}, {waiter:?}");
        }
    }

    #[test]
    fn calls_that_share_gather_on_the_first_connection_to_their_pod_that_has_no_bulk() {
        for traffic in [Traffic::Request, Traffic::Tcp { open: 1 }] {
            let cases = [
                ("63 0", [0, 1], NEW, Use(0)),
                ("0p 63", [0, 1], NEW, Use(1)),
                ("1h 9", [0, 1], NEW, Use(1)),
                ("0h 0", [0, 1], NEW, Use(0)),
                ("5o 0", [0, 1], NEW, Use(1)),
                ("100 1h 0s", [0, 1], NEW, Dial),
                ("100", [1, 1], DIALS, Wait),
                // One handshake for a hundred calls, unless it seems lost.
                ("", [1, 100], NEW, Wait),
                ("", [1, 101], NEW, Dial),
                ("", [1, 2], LATE, Dial),
                ("", [4, 99], LATE, Wait),
            ];
            check(&rule(traffic, Grade::Clean), 0, &cases);
        }
    }

    #[test]
    fn a_flow_waits_for_its_pod_and_a_request_does_not() {
        for grade in [Grade::Clean, Grade::Lossy] {
            check(&rule(Traffic::Request, grade), 2, &[("0p", [0, 1], NEW, Use(0))]);
            let cases = [("0p", [1, 1], NEW, Dial), ("0p", [2, 2], NEW, Wait), ("0p", [2, 2], LATE, Use(0))];
            check(&rule(Traffic::Tcp { open: 1 }, grade), 2, &cases);
        }
    }

    #[test]
    fn on_a_lossy_link_only_short_requests_share() {
        let short = [
            ("0h 0", [0, 1], NEW, Use(1)),
            ("0h 1", [0, 1], NEW, Use(0)),
            ("2 1", [2, 1], NEW, Use(1)),
            ("1", [1, 1], DIALS, Use(0)),
            ("11", [0, 1], NEW, Dial),
            ("1h", [0, 1], NEW, Dial),
            ("", [1, 11], NEW, Wait),
        ];
        check(&rule(Traffic::ShortRequest, Grade::Lossy), 0, &short);

        for traffic in [Traffic::Request, Traffic::Tcp { open: 1 }] {
            let cases = [("1", [0, 1], NEW, Dial), ("1", [1, 1], NEW, Wait), ("1", [1, 2], NEW, Dial)];
            check(&rule(traffic, Grade::Lossy), 0, &cases);
        }
    }

    #[test]
    fn a_backlog_of_requests_shares_or_waits_instead_of_starting_more_handshakes() {
        let cases = [
            ("", [3, 99], NEW, Dial),
            ("", [4, 99], NEW, Wait),
            ("", [7, 99], LATE, Dial),
            ("", [8, 99], LATE, Wait),
            ("1h 5 4", [4, 99], NEW, Use(2)),
            ("1h", [4, 99], NEW, Wait),
        ];
        check(&rule(Traffic::Request, Grade::Lossy), 0, &cases);
    }

    #[test]
    fn a_full_pool_grows_only_for_the_limit_of_its_destination_or_beside_shunned_pods() {
        let sharing = Sharing { connections_max: 4, streams_max: 5, ..rule(Traffic::Request, Grade::Lossy) };
        let cases =
            [("4h 3h 4h 4h", [0, 1], NEW, Use(1)), ("5 5 5 5", [0, 1], NEW, Dial), ("0s 0s 0s 1", [0, 1], NEW, Dial)];
        check(&sharing, 0, &cases);
    }

    #[test]
    fn a_spare_connection_is_always_open_or_being_dialled() {
        let [shared, unshared] = [Grade::Clean, Grade::Lossy].map(|grade| rule(Traffic::Request, grade));
        let flows = rule(Traffic::Tcp { open: 1 }, Grade::Lossy);

        for (sharing, given, dialling, seeks_pod, expected) in [
            (unshared, "1", 0, false, true),
            (unshared, "1", 1, false, false),
            (unshared, "1 1", 1, false, true),
            (unshared, "1 0", 0, false, false),
            (unshared, "1 0h 0o 0s", 0, false, true),
            (shared, "5", 0, false, false),
            (shared, "5o", 0, false, true),
            (shared, "5o 5o 5o", 1, false, false),
            (shared, "5", 0, true, true),
            (shared, "5", 1, true, false),
            (flows, "1", 0, false, false),
            (flows, "1", 0, true, true),
        ] {
            let pool = PoolState { connections: parse(given).count(), dialling, ..PoolState::default() };
            assert_eq!(should_dial_ahead(parse(given), pool, seeks_pod, &sharing), expected, "{given}, {dialling}");
        }
    }
}
