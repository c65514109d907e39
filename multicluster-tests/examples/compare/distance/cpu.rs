//! The CPU that the proxies need over a link of 10 ms.

use crate::arguments::Arguments;
use crate::fast_link::{self, Traffic};
use crate::load::Client;
use crate::open_loop::{self, Schedule};
use crate::report::Table;
use crate::requests::{self, Requests};
use crate::rounds::shuffled;
use crate::setup::{EnvoySetup, FAR, OUR_CLIENT, OUR_WAN_PATH};
use crate::{envoy, usage};

const TRAFFIC: [Traffic; 3] = [
    ("HTTP/1.1 at 10 ms", Client::Http1, 9080, &[envoy::HTTP1, envoy::HTTP1_OVER_HTTP2]),
    ("gRPC at 10 ms", Client::Grpc, 9082, &[envoy::GRPC]),
    ("new TCP connections at 10 ms", Client::Reconnecting, 9000, &[envoy::TCP, envoy::TCP_OVER_HTTP2]),
];
/// The load of a quiet caller: one request a second.
const QUIET: Schedule = Schedule { connections: 1, per_second: 1, seconds: 45 };
/// The requests that precede [`QUIET`], so that the caller has found all pods before the measurement.
const FINDING_PODS: Schedule = Schedule { connections: 1, per_second: 10, seconds: 4 };

/// The results of all rounds.
pub(super) struct Cpu {
    requests: Requests,
    quiet: Table,
}

impl Cpu {
    pub(super) fn new() -> Self {
        Self { requests: Requests::new(), quiet: Table::new("one request a second") }
    }

    /// Measures one round of every case, with as many requests as the path can carry.
    pub(super) async fn saturate(&mut self, setup: &EnvoySetup<'_>, arguments: &Arguments, round: u32) {
        let cases = shuffled(fast_link::cases(setup, &TRAFFIC), round);
        let all = arguments.without_filter();

        // Warm up without measuring, so that opening the first connections does not count as a cost of the requests.
        Requests::new().saturate(setup, &cases, &all.lasting(1), false).await;
        self.requests.saturate(setup, &cases, &all, arguments.profile && round == 1).await;
    }

    /// Measures the CPU that a request costs at one request a second. The servers' sidecars are left out, because
    /// sixteen of them use more CPU while idle than for these requests.
    pub(super) async fn call_quietly(&mut self, setup: &EnvoySetup<'_>) {
        let proxies = setup.ours(&OUR_WAN_PATH[..3]);
        for (pods, authority) in [("1 pod", FAR.to_owned()), ("16 pods", FAR.replace("far.", "wide."))] {
            let call = |schedule| open_loop::run(setup.scenario, (OUR_CLIENT, &authority), schedule);
            call(FINDING_PODS).await;

            let (run, used) = usage::during(&proxies, call(QUIET)).await;
            assert!(run.failed == 0.0, "{} requests to {authority} failed", run.failed);
            let milliseconds = requests::cpu_seconds(&used) * 1e3 / run.requests();
            self.quiet.add("CPU of the caller's sidecar and both gateways, ms a request", pods, milliseconds);
        }
    }

    pub(super) fn tables(self) -> impl Iterator<Item = Table> {
        let ratios = self.requests.ratios(&TRAFFIC.map(|(name, ..)| name));
        [ratios, self.quiet].into_iter().chain(self.requests.tables())
    }
}
