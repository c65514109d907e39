//! The nodes of a hub, and what an operator does with them.

use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use api::hub as pb;
use hub_client::{HubClient, OperatorCredential};
use mesh::model::MeshId;
use tokio::task::JoinSet;

use crate::nemesis::network::{self, Host, api_address, join_address};
use crate::nemesis::node::{self, MESH, Node};
use crate::nemesis::sandbox::run;

/// What takes longer on a healthy network is stuck, however slow the machine.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) struct Hub {
    pub(crate) directory: PathBuf,
    /// By host.
    pub(crate) nodes: Vec<Node>,
    pub(crate) operator: HubClient,
}

impl Hub {
    pub(crate) fn start(directory: &Path, size: usize) -> Self {
        network::create(size);
        let ids: Vec<u64> = (1..).take(size).collect();
        let member = |host: Host| format!("--member={}={},{}", ids[host], api_address(host), join_address(host));
        let mut init = Command::new(node::program());
        run(init.args(["init", "--mesh-id", MESH, "--dir"]).arg(directory).args((0..size).map(member)));
        let nodes = (0..size).map(|host| Node::create(directory, host, &ids)).collect();
        let operator = OperatorCredential::load(&directory.join("operator.json")).unwrap().client().unwrap();
        Self { directory: directory.to_owned(), nodes, operator }
    }

    /// Of the nodes that answer in this time.
    pub(crate) async fn statuses(&self, within: Duration) -> Vec<pb::StatusResponse> {
        let ask = |host| {
            let operator = self.operator.clone();
            async move { tokio::time::timeout(within, operator.status_of(&api_address(host))).await.ok()?.ok() }
        };
        JoinSet::from_iter((0..self.nodes.len()).map(ask)).join_all().await.into_iter().flatten().collect()
    }

    pub(crate) async fn leader(&self) -> Option<Host> {
        let newest = self.statuses(POLL_INTERVAL).await.into_iter().max_by_key(|status| status.term)?;
        self.nodes.iter().position(|node| node.id == newest.leader_id)
    }

    /// Puts an empty node with a new id in the place of one that has ended.
    pub(crate) async fn replace(&mut self, host: Host) {
        let mut ids: Vec<u64> = self.nodes.iter().map(|node| node.id).collect();
        let (old, id) = (ids[host], ids.iter().max().unwrap() + 1);
        eventually("removing a node", async || self.operator.remove_member(old).await).await;
        self.nodes[host].disk.discard();
        ids[host] = id;
        hub_client::issue_node(&self.directory, &MeshId::new(MESH).unwrap(), id).unwrap();
        self.nodes[host] = Node::create(&self.directory, host, &ids);
        self.nodes.iter().for_each(|node| node.configure(&ids));
        let request = pb::AddMemberRequest {
            id,
            api_address: api_address(host),
            join_address: join_address(host),
            ..Default::default()
        };
        eventually("adding a node", async || self.operator.add_member(request.clone()).await).await;
    }
}

pub(crate) async fn eventually<T, E: Debug>(what: &str, mut attempt: impl AsyncFnMut() -> Result<T, E>) -> T {
    let end = Instant::now() + TIMEOUT;
    loop {
        match attempt().await {
            Ok(value) => return value,
            Err(error) => assert!(Instant::now() < end, "{what}: {error:?}"),
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
