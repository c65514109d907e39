//! The gateways that are leaving, as one local gateway has reported them.

use std::collections::BTreeMap;
use std::time::Duration;

use api::tunnel::Departure;
use mesh::transport::time_until_parking;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

/// Stands for all tunnels of the local gateway.
const ALL: u64 = 0;
/// Reports are kept because one can overtake the reply to a flow. Beyond this number, the oldest are dropped.
const REPORTS_MAX: usize = 1024;

#[derive(Clone, Copy)]
struct Report {
    received_at: Instant,
    /// When connections that have found no other gateway must park.
    park_at: Option<Instant>,
}

/// Reports by the number of their tunnel; clones share them.
#[derive(Clone, Default)]
pub(super) struct Departures(watch::Sender<BTreeMap<u64, Report>>);

impl Departures {
    pub(super) fn add(&self, departure: Departure, now: Instant) {
        let park_at =
            departure.time_left_ms.and_then(|ms| now.checked_add(time_until_parking(Duration::from_millis(ms))));
        self.0.send_modify(|reports| {
            if reports.len() >= REPORTS_MAX
                && let Some((&oldest, _)) = reports.iter().min_by_key(|(_, report)| report.received_at)
            {
                reports.remove(&oldest);
            }
            reports.insert(departure.tunnel, Report { received_at: now, park_at });
        });
    }

    /// Resolves when the flows on a tunnel should move.
    pub(super) async fn announced(&self, tunnel: u64) {
        // The sender lives as long as `self`.
        let _ =
            self.0.subscribe().wait_for(|reports| reports.contains_key(&ALL) || reports.contains_key(&tunnel)).await;
    }

    /// Resolves when the first of the two gateways of a tunnel is about to exit.
    pub(super) async fn imminent(&self, tunnel: u64) {
        let mut reports = self.0.subscribe();
        loop {
            let park_at = [ALL, tunnel].iter().filter_map(|key| reports.borrow().get(key)?.park_at).min();
            tokio::select! {
                () = sleep_until(park_at.unwrap_or_else(Instant::now)), if park_at.is_some() => return,
                _ = reports.changed() => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::timeout;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_flow_follows_its_own_tunnel_and_the_earlier_deadline() {
        let departures = Departures::default();
        let add = |tunnel, time_left_ms| departures.add(Departure { tunnel, time_left_ms }, Instant::now());
        let hour = Duration::from_secs(3600);
        add(1, None);
        timeout(hour, departures.announced(1)).await.unwrap();
        timeout(hour, departures.announced(2)).await.unwrap_err();
        timeout(hour, departures.imminent(1)).await.unwrap_err();
        let began = Instant::now();
        add(1, Some(60_000));
        tokio::join!(departures.imminent(1), async { add(ALL, Some(20_000)) });
        assert_eq!(began.elapsed().as_secs(), 15);
        timeout(hour, departures.announced(2)).await.unwrap();
    }
}
