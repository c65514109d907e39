//! The hub on Kubernetes: a voter is a pod of the StatefulSet `hub` with a volume of its own.
//!
//! **Invariant:** the template of the pods does not depend on the members. A rolling restart while one node is lost would
//! cost the quorum.

use anyhow::Result;
use hub_client::Advertised;
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetOrdinals, StatefulSetSpec};
use k8s_openapi::api::core::v1::{
    ConfigMap, ConfigMapVolumeSource, EnvVar, KeyToPath, PersistentVolumeClaim, PersistentVolumeClaimSpec,
    ProjectedVolumeSource, Secret, SecretProjection, SecretVolumeSource, Service, ServicePort, Volume, VolumeMount,
    VolumeProjection, VolumeResourceRequirements,
};
use k8s_openapi::api::rbac::v1::{Role, RoleBinding};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::CollectTree as _;
use mesh::model::MeshId;

use super::exposed::{ExposedPod, ServiceType};
use super::parts::{HUB_NAMESPACE, metadata, namespace, selector, service, service_account, service_port, to_map};
use super::pod::{ADMIN_PORT, CONFIG_DIR, DATA_DIR, Mounted, ProgramPod, mounted, port};
use super::roles::{READ, WRITE, account, role_ref, rule};
use super::rollout::{disruption_budget, placed, registration_seconds, request_readiness_gates, spread};
use crate::hub_nodes::membership::{Addresses, Node, Nodes};
use crate::kubernetes::object::Object;
use crate::kubernetes::profile::PodOptions;
use crate::kubernetes::settings::{HubSettings, ServiceOptions};

pub(super) const NAME: &str = "hub";
/// Maximum number of hub pods: five voters and two learners.
pub(crate) const PODS_MAX: u64 = 7;
/// The port for operators, agents and the other voters.
pub(crate) const API_PORT: u16 = 7443;
/// The port for joining clusters.
pub(crate) const JOIN_PORT: u16 = 7444;
/// The files of a voter's identity, as `hub_client::init` names them.
const TLS_FILES: [&str; 3] = ["node.crt", "node.key", "hub-ca.crt"];
/// The Secret with the root's key, and the directory below the node's `tls/` in which it is mounted.
const ROOT_KEY_SECRET: &str = "hub-root-key";
const ROOT_KEY_DIRECTORY: &str = "root";

/// What the operator chose, and the files that were made for it.
#[derive(Debug, Clone)]
pub(crate) struct Hub {
    pub(crate) mesh_id: MeshId,
    pub(crate) image: String,
    pub(crate) storage_class: Option<String>,
    pub(crate) service_type: ServiceType,
    /// With the defaults of the platform.
    pub(crate) settings: HubSettings,
    pub(crate) voters: Vec<Voter>,
    /// What the hub calls this cluster; `None` for the one in which it was first installed.
    pub(crate) location: Option<String>,
    /// The members in other locations.
    pub(crate) other_nodes: Nodes,
}

/// One voter.
#[derive(Clone)]
pub(crate) struct Voter {
    /// Its pod is `hub-<pod>`.
    pub(crate) pod: u64,
    /// A pod gets a new id with every new volume.
    pub(crate) id: u64,
    /// Where agents and operators reach it.
    pub(crate) advertised: Advertised,
    /// Contents of [`TLS_FILES`].
    pub(crate) tls: [String; 3],
}

/// Never prints the key.
impl std::fmt::Debug for Voter {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Voter").field("id", &self.id).field("advertised", &self.advertised).finish_non_exhaustive()
    }
}

impl Voter {
    /// The names of the files that [`Voter::tls`] has.
    pub(crate) fn tls_files() -> [&'static str; 3] {
        TLS_FILES
    }
}

/// The port of the nodes that leads to the API of a voter; the next one leads to its join listener.
pub(crate) fn node_port(voter: u64) -> u16 {
    30443 + 2 * u16::try_from(voter.saturating_sub(1)).unwrap_or_default()
}

/// One Service for each voter, for those outside. A load balancer has no address before these are applied.
pub(crate) fn voter_services(service_type: ServiceType, options: &ServiceOptions, voters: u64) -> Vec<Service> {
    (1..=voters).map(|voter| voter_service(service_type, options, voter)).collect()
}

impl Hub {
    /// All objects, in the order in which they are applied.
    pub(crate) fn objects(&self) -> Result<Vec<Object>> {
        let voters = self.voters.len() as u64;
        let mut objects = self.namespace_and_keys()?;
        let profiles =
            rule("multicluster.x-k8s.io", &["clusterprofiles", "clusterprofiles/status"], &[READ, WRITE].concat());
        let (role_ref, subjects) = (role_ref("Role", NAME), Some(vec![account(NAME)]));
        objects.extend([
            Object::new(&service_account(NAME))?,
            Object::new(&Role { metadata: metadata(NAME, NAME), rules: Some(vec![profiles]) })?,
            Object::new(&RoleBinding { metadata: metadata(NAME, NAME), role_ref, subjects })?,
        ]);
        for service in self.services() {
            objects.push(Object::new(&service)?);
        }
        objects.push(Object::new(&self.config_map()?)?);
        objects.push(Object::new(&peers())?);
        if voters > 1 {
            objects.push(Object::new(&disruption_budget(NAME))?);
        }
        objects.push(Object::new(&self.stateful_set()?)?);
        Ok(objects)
    }

    fn services(&self) -> Vec<Service> {
        voter_services(self.service_type, &self.settings.service, self.voters.len() as u64)
    }

    /// What the Helm chart does not have, so that no key is among its values.
    pub(crate) fn namespace_and_keys(&self) -> Result<Vec<Object>> {
        let mut namespace = namespace(HUB_NAMESPACE);
        // The ClusterProfiles in it are one clusterset.
        let clusterset = ("multicluster.x-k8s.io/clusterset", self.mesh_id.as_str());
        namespace.metadata.labels.get_or_insert_default().extend(to_map([clusterset]));
        request_readiness_gates(&mut namespace, &self.services());

        let keys = self.voters.iter().map(|voter| Object::new(&tls_secret(voter)));
        [Object::new(&namespace)].into_iter().chain(keys).collect()
    }

    /// The Secret from which the nodes of a hub from Helm get the root's key, so that they renew certificates. `hubctl`
    /// does not run after Helm has started them, and so cannot send them the key.
    pub(crate) fn root_key(key_pem: &str) -> Result<Object> {
        let data = Some([("hub-ca.key".to_owned(), ByteString(key_pem.as_bytes().to_vec()))].into());
        Object::new(&Secret { metadata: metadata(NAME, ROOT_KEY_SECRET), data, ..Secret::default() })
    }

    /// What any pod of the hub needs.
    pub(crate) fn prerequisites() -> Result<Vec<Object>> {
        Ok(vec![Object::new(&namespace(HUB_NAMESPACE))?, Object::new(&service_account(NAME))?])
    }

    /// The objects that make a pod another node.
    pub(crate) fn files_of(&self, pod: u64) -> Result<Vec<Object>> {
        let secret = self.voters.iter().filter(|voter| voter.pod == pod).map(|voter| Object::new(&tls_secret(voter)));
        secret.chain([Object::new(&self.config_map()?)]).collect()
    }

    /// One file for each voter: they differ by `node_id`.
    pub(crate) fn config_map(&self) -> Result<ConfigMap> {
        let file =
            |voter: &Voter| Ok((format!("{}.yaml", pod_name(voter.pod)), self.config(voter.id)? + &self.members()));
        let data = Some(self.voters.iter().map(file).collect::<Result<_>>()?);
        Ok(ConfigMap { metadata: metadata(NAME, NAME), data, ..ConfigMap::default() })
    }

    /// Returns the configuration file of a node, up to and including the key `members:`.
    fn config(&self, id: u64) -> Result<String> {
        let own = format!(
            "node_id: {id}
mesh_id: {}
data_dir: {DATA_DIR}
listen:
  api: '[::]:{API_PORT}'
  join: '[::]:{JOIN_PORT}'
  admin: '[::]:{ADMIN_PORT}'
",
            self.mesh_id
        );
        Ok(self.settings.config.apply_to_text(&own)? + "members:\n")
    }

    /// Returns the YAML list of members: this cluster's pods in their order, and then the nodes in other locations.
    fn members(&self) -> String {
        let mut text = String::new();
        for Voter { pod, id, advertised, .. } in &self.voters {
            let host = pod_host(*pod);
            text += &format!("- id: {id}\n  api: {host}:{API_PORT}\n  join: {host}:{JOIN_PORT}\n");
            text += &advertised_lines(&advertised.api, &advertised.join);
            text += &location_line(self.location.as_ref());
        }

        for (id, Node { addresses: Addresses { api, join }, advertised, location, .. }) in &self.other_nodes {
            text += &format!("- id: {id}\n  api: '{api}'\n  join: '{join}'\n");
            text.extend(advertised.iter().map(|to| advertised_lines(&to.api, &to.join)));
            text += &location_line(location.as_ref());
        }
        text
    }

    fn stateful_set(&self) -> Result<StatefulSet> {
        let config = self.config(0)?;
        let pod = ProgramPod {
            component: NAME,
            image: &self.image,
            config: &config,
            arguments: vec!["--config".to_owned(), format!("{CONFIG_DIR}/$(POD_NAME).yaml")],
            ports: vec![port("api", API_PORT, "TCP"), port("join", JOIN_PORT, "TCP")],
            mounted: vec![config_files()],
            cpu: "20m",
            memory: "64Mi",
            grace_seconds: 30,
            calls_api_server: true,
        };
        let mut template = placed(spread(NAME, pod.template()), &self.settings.workloads, &PodOptions::default());
        // Use only the first pod's Service, because the template must not depend on the members.
        let registration = registration_seconds(&voter_services(self.service_type, &self.settings.service, 1))?;
        let pod = template.spec.get_or_insert_default();
        let root_key = root_key_files();
        pod.volumes.get_or_insert_default().extend([Self::tls_volume(), root_key.volume]);
        for container in &mut pod.containers {
            let (name, value) = ("ISTHMUS_CLUSTER_PROFILES".to_owned(), Some(HUB_NAMESPACE.to_owned()));
            container.env.get_or_insert_default().push(EnvVar { name, value, value_from: None });
            // Unlike `minReadySeconds`, a delayed readiness probe also holds up evictions. The Services send traffic to
            // pods even before they are ready.
            container.readiness_probe.get_or_insert_default().initial_delay_seconds =
                Some(registration).filter(|seconds| *seconds > 0);

            let mounts = container.volume_mounts.get_or_insert_default();
            // Before the mounts of the files inside of it.
            mounts
                .insert(0, VolumeMount { name: "data".into(), mount_path: DATA_DIR.into(), ..VolumeMount::default() });
            mounts.extend(TLS_FILES.map(tls_mount));
            mounts.push(root_key.mount.clone());
        }
        let spec = StatefulSetSpec {
            replicas: Some(i32::try_from(self.voters.len()).unwrap_or(i32::MAX)),
            // Ids of voters begin at 1, and so do the names of their pods.
            ordinals: Some(StatefulSetOrdinals { start: Some(1) }),
            selector: selector(NAME),
            service_name: Some(NAME.to_owned()),
            // No voter is ready without a quorum, so they must not wait for one another.
            pod_management_policy: Some("Parallel".to_owned()),
            template,
            volume_claim_templates: Some(vec![self.volume_claim()]),
            ..StatefulSetSpec::default()
        };
        Ok(StatefulSet { metadata: metadata(NAME, NAME), spec, ..StatefulSet::default() })
    }

    /// A replaced pod finds the log of its voter again.
    pub(super) fn volume_claim(&self) -> PersistentVolumeClaim {
        let storage = [("storage".to_owned(), Quantity("2Gi".to_owned()))];
        let spec = PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".to_owned()]),
            storage_class_name: self.storage_class.clone(),
            resources: Some(VolumeResourceRequirements { requests: Some(storage.into()), limits: None }),
            ..PersistentVolumeClaimSpec::default()
        };
        let metadata = ObjectMeta { name: Some("data".to_owned()), ..ObjectMeta::default() };
        PersistentVolumeClaim { metadata, spec: Some(spec), ..PersistentVolumeClaim::default() }
    }

    /// The Secrets of all possible pods in one volume, of which a container sees its own files.
    fn tls_volume() -> Volume {
        let secret = |pod: u64| {
            let item = |file: &str| KeyToPath {
                key: file.to_owned(),
                path: format!("{}/{file}", pod_name(pod)),
                ..KeyToPath::default()
            };
            let items = Some(TLS_FILES.map(item).into());
            VolumeProjection {
                secret: Some(SecretProjection { name: secret_name(pod), items, optional: Some(true) }),
                ..VolumeProjection::default()
            }
        };
        let projected = ProjectedVolumeSource {
            default_mode: Some(0o440),
            sources: Some((1..=PODS_MAX).map(secret).collect()),
            ..ProjectedVolumeSource::default()
        };
        Volume { name: "tls".to_owned(), projected: Some(projected), ..Volume::default() }
    }
}

/// File by file: when any of the Secrets changes, the kubelet would empty a mounted directory.
fn tls_mount(file: &str) -> VolumeMount {
    VolumeMount {
        name: "tls".to_owned(),
        mount_path: format!("{DATA_DIR}/tls/{file}"),
        sub_path_expr: Some(format!("$(POD_NAME)/{file}")),
        read_only: Some(true),
        ..VolumeMount::default()
    }
}

pub(crate) fn pod_name(pod: u64) -> String {
    format!("{NAME}-{pod}")
}

/// The name at which the other pods reach one.
pub(crate) fn pod_host(pod: u64) -> String {
    format!("{}.{NAME}.{HUB_NAMESPACE}.svc", pod_name(pod))
}

impl Node {
    /// Returns true if the node runs in a pod, in any cluster.
    pub(crate) fn is_pod(&self) -> bool {
        (1..=PODS_MAX).any(|pod| self.addresses.api == format!("{}:{API_PORT}", pod_host(pod)))
    }
}

/// Returns the `location` line of a member, which is empty without a location. The name is written as a JSON string,
/// which is valid YAML whatever the context is called.
fn location_line(location: Option<&String>) -> String {
    location.map(|name| format!("  location: {}\n", serde_json::Value::from(name.as_str()))).unwrap_or_default()
}

fn advertised_lines(api: &str, join: &str) -> String {
    format!("  advertised:\n    api: '{api}'\n    join: '{join}'\n")
}

/// As the StatefulSet names the volume claim of a pod.
pub(crate) fn claim_name(pod: u64) -> String {
    format!("data-{}", pod_name(pod))
}

pub(crate) fn secret_name(pod: u64) -> String {
    format!("{}-tls", pod_name(pod))
}

fn tls_secret(voter: &Voter) -> Secret {
    let file = |(name, text): (&str, &String)| (name.to_owned(), ByteString(text.as_bytes().to_vec()));
    let data = Some(TLS_FILES.into_iter().zip(&voter.tls).map(file).collect_tree());
    Secret { metadata: metadata(NAME, &secret_name(voter.pod)), data, ..Secret::default() }
}

/// A directory, because the Secret is optional. The mount point of a single file would stay on the node's volume as an
/// empty key, or as a directory if the Secret is missing.
fn root_key_files() -> Mounted {
    let secret = SecretVolumeSource {
        secret_name: Some(ROOT_KEY_SECRET.to_owned()),
        optional: Some(true),
        default_mode: Some(0o440),
        ..SecretVolumeSource::default()
    };
    let volume = Volume { name: "root-key".to_owned(), secret: Some(secret), ..Volume::default() };
    mounted(volume, &format!("{DATA_DIR}/tls/{ROOT_KEY_DIRECTORY}"), true)
}

fn config_files() -> Mounted {
    let config_map = ConfigMapVolumeSource { name: NAME.to_owned(), ..ConfigMapVolumeSource::default() };
    let volume = Volume { name: "config".to_owned(), config_map: Some(config_map), ..Volume::default() };
    mounted(volume, CONFIG_DIR, true)
}

/// Names of the voters for one another, which they need before any of them is ready.
fn peers() -> Service {
    let ports = vec![service_port("api", API_PORT, API_PORT, "TCP"), service_port("join", JOIN_PORT, JOIN_PORT, "TCP")];
    let mut peers = service(NAME, ports);
    let spec = peers.spec.get_or_insert_default();
    spec.cluster_ip = Some("None".to_owned());
    spec.publish_not_ready_addresses = Some(true);
    peers
}

fn voter_service(service_type: ServiceType, options: &ServiceOptions, voter: u64) -> Service {
    let port = |((name, port), node_port): ((&str, u16), u16)| ServicePort {
        node_port: Some(node_port.into()),
        ..service_port(name, port, port, "TCP")
    };
    let ports = [("api", API_PORT), ("join", JOIN_PORT)].into_iter().zip(node_port(voter)..).map(port).collect();
    let (name, index) = (pod_name(voter), usize::try_from(voter - 1).unwrap_or(usize::MAX));
    ExposedPod { name: &name, index, service_type, options }.service(metadata(NAME, &name), ports)
}
