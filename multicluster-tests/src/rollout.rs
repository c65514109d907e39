//! Restarts gateways as a rolling update does.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

use std::time::Duration;

use fleet::plan::{at, port};

use crate::application::TEST_TIMEOUT;
use crate::{Scenario, step};

impl Scenario {
    /// Stops gateways together, and returns how long they drained. Each must have exited because it was empty.
    pub async fn drain_gateways(&self, gateways: &[&str]) -> Duration {
        let took = self.fleet.terminate(gateways).await.unwrap();
        step(&format!("{gateways:?} drained in {took:.2?}"));
        for gateway in gateways {
            let log = std::fs::read_to_string(self.fleet.layout.log(gateway)).unwrap();
            let stopped = log.lines().rfind(|line| line.contains("gateway stopped")).unwrap();
            assert!(stopped.contains("true"), "{gateway} still had flows: {stopped}");
        }
        took
    }

    /// Restarts the gateways of `east` and `west` one at a time, and returns the longest drain.
    pub async fn roll_gateways(&self) -> Duration {
        let mut longest = Duration::ZERO;
        for gateway in
            self.fleet.gateway_names().iter().filter(|name| name.starts_with("east/") || name.starts_with("west/"))
        {
            longest = longest.max(self.drain_gateways(&[gateway]).await);
            self.fleet.start_again(&[gateway]).await.unwrap();
        }
        longest
    }

    /// The moves with an outcome that the sidecar of `east/web` has counted.
    pub async fn moves(&self, outcome: &str) -> u64 {
        let admin = at(self.fleet.pod("east/web").unwrap().1.ip, port::ADMIN);
        let (_, page) = fleet::http::get(admin, "/metrics", TEST_TIMEOUT).await.unwrap();
        let series = format!("isthmus_connection_moves_total{{outcome=\"{outcome}\"}} ");
        String::from_utf8_lossy(&page).lines().find_map(|line| line.strip_prefix(&series)?.parse().ok()).unwrap_or(0)
    }
}
