//! The proxy's side: the next version of a workload, which shares all rules that did not change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::discovery as wire;
use api::xds::Resource;
use mesh::model::{GatewayConfig, View, VirtualHost, Workload};

use crate::resource::{self, NotUnderstood, ResourceError};

/// Applies [`wire::RouteChanges`] to the workload that was read from `held`. An error changes nothing.
pub(crate) fn apply(view: &mut View, held: &Resource, bytes: &[u8]) -> Result<NotUnderstood, ResourceError> {
    let (changes, mut unknown) = resource::decode::<wire::RouteChanges>(bytes)?;
    let before = view.workload.clone().filter(|_| held.version == changes.base_version);
    let before = before.ok_or(ResourceError::OtherRoutes)?;
    let mut workload = match &changes.workload {
        Some(rest) => Workload::try_from(rest).map_err(ResourceError::Wire)?,
        None => Workload::clone(&before),
    };
    unknown.extend(workload.config.not_understood.iter().cloned());
    let servers = before.config.gateway.iter().flat_map(GatewayConfig::servers);
    let previous: BTreeMap<_, _> = servers.map(|server| (&server.origin, &server.routes)).collect();
    let mut changed: BTreeMap<&str, Vec<&wire::VirtualHost>> = BTreeMap::new();
    changes.hosts.iter().for_each(|host| changed.entry(&host.server).or_default().push(host));

    for server in Arc::make_mut(&mut workload.config).gateway.iter_mut().flat_map(GatewayConfig::servers_mut) {
        let hosts = changed.remove(server.origin.to_string().as_str()).unwrap_or_default();
        if changes.workload.is_some() || !hosts.is_empty() {
            let routes = previous.get(&server.origin).map_or(&[][..], |routes| routes.as_slice());
            *server = Arc::new(server.with_routes(replaced(routes, &hosts, &mut unknown)?));
        }
    }
    view.workload = Some(Arc::new(workload));
    Ok(unknown)
}

fn replaced(
    before: &[VirtualHost],
    hosts: &[&wire::VirtualHost],
    unknown: &mut NotUnderstood,
) -> Result<Vec<VirtualHost>, ResourceError> {
    let mut new = Vec::new();
    for host in hosts {
        let (routes, parts) = host.read().map_err(ResourceError::Wire)?;
        new.extend(routes);
        unknown.extend(parts.iter().map(|part| format!("{} {}: {part}", host.server, host.host)));
    }
    let names: BTreeSet<&str> = hosts.iter().map(|it| it.host.as_str()).collect();
    if names.contains("") {
        return Ok(new);
    }
    let mut routes = Vec::with_capacity(before.len() + new.len());
    routes.extend(before.iter().filter(|it| !names.contains(it.host.as_str())).cloned());
    if !names.is_empty() {
        routes.append(&mut new);
        // The sort is stable, so the objects of one host keep their precedence.
        routes.sort_by(|one, other| one.host.sort_key().cmp(&other.host.sort_key()));
    }
    Ok(routes)
}
