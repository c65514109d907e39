//! The names of the cluster's addresses and of the virtual addresses of pods: `in-addr.arpa` and `ip6.arpa`.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::records::{ZoneQuery, dns_labels_of};
use super::{DnsDecision, DnsReason, QuestionKind};
use crate::model::PodNumber;

/// `None`: the address does not belong to the cluster, so that the query is forwarded.
pub(super) fn answer(query: &ZoneQuery<'_>) -> Option<DnsDecision> {
    let address = address_of(query.question.name)?;
    let mut names = BTreeSet::new();
    for host in query.view.hosts.values() {
        let Some(local) = &host.local else { continue };
        if local.addresses.contains(&address) {
            names.insert(query.name_of(&host.name));
        }
        // The pods of other services have names that contain their address.
        for pod in local.pods.iter().filter(|pod| local.headless && pod.addresses.contains(&address)) {
            let labels = dns_labels_of(pod).into_iter().filter(|(_, addresses)| addresses.contains(&address));
            names.extend(labels.map(|(label, _)| format!("{label}.{}", query.name_of(&host.name))));
        }
    }
    if names.is_empty() {
        return None;
    }
    Some(match query.question.kind {
        QuestionKind::Ptr | QuestionKind::Any => query.ptr_records(names, DnsReason::ClusterAddress),
        _ => query.no_data(DnsReason::NoSuchRecord),
    })
}

/// Answers a reverse query for a pod's virtual address with the pod's clusterset name. Returns `None` for any other
/// address.
pub(super) fn answer_for_virtual_pod(query: &ZoneQuery<'_>) -> Option<DnsDecision> {
    let address = address_of(query.question.name).filter(|it| PodNumber::of_address(*it).is_some())?;

    let mut names = BTreeSet::new();
    for host in query.view.hosts.values() {
        for pod in host.pods.iter().filter(|pod| pod.addresses.contains(&address)) {
            let labels = dns_labels_of(pod).into_iter().filter(|(_, addresses)| addresses.contains(&address));
            names.extend(labels.map(|(label, _)| format!("{label}.{}.{}", pod.cluster, query.name_of(&host.name))));
        }
    }

    let is_wanted = matches!(query.question.kind, QuestionKind::Ptr | QuestionKind::Any);
    (is_wanted && !names.is_empty()).then(|| query.ptr_records(names, DnsReason::Pods))
}

fn address_of(name: &str) -> Option<IpAddr> {
    if let Some(labels) = name.strip_suffix(".in-addr.arpa") {
        let octets: Vec<u8> = labels.split('.').map(str::parse).collect::<Result<_, _>>().ok()?;
        let [d, c, b, a] = octets.as_slice() else { return None };
        return Some(Ipv4Addr::new(*a, *b, *c, *d).into());
    }
    let labels = name.strip_suffix(".ip6.arpa")?;
    if labels.len() != 63 {
        return None;
    }
    let digits: Vec<&str> = labels.split('.').collect();
    if digits.len() != 32 || digits.iter().any(|digit| digit.len() != 1) {
        return None;
    }
    let mut number = digits.iter().rev().map(|digit| u128::from_str_radix(digit, 16));
    let number = number.try_fold(0, |sum: u128, digit| Some((sum << 4) | digit.ok()?))?;
    Some(Ipv6Addr::from(number).into())
}
