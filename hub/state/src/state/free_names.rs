//! Whether a member may begin to export a name.
//!
//! These checks are no part of [`State::apply`], so they need no feature level. The leader makes them before it proposes.

use mesh::model::{ClusterName, ServiceName};

use super::scopes;
use crate::key::{Key, Kind};
use crate::refusal::Refusal;
use crate::state::State;

impl State {
    /// Rejects an export outside its member's scope.
    pub fn check_export_scope(&self, cluster: &ClusterName, service: &ServiceName) -> Result<(), Refusal> {
        scopes::check_put(self, &Key::Export(cluster.clone(), service.clone()))
    }

    /// Rejects a name that another member exports, to whichever clusters.
    ///
    /// A scope can hide members from each other. The refusal therefore names no member, and a name outside the scope is
    /// rejected whether or not it is in use.
    pub fn check_name_is_free(&self, cluster: &ClusterName, service: &ServiceName) -> Result<(), Refusal> {
        self.check_export_scope(cluster, service)?;

        let exports = |member: &ClusterName| self.resources.contains_key(&Key::Export(member.clone(), service.clone()));
        let mut members = self.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
        if !members.any(|member| member != cluster && exports(member)) {
            return Ok(());
        }

        let hint = "choose another name, or pass --shared to `hubctl machine export` if both serve the same service";
        Err(Refusal::Invalid { why: format!("another member exports {service}; hint: {hint}") })
    }
}
