//! Whether a pod waits for its load balancer, and so holds up a rollout on purpose (docs/operations/rollouts.md). Pure.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::Timestamp;
use mesh::transport::TAKEOVER_WAIT_MAX;

/// The path with which a gateway's readiness probe waits for other clusters.
pub(crate) const REACHABLE_PATH: &str = "/readyz?reachable";
/// Extra waiting time that covers a gateway's start, and the probes that end the wait.
const MARGIN: Duration = Duration::from_secs(15);

/// Returns true if the pod is waiting for its load balancer, and has not yet exceeded the time that it may wait.
/// `min_ready` is the `minReadySeconds` of its Deployment.
pub(crate) fn is_waiting(pod: &Pod, min_ready: Duration, now: Timestamp) -> bool {
    // The operator's clock may be behind the cluster's.
    wait_of(pod, min_ready).is_some_and(|wait| now.duration_since(wait.since).unsigned_abs() < wait.longest)
}

struct Wait {
    since: Timestamp,
    longest: Duration,
}

fn wait_of(pod: &Pod, min_ready: Duration) -> Option<Wait> {
    let status = pod.status.as_ref().filter(|_| pod.metadata.deletion_timestamp.is_none())?;
    let mut conditions = status.conditions.iter().flatten();
    if let Some(ready) = conditions.find(|it| it.type_ == "Ready" && it.status == "True") {
        return Some(Wait { since: ready.last_transition_time.as_ref()?.0, longest: min_ready });
    }

    // A container that keeps crashing would begin its wait again and again.
    let container = pod.spec.as_ref()?.containers.first()?;
    let state = status.container_statuses.as_ref()?.iter().find(|it| it.name == container.name)?;
    let running = state.state.as_ref()?.running.as_ref().filter(|_| state.restart_count == 0)?;

    let probe = container.readiness_probe.as_ref()?;
    let longest = if probe.http_get.as_ref()?.path.as_deref() == Some(REACHABLE_PATH) {
        (state.started == Some(true)).then_some(TAKEOVER_WAIT_MAX)?
    } else {
        Duration::from_secs(probe.initial_delay_seconds.filter(|seconds| *seconds > 0)?.unsigned_abs().into())
    };
    Some(Wait { since: running.started_at.as_ref()?.0, longest: longest + MARGIN })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const START: &str = "1970-01-01T00:00:00Z";

    /// Returns a pod that has been running since second 0, and is not ready.
    fn pod(path: &str, initial_delay: u32) -> Value {
        let probe = json!({"httpGet": {"path": path, "port": 15020}, "initialDelaySeconds": initial_delay});
        let state =
            json!({"name": "it", "started": true, "restartCount": 0, "state": {"running": {"startedAt": START}}});
        json!({"spec": {"containers": [{"name": "it", "readinessProbe": probe}]}, "status": {"containerStatuses": [state]}})
    }

    /// Returns the number of seconds for which the pod waits.
    fn seconds(pod: Value, min_ready: u64) -> usize {
        let pod = serde_json::from_value(pod).unwrap();
        let waits =
            |second: &i64| is_waiting(&pod, Duration::from_secs(min_ready), Timestamp::from_second(*second).unwrap());
        (0..1000).filter(waits).count()
    }

    #[test]
    fn each_kind_of_pod_waits_for_a_limited_time() {
        let mut ready = pod("/readyz", 0);
        ready["status"]["conditions"] = json!([{"type": "Ready", "status": "True", "lastTransitionTime": START}]);

        assert_eq!(seconds(pod(REACHABLE_PATH, 0), 0), 255);
        assert_eq!(seconds(pod("/readyz", 180), 0), 195);
        assert_eq!(seconds(ready.clone(), 90), 90);
        assert_eq!(seconds(ready, 0), 0);
    }

    #[test]
    fn a_pod_that_is_broken_does_not_wait() {
        let with = |field: &str, value: Value| {
            let mut pod = pod(REACHABLE_PATH, 0);
            pod["status"]["containerStatuses"][0][field] = value;
            pod
        };

        let broken = [with("started", json!(false)), with("restartCount", json!(1)), with("state", json!({}))];
        for pod in broken.into_iter().chain([pod("/readyz", 0)]) {
            assert_eq!(seconds(pod.clone(), 90), 0, "{pod}");
        }
    }
}
