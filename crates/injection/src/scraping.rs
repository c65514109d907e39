//! The annotations `prometheus.io/*`.
//!
//! Prometheus has no certificate, so a workload that requires mTLS rejects its scrapes. The annotations therefore point to
//! the sidecar's admin port, and the sidecar adds the application's metrics to its own.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::PodSpec;
use serde_json::{Map, Value, json};

use crate::annotations::parse_boolean;
use crate::containers::list;
use crate::names::{ADMIN_PORT, APP_METRICS_VARIABLE, ISTIO_MERGE_METRICS};
use crate::patch::PatchBuilder;

const SCRAPE: &str = "prometheus.io/scrape";
const PORT: &str = "prometheus.io/port";
const PATH: &str = "prometheus.io/path";
const SCHEME: &str = "prometheus.io/scheme";

/// The annotations that send Prometheus to the admin port of any Isthmus process.
pub const SCRAPE_ANNOTATIONS: [(&str, &str); 3] = [(PATH, "/stats/prometheus"), (PORT, "15020"), (SCRAPE, "true")];

/// TCP ports on which the sidecar listens, and the port of Envoy's metrics.
const PROXY_PORTS: [u16; 11] = [15001, 15002, 15004, 15006, 15008, 15020, 15021, 15053, 15054, 15055, 15090];
/// The port that Istio scrapes if the annotation is missing.
const DEFAULT_PORT: u16 = 80;
const PATH_MAX: usize = 1024;

type Annotations = BTreeMap<String, String>;

/// The annotations of a pod are replaced by [`SCRAPE_ANNOTATIONS`].
#[derive(Debug, Default)]
pub(crate) struct Takeover {
    /// The annotations that are replaced.
    pub(crate) original: Annotations,
    /// The port and path of the application's metrics.
    application: Option<(u16, String)>,
}

/// Decides about the annotations of a pod; `None` leaves them as they are. `by_default` is `enablePrometheusMerge`.
///
/// Problems are only warnings, because released versions ran such pods.
pub(crate) fn plan(
    spec: &PodSpec,
    annotations: &Annotations,
    by_default: bool,
    warnings: &mut Vec<String>,
) -> Option<Takeover> {
    let mut warn = |name: &str, problem: &str| warnings.push(format!("metadata.annotations[{name}]: {problem}"));
    let chosen = annotations.get(ISTIO_MERGE_METRICS).and_then(|value| {
        parse_boolean(value).or_else(|| {
            warn(ISTIO_MERGE_METRICS, &format!("ignored invalid value {value:?}: expected \"true\" or \"false\""));
            None
        })
    });
    if !chosen.unwrap_or(by_default) || find(annotations, SCRAPE).and_then(parse_boolean) == Some(false) {
        return None;
    }
    let original = replaced(annotations);
    if original.is_empty() && find(annotations, SCHEME).is_none() {
        return Some(Takeover::default());
    }
    match target(spec, annotations) {
        Ok((ADMIN_PORT, path)) if ["/metrics", "/stats/prometheus"].contains(&path.as_str()) => None,
        Ok((port, _)) if PROXY_PORTS.contains(&port) => {
            let hint = "set the port of the application's metrics, or remove the annotation";
            warn(PORT, &format!("port {port} is reserved for the sidecar, so no metrics are merged; hint: {hint}"));
            Some(Takeover { original, application: None })
        }
        Ok(application) => Some(Takeover { original, application: Some(application) }),
        Err((name, problem, hint)) => {
            warn(name, &format!("{problem}, so metrics are not merged; hint: {hint}"));
            None
        }
    }
}

impl Takeover {
    /// The annotations to set.
    pub(crate) fn annotations() -> impl Iterator<Item = (String, Value)> {
        SCRAPE_ANNOTATIONS.into_iter().map(|(name, value)| (name.to_owned(), json!(value)))
    }

    /// Removes other spellings of the annotations, of which Prometheus would pick any, and tells the sidecar what to scrape.
    pub(crate) fn apply(&self, sidecar: &mut Value, patch: &mut PatchBuilder) {
        for name in self.original.keys().filter(|name| ![SCRAPE, PORT, PATH].contains(&name.as_str())) {
            patch.remove(&["metadata", "annotations", name]);
        }
        if let Some((port, path)) = &self.application {
            // Kubernetes expands `$(…)` in values, and `$$` to one `$`.
            let value = json!({"port": port, "path": path}).to_string().replace('$', "$$");
            list(sidecar, "env").push(json!({"name": APP_METRICS_VARIABLE, "value": value}));
        }
    }
}

/// Undoes a [`Takeover`]. An annotation that was edited since keeps its new value.
pub(crate) fn restore(annotations: &mut Map<String, Value>, original: Annotations) {
    annotations.retain(|name, value| !SCRAPE_ANNOTATIONS.iter().any(|(own, set)| name == own && value == set));
    for (name, value) in original {
        annotations.entry(name).or_insert(value.into());
    }
}

/// The annotations of a pod that Prometheus would take for one of [`SCRAPE_ANNOTATIONS`].
fn replaced(annotations: &Annotations) -> Annotations {
    let is_replaced = |name: &str| [SCRAPE, PORT, PATH].iter().any(|known| is_same_label(name, known));
    annotations.iter().filter(|(name, _)| is_replaced(name)).map(|(name, it)| (name.clone(), it.clone())).collect()
}

/// The port and path that the annotations describe. An error has the annotation, the problem and a hint.
fn target(spec: &PodSpec, annotations: &Annotations) -> Result<(u16, String), (&'static str, String, &'static str)> {
    if let Some(scheme) = find(annotations, SCHEME).filter(|scheme| *scheme != "http") {
        let hint = "serve metrics over HTTP, or set prometheus.istio.io/merge-metrics: \"false\"";
        return Err((SCHEME, format!("the scheme {scheme:?} is not supported"), hint));
    }
    let hint = "set one port number, such as \"9102\"";
    let port = match find(annotations, PORT) {
        Some(text) => {
            let port = text.parse().ok().filter(|port| *port != 0);
            port.ok_or_else(|| (PORT, format!("invalid value {text:?}: expected a port from 1 to 65535"), hint))?
        }
        None => implied_port(spec).ok_or_else(|| (PORT, "it is missing and the pod has several ports".into(), hint))?,
    };
    let path = find(annotations, PATH).unwrap_or("/metrics");
    if path.len() > PATH_MAX || path.contains("://") || !path.bytes().all(|byte| byte.is_ascii_graphic()) {
        let shown: String = path.chars().take(64).collect();
        return Err((PATH, format!("invalid value {shown:?}: expected a URL path"), "set a path such as /metrics"));
    }
    Ok((port, format!("/{}", path.strip_prefix('/').unwrap_or(path))))
}

/// Without the annotation Prometheus scrapes every declared port, and Istio scrapes port 80.
fn implied_port(spec: &PodSpec) -> Option<u16> {
    let ports = spec.containers.iter().flat_map(|container| container.ports.iter().flatten());
    let tcp = ports.filter(|port| port.protocol.as_deref().is_none_or(|protocol| protocol == "TCP"));
    let numbers: BTreeSet<u16> = tcp.filter_map(|port| port.container_port.try_into().ok()).collect();
    match numbers.len() {
        0 => Some(DEFAULT_PORT),
        1 => numbers.first().copied(),
        _ => numbers.get(&DEFAULT_PORT).copied(),
    }
}

/// The value of an annotation in any spelling. Prometheus treats an empty value as a missing one.
fn find<'a>(annotations: &'a Annotations, wanted: &str) -> Option<&'a str> {
    let in_any_spelling = || annotations.iter().find(|(name, _)| is_same_label(name, wanted)).map(|(_, value)| value);
    annotations.get(wanted).or_else(in_any_spelling).map(String::as_str).filter(|value| !value.is_empty())
}

/// Prometheus replaces all punctuation in the name of an annotation with `_`.
fn is_same_label(one: &str, other: &str) -> bool {
    let sanitized = |byte: u8| if byte.is_ascii_alphanumeric() { byte } else { b'_' };
    one.bytes().map(sanitized).eq(other.bytes().map(sanitized))
}
