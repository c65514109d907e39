//! Endpoints travel apart from configuration (ADR 9).
//!
//! The version of a service is `<hash of the rest>.<hash of endpoints and imports>`. A client that has the same first
//! half gets only the second. Versions depend on nothing but content, so this holds across streams and agents.

use std::mem::take;
use std::sync::Arc;

use api::discovery::Endpoints;
use api::xds::{Any, Resource};
use mesh::model::{ServiceName, View};
use prost::Message;

use crate::kind::Kind;
use crate::resource::{self, NotUnderstood, ResourceError};
use crate::types::version_of;

/// The type URL of [`Endpoints`].
pub(crate) const TYPE_URL: &str = "type.isthmus.dev/isthmus.discovery.v1.Endpoints";

/// The version of a resource and its encoded [`Endpoints`]; `None` if its kind has none.
pub(crate) fn split(kind: Kind, bytes: &[u8]) -> Option<(String, Vec<u8>)> {
    let mut endpoints = Endpoints::default();
    let rest = (kind.declaration().service?.in_message)(bytes, &mut |service| {
        endpoints = Endpoints { endpoints: take(&mut service.endpoints), imports: take(&mut service.imports) };
    })?;
    let endpoints = endpoints.encode_to_vec();
    Some((format!("{}.{}", version_of(&rest), version_of(&endpoints)), endpoints))
}

/// Whether two versions of a resource differ in their endpoints at most.
pub(crate) fn same_configuration(one: &str, other: &str) -> bool {
    matches!((one.split_once('.'), other.split_once('.')), (Some((one, _)), Some((other, _))) if one == other)
}

/// Whether a resource consists of endpoints only.
pub(crate) fn is_only_endpoints(resource: &Resource) -> bool {
    resource.resource.as_ref().is_some_and(|body| body.type_url == TYPE_URL)
}

/// Replaces the endpoints of the service that was read from `held`, and returns the whole resource for the cache. The
/// configuration document is not parsed. An error changes nothing.
pub(crate) fn apply(
    view: &mut View,
    kind: Kind,
    held: &Resource,
    update: &Resource,
) -> Result<(Resource, NotUnderstood), ResourceError> {
    let part = kind.declaration().service.ok_or_else(|| ResourceError::WrongType(TYPE_URL.to_owned()))?;
    let service = update.name.parse::<ServiceName>().ok().and_then(|name| (part.in_view)(view).get_mut(&name));
    let service = service.filter(|_| same_configuration(&held.version, &update.version));
    let service = service.ok_or(ResourceError::OtherConfiguration)?;
    let (mut endpoints, unknown) = resource::decode::<Endpoints>(body(update))?;
    let updated = endpoints.replace_in(service).map_err(ResourceError::Wire)?;
    let whole = (part.in_message)(body(held), &mut |message| {
        message.endpoints = take(&mut endpoints.endpoints);
        message.imports = take(&mut endpoints.imports);
    });
    let whole = Any { type_url: kind.type_url().to_owned(), value: whole.ok_or(ResourceError::OtherConfiguration)? };
    *service = Arc::new(updated);
    Ok((Resource { resource: Some(whole), ..update.clone() }, unknown))
}

fn body(resource: &Resource) -> &[u8] {
    resource.resource.as_ref().map_or(&[], |body| &body.value)
}
