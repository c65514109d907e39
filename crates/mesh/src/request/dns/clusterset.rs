//! `clusterset.local`: names that are the same in every cluster.

use std::net::IpAddr;

use super::records::{SrvTarget, ZoneQuery, dns_labels_of, named_ports, pod_addresses_for_label};
use super::{DnsDecision, DnsReason, QuestionKind};
use crate::model::{HostEntry, HostPod, HostPort};

/// The version of the schema (KEP-1645, DNS specification).
const SCHEMA: &str = "1.0.0";

pub(super) fn answer(query: &ZoneQuery<'_>, relative_name: &str) -> DnsDecision {
    let labels: Vec<&str> = if relative_name.is_empty() { Vec::new() } else { relative_name.split('.').collect() };
    match labels.as_slice() {
        [] => query.apex(),
        ["dns-version"] => query.version(SCHEMA),
        // Empty non-terminals exist as long as something lies below them.
        ["svc"] => query.empty_non_terminal(true),
        [namespace, "svc"] => query.empty_non_terminal(query.any_service_in(namespace, |host| host.clusterset)),
        [name, namespace, "svc"] => with_service(query, name, namespace, |host| service(query, host)),
        [label, name, namespace, "svc"] => {
            with_service(query, name, namespace, |host| answer_subdomain(query, host, label))
        }
        [port, transport, name, namespace, "svc"] if port.starts_with('_') => {
            with_service(query, name, namespace, |host| srv(query, host, &named(host, port, transport)))
        }
        [label, cluster, name, namespace, "svc"] => with_service(query, name, namespace, |host| {
            pod(query, pod_addresses_for_label(of_cluster(host, cluster), label))
        }),
        _ => query.nx_domain(DnsReason::NoSuchName),
    }
}

fn with_service(
    query: &ZoneQuery<'_>,
    name: &str,
    namespace: &str,
    then: impl FnOnce(&HostEntry) -> DnsDecision,
) -> DnsDecision {
    match query.host(name, namespace) {
        Some(host) if host.clusterset => then(host),
        Some(_) => query.nx_domain(DnsReason::NotExported),
        None => query.nx_domain(DnsReason::NoSuchName),
    }
}

fn service(query: &ZoneQuery<'_>, host: &HostEntry) -> DnsDecision {
    if query.question.kind == QuestionKind::Srv {
        return srv(query, host, &host.ports.iter().collect::<Vec<_>>());
    }
    if !host.headless {
        return query.addresses(&host.addresses, DnsReason::ClustersetAddress);
    }
    if host.pods.is_empty() {
        return query.nx_domain(DnsReason::NoReadyPod);
    }
    let addresses: Vec<IpAddr> = host.pods.iter().flat_map(|pod| &pod.addresses).copied().collect();
    query.addresses(&addresses, DnsReason::Pods)
}

/// `<cluster>.<svc>…` has no records (KEP-1645 forbids them); it exists where names of pods lie below it. A pod's name
/// without its cluster does not exist. `_tcp.<svc>…` exists where named ports lie below it.
fn answer_subdomain(query: &ZoneQuery<'_>, host: &HostEntry, label: &str) -> DnsDecision {
    let ports = host.ports.iter().any(|port| !port.name.is_empty() && port.transport.label() == label);
    query.empty_non_terminal(ports || (host.headless && of_cluster(host, label).next().is_some()))
}

fn of_cluster<'a>(host: &'a HostEntry, cluster: &str) -> impl Iterator<Item = &'a HostPod> {
    let cluster = cluster.to_owned();
    host.pods.iter().filter(move |pod| pod.cluster.as_str() == cluster)
}

fn pod(query: &ZoneQuery<'_>, addresses: Vec<IpAddr>) -> DnsDecision {
    if addresses.is_empty() {
        return query.nx_domain(DnsReason::NoSuchName);
    }
    query.addresses(&addresses, DnsReason::Pods)
}

fn named<'a>(host: &'a HostEntry, name: &str, transport: &str) -> Vec<&'a HostPort> {
    named_ports(&host.ports, name, transport).collect()
}

fn srv(query: &ZoneQuery<'_>, host: &HostEntry, ports: &[&HostPort]) -> DnsDecision {
    if ports.is_empty() && query.question.name != query.name_of(&host.name) {
        return query.nx_domain(DnsReason::NoSuchPort);
    }
    if query.question.kind != QuestionKind::Srv {
        return query.no_data(DnsReason::NoSuchRecord);
    }
    let target = query.name_of(&host.name);
    if !host.headless {
        let srv_target = |port: &&HostPort| SrvTarget {
            port: port.number,
            target: target.clone(),
            addresses: host.addresses.clone(),
        };
        return query.srv_records(ports.iter().map(srv_target).collect(), DnsReason::ClustersetAddress);
    }
    if host.pods.is_empty() {
        return query.nx_domain(DnsReason::NoReadyPod);
    }
    let mut srv_targets = Vec::new();
    for pod in &host.pods {
        for (label, addresses) in dns_labels_of(pod) {
            let target = format!("{label}.{}.{target}", pod.cluster);
            for port in ports {
                let port = pod.number_of(port);
                srv_targets.push(SrvTarget { port, target: target.clone(), addresses: addresses.clone() });
            }
        }
    }
    query.srv_records(srv_targets, DnsReason::Pods)
}
