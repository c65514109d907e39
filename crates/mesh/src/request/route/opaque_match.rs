//! Finds the rule of a connection: TLS by SNI, TCP by what is known before any byte.

use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;

use super::context::Context;
use super::matching::{is_gateway, is_source};
use crate::model::{TcpMatch, TcpRule, TlsMatch, TlsRule};

/// The rule with the most specific name, the first among equals.
pub(super) fn tls_rule<'a>(
    context: &Context<'_>,
    rules: impl Iterator<Item = (&'a str, &'a Arc<TlsRule>)>,
) -> Option<&'a TlsRule> {
    let sni = context.request.connection.sni?.to_ascii_lowercase();
    let mut best: Option<((bool, usize), &TlsRule)> = None;
    for (gateway, rule) in rules {
        let met = rule.matches.iter().filter(|condition| tls_is_for_client(context, gateway, condition));
        let names = met.flat_map(|condition| &condition.sni_hosts).filter(|host| host.matches(&sni));
        let Some(specificity) = names.map(|host| host.specificity()).max() else { continue };
        if best.is_none_or(|(before, _)| specificity > before) {
            best = Some((specificity, rule));
        }
    }
    best.map(|(_, rule)| rule)
}

/// The first rule that matches the connection.
pub(super) fn tcp_rule<'a>(
    context: &Context<'_>,
    mut rules: impl Iterator<Item = (&'a str, &'a Arc<TcpRule>)>,
) -> Option<&'a TcpRule> {
    let met = |gateway, rule: &TcpRule| {
        rule.matches.is_empty() || rule.matches.iter().any(|condition| tcp_is_met(context, gateway, condition))
    };
    rules.find(|(gateway, rule)| met(gateway, rule)).map(|(_, rule)| rule.as_ref())
}

pub(super) fn tls_is_for_client(context: &Context<'_>, gateway: &str, condition: &TlsMatch) -> bool {
    condition.port.is_none_or(|port| port == context.dialled_port())
        && is_gateway(&condition.gateways, gateway)
        && is_source(context, &condition.source_labels, condition.source_namespace.as_ref())
        && is_within(context.request.connection.destination_ip, &condition.destination_subnets)
}

fn tcp_is_met(context: &Context<'_>, gateway: &str, condition: &TcpMatch) -> bool {
    let connection = &context.request.connection;
    condition.port.is_none_or(|port| port == context.dialled_port())
        && is_gateway(&condition.gateways, gateway)
        && is_source(context, &condition.source_labels, condition.source_namespace.as_ref())
        && is_within(connection.destination_ip, &condition.destination_subnets)
        && condition.source_subnet.is_none_or(|subnet| is_within(connection.source_ip, &[subnet]))
}

/// Without networks every address matches.
fn is_within(address: Option<IpAddr>, networks: &[IpNet]) -> bool {
    networks.is_empty() || address.is_some_and(|address| networks.iter().any(|network| network.contains(&address)))
}
