//! The hub's nodes and certificates, and the CAs of the clusters.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::parts::{part, part_within, successes};
use crate::commands::trust::ca_store::CaStore;
use crate::commands::{certificates, hub};
use crate::context::Context;
use crate::hub_nodes::admin::Admin;
use crate::installation::Installation;

/// Nodes that do not answer are waited for in several rounds, and are what this screen is for.
const NODES_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn status(context: &Context, installation: &Installation) -> Value {
    let nodes = part_within(NODES_TIMEOUT, "", "the hub's nodes", async {
        let admin = Admin::new(context)?;
        Ok(hub::status::rows(&admin, &admin.survey().await).await)
    });
    let certificates =
        part("", "the hub's certificates", async { certificates::list::rows(&context.operator()?).await });
    let authorities = installation.clusters.iter().filter_map(|cluster| {
        let store = CaStore::from(installation.agent_state(cluster)?);
        Some(part(&cluster.name, "the status of its CA", async move { store.status().await }))
    });
    let (nodes, certificates, authorities) =
        tokio::join!(Box::pin(nodes), Box::pin(certificates), join_all(authorities));
    let mut problems = installation.unreadable.clone();
    json!({
        "nodes": successes([nodes], &mut problems).pop().unwrap_or_default(),
        "certificates": successes([certificates], &mut problems).pop().unwrap_or_default(),
        "authorities": successes(authorities, &mut problems),
        "problems": problems,
    })
}
