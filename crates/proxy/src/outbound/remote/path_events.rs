//! Applies the events of the local gateways to connections, pools and targets.

use std::sync::{Arc, Weak};

use super::paths::Paths;
use crate::outbound::TargetKey;
use crate::transport::health::HealthTable;
use crate::transport::pool::Pool;
use crate::transport::pool::dial::RemoteKey;
use crate::transport::pool::gateways::OnPathEvent;
use crate::transport::pool::peer::PeerConnection;

/// Notifies the connections on a path that went down; when a path is usable again, the backoff of its cluster ends.
/// Connections to a pod that is no longer ready leave their pools, and UDP flows to it end.
pub(crate) fn on_path_event(
    paths: Paths,
    health: HealthTable<TargetKey>,
    pools: [Weak<Pool<RemoteKey, PeerConnection>>; 2],
) -> OnPathEvent {
    Arc::new(move |gateway, event| {
        if let Some(pod) = &event.withdrawn {
            let is_its_service = |RemoteKey { cluster, service, .. }: &RemoteKey| {
                (cluster.as_str(), service.namespace().as_str(), service.name())
                    == (pod.cluster.as_str(), pod.namespace.as_str(), pod.service.as_str())
            };
            for pool in pools.iter().filter_map(Weak::upgrade) {
                pool.evict(is_its_service, |connection| connection.endpoint == pod.name);
            }
            paths.mark_unready(&[&pod.cluster, &pod.namespace, &pod.service, &pod.name].map(String::clone));
        } else if event.usable && event.in_doubt {
            paths.mark_up(gateway, &event.path);
        } else if event.usable {
            paths.mark_up(gateway, &event.path);
            health.retry_now(|key| key.cluster().is_some_and(|cluster| cluster.as_str() == event.cluster));
        } else {
            paths.mark_down(gateway, &event.path);
        }
    })
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use api::tunnel::PathEvent;
    use mesh::model::{ClusterName, GroupKey, Labels};

    use super::*;

    fn reviews_in(cluster: &str) -> TargetKey {
        TargetKey::Remote(RemoteKey {
            cluster: ClusterName::new(cluster).unwrap(),
            service: "default/reviews".parse().unwrap(),
            port: 80,
            udp: false,
            group: Arc::new(GroupKey {
                service_account: "reviews".to_owned(),
                labels: Labels::default(),
                ..GroupKey::default()
            }),
            pod: None,
            unmeshed: false,
        })
    }

    #[tokio::test]
    async fn a_path_that_goes_down_ends_its_connections_and_one_that_comes_back_lets_its_cluster_be_tried() {
        let paths = Paths::default();
        let health = HealthTable::default();
        let on_event = on_path_event(paths.clone(), health.clone(), Default::default());
        let event =
            |usable| PathEvent { path: "to-west".into(), cluster: "west".into(), usable, ..PathEvent::default() };
        let requested_at = Instant::now();
        let token_through = |gateway| paths.down_token(gateway, "to-west", requested_at);
        let affected = token_through("gateway-1");
        let unaffected = token_through("gateway-2");
        let west = reviews_in("west");
        let north = reviews_in("north");
        health.record_unreachable(&west);
        health.record_unreachable(&north);
        on_event("gateway-1", &event(false));
        assert!(affected.is_cancelled() && !unaffected.is_cancelled());
        assert!(health.condition(&west).obstacle().is_some());
        assert!(token_through("gateway-1").is_cancelled(), "its response came after the loss");
        let after = Instant::now() + Duration::from_nanos(1);
        assert!(!paths.down_token("gateway-1", "to-west", after).is_cancelled(), "requested after the loss");
        on_event("gateway-1", &event(true));
        assert!(health.condition(&west).obstacle().is_none() && health.condition(&north).obstacle().is_some());
        assert!(!token_through("gateway-1").is_cancelled(), "it is back");
    }
}
