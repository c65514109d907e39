//! The fields of probes and hooks that the sidecar implements.
//!
//! Kubernetes' types drop the fields of newer versions, so these checks read the pod as it was written.

use serde_json::Value;

/// The fields of a probe that control its timing, as opposed to its handler. Apart from `timeoutSeconds`, only the
/// kubelet needs them.
const SCHEDULE: [&str; 6] = [
    "failureThreshold",
    "initialDelaySeconds",
    "periodSeconds",
    "successThreshold",
    "terminationGracePeriodSeconds",
    "timeoutSeconds",
];

/// The path of the first field in a probe or hook that the sidecar would not follow as the kubelet does.
pub(crate) fn first_unsupported(probe: &Value, handler: &str) -> Option<String> {
    let action = &probe[handler];
    let outer = members(probe).find(|(name, _)| *name != handler && !SCHEDULE.contains(name));
    let inner = members(action).find(|(name, value)| !is_supported(handler, name, value, action));
    outer.map(|(name, _)| name.to_owned()).or_else(|| inner.map(|(name, _)| format!("{handler}.{name}")))
}

fn is_supported(handler: &str, name: &str, value: &Value, action: &Value) -> bool {
    let is_one_of = |known: &[&str]| value.as_str().is_some_and(|value| known.contains(&value));
    match (handler, name) {
        (_, "port") | ("httpGet" | "tcpSocket", "host") | ("httpGet", "path") | ("grpc", "service") => true,
        ("httpGet", "httpHeaders") => {
            value.as_array().into_iter().flatten().flat_map(members).all(|(name, _)| matches!(name, "name" | "value"))
        }
        ("httpGet", "scheme") => is_one_of(&["", "HTTP", "HTTPS"]),
        // Kubernetes defines `HTTP2` only without TLS.
        ("httpGet", "protocol") => value == "HTTP1" || (value == "HTTP2" && action["scheme"] != "HTTPS"),
        ("grpc", "mode") => is_one_of(&["Plaintext", "TLS"]),
        _ => false,
    }
}

fn members(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let members = object.as_object().into_iter().flatten();
    members.filter(|(_, value)| !value.is_null()).map(|(name, value)| (name.as_str(), value))
}
