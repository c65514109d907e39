//! Processes of hub nodes come and go while a fleet runs. Membership and certificates are the caller's business. Every
//! function may be called again after an interruption.

use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use rustix::process::Signal;

use crate::handle::Fleet;
use crate::network_mode::NetworkMode;
use crate::plan::HubNode;
use crate::{config, netns_setup, network};

const NAMESPACE_TIMEOUT: Duration = Duration::from_secs(60);

/// The name of a node's process, and of its namespace.
pub fn name(id: u64) -> String {
    format!("hub-{id}")
}

/// The first address for a hub node that is not taken.
pub fn free_address(fleet: &Fleet, is_taken: impl Fn(Ipv4Addr) -> bool) -> Result<Ipv4Addr> {
    fleet.plan().hub_addresses().find(|ip| !is_taken(*ip)).ok_or_else(|| {
        Hint::error("the fleet has no address for another hub node", "remove one with `hubctl hub remove`")
    })
}

/// Puts a node into the plan, in the place of one with its id or address.
pub async fn add(fleet: &mut Fleet, node: HubNode) -> Result<()> {
    for other in fleet.plan().hub.clone() {
        if other.id == node.id || other.ip == node.ip {
            remove(fleet, other.id).await?;
        }
    }
    fleet.state.plan.hub.push(node);
    fleet.state.plan.hub.sort_by_key(|node| node.id);
    save(fleet)
}

/// Starts a node unless it runs. It does not wait: a node is ready only as a member of a hub with a leader.
pub async fn start(fleet: &Fleet, id: u64) -> Result<()> {
    let name = name(id);
    let pause = network::pause_process(&name);
    if fleet.plan().ground == NetworkMode::Netns && !runs(fleet, &pause) {
        netns_setup::write(fleet, &fleet.namespace(&name)?)?;
        fleet.start(&pause, NAMESPACE_TIMEOUT).await?;
    }
    if !runs(fleet, &name) {
        fleet.spawn(&fleet.process(&name)?)?;
    }
    Ok(())
}

/// Ends a node and takes it out of the plan. Its directory and log stay.
pub async fn remove(fleet: &mut Fleet, id: u64) -> Result<()> {
    for process in [name(id), network::pause_process(&name(id))] {
        if runs(fleet, &process) {
            fleet.signal(&process, Signal::KILL).await?;
        }
    }
    fleet.state.plan.hub.retain(|node| node.id != id);
    save(fleet)
}

/// Whether a process of the fleet is alive.
pub fn runs(fleet: &Fleet, process: &str) -> bool {
    fleet.record(process).is_some_and(|record| record.is_alive())
}

/// All nodes get the new list of members: one that loses its data asks them whether it took part before.
fn save(fleet: &Fleet) -> Result<()> {
    config::write_hub(&fleet.layout, fleet.plan())?;
    Ok(identity::versioned::write(&fleet.layout.state(), &fleet.state)?)
}
