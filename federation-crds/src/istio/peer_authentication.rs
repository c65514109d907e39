//! PeerAuthentication (`security.istio.io`): which transport workloads accept.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::target::WorkloadSelector;
use crate::message::message;

message! {
    /// The specification of a PeerAuthentication.
    kube(group = "security.istio.io", version = "v1", kind = "PeerAuthentication", shortname = "pa")
    struct PeerAuthenticationSpec {
        /// Selects the workloads. If omitted, the policy applies to all workloads in the namespace, or to the whole
        /// mesh if it is in the root namespace.
        selector: Option<WorkloadSelector>,
        /// The mTLS mode for every port that has no entry in `portLevelMtls`.
        mtls: Option<MutualTls>,
        /// The mTLS mode by workload port. Requires a selector.
        port_level_mtls: Option<BTreeMap<String, MutualTls>>,
    }

    /// Mutual TLS settings.
    #[derive(Copy)]
    struct MutualTls {
        /// The mTLS mode. Defaults to `UNSET`.
        defaulted mode: MutualTlsMode,
    }
}

/// Which transport is accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum MutualTlsMode {
    /// What the level above says.
    #[default]
    Unset,
    /// Plain text only.
    Disable,
    /// Plain text and mTLS.
    Permissive,
    /// mTLS only.
    Strict,
}
