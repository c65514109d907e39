//! How long a terminating proxy lets connections finish: Istio's `terminationDrainDuration`.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::containers::list;
use crate::names::ISTIO_PROXY_CONFIG;

/// The variable that overrides `drain_seconds`. An older image ignores it, but would reject an unknown flag.
pub const DRAIN_VARIABLE: &str = "ISTHMUS_DRAIN_SECONDS";
/// The spellings of the field in the annotation.
pub(crate) const FIELDS: [&str; 2] = ["terminationDrainDuration", "termination_drain_duration"];
/// The longest drain that gateways accept.
const SECONDS_MAX: u32 = 3600;
/// Kubernetes' default of `terminationGracePeriodSeconds`.
const GRACE_DEFAULT: i64 = 30;

/// The drain time in whole seconds: from the text of the annotation `proxy.istio.io/config`, or else `default`.
pub fn drain_seconds(annotation: Option<&str>, default: Option<Duration>) -> Result<Option<u32>, String> {
    // Other readers of the annotation report invalid YAML.
    let config: Value = annotation.and_then(|text| serde_saphyr::from_str(text).ok()).unwrap_or_default();
    let parse = |value: &Value| {
        value.as_str().and_then(|text| humantime::parse_duration(text).ok()).ok_or_else(|| {
            format!("{ISTIO_PROXY_CONFIG}: {}: invalid duration {value}; hint: use a value such as 45s", FIELDS[0])
        })
    };
    let chosen = FIELDS.iter().map(|field| &config[field]).find(|value| !value.is_null()).map(parse).transpose()?;
    let seconds = |duration: Duration| u32::try_from(duration.as_millis().div_ceil(1000)).unwrap_or(u32::MAX);
    Ok(chosen.or(default).map(|duration| seconds(duration).min(SECONDS_MAX)))
}

/// Gives a proxy's container its drain time.
pub fn set_drain(container: &mut Value, seconds: u32) {
    list(container, "env").push(json!({"name": DRAIN_VARIABLE, "value": seconds.to_string()}));
}

/// Applies the drain time of a pod to its proxy. Returns a warning if that cannot work.
pub(crate) fn apply(pod: &Pod, default: Option<Duration>, proxy: &mut Value) -> Option<String> {
    let annotation = pod.metadata.annotations.as_ref().and_then(|all| all.get(ISTIO_PROXY_CONFIG));
    let seconds = match drain_seconds(annotation.map(String::as_str), default) {
        Ok(seconds) => seconds?,
        Err(invalid) => return Some(invalid),
    };
    set_drain(proxy, seconds);
    let grace = pod.spec.as_ref()?.termination_grace_period_seconds.unwrap_or(GRACE_DEFAULT);
    (i64::from(seconds) > grace).then(|| {
        format!(
            "the proxy drains for {seconds} s, but is killed after {grace} s; hint: raise terminationGracePeriodSeconds"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_annotation_overrides_the_default_and_mistakes_are_reported() {
        for (annotation, seconds, warning) in [
            ("concurrency: 2", Some("7"), None),
            ("terminationDrainDuration: 1500ms", Some("2"), None),
            ("termination_drain_duration: 1m50s", Some("110"), Some("killed after 30 s")),
            ("terminationDrainDuration: 24h", Some("3600"), Some("killed after 30 s")),
            ("terminationDrainDuration: 45", None, Some("invalid duration 45")),
        ] {
            let pod =
                json!({"metadata": {"annotations": {ISTIO_PROXY_CONFIG: annotation}}, "spec": {"containers": []}});
            let mut proxy = json!({});
            let warned = apply(&serde_json::from_value(pod).unwrap(), Some(Duration::from_secs(7)), &mut proxy);
            assert_eq!(proxy["env"][0]["value"].as_str(), seconds, "{annotation}");
            assert_eq!(warned.is_some(), warning.is_some(), "{annotation}");
            assert!(warned.unwrap_or_default().contains(warning.unwrap_or_default()), "{annotation}");
        }
    }
}
