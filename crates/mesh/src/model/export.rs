//! Merges the exports of one service, and reports their conflicts (KEP-1645, "Constraints and Conflict Resolution").

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use crate::model::{ClusterName, HostPort, Labels, PortTransport, ServicePort};

/// Maximum number of groups in one export. The exporter merges groups to stay within it.
pub const EXPORTED_GROUPS_MAX: usize = 32;
/// Maximum number of pods in one headless export. Other clusters cannot reach the remaining pods.
pub const EXPORTED_PODS_MAX: usize = 256;

/// One cluster's export of the service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterExport {
    /// The exporting cluster.
    pub cluster: ClusterName,
    /// Unix seconds of the ServiceExport's creation.
    pub created_at: u64,
    /// Whether the service is headless there.
    pub headless: bool,
    /// Its ports there.
    pub ports: Vec<ServicePort>,
    /// Its SCTP ports, which the mesh lists but does not carry.
    pub sctp_ports: Vec<HostPort>,
    /// `internalTrafficPolicy: Local` there.
    pub node_local: bool,
    /// `trafficDistribution` there.
    pub traffic_distribution: Option<String>,
    /// `sessionAffinity: ClientIP` there: seconds without a request after which a client may get another endpoint.
    pub session_affinity: Option<u32>,
    /// `spec.exportedLabels` of the ServiceExport.
    pub labels: Labels,
    /// `spec.exportedAnnotations` of the ServiceExport.
    pub annotations: Labels,
}

/// What exports can disagree on. The reasons are those of the MCS API.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Conflict {
    /// Not all have the same ports; each port is served by the clusters that have it.
    #[serde(rename = "PortConflict")]
    Port,
    /// Some are headless.
    #[serde(rename = "TypeConflict")]
    Type,
    /// Some have session affinity, others do not.
    #[serde(rename = "SessionAffinityConflict")]
    SessionAffinity,
    /// All have session affinity, with different timeouts.
    #[serde(rename = "SessionAffinityConfigConflict")]
    SessionAffinityConfig,
    /// Not all have the same `internalTrafficPolicy`.
    #[serde(rename = "InternalTrafficPolicyConflict")]
    InternalTrafficPolicy,
    /// Not all have the same `trafficDistribution`.
    #[serde(rename = "TrafficDistributionConflict")]
    TrafficDistribution,
    /// Not all export the same labels.
    #[serde(rename = "LabelsConflict")]
    Labels,
    /// Not all export the same annotations.
    #[serde(rename = "AnnotationsConflict")]
    Annotations,
}

impl Conflict {
    /// The reason of the condition.
    pub fn reason(self) -> &'static str {
        match self {
            Self::Port => "PortConflict",
            Self::Type => "TypeConflict",
            Self::SessionAffinity => "SessionAffinityConflict",
            Self::SessionAffinityConfig => "SessionAffinityConfigConflict",
            Self::InternalTrafficPolicy => "InternalTrafficPolicyConflict",
            Self::TrafficDistribution => "TrafficDistributionConflict",
            Self::Labels => "LabelsConflict",
            Self::Annotations => "AnnotationsConflict",
        }
    }
}

/// All exports of one service as one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergedExport {
    /// The cluster of the oldest export, which wins. Of equally old ones the first by the cluster's name.
    pub oldest: ClusterName,
    /// From the oldest export.
    pub headless: bool,
    /// The union: of two ports with the same name, or the same TCP or UDP number, the older export's.
    pub ports: Vec<ServicePort>,
    /// The union of the SCTP ports whose names and numbers are free.
    pub sctp_ports: Vec<HostPort>,
    /// From the oldest export.
    pub node_local: bool,
    /// From the oldest export.
    pub traffic_distribution: Option<String>,
    /// From the oldest export; `None` for a headless service, whose clients choose endpoints themselves.
    pub session_affinity: Option<u32>,
    /// From the oldest export.
    pub labels: Labels,
    /// From the oldest export.
    pub annotations: Labels,
    /// The conflicts, with the number of clusters that disagree.
    pub conflicts: BTreeMap<Conflict, usize>,
    /// How many clusters export the service.
    pub clusters: usize,
}

impl MergedExport {
    /// `spec.type` of the ServiceImport.
    pub fn kind(&self) -> &'static str {
        if self.headless { "Headless" } else { "ClusterSetIP" }
    }

    /// `spec.internalTrafficPolicy` of the ServiceImport.
    pub fn internal_traffic_policy(&self) -> &'static str {
        if self.node_local { "Local" } else { "Cluster" }
    }

    /// `reason` of the condition `Conflict`.
    pub fn reason(&self) -> String {
        let reasons: Vec<&str> = self.conflicts.keys().map(|conflict| conflict.reason()).collect();
        if reasons.is_empty() { "NoConflicts".to_owned() } else { reasons.join(",") }
    }

    /// The message of the condition; empty without a conflict.
    pub fn message(&self) -> String {
        let kind = self.kind();
        let affinity = if self.session_affinity.is_some() { "ClientIP" } else { "None" };
        let line = |(conflict, disagree): (&Conflict, &usize)| {
            let what = match conflict {
                Conflict::Port => {
                    "Conflicting ports. Using the union of all ports and, where two ports conflict, the port".to_owned()
                }
                Conflict::Type => format!("Conflicting type. Using \"{kind}\""),
                Conflict::SessionAffinity => format!("Conflicting session affinity. Using \"{affinity}\""),
                Conflict::SessionAffinityConfig => {
                    format!("Conflicting session affinity config. Using {} s", self.session_affinity.unwrap_or(0))
                }
                Conflict::InternalTrafficPolicy => {
                    format!("Conflicting internal traffic policy. Using \"{}\"", self.internal_traffic_policy())
                }
                Conflict::TrafficDistribution => {
                    let distribution = self.traffic_distribution.as_deref().unwrap_or_default();
                    format!("Conflicting traffic distribution. Using \"{distribution}\"")
                }
                Conflict::Labels => "Conflicting exported labels. Using the labels".to_owned(),
                Conflict::Annotations => "Conflicting exported annotations. Using the annotations".to_owned(),
            };
            format!(
                "{what} from oldest service export in \"{}\". {disagree}/{} clusters disagree.",
                self.oldest, self.clusters
            )
        };
        self.conflicts.iter().map(line).collect::<Vec<_>>().join(" ")
    }
}

/// Merges the exports of one service; `None` when there are none. Their order does not matter.
pub fn merge_exports(exports: &[ClusterExport]) -> Option<MergedExport> {
    let mut by_age: Vec<&ClusterExport> = exports.iter().collect();
    by_age.sort_by_key(|export| (export.created_at, export.cluster.clone()));
    let oldest = *by_age.first()?;
    let (ports, sctp_ports) = unite_ports(&by_age);
    let set = |export: &ClusterExport| {
        let carried = export.ports.iter().map(|port| (port.number, port.name.clone(), Some(port.protocol)));
        carried
            .chain(export.sctp_ports.iter().map(|port| (port.number, port.name.clone(), None)))
            .collect::<BTreeSet<_>>()
    };
    let differing = |differs: &dyn Fn(&ClusterExport) -> bool| by_age.iter().filter(|export| differs(export)).count();
    // Session affinity has no effect on a headless Service: only those with an address can differ.
    let affinity = |export: &ClusterExport| export.session_affinity.filter(|_| !export.headless);
    let addressed = |export: &ClusterExport| !export.headless && !oldest.headless;
    let counts = [
        (Conflict::Port, differing(&|export| set(export) != set(oldest))),
        (Conflict::Type, differing(&|export| export.headless != oldest.headless)),
        (
            Conflict::SessionAffinity,
            differing(&|export| addressed(export) && affinity(export).is_some() != affinity(oldest).is_some()),
        ),
        (
            Conflict::SessionAffinityConfig,
            differing(&|export| affinity(export).zip(affinity(oldest)).is_some_and(|(one, other)| one != other)),
        ),
        (Conflict::InternalTrafficPolicy, differing(&|export| export.node_local != oldest.node_local)),
        (
            Conflict::TrafficDistribution,
            differing(&|export| export.traffic_distribution != oldest.traffic_distribution),
        ),
        (Conflict::Labels, differing(&|export| export.labels != oldest.labels)),
        (Conflict::Annotations, differing(&|export| export.annotations != oldest.annotations)),
    ];
    Some(MergedExport {
        oldest: oldest.cluster.clone(),
        headless: oldest.headless,
        ports,
        sctp_ports,
        node_local: oldest.node_local,
        traffic_distribution: oldest.traffic_distribution.clone(),
        session_affinity: affinity(oldest),
        labels: oldest.labels.clone(),
        annotations: oldest.annotations.clone(),
        conflicts: counts.into_iter().filter(|(_, count)| *count > 0).collect(),
        clusters: exports.len(),
    })
}

/// Merges the ports of all exports. If two ports have the same name, or the same number and transport protocol, the
/// port of the older export wins.
fn unite_ports<'a>(by_age: &[&'a ClusterExport]) -> (Vec<ServicePort>, Vec<HostPort>) {
    let (mut names, mut numbers) = (BTreeSet::new(), BTreeSet::new());
    let mut claim = |name: &'a str, number: (u16, PortTransport)| {
        let is_free = !numbers.contains(&number) && (name.is_empty() || !names.contains(name));
        if is_free {
            names.insert(name);
            numbers.insert(number);
        }
        is_free
    };
    let (mut ports, mut sctp_ports) = (Vec::new(), Vec::new());
    for export in by_age {
        for port in &export.ports {
            let transport = if port.protocol.is_udp() { PortTransport::Udp } else { PortTransport::Tcp };
            ports.extend(claim(&port.name, (port.number, transport)).then(|| port.clone()));
        }
        for port in &export.sctp_ports {
            sctp_ports.extend(claim(&port.name, (port.number, port.transport)).then(|| port.clone()));
        }
    }
    ports.sort_by_key(|port| (port.number, port.protocol.is_udp()));
    sctp_ports.sort_by_key(|port| port.number);
    (ports, sctp_ports)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::cluster;
    use crate::model::Protocol;

    fn export(name: &str, created_at: u64, headless: bool, ports: &[(&str, u16)]) -> ClusterExport {
        let port = |(name, number): &(&str, u16)| ServicePort {
            name: (*name).into(),
            number: *number,
            protocol: Protocol::Tcp,
        };
        ClusterExport {
            cluster: cluster(name),
            created_at,
            headless,
            ports: ports.iter().map(port).collect(),
            sctp_ports: Vec::new(),
            node_local: false,
            traffic_distribution: None,
            session_affinity: None,
            labels: Labels::new(),
            annotations: Labels::new(),
        }
    }

    #[test]
    fn other_fields_come_from_the_oldest_export() {
        let base = |name: &str, created_at| export(name, created_at, false, &[("http", 80)]);
        let label = |value: &str| Labels::from([("team".to_owned(), value.to_owned())]);
        let cases: Vec<(&str, ClusterExport, ClusterExport, &str, &str)> = vec![
            (
                "affinity of one only",
                ClusterExport { session_affinity: Some(10), ..base("a", 1) },
                base("b", 2),
                "SessionAffinityConflict",
                "Conflicting session affinity. Using \"ClientIP\" from oldest service export in \"a\". 1/2 clusters disagree.",
            ),
            (
                "two times",
                ClusterExport { session_affinity: Some(10), ..base("a", 1) },
                ClusterExport { session_affinity: Some(20), ..base("b", 2) },
                "SessionAffinityConfigConflict",
                "Conflicting session affinity config. Using 10 s from oldest service export in \"a\". 1/2 clusters disagree.",
            ),
            (
                "labels",
                ClusterExport { labels: label("x"), ..base("a", 1) },
                ClusterExport { labels: label("y"), ..base("b", 2) },
                "LabelsConflict",
                "Conflicting exported labels. Using the labels from oldest service export in \"a\". 1/2 clusters disagree.",
            ),
            (
                "annotations",
                ClusterExport { annotations: label("x"), ..base("a", 1) },
                base("b", 2),
                "AnnotationsConflict",
                "Conflicting exported annotations. Using the annotations from oldest service export in \"a\". 1/2 clusters disagree.",
            ),
            (
                "internal traffic policy",
                ClusterExport { node_local: true, ..base("a", 1) },
                base("b", 2),
                "InternalTrafficPolicyConflict",
                "Conflicting internal traffic policy. Using \"Local\" from oldest service export in \"a\". 1/2 clusters disagree.",
            ),
            (
                "traffic distribution",
                ClusterExport { traffic_distribution: Some("PreferClose".into()), ..base("a", 1) },
                base("b", 2),
                "TrafficDistributionConflict",
                "Conflicting traffic distribution. Using \"PreferClose\" from oldest service export in \"a\". 1/2 clusters disagree.",
            ),
            (
                "affinity of a headless one does not count",
                ClusterExport { session_affinity: Some(10), headless: true, ..base("a", 1) },
                ClusterExport { headless: true, ..base("b", 2) },
                "NoConflicts",
                "",
            ),
        ];
        for (name, oldest, other, reason, message) in cases {
            let merged = merge_exports(&[other, oldest.clone()]).unwrap();
            assert_eq!((merged.reason().as_str(), merged.message().as_str()), (reason, message), "{name}");
            assert_eq!((&merged.labels, &merged.annotations), (&oldest.labels, &oldest.annotations), "{name}");
            assert_eq!(merged.session_affinity, oldest.session_affinity.filter(|_| !oldest.headless), "{name}");
        }
    }

    #[test]
    fn the_oldest_export_wins_and_ports_are_united() {
        type Case = (&'static str, Vec<ClusterExport>, &'static str, Vec<(&'static str, u16)>, Vec<&'static str>);
        let http = [("http", 80)];
        let cases: Vec<Case> = vec![
            ("one", vec![export("west", 5, false, &http)], "west", vec![("http", 80)], vec![]),
            (
                "equal ones",
                vec![export("west", 5, false, &http), export("east", 6, false, &http)],
                "west",
                vec![("http", 80)],
                vec![],
            ),
            (
                "equally old",
                vec![export("west", 5, false, &http), export("east", 5, false, &http)],
                "east",
                vec![("http", 80)],
                vec![],
            ),
            (
                "another port",
                vec![export("west", 5, false, &http), export("east", 4, false, &[("http", 80), ("admin", 81)])],
                "east",
                vec![("http", 80), ("admin", 81)],
                vec!["PortConflict"],
            ),
            (
                "one name, two numbers",
                vec![export("west", 5, false, &http), export("east", 4, false, &[("http", 8080)])],
                "east",
                vec![("http", 8080)],
                vec!["PortConflict"],
            ),
            (
                "one number, two names",
                vec![export("west", 3, false, &http), export("east", 4, false, &[("web", 80)])],
                "west",
                vec![("http", 80)],
                vec!["PortConflict"],
            ),
            (
                "headless and not",
                vec![export("west", 3, true, &http), export("east", 4, false, &http)],
                "west",
                vec![("http", 80)],
                vec!["TypeConflict"],
            ),
        ];
        for (name, exports, oldest, ports, conflicts) in cases {
            let mut turned = exports.clone();
            turned.reverse();
            let merged = merge_exports(&exports).unwrap();
            assert_eq!(merge_exports(&turned), Some(merged.clone()), "{name}: the order does not matter");
            let found: Vec<(&str, u16)> = merged.ports.iter().map(|port| (port.name.as_str(), port.number)).collect();
            let reasons: Vec<&str> = merged.conflicts.keys().map(|conflict| conflict.reason()).collect();
            assert_eq!((merged.oldest.as_str(), found, reasons), (oldest, ports, conflicts), "{name}");
        }
        assert_eq!(merge_exports(&[]), None);
    }

    #[test]
    fn a_number_may_be_a_port_of_tcp_and_of_udp() {
        let dns = |cluster, created_at, protocols: &[(&str, Protocol)]| ClusterExport {
            ports: protocols
                .iter()
                .map(|(name, protocol)| ServicePort { name: (*name).into(), number: 53, protocol: *protocol })
                .collect(),
            ..export(cluster, created_at, false, &[])
        };
        let exports = [
            dns("a", 1, &[("dns", Protocol::Udp)]),
            dns("b", 2, &[("dns-tcp", Protocol::Tcp), ("names", Protocol::Udp)]),
        ];
        let merged = merge_exports(&exports).unwrap();
        let found: Vec<(&str, bool)> =
            merged.ports.iter().map(|port| (port.name.as_str(), port.protocol.is_udp())).collect();
        assert_eq!((found, merged.reason().as_str()), (vec![("dns-tcp", false), ("dns", true)], "PortConflict"));
    }

    #[test]
    fn sctp_ports_are_united_and_share_the_names() {
        let sctp = |name: &str, number| HostPort { name: name.into(), number, transport: PortTransport::Sctp };
        let older = ClusterExport { sctp_ports: vec![sctp("signal", 80)], ..export("a", 1, false, &[("http", 80)]) };
        let newer = ClusterExport {
            sctp_ports: vec![sctp("http", 81), sctp("other", 80), sctp("more", 82)],
            ..export("b", 2, false, &[("http", 80), ("signal", 83)])
        };
        let merged = merge_exports(&[newer, older.clone()]).unwrap();
        assert_eq!((&merged.ports, merged.reason().as_str()), (&older.ports, "PortConflict"));
        assert_eq!(merged.sctp_ports, [sctp("signal", 80), sctp("more", 82)]);
    }

    #[test]
    fn the_message_is_that_of_the_standard() {
        let ports = [("http", 80)];
        let exports = [export("b", 2, true, &ports), export("a", 1, false, &ports), export("c", 3, true, &ports)];
        let expected =
            "Conflicting type. Using \"ClusterSetIP\" from oldest service export in \"a\". 2/3 clusters disagree.";
        assert_eq!(merge_exports(&exports).unwrap().message(), expected);
    }
}
