//! What all pods of Isthmus have in common: one image, no privilege, a read-only root, probes.

use k8s_openapi::api::core::v1::{
    Capabilities, ConfigMapProjection, Container, ContainerPort, EmptyDirVolumeSource, EnvVar, EnvVarSource,
    HTTPGetAction, ObjectFieldSelector, PodSecurityContext, PodSpec, PodTemplateSpec, Probe, ProjectedVolumeSource,
    ResourceRequirements, SeccompProfile, SecurityContext, ServiceAccountTokenProjection, Volume, VolumeMount,
    VolumeProjection,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::parts::{PART_OF, name_label, to_map};

/// User and group of the programs, the same as in the image. Capture tells the sidecar apart by it.
const USER: i64 = 1337;
/// Where configuration files are mounted.
pub(super) const CONFIG_DIR: &str = "/etc/isthmus";
/// Where programs write.
pub(super) const DATA_DIR: &str = "/var/lib/isthmus";
/// Health, metrics and debug pages, of every program.
pub(super) const ADMIN_PORT: u16 = 15020;

/// A volume and where the container sees it.
pub(super) struct Mounted {
    pub(super) volume: Volume,
    pub(super) mount: VolumeMount,
}

/// A pod with one of our programs.
pub(super) struct ProgramPod<'a> {
    /// The component; also its service account.
    pub(super) component: &'a str,
    pub(super) image: &'a str,
    /// The configuration file, as text: a change restarts the pods.
    pub(super) config: &'a str,
    pub(super) arguments: Vec<String>,
    pub(super) ports: Vec<ContainerPort>,
    pub(super) mounted: Vec<Mounted>,
    /// CPU that the scheduler sets aside. It is also the weight of the pod on a busy node.
    pub(super) cpu: &'a str,
    /// Memory that the scheduler sets aside.
    pub(super) memory: &'a str,
    /// Seconds between SIGTERM and SIGKILL; the program drains within them.
    pub(super) grace_seconds: i64,
    /// Whether the program calls the API server.
    pub(super) calls_api_server: bool,
}

impl ProgramPod<'_> {
    pub(super) fn template(self) -> PodTemplateSpec {
        let mut labels = name_label(self.component);
        labels.extend(to_map([PART_OF]));
        let hash = identity::hex(&identity::sha256(self.config.as_bytes())[..8]);
        let annotations = [("isthmus.dev/config-hash".to_owned(), hash)].into();
        let metadata = ObjectMeta { labels: Some(labels), annotations: Some(annotations), ..ObjectMeta::default() };
        PodTemplateSpec { metadata: Some(metadata), spec: Some(self.spec()) }
    }

    fn spec(self) -> PodSpec {
        let (volumes, mounts) = self.mounted.into_iter().map(|mounted| (mounted.volume, mounted.mount)).unzip();
        let mut ports = self.ports;
        ports.push(port("admin", ADMIN_PORT, "TCP"));
        let program = format!("isthmus-{}", self.component);
        let container = Container {
            name: program.clone(),
            image: Some(self.image.to_owned()),
            command: Some(vec![program]),
            args: Some(self.arguments),
            env: Some(downward_api()),
            ports: Some(ports),
            volume_mounts: Some(mounts),
            readiness_probe: Some(probe("/readyz", 2, 2)),
            liveness_probe: Some(probe("/healthz", 10, 6)),
            resources: Some(resources(self.component, self.cpu, self.memory)),
            security_context: Some(unprivileged()),
            ..Container::default()
        };
        PodSpec {
            service_account_name: Some(self.component.to_owned()),
            automount_service_account_token: Some(self.calls_api_server),
            // Hundreds of variables for the Services of the namespace, which nothing reads.
            enable_service_links: Some(false),
            termination_grace_period_seconds: Some(self.grace_seconds),
            security_context: Some(PodSecurityContext {
                run_as_non_root: Some(true),
                run_as_user: Some(USER),
                run_as_group: Some(USER),
                fs_group: Some(USER),
                seccomp_profile: Some(SeccompProfile { type_: "RuntimeDefault".to_owned(), localhost_profile: None }),
                ..PodSecurityContext::default()
            }),
            // Not every provider taints its Windows nodes.
            node_selector: Some(to_map([("kubernetes.io/os", "linux")])),
            containers: vec![container],
            volumes: Some(volumes),
            ..PodSpec::default()
        }
    }
}

pub(super) fn port(name: &str, number: u16, protocol: &str) -> ContainerPort {
    ContainerPort {
        name: Some(name.to_owned()),
        container_port: number.into(),
        protocol: Some(protocol.to_owned()),
        ..ContainerPort::default()
    }
}

/// A directory that lives as long as its pod.
pub(super) fn scratch() -> Mounted {
    let empty_dir = Some(EmptyDirVolumeSource::default());
    mounted(Volume { name: "data".to_owned(), empty_dir, ..Volume::default() }, DATA_DIR, false)
}

pub(super) fn mounted(volume: Volume, path: &str, read_only: bool) -> Mounted {
    let mount = VolumeMount {
        name: volume.name.clone(),
        mount_path: path.to_owned(),
        read_only: read_only.then_some(true),
        ..VolumeMount::default()
    };
    Mounted { volume, mount }
}

/// What a proxy of the system needs beside its configuration: the credential file that the agent writes, and the token
/// with which it asks for a certificate.
pub(super) fn proxy_files(component: &str) -> Vec<Mounted> {
    let config_map = |name: &str| VolumeProjection {
        config_map: Some(ConfigMapProjection { name: name.to_owned(), ..ConfigMapProjection::default() }),
        ..VolumeProjection::default()
    };
    let token = VolumeProjection {
        service_account_token: Some(ServiceAccountTokenProjection {
            audience: Some("isthmus".to_owned()),
            expiration_seconds: Some(3600),
            path: "token".to_owned(),
            user: None,
        }),
        ..VolumeProjection::default()
    };
    vec![
        projected("config", CONFIG_DIR, vec![config_map(component), config_map("isthmus-proxy")]),
        projected("token", "/var/run/secrets/isthmus", vec![token]),
        scratch(),
    ]
}

fn projected(name: &str, path: &str, sources: Vec<VolumeProjection>) -> Mounted {
    let projected = Some(ProjectedVolumeSource { sources: Some(sources), ..ProjectedVolumeSource::default() });
    mounted(Volume { name: name.to_owned(), projected, ..Volume::default() }, path, true)
}

fn downward_api() -> Vec<EnvVar> {
    let variables =
        [("POD_NAME", "metadata.name"), ("POD_NAMESPACE", "metadata.namespace"), ("POD_IP", "status.podIP")];
    variables.map(|(name, path)| from_field(name, path)).into()
}

/// A variable with a field of the pod.
pub(super) fn from_field(name: &str, path: &str) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value_from: Some(EnvVarSource {
            field_ref: Some(ObjectFieldSelector { field_path: path.to_owned(), ..ObjectFieldSelector::default() }),
            ..EnvVarSource::default()
        }),
        ..EnvVar::default()
    }
}

pub(super) fn probe(path: &str, period_seconds: i32, failures: i32) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some(path.to_owned()),
            port: IntOrString::Int(ADMIN_PORT.into()),
            ..HTTPGetAction::default()
        }),
        period_seconds: Some(period_seconds),
        timeout_seconds: Some(2),
        failure_threshold: Some(failures),
        ..Probe::default()
    }
}

/// No limit of CPU: it would add latency to everything that passes a proxy. A gateway of any kind has a limit of memory,
/// because its clients decide how much it buffers, and it sheds flows by that limit.
fn resources(component: &str, cpu: &str, memory: &str) -> ResourceRequirements {
    let quantity = |name: &str, text: &str| (name.to_owned(), Quantity(text.to_owned()));
    let requests = Some([quantity("cpu", cpu), quantity("memory", memory)].into());
    let limits = (component == "gateway").then(|| [quantity("memory", injection::Resources::MEMORY_LIMIT)].into());

    ResourceRequirements { requests, limits, ..ResourceRequirements::default() }
}

fn unprivileged() -> SecurityContext {
    SecurityContext {
        allow_privilege_escalation: Some(false),
        read_only_root_filesystem: Some(true),
        capabilities: Some(Capabilities { drop: Some(vec!["ALL".to_owned()]), add: None }),
        ..SecurityContext::default()
    }
}
