//! The steps that make, start and retire a node, wherever it runs. [`super::places`] chooses the platform.
//!
//! **Invariant:** every step may be repeated, so a command that was interrupted can begin again.

use anyhow::Result;
use hint::Hint;

use super::kubernetes::Kubernetes;
#[cfg(fleets)]
use super::local_fleet::LocalFleet;
use super::machines::Machines;
use super::membership::{Membership, Node, Nodes};
use crate::cli::NodeAddress;
use crate::consent::Proposal;
use crate::kubernetes::home::{Home, HubInstallation};
use crate::output::note;

pub(crate) enum Platform {
    Machines(Machines),
    #[cfg(fleets)]
    Fleet(Box<LocalFleet>),
    Kubernetes(Box<Kubernetes>),
}

impl Platform {
    /// The files on the operator's machine.
    pub(crate) fn files(&self) -> &Machines {
        match self {
            Self::Machines(files) => files,
            #[cfg(fleets)]
            Self::Fleet(local) => &local.files,
            Self::Kubernetes(kubernetes) => &kubernetes.files,
        }
    }

    /// A change to the nodes here. `loss` is what it destroys, which it does by itself only on Kubernetes.
    pub(crate) fn proposal(&self, change: String, loss: Option<String>) -> Proposal {
        let (place, risks) = match self {
            Self::Kubernetes(cluster) => {
                (cluster.installation().context.clone(), loss.into_iter().chain(cluster.risks.clone()).collect())
            }
            _ => ("the hub".to_owned(), Vec::new()),
        };
        Proposal { changes: vec![format!("{change} in {place}")], place, risks, always_asks: false }
    }

    /// Rejects addresses that are not the operator's to choose.
    pub(crate) fn check_address(&self, wanted: &NodeAddress) -> Result<()> {
        match self {
            Self::Machines(_) => Ok(()),
            _ if wanted.address.is_some() => Err(only_for_machines("--address")),
            #[cfg(fleets)]
            Self::Fleet(_) if wanted.advertise.is_some() => Err(only_for_machines("--advertise")),
            _ => Ok(()),
        }
    }

    /// Chooses where an additional voter runs.
    pub(crate) async fn place(&self, membership: &Membership, wanted: NodeAddress) -> Result<Node> {
        self.check_address(&wanted)?;
        match (self, wanted.address) {
            #[cfg(fleets)]
            (Self::Fleet(local), _) => local.place(membership),
            (Self::Kubernetes(kubernetes), _) => kubernetes.place(membership, wanted.advertise).await,
            (Self::Machines(machines), Some(addresses)) => Ok(machines.place(addresses, wanted.advertise)),
            (Self::Machines(_), None) => Err(Hint::error(
                "--address is missing",
                "pass the address at which the other nodes will reach the new node",
            )),
        }
    }

    /// Returns an ID that no node has ever had. The local records are consulted too, because a restored hub has
    /// forgotten the nodes that other clusters still have.
    pub(crate) fn next_id(&self, membership: &Membership, node: &Node) -> u64 {
        let clusters = Home::at(self.files().home.clone()).installations().unwrap_or_default();
        let others =
            clusters.iter().filter(|cluster| cluster.location != node.location || !cluster.has_members(membership));
        let highest_id = others.flat_map(HubInstallation::node_ids).fold(membership.highest_id, u64::max);

        match self {
            Self::Kubernetes(_) => highest_id + 1,
            _ => self.files().next_id(&Membership { highest_id, ..membership.clone() }, node),
        }
    }

    /// Makes the files of a node that is no member yet, at an address where no member is.
    pub(crate) async fn prepare(&mut self, id: u64, node: &Node, membership: &Membership) -> Result<()> {
        membership.check_free(node)?;
        self.files().check_root()?;
        match self {
            Self::Machines(machines) => machines.issue(id, &membership.with(id, node)),
            #[cfg(fleets)]
            Self::Fleet(local) => local.prepare(id, node).await,
            Self::Kubernetes(kubernetes) => kubernetes.prepare(id, node, membership).await,
        }
    }

    /// Starts a prepared node, or tells the operator how to start it.
    pub(crate) async fn start(&self, id: u64) -> Result<()> {
        match self {
            Self::Machines(machines) if machines.directory(id).exists() && !machines.has_data(id) => {
                machines.explain_start(id)
            }
            Self::Machines(_) => Ok(()),
            #[cfg(fleets)]
            Self::Fleet(local) => fleet::hub_nodes::start(&local.fleet, id).await,
            Self::Kubernetes(kubernetes) => kubernetes.scale().await,
        }
    }

    /// Stops a removed node, or tells the operator to stop it.
    pub(crate) async fn retire(&mut self, id: u64, remaining: &Membership) -> Result<()> {
        match self {
            Self::Machines(_) => {
                note(&format!("stop node {id} and delete its directory, which contains a private key of the hub"));
                Ok(())
            }
            #[cfg(fleets)]
            Self::Fleet(local) => fleet::hub_nodes::remove(&mut local.fleet, id).await,
            Self::Kubernetes(kubernetes) => kubernetes.retire(remaining).await,
        }
    }

    /// Makes nodes that begin from a restore file.
    pub(crate) async fn restore(&mut self, nodes: &Nodes, file: &[u8]) -> Result<()> {
        match self {
            Self::Machines(machines) => machines.restore(nodes, file),
            #[cfg(fleets)]
            Self::Fleet(local) => local.restore(nodes, file).await,
            Self::Kubernetes(kubernetes) => kubernetes.restore(nodes, file).await,
        }
    }
}

/// The error for options that fleets and Kubernetes have no use for.
pub(crate) fn only_for_machines(options: &str) -> anyhow::Error {
    let message = format!("{options}: supported only for a hub whose nodes are started manually");
    Hint::error(message, "omit the option; in a fleet and on Kubernetes, hubctl places the nodes")
}
