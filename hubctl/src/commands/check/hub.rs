//! The hub: each node, and whether the nodes together can serve.

use api::hub::{Kind, Member, ReadRequest};
use hint::Hint;
use hub_client::HubClient;

use super::probe::{Check, PROBE_TIMEOUT, Verdict};
use super::versions;
use crate::context::Context;
use crate::failure::describe_hub_error;
use crate::hub_nodes::membership::Membership;
use crate::kubernetes::home::{self, HubInstallation};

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
    let mut checks = Vec::from_iter(
        nodes.chain([Check::new("hub: quorum", serves(client.clone())), versions::of_hub(client.clone())]),
    );

    if let Err(Hint { message, hint }) = context.histories().counting(context.chosen_history()) {
        let seen = hint::one_line(&hint::join(&message, &hint));
        checks.push(Check::new("hub: history", async { Err(seen) }));
    }

    let clusters = context.operator_file().map(|file| home::installations_of(&file)).unwrap_or_default();
    if clusters.iter().any(|cluster| cluster.location.is_some() || !cluster.other_nodes.is_empty()) {
        checks.push(Check::judged("hub: former nodes", former_nodes(client, clusters)));
    }
    checks
}

/// Warns about clusters that still have pods of nodes that are no longer members of the hub.
///
/// Pods that were left in a cluster while it was down still have the root key, and may serve the agents that reach only
/// them.
async fn former_nodes(client: HubClient, clusters: Vec<HubInstallation>) -> (Verdict, String) {
    let Ok(status) = client.with_deadline(PROBE_TIMEOUT).status().await else {
        return (Verdict::Warn, "not tested: the hub does not respond".to_owned());
    };

    let membership = Membership::from(&status);
    let former = clusters.iter().filter(|cluster| !cluster.is_member(1, &membership)).map(|cluster| {
        format!(
            "{name} has nodes that are no longer members; hint: when it is back, run `hubctl hub remove {}` to delete \
             them, or `hubctl hub add --on {name}` to replace them",
            cluster.node_id(1),
            name = cluster.context
        )
    });
    match Vec::from_iter(former).join("; ") {
        none if none.is_empty() => (Verdict::Ok, "none".to_owned()),
        problems => (Verdict::Warn, problems),
    }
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
