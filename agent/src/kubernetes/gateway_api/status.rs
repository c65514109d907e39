//! The status that the objects of the Gateway API should have, and the writes for those that differ. Pure.

use std::collections::BTreeSet;

use config::gateway_api::{CONTROLLER, Condition, ISTIO_CONTROLLER, ListenerStatus, SUPPORTED_FEATURES};
use federation_crds::gateway_api::GROUP;
use federation_crds::{Kind, Manifest, ManifestKey};
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};

use super::inputs::Inputs;
use super::mirror::{Collection, Live, Progress, Target};
use super::programmed::{Outcomes, Verdict, verdict};
use super::write::{Action, Write};
use crate::kubernetes::imports::FIELD_MANAGER;

/// The kinds that have a status, in the order in which they are written.
pub(super) const KINDS: [Kind; 9] = [
    Kind::GatewayClass,
    Kind::ApiGateway,
    Kind::ListenerSet,
    Kind::BackendTlsPolicy,
    Kind::HttpRoute,
    Kind::GrpcRoute,
    Kind::TlsRoute,
    Kind::TcpRoute,
    Kind::UdpRoute,
];
const ROUTES: [Kind; 5] = [Kind::HttpRoute, Kind::GrpcRoute, Kind::TlsRoute, Kind::TcpRoute, Kind::UdpRoute];
/// The types of conditions that the controller writes. Conditions of other types belong to other software, and stay.
const OWN_CONDITIONS: [&str; 8] = [
    "Accepted",
    "Conflicted",
    "InsecureFrontendValidationMode",
    "OverlappingTLSConfig",
    "PartiallyInvalid",
    "Programmed",
    "ResolvedRefs",
    "SupportedVersion",
];

/// Dates the conditions of one object.
#[derive(Clone, Copy)]
struct Stamp<'a> {
    generation: Option<i64>,
    now: &'a str,
}

/// Creates the classes that are missing, and updates each status that differs.
///
/// Routes can be thousands, so only the `unsettled` ones are compared. Those that need another look remain in the set.
pub(super) fn writes(
    inputs: &Inputs<'_>,
    outcomes: Outcomes<'_>,
    unsettled: &mut BTreeSet<ManifestKey>,
    now: Timestamp,
) -> Vec<Write> {
    let now = format!("{now:.0}");
    let mut writes = missing_classes(inputs);
    let routes = std::mem::take(unsettled).into_iter().filter(|key| ROUTES.contains(&key.kind));
    let routes = routes.filter_map(|key| Some((inputs.live(&key)?, key))).map(|(live, key)| (key, live));
    let others = KINDS.into_iter().filter(|kind| !ROUTES.contains(kind)).flat_map(|kind| inputs.objects(kind));
    for (key, live) in others.chain(routes) {
        let stamp = Stamp { generation: live.generation(), now: &now };
        let status = match key.kind {
            Kind::GatewayClass => of_class(inputs, &key, live, stamp),
            Kind::ApiGateway => of_gateway(inputs, outcomes, &key, live, stamp),
            Kind::ListenerSet => of_listener_set(inputs, &key, live, stamp),
            Kind::BackendTlsPolicy => of_policy(inputs, &key, live, stamp),
            _ => of_route(inputs, &key, live, stamp),
        };
        let differs = |status: &Value| {
            status.as_object().into_iter().flatten().any(|(field, value)| live.object["status"][field] != *value)
        };
        let write = status.filter(differs).map(|it| Write::to(Collection::Api(key.kind), live, Action::Status(it)));
        // The status of an unreadable route depends on its parents in the mirror.
        if write.is_some() || live.unreadable.is_some() {
            unsettled.insert(key);
        }
        writes.extend(write);
    }
    writes
}

fn missing_classes(inputs: &Inputs<'_>) -> Vec<Write> {
    let classes = Collection::Api(Kind::GatewayClass);
    let create = |(name, controller): (&str, &str)| {
        let target = Target::new(classes.clone(), "", name);
        let is_missing = inputs.mirror.progress(&target) == Progress::Listed && inputs.mirror.get(&target).is_none();
        let class = json!({
            "metadata": {"name": name, "labels": {"app.kubernetes.io/managed-by": FIELD_MANAGER}},
            "spec": {"controllerName": controller, "description": "Gateways of the Isthmus service mesh"},
        });
        is_missing.then_some(Write { target, version: None, action: Action::Create(class) })
    };
    inputs.own_classes().filter_map(create).collect()
}

fn of_class(inputs: &Inputs<'_>, key: &ManifestKey, live: &Live, stamp: Stamp<'_>) -> Option<Value> {
    let accepted = match &live.unreadable {
        Some(why) => inputs.controller_of_class(live).map(|_| negative("Accepted", "Unsupported", why))?,
        None => inputs.current(key, live).and(inputs.compiled.classes.get(&key.name))?.accepted.clone(),
    };
    let features: Vec<Value> = SUPPORTED_FEATURES.iter().map(|name| json!({"name": name})).collect();
    let supported = super::supported_version::condition(&inputs.mirror.releases);
    let conditions = stamp.conditions(&[accepted, supported], &live.object["status"]);
    Some(json!({"conditions": conditions, "supportedFeatures": features}))
}

fn of_gateway(
    inputs: &Inputs<'_>,
    outcomes: Outcomes<'_>,
    key: &ManifestKey,
    live: &Live,
    stamp: Stamp<'_>,
) -> Option<Value> {
    let previous = &live.object["status"];
    if let Some(why) = &live.unreadable {
        let conditions = stamp.conditions(&["Accepted", "Programmed"].map(|it| negative(it, "Invalid", why)), previous);
        return inputs.controller_of_gateway(live).map(|_| json!({"conditions": conditions, "listeners": null}));
    }
    let Manifest::ApiGateway(gateway) = inputs.current(key, live)? else { return None };
    let compiled = inputs.compiled.gateways.get(key)?;
    let Verdict { accepted, programmed, addresses } = verdict(inputs, outcomes, key, gateway, compiled)?;
    let listeners: Vec<Value> =
        compiled.listeners.iter().map(|listener| of_listener(listener, &programmed, previous, stamp)).collect();
    Some(json!({
        "conditions": stamp.conditions(&[&[accepted, programmed], &compiled.conditions[..]].concat(), previous),
        "attachedListenerSets": gateway.spec.allowed_listeners.as_ref().map(|_| compiled.attached_listener_sets),
        "addresses": Some(addresses).filter(|all| !all.is_empty()),
        "listeners": listeners,
    }))
}

/// An accepted ListenerSet is programmed when the status of its Gateway says so.
fn of_listener_set(inputs: &Inputs<'_>, key: &ManifestKey, live: &Live, stamp: Stamp<'_>) -> Option<Value> {
    let previous = &live.object["status"];
    if let Some(why) = &live.unreadable {
        let conditions = stamp.conditions(&["Accepted", "Programmed"].map(|it| negative(it, "Invalid", why)), previous);
        let controller = controller_of(inputs, key, &live.object["spec"]["parentRef"]);
        return controller.map(|_| json!({"conditions": conditions, "listeners": null}));
    }
    let compiled = inputs.current(key, live).and(inputs.compiled.listener_sets.get(key))?;
    let gateway = inputs.live(&compiled.gateway)?;
    let mut of_gateway = elements(&gateway.object["status"]["conditions"]).iter();
    let of_gateway = match of_gateway.any(|it| it["type"] == "Programmed" && it["status"] == "True") {
        true => Condition { is_true: true, ..negative("Programmed", "Programmed", "") },
        false => negative("Programmed", "Pending", "the Gateway is not programmed"),
    };
    let listeners: Vec<Value> =
        compiled.listeners.iter().map(|it| of_listener(it, &of_gateway, previous, stamp)).collect();
    let accepted = compiled.accepted.clone();
    let programmed = if accepted.is_true { of_gateway } else { Condition { kind: "Programmed", ..accepted.clone() } };
    let listeners = Some(listeners).filter(|all| !all.is_empty());
    Some(json!({"conditions": stamp.conditions(&[accepted, programmed], previous), "listeners": listeners}))
}

/// A valid listener is programmed when its Gateway is.
fn of_listener(listener: &ListenerStatus, of_gateway: &Condition, previous: &Value, stamp: Stamp<'_>) -> Value {
    let mut conditions = listener.conditions.clone();
    for it in conditions.iter_mut().filter(|it| it.kind == "Programmed" && it.is_true && !of_gateway.is_true) {
        *it = negative("Programmed", "Pending", "the Gateway is not programmed");
    }
    let previous = elements(&previous["listeners"]).iter().find(|it| it["name"] == listener.name);
    let kinds: Vec<Value> = listener.supported_kinds.iter().map(|kind| json!({"group": GROUP, "kind": kind})).collect();
    json!({
        "name": listener.name,
        "supportedKinds": kinds,
        "attachedRoutes": listener.attached_routes,
        "conditions": stamp.conditions(&conditions, previous.unwrap_or(&Value::Null)),
    })
}

fn of_route(inputs: &Inputs<'_>, key: &ManifestKey, live: &Live, stamp: Stamp<'_>) -> Option<Value> {
    let own: Vec<Entry> = match &live.unreadable {
        Some(why) => {
            let rejected = vec![negative("Accepted", "UnsupportedValue", why)];
            let parents = elements(&live.object["spec"]["parentRefs"]).iter();
            parents.filter_map(|it| Some((it.clone(), controller_of(inputs, key, it)?, rejected.clone()))).collect()
        }
        None => compiled_entries(inputs, key, live)?,
    };
    with_entries(inputs, live, ["parents", "parentRef"], own, stamp)
}

/// The compiler also gets a policy that cannot be read, reduced to its targets, so that they get no plain text.
fn of_policy(inputs: &Inputs<'_>, key: &ManifestKey, live: &Live, stamp: Stamp<'_>) -> Option<Value> {
    let mut own = compiled_entries(inputs, key, live)?;
    if let Some(why) = &live.unreadable {
        own.iter_mut().for_each(|(.., conditions)| *conditions = vec![negative("Accepted", "Invalid", why)]);
    }
    with_entries(inputs, live, ["ancestors", "ancestorRef"], own, stamp)
}

/// A reference to a parent, its controller, and the conditions there.
type Entry = (Value, &'static str, Vec<Condition>);

fn compiled_entries(inputs: &Inputs<'_>, key: &ManifestKey, live: &Live) -> Option<Vec<Entry>> {
    inputs.current(key, live)?;
    let parents = inputs.compiled.routes.get(key).into_iter().flat_map(|route| &route.parents);
    Some(parents.map(|it| (json!(it.parent), it.controller, it.conditions.clone())).collect())
}

/// The status with our entries in a list that controllers share; `None` if it has them.
fn with_entries(
    inputs: &Inputs<'_>,
    live: &Live,
    [list, reference]: [&str; 2],
    own: Vec<Entry>,
    stamp: Stamp<'_>,
) -> Option<Value> {
    let previous = elements(&live.object["status"][list]);
    let is_same = |one: &Value, other: &Value| ["controllerName", reference].iter().all(|it| one[it] == other[it]);
    let entry = |(parent, controller, conditions): Entry| {
        let mut entry = json!({reference: parent, "controllerName": controller});
        let known = previous.iter().find(|known| is_same(known, &entry));
        entry["conditions"] = stamp.conditions(&conditions, known.unwrap_or(&Value::Null)).into();
        entry
    };
    // Istio writes entries for Services under the name of its gateway controller. Those stay Istio's.
    let is_own = |entry: &Value| {
        let controller = &entry["controllerName"];
        inputs.own_classes().any(|(_, own)| *controller == own)
            && (*controller != ISTIO_CONTROLLER
                || matches!(kind_of(&entry[reference]), Some(Kind::ApiGateway | Kind::ListenerSet)))
    };
    let entries = merged(previous, own.into_iter().map(entry).collect(), is_same, is_own);
    (entries != previous).then(|| json!({list: entries}))
}

fn kind_of(parent: &Value) -> Option<Kind> {
    Kind::find(parent["group"].as_str().unwrap_or(GROUP), parent["kind"].as_str().unwrap_or("Gateway"))
}

/// The controller of an object's parent, if that is ours.
fn controller_of(inputs: &Inputs<'_>, child: &ManifestKey, parent: &Value) -> Option<&'static str> {
    let (namespace, name) = (parent["namespace"].as_str().unwrap_or(&child.namespace), parent["name"].as_str()?);
    let mut key = ManifestKey { kind: kind_of(parent)?, namespace: namespace.to_owned(), name: name.to_owned() };
    match key.kind {
        Kind::Service | Kind::ServiceImport => return Some(CONTROLLER),
        Kind::ListenerSet => key = inputs.compiled.listener_sets.get(&key)?.gateway.clone(),
        Kind::ApiGateway => {}
        _ => return None,
    }
    inputs.controller_of_gateway(inputs.live(&key)?)
}

impl Stamp<'_> {
    /// The conditions that follow those of `previous`. A condition keeps its time until its status changes.
    fn conditions(self, next: &[Condition], previous: &Value) -> Vec<Value> {
        let previous = elements(&previous["conditions"]);
        let dated = |Condition { kind, is_true, reason, message }: &Condition| {
            let status = if *is_true { "True" } else { "False" };
            let same = previous.iter().find(|known| known["type"] == *kind && known["status"] == status);
            let since = same.and_then(|known| known["lastTransitionTime"].as_str()).unwrap_or(self.now);
            json!({
                "type": kind, "status": status, "reason": reason, "message": message,
                "observedGeneration": self.generation, "lastTransitionTime": since,
            })
        };
        let is_own = |known: &Value| OWN_CONDITIONS.iter().any(|kind| known["type"] == *kind);
        merged(previous, next.iter().map(dated).collect(), |one, other| one["type"] == other["type"], is_own)
    }
}

/// A shared list with `own` in the place of our previous entries. All entries keep their places, so that the controllers
/// do not undo each other's order.
fn merged(
    previous: &[Value],
    mut own: Vec<Value>,
    is_same: impl Fn(&Value, &Value) -> bool,
    is_own: impl Fn(&Value) -> bool,
) -> Vec<Value> {
    let mut all = Vec::new();
    for known in previous {
        match own.iter().position(|entry| is_same(known, entry)) {
            Some(index) => all.push(own.remove(index)),
            None if is_own(known) => {}
            None => all.push(known.clone()),
        }
    }
    all.append(&mut own);
    all
}

fn negative(kind: &'static str, reason: &'static str, message: &str) -> Condition {
    Condition { kind, is_true: false, reason, message: message.to_owned() }
}

fn elements(list: &Value) -> &[Value] {
    list.as_array().map(Vec::as_slice).unwrap_or_default()
}
