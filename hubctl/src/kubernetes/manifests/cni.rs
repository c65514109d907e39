//! The node agent of the CNI plugin: the only pods of Isthmus with privileges, in a namespace of their own.

use anyhow::Result;
use k8s_openapi::api::apps::v1::{DaemonSet, DaemonSetSpec};
use k8s_openapi::api::core::v1::{
    HostPathVolumeSource, PodTemplateSpec, ResourceQuota, SecurityContext, ServiceAccount, Toleration, Volume,
};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::json;

use super::parts::{CNI_NAMESPACE, OF_PROFILE, namespace, profile_metadata, selector, service_account, to_map};
use super::pod::{ProgramPod, from_field, mounted, scratch};
use super::roles::{READ, account, role_ref, rule};
use super::rollout::placed;
use crate::kubernetes::object::Object;
use crate::kubernetes::profile::{Cni, PodOptions};
use crate::kubernetes::settings::Workloads;

pub(super) const NAME: &str = "cni";
/// Where plugin and node agent meet.
const SOCKET_DIR: &str = "/run/isthmus-cni";
/// On a full node it must have room: no pod with a sidecar starts there without it.
const PRIORITY: &str = "system-node-critical";

pub(super) fn objects(cni: &Cni, image: &str, all: &Workloads) -> Result<Vec<Object>> {
    let mut namespace = namespace(CNI_NAMESPACE);
    let privileged = ("pod-security.kubernetes.io/enforce", "privileged");
    namespace.metadata.labels.get_or_insert_default().extend(to_map([privileged, OF_PROFILE]));
    let metadata = || profile_metadata(NAME, CNI_NAMESPACE, NAME);
    let of_cluster = || ObjectMeta { name: Some(CNI_NAMESPACE.to_owned()), namespace: None, ..metadata() };
    let role =
        ClusterRole { metadata: of_cluster(), rules: Some(vec![rule("", &["pods"], READ)]), aggregation_rule: None };
    let binding = ClusterRoleBinding {
        metadata: of_cluster(),
        role_ref: role_ref("ClusterRole", CNI_NAMESPACE),
        subjects: Some(vec![account(NAME)]),
    };
    let spec =
        DaemonSetSpec { selector: selector(NAME), template: template(cni, image, all), ..DaemonSetSpec::default() };
    // Some providers admit that priority only in namespaces with a quota for it.
    let scope = json!({"matchExpressions": [{"scopeName": "PriorityClass", "operator": "In", "values": [PRIORITY]}]});
    let quota = Some(serde_json::from_value(json!({"hard": {"pods": "100k"}, "scopeSelector": scope}))?);
    Ok(vec![
        Object::new(&namespace)?,
        Object::new(&ResourceQuota { metadata: metadata(), spec: quota, status: None })?,
        Object::new(&ServiceAccount { metadata: metadata(), ..service_account(NAME) })?,
        Object::new(&role)?,
        Object::new(&binding)?,
        Object::new(&DaemonSet { metadata: metadata(), spec, ..DaemonSet::default() })?,
    ])
}

fn template(cni: &Cni, image: &str, all: &Workloads) -> PodTemplateSpec {
    let of_node = |name: &str, path: &str, kind: &str, at: &str| {
        let host_path = Some(HostPathVolumeSource { path: path.to_owned(), type_: Some(kind.to_owned()) });
        mounted(Volume { name: name.to_owned(), host_path, ..Volume::default() }, at, false)
    };
    let pod = ProgramPod {
        component: NAME,
        image,
        config: "",
        arguments: ["--node", "$(NODE_NAME)", "--bin-dir", &cni.bin_dir].map(str::to_owned).into(),
        ports: Vec::new(),
        mounted: vec![
            of_node("plugins", &cni.bin_dir, "Directory", "/host/bin"),
            of_node("networks", &cni.conf_dir, "Directory", "/host/net.d"),
            of_node("socket", SOCKET_DIR, "DirectoryOrCreate", SOCKET_DIR),
            scratch(),
        ],
        cpu: "20m",
        memory: "32Mi",
        grace_seconds: 10,
        calls_api_server: true,
    };
    // It runs on every node, wherever the other workloads go.
    let PodOptions { resources, annotations, labels, .. } = all.pods.clone();
    let all = Workloads { pods: PodOptions { resources, annotations, labels, ..PodOptions::default() }, ..all.clone() };
    let mut template = placed(pod.template(), &all, &cni.pods);
    let pod = template.spec.get_or_insert_default();
    // It finds network namespaces by their processes. Whoever writes the node's plugins is root there anyway.
    (pod.host_pid, pod.security_context) = (Some(true), None);
    pod.priority_class_name.get_or_insert_with(|| PRIORITY.to_owned());
    pod.tolerations
        .get_or_insert_with(|| vec![Toleration { operator: Some("Exists".to_owned()), ..Toleration::default() }]);
    for container in &mut pod.containers {
        container.env.get_or_insert_default().push(from_field("NODE_NAME", "spec.nodeName"));
        container.security_context = Some(SecurityContext {
            privileged: Some(true),
            read_only_root_filesystem: Some(true),
            run_as_user: Some(0),
            run_as_group: Some(0),
            ..SecurityContext::default()
        });
    }
    template
}
