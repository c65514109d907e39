//! Connections to other clusters: which one gets the next request, and when to dial another one ahead.

/// One connection to a destination that takes new requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CandidateConnection {
    /// Requests in flight on it.
    pub active_requests: usize,
    /// Whether the connection has forwarded few bytes recently.
    pub lightly_loaded: bool,
    /// Whether the connection is not yet due for renewal.
    pub long_lived: bool,
}

/// How connections to a destination are used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MultiplexingLimits {
    /// Maximum of connections, including those that are being dialled.
    pub max_connections: usize,
    /// Maximum of concurrent dials. Requests that have waited too long may begin as many again.
    pub max_concurrent_dials: usize,
    /// A connection with fewer requests counts as unused.
    pub unused_below: usize,
    /// Short requests that may share a connection, the first request included.
    pub max_short_requests: usize,
    /// How many dials short requests begin while there is no connection.
    pub initial_dials: usize,
    /// Maximum of requests on a connection; `None`: one is shared when no other may be dialled.
    pub max_concurrent_requests: Option<usize>,
}

/// A request that needs a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestTraits {
    /// Whether the request is short, and so may share a connection.
    pub short: bool,
    /// A connection is being dialled for it.
    pub has_own_dial: bool,
    /// Whether the request has waited too long for the connection attempts of other requests, which may fail.
    pub waited_too_long: bool,
}

/// What to do for a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SelectionStep {
    /// Use this connection; `dial_ahead`: another one is dialled meanwhile, for later requests.
    Use {
        /// Index into the list of connections.
        index: usize,
        /// Whether to dial another one.
        dial_ahead: bool,
    },
    /// Dial a connection for it; it takes whichever is ready first.
    Dial,
    /// Wait for whichever connection is ready first.
    Wait,
}

/// The step for one request. An unused connection is taken first, preferably a lightly loaded one, then a long-lived
/// one, so that the others may end. A short request that finds none shares a lightly loaded one; every other dials.
/// Whenever no unused, lightly loaded and long-lived one is left, another is dialled ahead (not while `backing_off`
/// after failed dials), at most one more than half of the existing ones.
pub fn select_connection(
    connections: &[CandidateConnection],
    dialling: usize,
    backing_off: bool,
    request: RequestTraits,
    limits: &MultiplexingLimits,
) -> SelectionStep {
    let unused = connections.iter().enumerate().filter(|(_, it)| it.active_requests < limits.unused_below);
    let unused = unused.min_by_key(|(_, it)| (!it.lightly_loaded, !it.long_lived, it.active_requests));
    let shared = || {
        let shared = connections
            .iter()
            .enumerate()
            .filter(|(_, it)| request.short && it.lightly_loaded && it.active_requests < limits.max_short_requests);
        shared.min_by_key(|(_, it)| it.active_requests)
    };
    let room = connections.len() + dialling < limits.max_connections;
    if let Some((index, _)) = unused.or_else(shared) {
        let ahead = lacks_unused_connection(connections, Some(index), limits)
            && may_dial_ahead(connections, dialling, backing_off, limits);
        return SelectionStep::Use { index, dial_ahead: ahead };
    }
    if request.has_own_dial {
        return SelectionStep::Wait;
    }
    if room && may_dial(dialling, request, limits) {
        let enough =
            if connections.is_empty() { limits.initial_dials } else { limits.initial_dials.max(connections.len()) };
        return if request.short && !request.waited_too_long && dialling >= enough {
            SelectionStep::Wait
        } else {
            SelectionStep::Dial
        };
    }
    share_least_busy(connections, dialling, room, limits)
}

/// The step for one request or flow on a near path, where all of them share connections. `connections` are in the order of
/// their pods' turns, and the first that has room and carries no bulk is taken.
///
/// A flow stays with its pod, so it joins other flows only when each pod has a connection: `missing_pods` is the number of pods
/// without. It is 0 for a request.
pub fn select_shared_connection(
    connections: &[CandidateConnection],
    (dialling, missing_pods): (usize, usize),
    backing_off: bool,
    request: RequestTraits,
    limits: &MultiplexingLimits,
) -> SelectionStep {
    let is_open = |it: &CandidateConnection| {
        it.active_requests == 0 || (it.lightly_loaded && it.active_requests < limits.unused_below)
    };
    let room = connections.len() + dialling < limits.max_connections;
    let is_spreading = missing_pods > 0 && room && !backing_off && !request.waited_too_long;
    let first = connections.iter().enumerate().find(|(_, it)| is_open(it));
    if let Some((index, _)) = first.filter(|(_, it)| !is_spreading || it.active_requests == 0) {
        let has_successor = connections.iter().any(|it| is_open(it) && it.long_lived);
        return SelectionStep::Use { index, dial_ahead: !has_successor && dialling == 0 && room && !backing_off };
    }
    let is_needed = dialling < missing_pods.max(1) || request.waited_too_long;
    match room {
        _ if request.has_own_dial => SelectionStep::Wait,
        true if is_needed && may_dial(dialling, request, limits) => SelectionStep::Dial,
        true if !request.waited_too_long => SelectionStep::Wait,
        _ => share_least_busy(connections, dialling, room, limits),
    }
}

/// The dials of others may be lost, so a request that has waited too long for them gets further ones.
fn may_dial(dialling: usize, request: RequestTraits, limits: &MultiplexingLimits) -> bool {
    dialling < limits.max_concurrent_dials * if request.waited_too_long { 2 } else { 1 }
}

/// The step for a request that may not dial. While there is `room` for more connections, a dial ends sooner than a wait
/// behind bulk.
fn share_least_busy(
    connections: &[CandidateConnection],
    dialling: usize,
    room: bool,
    limits: &MultiplexingLimits,
) -> SelectionStep {
    let may_share = |it: &CandidateConnection| {
        (it.lightly_loaded || !room) && limits.max_concurrent_requests.is_none_or(|most| it.active_requests < most)
    };
    match connections.iter().enumerate().filter(|(_, it)| may_share(it)).min_by_key(|(_, it)| it.active_requests) {
        Some((index, _)) => SelectionStep::Use { index, dial_ahead: false },
        // When all are at the destination's own limit, `max_connections` does not apply.
        None if dialling < limits.max_concurrent_dials => SelectionStep::Dial,
        None => SelectionStep::Wait,
    }
}

/// Whether to dial ahead: no unused, lightly loaded and long-lived connection is left, and no dials have just failed.
pub fn should_dial_ahead(
    connections: &[CandidateConnection],
    dialling: usize,
    backing_off: bool,
    limits: &MultiplexingLimits,
) -> bool {
    lacks_unused_connection(connections, None, limits) && may_dial_ahead(connections, dialling, backing_off, limits)
}

/// Whether no unused, lightly loaded and long-lived one is left after one more request on `taken`.
fn lacks_unused_connection(
    connections: &[CandidateConnection],
    taken: Option<usize>,
    limits: &MultiplexingLimits,
) -> bool {
    let active = |index: usize, it: &CandidateConnection| it.active_requests + usize::from(taken == Some(index));
    !connections
        .iter()
        .enumerate()
        .any(|(index, it)| active(index, it) < limits.unused_below && it.lightly_loaded && it.long_lived)
}

fn may_dial_ahead(
    connections: &[CandidateConnection],
    dialling: usize,
    backing_off: bool,
    limits: &MultiplexingLimits,
) -> bool {
    let room = connections.len() + dialling < limits.max_connections && dialling < limits.max_concurrent_dials;
    !backing_off && room && dialling <= connections.len() / 2
}

/// The parts of a request's head that indicate its duration.
#[derive(Debug, Clone, Copy)]
pub struct ShortRequestHead<'a> {
    /// The HTTP method of the request.
    pub method: &'a str,
    /// `content-length`.
    pub content_length: Option<&'a [u8]>,
    /// `content-type`.
    pub content_type: Option<&'a [u8]>,
    /// `accept`.
    pub accept: Option<&'a [u8]>,
}

/// Whether a request is likely short: it requests no stream, and its body is small enough to be kept for a retry.
pub fn is_short_request(head: &ShortRequestHead<'_>) -> bool {
    let length = head.content_length.map(|text| std::str::from_utf8(text).ok().and_then(|text| text.parse().ok()));
    let small = match length {
        Some(length) => length.is_some_and(|length: usize| length <= crate::request::RETRY_BODY_MAX),
        None => matches!(head.method, "GET" | "HEAD" | "OPTIONS"),
    };
    let streams = |text: &[u8]| text.starts_with(b"application/grpc") || text.starts_with(b"text/event-stream");
    small && !head.content_type.is_some_and(streams) && !head.accept.is_some_and(streams)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOUNDS: MultiplexingLimits = MultiplexingLimits {
        max_connections: 4,
        max_concurrent_dials: 4,
        unused_below: 1,
        max_short_requests: 3,
        initial_dials: 2,
        max_concurrent_requests: None,
    };
    const SHORT: RequestTraits = RequestTraits { short: true, has_own_dial: false, waited_too_long: false };
    const LONG: RequestTraits = RequestTraits { short: false, ..SHORT };
    const WAITS: RequestTraits = RequestTraits { has_own_dial: true, ..SHORT };
    const READY: SelectionStep = SelectionStep::Use { index: 0, dial_ahead: false };
    const LAST: SelectionStep = SelectionStep::Use { index: 0, dial_ahead: true };

    /// `l` lightly loaded, `h` heavily, upper case if due for renewal; then requests in flight.
    fn parse_connections(text: &str) -> Vec<CandidateConnection> {
        let connection = |word: &str| {
            let (kind, active) = word.split_at(1);
            let light = kind.eq_ignore_ascii_case("l");
            CandidateConnection {
                active_requests: active.parse().unwrap(),
                lightly_loaded: light,
                long_lived: kind == kind.to_lowercase(),
            }
        };
        text.split_whitespace().map(connection).collect()
    }

    #[track_caller]
    fn check(given: &str, dialling: usize, request: RequestTraits, expect: SelectionStep) {
        assert_eq!(
            select_connection(&parse_connections(given), dialling, false, request, &BOUNDS),
            expect,
            "{given}, {dialling} dialled, {request:?}"
        );
    }

    #[test]
    fn an_unused_one_is_always_left_or_being_dialled() {
        check("l0", 0, SHORT, LAST);
        check("l0", 1, SHORT, READY);
        check("l0 l0", 0, LONG, READY);
        check("l0 h0", 0, SHORT, LAST);
        check("l0 L0", 0, SHORT, LAST);
        check("l0 l1 l1 l1", 0, SHORT, READY);
        assert_eq!(
            select_connection(&parse_connections("l0"), 0, true, SHORT, &BOUNDS),
            READY,
            "dials have just failed"
        );
    }

    #[test]
    fn lightly_loaded_ones_are_taken_first_and_old_ones_last() {
        check("h0 l0 l0", 0, LONG, SelectionStep::Use { index: 1, dial_ahead: false });
        check("L0 l0", 0, SHORT, SelectionStep::Use { index: 1, dial_ahead: true });
        check("h0 l1", 0, SHORT, LAST);
    }

    #[test]
    fn short_requests_share_and_long_ones_do_not() {
        check("l1", 0, SHORT, LAST);
        check("l2 l1", 2, SHORT, SelectionStep::Use { index: 1, dial_ahead: false });
        check("l1", 0, LONG, SelectionStep::Dial);
        check("l3", 0, SHORT, SelectionStep::Dial);
        check("h1", 0, SHORT, SelectionStep::Dial);
    }

    #[test]
    fn a_burst_at_the_beginning_waits_for_few_dials() {
        check("", 0, SHORT, SelectionStep::Dial);
        check("", 1, SHORT, SelectionStep::Dial);
        check("", 2, SHORT, SelectionStep::Wait);
        check("", 2, LONG, SelectionStep::Dial);
        check("", 2, RequestTraits { waited_too_long: true, ..SHORT }, SelectionStep::Dial);
        check("", 1, WAITS, SelectionStep::Wait);
        check("l1", 1, WAITS, READY);
    }

    #[test]
    fn when_there_is_no_room_the_least_busy_is_shared_within_the_destinations_limit() {
        check("h4 h3 h4 h4", 0, LONG, SelectionStep::Use { index: 1, dial_ahead: false });
        let limited = MultiplexingLimits { max_concurrent_requests: Some(3), ..BOUNDS };
        let step = select_connection(&parse_connections("h3 h3 h3 h3"), 0, false, LONG, &limited);
        assert_eq!(step, SelectionStep::Dial, "rather one more than the destination takes");
    }

    #[test]
    fn a_backlog_shares_or_waits_instead_of_starting_more_handshakes() {
        let limits = MultiplexingLimits { max_connections: 64, ..BOUNDS };
        let step =
            |given, dialling, request| select_connection(&parse_connections(given), dialling, false, request, &limits);
        let late = RequestTraits { waited_too_long: true, ..LONG };
        assert_eq!([3, 4].map(|dialling| step("", dialling, LONG)), [SelectionStep::Dial, SelectionStep::Wait]);
        assert_eq!([7, 8].map(|dialling| step("", dialling, late)), [SelectionStep::Dial, SelectionStep::Wait]);
        assert_eq!(step("h1 l5 l4", 4, LONG), SelectionStep::Use { index: 2, dial_ahead: false });
        assert_eq!(step("h1", 4, SHORT), SelectionStep::Wait, "not behind a download");
        assert_eq!(step(&"l1 ".repeat(20), 4, SHORT), READY, "nor are more dialled ahead");
    }

    #[test]
    fn on_a_near_path_all_share_the_first_connection_without_bulk() {
        use SelectionStep::{Dial, Use, Wait};
        let limits = MultiplexingLimits { unused_below: 100, ..BOUNDS };
        let late = RequestTraits { waited_too_long: true, ..LONG };
        for (given, dialling, missing_pods, request, expected) in [
            ("l63 l0", 0, 0, LONG, READY),
            ("h1 l9", 0, 0, SHORT, Use { index: 1, dial_ahead: false }),
            ("h0", 0, 0, SHORT, READY),
            ("L5", 0, 0, SHORT, LAST),
            ("L5", 1, 0, SHORT, READY),
            // One handshake at a time, unless it seems lost.
            ("", 0, 0, LONG, Dial),
            ("", 1, 0, LONG, Wait),
            ("", 1, 0, late, Dial),
            ("l100 h1", 0, 0, SHORT, Dial),
            ("l100", 1, 0, WAITS, Wait),
            ("h4 h3 h4 h4", 0, 0, SHORT, Use { index: 1, dial_ahead: false }),
            // Flows reach every pod first.
            ("l1", 1, 2, LONG, Dial),
            ("l1", 2, 2, LONG, Wait),
            ("l1", 2, 2, late, READY),
            ("l0", 0, 2, LONG, READY),
        ] {
            let step =
                select_shared_connection(&parse_connections(given), (dialling, missing_pods), false, request, &limits);
            assert_eq!(step, expected, "{given}, {dialling} dialled, {missing_pods} missing, {request:?}");
        }
    }

    #[test]
    fn a_short_request_has_a_small_body_and_requests_no_stream() {
        let head = ShortRequestHead { method: "GET", content_length: None, content_type: None, accept: None };
        let post = ShortRequestHead { method: "POST", content_length: Some(b"65536"), ..head };
        let cases = [
            ("a GET", head, true),
            ("a POST of unknown length", ShortRequestHead { method: "POST", ..head }, false),
            ("a small POST", post, true),
            ("a large POST", ShortRequestHead { content_length: Some(b"65537"), ..post }, false),
            ("no number", ShortRequestHead { content_length: Some(b"many"), ..post }, false),
            ("gRPC", ShortRequestHead { content_type: Some(b"application/grpc+proto"), ..post }, false),
            ("an event stream", ShortRequestHead { accept: Some(b"text/event-stream"), ..head }, false),
        ];
        for (name, head, expected) in cases {
            assert_eq!(is_short_request(&head), expected, "{name}");
        }
    }
}
