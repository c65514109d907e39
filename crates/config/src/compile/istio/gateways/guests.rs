//! What the Istio Gateway of another namespace may not take from the owners of a pod (ADR 31).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use mesh::CollectTree as _;
use mesh::model::{HostPattern, ObjectRef, Origin, Server, ServerTlsMode, VirtualHost};

use crate::finding::{Finding, Severity, codes};
use crate::object::{self, key_of};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::GatewayApi;
use crate::resolve::hosts::{covers, intersection};

/// Why a guest's server cannot share a port with those of the owners. The connections of mesh peers name no server, so
/// one server with mesh mTLS would get them all.
pub(super) fn conflict(owners: &[Arc<Server>], guest: &Server) -> Option<String> {
    let is_mesh = |server: &Server| server.tls.as_ref().is_some_and(|tls| tls.mode == ServerTlsMode::IstioMutual);
    let owner = owners.iter().find(|it| is_mesh(it)).or(owners.first()).filter(|_| is_mesh(guest))?;
    let is_routed_by_host = is_mesh(owner) && owner.protocol.is_http() && guest.protocol.is_http();
    (!is_routed_by_host)
        .then(|| format!("{} has this port, and ISTIO_MUTUAL would take its mesh clients", owner.origin))
}

/// Finds the hosts that the owners of a pod have given to others.
pub(super) struct OwnerClaims<'a> {
    resolved: &'a Resolved<'a>,
}

impl<'a> OwnerClaims<'a> {
    pub(super) fn new(resolved: &'a Resolved<'a>) -> Self {
        Self { resolved }
    }

    /// Takes those hosts out of a guest's server, and reports the first of them.
    pub(super) fn exclude(&self, owners: &[Arc<Server>], guest: &mut Server) -> Option<Finding> {
        let wanted = wanted_hosts(guest);
        let mut claimed: BTreeMap<HostPattern, &Origin> = BTreeMap::new();
        for host in &wanted {
            for (owner, shared) in rivals(owners, guest, host) {
                claimed.extend(self.claims(owner, guest, shared).into_iter().map(|it| (it, &owner.origin)));
            }
        }
        let (host, owner) = claimed.iter().min_by_key(|(host, _)| !wanted.contains(host))?;
        let path = format!("{}.hosts", guest.origin.path);
        let message = format!("this server does not get {host}, because {owner} has that host on this port");
        let mut finding = object::finding(&guest.origin.object, path, codes::CONFLICTING_GATEWAYS, message);
        if !wanted.contains(host) {
            // The guest has only a wildcard, which keeps its other hosts.
            finding.severity = Severity::Info;
        }
        guest.excluded_hosts = claimed.into_keys().collect();
        Some(finding.hint("use another host, or attach a route to that Gateway if its owner allows your namespace"))
    }

    /// Of the hosts that both servers have, those that stay with the owner's.
    fn claims(&self, owner: &Server, guest: &Server, shared: &HostPattern) -> Vec<HostPattern> {
        let namespace = guest.origin.object.namespace.as_str();
        let is_allowed = self.allows(owner, namespace, shared);
        let is_named = !shared.is_wildcard() && owner.hosts.iter().any(|it| it.host == *shared);
        if waives_client_auth(owner, guest) || (is_named && !is_allowed) {
            return vec![shared.clone()];
        }
        // Plain HTTP servers merge their routes, which the guest could also get by attaching them to the owner's server.
        if is_allowed && guest.tls.is_none() {
            return Vec::new();
        }
        let routed: Vec<&VirtualHost> = match shared.is_wildcard() {
            true => owner.routes.iter().collect(),
            false => owner.routes_for(shared.as_str()).collect(),
        };
        // A route for every host is a default, and claims none.
        let of_others =
            routed.into_iter().filter(|it| it.host.as_str() != "*" && !all_routes(it, |it| it.namespace == namespace));
        // Among the namespaces that the owner allows, the more specific host wins, and then the older object.
        let wins = |it: &&VirtualHost| {
            covers(shared, it.host.as_str()) && !all_routes(it, |route| self.is_older(&guest.origin.object, route))
        };
        of_others
            .filter(|it| !is_allowed || wins(it))
            .filter_map(|it| intersection(&it.host, shared).cloned())
            .collect()
    }

    /// Whether a namespace may attach routes for a host to a server.
    fn allows(&self, server: &Server, namespace: &str, host: &HostPattern) -> bool {
        if server.protocol.is_isolated() {
            return GatewayApi::of(self.resolved).listener_allows(&server.origin, namespace);
        }
        let mut covering = server.hosts.iter().filter(|it| covers(&it.host, host.as_str()));
        covering.any(|it| it.namespace.as_ref().is_none_or(|allowed| allowed.as_str() == namespace))
    }

    fn is_older(&self, one: &ObjectRef, other: &ObjectRef) -> bool {
        let created =
            |it| Some(self.resolved.object(&key_of(it)?)?.metadata().creation_timestamp.as_ref()?.0.as_second());
        created(one).zip(created(other)).is_some_and(|(one, other)| one < other)
    }
}

/// The hosts whose traffic a server would change. A wildcard of plain HTTP has no effect beyond its routes.
fn wanted_hosts(server: &Server) -> BTreeSet<&HostPattern> {
    let acts_itself = server.tls.is_some() || server.https_redirect || server.grpc_web;
    let own = server.hosts.iter().map(|it| &it.host).filter(|host| acts_itself || !host.is_wildcard());
    own.chain(server.routes.iter().filter(|_| server.tls.is_none()).map(|it| &it.host)).collect_tree()
}

/// The servers from which a guest's host would take traffic, each with the hosts concerned.
fn rivals<'o: 'h, 'h>(
    owners: &'o [Arc<Server>],
    guest: &Server,
    host: &'h HostPattern,
) -> Vec<(&'o Server, &'h HostPattern)> {
    let hosts = owners.iter().flat_map(|owner| owner.hosts.iter().map(move |it| (owner.as_ref(), &it.host)));
    if guest.tls.is_none() {
        return hosts.filter_map(|(owner, own)| Some((owner, intersection(own, host)?))).collect();
    }
    // The SNI selects one server, and a more specific one loses nothing.
    let nearest = hosts.filter(|(_, own)| covers(own, host.as_str())).max_by_key(|(_, own)| own.specificity());
    nearest.map(|(owner, _)| (owner, host)).into_iter().collect()
}

fn waives_client_auth(owner: &Server, guest: &Server) -> bool {
    let both = owner.tls.as_ref().zip(guest.tls.as_ref());
    both.is_some_and(|(required, own)| required.requires_client_certificate() && !required.has_same_client_auth(own))
}

/// Whether a host has rules, and all of their objects pass a test.
fn all_routes(host: &VirtualHost, test: impl Fn(&ObjectRef) -> bool) -> bool {
    let mut origins = host.routes.rule_origins().peekable();
    origins.peek().is_some() && origins.all(|origin| test(&origin.object))
}
