//! Compares what the agent wants with what the API server has: a pure function.

use std::collections::{BTreeMap, BTreeSet};

use mesh::CollectTree as _;
use serde_json::Value;

use super::objects::{FIELD_MANAGER, Part, PartKey, SERVICE_NAME};
use super::observed::{Observed, is_terminating};
use super::slices::KUBERNETES_SERVICE_NAME;

/// One request to the API server.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Change {
    /// Server-side apply.
    Apply {
        /// The fields, with `apiVersion`, `kind` and the object's name.
        fields: Value,
        /// Whether the object is new. Then one that exists after all belongs to somebody else.
        new: bool,
    },
    /// Deletes the object, if it still has this uid.
    Delete {
        /// The object's UID.
        uid: String,
    },
}

/// The changes that lead from what is observed to what is desired.
pub(crate) fn diff(desired: &BTreeMap<PartKey, Value>, observed: &Observed) -> Vec<(PartKey, Change)> {
    let mut changes = Vec::new();
    for (key, fields) in desired {
        let known = observed.get(&key.object());
        // An apply cannot remove a selector, and Kubernetes would keep the EndpointSlices that it has made for it.
        if let Some(service) = known.filter(|it| key.part == Part::Service && has_selector(it)) {
            changes.extend(
                (!is_terminating(service)).then(|| (key.clone(), Change::Delete { uid: uid(service).to_owned() })),
            );
            continue;
        }
        // A status cites the generation of its object, which a write of the object changes.
        let waits = |known: &Value| {
            let object = desired.get(&key.object()).filter(|_| key.part == Part::ImportStatus);
            object.is_some_and(|fields| !is_in_force(Part::Import, fields, known))
        };
        if known.is_none_or(|known| !is_in_force(key.part, fields, known) && !waits(known)) {
            changes.push((key.clone(), Change::Apply { fields: fields.clone(), new: known.is_none() }));
        }
    }

    let new_slices = desired.iter().filter(|(key, _)| key.part == Part::EndpointSlice && observed.get(key).is_none());
    let awaited: BTreeSet<_> = new_slices.flat_map(|(_, slice)| targets(slice)).collect_tree();
    let ours: Vec<(PartKey, &Value)> = observed.ours().filter(|(_, object)| !is_terminating(object)).collect();
    let (wanted, unwanted): (Vec<_>, Vec<_>) = ours.into_iter().partition(|(key, _)| desired.contains_key(key));
    let owners: BTreeSet<&str> =
        wanted.iter().filter(|(key, _)| key.part == Part::Import).map(|(_, object)| uid(object)).collect_tree();
    for (key, object) in unwanted {
        let owner = object["metadata"]["ownerReferences"][0]["uid"].as_str();
        // A slice stays until the one that takes over its endpoints exists, so that the Service is never without them.
        let awaits_successor = targets(object).any(|target| awaited.contains(&target));
        // The garbage collector deletes what belongs to a ServiceImport that is gone.
        if !awaits_successor && owner.is_none_or(|owner| owners.contains(owner)) {
            changes.push((key, Change::Delete { uid: uid(object).to_owned() }));
        }
    }
    changes
}

/// Removes the status of each import whose derived Service these changes create. That status would say `Pending` only
/// until the next round. If the Service is rejected, a later round does not try it again at once and writes the status.
pub(crate) fn postpone_statuses(changes: &mut Vec<(PartKey, Change)>) {
    let status_of = |(key, change): &(PartKey, Change)| match change {
        Change::Apply { fields, new: true } if key.part == Part::Service => {
            Some(PartKey::new(Part::ImportStatus, &key.namespace, fields["metadata"]["labels"][SERVICE_NAME].as_str()?))
        }
        _ => None,
    };
    let postponed: BTreeSet<PartKey> = changes.iter().filter_map(status_of).collect_tree();
    changes.retain(|(key, _)| !postponed.contains(key));
}

/// The addresses of a slice, each with the namespace and the name of the Service that leads to it.
fn targets(slice: &Value) -> impl Iterator<Item = [&str; 3]> {
    let metadata = &slice["metadata"];
    slice["endpoints"].as_array().into_iter().flatten().filter_map(move |endpoint| {
        let service = metadata["labels"][KUBERNETES_SERVICE_NAME].as_str()?;
        Some([metadata["namespace"].as_str()?, service, endpoint["addresses"][0].as_str()?])
    })
}

/// Somebody has added it, and so put local pods behind the address of an import.
fn has_selector(service: &Value) -> bool {
    service["spec"]["selector"].as_object().is_some_and(|labels| !labels.is_empty())
}

fn uid(object: &Value) -> &str {
    object["metadata"]["uid"].as_str().unwrap_or_default()
}

/// Whether an object has the applied fields, and none of those that the agent applied earlier and no longer wants.
pub(crate) fn is_in_force(part: Part, fields: &Value, object: &Value) -> bool {
    let subresource = if part == Part::ImportStatus { Some("status") } else { None };
    let entries = object["metadata"]["managedFields"].as_array().into_iter().flatten();
    let mut applied = entries.filter(|entry| {
        let (manager, operation) = (&entry["manager"], &entry["operation"]);
        manager == FIELD_MANAGER && operation == "Apply" && entry["subresource"].as_str() == subresource
    });
    has(object, fields) && !applied.any(|entry| is_left_over(&entry["fieldsV1"], fields))
}

/// Whether an object has these fields. It may have others: defaults, and what other managers set.
fn has(object: &Value, fields: &Value) -> bool {
    match (object, fields) {
        (Value::Object(object), Value::Object(fields)) => {
            fields.iter().all(|(name, field)| has(object.get(name).unwrap_or(&Value::Null), field))
        }
        (Value::Array(object), Value::Array(fields)) => {
            // Others may add conditions. The API server may keep the elements of a list in another order.
            let is_condition = |field: &Value| field.get("lastTransitionTime").is_some();
            let complete = object.len() == fields.len() || fields.iter().any(is_condition);
            complete && fields.iter().all(|field| object.contains(field))
        }
        // The API server leaves out what is empty, or writes null.
        (Value::Null, Value::Object(fields)) => fields.is_empty(),
        (Value::Null, Value::Array(fields)) => fields.is_empty(),
        _ => object == fields,
    }
}

/// Whether a set of owned fields (`{"f:spec": {"f:ports": {}}}`) has one that is missing in what would be applied.
fn is_left_over(owned: &Value, fields: &Value) -> bool {
    let owned = owned.as_object().into_iter().flatten();
    let named = owned.filter_map(|(name, below)| Some((name.strip_prefix("f:")?, below)));
    named.into_iter().any(|(name, below)| match fields.get(name) {
        Some(field) => is_left_over(below, field),
        None => true,
    })
}
