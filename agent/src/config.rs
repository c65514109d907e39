//! The agent's configuration file.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use mesh::CollectTree as _;
use mesh::model::{ClusterName, Connectivity, MeshId, NameError};
pub use settings::agent::{Acceptance, GatewayConfig, ListenAddresses};
use settings::agent::{Agent, File, Kubernetes, Resources, SVID_TTL, SourceSection, connectivity};
use settings::{Component as _, ConfigError, InvalidField};

/// Validated configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// This cluster.
    pub cluster: ClusterName,
    /// The mesh; `None`: the one that the cluster joined.
    pub mesh_id: Option<MeshId>,
    /// Holds the CA, the bootstrap registrations, `hub.json` and the last-good state.
    pub data_dir: PathBuf,
    /// Where the cluster's objects come from.
    pub source: Source,
    /// Whether a directory's manifests may export hosts without `isthmus.externalHosts`.
    pub allows_all_external_hosts: bool,
    /// File with the join token, used until the cluster has joined the mesh.
    pub join: Option<PathBuf>,
    /// Addresses of the hub's API that are tried before the stored ones.
    pub hub_addresses: Vec<String>,
    /// Where the agent listens.
    pub listen: ListenAddresses,
    /// The other machines that may read debug pages.
    pub debug_from: Vec<IpAddr>,
    /// The east-west gateways of the cluster.
    pub gateways: Vec<GatewayConfig>,
    /// Who dials, and who relays.
    pub connectivity: Connectivity,
    /// Lifetime of issued SVIDs.
    pub svid_ttl: Duration,
    /// How other clusters are accepted.
    pub acceptance: Acceptance,
    /// Fingerprints that count as accepted, whatever `hubctl trust accept` has stored.
    pub accepted: BTreeMap<ClusterName, String>,
    /// Labels that tell groups of exported endpoints apart.
    pub group_labels: BTreeSet<String>,
    /// Resources of the sidecars that the webhook injects.
    pub sidecar_resources: injection::Resources,
    /// Image pull secrets that the webhook adds to pods.
    pub sidecar_pull_secrets: Vec<String>,
    /// How traffic capture is set up for injected pods.
    pub capture: injection::Capture,
    /// Whether the agent deploys pods and a Service for each Gateway of the Gateway API.
    pub managed_gateways: bool,
    /// The only namespaces in which it does; empty for all.
    pub managed_gateways_in: BTreeSet<String>,
    /// The agent's revision; `None` is the default revision. Only agents of the default revision write.
    pub revision: Option<injection::Revision>,
}

/// Where the objects of a cluster come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// A directory of manifests.
    Directory(PathBuf),
    /// The Kubernetes API of the cluster in which the agent runs.
    Kubernetes,
}

fn sidecar_resources(raw: Option<Resources>) -> Result<injection::Resources, InvalidField> {
    let resources = raw.map(|Resources { requests, limits }| injection::Resources { requests, limits });
    let resources = resources.unwrap_or_default();
    let refuse = |why: injection::ResourcesError| {
        InvalidField::new("sidecar_resources", why.to_string(), injection::Resources::HINT)
    };
    resources.check().map_err(refuse)?;
    Ok(resources)
}

fn source(raw: SourceSection) -> Result<Source, InvalidField> {
    match (raw.directory, raw.kubernetes) {
        (Some(directory), None) => Ok(Source::Directory(directory)),
        (None, Some(Kubernetes {})) => Ok(Source::Kubernetes),
        (None, None) => Err(InvalidField::new("source", "no source is set", "set {directory: …} or {kubernetes: {}}")),
        (Some(_), Some(_)) => Err(InvalidField::new(
            "source",
            "both `directory` and `kubernetes` are set",
            "set only one of `directory` and `kubernetes`",
        )),
    }
}

/// Checks the fields that are required by, or supported with, only one kind of source.
fn check_source(source: &Source, raw: &File) -> Result<(), InvalidField> {
    match source {
        Source::Directory(_) if raw.mesh_id.is_none() => Err(InvalidField::new(
            "mesh_id",
            "required with `source.directory`",
            "use the mesh ID that you passed to `hubctl hub init`",
        )),
        Source::Directory(_) if raw.listen.webhook.is_some() => {
            Err(InvalidField::new("listen.webhook", "only supported with `source.kubernetes`", "remove the field"))
        }
        Source::Directory(_) if raw.revision.is_some() || raw.cni => {
            let field = if raw.cni { "cni" } else { "revision" };
            Err(InvalidField::new(field, "only supported with `source.kubernetes`", "remove the field"))
        }
        Source::Directory(_) if raw.managed_gateways || !raw.managed_gateways_in.is_empty() => {
            Err(InvalidField::new("managed_gateways", "only supported with `source.kubernetes`", "remove the field"))
        }
        Source::Directory(_) if !raw.accepted.is_empty() => Err(InvalidField::new(
            "accepted",
            "only supported with `source.kubernetes`",
            "write each fingerprint to the file accepted/<cluster> in the data directory",
        )),
        Source::Kubernetes if raw.allow_all_external_hosts => Err(InvalidField::new(
            "allow_all_external_hosts",
            "only supported with `source.directory`",
            "remove the field, and list the hosts in isthmus.externalHosts of MeshConfig",
        )),
        Source::Kubernetes if !raw.gateways.is_empty() => Err(InvalidField::new(
            "gateways",
            "not supported with `source.kubernetes`, where the agent discovers gateways from their pods",
            "remove the field",
        )),
        _ => Ok(()),
    }
}

impl Config {
    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<File>()
    }

    /// Where other pods reach this agent's discovery port. `None` outside Kubernetes.
    pub(crate) fn pod_discovery_address(&self) -> Option<std::net::SocketAddr> {
        let ip = std::env::var("POD_IP").ok()?.parse().ok()?;
        Some(std::net::SocketAddr::new(ip, self.listen.discovery.port()))
    }

    /// Reads and checks a file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    fn check(mut raw: File) -> Result<Self, InvalidField> {
        let name = |field, hint| move |error: NameError| InvalidField::new(field, error.to_string(), hint);
        let mut names = BTreeSet::new();
        for gateway in &raw.gateways {
            if gateway.name.is_empty() || !names.insert(&gateway.name) {
                let why = format!("gateway name {:?} is empty or duplicated", gateway.name);
                return Err(InvalidField::new("gateways.name", why, "give each gateway a unique name"));
            }
            check_addresses("gateways.quic", (!raw.outbound_only).then_some(&gateway.quic))?;
            check_addresses("gateways.tcp", &gateway.tcp)?;
        }
        check_addresses("hub_addresses", &raw.hub_addresses)?;
        let ttl = raw.svid_ttl_seconds.unwrap_or(SVID_TTL);
        Agent::check(&raw)?;
        let raw_source = std::mem::replace(&mut raw.source, SourceSection { directory: None, kubernetes: None });
        let source = source(raw_source)?;
        check_source(&source, &raw)?;
        let mesh_id = raw.mesh_id.as_deref().map(str::parse).transpose();
        let revision = raw.revision.map(injection::Revision::try_from).transpose();
        Ok(Self {
            cluster: raw
                .cluster
                .parse()
                .map_err(name("cluster", "use the name with which the cluster joined the mesh"))?,
            mesh_id: mesh_id.map_err(name("mesh_id", "use the mesh ID that you passed to `hubctl hub init`"))?,
            data_dir: raw.data_dir,
            source,
            allows_all_external_hosts: raw.allow_all_external_hosts,
            join: raw.join,
            hub_addresses: raw.hub_addresses,
            sidecar_pull_secrets: raw.sidecar_pull_secrets,
            debug_from: settings::debug_clients(&raw.listen.debug_from)?,
            listen: raw.listen,
            gateways: raw.gateways,
            connectivity: connectivity(raw.outbound_only, ("relays", &raw.relays), ("relay_for", &raw.relay_for))?,
            svid_ttl: Duration::from_secs(ttl),
            acceptance: raw.acceptance,
            accepted: settings::agent::accepted_fingerprints(&raw.accepted)?,
            group_labels: raw.group_labels.into_iter().collect_tree(),
            sidecar_resources: sidecar_resources(raw.sidecar_resources)?,
            capture: if raw.cni { injection::Capture::Cni } else { injection::Capture::InitContainer },
            managed_gateways: raw.managed_gateways || !raw.managed_gateways_in.is_empty(),
            managed_gateways_in: raw.managed_gateways_in.into_iter().collect_tree(),
            revision: revision
                .map_err(|why| InvalidField::new("revision", why.to_string(), injection::Revision::HINT))?,
        })
    }

    /// The directory of the last-good state.
    pub fn state_dir(&self) -> PathBuf {
        self.data_dir.join("state")
    }
}

fn check_addresses<'a>(field: &str, addresses: impl IntoIterator<Item = &'a String>) -> Result<(), InvalidField> {
    match addresses.into_iter().find(|address| !is_host_port(address)) {
        Some(bad) => Err(InvalidField::new(field, format!("invalid address {bad:?}"), "use the form host:port")),
        None => Ok(()),
    }
}

/// Whether a text is `host:port` with a usable port.
pub(crate) fn is_host_port(text: &str) -> bool {
    match text.rsplit_once(':') {
        Some((host, port)) => !host.is_empty() && text.len() <= 300 && port.parse::<u16>().is_ok_and(|port| port > 0),
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "
cluster: east
mesh_id: demo
data_dir: /tmp/agent
source: {directory: /tmp/manifests}
listen: {discovery: '127.1.0.1:15010', ca: '127.1.0.1:15012', admin: '127.1.0.1:15020'}
gateways: [{name: gateway-1, hbone: '127.1.0.2:15008', quic: '127.1.0.2:15443'}]
";

    fn parse(text: &str) -> Result<Config, ConfigError> {
        settings::parse(text, Path::new("agent.yaml"), Config::check)
    }

    #[test]
    fn a_good_file_is_read_with_defaults() {
        let config = parse(GOOD).expect("valid");
        assert_eq!(config.mesh_id, "demo".parse().ok());
        assert_eq!((config.svid_ttl.as_secs(), config.acceptance), (3600, Acceptance::Auto));
        assert_eq!(config.gateways[0].quic, "127.1.0.2:15443");
        assert_eq!(config.group_labels, ["app", "version"].map(str::to_owned).into());
        let config = parse(&format!("{GOOD}group_labels: [tier]\n")).expect("valid");
        assert_eq!(config.group_labels, ["tier".to_owned()].into());
    }

    #[test]
    fn errors_name_the_field() {
        let cases = [
            (GOOD.replace("cluster: east", "cluster: East"), "cluster"),
            (GOOD.replace("source:", "sauce:"), "sauce"),
            (GOOD.replace("{directory: /tmp/manifests}", "{}"), "source"),
            (GOOD.replace("mesh_id: demo", ""), "mesh_id"),
            (GOOD.replace("{directory: /tmp/manifests}", "{kubernetes: {}}"), "gateways"),
            (GOOD.replace("admin:", "webhook: '127.1.0.1:1', admin:"), "listen.webhook"),
            (GOOD.replace("'127.1.0.2:15443'", "nowhere"), "gateways.quic"),
            (format!("{GOOD}svid_ttl_seconds: 0\n"), "svid_ttl_seconds"),
            (format!("{GOOD}managed_gateways: true\n"), "managed_gateways"),
            (format!("{GOOD}acceptance: maybe\n"), "acceptance"),
            (format!("{GOOD}accepted: {{west: 'sha256:12'}}\n"), "accepted.west: invalid fingerprint"),
            (format!("{GOOD}accepted: {{West: 'sha256:12'}}\n"), "names of clusters"),
            (format!("{GOOD}accepted: {{west: 'sha256:{}'}}\n", "a".repeat(64)), "accepted: only supported"),
            (format!("{GOOD}group_labels: ['a b']\n"), "group_labels"),
            (format!("{GOOD}group_labels: [a, b, c, d, e, f, g, h, i]\n"), "group_labels"),
            (GOOD.replace("'127.1.0.1:15010'", "here"), "discovery"),
        ];
        for (text, field) in cases {
            let error = parse(&text).expect_err(field).to_string();
            assert!(error.contains(field), "{field}: {error}");
        }
    }
}
