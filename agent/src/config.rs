//! The agent's configuration file.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use mesh::model::{ClusterName, MeshId, NameError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use settings::{ConfigError, InvalidField};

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
    /// What to join the mesh with while the cluster is no member.
    pub join: Option<PathBuf>,
    /// Where the agent listens.
    pub listen: ListenAddresses,
    /// The east-west gateways of the cluster.
    pub gateways: Vec<GatewayConfig>,
    /// Lifetime of issued SVIDs.
    pub svid_ttl: Duration,
    /// How other clusters are accepted.
    pub acceptance: Acceptance,
    /// Labels that tell groups of exported endpoints apart.
    pub group_labels: BTreeSet<String>,
    /// Of the sidecars that the webhook adds.
    pub sidecar_resources: injection::Resources,
    /// Who sets up their capture.
    pub capture: injection::Capture,
    /// `None`: the default revision, whose agents alone write.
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

/// Labels that form groups.
const MAX_GROUP_LABELS: usize = 8;
/// Lifetime of issued SVIDs by default, in seconds.
const SVID_TTL: u64 = 3600;
/// The shortest and the longest lifetime, in seconds.
const SVID_TTL_RANGE: (u64, u64) = (2, 30 * 24 * 3600);

/// Addresses of the listeners.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ListenAddresses {
    /// `ip:port` from which proxies get their configuration: delta xDS with mutual TLS.
    pub discovery: SocketAddr,
    /// `ip:port` from which proxies get their certificates: gRPC with TLS.
    pub ca: SocketAddr,
    /// `ip:port` of health, metrics and debug pages: HTTP.
    pub admin: SocketAddr,
    /// `ip:port` of the webhook that adds sidecars to pods: HTTPS. Only with `source.kubernetes`.
    pub webhook: Option<SocketAddr>,
}

/// One gateway of this cluster.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewayConfig {
    /// Its name, as in its own file.
    pub name: String,
    /// `ip:port` at which workloads of this cluster reach its `listen.hbone`.
    pub hbone: SocketAddr,
    /// `host:port` at which gateways of other clusters reach its `listen.quic`, over UDP and TCP.
    pub quic: String,
}

/// Who accepts a new cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Acceptance {
    /// Every member of the hub is accepted. Later bundles must still be signed by the earlier one.
    #[default]
    Auto,
    /// A cluster is accepted once the file `<data_dir>/accepted/<cluster>` has the fingerprint of its root, `sha256:<hex>`.
    Manual,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    /// Name with which the cluster joined the mesh.
    cluster: String,
    /// Id of the mesh, as given to `hubctl hub init`. Optional with `source.kubernetes`: the agent learns it when it joins.
    mesh_id: Option<String>,
    /// Directory of the cluster's CA, the registrations of its proxies, the membership (`hub.json`) and the last accepted state.
    data_dir: PathBuf,
    /// Where the objects of the cluster come from.
    source: RawSource,
    /// File with the values of the line that `hubctl token create` printed, as JSON. The agent joins the mesh with it while its
    /// cluster is no member.
    join: Option<PathBuf>,
    /// Addresses of the listeners.
    listen: ListenAddresses,
    /// The east-west gateways of the cluster. Without one, the cluster neither reaches others nor is reached. With
    /// `source.kubernetes` they are found by their pods.
    #[serde(default)]
    #[schemars(extend("default" = []))]
    gateways: Vec<GatewayConfig>,
    /// Lifetime of the certificates of proxies, in seconds.
    #[serde(default)]
    #[schemars(range(min = SVID_TTL_RANGE.0, max = SVID_TTL_RANGE.1), extend("default" = SVID_TTL))]
    svid_ttl_seconds: Option<u64>,
    /// How other clusters are accepted.
    #[serde(default)]
    acceptance: Acceptance,
    /// Keys of pod labels that other clusters see and can select by, at most 8. Pods of an export with different values are
    /// different groups.
    #[serde(default = "default_group_labels")]
    group_labels: Vec<String>,
    /// Resources of the sidecars that the webhook adds, where the pod has no annotation for them. Without it those of
    /// docs/install/injection.md.
    sidecar_resources: Option<RawResources>,
    /// Whether the CNI plugin sets up the capture of pods that get a sidecar, instead of an init container with `NET_ADMIN`.
    #[serde(default)]
    cni: bool,
    /// Makes this an agent of a further revision: it adds and serves the sidecars of namespaces with that `istio.io/rev`, and
    /// never writes. Only with `source.kubernetes`.
    revision: Option<String>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawResources {
    /// Quantities by resource, such as `{cpu: 100m}`.
    requests: BTreeMap<String, String>,
    /// Quantities by resource, such as `{memory: 1Gi}`.
    limits: BTreeMap<String, String>,
}

fn sidecar_resources(raw: Option<RawResources>) -> Result<injection::Resources, InvalidField> {
    let resources = raw.map(|RawResources { requests, limits }| injection::Resources { requests, limits });
    let resources = resources.unwrap_or_default();
    let refuse = |why: injection::ResourcesError| {
        InvalidField::new("sidecar_resources", why.to_string(), injection::Resources::HINT)
    };
    resources.check().map_err(refuse)?;
    Ok(resources)
}

fn default_group_labels() -> Vec<String> {
    ["app", "version"].map(str::to_owned).into()
}

/// Label keys as Kubernetes has them, few: every combination of values is a group of its own.
fn group_labels(keys: Vec<String>) -> Result<BTreeSet<String>, InvalidField> {
    let hint = "write at most 8 label keys, such as [app, version, tier]";
    let refuse = |why| InvalidField::new("group_labels", why, hint);
    let allowed = |c: char| c.is_ascii_alphanumeric() || "-_./".contains(c);
    match keys.iter().find(|key| key.is_empty() || key.len() > 317 || !key.chars().all(allowed)) {
        Some(bad) => Err(refuse(format!("{bad:?} is not a label key"))),
        None if keys.len() > MAX_GROUP_LABELS => Err(refuse(format!("{} are too many", keys.len()))),
        None => Ok(keys.into_iter().collect()),
    }
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawSource {
    /// Directory of the manifests. Changes are noticed within a second.
    directory: Option<PathBuf>,
    /// `{}`: the Kubernetes API of the cluster in which the agent runs.
    kubernetes: Option<RawKubernetes>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawKubernetes {}

fn source(raw: RawSource) -> Result<Source, InvalidField> {
    match (raw.directory, raw.kubernetes) {
        (Some(directory), None) => Ok(Source::Directory(directory)),
        (None, Some(RawKubernetes {})) => Ok(Source::Kubernetes),
        (None, None) => {
            Err(InvalidField::new("source", "it names nothing", "write {directory: …} or {kubernetes: {}}"))
        }
        (Some(_), Some(_)) => Err(InvalidField::new("source", "it names two", "keep `directory` or `kubernetes`")),
    }
}

/// What only one of the sources can do without.
fn check_source(source: &Source, raw: &RawConfig) -> Result<(), InvalidField> {
    match source {
        Source::Directory(_) if raw.mesh_id.is_none() => {
            Err(InvalidField::new("mesh_id", "it is missing", "it is the one that `hubctl hub init` was given"))
        }
        Source::Directory(_) if raw.listen.webhook.is_some() => {
            Err(InvalidField::new("listen.webhook", "there are no pods to add sidecars to", "remove it"))
        }
        Source::Directory(_) if raw.revision.is_some() || raw.cni => {
            let field = if raw.cni { "cni" } else { "revision" };
            Err(InvalidField::new(field, "there are no pods to add sidecars to", "remove it"))
        }
        Source::Kubernetes if !raw.gateways.is_empty() => {
            Err(InvalidField::new("gateways", "they are found by their pods", "remove it"))
        }
        _ => Ok(()),
    }
}

impl Config {
    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<RawConfig>()
    }

    /// Reads and checks a file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    fn check(mut raw: RawConfig) -> Result<Self, InvalidField> {
        let name = |field, hint| move |error: NameError| InvalidField::new(field, error.to_string(), hint);
        let mut names = BTreeSet::new();
        for gateway in &raw.gateways {
            if gateway.name.is_empty() || !names.insert(&gateway.name) {
                let why = format!("the name {:?} is empty or used twice", gateway.name);
                return Err(InvalidField::new("gateways.name", why, "name each gateway once"));
            }
            if !is_host_port(&gateway.quic) {
                let why = format!("{:?} is not an address", gateway.quic);
                return Err(InvalidField::new("gateways.quic", why, "write host:port"));
            }
        }
        let ttl = raw.svid_ttl_seconds.unwrap_or(SVID_TTL);
        if !(SVID_TTL_RANGE.0..=SVID_TTL_RANGE.1).contains(&ttl) {
            let why = format!("{ttl} is out of range");
            return Err(InvalidField::new("svid_ttl_seconds", why, "2 seconds to 30 days"));
        }
        let raw_source = std::mem::replace(&mut raw.source, RawSource { directory: None, kubernetes: None });
        let source = source(raw_source)?;
        check_source(&source, &raw)?;
        let mesh_id = raw.mesh_id.as_deref().map(str::parse).transpose();
        let revision = raw.revision.map(injection::Revision::try_from).transpose();
        Ok(Self {
            cluster: raw.cluster.parse().map_err(name("cluster", "it is the name that the cluster joined with"))?,
            mesh_id: mesh_id.map_err(name("mesh_id", "it is the one that `isthmus-hub init` was given"))?,
            data_dir: raw.data_dir,
            source,
            join: raw.join,
            listen: raw.listen,
            gateways: raw.gateways,
            svid_ttl: Duration::from_secs(ttl),
            acceptance: raw.acceptance,
            group_labels: group_labels(raw.group_labels)?,
            sidecar_resources: sidecar_resources(raw.sidecar_resources)?,
            capture: if raw.cni { injection::Capture::Cni } else { injection::Capture::InitContainer },
            revision: revision
                .map_err(|why| InvalidField::new("revision", why.to_string(), injection::Revision::HINT))?,
        })
    }

    /// The directory of the last-good state.
    pub fn state_dir(&self) -> PathBuf {
        self.data_dir.join("state")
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
            (format!("{GOOD}acceptance: maybe\n"), "acceptance"),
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
