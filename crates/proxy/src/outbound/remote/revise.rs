//! Applies changed DestinationRules to the inner connections of destinations that get no further call.

use std::sync::atomic::Ordering;

use mesh::request::traffic_policy;

use crate::http2::Pings;
use crate::outbound::Engine;
use crate::transport::pool::Upkeep;

impl Engine {
    pub(in crate::outbound) fn revise_remote_pools(&self) {
        let view = self.view();
        if self.revision_of_pools.swap(view.revision, Ordering::Relaxed) == view.revision {
            return;
        }

        self.remote.revise(|key, subset, _| {
            let limits = &traffic_policy(&view, &key.service, subset, key.port)?.pool;
            Some(Upkeep::REMOTE_REQUESTS.within(limits, Pings::of_remote_requests(limits)))
        });
        self.remote_flows.pool.revise(|key, subset, mut upkeep| {
            let limits = &traffic_policy(&view, &key.service, subset, key.port)?.pool;
            upkeep.pings = Some(Pings::of_remote_flows(limits).unwrap_or(Pings::ACROSS_CLUSTERS));
            Some(upkeep)
        });
    }
}
