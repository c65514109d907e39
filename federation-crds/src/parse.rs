//! Parses text into manifests: splits it into documents, finds the kind, checks the schema, deserializes, validates.

mod documents;
mod other_kinds;
mod rejected;
mod salvage;
mod served;
mod text;
mod values;

use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::descriptor::Scope;
use crate::error::{FieldError, FieldErrors, ManifestError, ManifestErrors};
use crate::manifest::{Kind, Manifest};
use crate::{schema, suggest, unsupported_kinds, validate};
use documents::Document;

pub use documents::split_json;
pub use other_kinds::is_of_other_kind;
pub use rejected::Rejected;
pub use salvage::read_field;
pub use served::{admit_served, parse_served};
pub use text::{FILE_MAX, decode, is_manifest_name, too_large};
pub use values::{explain_yaml_error, yaml_options};

/// What manifests are read for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// To let them into a cluster: every rule holds.
    Admit,
    /// To report on them. They may be meant for Kubernetes, so its Ingress, NetworkPolicy and Endpoints are skipped.
    Analyze,
    /// To put into force what a cluster has. Breaking an admission rule is a warning: an earlier release may have let the
    /// object in, and an upgrade must not take it and the policies beside it away.
    Run,
}

/// All that a text contains.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Reading {
    /// The objects that can be compiled.
    pub manifests: Vec<Manifest>,
    /// The objects of kinds that do not concern the mesh.
    pub others: Vec<Value>,
    /// Why objects are rejected, or the whole text.
    pub errors: Vec<ManifestError>,
    /// What can still be read of the rejected objects.
    pub rejected: Vec<Rejected>,
    /// Admission rules that are broken, with [`Purpose::Run`].
    pub warnings: Vec<ManifestError>,
}

impl Reading {
    /// Rejects the AuthorizationPolicies that break an admission rule, unless `is_stored` says that they were let in before.
    /// Such a policy does not restrict what it was meant to, and no webhook stands between a directory and its agent.
    #[must_use]
    pub fn with_new_policies_admitted(mut self, is_stored: impl Fn(&Manifest) -> bool) -> Self {
        let warned = BTreeSet::from_iter(self.warnings.iter().map(|warning| warning.object.as_str()));
        let breaks_rule =
            |it: &Manifest| it.kind() == Kind::AuthorizationPolicy && warned.contains(&*it.key().to_string());
        let policies = Vec::from_iter(self.manifests.extract_if(.., |it| breaks_rule(it) && !is_stored(it)));

        let names = BTreeSet::from_iter(policies.iter().map(|policy| policy.key().to_string()));
        self.errors.extend(self.warnings.extract_if(.., |warning| names.contains(&warning.object)));
        self.rejected.extend(policies.iter().filter_map(Rejected::of_manifest));
        self
    }

    /// All manifests, or none if there is an error.
    pub fn into_manifests(self) -> Result<Vec<Manifest>, ManifestErrors> {
        if self.errors.is_empty() { Ok(self.manifests) } else { Err(ManifestErrors(self.errors)) }
    }
}

/// Parses all manifests of a text for [`Purpose::Admit`]. If there is any error, no manifest is returned.
pub fn parse_manifests(text: &str, origin: &str) -> Result<Vec<Manifest>, ManifestErrors> {
    read_manifests(text, origin, Purpose::Admit).into_manifests()
}

/// Reads a text of YAML documents or JSON objects to its end; `origin` (a file name) is part of the errors. Empty documents
/// are skipped, and a list counts as its items.
pub fn read_manifests(text: &str, origin: &str, purpose: Purpose) -> Reading {
    read_manifests_with(text, origin, purpose, |_, _| Ok(()))
}

/// An additional validation of an object. Its second argument is the origin.
pub type Validation = fn(&Manifest, &str) -> Result<(), ManifestErrors>;

/// As [`read_manifests`], with a validation of content that this crate cannot read, such as MeshConfig.
pub fn read_manifests_with(text: &str, origin: &str, purpose: Purpose, validation: Validation) -> Reading {
    if text.len() > FILE_MAX {
        return Reading { errors: too_large(origin).0, ..Reading::default() };
    }
    let mut parser = ManifestParser { origin, purpose, validation, reading: Reading::default(), seen: BTreeMap::new() };
    for document in documents::split(text) {
        match objects_of(&document, origin) {
            Ok(objects) => objects.into_iter().for_each(|object| parser.object(&document, object)),
            Err(errors) => {
                parser.reading.errors.extend(errors.0);
                parser.reading.rejected.extend(Rejected::of_text(document.text));
            }
        }
    }
    parser.reading
}

/// The objects that [`read_manifests`] finds in a text, as they are written: of any kind, and not validated.
pub fn parse_untyped(text: &str, origin: &str) -> Result<Vec<Value>, ManifestErrors> {
    let mut objects = Vec::new();
    for document in documents::split(text) {
        objects.extend(objects_of(&document, origin)?);
    }
    Ok(objects)
}

fn objects_of(document: &Document<'_>, origin: &str) -> Result<Vec<Value>, ManifestErrors> {
    values::objects(document.text).map_err(|(line, error)| {
        let error = FieldError::new("", error).of_object(origin, "");
        ManifestErrors(vec![ManifestError { document: document.number, line: document.line + line, ..error }])
    })
}

/// The manifests and errors so far.
struct ManifestParser<'a> {
    origin: &'a str,
    purpose: Purpose,
    validation: Validation,
    reading: Reading,
    /// Key of an object → its document.
    seen: BTreeMap<crate::ManifestKey, usize>,
}

impl ManifestParser<'_> {
    fn object(&mut self, document: &Document<'_>, value: Value) {
        if is_of_other_kind(&value) || (self.purpose == Purpose::Analyze && other_kinds::is_for_kubernetes(&value)) {
            return self.reading.others.push(value);
        }
        if let Some(namespace) = other_kinds::namespace(&value) {
            let is_first = self.seen.insert(namespace.key(), document.number).is_none();
            return self.reading.manifests.extend(is_first.then_some(namespace));
        }
        let value = schema::without_nulls(value);
        let mut errors = FieldErrors::default();
        let manifest = read(&value, &mut errors);
        if let Some(Err(ManifestErrors(found))) = manifest.as_ref().map(|it| (self.validation)(it, self.origin)) {
            found.into_iter().for_each(|error| errors.add(error.path, error.message, error.hint));
        }

        if let Some(manifest) = manifest.filter(|_| errors.is_usable()) {
            match self.seen.insert(manifest.key(), document.number) {
                None => self.reading.manifests.push(manifest),
                Some(first) => errors.add(
                    "metadata.name",
                    format!("the same object is already defined in document {first}"),
                    "remove one of the two",
                ),
            }
        }
        if !errors.is_usable() {
            self.reading.rejected.extend(Rejected::of_value(value.clone()));
        }

        for error in errors.0 {
            let tolerated = error.admission_only && self.purpose == Purpose::Run;
            let list = if tolerated { &mut self.reading.warnings } else { &mut self.reading.errors };
            let error = error.of_object(self.origin, &describe(&value));
            list.push(ManifestError { document: document.number, line: document.line, ..error });
        }
    }
}

/// Reads one object. It stops after the first stage with errors: an object that violates the schema cannot be validated.
fn read(value: &Value, errors: &mut FieldErrors) -> Option<Manifest> {
    let kind = find_kind(value, errors)?;
    let mut manifest = match foreign_status(value) {
        Some(rest) => Manifest::read(kind, &rest, errors)?,
        None => Manifest::read(kind, value, errors)?,
    };
    if kind.descriptor().scope == Scope::Namespaced {
        manifest.metadata_mut().namespace.get_or_insert_with(|| "default".to_owned());
    }
    validate::check(&manifest, errors);
    Some(manifest)
}

/// An object of Istio or of the Gateway API without its status, which controllers write and which is not configuration.
fn foreign_status(value: &Value) -> Option<Value> {
    let api_version = value.get("apiVersion")?.as_str()?;
    let (group, _) = api_version.split_once('/')?;
    let is_foreign = group.ends_with(".istio.io") || group == crate::gateway_api::GROUP;
    let mut members = value.as_object().filter(|members| is_foreign && members.contains_key("status"))?.clone();
    members.remove("status");
    Some(Value::Object(members))
}

pub(crate) fn typed<T: DeserializeOwned>(schema: &Value, value: &Value, errors: &mut FieldErrors) -> Option<Box<T>> {
    schema::check(schema, value, "", errors);
    if !errors.is_usable() {
        return None;
    }
    match serde_json::from_value(value.clone()) {
        Ok(object) => Some(Box::new(object)),
        // Constraints that a schema cannot express, such as the format of a time.
        Err(error) => {
            errors.add(
                "",
                error.to_string(),
                "timestamps must have the form 2026-01-31T12:00:00Z, and Secret data must be base64-encoded",
            );
            None
        }
    }
}

fn find_kind(value: &Value, errors: &mut FieldErrors) -> Option<Kind> {
    let Value::Object(members) = value else {
        errors.add("", "is not an object", "a manifest must have the fields apiVersion and kind");
        return None;
    };
    let text = |name: &str, errors: &mut FieldErrors| {
        let found = members.get(name).and_then(Value::as_str);
        if found.is_none() {
            errors.add(name, "is required and must be a string", "a manifest must have the fields apiVersion and kind");
        }
        found
    };
    let (api_version, kind) = (text("apiVersion", errors), text("kind", errors));
    let (api_version, kind) = (api_version?, kind?);
    if let Some(advice) = unsupported_kinds::advice(api_version, kind) {
        errors.add("kind", format!("{kind} ({api_version}) is not implemented and has no effect"), advice);
        return None;
    }
    let group = api_version.rsplit_once('/').map_or("", |(group, _)| group);
    let by_name = || {
        let named = || Kind::ALL.iter().copied().filter(|candidate| candidate.as_str() == kind);
        named().find(|it| suggest::nearest(group, [it.descriptor().api.group]).is_some()).or_else(|| named().next())
    };
    match Kind::find(group, kind).or_else(by_name) {
        Some(found) if found.api_versions().contains(&api_version) => Some(found),
        Some(found) => {
            let hint = format!("set apiVersion: {}", found.api_versions()[0]);
            errors.add("apiVersion", format!("version {api_version} of {kind} is not supported"), hint);
            None
        }
        None => {
            let unique = Kind::ALL.iter().filter(|kind| **kind != Kind::ApiGateway);
            let names: Vec<&str> = unique.map(|kind| kind.as_str()).collect();
            let (problem, hint) = match suggest::nearest(kind, names.iter().copied()) {
                Some(nearest) => ("is unknown", format!("did you mean {nearest}?")),
                None => ("is not supported yet", format!("supported kinds: {}", names.join(", "))),
            };
            errors.add("kind", format!("kind {kind} ({api_version}) {problem}"), hint);
            None
        }
    }
}

/// `Service default/web`, as far as it is known.
fn describe(value: &Value) -> String {
    let text = |value: Option<&Value>| value.and_then(Value::as_str).map(str::to_owned);
    let Some(kind) = text(value.get("kind")) else { return String::new() };
    let metadata = value.get("metadata");
    let Some(name) = text(metadata.and_then(|metadata| metadata.get("name"))) else { return kind };
    let namespace = text(metadata.and_then(|metadata| metadata.get("namespace")));
    format!("{kind} {}/{name}", namespace.as_deref().unwrap_or("default"))
}
