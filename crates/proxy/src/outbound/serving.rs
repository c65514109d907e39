//! The health check with which a gateway sends its visitors to other clusters in an evacuation.

use std::time::Duration;

use futures_util::future::join_all;
use mesh::request::Visitors;

use super::Outbound;
use crate::directory::Lookup;

/// How long a check waits for Services that the gateway has not used yet. Load balancers allow a check about a second.
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(250);

impl Outbound {
    /// Whether load balancers should send visitors to other clusters. Returns false if the agent does not report in
    /// time which clusters export a backend, because this gateway can still serve the visitors.
    pub async fn turns_visitors_away(&self) -> bool {
        let engine = &self.0;
        let view = self.0.view();
        if view.evacuation().is_none() {
            return false;
        }

        let gateways = &engine.remote_dialer.gateways;
        gateways.follow_reports(&view);

        let directory = &*engine.config.directory;
        let backends = engine.backends.of(&view, directory);
        let lookups = join_all(backends.missing.iter().map(|service| directory.demand(service)));
        let lookups = tokio::time::timeout(LOOKUP_TIMEOUT, lookups).await;
        if !lookups.is_ok_and(|all| all.iter().all(|it| *it == Lookup::Answered)) {
            return false;
        }

        let view = engine.view();
        let visitors = engine.backends.of(&view, directory).known.visitors(&view, |it| gateways.has_path(it));
        !matches!(visitors, Visitors::Stay(_))
    }
}
