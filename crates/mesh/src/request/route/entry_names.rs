//! The ServiceEntries that a client has for a name, whatever their routes.

use super::context::Context;
use super::{index, scope};
use crate::model::Service;

/// The entry that serves a host without an entry of its own at the requested port.
pub(super) fn wildcard_for<'a>(context: &Context<'a>, host: &str) -> Option<&'a Service> {
    matching(context, host).filter(|entry| offers_port(context, entry)).max_by_key(|entry| specificity(entry))
}

pub(super) fn offers_port(context: &Context<'_>, entry: &Service) -> bool {
    let port = context.request.port;
    entry.port(port).is_some() && context.sees_port(entry, port) && scope::reaches(context, entry, false)
}

/// The entries that match a name, one for each host or wildcard.
pub(super) fn matching<'a>(context: &Context<'a>, host: &str) -> impl Iterator<Item = &'a Service> {
    let hosts = index::entries_by_host(context.view, host).filter(move |same| has_name(&same[0], host));
    hosts.filter_map(|same| preferred(context, same.iter().map(AsRef::as_ref)))
}

/// Of the entries that namespaces have for one host, a client uses only one, at every port.
fn preferred<'a>(context: &Context<'_>, same_host: impl Iterator<Item = &'a Service>) -> Option<&'a Service> {
    let visible = same_host.filter(|entry| context.sees_service(entry) && context.may_use_entry(entry));
    visible.min_by(|one, other| precedence(context, one).cmp(&precedence(context, other)))
}

/// Lowest first: an entry that the Sidecar lists, one of the client's namespace, one that is exported to it by name, the
/// oldest.
pub(super) fn precedence(context: &Context<'_>, entry: &Service) -> impl Ord + use<> {
    let config = entry.config.entry.as_ref();
    (
        has_only_routes(entry),
        !scope::reaches(context, entry, false),
        !context.is_in(entry.name.namespace()),
        config.is_some_and(|config| config.visible_to.is_everywhere()),
        config.and_then(|config| config.created).unwrap_or(i64::MAX),
    )
}

pub(super) fn has_name(entry: &Service, host: &str) -> bool {
    match entry.name.name().strip_prefix('*') {
        Some(suffix) => host.len() > suffix.len() && host.ends_with(suffix),
        None => entry.name.name() == host,
    }
}

pub(super) fn specificity(entry: &Service) -> (bool, usize) {
    let name = entry.name.name();
    (!name.starts_with('*'), name.len())
}

/// Whether only VirtualServices define the host.
pub(super) fn has_only_routes(service: &Service) -> bool {
    service.name.is_service_entry() && service.ports.is_empty()
}
