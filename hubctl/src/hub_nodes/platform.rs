//! Where the nodes of a hub run. The files beside the operator's credential tell.
//!
//! **Invariant:** every step may be repeated, so a command that was interrupted can begin again.

use std::time::Duration;

use anyhow::{Context as _, Result};
use fleet::layout::Layout;
use fleet::{Fleet, hub_nodes};
use hint::Hint;

use super::kubernetes::Kubernetes;
use super::local_fleet::LocalFleet;
use super::machines::Machines;
use super::membership::{Membership, Node, Nodes};
use crate::cli::{NodeAddress, NodeDirectories};
use crate::context::Context;
use crate::kubernetes::home::Home;
use crate::output::note;

pub(crate) enum Platform {
    Machines(Machines),
    Fleet(Box<LocalFleet>),
    Kubernetes(Box<Kubernetes>),
}

impl Platform {
    /// The platform of a running hub.
    pub(crate) async fn running(context: &Context, directories: NodeDirectories, timeout: Duration) -> Result<Self> {
        let platform = Self::find(context, directories, timeout).await?;
        if let Self::Kubernetes(kubernetes) = &platform {
            kubernetes.check_installed().await?;
        }
        Ok(platform)
    }

    /// The platform of a hub that may not be running.
    pub(crate) async fn find(context: &Context, directories: NodeDirectories, timeout: Duration) -> Result<Self> {
        let credential = std::path::absolute(context.operator_file()?)?;
        let home = Home::at(credential.parent().context("the credential's path has no parent directory")?.to_owned())
            .original()?;
        let files = Machines::at(home.path(), context.operator()?.mesh_id);
        let NodeDirectories { dir, data_dir } = directories;
        let installation = home.installation()?;
        if installation.is_none() && !Layout::new(home.path()).state().exists() {
            let parent = dir.unwrap_or_else(|| files.home.clone());
            return Ok(Self::Machines(Machines { parent, data_dir, ..files }));
        }
        if dir.is_some() || data_dir.is_some() {
            return Err(only_for_machines("--dir and --data-dir"));
        }
        Ok(match installation {
            Some(installation) => Self::Kubernetes(Box::new(Kubernetes::open(files, installation, timeout).await?)),
            None => Self::Fleet(Box::new(LocalFleet { fleet: Fleet::open(home.path())?, files })),
        })
    }

    /// The files on the operator's machine.
    pub(crate) fn files(&self) -> &Machines {
        match self {
            Self::Machines(files) => files,
            Self::Fleet(local) => &local.files,
            Self::Kubernetes(kubernetes) => &kubernetes.files,
        }
    }

    /// Rejects addresses that are not the operator's to choose.
    pub(crate) fn check_address(&self, wanted: &NodeAddress) -> Result<()> {
        match self {
            Self::Fleet(_) | Self::Kubernetes(_) if wanted.address.is_some() => Err(only_for_machines("--address")),
            Self::Fleet(_) if wanted.advertise.is_some() => Err(only_for_machines("--advertise")),
            _ => Ok(()),
        }
    }

    /// Chooses where an additional voter runs.
    pub(crate) async fn place(&self, membership: &Membership, wanted: NodeAddress) -> Result<Node> {
        self.check_address(&wanted)?;
        match (self, wanted.address) {
            (Self::Fleet(local), _) => local.place(membership),
            (Self::Kubernetes(kubernetes), _) => kubernetes.place(membership, wanted.advertise).await,
            (Self::Machines(_), Some(addresses)) => Ok(Node { voter: true, addresses, advertised: wanted.advertise }),
            (Self::Machines(_), None) => Err(Hint::error(
                "--address is missing",
                "pass the address at which the other nodes will reach the new node",
            )),
        }
    }

    /// An id that no node ever had.
    pub(crate) fn next_id(&self, membership: &Membership, node: &Node) -> u64 {
        match self {
            Self::Machines(_) | Self::Fleet(_) => self.files().next_id(membership, node),
            Self::Kubernetes(_) => membership.highest_id + 1,
        }
    }

    /// Makes the files of a node that is no member yet, at an address where no member is.
    pub(crate) async fn prepare(&mut self, id: u64, node: &Node, membership: &Membership) -> Result<()> {
        membership.check_free(&node.addresses)?;
        self.files().check_root()?;
        match self {
            Self::Machines(machines) => machines.issue(id, &membership.with(id, node)),
            Self::Fleet(local) => local.prepare(id, node).await,
            Self::Kubernetes(kubernetes) => kubernetes.prepare(id, node).await,
        }
    }

    /// Starts a prepared node, or tells the operator how to start it.
    pub(crate) async fn start(&self, id: u64) -> Result<()> {
        match self {
            Self::Machines(machines) if machines.directory(id).exists() && !machines.has_data(id) => {
                machines.explain_start(id)
            }
            Self::Machines(_) => Ok(()),
            Self::Fleet(local) => hub_nodes::start(&local.fleet, id).await,
            Self::Kubernetes(kubernetes) => kubernetes.scale().await,
        }
    }

    /// Stops a removed node, or tells the operator to stop it.
    pub(crate) async fn retire(&mut self, id: u64) -> Result<()> {
        match self {
            Self::Machines(_) => {
                note(&format!("stop node {id} and delete its directory, which contains a private key of the hub"));
                Ok(())
            }
            Self::Fleet(local) => hub_nodes::remove(&mut local.fleet, id).await,
            Self::Kubernetes(kubernetes) => kubernetes.retire(id).await,
        }
    }

    /// Makes nodes that begin from a restore file.
    pub(crate) async fn restore(&mut self, nodes: &Nodes, file: &[u8]) -> Result<()> {
        match self {
            Self::Machines(machines) => machines.restore(nodes, file),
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
