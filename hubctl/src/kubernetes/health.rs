//! What the API server knows about our pods, as sentences: which component is ready, and why one is not.

use std::time::Duration;

use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{ContainerState, ContainerStatus, Event, Pod};
use serde_json::Value;

/// A Deployment, StatefulSet or DaemonSet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Workload {
    pub(crate) name: String,
    pub(crate) wanted: i32,
    /// Pods that are ready and of the newest form; none while the controller has not seen that form.
    pub(crate) ready: i32,
    /// The `minReadySeconds` of a Deployment.
    pub(crate) min_ready: Duration,
}

impl Workload {
    pub(crate) fn is_ready(&self) -> bool {
        self.ready >= self.wanted
    }
}

impl From<&Deployment> for Workload {
    fn from(deployment: &Deployment) -> Self {
        let status = deployment.status.clone().unwrap_or_default();
        let seen = status.observed_generation >= deployment.metadata.generation;
        let updated = status.updated_replicas.unwrap_or_default();
        // Pods of an older form may be among those that are ready.
        let older = (status.replicas.unwrap_or_default() - updated).max(0);
        let ready = (status.ready_replicas.unwrap_or_default() - older).clamp(0, updated);
        Self {
            name: deployment.metadata.name.clone().unwrap_or_default(),
            wanted: deployment.spec.replicas.unwrap_or(1),
            min_ready: Duration::from_secs(deployment.spec.min_ready_seconds.unwrap_or(0).unsigned_abs().into()),
            ready: if seen { ready } else { 0 },
        }
    }
}

impl From<&StatefulSet> for Workload {
    fn from(set: &StatefulSet) -> Self {
        let status = set.status.clone().unwrap_or_default();
        let seen = status.observed_generation >= set.metadata.generation;
        // Before the first update, all pods count as current and none as updated.
        let newest = match status.current_revision == status.update_revision {
            true => status.replicas,
            false => status.updated_replicas.unwrap_or_default(),
        };
        // The ready pods may include pods of an older revision, which must not count.
        let older = (status.replicas - newest).max(0);
        let ready = (status.ready_replicas.unwrap_or_default() - older).clamp(0, newest);
        Self {
            name: set.metadata.name.clone().unwrap_or_default(),
            wanted: set.spec.replicas.unwrap_or(1),
            min_ready: Duration::ZERO,
            ready: if seen { ready } else { 0 },
        }
    }
}

impl From<&DaemonSet> for Workload {
    fn from(set: &DaemonSet) -> Self {
        let status = set.status.clone().unwrap_or_default();
        let seen = status.observed_generation >= set.metadata.generation;
        Self {
            name: set.metadata.name.clone().unwrap_or_default(),
            wanted: status.desired_number_scheduled.max(1),
            min_ready: Duration::ZERO,
            ready: if seen { status.number_ready.min(status.updated_number_scheduled.unwrap_or_default()) } else { 0 },
        }
    }
}

/// Why a pod is not ready.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Trouble {
    pub(crate) pod: String,
    pub(crate) why: String,
    /// The log that may say more.
    pub(crate) log: Option<LogOf>,
}

/// A log of a container.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LogOf {
    pub(crate) container: String,
    /// Whether to read the log of the previous, terminated container.
    pub(crate) previous: bool,
}

/// Why a pod is not ready; `None`: it is, or it is about to end. `events` are those of any pods.
pub(crate) fn trouble(pod: &Pod, events: &[Event]) -> Option<Trouble> {
    if pod.metadata.deletion_timestamp.is_some() {
        return None;
    }
    let status = pod.status.clone().unwrap_or_default();
    let condition = |type_: &str| status.conditions.iter().flatten().find(|condition| condition.type_ == type_);
    if condition("Ready").is_some_and(|ready| ready.status == "True") {
        return None;
    }
    let name = pod.metadata.name.clone().unwrap_or_default();
    let plain = |why: String| Some(Trouble { pod: name.clone(), why, log: None });
    if let Some(scheduled) = condition("PodScheduled").filter(|scheduled| scheduled.status == "False") {
        return plain(format!("cannot be scheduled: {}", scheduled.message.as_deref().unwrap_or("no reason given")));
    }
    let containers = status.init_container_statuses.iter().flatten().chain(status.container_statuses.iter().flatten());
    for container in containers.filter(|container| !container.ready) {
        if let Some((why, log)) = container_trouble(container) {
            return Some(Trouble { pod: name, why, log });
        }
    }
    match last_warning(&name, events) {
        Some(warning) => plain(warning),
        None => plain("starts".to_owned()),
    }
}

fn container_trouble(container: &ContainerStatus) -> Option<(String, Option<LogOf>)> {
    let state = container.state.clone().unwrap_or_default();
    let log = |previous| Some(LogOf { container: container.name.clone(), previous });
    if let Some(ended) = exit(container.last_state.as_ref()).filter(|_| state.running.is_none()) {
        return Some((ended, log(true)));
    }
    if let Some(ended) = exit(Some(&state)) {
        return Some((ended, log(false)));
    }
    if state.running.is_some() {
        return Some(("is running but not ready".to_owned(), log(false)));
    }
    let waiting = state.waiting?;
    let reason = waiting.reason.unwrap_or_default();
    // The usual way of every pod; if it takes long, an event says why.
    if reason.is_empty() || reason == "ContainerCreating" || reason == "PodInitializing" {
        return None;
    }
    let message = waiting.message.map(|message| format!(": {message}")).unwrap_or_default();
    Some((format!("{reason}{message}"), None))
}

fn exit(state: Option<&ContainerState>) -> Option<String> {
    let ended = state?.terminated.as_ref()?;
    let reason = ended.reason.as_deref().filter(|reason| *reason != "Error");
    let reason = reason.map(|reason| format!(" ({reason})")).unwrap_or_default();
    Some(format!("terminated with exit code {}{reason}", ended.exit_code))
}

/// Why the controller of a component creates no pod: a quota, Pod Security, a webhook.
pub(crate) fn creation_failure(component: &str, events: &[Event]) -> Option<String> {
    // A ReplicaSet has a hash behind the name of its Deployment.
    let is_of = |name: &str| name == component || name.rsplit_once('-').is_some_and(|(name, _)| name == component);
    let of_component = |event: &&Event| {
        let name = event.involved_object.name.as_deref().unwrap_or_default();
        event.reason.as_deref() == Some("FailedCreate") && is_of(name)
    };
    newest_message(events.iter().filter(of_component))
}

fn last_warning(pod: &str, events: &[Event]) -> Option<String> {
    let of_pod = |event: &&Event| {
        event.type_.as_deref() == Some("Warning")
            && event.involved_object.name.as_deref() == Some(pod)
            // A condition tells as long as it is so; the event stays for an hour.
            && event.reason.as_deref() != Some("FailedScheduling")
    };
    newest_message(events.iter().filter(of_pod))
}

fn newest_message<'a>(events: impl Iterator<Item = &'a Event>) -> Option<String> {
    let time = |event: &&Event| {
        let seen = event.last_timestamp.as_ref().map(|time| time.0);
        seen.or(event.metadata.creation_timestamp.as_ref().map(|time| time.0))
    };
    events.max_by_key(time)?.message.clone()
}

/// Why a program of ours ended, else what the newest line says that reports a failure; the last line of a log that ends with
/// other words, such as those of a panic.
pub(crate) fn last_words(log: &str) -> Option<String> {
    let lines: Vec<&str> = log.lines().filter(|line| !line.trim().is_empty()).collect();
    if let Some(start) = lines.iter().rposition(|line| line.starts_with("error: ")) {
        return Some(lines[start..].join("; "));
    }
    let failure = lines.iter().rev().find_map(|line| {
        let entry: Value = serde_json::from_str(line).ok()?;
        matches!(entry["level"].as_str(), Some("ERROR" | "WARN")).then(|| sentence(&entry))
    });
    let other = lines.last().filter(|line| !line.starts_with('{'));
    failure.or_else(|| other.map(|line| (*line).to_owned()))
}

fn sentence(entry: &Value) -> String {
    let words = ["message", "error", "why", "hint"].into_iter().filter_map(|field| entry[field].as_str());
    // An error with a hint has several lines.
    hint::one_line(&words.collect::<Vec<_>>().join(": "))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_reason_for_an_end_counts_more_than_a_warning_before_it() {
        let log = "{\"level\":\"WARN\",\"message\":\"slow\"}\nerror: the node is empty\nhint: replace it\n";
        assert_eq!(last_words(log).unwrap(), "error: the node is empty; hint: replace it");
    }

    fn pod(status: Value) -> Pod {
        serde_json::from_value(json!({"metadata": {"name": "agent-1"}, "status": status})).unwrap()
    }

    fn container(state: Value) -> Value {
        let status = json!({"name": "isthmus-agent", "image": "x", "imageID": "", "ready": false, "restartCount": 0});
        let mut status = status;
        for (key, value) in state.as_object().unwrap() {
            status[key] = value.clone();
        }
        json!({"containerStatuses": [status]})
    }

    #[test]
    fn a_pod_that_does_not_come_up_says_why() {
        let unschedulable = json!({"conditions": [
            {"type": "PodScheduled", "status": "False", "message": "0/1 nodes are available: 1 node(s) didn't have free ports"}
        ]});
        let cases = [
            (unschedulable, "cannot be scheduled: 0/1 nodes are available: 1 node(s) didn't have free ports", None),
            (
                container(json!({"state": {"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}})),
                "ImagePullBackOff: no such image",
                None,
            ),
            (
                container(json!({
                    "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                    "lastState": {"terminated": {"exitCode": 1, "reason": "Error"}},
                })),
                "terminated with exit code 1",
                Some(true),
            ),
            (
                container(json!({"state": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}})),
                "terminated with exit code 137 (OOMKilled)",
                Some(false),
            ),
            (container(json!({"state": {"running": {}}})), "is running but not ready", Some(false)),
            (container(json!({"state": {"waiting": {"reason": "ContainerCreating"}}})), "no ConfigMap", None),
        ];
        let event = json!({
            "metadata": {"creationTimestamp": "2026-01-01T00:00:00Z"}, "type": "Warning", "message": "no ConfigMap",
            "involvedObject": {"name": "agent-1"},
        });
        let events: Vec<Event> = vec![serde_json::from_value(event).unwrap()];
        for (status, why, previous_log) in cases {
            let found = trouble(&pod(status), &events).unwrap();
            assert_eq!((found.why.as_str(), found.log.map(|log| log.previous)), (why, previous_log));
        }
        assert_eq!(trouble(&pod(json!({"conditions": [{"type": "Ready", "status": "True"}]})), &[]), None);
        assert_eq!(trouble(&pod(json!({})), &[]).unwrap().why, "starts");
    }

    #[test]
    fn a_rollout_is_ready_with_its_newest_pods_only() {
        let deployment = |status: Value| -> Deployment {
            let spec = json!({"replicas": 2, "selector": {}, "template": {}});
            serde_json::from_value(
                json!({"metadata": {"name": "dns", "generation": 3}, "spec": spec, "status": status}),
            )
            .unwrap()
        };
        let cases = [
            (json!({}), false),
            (json!({"observedGeneration": 2, "readyReplicas": 2, "updatedReplicas": 2}), false),
            (json!({"observedGeneration": 3, "readyReplicas": 2, "updatedReplicas": 1}), false),
            (json!({"observedGeneration": 3, "replicas": 3, "readyReplicas": 2, "updatedReplicas": 2}), false),
            (json!({"observedGeneration": 3, "readyReplicas": 2, "updatedReplicas": 2}), true),
        ];
        for (status, ready) in cases {
            assert_eq!(Workload::from(&deployment(status.clone())).is_ready(), ready, "{status}");
        }
    }

    #[test]
    fn the_last_failure_of_a_log_is_one_sentence() {
        let log = r#"{"component":"agent","level":"INFO","message":"starts"}
{"component":"agent","level":"WARN","message":"cannot join","error":"the hub refused: expired\nhint: make a new token"}
{"component":"agent","level":"INFO","message":"tries again"}
"#;
        assert_eq!(last_words(log).unwrap(), "cannot join: the hub refused: expired; hint: make a new token");
        assert_eq!(last_words("panicked\n\n").unwrap(), "panicked");
        assert_eq!(last_words(""), None);
        assert_eq!(last_words(r#"{"level":"INFO","message":"serving"}"#), None);
    }

    #[test]
    fn a_component_without_pods_has_the_reason_of_its_controller() {
        let event = json!({"metadata": {}, "reason": "FailedCreate", "message": "exceeded quota", "involvedObject": {"name": "dns-6b7f"}});
        let events = [serde_json::from_value(event).unwrap()];
        assert_eq!(creation_failure("dns", &events).unwrap(), "exceeded quota");
        assert_eq!(creation_failure("gateway", &events), None);
    }
}
