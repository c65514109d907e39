//! The zones that the DNS shim answers for.

use serde::Serialize;

use crate::model::{CLUSTER_ZONE, CLUSTERSET_ZONE};

/// The zones that the shim is authoritative for, in addition to `clusterset.local`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Zones {
    /// `cluster.local` and the reverse names of the cluster's addresses: the shim is the cluster's only DNS.
    pub cluster: bool,
}

/// A zone of ours.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Zone {
    /// `clusterset.local`.
    Clusterset,
    /// `cluster.local`.
    Cluster,
}

impl Zone {
    /// The zone's own name.
    pub fn apex(self) -> &'static str {
        match self {
            Self::Clusterset => CLUSTERSET_ZONE,
            Self::Cluster => CLUSTER_ZONE,
        }
    }

    /// The part of a name below the zone: `Some("")` for the zone itself, `None` outside of it.
    pub(super) fn relative_name(self, name: &str) -> Option<&str> {
        let rest = name.strip_suffix(self.apex())?;
        if rest.is_empty() { Some("") } else { rest.strip_suffix('.') }
    }
}
