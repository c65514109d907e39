//! The Kubernetes kinds that Isthmus reads, and the single entry point for manifests.
//!
//! It is neither a Kubernetes client nor a compiler of configuration. It parses text into typed objects that an apiserver
//! with the CRDs of Isthmus would admit, or into errors that name file, document, object and field.
//!
//! Invariants:
//! * Nothing is ignored silently: an unknown kind of the mesh, an unknown field and a value of the wrong type are errors.
//!   Objects of other kinds are handed back apart.
//! * What a release accepted stays in effect ([`Purpose::Run`]).
//! * All errors of a text are reported at once. An object with an error is rejected as a whole, and is handed back as [`Rejected`].
//! * Validation and compilation read the same value of a [`Parsed`] field, so they agree on what its text means.
//! * `crds/*.yaml` is generated from the types here; a test fails when it is out of date.
//!
//! Start reading at [`parse_manifests`], then [`Manifest`]; the kinds of the Multi-Cluster Services API are in [`mcs`].

pub mod about;
pub mod cluster_traffic_policy;
pub mod crds;
mod credentials;
pub mod descriptor;
mod error;
mod fields;
pub mod gateway_api;
pub mod istio;
mod manifest;
pub mod mcs;
mod message;
mod parse;
mod parsed;
mod patterns;
pub mod rate_limit_policy;
pub mod response_policy;
mod schema;
mod suggest;
mod unsupported_kinds;
mod validate;

pub use credentials::{Credential, credentials, is_secret_name, secret_name};
pub use error::{ManifestError, ManifestErrors, ValidationError};
pub use fields::fields;
pub use manifest::{Kind, Manifest, ManifestKey};
pub use mcs::{
    EXPORT_ROUTING_ANNOTATION, EXPORT_TO_ANNOTATION, EXTERNAL_ANNOTATION, FREE_NAME_ANNOTATION,
    POD_ADDRESSES_ANNOTATION, ServiceExport, ServiceImport, UNMESHED_ACCOUNT_ANNOTATION, UNMESHED_ANNOTATION,
    UNMESHED_CLIENTS_ANNOTATION, Unmeshed, allows_external, export_to, has_global_addresses, identifies_clients,
    needs_free_name, unmeshed,
};
pub use parse::{
    FILE_MAX, Purpose, Reading, Rejected, Validation, admit_served, decode, explain_yaml_error, is_manifest_name,
    is_of_other_kind, parse_manifests, parse_served, parse_untyped, read_field, read_manifests, read_manifests_with,
    split_json, too_large, yaml_options,
};
pub use parsed::{OptionalField, Parsed, Syntax, texts};
pub use patterns::{CostlyPattern, costly_pattern};
pub use schema::respell::respell_keys;
pub use suggest::nearest;
pub use unsupported_kinds::advice as advice_for_kind;
pub use validate::{can_match_workload, external_host_name, restricting_principal, validate, validate_manifest_set};

/// `core/v1` kinds.
pub use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Secret, Service};
/// `discovery.k8s.io/v1 EndpointSlice`.
pub use k8s_openapi::api::discovery::v1::EndpointSlice;

/// The label of a Service whose short and `cluster.local` names reach other clusters too: `"true"` or `"false"`.
pub const GLOBAL_LABEL: &str = "isthmus.dev/global";
/// Istio's annotation of a Service: the namespaces that see it, joined by commas; `.` is its own, `*` all, `~` none.
pub const SERVICE_EXPORT_TO_ANNOTATION: &str = "networking.istio.io/exportTo";
/// Istio's annotation of a Service for `spec.trafficDistribution`, from before Kubernetes had that field.
pub const TRAFFIC_DISTRIBUTION_ANNOTATION: &str = "networking.istio.io/traffic-distribution";
/// The annotation of an EndpointSlice: `"true"` if its endpoints have sidecars.
pub const MESHED_ANNOTATION: &str = "isthmus.dev/meshed";
/// The annotation of an EndpointSlice that names the service account of its endpoints.
pub const SERVICE_ACCOUNT_ANNOTATION: &str = "isthmus.dev/service-account";
/// The annotation of an EndpointSlice with its pods' labels, `key=value` joined by commas.
pub const POD_LABELS_ANNOTATION: &str = "isthmus.dev/pod-labels";
/// The annotation of an EndpointSlice: `permissive` or `strict`.
pub const MTLS_ANNOTATION: &str = "isthmus.dev/mtls";
/// The annotation of an EndpointSlice: the locality of its endpoints, `region/zone/subzone`; without it `endpoints[].zone`.
pub const LOCALITY_ANNOTATION: &str = "isthmus.dev/locality";
/// The label of an EndpointSlice that names its Service.
pub const SERVICE_NAME_LABEL: &str = "kubernetes.io/service-name";
