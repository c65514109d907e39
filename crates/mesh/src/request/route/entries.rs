//! Chooses among the ServiceEntries that overlap in a name, an address or a port.

use std::cmp::Reverse;
use std::net::IpAddr;

use super::context::Context;
use super::entry_names::{has_name, matching, offers_port, precedence, specificity};
use super::host_routes::{self, is_protected};
use crate::model::{CLUSTER_ZONE, ConnectionMatch, Host, Namespace, Resolution, Service, ServiceName, UnknownHosts};
use crate::request::facts::lower_case;

/// Who named the host that is looked up.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NamedBy {
    /// The client, together with the port of the request.
    Client,
    /// A rule or a setting, which has its own port and can name a host that the client's Sidecar omits.
    Rule,
}

/// A ServiceEntry with a name of the cluster's zone, which it may write with the cluster's own domain.
pub(super) fn in_zone<'a>(context: &Context<'a>, host: &str, by: NamedBy) -> Option<&'a Service> {
    by_name(context, host, by).or_else(|| {
        let domain = context.workload()?.config.cluster_domain.as_deref()?;
        by_name(context, &format!("{}{domain}", host.strip_suffix(CLUSTER_ZONE)?), by)
    })
}

/// A ServiceEntry whose host also reads as a service's name: `httpbin.org` is service `httpbin` of namespace `org` too.
pub(super) fn like_service<'a>(context: &Context<'a>, name: &ServiceName, by: NamedBy) -> Option<&'a Service> {
    if context.view.service_entries.is_empty() {
        return None;
    }
    let (short, namespace) = (name.name(), name.namespace());
    let full = || in_zone(context, &format!("{short}.{namespace}.svc.cluster.local"), by);
    let own = || context.is_in(namespace).then(|| by_name(context, short, by)).flatten();
    by_name(context, &format!("{short}.{namespace}"), by).or_else(full).or_else(own)
}

/// The most specific entry that can serve the request. If none can, the decision reports why the most specific one cannot.
pub(super) fn by_name<'a>(context: &Context<'a>, host: &str, by: NamedBy) -> Option<&'a Service> {
    let matching = matching(context, host).filter(|entry| by == NamedBy::Rule || !needs_address(context, entry));
    let rank = |entry: &Service| (by == NamedBy::Client && serves(context, entry), specificity(entry));
    // Unlike `max_by_key`, this ranks nothing in the usual case of one entry.
    matching.max_by(|one, other| rank(one).cmp(&rank(other)))
}

/// The entry of a connection or request to an address. `owner` is the namespace of the meshed pod that has the address.
pub(super) fn by_address<'a>(context: &Context<'a>, address: IpAddr, owner: Option<&Namespace>) -> Option<&'a Service> {
    // A third namespace must not redirect the connections between a client and a meshed pod, or remove their mTLS.
    let may_claim = |entry: &&Service| {
        let namespace = entry.name.namespace();
        context.is_in(namespace) || owner.is_none_or(|owner| owner == namespace)
    };
    let at_address = at_address(context, address).filter(may_claim);
    at_address
        .filter(|entry| serves(context, entry))
        .or_else(|| by_sni(context).filter(may_claim))
        .or_else(|| by_port(context, address).filter(|_| owner.is_none()))
        .or(at_address)
}

/// How connections to the requested port of an entry are recognized.
pub(super) fn connection_match(context: &Context<'_>, entry: &Service) -> Option<ConnectionMatch> {
    entry.config.entry.as_ref()?.connections.get(&context.request.port).copied()
}

/// The prefix length with which an entry has the address. A single address counts as longer than any network.
pub(super) fn closeness(entry: &Service, address: IpAddr) -> Option<u8> {
    if entry.cluster_addresses.contains(&address) {
        return Some(u8::MAX);
    }
    let networks = entry.config.entry.iter().flat_map(|entry| &entry.networks);
    networks.filter(|network| network.contains(&address)).map(ipnet::IpNet::prefix_len).max()
}

/// Whether the entry has the requested port for this client, or a rule for the request.
pub(super) fn serves(context: &Context<'_>, entry: &Service) -> bool {
    offers_port(context, entry)
        || (host_routes::apply_by_name(context, entry) && host_routes::concern_request(context, entry))
}

/// Entries may share addresses and differ in ports or names. Smaller networks win over larger ones.
fn at_address<'a>(context: &Context<'a>, address: IpAddr) -> Option<&'a Service> {
    let ranked = context.view.service_entries.values().filter_map(|entry| {
        let closeness = closeness(entry, address).filter(|_| context.sees_service(entry))?;
        let by_name = is_named(context, entry).then(|| specificity(entry));
        if by_name.is_none() && needs_name(context, entry, address) {
            return None;
        }
        let rank = (Reverse((serves(context, entry), closeness, by_name)), precedence(context, entry));
        Some((rank, entry.as_ref()))
    });
    ranked.min_by(|(one, _), (other, _)| one.cmp(other)).map(|(_, entry)| entry)
}

/// Whether the `Host` header or the SNI is a name of the entry.
fn is_named(context: &Context<'_>, entry: &Service) -> bool {
    let sni = || context.request.connection.sni.map(lower_case);
    context.request.http.map(|http| http.host()).or_else(sni).is_some_and(|name| has_name(entry, &name))
}

/// Whether an address of the entry is not enough, because its server may also host sites that the client must not reach.
fn needs_name(context: &Context<'_>, entry: &Service, address: IpAddr) -> bool {
    match context.request.http {
        Some(http) => {
            let is_http = entry.port(context.request.port).is_some_and(|port| port.protocol.is_http());
            is_http && context.is_restricted() && Host::at_gateway(&http.host()) != Host::Address(address)
        }
        None => {
            connection_match(context, entry) == Some(ConnectionMatch::NetworkAndSni)
                && !entry.cluster_addresses.contains(&address)
        }
    }
}

/// Whether a name of the entry is not enough, because it opens the port only for addresses that the client did not dial.
fn needs_address(context: &Context<'_>, entry: &Service) -> bool {
    is_limited_to_addresses(context, entry)
        && context.is_restricted()
        && context.request.connection.destination_ip.is_some_and(|dialled| closeness(entry, dialled).is_none())
}

fn is_limited_to_addresses(context: &Context<'_>, entry: &Service) -> bool {
    matches!(connection_match(context, entry), Some(ConnectionMatch::Network | ConnectionMatch::NetworkAndSni))
}

/// A TLS connection to an unknown address: the SNI selects among the entries that list no addresses.
fn by_sni<'a>(context: &Context<'a>) -> Option<&'a Service> {
    let sni = lower_case(context.request.connection.sni.filter(|_| context.request.http.is_none())?);
    let entries = matching(context, &sni).filter(|entry| !is_limited_to_addresses(context, entry));
    entries.filter(|entry| serves(context, entry)).max_by_key(|entry| specificity(entry))
}

/// A TCP port without addresses takes the connections to that port that nothing else takes.
///
/// An entry with its own endpoints diverts the connections to every other server at that port. So it gets them only if they
/// would otherwise be rejected or lose their protection.
fn by_port<'a>(context: &Context<'a>, address: IpAddr) -> Option<&'a Service> {
    if context.request.http.is_some() || context.request.connection.udp {
        return None;
    }
    let is_otherwise_rejected = context.outbound()?.unknown == UnknownHosts::Refuse;
    let has_endpoint = |entry: &&Service| entry.endpoints.iter().any(|it| it.has_address(address));
    let takes_any_address = |entry: &&Service| {
        is_otherwise_rejected
            || entry.config.entry.as_ref().is_some_and(|it| it.resolution == Resolution::None)
            || is_protected(context, entry)
    };
    let at_port = context.view.service_entries.values().map(AsRef::as_ref).filter(|entry| {
        connection_match(context, entry) == Some(ConnectionMatch::Port)
            && serves(context, entry)
            && matching(context, entry.name.name()).any(|chosen| chosen.name == entry.name)
    });
    let takers = at_port.filter(|entry| has_endpoint(entry) || takes_any_address(entry));
    takers.min_by_key(|entry| {
        let is_foreign = !context.is_in(entry.name.namespace());
        (is_foreign, !has_endpoint(entry), !is_protected(context, entry), precedence(context, entry))
    })
}
