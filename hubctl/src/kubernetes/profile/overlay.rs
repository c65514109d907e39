//! The spec of an IstioOperator: what is installed, a built-in profile over it, then the files, and then `--set`.

use anyhow::Result;
use hint::Hint;
use mesh::model::SYSTEM_NAMESPACE;
use serde_json::{Value, json};

use super::{Profile, installed};
use crate::manifests::SourceText;

/// What the files and settings are applied to.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Base<'a> {
    pub(crate) profile: &'a Profile,
    /// Whether nothing is installed, so that the built-in profile `default` applies unless another is named.
    pub(crate) is_first: bool,
}

const PROFILES: &str = "the profiles are minimal, default and demo";
/// Lists whose elements are merged by their names. Others are replaced.
const NAMED_LISTS: [&str; 2] = ["ingressGateways", "egressGateways"];

/// The gateways that the built-in profiles have.
const INGRESS: &str = "istio-ingressgateway";
const EGRESS: &str = "istio-egressgateway";
/// Other places for fields of MeshConfig, each with its place in `meshConfig`. Within a file, later ones take precedence.
const MESH_CONFIG_ALIASES: [(&str, &str); 3] = [
    ("values.global.network", "meshConfig.isthmus.network"),
    ("values.meshConfig", "meshConfig"),
    ("meshConfig", "meshConfig"),
];

/// The merged spec, without `profile`.
pub(super) fn spec(base: Base<'_>, files: &[SourceText], settings: &[(String, String)]) -> Result<Value> {
    let overlays = files.iter().map(specs_of).collect::<Result<Vec<_>>>()?.concat();
    let of_files = overlays.iter().rev().find_map(|spec| spec.get("profile")).map(|name| match name {
        Value::String(name) => name.clone(),
        other => other.to_string(),
    });
    let of_flags = settings.iter().rev().find(|(path, _)| path == "profile").map(|(_, name)| name.clone());
    let name = of_flags.or(of_files).or_else(|| base.is_first.then(|| "default".to_owned()));

    let mut spec = installed::spec(base.profile);
    put_first(&mut spec["components"]["egressGateways"], json!({"name": EGRESS, "enabled": false}));
    for overlay in name.as_deref().map(profile).transpose()?.into_iter().chain(overlays) {
        merge(&mut spec, with_one_mesh_config(overlay)?);
    }

    // Istio's default profile has this gateway, so a setting for it adds it.
    let unnamed = json!({"name": INGRESS});
    let is_added = put_first(&mut spec["components"]["ingressGateways"], unnamed.clone());
    for (path, value) in settings {
        *place(&mut spec, &in_mesh_config(path.strip_prefix("spec.").unwrap_or(path)))? = scalar(value);
    }
    if let Some(gateway) = spec.pointer_mut("/components/ingressGateways/0").filter(|it| is_added && **it == unnamed) {
        gateway["enabled"] = false.into();
    }

    spec.as_object_mut().and_then(|spec| spec.shift_remove("profile"));
    Ok(spec)
}

/// Makes the gateway with this name the first of a list, as it is in the built-in profiles. Returns whether it was missing.
fn put_first(list: &mut Value, gateway: Value) -> bool {
    let Some(gateways) = list.as_array_mut() else { return false };
    let position = gateways.iter().position(|it| it["name"] == gateway["name"]);

    let first = position.map_or(gateway, |position| gateways.remove(position));
    gateways.insert(0, first);
    position.is_none()
}

/// Moves all fields of MeshConfig to `meshConfig`, so that they override the installed ones wherever they are written.
fn with_one_mesh_config(mut overlay: Value) -> Result<Value> {
    let mut moved = json!({});
    for (alias, path) in MESH_CONFIG_ALIASES {
        let (parent, key) = alias.rsplit_once('.').unwrap_or(("", alias));
        let parent = parent.split_terminator('.').try_fold(&mut overlay, |value, key| value.get_mut(key));
        // Templates leave an empty network, and a section without fields.
        let value = parent.and_then(|it| it.as_object_mut()?.shift_remove(key)).filter(|it| !it.is_null() && it != "");
        if let Some(value) = value {
            merge(place(&mut moved, path)?, value);
        }
    }

    merge(&mut overlay, moved);
    Ok(overlay)
}

/// The same for the path of a setting.
fn in_mesh_config(path: &str) -> String {
    let moved = MESH_CONFIG_ALIASES.iter().find_map(|(alias, own)| {
        let rest = path.strip_prefix(alias).filter(|rest| rest.is_empty() || rest.starts_with('.'))?;
        Some(format!("{own}{rest}"))
    });
    moved.unwrap_or_else(|| path.to_owned())
}

/// Istio's built-in profiles, limited to the fields that apply to Isthmus.
fn profile(name: &str) -> Result<Value> {
    let gateways = |ingress: bool, egress: bool| {
        json!({"components": {
            "ingressGateways": [{"name": INGRESS, "enabled": ingress}],
            "egressGateways": [{"name": EGRESS, "enabled": egress}],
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
                match (base.entry(&key).or_insert(Value::Null), value) {
                    (Value::Array(known), Value::Array(elements)) if is_named => {
                        merge_by_name(known, elements, if key.starts_with("in") { INGRESS } else { EGRESS });
                    }
                    (known, value) => merge(known, value),
                }
            }
        }
        (base, overlay) => *base = overlay,
    }
}

/// An element without a name is the gateway of the built-in profiles.
fn merge_by_name(known: &mut Vec<Value>, elements: Vec<Value>, usual_name: &str) {
    for mut element in elements {
        element.as_object_mut().into_iter().for_each(|members| _ = members.entry("name").or_insert(usual_name.into()));
        match known.iter_mut().find(|known| known["name"] == element["name"]) {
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
