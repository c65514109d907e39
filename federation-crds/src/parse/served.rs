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
