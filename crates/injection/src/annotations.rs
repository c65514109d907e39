//! Istio's pod annotations that tune the sidecar, and warnings for those without an effect.

use std::collections::BTreeMap;

use capture_options::is_capture_annotation;
use serde_json::{Value, json};

use crate::containers::list;
use crate::names::{
    ISTIO_INJECT, ISTIO_MERGE_METRICS, ISTIO_NATIVE_SIDECAR, ISTIO_PROXY_CONFIG, ISTIO_REVISION_LABEL,
    ISTIO_REWRITE_PROBES, ISTIO_USER_VOLUME, ISTIO_USER_VOLUME_MOUNT,
};
use crate::refusal::Refusal;
use crate::resources::is_resource_annotation;

const LOG_LEVEL: &str = "sidecar.istio.io/logLevel";
/// The environment variable with the sidecar's log filter.
const LOG_VARIABLE: &str = "ISTHMUS_LOG";

/// Annotations for the sidecar's readiness probe, each with the probe's field and the field's minimum.
const READINESS: [(&str, &str, i32); 3] = [
    ("readiness.status.sidecar.istio.io/failureThreshold", "failureThreshold", 1),
    ("readiness.status.sidecar.istio.io/initialDelaySeconds", "initialDelaySeconds", 0),
    ("readiness.status.sidecar.istio.io/periodSeconds", "periodSeconds", 1),
];

/// Annotations that other modules apply.
const APPLIED: [&str; 7] = [
    ISTIO_INJECT,
    ISTIO_MERGE_METRICS,
    ISTIO_NATIVE_SIDECAR,
    ISTIO_PROXY_CONFIG,
    ISTIO_REWRITE_PROBES,
    ISTIO_USER_VOLUME,
    ISTIO_USER_VOLUME_MOUNT,
];

/// Annotations that Istio's injector writes. They request nothing.
const RECORDS: [&str; 2] = [ISTIO_REVISION_LABEL, "sidecar.istio.io/status"];

/// Reads the capture annotations. Rejects those with which the pod's init container would fail on every start.
pub(crate) fn read_capture(annotations: &BTreeMap<String, String>) -> Result<capture_options::Options, Refusal> {
    // The ports do not affect whether annotations are valid.
    let mut options = capture_options::Options::new(0, 0);
    options.annotate(annotations).map_err(Refusal::Capture)?;
    Ok(options)
}

/// Applies the annotations for the log level and the readiness probe. Returns a warning for each other annotation of Istio,
/// and for each invalid value: released versions ran such pods, so they are not rejected.
pub(crate) fn tune(sidecar: &mut Value, annotations: &BTreeMap<String, String>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (name, value) in annotations {
        if let Err(problem) = apply(sidecar, name, value) {
            warnings.push(format!("metadata.annotations[{name}]: {problem}"));
        }
    }
    warnings
}

fn apply(sidecar: &mut Value, name: &str, value: &str) -> Result<(), String> {
    let invalid = |expected: &str| format!("ignored invalid value {value:?}: expected {expected}");
    if name == LOG_LEVEL {
        let level = log_level(value).ok_or_else(|| invalid("trace, debug, info, warning, error, critical or off"))?;
        list(sidecar, "env").push(json!({"name": LOG_VARIABLE, "value": level}));
    } else if let Some((_, field, minimum)) = READINESS.iter().find(|(known, ..)| *known == name) {
        let number = value.parse::<i32>().ok().filter(|number| number >= minimum);
        sidecar["readinessProbe"][field] =
            number.ok_or_else(|| invalid(&format!("a whole number of at least {minimum}")))?.into();
    } else if is_istios(name) && !is_handled_elsewhere(name) {
        return Err("this annotation has no effect in Isthmus".to_owned());
    }
    Ok(())
}

/// Parses a boolean annotation the way Go, and therefore Istio, does.
pub(crate) fn parse_boolean(value: &str) -> Option<bool> {
    match value {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

/// The log filter for one of Envoy's levels.
fn log_level(level: &str) -> Option<&str> {
    match level {
        "trace" | "debug" | "info" | "warn" | "error" | "off" => Some(level),
        "warning" => Some("warn"),
        "critical" => Some("error"),
        _ => None,
    }
}

fn is_istios(name: &str) -> bool {
    name.split_once('/').is_some_and(|(prefix, _)| prefix == "istio.io" || prefix.ends_with(".istio.io"))
}

fn is_handled_elsewhere(name: &str) -> bool {
    APPLIED.contains(&name) || RECORDS.contains(&name) || is_resource_annotation(name) || is_capture_annotation(name)
}
