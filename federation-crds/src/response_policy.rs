//! ResponsePolicy (`isthmus.dev`): response headers and compression for whole gateways. Istio needs an EnvoyFilter for both.

use std::collections::BTreeMap;

use mesh::model::ContentEncoding;

use crate::istio::{PolicyTargetReference, WorkloadSelector};
use crate::message::message;
use crate::parsed::Parsed;

message! {
    /// The specification of a ResponsePolicy.
    kube(
        group = "isthmus.dev",
        version = "v1alpha1",
        kind = "ResponsePolicy",
        doc = "ResponsePolicy edits the headers of a gateway's responses, and compresses their bodies."
    )
    struct ResponsePolicySpec {
        /// Selects the pods of ingress and egress gateways. If omitted, the policy applies to all gateways in the namespace,
        /// or in the cluster if it is in the root namespace.
        selector: Option<WorkloadSelector>,
        /// Gateways in the policy's namespace, or GatewayClasses, to target instead of pods.
        target_refs: Vec<PolicyTargetReference>,
        /// Changes to the headers of every response, including the gateway's own error responses.
        headers: Option<ResponseHeaders>,
        /// Compresses response bodies. `{}` enables compression with the default settings.
        compression: Option<ResponseCompression>,
    }

    /// Headers are removed first, then set, then added. Values are plain text.
    struct ResponseHeaders {
        /// Headers that replace any headers of the same name.
        set: BTreeMap<String, String>,
        /// Headers that are sent in addition to any headers of the same name.
        add: BTreeMap<String, String>,
        /// Names of headers to remove.
        remove: Vec<String>,
    }

    /// Which responses are compressed, and how.
    struct ResponseCompression {
        /// Turns off the compression that a less specific policy enables.
        disabled: Option<bool>,
        /// The encodings to offer, in order of preference. Defaults to `zstd`, `br` and `gzip`.
        encodings: Vec<Parsed<ContentEncoding>>,
        /// The media types to compress, without parameters. Defaults to common types of text, HTML, CSS, JavaScript, JSON
        /// and XML.
        content_types: Vec<String>,
        /// Responses that declare fewer bytes are not compressed. Defaults to 30.
        min_bytes: Option<i64>,
    }
}
