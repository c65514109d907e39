//! Gateways at the edge of the mesh.

use serde::{Deserialize, Serialize};

/// The role of a gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EdgeRole {
    /// Traffic that enters the mesh.
    Ingress,
    /// Traffic that leaves it.
    Egress,
}

impl EdgeRole {
    /// The name used in files.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Ingress => "ingress",
            Self::Egress => "egress",
        }
    }
}
