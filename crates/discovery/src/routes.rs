//! The routes of a gateway travel apart from the rest of its workload, one resource for each virtual host (ADR 29).
//!
//! A client that has one version of the workload gets the virtual hosts that differ in the next. They are in one message,
//! so no view has only some of them.

mod apply;
mod split;

use api::xds::Resource;

pub(crate) use apply::apply;
pub(crate) use split::SplitWorkload;

/// The type URL of [`api::discovery::RouteChanges`].
pub(crate) const TYPE_URL: &str = "type.isthmus.dev/isthmus.discovery.v1.RouteChanges";

/// Whether a resource consists of changes only.
pub(crate) fn is_only_changes(resource: &Resource) -> bool {
    resource.resource.as_ref().is_some_and(|body| body.type_url == TYPE_URL)
}
