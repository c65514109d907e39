//! The cluster's exports: from local services to signed facts in the hub.
//!
//! [`requested`] builds the exports, and [`planner`] decides which of them to sign and to send; both are pure.
//! [`signed_exports`] keeps what was signed, with the serials, on disk. [`reconcile`] is the task around them.
//!
//! **Guarantee:** the hub gets the exports that the cluster's objects ask for. A change of one export builds, signs and
//! sends only that export.

mod build;
pub(crate) mod conditions;
mod export_set;
mod global_positions;
mod groups;
pub(crate) mod hub_usage;
mod outbox;
pub(crate) mod planner;
mod pod_range;
mod quota;
pub(crate) mod reconcile;
mod refused;
mod relay_request;
mod requested;
mod saver;
pub(crate) mod shortfall;
pub(crate) mod signed_exports;

use std::collections::BTreeMap;
use std::sync::Arc;

use api::trust::Export;
use config::LocalService;
use imbl::OrdMap;
use mesh::model::{ServiceConfig, ServiceName};

pub use mesh::model::{EXPORTED_GROUPS_MAX as MAX_GROUPS, EXPORTED_PODS_MAX as MAX_PODS};

/// Target ports of one headless export; others are reachable at their service port only.
pub const MAX_TARGET_PORTS: usize = 256;

/// The compiled configuration of each exported service.
pub type ExportedConfigs = OrdMap<ServiceName, Arc<ServiceConfig>>;

/// The positions of global pod addresses, by service and hostname.
pub type GlobalPositions = OrdMap<ServiceName, BTreeMap<String, u32>>;

/// One change towards the requested exports. Serials are assigned when it is applied.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "made and applied in one step, never stored")]
pub enum ExportChange {
    /// Sign and write this export (its serial is 0).
    Publish {
        /// The new export.
        export: Export,
        /// Only counts above zero and the hashed pods differ from the signed export: it may be delayed.
        only_counts: bool,
    },
    /// Remove the export.
    Withdraw(ServiceName),
}

impl ExportChange {
    fn service(&self) -> Option<ServiceName> {
        match self {
            Self::Publish { export, .. } => name_of(export),
            Self::Withdraw(name) => Some(name.clone()),
        }
    }
}

/// Whether two exports are the same but for their serials, counts and lists of hashed pods, of which none becomes or
/// stops being empty.
pub(crate) fn differ_in_counts_only(previous: &Export, next: &Export) -> bool {
    let zeroed = |export: &Export| {
        let mut export = Export { serial: 0, ..export.clone() };
        for group in &mut export.groups {
            group.healthy = u32::from(group.healthy > 0);
            group.hashed_pods = group.hashed_pods.first().map(|_| String::new()).into_iter().collect();
        }
        export
    };
    zeroed(previous) == zeroed(next)
}

/// The name of an export.
pub(crate) fn name_of(export: &Export) -> Option<ServiceName> {
    format!("{}/{}", export.namespace, export.name).parse().ok()
}

/// Whether the service is exported.
pub(crate) fn is_exported(service: &LocalService) -> bool {
    service.export.is_some()
}

#[cfg(test)]
mod tests;
