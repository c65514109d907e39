//! The configuration file of an agent.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::PathBuf;

use mesh::model::{ClusterName, Connectivity, EVERY_CLUSTER, RELAY_CLIENTS_MAX, RELAYS_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::invalid_field::{InvalidField, check_range};
use crate::overrides::Component;

/// Maximum number of keys in `group_labels`.
const MAX_GROUP_LABELS: usize = 8;
/// Maximum number of fingerprints in `accepted`.
const ACCEPTED_MAX: usize = 1000;
/// Lifetime of issued SVIDs by default, in seconds.
pub const SVID_TTL: u64 = 3600;
/// The shortest and the longest lifetime, in seconds.
const SVID_TTL_RANGE: (u64, u64) = (2, 30 * 24 * 3600);

/// Addresses of the listeners.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ListenAddresses {
    /// `ip:port` that serves configuration to proxies (delta xDS with mutual TLS).
    pub discovery: SocketAddr,
    /// `ip:port` that issues certificates to proxies (gRPC with TLS).
    pub ca: SocketAddr,
    /// `ip:port` that serves health checks, metrics and debug pages (HTTP).
    pub admin: SocketAddr,
    /// IP addresses of other machines that may read the debug pages of `listen.admin`, without TLS. These pages show the
    /// configuration, including any API keys in it.
    #[serde(default)]
    pub debug_from: Vec<String>,
    /// `ip:port` of the sidecar injection webhook (HTTPS). Requires `source.kubernetes`.
    pub webhook: Option<SocketAddr>,
}

/// One gateway of this cluster.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewayConfig {
    /// Name of the gateway, as set in the gateway's configuration file.
    pub name: String,
    /// `ip:port` at which workloads of this cluster reach the gateway's `listen.hbone`.
    pub hbone: SocketAddr,
    /// `host:port` at which gateways of other clusters reach the gateway's `listen.quic`, over UDP and TCP.
    /// Required unless the cluster is outbound-only.
    #[serde(default)]
    pub quic: String,
    /// `host:port` at which they reach it over TCP, if that differs from `quic`.
    pub tcp: Option<String>,
}

/// How a new cluster is accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Acceptance {
    /// Every member of the hub is accepted. Later bundles must still be signed by a root of the previous bundle.
    #[default]
    Auto,
    /// A cluster is accepted once `accepted`, or the file `<data_dir>/accepted/<cluster>`, has the fingerprint of its
    /// root, `sha256:<hex>`.
    Manual,
}

/// The whole file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// Name with which the cluster joined the mesh.
    pub cluster: String,
    /// Mesh ID, as passed to `hubctl hub init`. Optional with `source.kubernetes`, where the agent learns the ID when
    /// it joins.
    pub mesh_id: Option<String>,
    /// Directory that stores the cluster's CA, the proxy registrations, the membership (`hub.json`) and the last
    /// accepted state.
    pub data_dir: PathBuf,
    /// Where the agent reads the cluster's objects from.
    pub source: SourceSection,
    /// JSON file with the values from the command that `hubctl token create` printed. The agent uses the file to join
    /// the mesh if the cluster is not a member yet.
    pub join: Option<PathBuf>,
    /// `host:port` of the hub's API listeners, for a hub that has moved. At startup, the agent tries them before the
    /// addresses that it learned from the hub.
    #[serde(default)]
    #[schemars(extend("default" = []))]
    pub hub_addresses: Vec<String>,
    /// Addresses of the listeners.
    pub listen: ListenAddresses,
    /// The east-west gateways of the cluster. Without a gateway, the cluster cannot reach other clusters or be reached
    /// by them. With `source.kubernetes`, omit this key: the agent discovers gateways from their pods.
    #[serde(default)]
    #[schemars(extend("default" = []))]
    pub gateways: Vec<GatewayConfig>,
    /// Whether manifests may export any host, without `isthmus.externalHosts` in MeshConfig. Only with `source.directory`.
    #[serde(default)]
    pub allow_all_external_hosts: bool,
    /// Whether the gateways accept no connections, and dial the clusters that call this one instead. Also set
    /// `tunnel.outbound_only` for each gateway.
    #[serde(default)]
    pub outbound_only: bool,
    /// Clusters through which this outbound-only cluster exchanges traffic with other outbound-only clusters; at most 8.
    #[serde(default)]
    pub relays: Vec<String>,
    /// Outbound-only clusters that may use this cluster as their relay; at most 256. `*` allows every member.
    #[serde(default)]
    pub relay_for: Vec<String>,
    /// Lifetime of proxy certificates, in seconds.
    #[serde(default)]
    #[schemars(range(min = SVID_TTL_RANGE.0, max = SVID_TTL_RANGE.1), extend("default" = SVID_TTL))]
    pub svid_ttl_seconds: Option<u64>,
    /// How other clusters are accepted.
    #[serde(default)]
    pub acceptance: Acceptance,
    /// Fingerprints of the CAs of other clusters, by cluster name: `{west: "sha256:<hex>"}`; at most 1,000. They take
    /// precedence over `hubctl trust accept`. Requires `source.kubernetes`.
    #[serde(default)]
    #[schemars(extend("additionalProperties" = {"type": "string", "pattern": "^sha256:[0-9a-fA-F]{64}$"}))]
    #[schemars(extend("propertyNames" = {"pattern": "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"}))]
    #[schemars(extend("maxProperties" = ACCEPTED_MAX))]
    pub accepted: BTreeMap<String, String>,
    /// Pod label keys that other clusters can see and select by, besides those of subsets; at most 8. Pods of an exported service that have
    /// different values for these labels form separate endpoint groups. For a pod without `app` or `version`,
    /// `app.kubernetes.io/name` or `app.kubernetes.io/version` is used in its place.
    #[serde(default = "default_group_labels")]
    #[schemars(length(max = MAX_GROUP_LABELS), inner(pattern(r"^[\w./-]{1,317}$")))]
    pub group_labels: Vec<String>,
    /// Resource requests and limits of injected sidecars, unless the pod overrides them with annotations. The defaults
    /// are listed in `docs/install/injection.md`.
    pub sidecar_resources: Option<Resources>,
    /// Names of image pull secrets to add to injected pods. They must exist in the namespace of each pod.
    #[serde(default)]
    #[schemars(extend("default" = []))]
    pub sidecar_pull_secrets: Vec<String>,
    /// Whether the CNI plugin sets up traffic capture for injected pods, instead of an init container with `NET_ADMIN`.
    #[serde(default)]
    pub cni: bool,
    /// Whether the agent creates a ServiceAccount, a Deployment and a Service for each Gateway of the Gateway API.
    /// Requires `source.kubernetes`, and the permissions that are listed in `docs/install/gateway-api.md`.
    #[serde(default)]
    pub managed_gateways: bool,
    /// Like `managed_gateways`, but only in these namespaces. It takes precedence.
    #[serde(default)]
    pub managed_gateways_in: Vec<String>,
    /// Name of a non-default revision. The agent injects and serves the sidecars of namespaces with that `istio.io/rev`
    /// label, and is otherwise read-only. Requires `source.kubernetes`.
    pub revision: Option<String>,
}

/// The section `sidecar_resources`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Resources {
    /// Resource requests, such as `{cpu: 100m}`.
    pub requests: BTreeMap<String, String>,
    /// Resource limits, such as `{memory: 1Gi}`.
    pub limits: BTreeMap<String, String>,
}

/// The section `source`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SourceSection {
    /// Directory of manifests. The agent detects changes within a second; behind a link or on a network file system, within two.
    pub directory: Option<PathBuf>,
    /// Set to `{}` to read from the Kubernetes API of the cluster in which the agent runs.
    pub kubernetes: Option<Kubernetes>,
}

/// The section `source.kubernetes`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Kubernetes {}

/// The agent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Agent;

impl Component for Agent {
    type File = File;

    fn reserved() -> Value {
        json!({
            "cluster": "", "mesh_id": null, "data_dir": "/", "source": {}, "join": null, "hub_addresses": [],
            "listen": {"discovery": "[::]:0", "ca": "[::]:0", "admin": "[::]:0"}, "gateways": [], "revision": null,
            "sidecar_resources": null, "sidecar_pull_secrets": [], "cni": false,
            "managed_gateways": false, "managed_gateways_in": [], "outbound_only": false, "relays": [], "relay_for": [],
            "allow_all_external_hosts": false,
        })
    }

    fn check(file: &File) -> Result<(), InvalidField> {
        check_range(
            "svid_ttl_seconds",
            file.svid_ttl_seconds.unwrap_or(SVID_TTL),
            SVID_TTL_RANGE.0..=SVID_TTL_RANGE.1,
        )?;
        accepted_fingerprints(&file.accepted)?;
        check_group_labels(&file.group_labels)
    }
}

/// Checks the section `accepted`. Returns its fingerprints in lower case.
pub fn accepted_fingerprints(listed: &BTreeMap<String, String>) -> Result<BTreeMap<ClusterName, String>, InvalidField> {
    if listed.len() > ACCEPTED_MAX {
        let hint = "list only the clusters with which this one exchanges services";
        return Err(InvalidField::new("accepted", format!("more than {ACCEPTED_MAX} fingerprints"), hint));
    }

    let mut accepted = BTreeMap::new();
    for (name, fingerprint) in listed {
        let cluster = ClusterName::new(name)
            .map_err(|error| InvalidField::new("accepted", error.to_string(), "use the names of clusters as keys"))?;

        let hex = fingerprint.strip_prefix("sha256:").unwrap_or_default();
        if hex.len() != 64 || !hex.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            let why = "invalid fingerprint: expected sha256:<64 hex digits>";
            let hint = "use the output of `hubctl trust fingerprint` in that cluster";
            return Err(InvalidField::new(format!("accepted.{name}"), why, hint));
        }

        accepted.insert(cluster, fingerprint.to_ascii_lowercase());
    }
    Ok(accepted)
}

/// Checks who dials and who relays. Each list comes with its key, which differs between kinds of files.
pub fn connectivity(
    outbound_only: bool,
    (relays_key, relays): (&str, &[String]),
    (relay_for_key, relay_for): (&str, &[String]),
) -> Result<Connectivity, InvalidField> {
    if !outbound_only && !relays.is_empty() {
        let hint = "make the cluster outbound-only, or remove its relays";
        return Err(InvalidField::new(relays_key, "only an outbound-only cluster uses relays", hint));
    }
    if outbound_only && !relay_for.is_empty() {
        let hint = "choose a cluster that accepts connections";
        return Err(InvalidField::new(relay_for_key, "an outbound-only cluster cannot be a relay", hint));
    }
    cluster_names(relay_for_key, relay_for.iter().filter(|name| *name != EVERY_CLUSTER).collect(), RELAY_CLIENTS_MAX)?;
    Ok(Connectivity {
        outbound_only,
        accepts_reverse: !outbound_only,
        relays: cluster_names(relays_key, relays.iter().collect(), RELAYS_MAX)?,
        relay_for: relay_for.iter().cloned().collect(),
    })
}

fn cluster_names(key: &str, names: Vec<&String>, most: usize) -> Result<BTreeSet<ClusterName>, InvalidField> {
    let refuse = |why: String| InvalidField::new(key, why, format!("list the names of at most {most} clusters"));
    if names.len() > most {
        return Err(refuse(format!("it has {} names", names.len())));
    }
    names.into_iter().map(|name| ClusterName::new(name).map_err(|error| refuse(error.to_string()))).collect()
}

fn default_group_labels() -> Vec<String> {
    ["app", "version"].map(str::to_owned).into()
}

/// Validates the label keys. Their number is limited because every combination of values forms a separate group.
fn check_group_labels(keys: &[String]) -> Result<(), InvalidField> {
    let hint = "specify at most 8 label keys, such as [app, version, tier]";
    let refuse = |why| InvalidField::new("group_labels", why, hint);
    let allowed = |c: char| c.is_ascii_alphanumeric() || "-_./".contains(c);
    match keys.iter().find(|key| key.is_empty() || key.len() > 317 || !key.chars().all(allowed)) {
        Some(bad) => {
            Err(refuse(format!("invalid label key {bad:?}: expected 1 to 317 letters, digits, '-', '_', '.' or '/'")))
        }
        None if keys.len() > MAX_GROUP_LABELS => {
            Err(refuse(format!("too many label keys: found {}, expected at most 8", keys.len())))
        }
        None => Ok(()),
    }
}
