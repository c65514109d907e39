//! Test controls of the echo server: injected failures and request statistics.
//!
//! `/control` is requested at the application's own address, without any sidecar:
//! * `/control/seen` – how many requests were served and what the last one looked like;
//! * `/control/metrics` – that number in the text format of Prometheus;
//! * `/control/fail/<n>/<status>` – the next *n* requests return *status* (`/control/fail/0/0`: no more);
//! * `/control/slow/<milliseconds>` – requests are served one at a time, and each takes so long (0: as before).
//!
//! Headers of a request override its response: `x-echo-status: <status>`, `x-echo-delay: <milliseconds>` and
//! `x-echo-header: <name>=<value>`, which is added to the response.
//!
//! gRPC calls are counted, fail and wait in the same way; an HTTP status is mapped to the gRPC status of the same
//! meaning (503: UNAVAILABLE, 504: DEADLINE_EXCEEDED, …).

use std::time::{Duration, Instant};

use fleet::echo::{EchoAnswer, RequestStats, Whoami};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use parking_lot::Mutex;

/// The state of one echo server, shared by its ports.
#[derive(Debug, Default)]
pub(super) struct State {
    /// The serving pod.
    pub(super) whoami: Whoami,
    control: Mutex<ControlState>,
}

#[derive(Debug, Default)]
struct ControlState {
    stats: RequestStats,
    failures: Option<InjectedFailures>,
    /// How long each request takes, and when the last one will be done.
    slowness: Option<(Duration, Instant)>,
}

#[derive(Debug, Clone, Copy)]
struct InjectedFailures {
    left: u64,
    status: StatusCode,
}

impl State {
    pub(super) fn new(whoami: Whoami) -> Self {
        Self { whoami, control: Mutex::default() }
    }

    /// Counts a request; returns the status of an injected failure, if there is one.
    pub(super) fn count(&self, answer: &EchoAnswer) -> Option<StatusCode> {
        let mut memory = self.control.lock();
        memory.stats.requests += 1;
        memory.stats.last = Some(answer.clone());
        let failing = memory.failures.as_mut().filter(|failing| failing.left > 0)?;
        failing.left -= 1;
        Some(failing.status)
    }

    /// `false`: the number is invalid.
    pub(super) fn slow_down(&self, milliseconds: &str) -> bool {
        let Ok(milliseconds) = milliseconds.parse::<u16>() else { return false };
        let slowness = (Duration::from_millis(milliseconds.into()), Instant::now());
        self.control.lock().slowness = Some(slowness);
        true
    }

    /// Puts a request into the queue of a slow server, and returns how long it takes.
    pub(super) fn queue(&self) -> Duration {
        let mut memory = self.control.lock();
        let Some((work, done_at)) = &mut memory.slowness else { return Duration::ZERO };
        let now = Instant::now();
        *done_at = now.max(*done_at) + *work;
        *done_at - now
    }

    /// Statistics of the requests so far.
    pub(super) fn request_stats(&self) -> RequestStats {
        self.control.lock().stats.clone()
    }

    /// Makes the next requests fail. `false`: the count or the status is invalid.
    pub(super) fn inject_failures(&self, count: &str, status: &str) -> bool {
        let Ok(left) = count.parse() else { return false };
        let status = if left == 0 { Some(StatusCode::OK) } else { parse_status(status) };
        let Some(status) = status else { return false };
        self.control.lock().failures = Some(InjectedFailures { left, status });
        true
    }
}

/// A final status.
pub(super) fn parse_status(text: &str) -> Option<StatusCode> {
    let code = text.parse().ok().filter(|code| *code >= 200)?;
    StatusCode::from_u16(code).ok()
}

/// The response overrides in a request's headers.
#[derive(Debug, Default)]
pub(super) struct ResponseOverrides {
    pub(super) status: Option<StatusCode>,
    pub(super) delay: Duration,
    pub(super) headers: Vec<(HeaderName, HeaderValue)>,
}

impl ResponseOverrides {
    pub(super) fn from_headers(headers: &HeaderMap) -> Self {
        let text = |name| headers.get(name).and_then(|value| str::from_utf8(value.as_bytes()).ok());
        let header = |value: &HeaderValue| {
            let (name, value) = str::from_utf8(value.as_bytes()).ok()?.split_once('=')?;
            Some((name.parse().ok()?, value.parse().ok()?))
        };
        Self {
            status: text("x-echo-status").and_then(parse_status),
            delay: Duration::from_millis(text("x-echo-delay").and_then(|millis| millis.parse().ok()).unwrap_or(0)),
            headers: headers.get_all("x-echo-header").iter().filter_map(header).collect(),
        }
    }
}
