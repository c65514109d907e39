//! The controller of the Gateway API: it writes the status that the compiler found, and deploys Gateways.
//!
//! Invariants:
//! * Nothing is written about an object of another controller, or about a generation that was not compiled.
//! * Every update names the resource version that it is based on, so the entries of other controllers are never lost.
//! * An object that a Gateway does not own is never changed, and no pod starts with a service account that it does not own.
//! * A mistake in a Gateway or its parameters deletes nothing.
//!
//! [`deploy`] and [`status`] are pure and return writes; [`controller`] executes them.

mod certificates;
mod controller;
mod deploy;
mod infrastructure;
mod inputs;
mod ledger;
mod metadata;
mod mirror;
mod parameters;
mod programmed;
mod requests;
mod scaling;
mod status;
mod supported_version;
mod write;

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::FutureExt as _;
use kube::Client;
use tokio::sync::watch;

use super::status::InForce;
use super::watch::Objects;
use crate::leadership::while_leading;
use controller::Controller;
use mirror::Mirror;
use requests::Requests;

/// The inputs of the controller.
pub(crate) struct GatewaySources {
    /// The newest configuration; `None` before the first snapshot.
    pub(crate) in_force: watch::Receiver<Option<Arc<InForce>>>,
    /// Tells which kinds the cluster has.
    pub(crate) objects: watch::Receiver<Arc<Objects>>,
    /// Whether this agent is the one that writes.
    pub(crate) may_write: watch::Receiver<bool>,
    /// What the pods of Gateways are made of; `None` if the agent may not deploy them.
    pub(crate) pods: Option<injection::Options>,
    /// The only namespaces in which it may; empty for all.
    pub(crate) namespaces: BTreeSet<String>,
}

/// Runs the controller whenever this agent leads, until the source ends.
pub(crate) async fn run(client: Client, sources: GatewaySources) {
    while_leading(sources.may_write.clone(), || lead(&client, &sources).boxed()).await;
}

/// Starts again whenever a CRD is installed, upgraded or removed.
async fn lead(client: &Client, sources: &GatewaySources) {
    let mut objects = sources.objects.clone();
    loop {
        let versions = objects.borrow_and_update().gateway_api.clone();
        let releases = objects.borrow().gateway_api_releases.clone();
        let has_other_crds = |now: &Arc<Objects>| now.gateway_api != versions || now.gateway_api_releases != releases;
        let mirror = Mirror::new(sources.namespaces.clone(), releases.clone());
        let pods = sources.pods.clone().filter(|_| !versions.is_empty());
        let controller = Controller::new(Requests { client: client.clone(), versions: versions.clone() }, pods, mirror);
        tokio::select! {
            () = controller.run(sources.in_force.clone()) => return,
            is_open = objects.wait_for(has_other_crds).map(|found| found.is_ok()) => {
                if !is_open {
                    return;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests;
