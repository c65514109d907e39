//! Removes a node from the hub, and warns about the members of the mesh that may not find the hub without that node.

use std::time::Duration;

use anyhow::Result;
use api::hub::{AgentCertificate, ListCertificatesRequest, ListCertificatesResponse};
use tokio::time::{Instant, sleep};

use super::admin::{Admin, api_addresses};
use super::membership::{Membership, Nodes, for_clients};
use crate::output::note;

/// The time within which connected agents store new hub addresses and report them.
const LEARNING_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The members and join tokens that depend on the address of one node.
#[derive(Debug, Default, PartialEq, Eq)]
struct Dependants {
    /// Members that have stored the address of no other node.
    known: Vec<String>,
    /// Members that do not report to the hub, and may not know any node that was added later.
    silent: Vec<String>,
    /// Unused join tokens whose commands may list no other node.
    tokens: Vec<String>,
}

/// Removes a node from the hub after waiting for the connected agents to learn of another node. Warns about the members
/// and tokens that may know no other node.
pub(crate) async fn remove(admin: &Admin, id: u64, membership: &Membership) -> Result<()> {
    let mut remaining = membership.nodes.clone();
    remaining.remove(&id);

    let deadline = Instant::now() + LEARNING_TIMEOUT;
    let dependants = loop {
        // Errors are ignored, because only a warning depends on the report.
        let report = admin.hub.list_certificates(ListCertificatesRequest::default()).await.unwrap_or_default();
        let dependants = dependants(id, &remaining, report);
        if dependants.known.is_empty() || remaining.is_empty() || Instant::now() >= deadline {
            break dependants;
        }
        sleep(POLL_INTERVAL).await;
    };

    admin.remove(id, membership).await?;
    if !api_addresses(&remaining).contains(&for_clients(membership.get(id)?).api) {
        warn(id, &remaining, &dependants);
    }
    Ok(())
}

fn dependants(id: u64, remaining: &Nodes, report: ListCertificatesResponse) -> Dependants {
    let others = api_addresses(remaining);
    // Any member that knows this node also knows the older nodes, so silent members and tokens depend only on the
    // oldest node.
    let is_oldest = remaining.keys().all(|other| *other > id);
    let names = |is_wanted: &dyn Fn(&AgentCertificate) -> bool| {
        report.clusters.iter().filter(|it| is_wanted(it)).map(|it| it.cluster.clone()).collect()
    };

    Dependants {
        known: names(&|it| {
            !it.stored_addresses.is_empty() && !it.stored_addresses.iter().any(|it| others.contains(it))
        }),
        silent: names(&|it| is_oldest && it.stored_roots.is_empty()),
        tokens: report.unused_tokens.iter().filter(|_| is_oldest).cloned().collect(),
    }
}

fn warn(id: u64, remaining: &Nodes, Dependants { known, silent, tokens }: &Dependants) {
    if !known.is_empty() {
        note(&format!("warning: these members know only the address of node {id}: {}", known.join(", ")));
    }
    if !silent.is_empty() {
        let names = silent.join(", ");
        note(&format!("warning: these members are not connected, and may know only the address of node {id}: {names}"));
    }
    if !known.is_empty() || !silent.is_empty() {
        note(&format!(
            "hint: if one does not reconnect, run `hubctl install --context CONTEXT --hub-address {addresses}`, or on a \
             machine `hubctl machine join NAME --hub-address {addresses}`",
            addresses = api_addresses(remaining).join(",")
        ));
    }

    if !tokens.is_empty() {
        note(&format!(
            "warning: the join commands of these tokens may name only node {id}: {}\nhint: use them with --hub {}",
            tokens.join(", "),
            hub_client::distinct(remaining.values().map(|node| &for_clients(node).join)).join(",")
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hub_nodes::membership::voters;

    #[test]
    fn members_that_may_lack_another_address_are_named() {
        let agent = |cluster: &str, is_connected: bool, addresses: &[&str]| AgentCertificate {
            cluster: cluster.to_owned(),
            stored_roots: Vec::from_iter(is_connected.then(|| "root".to_owned())),
            stored_addresses: addresses.iter().map(|it| (*it).to_owned()).collect(),
            ..AgentCertificate::default()
        };
        let clusters = vec![
            agent("current", true, &["a:1", "b:1"]),
            agent("behind", true, &["a:1"]),
            agent("older-release", true, &[]),
            agent("offline", false, &[]),
        ];
        let report = ListCertificatesResponse { clusters, unused_tokens: vec!["t".to_owned()], nodes: Vec::new() };
        let remaining = voters(vec!["2=b:1,b:2".parse().unwrap()]);
        let one = |name: &str| vec![name.to_owned()];

        let of_oldest = Dependants { known: one("behind"), silent: one("offline"), tokens: one("t") };
        assert_eq!(dependants(1, &remaining, report.clone()), of_oldest);
        assert_eq!(dependants(3, &remaining, report), Dependants { known: one("behind"), ..Dependants::default() });
    }
}
