//! Options as rules, in the order of istio-iptables' chains.
//!
//! TCP connections are redirected, and the kernel remembers their original destination. It does not for datagrams, so
//! their addresses stay unchanged: they are marked, routed to the loopback interface by a routing rule (see `routes`),
//! and delivered to the sidecar there (TPROXY).

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddrV4};

use capture_options::{DNS_PORT, IncludeList, Interface, Options};
use ipnet::{IpNet, Ipv4Net};
use mesh::model::GLOBAL_POD_NETWORKS;

use super::rule::Action::{self, Redirect, Return};
use super::rule::Protocol::{self, Tcp, Udp};
use super::rule::{Chain, Condition, Hook, Rule, Stage, UDP_MARK};

/// Leads to the outbound port whatever is excluded, and without the ruleset nowhere.
pub(super) const VALIDATION_ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(127, 0, 0, 6), 15007);
const LOOPBACK_RANGE: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::new(127, 0, 0, 0), 8);

/// Rules of which those that can never apply are `None`.
type Rules = Vec<Option<Rule>>;

/// All chains that the options need.
pub(super) fn chains(options: &Options) -> Vec<Chain> {
    let mut chains = Vec::new();
    let mut add = |name, stage, hook, rules: Rules| {
        chains.push(Chain { name, stage, hook, rules: rules.into_iter().flatten().collect() });
    };
    if options.captured_name_servers().next().is_some() {
        add("dns", Stage::EarlyNat, Hook::Output, dns(options));
        add("own_queries", Stage::Raw, Hook::Output, own_queries(options));
        add("own_answers", Stage::Raw, Hook::Prerouting, own_answers(options));
    }
    add("outbound", Stage::Nat, Hook::Output, outbound(options));
    add("inbound", Stage::Nat, Hook::Prerouting, inbound(options));
    if options.client_addresses {
        add("from_client_address", Stage::Raw, Hook::Output, from_client_address());
        add("to_client_address", Stage::Mangle, Hook::Output, to_client_address());
    }
    if options.global_addresses {
        add("global_sources", Stage::Nat, Hook::Postrouting, global_sources(options));
    }
    if options.udp {
        add("outbound_udp", Stage::Mangle, Hook::Output, outbound_udp(options));
        add("captured_udp", Stage::Mangle, Hook::Prerouting, captured_udp(options));
    }
    chains
}

/// Connections of the application.
fn outbound(options: &Options) -> Rules {
    let redirect = Redirect(options.outbound_port);
    let mut rules = vec![Return.when([Condition::NotProtocol(Tcp)])];
    if options.validation {
        let port = Condition::DestinationPort(Tcp, VALIDATION_ADDRESS.port());
        rules.push(redirect.when([to(*VALIDATION_ADDRESS.ip()), port]));
    }
    rules.extend(exemptions(options, Tcp));
    if includes_loopback(options) {
        rules.push(Return.when([to(Ipv4Addr::LOCALHOST)]));
    } else {
        // The application to itself, also by the pod's address; by its service's address it is captured.
        rules.push(Return.when([Condition::ToLoopback]));
        rules.push(Return.when([Condition::Destination(LOOPBACK_RANGE.into())]));
    }
    rules.push(Return.when([to(Ipv6Addr::LOCALHOST)]));
    rules.extend(excluded_ranges(options));
    rules.push(redirect.when([ports(Tcp, &options.include_outbound_ports)]));
    rules.extend(included_ranges(options, &[Condition::Protocol(Tcp)], redirect));
    rules
}

/// Queries of the application to its name servers.
fn dns(options: &Options) -> Rules {
    let mut rules: Rules = of_sidecar(options).map(|own| Return.when([own])).collect();
    for server in options.captured_name_servers() {
        let conditions = |protocol| [to(server.address), Condition::DestinationPort(protocol, DNS_PORT)];
        rules.extend([Udp, Tcp].map(|protocol| Redirect(server.port).when(conditions(protocol))));
    }
    rules
}

/// The kernel remembers a query for 30 seconds by its addresses and ports. If the sidecar's queries were tracked too, it
/// would treat an application's query from a reused port like the sidecar's, and the other way round.
fn own_queries(options: &Options) -> Rules {
    let of_server = |address| {
        let query = move |own| Action::NoTrack.when([own, to(address), Condition::DestinationPort(Udp, DNS_PORT)]);
        of_sidecar(options).map(query)
    };
    options.captured_name_servers().flat_map(|server| of_server(server.address)).collect()
}

/// The answers to those queries.
fn own_answers(options: &Options) -> Rules {
    let from = |address: IpAddr| {
        [Condition::NotFromLoopback, Condition::Source(address.into()), Condition::SourcePort(Udp, DNS_PORT)]
    };
    options.captured_name_servers().map(|server| Action::NoTrack.when(from(server.address))).collect()
}

/// The sidecar's connections to the application from the address of a client. That client's own connection may have the same
/// addresses and ports, and without a zone the kernel would take both for one connection. Its responses come from the inbound
/// port, so only the original direction needs the zone.
fn from_client_address() -> Rules {
    vec![Action::EnterClientZone.when([Condition::ToLoopback, Condition::Protocol(Tcp), Condition::ForeignSource])]
}

/// The application's responses on those connections must reach the sidecar, and not the client.
fn to_client_address() -> Rules {
    vec![Action::RouteToLoopback.when([Condition::Reply, Condition::InClientZone])]
}

/// The networks from which the sidecar connects for clients with a global address. Each has the size of its global network.
pub(super) fn stand_in_networks() -> [IpNet; 2] {
    let [four, six] = GLOBAL_POD_NETWORKS.map(|network| network.prefix_len());
    [IpNet::new_assert(dial::FIRST_STAND_IN.0.into(), four), IpNet::new_assert(dial::FIRST_STAND_IN.1.into(), six)]
}

/// Returns the source NAT rules for the sidecar's connections to the application. The rules map each address in
/// [`stand_in_networks`] to the corresponding global address (ADR 50).
fn global_sources(options: &Options) -> Rules {
    let of_family = |(stand_ins, global): (IpNet, IpNet)| {
        of_sidecar(options).map(move |own| Action::MapSource(global).when([Condition::Source(stand_ins), own]))
    };
    stand_in_networks().into_iter().zip(GLOBAL_POD_NETWORKS).flat_map(of_family).collect()
}

/// Datagrams that the application sends, except responses.
fn outbound_udp(options: &Options) -> Rules {
    let mut rules = vec![Return.when([Condition::NotProtocol(Udp)]), Return.when([Condition::Reply])];
    rules.extend(exemptions(options, Udp));
    rules.extend([Return.when([Condition::ToLoopback]), Return.when([Condition::BroadcastOrMulticast])]);
    // DNS queries go to their name server, or to the chain `dns`.
    let servers = options.resolver.into_iter().chain(options.name_servers.iter().map(|server| server.address));
    let query = |server| Return.when([to(server), Condition::DestinationPort(Udp, DNS_PORT)]);
    rules.extend(BTreeSet::from_iter(servers).into_iter().map(query));
    rules.extend(excluded_ranges(options));
    rules.push(Action::RouteToLoopback.when([ports(Udp, &options.include_outbound_ports)]));
    rules.extend(included_ranges(options, &[], Action::RouteToLoopback));
    rules
}

/// Marked datagrams that arrive on the loopback interface. Those sent to the listener itself are dropped: the sidecar
/// would forward them to itself.
fn captured_udp(options: &Options) -> Rules {
    let port = options.outbound_port;
    vec![
        Action::Tproxy(port).when([Condition::FromLoopback, Condition::Mark(UDP_MARK), Condition::Protocol(Udp)]),
        Action::Drop.when([Condition::LocalDestination, Condition::DestinationPort(Udp, port)]),
    ]
}

/// Connections to the application, and those of virtual machines in the pod.
fn inbound(options: &Options) -> Rules {
    let mut rules = vec![Return.when([Condition::NotProtocol(Tcp)]), Return.when([Condition::FromLoopback])];
    rules.push(Return.when([Condition::FromInterfaces(names(&options.exclude_interfaces))]));
    rules.extend(of_virtual_machines(options));
    rules.push(Return.when([ports(Tcp, &options.own_ports)]));
    let redirect = Redirect(options.inbound_port);
    match &options.include_inbound_ports {
        IncludeList::All => {
            rules.push(Return.when([ports(Tcp, &options.exclude_inbound_ports)]));
            rules.push(redirect.when([Condition::Protocol(Tcp)]));
        }
        IncludeList::Only(included) => rules.push(redirect.when([ports(Tcp, included)])),
    }
    rules
}

/// Connections of virtual machines leave the pod like those of the application.
fn of_virtual_machines(options: &Options) -> Rules {
    let mut rules = excluded_ranges(options);
    rules.push(Return.when([ports(Tcp, &options.exclude_outbound_ports)]));
    rules.extend(included_ranges(options, &[Condition::Protocol(Tcp)], Redirect(options.outbound_port)));
    rules.push(Return.when([]));
    let from = || vec![Condition::FromInterfaces(names(&options.virtual_interfaces))];
    rules.into_iter().flatten().map(|rule| rule.action.when([from(), rule.conditions].concat())).collect()
}

/// Excluded interfaces and ports, and the sidecar's own packets: capturing those would be a loop.
fn exemptions(options: &Options, protocol: Protocol) -> impl Iterator<Item = Option<Rule>> {
    let interfaces = Condition::ToInterfaces(names(&options.exclude_interfaces));
    let excluded = [interfaces, ports(protocol, &options.exclude_outbound_ports)];
    excluded.into_iter().chain(of_sidecar(options)).map(|condition| Return.when([condition]))
}

/// The ways to recognize a packet of the sidecar.
fn of_sidecar(options: &Options) -> impl Iterator<Item = Condition> {
    let ids = |ids: &BTreeSet<u32>| ids.iter().copied().collect();
    let owners = [Condition::Users(ids(&options.proxy_uids)), Condition::Groups(ids(&options.proxy_gids))];
    options.mark.map(Condition::Mark).into_iter().chain(owners)
}

fn excluded_ranges(options: &Options) -> Rules {
    by_family(&options.exclude_outbound_ranges).map(|ranges| Return.when([ranges])).into()
}

/// `first` are conditions that the action requires.
fn included_ranges(options: &Options, first: &[Condition], action: Action) -> Rules {
    match &options.include_outbound_ranges {
        IncludeList::All => vec![action.when(first)],
        IncludeList::Only(ranges) => by_family(ranges).map(|ranges| action.when([first, &[ranges]].concat())).into(),
    }
}

fn includes_loopback(options: &Options) -> bool {
    matches!(&options.include_outbound_ranges, IncludeList::Only(ranges) if ranges.iter().any(|range| range.addr().is_loopback()))
}

/// Networks inside others are removed: nft rejects overlaps.
fn by_family(ranges: &[IpNet]) -> [Condition; 2] {
    let (four, six) = IpNet::aggregate(&ranges.to_vec()).into_iter().partition(|range| range.addr().is_ipv4());
    [four, six].map(Condition::Destinations)
}

fn to(address: impl Into<IpAddr>) -> Condition {
    Condition::Destination(address.into().into())
}

fn ports(protocol: Protocol, ports: &BTreeSet<u16>) -> Condition {
    Condition::DestinationPorts(protocol, ports.iter().copied().collect())
}

fn names(interfaces: &BTreeSet<Interface>) -> Vec<String> {
    interfaces.iter().map(ToString::to_string).collect()
}
