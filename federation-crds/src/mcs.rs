//! The Multi-Cluster Services API (KEP-1645), `multicluster.x-k8s.io`. v1beta1 is the type; v1alpha1 has the same
//! schema and is read into it.

#![expect(unreachable_pub, reason = "the derive of KubeSchema copies every struct into the body of a function")]

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

use crate::message::message;

/// The annotation of a ServiceExport with the clusters that may see it, separated by commas; absent = every member.
pub const EXPORT_TO_ANNOTATION: &str = "isthmus.dev/export-to";

/// The annotation of a ServiceExport that decides whether it carries subset labels, weights and the pods for consistent
/// hashing: `true` (the default) or `false`.
pub const EXPORT_ROUTING_ANNOTATION: &str = "isthmus.dev/export-routing";

/// The annotation of a ServiceExport that decides whether gateways serve its unmeshed pods: `allow` or `deny` (the default).
pub const UNMESHED_ANNOTATION: &str = "isthmus.dev/unmeshed";

/// The annotation of a ServiceExport that decides how its pods' policies see a client without a sidecar: as the pod that the
/// client's gateway names (`identify`), or as that gateway (`gateway`, the default).
pub const UNMESHED_CLIENTS_ANNOTATION: &str = "isthmus.dev/unmeshed-clients";

/// The annotation of a ServiceExport with the service account under whose identity gateways serve its unmeshed pods; absent
/// = the pods' own.
pub const UNMESHED_ACCOUNT_ANNOTATION: &str = "isthmus.dev/unmeshed-service-account";

/// The annotation of a ServiceExport that decides whether it may export a Service of type ExternalName: `allow` or `deny`
/// (the default).
pub const EXTERNAL_ANNOTATION: &str = "isthmus.dev/external";

/// The annotation of a headless Service's export that decides whether each of its pods has one address in all clusters
/// (`global`), or one that each importer chooses (`local`, the default).
pub const POD_ADDRESSES_ANNOTATION: &str = "isthmus.dev/pod-addresses";

/// The annotation with which `hubctl machine` marks an export that must not join another member's service: `"true"`.
///
/// It is not below `isthmus.dev/`, where a downgraded agent would reject it, and with it all exports of the machine.
pub const FREE_NAME_ANNOTATION: &str = "machine.isthmus.dev/needs-free-name";

/// Maximum number of entries in `exportedLabels`, and in `exportedAnnotations`.
const EXPORTED_ENTRIES_MAX: usize = 64;
/// Maximum total size in bytes of exported label and annotation keys and values. Importers reject more.
const EXPORTED_BYTES_MAX: usize = 16 * 1024;

/// An export has too many labels or annotations, or too long ones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExportedSizeError {
    /// The field of the ServiceExport.
    pub field: &'static str,
    /// The actual size and the limit.
    pub message: String,
}

/// The one limit on exported labels and annotations: the validator, the exporter and every importer apply it.
pub fn check_exported_size(
    labels: &BTreeMap<String, String>,
    annotations: &BTreeMap<String, String>,
) -> Result<(), ExportedSizeError> {
    let mut bytes = 0;
    for (field, entries) in [("spec.exportedLabels", labels), ("spec.exportedAnnotations", annotations)] {
        bytes += entries.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
        let message = if entries.len() > EXPORTED_ENTRIES_MAX {
            format!("has {} entries; at most {EXPORTED_ENTRIES_MAX} are allowed", entries.len())
        } else if bytes > EXPORTED_BYTES_MAX {
            format!("exported labels and annotations total {bytes} bytes; at most {EXPORTED_BYTES_MAX} are allowed")
        } else {
            continue;
        };
        return Err(ExportedSizeError { field, message });
    }
    Ok(())
}

/// The clusters that an export names in [`EXPORT_TO_ANNOTATION`]; `None` = every member.
pub fn export_to(export: &ServiceExport) -> Option<Vec<String>> {
    let value = export.metadata.annotations.as_ref()?.get(EXPORT_TO_ANNOTATION)?;
    Some(value.split(',').map(|cluster| cluster.trim().to_owned()).collect())
}

/// Whether an export has [`UNMESHED_CLIENTS_ANNOTATION`] with the value `identify`.
pub fn identifies_clients(export: &ServiceExport) -> bool {
    let value = export.metadata.annotations.as_ref().and_then(|all| all.get(UNMESHED_CLIENTS_ANNOTATION));
    value.is_some_and(|value| value == "identify")
}

/// Whether an export has [`POD_ADDRESSES_ANNOTATION`] with the value `global`.
pub fn has_global_addresses(export: &ServiceExport) -> bool {
    let value = export.metadata.annotations.as_ref().and_then(|all| all.get(POD_ADDRESSES_ANNOTATION));
    value.is_some_and(|value| value == "global")
}

/// Whether an export has [`FREE_NAME_ANNOTATION`].
pub fn needs_free_name(export: &ServiceExport) -> bool {
    export.metadata.annotations.as_ref().is_some_and(|all| all.contains_key(FREE_NAME_ANNOTATION))
}

/// How an export handles its unmeshed pods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unmeshed<'a> {
    /// Remote clusters cannot reach them.
    Deny,
    /// Gateways serve them under the identity of this service account or (`None`) of the pods' own.
    Allow(Option<&'a str>),
}

/// Reads [`UNMESHED_ANNOTATION`] and [`UNMESHED_ACCOUNT_ANNOTATION`] of an export.
pub fn unmeshed(export: &ServiceExport) -> Unmeshed<'_> {
    let annotation = |name: &str| export.metadata.annotations.as_ref()?.get(name).map(String::as_str);
    match annotation(UNMESHED_ANNOTATION) {
        Some("allow") => Unmeshed::Allow(annotation(UNMESHED_ACCOUNT_ANNOTATION)),
        _ => Unmeshed::Deny,
    }
}

/// Whether an export has [`EXTERNAL_ANNOTATION`] with the value `allow`.
pub fn allows_external(export: &ServiceExport) -> bool {
    export.metadata.annotations.as_ref().and_then(|all| all.get(EXTERNAL_ANNOTATION)).is_some_and(|it| it == "allow")
}

/// The fields of a ServiceExport other than its metadata. `spec` is optional in the standard, and most exports have
/// none.
#[derive(CustomResource, KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[kube(
    group = "multicluster.x-k8s.io",
    version = "v1beta1",
    kind = "ServiceExport",
    namespaced,
    no_spec,
    status = "ServiceExportStatus",
    shortname = "svcex",
    shortname = "svcexport",
    derive = "PartialEq",
    doc = "ServiceExport declares that the Service with the same name and namespace as this export should be consumable from other clusters."
)]
pub struct ServiceExportFields {
    /// Labels and annotations to export.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<ServiceExportSpec>,
}

message! {
    /// Labels and annotations to export. The Service's own labels and annotations are not exported.
    struct ServiceExportSpec {
        /// Labels of the imported service.
        exported_labels: BTreeMap<String, String>,
        /// Annotations of the imported service.
        exported_annotations: BTreeMap<String, String>,
    }

    /// A port of an import.
    struct ImportPort {
        /// Port name. Optional if the service has only one port.
        name: Option<String>,
        /// `TCP` (the default), `UDP` or `SCTP`.
        protocol: Option<String>,
        /// The application protocol, such as `http` or `kubernetes.io/h2c`.
        app_protocol: Option<String>,
        /// Port number.
        required port: i32,
    }

    /// Session affinity settings.
    struct SessionAffinityConfig {
        /// Settings for session affinity by client IP address.
        #[serde(rename = "clientIP")]
        client_ip: Option<ClientIpConfig>,
    }

    /// Affinity by client address.
    struct ClientIpConfig {
        /// Duration of the affinity in seconds, from 1 to 86400. Defaults to 10800.
        timeout_seconds: Option<i32>,
    }

    /// One exporting cluster.
    struct ClusterStatus {
        /// Cluster name.
        required cluster: String,
    }
}

/// The status of an export.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct ServiceExportStatus {
    /// `Valid`, `Ready` and `Conflict`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".to_owned()]))]
    pub conditions: Vec<Condition>,
}

/// A service in the cluster set, merged from all exports with the same namespace and name.
#[derive(CustomResource, KubeSchema, Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[kube(
    group = "multicluster.x-k8s.io",
    version = "v1beta1",
    kind = "ServiceImport",
    namespaced,
    status = "ServiceImportStatus",
    shortname = "svcim",
    shortname = "svcimport",
    derive = "PartialEq",
    doc = "ServiceImport describes a service imported from clusters in a ClusterSet.",
    printcolumn = r#"{"name": "Type", "type": "string", "description": "The type of this ServiceImport", "jsonPath": ".spec.type"}"#,
    printcolumn = r#"{"name": "IP", "type": "string", "description": "The VIP for this ServiceImport", "jsonPath": ".spec.ips"}"#,
    printcolumn = r#"{"name": "Port", "type": "string", "description": "The first port", "jsonPath": ".spec.ports[0].port"}"#,
    printcolumn = r#"{"name": "Clusters", "type": "string", "description": "The exporting clusters", "jsonPath": ".status.clusters"}"#,
    printcolumn = r#"{"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}"#
)]
pub struct ServiceImportSpec {
    /// The ports of the service.
    #[x_kube(merge_strategy = ListMerge::Atomic)]
    pub ports: Vec<ImportPort>,
    /// Whether the service has a clusterset IP address or is headless.
    #[serde(rename = "type")]
    pub type_: ImportType,
    /// The clusterset IP addresses, one for each IP family. Set only when the type is ClusterSetIP.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 2))]
    pub ips: Vec<String>,
    /// The IP families of the addresses, in the same order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 2))]
    pub ip_families: Vec<IpFamily>,
    /// `ClientIP` or `None`; ignored when the type is Headless.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_affinity: Option<String>,
    /// Session affinity settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_affinity_config: Option<SessionAffinityConfig>,
    /// `Cluster` or `Local`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub internal_traffic_policy: Option<String>,
    /// Which endpoints to prefer, such as `PreferClose`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traffic_distribution: Option<String>,
}

/// Whether an import has an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum ImportType {
    /// One address for all endpoints.
    ClusterSetIP,
    /// The name resolves to the addresses of the endpoints.
    Headless,
}

/// An IP address family.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum IpFamily {
    /// A records.
    IPv4,
    /// AAAA records.
    IPv6,
}

/// The source clusters and the conditions of an import.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct ServiceImportStatus {
    /// The exporting clusters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["cluster".to_owned()]))]
    pub clusters: Vec<ClusterStatus>,
    /// `Ready`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[x_kube(merge_strategy = ListMerge::Map(vec!["type".to_owned()]))]
    pub conditions: Vec<Condition>,
    /// Whether the import has EndpointSlices.
    #[serde(default, rename = "endpointSliceObjects", skip_serializing_if = "Option::is_none")]
    pub endpoint_slice_objects: Option<EndpointSliceObjects>,
}

/// Whether an import has EndpointSlices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub enum EndpointSliceObjects {
    /// EndpointSlices exist and have the labels of the MCS API.
    Present,
    /// Endpoints are kept elsewhere.
    Absent,
}
