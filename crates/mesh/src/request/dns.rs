//! `resolve()`: what the DNS shim answers (KEP-1645, DNS specification; Kubernetes DNS-Based Service Discovery 1.1.0).
//!
//! Names are compared in lower case and written without the trailing dot. Where the specifications leave a choice, or
//! CoreDNS does otherwise, docs/concepts/dns.md says what is done here and why.

mod cluster;
mod clusterset;
mod decision;
mod entry;
mod host_name;
mod lost;
mod question;
mod records;
mod reverse;
mod zone;

use crate::model::View;
use records::ZoneQuery;

pub use decision::{DNS_TTL, DnsData, DnsDecision, DnsOutcome, DnsReason, DnsRecord};
pub use lost::without_lost_pods;
pub use question::{FRESH_ONLY_OPTION, Question, QuestionKind, WITHOUT_ENTRIES_OPTION};
pub(crate) use records::ip_to_label;
pub use zone::{Zone, Zones};

/// Maximum length of a chain of aliases (Services of type ExternalName): in DNS, for proxies and in analysis.
pub const ALIASES_MAX: usize = 8;

/// Answers a query. Names inside the mesh's zones are never forwarded. Outside these zones, it answers only for
/// `hostNames`, ServiceEntry hosts with addresses and the virtual addresses of pods. Where the shim is the cluster's
/// only DNS, it also answers reverse queries for the cluster's addresses.
pub fn resolve(view: &View, zones: Zones, question: &Question<'_>) -> DnsDecision {
    let mut aliases = Vec::new();
    let mut reasons = Vec::new();
    let mut zone = None;
    let mut name = question.name.to_owned();
    loop {
        let query = Question { name: &name, ..*question };
        let mut decision = resolve_without_aliases(view, zones, &query);
        zone = zone.or(decision.zone);
        reasons.append(&mut decision.reasons);
        let target = match decision.outcome {
            DnsOutcome::Follow { aliases: found, to } => {
                aliases.extend(found);
                to
            }
            DnsOutcome::Forward if !aliases.is_empty() => {
                let outcome = DnsOutcome::Follow { aliases, to: name };
                return DnsDecision { zone, outcome, additional: Vec::new(), reasons };
            }
            DnsOutcome::Records(records) => {
                aliases.extend(records);
                let outcome = DnsOutcome::Records(aliases);
                return DnsDecision { zone, outcome, additional: decision.additional, reasons };
            }
            outcome if aliases.is_empty() => return DnsDecision { zone, outcome, additional: Vec::new(), reasons },
            negative @ (DnsOutcome::NoData | DnsOutcome::NxDomain) => {
                let outcome = DnsOutcome::Dangling { aliases, exists: negative == DnsOutcome::NoData };
                return DnsDecision { zone: decision.zone, outcome, additional: Vec::new(), reasons };
            }
            _ => {
                let outcome = DnsOutcome::Records(aliases);
                return DnsDecision { zone, outcome, additional: Vec::new(), reasons };
            }
        };
        if aliases.len() >= ALIASES_MAX {
            reasons.push(DnsReason::AliasLoop);
            return DnsDecision { zone, outcome: DnsOutcome::NoData, additional: Vec::new(), reasons };
        }
        name = target;
    }
}

/// Decides without following aliases.
fn resolve_without_aliases(view: &View, zones: Zones, question: &Question<'_>) -> DnsDecision {
    let zone_query = |zone| ZoneQuery { view, question, zone };
    if let Some(relative_name) = Zone::Clusterset.relative_name(question.name) {
        return clusterset::answer(&zone_query(Zone::Clusterset), relative_name);
    }

    if zones.cluster {
        if let Some(relative_name) = Zone::Cluster.relative_name(question.name) {
            return cluster::answer(&zone_query(Zone::Cluster), relative_name);
        }
        if let Some(decision) = reverse::answer(&zone_query(Zone::Cluster)) {
            return decision;
        }
    }

    if let Some(decision) = reverse::answer_for_virtual_pod(&zone_query(Zone::Clusterset)) {
        return decision;
    }

    host_name::answer(view, question).or_else(|| entry::answer(view, question)).unwrap_or_else(|| DnsDecision {
        zone: None,
        outcome: DnsOutcome::Forward,
        additional: Vec::new(),
        reasons: vec![DnsReason::NotOurs],
    })
}

#[cfg(test)]
mod tests;
