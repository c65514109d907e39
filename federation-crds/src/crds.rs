//! The CRDs as they are installed into a cluster, generated from the types.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    CustomResourceDefinition, CustomResourceDefinitionVersion, CustomResourceValidation, JSONSchemaProps,
};
use kube::CustomResourceExt as _;

use crate::about::ClusterProperty;
use crate::cluster_traffic_policy::ClusterTrafficPolicy;
use crate::istio::{
    AuthorizationPolicy, DestinationRule, Gateway, PeerAuthentication, RequestAuthentication, ServiceEntry, Sidecar,
    VirtualService, WorkloadEntry,
};
use crate::manifest::Kind;
use crate::mcs::{ServiceExport, ServiceImport};
use crate::rate_limit_policy::RateLimitPolicy;

/// The MCS API release that the schemas follow; implementations compare it before they replace a CRD.
const MCS_RELEASE: &str = "v0.5.2";

/// All CRDs with the names of their files under `crds/`.
pub fn crds() -> Vec<(&'static str, CustomResourceDefinition)> {
    vec![
        ("isthmus.dev_clustertrafficpolicies.yaml", ClusterTrafficPolicy::crd()),
        ("isthmus.dev_ratelimitpolicies.yaml", RateLimitPolicy::crd()),
        ("multicluster.x-k8s.io_serviceexports.yaml", mcs(ServiceExport::crd())),
        ("multicluster.x-k8s.io_serviceimports.yaml", mcs(ServiceImport::crd())),
    ]
}

/// The CRDs of Istio's kinds, for clusters in which Istio was never installed. They admit whatever Istio's own admit: an
/// object that the agent refuses gets the reason into its status, and keeps its previous content in force.
pub fn istio_crds() -> Vec<CustomResourceDefinition> {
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
    ];
    kinds.into_iter().map(|(kind, crd)| istio(kind, crd)).collect()
}

/// The CRD of the About API.
pub fn cluster_property_crd() -> CustomResourceDefinition {
    let mut crd = with_v1alpha1(ClusterProperty::crd());
    // The API server takes a group below k8s.io only with the place where it was approved.
    let approval = ("api-approved.kubernetes.io", "https://github.com/kubernetes/enhancements/pull/3084");
    crd.metadata.annotations = Some([(approval.0.to_owned(), approval.1.to_owned())].into());
    crd
}

/// The text of a CRD's file.
pub fn to_yaml(crd: &CustomResourceDefinition) -> Result<String, serde_saphyr::ser::Error> {
    let body = serde_saphyr::to_string(crd)?;
    Ok(format!(
        "# Generated from federation-crds/src; ISTHMUS_WRITE_CRDS=1 cargo test -p isthmus-federation-crds writes it anew.\n{body}"
    ))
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

/// Serves all versions of the kind, the newest one stored, with a schema that leaves the content to the agent.
fn istio(kind: Kind, mut crd: CustomResourceDefinition) -> CustomResourceDefinition {
    let names = kind.api_versions().iter().filter_map(|version| version.split_once('/'));
    let versions = crd.spec.versions.iter().flat_map(|template| {
        names.clone().enumerate().map(|(index, (_, name))| CustomResourceDefinitionVersion {
            name: name.to_owned(),
            served: true,
            storage: index == 0,
            schema: Some(any_content()),
            ..template.clone()
        })
    });
    crd.spec.versions = versions.collect();
    crd
}

fn any_content() -> CustomResourceValidation {
    let any = || JSONSchemaProps {
        type_: Some("object".to_owned()),
        x_kubernetes_preserve_unknown_fields: Some(true),
        ..JSONSchemaProps::default()
    };
    let properties = ["spec", "status"].map(|name| (name.to_owned(), any())).into();
    let schema = JSONSchemaProps {
        type_: Some("object".to_owned()),
        properties: Some(properties),
        ..JSONSchemaProps::default()
    };
    CustomResourceValidation { open_api_v3_schema: Some(schema) }
}
