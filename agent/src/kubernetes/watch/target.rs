//! What is watched.

use std::fmt;

use federation_crds::descriptor::ApiOwner;
use federation_crds::{Kind, ManifestKey};

/// A watch of the API server.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Watch {
    /// CRDs.
    Definitions,
    Nodes,
    Pods,
    /// A kind of the configuration. Of ConfigMaps, only MeshConfig.
    Manifests(Kind),
    /// One Secret, or one ConfigMap with root certificates, that the configuration names.
    Secret(ManifestKey),
}

impl Watch {
    pub(super) fn is_secret(&self) -> bool {
        matches!(self, Self::Secret(_))
    }
}

pub(super) fn is_of_gateway_api(kind: Kind) -> bool {
    kind.descriptor().api.owner == ApiOwner::GatewayApi
}

/// The plural of the kind, as in `kubectl get`. The kinds of the Gateway API have their group too, because Istio also has
/// `gateways`.
impl fmt::Display for Watch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Definitions => f.write_str("customresourcedefinitions"),
            Self::Nodes => f.write_str("nodes"),
            Self::Pods => f.write_str("pods"),
            Self::Manifests(kind) if is_of_gateway_api(*kind) => f.write_str(&kind.descriptor().definition_name()),
            Self::Manifests(kind) => f.write_str(kind.descriptor().plural),
            Self::Secret(ManifestKey { kind, namespace, name }) => {
                write!(f, "{}/{namespace}/{name}", kind.descriptor().plural)
            }
        }
    }
}
