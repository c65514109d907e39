//! The time of one request, in round trips of the link.

use std::time::Duration;

use multicluster_tests::Scenario;

use super::{Carrier, Link};
use crate::report::{Spread, Table};
use crate::setup::FAR;
use crate::{envoy, load, plot};

/// The label and the size in bytes of each body. The servers have a file of each size, whose name is that number.
pub(crate) const SIZES: [(&str, u64); 4] =
    [("1 KiB", 1 << 10), ("100 KiB", 100 << 10), ("1 MB", 1_000_000), ("10 MB", 10_000_000)];
/// The size that is also measured after a pause.
const PAUSED: (&str, u64) = SIZES[2];
/// Number of requests of each size that warm up the connections, and are not measured.
const WARM_UP: usize = 3;
/// Number of measured requests of each size.
const SAMPLES: usize = 5;
/// Idle time before a transfer that is measured after a pause. It is longer than a retransmission timeout, after which
/// Linux returns a TCP connection to slow start.
const PAUSE: Duration = Duration::from_secs(3);
const PAUSES: usize = 3;
const RATIO: &str = "Isthmus ÷ the better Envoy";

#[derive(Clone, Copy)]
enum Direction {
    Response,
    Upload,
}

/// The transfer times of all rounds. A table cell holds every request of its case, so its minimum and maximum are the
/// times of single requests.
pub(super) struct Transfers {
    round_trips: Table,
}

impl Transfers {
    pub(super) fn new() -> Self {
        Self { round_trips: Table::detail("round trips") }
    }

    pub(super) async fn measure(&mut self, scenario: &Scenario, link: &Link, carriers: &[Carrier]) {
        let mut add = |what: &str, carrier: &Carrier, seconds: &[f64]| {
            for took in seconds {
                self.round_trips.add(&format!("{link}: {what}"), carrier.name, took / link.round_trip.as_secs_f64());
            }
        };

        for direction in [Direction::Response, Direction::Upload] {
            // Skip the largest size on a lossy link, where one transfer over CUBIC would take up to half a minute.
            for (size, bytes) in SIZES.into_iter().filter(|(_, bytes)| link.loss_percent == 0.0 || *bytes <= PAUSED.1) {
                for carrier in carriers {
                    let took = transfer(scenario, carrier, direction, bytes, WARM_UP + SAMPLES).await;
                    add(&direction.describe(size), carrier, &took[WARM_UP..]);
                }
            }

            for _ in 0..PAUSES {
                tokio::time::sleep(PAUSE).await;
                for carrier in carriers {
                    let took = transfer(scenario, carrier, direction, PAUSED.1, 1).await;
                    add(&format!("{} after a pause", direction.describe(PAUSED.0)), carrier, &took);
                }
            }
        }

        for carrier in carriers {
            add("new TCP connection", carrier, &new_connections(scenario, carrier).await[1..]);
        }
    }

    /// Returns a table with the ratios of the medians for each link, and the table of all measurements.
    pub(super) fn tables(self) -> [Table; 2] {
        let mut ratios = Table::new(&format!("median time, {RATIO}"));
        for case in self.round_trips.cases() {
            if let ([Some(ours), Some(theirs)], Some((link, what))) = (self.pair(case), case.split_once(": ")) {
                ratios.add(what, link, ours.median / theirs.median);
            }
        }
        [ratios, self.round_trips]
    }

    pub(super) fn svg(&self) -> String {
        let repeated = Direction::Response.describe(PAUSED.0);
        let links = self.round_trips.cases().filter_map(|case| case.strip_suffix(&repeated)?.strip_suffix(": "));
        // Leave out the link of 2 ms, where the link's rate determines the time rather than its round trip.
        let links = Vec::from_iter(links.filter(|link| !link.starts_with("2 ms")));

        let titles = [repeated.clone(), format!("{repeated} after a pause")];
        let bars = |what: &str| links.iter().map(|link| self.pair(&format!("{link}: {what}"))).collect();
        let headings = titles.each_ref().map(|what| format!("round trips: {what}"));
        plot::bars(&links, &[(&headings[0], bars(&titles[0])), (&headings[1], bars(&titles[1]))])
    }

    /// Returns the results of a case for Isthmus, and for the Envoy with the lower median.
    fn pair(&self, case: &str) -> [Option<Spread>; 2] {
        let envoys = super::ENVOY_WAYS.iter().filter_map(|way| self.round_trips.spread(case, way.name));
        [self.round_trips.spread(case, "Isthmus"), envoys.min_by(|one, other| one.median.total_cmp(&other.median))]
    }
}

impl Direction {
    fn describe(self, size: &str) -> String {
        match self {
            Self::Response => format!("{size} response"),
            Self::Upload => format!("{size} upload"),
        }
    }
}

/// Measures one small request of each carrier after all carriers have been idle for `seconds`, and adds it to `table`.
pub(super) async fn after_idling(
    scenario: &Scenario,
    link: &Link,
    carriers: &[Carrier],
    seconds: u64,
    table: &mut Table,
) {
    let small = SIZES[0].1;
    for carrier in carriers {
        transfer(scenario, carrier, Direction::Response, small, WARM_UP).await;
    }

    tokio::time::sleep(Duration::from_secs(seconds)).await;
    for carrier in carriers {
        let took = transfer(scenario, carrier, Direction::Response, small, 1).await[0];
        table.add(&format!("{link}, after {seconds} idle seconds"), carrier.name, took / link.round_trip.as_secs_f64());
    }
}

/// Sends `count` requests in a row on one client connection, and returns the seconds that each took.
async fn transfer(scenario: &Scenario, carrier: &Carrier, direction: Direction, bytes: u64, count: usize) -> Vec<f64> {
    match direction {
        Direction::Response => {
            time(scenario, carrier.from, &[], &format!("{}/size/{bytes}", carrier.authority), count).await
        }
        Direction::Upload => {
            let file = scenario.test_file("upload");
            std::fs::File::create(&file).and_then(|file| file.set_len(bytes)).expect("a file");
            let options = ["-H", "expect:", "--data-binary", &format!("@{}", file.display())];
            time(scenario, carrier.from, &options, &format!("{}/upload", carrier.authority), count).await
        }
    }
}

/// Sends one small request on each of several new connections, and returns the seconds that each took. The proxies
/// treat the port as plain TCP.
async fn new_connections(scenario: &Scenario, carrier: &Carrier) -> Vec<f64> {
    let authority = match carrier.authority.as_str() {
        FAR => FAR.replace(":9080", ":9000"),
        _ => format!("127.0.0.1:{}", envoy::TCP_OVER_HTTP2.far_port()),
    };
    time(scenario, carrier.from, &["-H", "connection: close"], &format!("{authority}/"), 1 + SAMPLES).await
}

/// Runs curl, and returns the seconds from the start of each request to the end of its response. The time to connect to
/// the client's own proxy does not count.
async fn time(scenario: &Scenario, from: &str, options: &[&str], target: &str, count: usize) -> Vec<f64> {
    let url = format!("http://{target}");
    let curl = ["curl", "-sS", "--max-time", "120", "-w", "%{stderr}%{time_connect} %{time_total} %{http_code}\\n"];
    let output = load::exec(scenario, from, &[&curl, options, &["-o", "/dev/null", &url].repeat(count)].concat()).await;

    let took = |line| match load::numbers(line, "")[..] {
        [connected, ended, 200.0] => ended - connected,
        _ => panic!("{url}: {output}"),
    };
    output.lines().map(took).collect()
}
