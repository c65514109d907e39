//! Each agent of a cluster knows only its own proxies. They pool their reports in `state/deliveries.json`, the one file
//! that an agent writes without leading.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hub_client::ca_rotation::Blocker;
use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

use super::proxies::Report;
use crate::state::{self, StateError};

/// The reports of all agents that run.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Reports {
    pub(super) agents: BTreeMap<String, Report>,
}

impl Reports {
    /// Stores the report of the agent `own`, and returns one for each that is `running`. Blocking.
    pub(super) fn exchange(
        data_dir: &Path,
        own: String,
        report: Report,
        running: BTreeSet<String>,
    ) -> Result<Self, StateError> {
        let path = data_dir.join("state/deliveries.json");
        let mut reports: Self = state::read(&path)?.unwrap_or_default();
        reports.agents.retain(|name, _| running.contains(name) || *name == own);
        if reports.agents.insert(own, report.clone()) != Some(report) {
            match state::write(&path, &reports) {
                // The next round finds the report missing.
                Err(error) if error.is_superseded() => {}
                written => written?,
            }
        }
        for name in running {
            reports.agents.entry(name).or_default();
        }
        Ok(reports)
    }

    /// Who in this cluster lacks a bundle.
    pub(super) fn blockers(&self, cluster: &ClusterName, serial: u64) -> Vec<Blocker> {
        let of_agent = |(name, report): (&String, &Report)| match report.get(cluster).filter(|it| it.serial == serial) {
            Some(delivery) => delivery.lagging.iter().cloned().map(Blocker::Proxy).collect(),
            None => vec![Blocker::Agent(name.clone())],
        };
        self.agents.iter().flat_map(of_agent).collect()
    }
}
