//! Visibility and endpoint preference of a Service: annotations of Istio and `trafficDistribution` of Kubernetes.

use federation_crds::{Kind, SERVICE_EXPORT_TO_ANNOTATION, Service, TRAFFIC_DISTRIBUTION_ANNOTATION};
use mesh::model::{Namespace, Visibility};

use crate::resolve::scoping::Scoping;

/// Which endpoints of a Service clients prefer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TrafficDistribution {
    /// `PreferClose`, `PreferSameZone`: those of the same subzone, zone, region.
    Zone,
    /// `PreferSameNode`: those of the same node. Nodes are unknown, so it is handled like [`Self::Zone`].
    Node,
    /// An unknown value.
    Unknown,
}

impl TrafficDistribution {
    /// Reads a value of the field.
    pub fn parse(value: &str) -> Self {
        let is = |known: &&str| known.eq_ignore_ascii_case(value);
        if ["PreferClose", "PreferSameZone"].iter().any(is) {
            Self::Zone
        } else if is(&"PreferSameNode") {
            Self::Node
        } else {
            Self::Unknown
        }
    }

    /// Whether the nearest locality comes first.
    pub fn nearest_first(self) -> bool {
        matches!(self, Self::Zone | Self::Node)
    }
}

/// The setting of a Service: its field takes precedence over Istio's annotation.
pub fn traffic_distribution(service: &Service) -> Option<&str> {
    let field = service.spec.as_ref().and_then(|spec| spec.traffic_distribution.as_deref());
    field.or_else(|| service.metadata.annotations.as_ref()?.get(TRAFFIC_DISTRIBUTION_ANNOTATION).map(String::as_str))
}

/// The annotation `networking.istio.io/exportTo`; absent or empty, MeshConfig's default.
pub(super) fn visible_to(service: &Service, own: &Namespace, scoping: &Scoping) -> Visibility {
    let annotation = service.metadata.annotations.as_ref().and_then(|all| all.get(SERVICE_EXPORT_TO_ANNOTATION));
    let annotation = annotation.filter(|value| !value.is_empty());
    let named: Vec<String> =
        annotation.iter().flat_map(|value| value.split(',')).map(|it| it.trim().to_owned()).collect();
    scoping.visibility(Kind::Service, &named, own)
}
