//! Checks whether the exports of one cluster are usable in the others, by querying their DNS shims and gateways.

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::gateway::GetPaths;
use anyhow::Result;
use hint::Hint;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Peering, Reach};
use tokio::time::Instant;

use crate::handle::Fleet;
use crate::http::get_document;
use crate::plan::{ClusterPlan, Plan, ServicePlan, at};
use crate::wait::POLL_INTERVAL;
use crate::{dns, plan};

/// Timeout of one request to one process.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// Something that must be visible: `service`, exported by `from`, in `to`.
#[derive(Debug, Clone, Copy)]
pub struct Import<'a> {
    /// The exported service that is expected to arrive.
    pub service: &'a ServicePlan,
    /// The exporting cluster.
    pub from: &'a ClusterPlan,
    /// The importing cluster.
    pub to: &'a ClusterPlan,
}

/// Every import that the plan's exports imply, except between clusters that have no way to each other.
pub fn imports(plan: &Plan) -> Vec<Import<'_>> {
    let connectivity =
        |cluster: &ClusterPlan| (cluster.name.clone(), cluster.dialling.connectivity().unwrap_or_default());
    let members: BTreeMap<_, _> = plan.clusters.iter().map(connectivity).collect_tree();
    let has_way = |from: &ClusterName, to: &ClusterName| {
        from != to && Peering::between((to, &members[to]), (from, &members[from]), &members).reach != Reach::NoRelay
    };
    let mut imports = Vec::new();
    for from in &plan.clusters {
        for to in plan.clusters.iter().filter(|to| has_way(&from.name, &to.name)) {
            let reaching = from.services.iter().filter(|service| service.export.reaches(&to.name));
            imports.extend(reaching.map(|service| Import { service, from, to }));
        }
    }
    imports
}

/// Waits until every import resolves in the importing cluster and each of its gateways has a usable path.
pub async fn wait_converged(fleet: &Fleet, deadline: Instant) -> Result<()> {
    for import in imports(fleet.plan()) {
        loop {
            let Err(lacking) = is_visible(import).await else { break };
            if Instant::now() >= deadline {
                let message = format!(
                    "timed out waiting for {}/{} of cluster {} to become usable in cluster {}: {lacking}",
                    import.service.namespace, import.service.name, import.from.name, import.to.name
                );
                let hint = format!("look at the agents' logs: {}", fleet.layout.root().join("logs").display());
                return Err(Hint::error(message, hint));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}

/// Whether an import is usable now; `Err` says what is missing.
pub async fn is_visible(import: Import<'_>) -> Result<(), String> {
    let host = format!("{}.{}.svc.clusterset.local", import.service.name, import.service.namespace);
    let shim = import.to.resolver();
    let answer =
        dns::query(shim, &host, dns::RecordType::A, REQUEST_TIMEOUT).await.map_err(|error| error.to_string())?;
    if answer.addresses.is_empty() {
        return Err(format!("{host} has no address in {} (response code {})", import.to.name, answer.code));
    }
    for gateway in &import.to.gateways {
        let admin = at(gateway.ip, plan::port::ADMIN);
        let paths =
            get_document(admin, &GetPaths::default(), REQUEST_TIMEOUT).await.map_err(|error| error.to_string())?;
        if !paths.iter().any(|path| path.usable && path.cluster == import.from.name.as_str()) {
            return Err(format!("{}/{} has no usable path to {}", import.to.name, gateway.name, import.from.name));
        }
    }
    Ok(())
}
