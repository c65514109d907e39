//! Objects as an API server returns them.

use serde_json::{Value, json};

use super::{describe, other_kinds};
use crate::error::{FieldErrors, ManifestErrors};
use crate::manifest::{Kind, Manifest};
use crate::{schema, validate};

/// Reads an object that an API server returned. What the server and other controllers add to the user's text is no error: the
/// status, and `metadata` of any content. In a list, objects of Kubernetes' own kinds have neither `apiVersion` nor `kind`.
/// `origin` is part of the errors.
pub fn parse_served(kind: Kind, object: Value, origin: &str) -> Result<Manifest, ManifestErrors> {
    parse(kind, object, origin, FieldErrors::is_usable)
}

/// As [`parse_served`], but a BackendTLSPolicy that cannot be read keeps its targets. It is then invalid, so they get no
/// traffic. If it were left out, they would get plain text.
pub fn parse_served_or_closed(kind: Kind, object: Value, origin: &str) -> Result<Manifest, ManifestErrors> {
    if kind != Kind::BackendTlsPolicy {
        return parse_served(kind, object, origin);
    }
    let known = |it: &Value| json!({"group": it["group"], "kind": it["kind"], "name": it["name"], "sectionName": it["sectionName"]});
    let targets: Vec<Value> = object["spec"]["targetRefs"].as_array().into_iter().flatten().map(known).collect();
    let closed = json!({"metadata": object["metadata"], "spec": {"targetRefs": targets}});
    parse_served(kind, object, origin).or_else(|errors| parse_served(kind, closed, origin).map_err(|_| errors))
}

/// As [`parse_served`], for an object that is not stored yet: admission rules hold too.
pub fn admit_served(kind: Kind, object: Value, origin: &str) -> Result<Manifest, ManifestErrors> {
    parse(kind, object, origin, |errors| errors.0.is_empty())
}

fn parse(
    kind: Kind,
    object: Value,
    origin: &str,
    passes: fn(&FieldErrors) -> bool,
) -> Result<Manifest, ManifestErrors> {
    let mut object = schema::without_nulls(object);
    if let Value::Object(members) = &mut object {
        members.remove("status");
        // All versions of a kind have one schema.
        members.insert("apiVersion".to_owned(), json!(kind.api_versions()[0]));
        members.insert("kind".to_owned(), json!(kind.as_str()));
    }
    if let Some(namespace) = other_kinds::namespace(&object) {
        return Ok(namespace);
    }
    let mut errors = FieldErrors::default();
    let manifest = Manifest::read(kind, &object, &mut errors);
    if let Some(manifest) = &manifest {
        validate::check(manifest, &mut errors);
    }
    match manifest {
        Some(manifest) if passes(&errors) => Ok(manifest),
        _ => Err(errors.of_object(origin, &describe(&object))),
    }
}
