//! ResponsePolicy (`isthmus.dev`): response headers and compression for whole gateways. Istio needs an EnvoyFilter for both.

#![expect(unreachable_pub, reason = "the derive of KubeSchema copies every struct into the body of a function")]

use std::collections::BTreeMap;

use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

use crate::istio::{IstioStatus, PolicyTargetReference, WorkloadSelector};

/// The specification of a ResponsePolicy.
#[derive(CustomResource, KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[kube(
    group = "isthmus.dev",
    version = "v1alpha1",
    kind = "ResponsePolicy",
    namespaced,
    status = "IstioStatus",
    derive = "PartialEq",
    doc = "ResponsePolicy edits the headers of a gateway's responses, and compresses their bodies."
)]
pub struct ResponsePolicySpec {
    /// Selects the pods of ingress and egress gateways. If omitted, the policy applies to all gateways in the namespace,
    /// or in the cluster if it is in the root namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selector: Option<WorkloadSelector>,
    /// Gateways in the policy's namespace, or GatewayClasses, to target instead of pods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub target_refs: Vec<PolicyTargetReference>,
    /// Changes to the headers of every response, including the gateway's own error responses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headers: Option<ResponseHeaders>,
    /// Compresses response bodies. `{}` enables compression with the default settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compression: Option<ResponseCompression>,
}

/// Headers are removed first, then set, then added. Values are plain text.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ResponseHeaders {
    /// Headers that replace any headers of the same name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, String>,
    /// Headers that are sent in addition to any headers of the same name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub add: BTreeMap<String, String>,
    /// Names of headers to remove.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remove: Vec<String>,
}

/// Which responses are compressed, and how.
#[derive(KubeSchema, Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ResponseCompression {
    /// Turns off the compression that a less specific policy enables.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disabled: Option<bool>,
    /// The encodings to offer, in order of preference. Defaults to `zstd`, `br` and `gzip`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub encodings: Vec<String>,
    /// The media types to compress, without parameters. Defaults to common types of text, HTML, CSS, JavaScript, JSON
    /// and XML.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub content_types: Vec<String>,
    /// Responses that declare fewer bytes are not compressed. Defaults to 30.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_bytes: Option<i64>,
}
