//! `resolve()`: what the DNS shim answers (KEP-1645, DNS specification; Kubernetes DNS-Based Service Discovery 1.1.0).
//!
//! Names are compared in lower case and written without the trailing dot. Where the specifications leave a choice, or
//! CoreDNS does otherwise, docs/concepts/dns.md says what is done here and why.

mod cluster;
mod clusterset;
mod entry;
mod records;
mod reverse;

use std::fmt;
use std::net::IpAddr;

use serde::Serialize;

use crate::model::{CLUSTER_ZONE, CLUSTERSET_ZONE, View};
use records::ZoneQuery;

pub(crate) use records::ip_to_label;

/// TTL in seconds of positive and negative answers of our zones: it is how long a failover takes for clients that
/// cache.
pub const DNS_TTL: u32 = 5;
/// TTL in seconds of the schema version.
const VERSION_TTL: u32 = 28_800;
/// Maximum length of a chain of aliases (Services of type ExternalName): in DNS, for proxies and in analysis.
pub const ALIASES_MAX: usize = 8;
/// The EDNS option with which a proxy asks the shim to ignore ServiceEntries, because any namespace can create one. Its
/// code is in the range for local use (RFC 6891, section 9).
pub const WITHOUT_ENTRIES_OPTION: u16 = 65_210;

/// A query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Question<'a> {
    /// Lower case, without the trailing dot.
    pub name: &'a str,
    /// The record type.
    pub kind: QuestionKind,
    /// The query has the option [`WITHOUT_ENTRIES_OPTION`].
    pub without_entries: bool,
}

/// The record types that our zones can answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QuestionKind {
    /// IPv4 addresses.
    A,
    /// IPv6 addresses.
    Aaaa,
    /// Ports and their targets.
    Srv,
    /// The schema version.
    Txt,
    /// The alias itself.
    Cname,
    /// The name of an address.
    Ptr,
    /// The zone's SOA record.
    Soa,
    /// Whatever there is: addresses (RFC 8482 leaves the choice).
    Any,
    /// Any other type: a name that exists has no such data.
    Other,
}

impl QuestionKind {
    /// Parses a type as in zone files, in upper case; `None` for those that our zones never have.
    pub fn from_text(text: &str) -> Option<Self> {
        Some(match text {
            "A" => Self::A,
            "AAAA" => Self::Aaaa,
            "SRV" => Self::Srv,
            "TXT" => Self::Txt,
            "CNAME" => Self::Cname,
            "PTR" => Self::Ptr,
            "SOA" => Self::Soa,
            "ANY" => Self::Any,
            _ => return None,
        })
    }

    fn matches_address(self, address: &IpAddr) -> bool {
        match self {
            Self::A => address.is_ipv4(),
            Self::Aaaa => address.is_ipv6(),
            Self::Any => true,
            _ => false,
        }
    }

    fn wants_addresses(self) -> bool {
        matches!(self, Self::A | Self::Aaaa | Self::Any)
    }
}

/// The zones that the shim is authoritative for, in addition to `clusterset.local`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Zones {
    /// `cluster.local` and the reverse names of the cluster's addresses: the shim is the cluster's only DNS.
    pub cluster: bool,
}

/// A zone of ours.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Zone {
    /// `clusterset.local`.
    Clusterset,
    /// `cluster.local`.
    Cluster,
}

impl Zone {
    /// The zone's own name.
    pub fn apex(self) -> &'static str {
        match self {
            Self::Clusterset => CLUSTERSET_ZONE,
            Self::Cluster => CLUSTER_ZONE,
        }
    }

    /// The part of a name below the zone: `Some("")` for the zone itself, `None` outside of it.
    fn relative_name(self, name: &str) -> Option<&str> {
        let rest = name.strip_suffix(self.apex())?;
        if rest.is_empty() { Some("") } else { rest.strip_suffix('.') }
    }
}

/// The answer, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DnsDecision {
    /// Our zone that the name is in; a negative answer includes its SOA.
    pub zone: Option<Zone>,
    /// How the query is answered.
    pub outcome: DnsOutcome,
    /// Addresses of the names that the answer refers to.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub additional: Vec<DnsRecord>,
    /// The reasons for the answer.
    pub reasons: Vec<DnsReason>,
}

/// What to answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DnsOutcome {
    /// These records, aliases before their targets.
    Records(Vec<DnsRecord>),
    /// These aliases, which lead to `to`, outside of our zones: resolve it upstream.
    Follow {
        /// The CNAME records that were followed.
        aliases: Vec<DnsRecord>,
        /// The target of the last alias.
        to: String,
    },
    /// These aliases, whose target has no such record. Code and SOA are those of the target (RFC 6604, RFC 2308).
    Dangling {
        /// The CNAME records that were followed.
        aliases: Vec<DnsRecord>,
        /// Whether the target exists: NOERROR, else NXDOMAIN.
        exists: bool,
    },
    /// The zone's SOA record.
    #[serde(rename = "start")]
    Soa,
    /// The name exists but has no such record: NOERROR with the SOA.
    NoData,
    /// The name does not exist: NXDOMAIN with the SOA.
    NxDomain,
    /// Not in our zones: forward the query upstream.
    Forward,
}

/// A record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DnsRecord {
    /// The name that the record belongs to.
    pub name: String,
    /// TTL in seconds.
    pub ttl: u32,
    /// Record data.
    pub data: DnsData,
}

/// The data of a record.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DnsData {
    /// A or AAAA.
    Address(IpAddr),
    /// SRV, of priority 0.
    Port {
        /// Its SRV weight.
        weight: u16,
        /// Port number.
        port: u16,
        /// Target host name.
        target: String,
    },
    /// CNAME.
    Alias(String),
    /// PTR.
    Name(String),
    /// TXT.
    Text(String),
}

/// Why DNS answers as it does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DnsReason {
    /// The name is outside of our zones.
    NotOurs,
    /// A ServiceEntry gives the host an address.
    EntryAddress,
    /// The stable address of an exported or imported service.
    ClustersetAddress,
    /// The address of the local cluster's Service.
    ClusterAddress,
    /// The ready pods of a headless service.
    Pods,
    /// The service is global, so that its local name also resolves to remote clusters.
    Global,
    /// The Service is an alias of an external host.
    ExternalName,
    /// The name of a pod is its address.
    PodAddress,
    /// The version of the schema.
    SchemaVersion,
    /// Nothing has this name, but names below it exist.
    EmptyNonTerminal,
    /// The name exists, but has no record of this address family or type.
    NoSuchRecord,
    /// Nothing in our zones has this name.
    NoSuchName,
    /// The Service exists in this cluster, but nobody exports it.
    NotExported,
    /// This cluster has no such Service, but others export one.
    ExportedElsewhere,
    /// The service is headless and has no ready pod.
    NoReadyPod,
    /// The service has no port of this name and protocol.
    NoSuchPort,
    /// The aliases form a loop, or there are too many.
    AliasLoop,
}

impl fmt::Display for DnsReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotOurs => "the name is outside the mesh's DNS zones",
            Self::EntryAddress => "a ServiceEntry gives the host an address",
            Self::ClustersetAddress => "the stable address of an exported service",
            Self::ClusterAddress => "the address of the cluster's own Service",
            Self::Pods => "the ready pods of a headless service",
            Self::Global => "the service is global: its local name also resolves to remote clusters",
            Self::ExternalName => "the Service is an alias of an external host",
            Self::PodAddress => "a pod's name resolves to the pod's address",
            Self::SchemaVersion => "the DNS schema version",
            Self::EmptyNonTerminal => "the name has no records, but names below it exist",
            Self::NoSuchRecord => "the name has no record of this type",
            Self::NoSuchName => "the name does not exist",
            Self::NotExported => "the Service is not exported",
            Self::ExportedElsewhere => {
                "other clusters export it: use <service>.<namespace>.svc.clusterset.local, or label a Service \
                 isthmus.dev/global: \"true\""
            }
            Self::NoReadyPod => "the service is headless and has no ready pod",
            Self::NoSuchPort => "the service has no port with this name and protocol",
            Self::AliasLoop => "the aliases form a loop",
        })
    }
}

/// Answers a query. Nothing inside our zones is ever forwarded. Outside of them only ServiceEntry hosts with addresses
/// are answered, and, where the shim is the cluster's only DNS, the names of the cluster's addresses.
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
    entry::answer(view, question).unwrap_or_else(|| DnsDecision {
        zone: None,
        outcome: DnsOutcome::Forward,
        additional: Vec::new(),
        reasons: vec![DnsReason::NotOurs],
    })
}

#[cfg(test)]
mod tests;
