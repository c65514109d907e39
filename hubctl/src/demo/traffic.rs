//! The traffic that `hubctl demo --console` shows.

use std::time::Duration;

use anyhow::Result;
use fleet::Fleet;
use futures_util::future::join_all;
use probe::call::{Call, CallProtocol};
use tokio::time::MissedTickBehavior;

/// Client, protocol, URL, and milliseconds between calls. `/status/500` makes the echo server fail.
const CALLS: [(&str, CallProtocol, &str, u64); 8] = [
    ("east/web", CallProtocol::Http1, "reviews.default.svc.clusterset.local:9080/reviews/42", 50),
    ("east/web", CallProtocol::Http1, "reviews.default.svc.clusterset.local:9080/status/500", 2000),
    ("east/web", CallProtocol::Grpc, "reviews.default.svc.clusterset.local:9090/", 250),
    ("east/web", CallProtocol::Tcp, "reviews.default.svc.clusterset.local:9100/", 1000),
    ("east/web", CallProtocol::Http1, "ratings.default.svc.clusterset.local:9080/ratings/top", 200),
    ("west/reviews-v1", CallProtocol::Http1, "ratings.default.svc.clusterset.local:9080/ratings/42", 100),
    ("west/reviews-v2", CallProtocol::Http1, "ratings.default.svc.clusterset.local:9080/ratings/42", 200),
    ("west/ratings", CallProtocol::Http1, "secrets.default.svc.cluster.local:9080/keys", 1000),
];

/// Sends until the process is stopped.
pub(super) async fn run(fleet: &Fleet) -> Result<u8> {
    let mut loops = Vec::new();
    for (client, protocol, url, period) in CALLS {
        let call = Call::get(fleet.meshed_pod(client)?.1.proxy(), &format!("http://{url}"))?;
        loops.push(repeat(Call { protocol, ..call }, Duration::from_millis(period)));
    }
    join_all(loops).await;
    Ok(0)
}

async fn repeat(call: Call, period: Duration) {
    let mut ticks = tokio::time::interval(period);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        ticks.tick().await;
        // The user may kill parts of the fleet, and the console shows the failures.
        let _ = Box::pin(call.send()).await;
    }
}
