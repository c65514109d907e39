//! Services: their ports, their local endpoints, and what remote clusters export under the same name.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Labels;
use crate::model::{ClusterName, ExportedRoute, Namespace, PodNumber, ServiceConfig, ServiceName, SpiffeId};

/// The protocol of a port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Protocol {
    /// HTTP/1.1 (a client may use HTTP/2, the application gets HTTP/1.1).
    Http,
    /// HTTP/2 without TLS.
    Http2,
    /// gRPC: HTTP/2 with trailers.
    Grpc,
    /// Opaque bytes.
    Tcp,
    /// Opaque bytes where the server sends first, such as MySQL.
    TcpServerFirst,
    /// Not declared: detected from the first bytes.
    Auto,
    /// UDP datagrams. A service may have a TCP and a UDP port of the same number; their settings are independent.
    Udp,
}

impl Protocol {
    /// Follows Istio's protocol selection: `appProtocol` wins, then the port name's prefix up to the first `-`;
    /// neither known means [`Protocol::Auto`].
    pub fn declared(port_name: Option<&str>, app_protocol: Option<&str>) -> Self {
        Self::declaration(port_name, app_protocol).map_or(Self::Auto, Self::parse)
    }

    /// Whether a port declares TLS, which [`Self::declared`] reports as [`Protocol::Tcp`].
    pub fn is_declared_tls(port_name: Option<&str>, app_protocol: Option<&str>) -> bool {
        let declared = Self::declaration(port_name, app_protocol).unwrap_or_default();
        declared.eq_ignore_ascii_case("tls") || declared.eq_ignore_ascii_case("https")
    }

    fn declaration<'a>(port_name: Option<&'a str>, app_protocol: Option<&'a str>) -> Option<&'a str> {
        app_protocol.or_else(|| port_name.map(|name| name.split_once('-').map_or(name, |(prefix, _)| prefix)))
    }

    fn parse(value: &str) -> Self {
        match value.to_ascii_lowercase().as_str() {
            "http" | "http1" | "kubernetes.io/ws" => Self::Http,
            "http2" | "kubernetes.io/h2c" => Self::Http2,
            "grpc" | "grpc-web" => Self::Grpc,
            "tcp" | "tls" | "https" | "redis" | "mongo" | "postgres" | "postgresql" => Self::Tcp,
            "tcp-server-first" | "mysql" | "smtp" | "ssh" | "ftp" => Self::TcpServerFirst,
            _ => Self::Auto,
        }
    }

    /// Whether requests, not connections, are routed.
    pub fn is_http(self) -> bool {
        matches!(self, Self::Http | Self::Http2 | Self::Grpc)
    }

    /// Whether datagrams, not connections, are forwarded.
    pub fn is_udp(self) -> bool {
        self == Self::Udp
    }

    /// The name used on the wire, in CRDs and in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Http2 => "http2",
            Self::Grpc => "grpc",
            Self::Tcp => "tcp",
            Self::TcpServerFirst => "tcp-server-first",
            Self::Auto => "auto",
            Self::Udp => "udp",
        }
    }

    /// Reads the name written by [`Protocol::as_str`].
    pub fn from_wire(value: &str) -> Option<Self> {
        [Self::Http, Self::Http2, Self::Grpc, Self::Tcp, Self::TcpServerFirst, Self::Auto, Self::Udp]
            .into_iter()
            .find(|protocol| protocol.as_str() == value)
    }
}

/// A port of a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ServicePort {
    /// The port's name; empty if it has none.
    pub name: String,
    /// The number that clients dial.
    pub number: u16,
    /// Protocol of the port.
    pub protocol: Protocol,
}

/// A service: local endpoints and what remote clusters export under the same name.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Service {
    /// Namespace and name.
    pub name: ServiceName,
    /// Label `isthmus.dev/global: "true"`: short and `cluster.local` names reach remote clusters too.
    pub global: bool,
    /// No cluster IP: clients address single pods.
    pub headless: bool,
    /// The stable address of the clusterset name.
    pub clusterset_addresses: Vec<IpAddr>,
    /// Service port → port on which the local cluster's gateways accept connections of unmeshed clients to it; only
    /// where policy allows them.
    pub listeners: BTreeMap<u16, u16>,
    /// Addresses of the local cluster's Service.
    pub cluster_addresses: Vec<IpAddr>,
    /// Whether the agent has said that the local cluster has the Service object; see [`Self::exists_locally`].
    #[serde(skip)]
    pub is_defined_locally: bool,
    /// The union of the ports.
    pub ports: Vec<ServicePort>,
    /// Endpoints in the local cluster.
    pub endpoints: Vec<Endpoint>,
    /// Set when the local cluster exports it.
    pub export: Option<ExportPolicy>,
    /// What remote clusters export under this name.
    pub imports: BTreeMap<ClusterName, Import>,
    /// The configuration for its clients.
    pub config: Arc<ServiceConfig>,
}

impl Service {
    /// Whether the local cluster has the Service object, with or without pods. A service with local addresses,
    /// endpoints or an export counts too, such as a ServiceEntry.
    pub fn exists_locally(&self) -> bool {
        self.is_defined_locally
            || !self.cluster_addresses.is_empty()
            || !self.endpoints.is_empty()
            || self.export.is_some()
    }

    /// The TCP port with this number.
    pub fn port(&self, number: u16) -> Option<&ServicePort> {
        self.port_over(number, false)
    }

    /// The port with this number, of UDP or of TCP.
    pub fn port_over(&self, number: u16, udp: bool) -> Option<&ServicePort> {
        find_port(&self.ports, number, udp)
    }

    /// Returns the allowlist of unmeshed clients that the gateways accept, or `None` if the policy has no list.
    pub fn unmeshed_clients_from(&self) -> Option<&super::ScopeList> {
        self.config.clusters.as_ref()?.unmeshed_clients_from.as_ref()
    }

    /// Whether the local Service only has the name of what other clusters export. The clusterset name and address then
    /// lead neither to its endpoints nor to its `externalName` (KEP-1645).
    pub fn is_outside_clusterset(&self) -> bool {
        self.export.is_none() && self.config.clusters.as_ref().is_some_and(|rules| rules.exported_only)
    }

    /// The local endpoints that its clusterset name and address lead to.
    pub fn clusterset_endpoints(&self) -> &[Endpoint] {
        if self.is_outside_clusterset() { &[] } else { &self.endpoints }
    }

    /// Whether this is an exported Service of type ExternalName (ADR 49). Its one endpoint has the host's current
    /// addresses, for the gateways. The cluster's own proxies treat the Service as an alias of the host.
    pub fn is_exported_host(&self) -> bool {
        self.export.is_some() && self.config.alias.is_some()
    }
}

impl Import {
    /// The exporter's route for a port. Routes do not apply to UDP.
    pub fn route(&self, port: u16, udp: bool) -> Option<&ExportedRoute> {
        self.routes.iter().find(|route| !udp && route.ports.contains(&port))
    }

    /// The service port that a client means by dialling one of the pods at `dialled`.
    pub fn service_port(&self, dialled: u16, udp: bool) -> u16 {
        let of_target = self.target_ports.get(&dialled).copied();
        of_target.filter(|number| self.port_over(*number, udp).is_some()).unwrap_or(dialled)
    }

    /// The port with this number, of UDP or of TCP.
    pub fn port_over(&self, number: u16, udp: bool) -> Option<&ServicePort> {
        find_port(&self.ports, number, udp)
    }
}

fn find_port(ports: &[ServicePort], number: u16, udp: bool) -> Option<&ServicePort> {
    ports.iter().find(|port| port.number == number && port.protocol.is_udp() == udp)
}

/// Who may use an export.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum ExportPolicy {
    /// Every member.
    Everyone,
    /// Only these.
    Only(BTreeSet<ClusterName>),
}

impl ExportPolicy {
    /// Whether a member may see and use the export.
    pub fn allows(&self, cluster: &ClusterName) -> bool {
        match self {
            Self::Everyone => true,
            Self::Only(clusters) => clusters.contains(cluster),
        }
    }

    /// The union of two policies.
    pub fn or(&self, other: &Self) -> Self {
        match (self, other) {
            (Self::Only(some), Self::Only(others)) => Self::Only(some | others),
            _ => Self::Everyone,
        }
    }
}

/// One pod behind a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Endpoint {
    /// Pod name.
    pub name: String,
    /// The first label of its DNS name in a headless service, if that differs from the pod's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hostname: Option<String>,
    /// Its address; the first, if it has several.
    pub address: IpAddr,
    /// The endpoint's additional addresses. A dual-stack pod has one address of each IP family. An exported host can
    /// have several of one family.
    pub other_addresses: Vec<IpAddr>,
    /// Service port → port of the pod. A TCP and a UDP port of the same number map to the same number.
    pub ports: BTreeMap<u16, u16>,
    /// The identity of its sidecar; `None` when it is unmeshed.
    pub identity: Option<SpiffeId>,
    /// Labels that groups and subsets select on.
    pub labels: Arc<Labels>,
    /// `region/zone/subzone`, or empty.
    pub locality: String,
    /// Readiness as the control plane reports it; the data plane tracks health itself.
    pub ready: bool,
    /// The identity under which the cluster's gateways serve it to remote clusters; only for unmeshed pods whose export
    /// allows that.
    #[serde(rename = "stand_in")]
    pub unmeshed_identity: Option<SpiffeId>,
    /// Ports of the pod on which its sidecar accepts no mTLS (PeerAuthentication DISABLE).
    pub plain_ports: BTreeSet<u16>,
    /// Share among the endpoints; 1 unless a WorkloadEntry or ServiceEntry says otherwise.
    pub weight: u32,
    /// The number from which the pod's virtual addresses in other clusters are derived. Set for a meshed pod of a
    /// headless export.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod_number: Option<PodNumber>,
}

impl Endpoint {
    /// Whether a Service of `namespace` owns this endpoint. A hand-written EndpointSlice can also list a meshed pod of
    /// another namespace.
    pub fn belongs_to(&self, namespace: &Namespace) -> bool {
        self.identity.as_ref().is_none_or(|identity| identity.namespace() == namespace)
    }

    /// All its addresses, [`Self::address`] first.
    pub fn addresses(&self) -> impl Iterator<Item = IpAddr> {
        std::iter::once(self.address).chain(self.other_addresses.iter().copied())
    }

    /// Adds an address. With both families IPv4 comes first, in whatever order they are added.
    pub fn add_address(&mut self, mut address: IpAddr) {
        if self.has_address(address) {
            return;
        }
        if self.address.is_ipv6() && address.is_ipv4() {
            std::mem::swap(&mut self.address, &mut address);
        }
        self.other_addresses.push(address);
    }

    /// Returns the virtual addresses that are derived from [`Self::pod_number`]. Only the mesh knows them.
    pub fn virtual_addresses(&self) -> impl Iterator<Item = IpAddr> {
        self.pod_number.into_iter().flat_map(PodNumber::addresses)
    }

    /// Whether the pod has this address.
    pub fn has_address(&self, address: IpAddr) -> bool {
        self.address == address || self.other_addresses.contains(&address)
    }
}

/// What one other cluster exports of a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Import {
    /// Serial of the signed export.
    pub serial: u64,
    /// The ports that this cluster offers.
    pub ports: Vec<ServicePort>,
    /// Its groups.
    pub groups: Vec<Group>,
    /// The ready pods of a headless service: clients address them one by one.
    pub pods: Vec<ImportPod>,
    /// Port of those pods → service port, where they differ. Clients of a headless service dial the pods' ports.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub target_ports: BTreeMap<u16, u16>,
    /// How that cluster divides requests among its groups.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub routes: Vec<ExportedRoute>,
    /// The ports at which that cluster's gateways send an exported host nothing in plain text.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub tls_ports: BTreeSet<u16>,
}

/// A pod of a headless service in another cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ImportPod {
    /// The pod, as tunnels name it.
    pub name: String,
    /// The first label of its DNS name; `None`: made of its address.
    pub hostname: Option<String>,
    /// The addresses at which local workloads reach the pod. Only the mesh knows them. DNS returns the first of each IP
    /// family.
    pub addresses: Vec<IpAddr>,
    /// The group that it belongs to.
    pub group: Arc<GroupKey>,
}

/// What the endpoints of a group have in common. An export lists groups instead of pods, so clusters need no routes to
/// each other's pods. See docs/concepts/services.md#endpoint-groups.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct GroupKey {
    /// The service account of the servers' identity.
    pub service_account: String,
    /// The export labels, `app` and `version` by default.
    pub labels: Labels,
    /// `region/zone/subzone`, or empty.
    pub locality: String,
    /// Labels that none of its pods has, each `key=value`. Without them, a group that lacks the key of a canary's label
    /// would also select the canary.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub excluded_labels: Vec<String>,
}

impl GroupKey {
    /// Whether a pod's labels fit the group.
    pub fn selects(&self, labels: &Labels) -> bool {
        let has = |(key, value): (&str, &str)| labels.get(key).is_some_and(|it| it == value);
        self.labels.iter().all(|(key, value)| has((key, value)))
            && !self.excluded_labels.iter().filter_map(|label| label.split_once('=')).any(has)
    }
}

/// Endpoints of another cluster that are chosen as a unit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Group {
    /// The key that identifies the group. Each request to the group shares it.
    pub key: Arc<GroupKey>,
    /// Whether they have sidecars; else the destination gateway serves them.
    pub meshed: bool,
    /// Healthy endpoints at the last announcement.
    pub healthy: u32,
    /// The names of its ready pods, if the exporter uses consistent hashing or session affinity.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hashed_pods: Vec<String>,
}

impl Group {
    /// Whether its endpoints are authenticated: by their sidecars, or by gateways, if the export names an account for
    /// unmeshed endpoints.
    pub fn has_identity(&self) -> bool {
        self.meshed || !self.key.service_account.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn protocols_are_selected_as_istio_does() {
        let cases = [
            (Some("http-web"), None, Protocol::Http),
            (Some("grpc"), None, Protocol::Grpc),
            (Some("http"), Some("grpc"), Protocol::Grpc),
            (Some("web"), None, Protocol::Auto),
            (None, None, Protocol::Auto),
            (Some("mysql-main"), None, Protocol::TcpServerFirst),
            (Some("postgres"), None, Protocol::Tcp),
            (Some("mongo-main"), None, Protocol::Tcp),
            (None, Some("postgresql"), Protocol::Tcp),
            (None, Some("kubernetes.io/h2c"), Protocol::Http2),
        ];
        for (name, app_protocol, expected) in cases {
            assert_eq!(Protocol::declared(name, app_protocol), expected, "{name:?} {app_protocol:?}");
        }
    }
}
