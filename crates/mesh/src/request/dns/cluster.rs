//! `cluster.local`: the names of the local cluster's Services, where the shim is its only DNS.

use std::net::IpAddr;

use super::records::{SrvTarget, ZoneQuery, dns_labels_of, label_to_ip, named_ports, pod_addresses_for_label};
use super::{DnsDecision, DnsReason, QuestionKind, entry};
use crate::model::{ClusterLocalHost, HostEntry, HostPod, HostPort};

/// The version of the schema (Kubernetes DNS-Based Service Discovery).
const SCHEMA: &str = "1.1.0";

pub(super) fn answer(query: &ZoneQuery<'_>, relative_name: &str) -> DnsDecision {
    let labels: Vec<&str> = if relative_name.is_empty() { Vec::new() } else { relative_name.split('.').collect() };
    let exists = |namespace: &str| query.any_service_in(namespace, |host| host.local.is_some());
    let decision = match labels.as_slice() {
        [] => query.apex(),
        ["dns-version"] => query.version(SCHEMA),
        // Empty non-terminals.
        ["svc"] | ["pod"] => query.empty_non_terminal(true),
        [namespace, "svc"] | [namespace, "pod"] => query.empty_non_terminal(exists(namespace)),
        [address, namespace, "pod"] => match label_to_ip(address).filter(|_| exists(namespace)) {
            Some(address) => query.addresses(&[address], DnsReason::PodAddress),
            None => query.nx_domain(DnsReason::NoSuchName),
        },
        [name, namespace, "svc"] => with_service(query, name, namespace, |found| service(query, found)),
        [label, name, namespace, "svc"] => {
            with_service(query, name, namespace, |found| answer_subdomain(query, found, label))
        }
        [port, transport, name, namespace, "svc"] if port.starts_with('_') => {
            with_service(query, name, namespace, |found| {
                srv(query, found, &named_ports(&found.local.ports, port, transport).collect::<Vec<_>>())
            })
        }
        _ => query.nx_domain(DnsReason::NoSuchName),
    };
    // A ServiceEntry's host may look like a Service that does not exist.
    let missing = matches!(decision.reasons[..], [DnsReason::NoSuchName | DnsReason::ExportedElsewhere]);
    let entry = missing.then(|| entry::answer(query.view, query.question)).flatten();
    entry.map_or(decision, |entry| DnsDecision { zone: Some(query.zone), ..entry })
}

struct LocalServiceEntry<'a> {
    host: &'a HostEntry,
    local: &'a ClusterLocalHost,
}

impl<'a> LocalServiceEntry<'a> {
    /// Ready pods; also those of remote clusters if the service is global.
    fn pods(&self) -> impl Iterator<Item = &'a HostPod> {
        let own = self.local.pods.iter();
        let cluster = self.local.pods.first().map(|pod| &pod.cluster);
        let others = self.host.pods.iter().filter(move |pod| Some(&pod.cluster) != cluster);
        own.chain(others.filter(|_| self.host.global && self.host.headless))
    }

    /// A global Service without an address of its own is reached by its clusterset address.
    fn addresses(&self) -> (&'a [IpAddr], DnsReason) {
        if self.local.addresses.is_empty() && self.host.global && self.host.clusterset {
            return (&self.host.addresses, DnsReason::Global);
        }
        (&self.local.addresses, DnsReason::ClusterAddress)
    }
}

fn with_service(
    query: &ZoneQuery<'_>,
    name: &str,
    namespace: &str,
    then: impl FnOnce(&LocalServiceEntry<'_>) -> DnsDecision,
) -> DnsDecision {
    let found =
        query.host(name, namespace).and_then(|host| Some(LocalServiceEntry { host, local: host.local.as_ref()? }));
    match found {
        Some(found) => then(&found),
        None if query.host(name, namespace).is_some_and(|host| host.clusterset) => {
            query.nx_domain(DnsReason::ExportedElsewhere)
        }
        None => query.nx_domain(DnsReason::NoSuchName),
    }
}

fn service(query: &ZoneQuery<'_>, found: &LocalServiceEntry<'_>) -> DnsDecision {
    if let Some(external) = &found.local.external_name {
        return query.cname(external);
    }
    if query.question.kind == QuestionKind::Srv {
        return srv(query, found, &found.local.ports.iter().collect::<Vec<_>>());
    }
    if !found.local.headless {
        let (addresses, reason) = found.addresses();
        return query.addresses(addresses, reason);
    }
    let addresses: Vec<IpAddr> = found.pods().flat_map(|pod| &pod.addresses).copied().collect();
    if addresses.is_empty() {
        return query.nx_domain(DnsReason::NoReadyPod);
    }
    query.addresses(&addresses, DnsReason::Pods)
}

/// `_tcp.<svc>…`, or the pod of a headless service.
fn answer_subdomain(query: &ZoneQuery<'_>, found: &LocalServiceEntry<'_>, label: &str) -> DnsDecision {
    if found.local.ports.iter().any(|port| !port.name.is_empty() && port.transport.label() == label) {
        return query.empty_non_terminal(true);
    }
    let addresses = if found.local.headless { pod_addresses_for_label(found.pods(), label) } else { Vec::new() };
    if addresses.is_empty() {
        return query.nx_domain(DnsReason::NoSuchName);
    }
    query.addresses(&addresses, DnsReason::Pods)
}

fn srv(query: &ZoneQuery<'_>, found: &LocalServiceEntry<'_>, ports: &[&HostPort]) -> DnsDecision {
    let target = query.name_of(&found.host.name);
    if ports.is_empty() && query.question.name != target {
        return query.nx_domain(DnsReason::NoSuchPort);
    }
    if query.question.kind != QuestionKind::Srv {
        return query.no_data(DnsReason::NoSuchRecord);
    }
    if !found.local.headless {
        let (addresses, reason) = found.addresses();
        let srv_target =
            |port: &&HostPort| SrvTarget { port: port.number, target: target.clone(), addresses: addresses.to_vec() };
        return query.srv_records(ports.iter().map(srv_target).collect(), reason);
    }
    let mut srv_targets = Vec::new();
    for pod in found.pods() {
        for (label, addresses) in dns_labels_of(pod) {
            for port in ports {
                let target = format!("{label}.{target}");
                srv_targets.push(SrvTarget { port: pod.number_of(port), target, addresses: addresses.clone() });
            }
        }
    }
    if srv_targets.is_empty() && !ports.is_empty() {
        return query.nx_domain(DnsReason::NoReadyPod);
    }
    query.srv_records(srv_targets, DnsReason::Pods)
}
