//! The CRDs as they are installed into a cluster, generated from the types.

mod schema;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    CustomResourceColumnDefinition, CustomResourceDefinition, CustomResourceDefinitionVersion, CustomResourceValidation,
};
use kube::CustomResourceExt as _;
use serde_json::{Value, json};

use crate::about::ClusterProperty;
use crate::cluster_traffic_policy::ClusterTrafficPolicy;
use crate::descriptor::StatusShape;
use crate::istio::{
    AuthorizationPolicy, DestinationRule, Gateway, PeerAuthentication, RequestAuthentication, ServiceEntry, Sidecar,
    Telemetry, VirtualService, WorkloadEntry,
};
use crate::manifest::Kind;
use crate::mcs::{ServiceExport, ServiceImport};
use crate::rate_limit_policy::RateLimitPolicy;
use crate::response_policy::ResponsePolicy;

pub use schema::Strictness;

/// The MCS API release that the schemas follow; implementations compare it before they replace a CRD.
const MCS_RELEASE: &str = "v0.5.2";

/// All CRDs with the names of their files under `crds/`.
pub fn crds() -> Vec<(&'static str, CustomResourceDefinition)> {
    vec![
        ("isthmus.dev_clustertrafficpolicies.yaml", with_columns(ClusterTrafficPolicy::crd())),
        ("isthmus.dev_ratelimitpolicies.yaml", with_columns(RateLimitPolicy::crd())),
        ("isthmus.dev_responsepolicies.yaml", with_columns(ResponsePolicy::crd())),
        ("multicluster.x-k8s.io_serviceexports.yaml", mcs(with_columns(ServiceExport::crd()))),
        ("multicluster.x-k8s.io_serviceimports.yaml", mcs(ServiceImport::crd())),
    ]
}

/// The CRDs of Istio's kinds, for clusters in which Istio was never installed.
pub fn istio_crds(strictness: Strictness) -> Vec<CustomResourceDefinition> {
    let kinds = [
        (Kind::VirtualService, VirtualService::crd()),
        (Kind::DestinationRule, DestinationRule::crd()),
        (Kind::Gateway, Gateway::crd()),
        (Kind::ServiceEntry, ServiceEntry::crd()),
        (Kind::WorkloadEntry, WorkloadEntry::crd()),
        (Kind::Sidecar, Sidecar::crd()),
        (Kind::PeerAuthentication, PeerAuthentication::crd()),
        (Kind::RequestAuthentication, RequestAuthentication::crd()),
        (Kind::AuthorizationPolicy, AuthorizationPolicy::crd()),
        (Kind::Telemetry, Telemetry::crd()),
    ];
    kinds.into_iter().map(|(kind, crd)| istio(kind, with_columns(crd), strictness)).collect()
}

/// For each stored `spec`, the first field that an API server would drop or reject once it has this CRD.
pub fn misfits<'a>(crd: &CustomResourceDefinition, specs: impl IntoIterator<Item = &'a Value>) -> Vec<Option<String>> {
    let schema = spec_schema(crd);
    specs.into_iter().map(|spec| schema::misfit(&schema, spec, "spec").filter(|_| !spec.is_null())).collect()
}

/// Whether a CRD leaves the `spec` of objects as it is written.
pub fn is_lenient(crd: &CustomResourceDefinition) -> bool {
    spec_schema(crd)["x-kubernetes-preserve-unknown-fields"] == true
}

fn spec_schema(crd: &CustomResourceDefinition) -> Value {
    let stored = crd.spec.versions.iter().find(|version| version.storage);
    json!(stored.map(|version| &version.schema))["openAPIV3Schema"]["properties"]["spec"].take()
}

/// The CRD of the About API.
pub fn cluster_property_crd() -> CustomResourceDefinition {
    let mut crd = with_v1alpha1(ClusterProperty::crd());
    // The API server takes a group below k8s.io only with the place where it was approved.
    let approval = ("api-approved.kubernetes.io", "https://github.com/kubernetes/enhancements/pull/3084");
    crd.metadata.annotations = Some([(approval.0.to_owned(), approval.1.to_owned())].into());
    crd
}

/// Adds both served versions (v1beta1 is stored) and the labels that identify the release.
fn mcs(mut crd: CustomResourceDefinition) -> CustomResourceDefinition {
    crd.metadata.labels = Some(
        [("multicluster.x-k8s.io/release-version", MCS_RELEASE), ("multicluster.x-k8s.io/crd-schema-revision", "0")]
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .into(),
    );
    with_v1alpha1(crd)
}

/// Serves the same schema as v1alpha1 too.
fn with_v1alpha1(mut crd: CustomResourceDefinition) -> CustomResourceDefinition {
    let older: Vec<_> = crd
        .spec
        .versions
        .iter()
        .map(|version| CustomResourceDefinitionVersion {
            name: "v1alpha1".to_owned(),
            served: true,
            storage: false,
            ..version.clone()
        })
        .collect();
    crd.spec.versions.splice(0..0, older);
    crd
}

/// Serves all versions of the kind, the newest one stored.
fn istio(kind: Kind, mut crd: CustomResourceDefinition, strictness: Strictness) -> CustomResourceDefinition {
    let schema = serde_json::from_value(schema::of_object(&spec_schema(&crd), strictness)).ok();
    let names = kind.api_versions().iter().filter_map(|version| version.split_once('/'));
    let versions = crd.spec.versions.iter().flat_map(|template| {
        names.clone().enumerate().map(|(index, (_, name))| CustomResourceDefinitionVersion {
            name: name.to_owned(),
            served: true,
            storage: index == 0,
            schema: Some(CustomResourceValidation { open_api_v3_schema: schema.clone() }),
            ..template.clone()
        })
    });
    crd.spec.versions = versions.collect();
    // Those of Istio: `kubectl get istio-io`.
    crd.spec.names.categories = Some(vec!["istio-io".to_owned(), crd.spec.group.replace('.', "-")]);
    crd
}

/// What `kubectl get` shows: what an object is about, and its conditions.
fn with_columns(mut crd: CustomResourceDefinition) -> CustomResourceDefinition {
    let Some(kind) = Kind::find(&crd.spec.group, &crd.spec.names.kind) else { return crd };
    let fields: &[(&str, &str)] = match kind {
        Kind::VirtualService => &[("Gateways", "gateways"), ("Hosts", "hosts")],
        Kind::DestinationRule => &[("Host", "host")],
        Kind::ServiceEntry => &[("Hosts", "hosts"), ("Resolution", "resolution")],
        Kind::WorkloadEntry => &[("Address", "address")],
        Kind::PeerAuthentication => &[("Mode", "mtls.mode")],
        Kind::AuthorizationPolicy => &[("Action", "action")],
        Kind::ClusterTrafficPolicy => &[("Mode", "mode")],
        _ => &[],
    };
    let conditions: &[&str] = match kind.descriptor().status {
        StatusShape::Export => &["Valid", "Ready", "Conflict"],
        _ => &["Programmed", "Findings"],
    };
    let column = |name: &str, type_: &str, json_path| CustomResourceColumnDefinition {
        name: name.to_owned(),
        type_: type_.to_owned(),
        json_path,
        ..CustomResourceColumnDefinition::default()
    };
    let fields = fields.iter().map(|(name, path)| column(name, "string", format!(".spec.{path}")));
    let status = |name: &&str| column(name, "string", format!(".status.conditions[?(@.type=='{name}')].status"));
    let age = column("Age", "date", ".metadata.creationTimestamp".to_owned());
    let columns: Vec<_> = fields.chain(conditions.iter().map(status)).chain([age]).collect();
    crd.spec.versions.iter_mut().for_each(|version| version.additional_printer_columns = Some(columns.clone()));
    crd
}
