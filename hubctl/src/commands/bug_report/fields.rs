//! The fields that a bug report copies. Pure.
//!
//! List no field in which a user can put a credential: annotations, arguments, the values of variables, the headers of
//! probes, MeshConfig and `hubProxy`.

use std::path::Path;

use serde_json::{Value, json};

use super::listed::Field::{self, KeysOf, Whole, Within};
use super::listed::copy;
use crate::kubernetes::manifests::{Member, PART_OF};

#[rustfmt::skip]
const METADATA: Field = Within("metadata", &[
    Whole(&[
        "name", "namespace", "uid", "generation", "creationTimestamp", "deletionTimestamp", "labels", "ownerReferences",
        "finalizers",
    ]),
    KeysOf("annotations"),
]);
const STATUS: Field = Whole(&["status"]);

/// An object of a user: only what Kubernetes and the agent report about it.
pub(super) const USER_OBJECT: &[Field] = &[METADATA, STATUS];

const CONTAINER: &[Field] = &[
    Whole(&[
        "name",
        "image",
        "imagePullPolicy",
        "restartPolicy",
        "ports",
        "resources",
        "securityContext",
        "volumeMounts",
    ]),
    Within("env", &[Whole(&["name", "valueFrom"])]),
];

#[rustfmt::skip]
const POD_SPEC: Field = Within("spec", &[
    Whole(&[
        "nodeName", "nodeSelector", "affinity", "tolerations", "topologySpreadConstraints", "priorityClassName",
        "serviceAccountName", "hostNetwork", "dnsPolicy", "securityContext", "imagePullSecrets", "readinessGates",
        "terminationGracePeriodSeconds",
    ]),
    Within("initContainers", CONTAINER),
    Within("containers", CONTAINER),
    Within("volumes", &[Whole(&["name", "configMap", "secret", "projected", "persistentVolumeClaim", "hostPath"])]),
]);

pub(super) const POD: &[Field] = &[METADATA, POD_SPEC, STATUS];

/// A Deployment, a StatefulSet or a DaemonSet.
#[rustfmt::skip]
pub(super) const WORKLOAD: &[Field] = &[METADATA, STATUS, Within("spec", &[
    Whole(&["replicas", "selector", "strategy", "updateStrategy", "minReadySeconds", "paused"]),
    Within("template", &[METADATA, POD_SPEC]),
])];

#[rustfmt::skip]
pub(super) const SERVICE: &[Field] = &[METADATA, STATUS, Within("spec", &[Whole(&[
    "type", "selector", "ports", "clusterIPs", "externalIPs", "ipFamilies", "ipFamilyPolicy", "externalTrafficPolicy",
    "internalTrafficPolicy", "loadBalancerClass", "loadBalancerIP", "loadBalancerSourceRanges", "publishNotReadyAddresses",
])])];

pub(super) const VOLUME_CLAIM: &[Field] =
    &[METADATA, STATUS, Within("spec", &[Whole(&["accessModes", "resources", "storageClassName", "volumeName"])])];

pub(super) const NODE: &[Field] =
    &[METADATA, STATUS, Within("spec", &[Whole(&["podCIDRs", "providerID", "taints", "unschedulable"])])];

#[rustfmt::skip]
pub(super) const EVENT: &[Field] = &[METADATA, Whole(&[
    "involvedObject", "type", "reason", "message", "count", "series", "firstTimestamp", "lastTimestamp", "eventTime",
    "source", "reportingComponent",
])];

pub(super) const SECRET: &[Field] = &[METADATA, Whole(&["type"]), KeysOf("data")];

/// The configuration file of a hub node, an agent, a gateway or a DNS shim.
#[rustfmt::skip]
const CONFIGURATION: &[Field] = &[
    Whole(&[
        "mesh_id", "listen", "node_id", "members", "lease_ttl_ms", "snapshot_every", "heartbeat_interval_ms",
        "election_timeout_ms", "initial_feature_level",
    ]),
    Whole(&[
        "cluster", "hub_addresses", "gateways", "allow_all_external_hosts", "outbound_only", "relays", "relay_for",
        "svid_ttl_seconds", "acceptance", "group_labels", "sidecar_resources", "cni", "managed_gateways",
        "managed_gateways_in", "revision", "accepted",
    ]),
    Whole(&["name", "role", "drain_seconds", "segmentation_offload", "tunnel"]),
    Whole(&["forward", "serve_cluster_domain", "cache", "tcp"]),
];

/// The record of a member's installation. The objects show the effect of the other settings.
#[rustfmt::skip]
const RECORD: &[Field] = &[
    Whole(&["cluster", "image", "gateways", "revisions", "beside_istio", "no_dns"]),
    Within("profile", &[KeysOf("meshConfig"), Within("edgeGateways", &[Whole(&["name", "namespace", "role"])])]),
    Within("settings", &[Whole(&[
        "openshift", "dnsClusterIP", "separateTcpService", "managedGateways", "managedGatewaysIn", "webhookPort",
        "hubProxySecret", "hubAddresses", "relays", "relayFor",
    ])]),
];

/// The names of a ConfigMap's files, and the listed fields of the files that Isthmus has written.
pub(super) fn config_map(object: &Value) -> Value {
    let mut copied = copy(object, &[METADATA, KeysOf("data"), KeysOf("binaryData")]);
    let is_of_isthmus = object["metadata"]["labels"][PART_OF.0] == PART_OF.1;

    for (name, text) in object["data"].as_object().filter(|_| is_of_isthmus).into_iter().flatten() {
        let Some(fields) = fields_of_file(name) else { continue };
        // The error of a parser would quote the text.
        let parsed = text.as_str().and_then(|text| serde_saphyr::from_str::<Value>(text).ok());
        copied["files"][name] = parsed.map_or_else(|| json!("not valid YAML"), |file| copy(&file, fields));
    }
    copied
}

fn fields_of_file(name: &str) -> Option<&'static [Field]> {
    let is_of_hub = name.starts_with("hub-") && Path::new(name).extension().is_some_and(|it| it == "yaml");
    if is_of_hub || ["agent.yaml", "gateway.yaml", "dns.yaml"].contains(&name) {
        return Some(CONFIGURATION);
    }
    (name == Member::RECORD.1).then_some(RECORD)
}
