//! What a change removes from an installation, or exposes. Pure.

use k8s_openapi::api::core::v1::Service;
use kube::ResourceExt as _;
use serde::Deserialize as _;
use serde_json::Value;

use super::changes::{Action, Change};
use super::exposure::Exposure;
use super::load_balancers::LoadBalancers;
use super::manifests::NAME_LABEL;
use super::object::Object;

/// Lists that say where something is. A new list moves it, and removes nothing.
const ADDRESSES: [&str; 3] = ["hubAddresses", "gateways.addresses", "nodes"];
/// Keys whose removal means nothing by itself, because the objects show the effect.
const DERIVED: [&str; 1] = ["otherNodes"];
/// The keys by which the items of a list are told apart.
const ITEM_NAMES: [&str; 3] = ["name", "cluster", "key"];
/// Settings that protect only while they have this value.
const PROTECTIONS: [(&str, &str); 2] =
    [("config.agent.acceptance", "manual"), ("meshConfig.outboundTrafficPolicy.mode", "REGISTRY_ONLY")];

/// The settings that `after` lacks, and the protections that it ends. Values can be secret, so only keys are named.
pub(crate) fn of_values(before: &Value, after: &Value) -> Vec<String> {
    let mut risks = Vec::new();
    add_losses("", before, after, &mut risks);
    risks
}

fn add_losses(path: &str, before: &Value, after: &Value, risks: &mut Vec<String>) {
    let below = |key: &str| format!("{path}.{key}").trim_start_matches('.').to_owned();
    match (before, after) {
        _ if before == after || DERIVED.contains(&path) => {}
        (Value::Object(members), _) => {
            members.iter().for_each(|(key, it)| add_losses(&below(key), it, &after[key], risks))
        }
        (Value::Array(_), Value::Array(kept)) if ADDRESSES.contains(&path) && !kept.is_empty() => {}
        (Value::Array(items), _) => add_lost_items(path, items, after.as_array().map_or(&[], Vec::as_slice), risks),
        (Value::String(value), _) if PROTECTIONS.contains(&(path, value)) => {
            risks.push(format!("ends {path}: {value}"))
        }
        (_, Value::Null) => risks.push(format!("removes the setting {path}")),
        _ => {}
    }
}

fn add_lost_items(path: &str, items: &[Value], kept: &[Value], risks: &mut Vec<String>) {
    let name = |item: &Value| ITEM_NAMES.iter().find_map(|key| item[key].as_str()).or(item.as_str()).map(str::to_owned);

    for (index, item) in items.iter().enumerate().filter(|(_, item)| !kept.contains(item)) {
        match name(item) {
            Some(own) if let Some(same) = kept.iter().find(|it| name(it).as_ref() == Some(&own)) => {
                add_losses(&format!("{path}[{own}]"), item, same, risks);
            }
            Some(own) => risks.push(format!("removes {own} from {path}")),
            None => risks.push(format!("removes item {} of {path}", index + 1)),
        }
    }
}

/// The objects that are deleted, and the Services that more clients can reach. They show what values do not: a setting that
/// was recorded elsewhere, or changed with `kubectl`.
///
/// A new Service exposes nothing if one of the `installed` ones of its component is as open.
pub(crate) fn of_changes<'a>(
    changes: impl Iterator<Item = &'a Change>,
    installed: &[Service],
    platform: &LoadBalancers,
) -> Vec<String> {
    let mut risks = Vec::new();
    for change in changes {
        let name = change.object.full_name();
        match change.object.resource.kind.as_str() {
            _ if change.action == Action::Delete => risks.push(deletion(&change.object)),
            "Service" => {
                // The annotation of another cloud does not make a load balancer internal, but the platform may be misjudged.
                let widening = widening(change, installed, |it| Exposure::on(it, platform))
                    .or_else(|| widening(change, installed, Exposure::of));
                risks.extend(widening.map(|it| format!("exposes the {name}: it {it}")));
            }
            "ConfigMap" if change.object.name == "istio" => {
                let [before, after] = [&change.before, &change.after].map(mesh_config);
                add_losses("meshConfig", &before, &after, &mut risks);
            }
            _ => {}
        }
    }
    risks
}

pub(crate) fn deletion(object: &Object) -> String {
    format!("deletes the {}", object.full_name())
}

/// The Services that would be more open on this platform than the `earlier` ones of the same names were elsewhere.
pub(crate) fn of_moving(earlier: &[Service], services: &[Service], platform: &LoadBalancers) -> Vec<String> {
    let widening = |service: &Service| {
        let before = earlier.iter().find(|it| it.name_any() == service.name_any())?;
        let widening = Exposure::on(service, platform).widening(&Exposure::of(before))?;
        Some(format!("exposes the Service {}, unlike the one that it follows: it {widening}", service.name_any()))
    };
    services.iter().filter_map(widening).collect()
}

/// A line for each of these new objects that is a Service which can be reached from outside its cluster.
pub(crate) fn exposed<'a>(objects: impl IntoIterator<Item = &'a Object>) -> Vec<String> {
    let line = |object: &Object| {
        let service = Service::deserialize(&object.content).ok().filter(|_| object.resource.kind == "Service")?;
        Some(format!("+ {}, which {}", object.full_name(), Exposure::of(&service).widening(&Exposure::NONE)?))
    };
    objects.into_iter().filter_map(line).collect()
}

fn widening(change: &Change, installed: &[Service], exposure: impl Fn(&Service) -> Exposure) -> Option<String> {
    let service = Service::deserialize(&change.after).ok()?;
    let after = exposure(&service);
    if let Ok(before) = Service::deserialize(&change.before) {
        return after.widening(&exposure(&before));
    }

    let component = |it: &Service| (it.namespace(), it.labels().get(NAME_LABEL).cloned());
    let mut siblings = installed.iter().filter(|it| component(it) == component(&service));
    after.widening(&Exposure::NONE).filter(|_| siblings.all(|it| after.widening(&exposure(it)).is_some()))
}

fn mesh_config(config_map: &Value) -> Value {
    config_map["data"]["mesh"].as_str().and_then(|text| serde_saphyr::from_str(text).ok()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn losses(before: &str, after: &str) -> Vec<String> {
        let [before, after] = [before, after].map(|text| serde_saphyr::from_str::<Value>(text).unwrap());
        of_values(&before, &after)
    }

    #[test]
    fn a_removal_is_a_risk_and_a_new_value_is_not() {
        for (before, after, expected) in [
            ("{a: 1, b: [x]}", "{a: 2, b: [x, y], c: 1}", &[][..]),
            ("{hubAddresses: ['a:1']}", "{hubAddresses: ['b:1']}", &[]),
            ("{joins: [{cluster: a, issuer: x}]}", "{joins: [{cluster: a, issuer: z}]}", &[]),
            ("{hubProxy: 'http://user:secret@a'}", "{}", &["removes the setting hubProxy"]),
            ("{a: {b: {c: 1}, d: {}}}", "{}", &["removes the setting a.b.c"]),
            ("{relays: [a, b]}", "{relays: [b]}", &["removes a from relays"]),
            ("{joins: [{cluster: a}]}", "{joins: [{cluster: b}]}", &["removes a from joins"]),
            (
                "{config: {agent: {acceptance: manual}}}",
                "{config: {agent: {acceptance: auto}}}",
                &["ends config.agent.acceptance: manual"],
            ),
        ] {
            assert_eq!(losses(before, after), expected, "{before} -> {after}");
        }
    }

    fn service(component: &str, kind: &str) -> Service {
        let metadata = json!({"name": "new", "namespace": "a", "labels": {NAME_LABEL: component}});
        serde_json::from_value(json!({"metadata": metadata, "spec": {"type": kind}})).unwrap()
    }

    #[test]
    fn a_new_service_exposes_something_unless_its_component_is_as_open() {
        let installed = [service("gateway", "NodePort")];
        for (component, kind, is_risk) in [
            ("gateway", "NodePort", false),
            ("gateway", "LoadBalancer", true),
            ("ingress", "NodePort", true),
            ("ingress", "ClusterIP", false),
        ] {
            let change = Change::new(Action::Create, Object::new(&service(component, kind)).unwrap());
            let risks = of_changes([change].iter(), &installed, &LoadBalancers::Other);
            assert_eq!(!risks.is_empty(), is_risk, "{component} {kind}");
        }
    }

    #[test]
    fn the_annotation_of_another_cloud_keeps_no_load_balancer_internal() {
        let with = |key: &str, value: &str| {
            let mut service = service("gateway", "LoadBalancer");
            service.annotations_mut().insert(key.to_owned(), value.to_owned());
            Object::new(&service).unwrap()
        };
        let of_google = with("networking.gke.io/load-balancer-type", "Internal");
        let of_azure = with("service.beta.kubernetes.io/azure-load-balancer-internal", "true");

        let change = Change { before: of_google.content, ..Change::new(Action::Create, of_azure) };
        let risks = of_changes([change].iter(), &[], &LoadBalancers::Google);
        assert_eq!(risks, ["exposes the Service a/new: it gets a public load balancer"]);
    }
}
