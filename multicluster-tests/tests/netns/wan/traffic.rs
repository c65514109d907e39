//! Mixed traffic from inside `east/web` to `west/reviews`, as an application sends it: without any proxy setting.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::call::parse_url;
use fleet::load::RequestRecord;
use multicluster_tests::{BaselineLoad, LOCAL_SERVICE, LongFlow, NamespaceRuntime, REVIEWS, Scenario};
use playground::load::{Load, RunningLoad, Via};
use tokio::time::{Instant, sleep};

/// Requests per second.
const RATE: u32 = 50;
/// After this long a request has failed.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval between polls.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// What runs in addition to the small requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BackgroundTraffic {
    /// Two TCP flows, a gRPC stream, and an endless download.
    FlowsAndBulk,
    /// A download only.
    Bulk,
    Nothing,
}

/// Running traffic.
pub(crate) struct Traffic<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) flows: Vec<LongFlow>,
    /// Where all of it runs.
    runtime: NamespaceRuntime,
    /// The service, for HTTP.
    address: SocketAddr,
    requests: RunningLoad,
    baseline: BaselineLoad,
    started: Instant,
}

impl<'a> Traffic<'a> {
    /// Starts everything and waits until all flows have received data.
    pub(crate) async fn start(scenario: &'a Scenario, background: BackgroundTraffic) -> Self {
        let runtime = NamespaceRuntime::of(&scenario.fleet, "east/web-1");
        let address = scenario.resolve("east/web", REVIEWS, 9080).await;
        let on = runtime.handle();
        let to = |port| SocketAddr::new(address.ip(), port);
        let mut flows = Vec::new();
        if background == BackgroundTraffic::FlowsAndBulk {
            flows.push(LongFlow::tcp(on, to(9000)));
            flows.push(LongFlow::lockstep(on, to(9000)));
            flows.push(LongFlow::grpc(on, to(9090), REVIEWS));
        }
        if matches!(background, BackgroundTraffic::Bulk | BackgroundTraffic::FlowsAndBulk) {
            flows.push(LongFlow::bulk(on, address, REVIEWS));
        }
        let url = parse_url(&format!("http://{REVIEWS}:9080/small")).expect("a URL");
        let load = Load { via: Via::Proxy(address), url, rate: RATE, duration: None, timeout: REQUEST_TIMEOUT };
        let near = scenario.resolve("east/web", LOCAL_SERVICE, 9080).await;
        let (requests, baseline) = {
            let _on = on.enter();
            (load.start(), BaselineLoad::start(near, LOCAL_SERVICE))
        };
        let traffic = Self { scenario, flows, runtime, address, requests, baseline, started: Instant::now() };
        traffic.level("every flow has received data", REQUEST_TIMEOUT * 4, |flow| flow.arrivals() >= 2).await;
        traffic
    }

    /// Begins one more endless download.
    pub(crate) fn download(&mut self) {
        self.flows.push(LongFlow::bulk(self.runtime.handle(), self.address, REVIEWS));
    }

    /// Waits until something holds for every flow; a flow that ended fails the test.
    pub(crate) async fn level(&self, what: &str, within: Duration, holds: impl Fn(&LongFlow) -> bool) {
        let deadline = Instant::now() + within;
        loop {
            self.assert_alive();
            let waiting: Vec<_> = self.flows.iter().filter(|flow| !holds(flow)).map(|flow| flow.name).collect();
            if waiting.is_empty() {
                return;
            }
            assert!(Instant::now() < deadline, "not within {within:?}: {what}: {waiting:?}\n{}", self.scenario.logs());
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Fails the test if a flow has ended.
    pub(crate) fn assert_alive(&self) {
        for flow in &self.flows {
            if let Some(why) = flow.ended() {
                panic!(
                    "{} ended {:?} after the start: {why}\n{}",
                    flow.name,
                    self.started.elapsed(),
                    self.scenario.logs()
                );
            }
        }
    }

    /// Changes the WAN between east and west.
    pub(crate) fn wan(&self, words: &str) {
        wan(self.scenario, words);
    }

    /// A moment on the clock of the records.
    pub(crate) fn due(&self, moment: Instant) -> Duration {
        // Both clocks began within microseconds of each other.
        moment.duration_since(self.started)
    }

    /// Ends the requests and returns their records, and the delay that the machine alone may cause.
    pub(crate) async fn judged(self) -> (Vec<RequestRecord>, Duration) {
        (self.requests.stop().await, self.baseline.stop().await)
    }

    /// Ends the requests and returns their records.
    pub(crate) async fn finish(self) -> Vec<RequestRecord> {
        self.requests.stop().await
    }
}

/// Changes the WAN between east and west.
pub(crate) fn wan(scenario: &Scenario, words: &str) {
    let changed = scenario.fleet.set_wan("east", "west", words.split_whitespace());
    changed.unwrap_or_else(|error| panic!("{words}: {error:#}"));
}
