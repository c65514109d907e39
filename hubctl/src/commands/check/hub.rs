//! The hub: each node, and whether the nodes together can serve.

use api::hub::{Kind, ReadRequest};
use hub_client::HubClient;

use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use super::versions;
use crate::context::Context;
use crate::failure::describe_hub_error;

/// Each node is queried as the operator over mTLS.
pub(super) fn checks(context: &Context) -> Vec<Check> {
    let client = match context.hub() {
        Ok(client) => client,
        Err(error) => {
            let why = format!("not tested: {error:#}");
            return vec![Check::optional("operator -> hub", async move { Err(why) })];
        }
    };
    let node =
        |address: String| Check::judged(format!("operator -> hub node {address}"), node(client.clone(), address));
    let nodes = client.addresses().into_iter().map(node);
    nodes.chain([Check::new("hub: quorum", quorum(client.clone())), versions::of_hub(client.clone())]).collect()
}

/// A node that is down is only a warning while the other nodes serve.
async fn node(client: HubClient, address: String) -> (Verdict, String) {
    let why = match client.status_of(&address).await {
        Ok(status) if status.leader_id == 0 => "the node knows of no leader".to_owned(),
        Ok(status) => {
            let role = if status.leader_id == status.node_id { "leader" } else { "follower" };
            return (Verdict::Ok, format!("{role}, revision {}", status.revision));
        }
        Err(error) => describe_hub_error(&error),
    };
    (if quorum(client).await.is_ok() { Verdict::Warn } else { Verdict::Fail }, why)
}

/// A linearizable read needs a leader and a quorum.
async fn quorum(client: HubClient) -> Result<String, String> {
    let request = ReadRequest { kind: Kind::Lease.into(), cluster: String::new(), stale: false };
    match client.with_deadline(PROBE_TIMEOUT).read(request).await {
        Ok(read) => Ok(format!("serving revision {}", read.revision)),
        Err(error) => Err(format!(
            "the hub is unavailable, so changes do not reach other clusters; existing traffic continues: {}",
            describe_hub_error(&error)
        )),
    }
}
