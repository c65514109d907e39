//! What the echo server of workloads responds. The server is part of `isthmus-playground`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The generated gRPC client, server and messages.
#[expect(missing_docs, reason = "generated from proto/isthmus/echo.proto, which has the comments")]
#[allow(
    clippy::all,
    clippy::allow_attributes,
    clippy::allow_attributes_without_reason,
    unreachable_pub,
    reason = "generated code"
)]
pub mod pb {
    include!("../generated/isthmus.echo.v1.rs");
}

/// The serving pod, as described by the environment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Whoami {
    /// The name of the pod that answered.
    pub pod: String,
    /// The cluster of that pod.
    pub cluster: String,
    /// The namespace of that pod.
    pub namespace: String,
    /// Its service account.
    pub service_account: String,
    /// Its `version` label.
    pub version: String,
}

impl Whoami {
    /// Reads `POD`, `CLUSTER`, `NAMESPACE`, `SERVICE_ACCOUNT` and `VERSION`.
    pub fn from_environment() -> Self {
        let read = |name| std::env::var(name).unwrap_or_default();
        Self {
            pod: read("POD"),
            cluster: read("CLUSTER"),
            namespace: read("NAMESPACE"),
            service_account: read("SERVICE_ACCOUNT"),
            version: read("VERSION"),
        }
    }
}

/// The JSON response.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EchoAnswer {
    /// The serving pod.
    #[serde(flatten)]
    pub whoami: Whoami,
    /// `http/1.1`, `http/2`, `grpc` or `tcp`.
    pub protocol: String,
    /// Request method.
    pub method: String,
    /// Request path with its query.
    pub path: String,
    /// Request headers; repeated ones joined by `, `.
    pub headers: BTreeMap<String, String>,
    /// The SPIFFE id that the sidecar reported in `x-forwarded-client-cert`; empty = none.
    pub client_identity: String,
    /// Size of the request body in bytes.
    pub body_bytes: u64,
}

/// The response of `/control/seen`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestStats {
    /// Requests served since the start, except `/control`.
    pub requests: u64,
    /// The last request.
    pub last: Option<EchoAnswer>,
}
