//! Checks that a cluster that has just joined can exchange calls with the other members.

mod judge;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin_api::agent::{GetImports, GetMesh, GetRevocations, Imports};
use anyhow::Result;
use futures_util::future::join_all;
use hint::Hint;
use hub_client::SignedBundle;
use kube::Client;
use mesh::CollectTree as _;
use tokio::time::{Instant, sleep, timeout};

use crate::installation::NamedContext;
use crate::kubernetes::client::connect_without_login;
use crate::kubernetes::{accepted, agent_secrets, pod_admin};
use crate::output::note;
pub(super) use judge::Arrival;
use judge::{Gap, Observed, Peer, Verdict};

/// How long a new agent may take to hear from the hub.
const HUB_TIMEOUT: Duration = Duration::from_secs(30);
/// How long an agent that has just started may take to apply the hub's state and the accepted fingerprints.
const APPLY_TIMEOUT: Duration = Duration::from_secs(10);
/// How long another cluster may take to answer. That cluster may have been lost too.
const PEER_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A cluster whose installation is complete.
pub(super) struct Joined<'a> {
    pub(super) client: &'a Client,
    pub(super) cluster: &'a str,
    pub(super) context: &'a str,
    pub(super) arrival: Arrival,
    /// The trust bundles of all members, if the operator can read them.
    pub(super) bundles: Option<BTreeMap<String, SignedBundle>>,
    /// The contexts of the mesh's clusters that were joined from this machine.
    pub(super) peers: Vec<NamedContext>,
}

impl Joined<'_> {
    /// Warns about members that an operator has yet to accept, and fails if a restored cluster can no longer exchange
    /// calls with a member.
    pub(super) async fn check(&self) -> Result<()> {
        let start = Instant::now();
        let Verdict { lost, pending } = loop {
            let Some(imports) = self.imports().await? else { return Ok(()) };
            let verdict = self.observe(imports).await?.verdict(self.arrival);
            if verdict.lost.is_empty() || start.elapsed() >= APPLY_TIMEOUT {
                break verdict;
            }
            sleep(POLL_INTERVAL).await;
        };

        for Gap { what, remedy, .. } in pending {
            note(&format!("warning: {what}\nhint: {remedy}"));
        }
        if lost.is_empty() {
            return Ok(());
        }

        let listed = lost.iter().map(|Gap { what, remedy, .. }| format!("\n  {what}\n    hint: {remedy}"));
        Err(Hint::error(
            format!(
                "{} is installed, but cannot exchange calls with other members:{}",
                self.cluster,
                String::from_iter(listed)
            ),
            "run those commands, and then `hubctl check`; if this is intended, pass --allow-unaccepted",
        ))
    }

    /// Returns what the agents have imported from the hub, or `None` if that cannot be determined.
    async fn imports(&self) -> Result<Option<Imports>> {
        let is_new = self.arrival != Arrival::Repeated;
        let deadline = Instant::now() + if is_new { HUB_TIMEOUT } else { APPLY_TIMEOUT };

        loop {
            let answers = pod_admin::ask_agents(self.client, &GetImports).await;
            match answers.into_iter().max_by_key(|it| it.hub_revision) {
                Some(imports) if imports.hub_revision > 0 => return Ok(Some(imports)),
                Some(_) if Instant::now() < deadline => sleep(POLL_INTERVAL).await,
                Some(_) if is_new => {
                    return Err(Hint::error(
                        format!("{} is installed, but its agents receive nothing from the hub", self.cluster),
                        "let the cluster reach the hub's API as well as its join port, and run `hubctl check`",
                    ));
                }
                _ => {
                    note(
                        "warning: cannot tell whether the cluster accepts the other members\nhint: run `hubctl check`",
                    );
                    return Ok(None);
                }
            }
        }
    }

    async fn observe(&self, imports: Imports) -> Result<Observed<'_>> {
        let fingerprints = accepted::in_effect(self.client).await?;

        let members =
            self.bundles.as_ref().map(|all| all.iter().map(|(name, it)| (name.clone(), it.endorsers())).collect_tree());
        let peers = self.peers().await;
        let revoked = revoked(self.client).await;
        Ok(Observed { cluster: self.cluster, context: self.context, imports, fingerprints, revoked, peers, members })
    }

    /// The other members that were joined from this machine, and that answer.
    async fn peers(&self) -> Vec<Peer> {
        let Some(own) = pod_admin::ask_agents(self.client, &GetMesh).await.into_iter().flatten().next() else {
            return Vec::new();
        };
        let Ok(own_mesh) = agent_secrets::mesh(self.client).await else { return Vec::new() };

        let ask = async |NamedContext { context, .. }| {
            let client = connect_without_login(&context).await.ok()?;
            agent_secrets::mesh(&client).await.ok().filter(|mesh| mesh.is_same(&own_mesh))?;

            let mesh = pod_admin::ask_agents(&client, &GetMesh).await.into_iter().flatten().next();
            let cluster = mesh.filter(|it| it.mesh_id == own.mesh_id && it.cluster != own.cluster)?.cluster;
            let imports =
                pod_admin::ask_agents(&client, &GetImports).await.into_iter().max_by_key(|it| it.hub_revision)?;
            Some(Peer { cluster, context, imports, revoked: revoked(&client).await })
        };

        let others = self.peers.iter().filter(|it| it.cluster.as_deref() != Some(self.cluster)).cloned();
        join_all(others.map(|it| timeout(PEER_TIMEOUT, ask(it)))).await.into_iter().flatten().flatten().collect()
    }
}

/// The clusters and identities on a cluster's own revocation list.
async fn revoked(client: &Client) -> BTreeSet<String> {
    let answers = pod_admin::ask_agents(client, &GetRevocations).await;
    answers.into_iter().filter_map(|answer| answer.served).flat_map(|served| served.subjects).collect_tree()
}
