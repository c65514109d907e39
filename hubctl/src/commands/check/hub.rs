//! The hub: each node, and whether the nodes together can serve.

use api::hub::{Kind, Member, ReadRequest};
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
    nodes.chain([Check::new("hub: quorum", serves(client.clone())), versions::of_hub(client.clone())]).collect()
}

/// A node that is down or cannot write is only a warning while the other nodes serve.
async fn node(client: HubClient, address: String) -> (Verdict, String) {
    let why = match client.status_of(&address).await {
        Ok(status) if !status.disk_error.is_empty() => status.disk_error,
        Ok(status) if status.leader_id == 0 => "the node knows of no leader".to_owned(),
        Ok(status) => {
            let role = if status.leader_id == status.node_id { "leader" } else { "follower" };
            return (Verdict::Ok, format!("{role}, revision {}", status.revision));
        }
        Err(error) => describe_hub_error(&error),
    };
    (if serves(client).await.is_ok() { Verdict::Warn } else { Verdict::Fail }, why)
}

/// Whether the hub serves reads and writes. A hub with full disks still serves reads.
async fn serves(client: HubClient) -> Result<String, String> {
    let client = client.with_deadline(PROBE_TIMEOUT);
    let (read, probed) = tokio::join!(quorum(client.clone()), client.probe_members());
    probed.ok().and_then(|status| lack_of_space(&status.members)).map_or(read, Err)
}

/// An error if full disks leave no majority of voters that can write.
fn lack_of_space(members: &[Member]) -> Option<String> {
    let voters = || members.iter().filter(|member| member.voter);
    let full: Vec<String> = voters().filter(|it| it.disk_full).map(|it| format!("node {}", it.id)).collect();
    let writing = voters().filter(|it| it.reachable && !it.disk_full).count();
    (!full.is_empty() && writing * 2 <= voters().count()).then(|| {
        format!(
            "the hub cannot write, so changes do not reach other clusters: the disk is full on {}; hint: see `hubctl \
             hub status`",
            full.join(", ")
        )
    })
}

/// A linearizable read needs a leader and a quorum.
async fn quorum(client: HubClient) -> Result<String, String> {
    let request = ReadRequest { kind: Kind::Lease.into(), cluster: String::new(), stale: false };
    match client.read(request).await {
        Ok(read) => Ok(format!("serving revision {}", read.revision)),
        Err(error) if error.code() == Some(hub_client::Code::PermissionDenied) => Err(describe_hub_error(&error)),
        Err(error) => Err(format!(
            "the hub is unavailable, so changes do not reach other clusters; existing traffic continues: {}",
            describe_hub_error(&error)
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_disks_fail_the_hub_only_if_no_majority_can_write() {
        let good = Member { voter: true, reachable: true, ..Member::default() };
        let (full, down) = (Member { disk_full: true, ..good.clone() }, Member { reachable: false, ..good.clone() });
        let learner = Member { voter: false, ..full.clone() };
        for (members, fails) in [
            ([&full, &good, &good], false),
            ([&full, &full, &good], true),
            ([&full, &down, &good], true),
            ([&down, &down, &good], false),
            ([&learner, &learner, &good], false),
        ] {
            assert_eq!(lack_of_space(&members.map(Member::clone)).is_some(), fails, "{members:?}");
        }
    }
}
