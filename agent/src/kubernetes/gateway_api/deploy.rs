//! Which Gateways get objects, and the writes that create, update and delete them. Pure.

use std::collections::BTreeMap;

use config::gateway_api::{GatewayStatus, Proxies};
use federation_crds::gateway_api::ApiGateway;
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;
use serde_json::Value;

use super::infrastructure::{Infrastructure, Settings};
use super::inputs::Inputs;
use super::metadata::{MANAGED_BY, NAME_MAX, object_name};
use super::mirror::{Collection, Live, Mirror, Part, Progress, Target, owner, shortened};
use super::scaling::with_present_replicas;
use super::write::{Action, Write};
use crate::kubernetes::status::InForce;

/// No Gateway is deployed in these namespaces, whose pods are trusted as parts of the mesh.
const OWN_NAMESPACES: [&str; 3] = [mesh::model::SYSTEM_NAMESPACE, "isthmus-hub", "isthmus-cni"];

/// The objects of each accepted Gateway that needs its own pods.
pub(super) type Deployments = BTreeMap<ManifestKey, Result<Infrastructure, Obstacle>>;

/// Why the objects of a Gateway are not written. Objects that exist stay, so that a mistake does not cost its address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// A first list is not complete.
    NotKnownYet,
    InvalidParameters(String),
    /// Any other reason, as a message.
    Blocked(String),
}

/// The Gateways that the compiler has accepted and that need their own pods.
fn managed<'a>(inputs: &Inputs<'a>) -> Vec<(ManifestKey, &'a ApiGateway, &'a GatewayStatus)> {
    let managed = |(key, live): (ManifestKey, &Live)| {
        let Manifest::ApiGateway(gateway) = inputs.current(&key, live)? else { return None };
        let status = inputs.compiled.gateways.get(&key)?;
        let is_wanted = status.accepted.is_true && status.proxies == Proxies::Managed && !live.is_being_deleted();
        is_wanted.then_some((key, &**gateway, status))
    };
    inputs.objects(Kind::ApiGateway).filter_map(managed).collect()
}

/// The ConfigMaps that accepted Gateways name.
pub(super) fn parameters(in_force: &InForce) -> impl Iterator<Item = Target> {
    in_force.inventory.manifests.of_kind(Kind::ApiGateway).filter_map(|manifest| {
        let Manifest::ApiGateway(gateway) = manifest else { return None };
        in_force.gateway_api.gateways.get(&manifest.key()).filter(|status| status.accepted.is_true)?;
        parameters_of(gateway)
    })
}

fn parameters_of(gateway: &ApiGateway) -> Option<Target> {
    let name = &gateway.spec.infrastructure.as_ref()?.parameters_ref.as_ref()?.name;
    let namespace = gateway.metadata.namespace.as_ref()?;
    Some(Target::new(Collection::Parameters(namespace.clone(), name.clone()), namespace, name))
}

/// What should exist. `settings` is `None` if the agent may not deploy gateways.
pub(super) fn desired(inputs: &Inputs<'_>, settings: Option<Settings<'_>>) -> Deployments {
    let of = |key: &ManifestKey, gateway: &ApiGateway, status: &GatewayStatus| {
        check_key(key).map_err(Obstacle::Blocked)?;
        let settings =
            settings.filter(|_| inputs.mirror.covers(&key.namespace)).ok_or_else(|| not_allowed(&key.namespace))?;
        let infrastructure = Infrastructure::of(gateway, status, patches(inputs.mirror, gateway)?, settings)
            .map_err(|why| Obstacle::InvalidParameters(shortened(&why)))?;
        for (part, object) in &infrastructure.objects {
            let target = part.named(&key.namespace, &infrastructure.name);
            require_listed(inputs.mirror, &target)?;
            if inputs.mirror.get(&target).is_some_and(|live| !has_same_owner(object, &live.object)) {
                return Err(Obstacle::Blocked(taken(&target)));
            }
        }
        Ok(infrastructure)
    };
    managed(inputs).into_iter().map(|(key, gateway, status)| (key.clone(), of(&key, gateway, status))).collect_tree()
}

fn not_allowed(namespace: &str) -> Obstacle {
    Obstacle::Blocked(format!(
        "Isthmus is not allowed to deploy gateways in this namespace; hint: add {namespace} to the list of `hubctl install \
         --managed-gateways-in` or of the Helm value managedGatewaysIn, or name the Service of an existing gateway in an \
         address of type Hostname"
    ))
}

fn check_key(key: &ManifestKey) -> Result<(), String> {
    if OWN_NAMESPACES.contains(&key.namespace.as_str()) {
        return Err(format!("gateways cannot be deployed in {}; hint: use another namespace", key.namespace));
    }
    if key.name.len() > NAME_MAX {
        return Err(format!("the Gateway's name does not fit into a label; hint: use at most {NAME_MAX} characters"));
    }
    Ok(())
}

pub(super) fn require_listed(mirror: &Mirror, target: &Target) -> Result<(), Obstacle> {
    match mirror.progress(target) {
        Progress::Listed => Ok(()),
        Progress::Waiting => Err(Obstacle::NotKnownYet),
        Progress::Forbidden(why) => {
            Err(Obstacle::Blocked(format!("{why}; hint: run `hubctl install` or `helm upgrade` to restore the role")))
        }
    }
}

fn patches<'a>(mirror: &'a Mirror, gateway: &ApiGateway) -> Result<&'a Value, Obstacle> {
    let Some(target) = parameters_of(gateway) else { return Ok(&Value::Null) };
    require_listed(mirror, &target)?;
    let missing = || format!("{target} not found; hint: create it, or remove spec.infrastructure.parametersRef");
    mirror.get(&target).map(|map| &map.object["data"]).ok_or_else(|| Obstacle::InvalidParameters(missing()))
}

/// Whether the Gateway that owns a desired object also owns an existing one.
pub(super) fn has_same_owner(desired: &Value, existing: &Value) -> bool {
    owner(desired).zip(owner(existing)).is_some_and(|(desired, existing)| desired["uid"] == existing["uid"])
}

/// The message for an object that has the name of a Gateway's object.
pub(super) fn taken(target: &Target) -> String {
    format!("{target} exists and does not belong to this Gateway; hint: delete it, or rename the Gateway")
}

/// What differs. Each list is written in its order, and ends at its first failure.
pub(super) fn writes(inputs: &Inputs<'_>, deployments: &Deployments) -> Vec<Vec<Write>> {
    let wanted = deployments.iter().filter_map(|(key, it)| Some((key, it.as_ref().ok()?)));
    let updates = wanted.flat_map(|(key, infrastructure)| updates(inputs.mirror, &key.namespace, infrastructure));
    let deletions = Part::ALL.map(Collection::Part).into_iter().flat_map(|collection| {
        let abandoned = inputs.mirror.all(&collection).filter(|live| is_abandoned(inputs, live));
        abandoned.map(move |live| vec![Write::to(collection.clone(), live, Action::Delete)])
    });
    updates.chain(deletions).collect()
}

/// Once the service account is the Gateway's, an object that the API server rejects holds up no other.
fn updates(mirror: &Mirror, namespace: &str, infrastructure: &Infrastructure) -> Vec<Vec<Write>> {
    let target = |part: Part| part.named(namespace, &infrastructure.name);
    let write = |part: Part| {
        let live = mirror.get(&target(part));
        let action = action(infrastructure, part, live)?;
        Some(Write { target: target(part), version: live.map(|it| it.metadata("resourceVersion").to_owned()), action })
    };
    let writes = Part::ALL.into_iter().filter_map(write);
    match mirror.get(&target(Part::ServiceAccount)) {
        Some(_) => writes.map(|write| vec![write]).collect(),
        None => vec![writes.collect()],
    }
}

fn action(infrastructure: &Infrastructure, part: Part, live: Option<&Live>) -> Option<Action> {
    let Some((_, desired)) = infrastructure.objects.iter().find(|(own, _)| *own == part) else {
        let (_, account) = infrastructure.objects.first()?;
        return live.filter(|it| has_same_owner(account, &it.object) && !it.is_being_deleted()).map(|_| Action::Delete);
    };
    let Some(live) = live else { return Some(Action::Apply(desired.clone())) };
    let desired = match part == Part::Deployment && infrastructure.has(Part::HorizontalPodAutoscaler) {
        true => with_present_replicas(desired, &live.object),
        false => desired.clone(),
    };
    (!is_applied(&desired, &live.object)).then_some(Action::Apply(desired))
}

/// Whether the object's Gateway has moved to another class or to existing pods. The garbage collector deletes the objects
/// of a deleted Gateway.
fn is_abandoned(inputs: &Inputs<'_>, live: &Live) -> bool {
    let is_ours = live.object["metadata"]["labels"][MANAGED_BY.0] == MANAGED_BY.1 && !live.is_being_deleted();
    let Some(owner) = owner(&live.object).filter(|_| is_ours && inputs.mirror.covers(live.metadata("namespace")))
    else {
        return false;
    };
    let (namespace, name) = (live.metadata("namespace"), owner["name"].as_str().unwrap_or_default());
    let gateway = inputs.mirror.get(&Target::new(Collection::Api(Kind::ApiGateway), namespace, name));
    let Some(gateway) = gateway.filter(|gateway| owner["uid"] == gateway.metadata("uid")) else { return false };
    let key = ManifestKey { kind: Kind::ApiGateway, namespace: namespace.to_owned(), name: name.to_owned() };
    let Some(Manifest::ApiGateway(gateway)) = inputs.current(&key, gateway) else { return false };
    match inputs.compiled.gateways.get(&key).map(|status| &status.proxies) {
        Some(Proxies::Existing(services)) => services.iter().all(|service| service.name() != live.metadata("name")),
        _ => object_name(name, &gateway.spec.gateway_class_name) != live.metadata("name"),
    }
}

/// Whether an existing object has all fields of a desired one. The API server adds defaults, and omits the kind in lists.
fn is_applied(desired: &Value, existing: &Value) -> bool {
    match (desired, existing) {
        (Value::Object(members), _) => members.iter().all(|(key, value)| {
            (["apiVersion", "kind"].contains(&key.as_str()) && existing[key].is_null())
                || is_applied(value, &existing[key])
        }),
        (Value::Array(desired), Value::Array(existing)) => {
            desired.len() == existing.len() && desired.iter().zip(existing).all(|(one, other)| is_applied(one, other))
        }
        _ => desired == existing,
    }
}
