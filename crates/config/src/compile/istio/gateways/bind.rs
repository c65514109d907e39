//! Binds VirtualServices to servers: those that name the server's Gateway, for the hosts that both have.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::{HostPattern, Namespace, ServerHost, ServerProtocol, VirtualHost};

use crate::compile::istio::traffic::BoundRoutes;
use crate::resolve::routes::attach;

/// The VirtualServices of each Gateway, by host, so that a server does not search all of them.
pub(crate) struct Bindings<'a> {
    /// In order of precedence.
    all: &'a [Arc<BoundRoutes>],
    gateways: BTreeMap<&'a str, OfGateway<'a>>,
}

/// The position of a VirtualService, and one of its hosts.
type Binding<'a> = (usize, &'a HostPattern);

#[derive(Default)]
struct OfGateway<'a> {
    exact: BTreeMap<&'a HostPattern, Vec<Binding<'a>>>,
    wildcards: Vec<Binding<'a>>,
}

impl<'a> Bindings<'a> {
    pub(crate) fn new(all: &'a [Arc<BoundRoutes>]) -> Self {
        let mut gateways: BTreeMap<&str, OfGateway<'_>> = BTreeMap::new();
        for (position, bound) in all.iter().enumerate() {
            for gateway in &bound.routes.gateways {
                let own = gateways.entry(gateway).or_default();
                for host in bound.requested_hosts.iter() {
                    let list = if host.is_wildcard() { &mut own.wildcards } else { own.exact.entry(host).or_default() };
                    list.push((position, host));
                }
            }
        }
        Self { all, gateways }
    }

    /// The routes of a server whose pod is in `namespace`, by host: exact hosts first, then longer wildcards; for one host
    /// the older object first.
    pub(super) fn routes(
        &self,
        (gateway, namespace): (&str, &Namespace),
        hosts: &[ServerHost],
        protocol: ServerProtocol,
    ) -> Vec<VirtualHost> {
        let Some(own) = self.gateways.get(gateway) else { return Vec::new() };
        let mut found: Vec<(usize, HostPattern)> = Vec::new();
        for server_host in hosts {
            found.extend(own.candidates(&server_host.host).filter_map(|(position, host)| {
                let bound = Some(&self.all[*position]).filter(|it| it.routes.visible_to.includes(namespace))?;
                Some((*position, attach(server_host, &bound.namespace, host)?))
            }));
        }
        found.sort_by(|(at, host), (other_at, other)| match protocol.is_http() {
            // Requests never compare two hosts of equal rank, and this order lets each host travel alone (ADR 29).
            true => (host.sort_key(), at).cmp(&(other.sort_key(), other_at)),
            // Of the TCP rules of such hosts, that of the older object applies.
            false => (Reverse(host.specificity()), at, host).cmp(&(Reverse(other.specificity()), other_at, other)),
        });
        found.dedup();
        found
            .into_iter()
            .map(|(position, host)| VirtualHost { host, routes: self.all[position].routes.clone() })
            .collect()
    }
}

impl<'a> OfGateway<'a> {
    /// The bindings that may overlap a host of a server.
    fn candidates(&self, host: &HostPattern) -> impl Iterator<Item = &Binding<'a>> {
        let all = host.is_wildcard().then(|| self.exact.values()).into_iter().flatten();
        all.chain(self.exact.get(host)).flatten().chain(&self.wildcards)
    }
}
