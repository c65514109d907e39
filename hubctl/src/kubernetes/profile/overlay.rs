//! The spec of an IstioOperator: a profile, the files over it, and `--set` over those.

use anyhow::Result;
use hint::Hint;
use mesh::model::SYSTEM_NAMESPACE;
use serde_json::{Value, json};

use crate::manifests::SourceText;

const PROFILES: &str = "the profiles are minimal, default and demo";
/// Lists whose elements are merged by their names. Others are replaced.
const NAMED_LISTS: [&str; 2] = ["ingressGateways", "egressGateways"];

/// The merged spec, without `profile`.
pub(super) fn spec(files: &[SourceText], settings: &[(String, String)]) -> Result<Value> {
    let overlays = files.iter().map(specs_of).collect::<Result<Vec<_>>>()?.concat();
    let of_files = overlays.iter().rev().find_map(|spec| spec.get("profile")).map(|name| match name {
        Value::String(name) => name.clone(),
        other => other.to_string(),
    });
    let of_flags = settings.iter().rev().find(|(path, _)| path == "profile").map(|(_, name)| name.clone());
    let mut spec = profile(of_flags.or(of_files).as_deref().unwrap_or("default"))?;
    for overlay in overlays {
        merge(&mut spec, overlay);
    }
    for (path, value) in settings {
        *place(&mut spec, path.strip_prefix("spec.").unwrap_or(path))? = scalar(value);
    }
    spec.as_object_mut().and_then(|spec| spec.shift_remove("profile"));
    Ok(spec)
}

/// Istio's built-in profiles, limited to the fields that apply to Isthmus.
fn profile(name: &str) -> Result<Value> {
    let gateways = |ingress: bool, egress: bool| {
        json!({"components": {
            "ingressGateways": [{"name": "istio-ingressgateway", "enabled": ingress}],
            "egressGateways": [{"name": "istio-egressgateway", "enabled": egress}],
        }})
    };
    match name {
        "minimal" => Ok(gateways(false, false)),
        "default" => Ok(gateways(true, false)),
        "demo" => {
            let mut spec = gateways(true, true);
            let small = json!({"requests": {"cpu": "10m", "memory": "40Mi"}});
            let ports = json!([
                {"name": "http2", "port": 80, "targetPort": 8080},
                {"name": "https", "port": 443, "targetPort": 8443},
                {"name": "tcp", "port": 31400},
                {"name": "tls", "port": 15443},
            ]);
            let one = json!({"replicaCount": 1, "resources": small});
            spec["components"]["egressGateways"][0]["k8s"] = one.clone();
            spec["components"]["ingressGateways"][0]["k8s"] = one;
            spec["components"]["ingressGateways"][0]["k8s"]["service"] = json!({"ports": ports});
            spec["values"] = json!({"global": {"proxy": {"resources": small}}});
            spec["meshConfig"] = demo_mesh_config();
            Ok(spec)
        }
        other => Err(Hint::error(format!("profile: there is no profile {other:?}"), PROFILES)),
    }
}

/// The providers that Istio's tasks expect. None is in use until a Telemetry names it.
pub(super) fn demo_mesh_config() -> Value {
    let collector = json!({"service": "opentelemetry-collector.observability.svc.cluster.local", "port": 4317});
    let jaeger = json!({"service": format!("jaeger-collector.{SYSTEM_NAMESPACE}.svc.cluster.local"), "port": 4317});
    json!({
        "defaultConfig": {"tracing": {"sampling": 100}},
        "extensionProviders": [
            {"name": "otel", "envoyOtelAls": collector},
            {"name": "otel-tracing", "opentelemetry": collector},
            {"name": "jaeger", "opentelemetry": jaeger},
        ],
    })
}

fn specs_of(file: &SourceText) -> Result<Vec<Value>> {
    let source = &file.source;
    let hint =
        "set `apiVersion: install.istio.io/v1alpha1` and `kind: IstioOperator`, and put the settings under `spec`";
    let documents: Vec<Value> =
        serde_saphyr::from_multiple_with_options(&file.text, federation_crds::yaml_options())
            .map_err(|error| Hint::error(format!("{source} is not valid YAML: {}", error.without_snippet()), hint))?;
    let mut specs = Vec::new();
    for document in documents.into_iter().filter(|document| !document.is_null()) {
        let is_known = |key: &&String| ["apiVersion", "kind", "metadata", "spec", "status"].contains(&key.as_str());
        let unknown = document.as_object().and_then(|members| members.keys().find(|key| !is_known(key)));
        let wrong = match (&document["kind"], &document["spec"], unknown) {
            (kind, ..) if kind != "IstioOperator" => format!("kind: {kind} is not IstioOperator"),
            (_, _, Some(key)) => format!("{key}: unknown field"),
            (_, Value::Null, _) => {
                specs.push(json!({}));
                continue;
            }
            (_, spec @ Value::Object(_), _) => {
                specs.push(spec.clone());
                continue;
            }
            _ => "spec: expected an object".to_owned(),
        };
        return Err(Hint::error(format!("{source}: {wrong}"), hint));
    }
    if specs.is_empty() { Err(Hint::error(format!("{source} has no IstioOperator"), hint)) } else { Ok(specs) }
}

/// As Helm merges values: objects member by member, and `null` stays to remove a default.
pub(super) fn merge(base: &mut Value, overlay: Value) {
    match (base, overlay) {
        (Value::Object(base), Value::Object(overlay)) => {
            for (key, value) in overlay {
                let is_named = NAMED_LISTS.contains(&key.as_str());
                match (base.entry(key).or_insert(Value::Null), value) {
                    (Value::Array(known), Value::Array(elements)) if is_named => merge_by_name(known, elements),
                    (known, value) => merge(known, value),
                }
            }
        }
        (base, overlay) => *base = overlay,
    }
}

/// An element without a name is the profile's.
fn merge_by_name(known: &mut Vec<Value>, elements: Vec<Value>) {
    for element in elements {
        match known.iter_mut().find(|known| element.get("name").is_none_or(|name| known["name"] == *name)) {
            Some(known) => merge(known, element),
            None => known.push(element),
        }
    }
}

/// The member at a path such as `a.b\.c[0].d` or `a.[name:x].d`, made where it is missing.
fn place<'a>(mut value: &'a mut Value, path: &str) -> Result<&'a mut Value> {
    let wrong = |why: String| {
        let hint = "for example, use meshConfig.accessLogFile=/dev/stdout or components.egressGateways[0].enabled=true";
        Hint::error(format!("--set {path}: {why}"), hint)
    };
    let steps = path.replace("\\.", "\0").replace(".[", "[").replace('[', ".[");
    for step in steps.split('.').map(|step| step.replace('\0', ".")) {
        let selector = step.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        if value.is_null() {
            *value = if selector.is_some() { json!([]) } else { json!({}) };
        }
        value = match (value, selector) {
            (Value::Object(members), None) if !step.is_empty() => members.entry(step.clone()).or_insert(Value::Null),
            (Value::Array(elements), Some(selector)) => {
                let count = elements.len();
                element(elements, selector)
                    .ok_or_else(|| wrong(format!("a list of length {count} has no element {step}")))?
            }
            _ => return Err(wrong(format!("cannot set {step:?} at this position in the path"))),
        };
    }
    Ok(value)
}

/// By its index, or by `key:value`. The first that is missing is added.
fn element<'a>(elements: &'a mut Vec<Value>, selector: &str) -> Option<&'a mut Value> {
    let (index, new) = match selector.split_once(':') {
        Some((key, value)) => {
            let value = scalar(value);
            (elements.iter().position(|element| element[key] == value).unwrap_or(elements.len()), json!({key: value}))
        }
        None => (selector.parse().ok()?, Value::Null),
    };
    if index == elements.len() {
        elements.push(new);
    }
    elements.get_mut(index)
}

/// Whole numbers, `true`, `false` and `null` are what they look like; anything else is text, as is anything in double quotes.
fn scalar(text: &str) -> Value {
    match serde_json::from_str(text) {
        Ok(value @ (Value::Null | Value::Bool(_) | Value::String(_))) => value,
        Ok(Value::Number(number)) if !number.is_f64() => Value::Number(number),
        _ => Value::from(text),
    }
}
