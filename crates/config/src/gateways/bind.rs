//! Binds VirtualServices to servers: those that name the server's Gateway, for the hosts that both have.

use std::sync::Arc;

use mesh::model::{ServerHost, VirtualHost};

use super::context::Context;
use crate::resolve::routes::attach;

/// The routes of a server, by host: exact hosts first, then longer wildcards; for one host the older object first.
pub(super) fn routes(context: &Context<'_>, gateway: &str, hosts: &[ServerHost]) -> Vec<VirtualHost> {
    let mut found: Vec<VirtualHost> = Vec::new();
    let bound = context.bound.iter().filter(|bound| bound.routes.gateways.contains(gateway));
    for bound in bound.filter(|bound| bound.routes.visible_to.includes(&context.workload.namespace)) {
        for server_host in hosts {
            for host in bound.requested_hosts.iter().filter_map(|host| attach(server_host, &bound.namespace, host)) {
                let known = found.iter().any(|it| it.host == host && Arc::ptr_eq(&it.routes, &bound.routes));
                if !known {
                    found.push(VirtualHost { host, routes: bound.routes.clone() });
                }
            }
        }
    }
    found.sort_by_key(|virtual_host| std::cmp::Reverse(virtual_host.host.specificity()));
    found
}
