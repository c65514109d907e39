//! The order in which a new member is installed. What can fail without the hub comes before the agent redeems its token.

use std::time::Duration;

use anyhow::Result;
use kube::Client;
use tokio::time::Instant;

use crate::kubernetes::cluster_dns::{self, Forwarders};
use crate::kubernetes::manifests::Member;
use crate::kubernetes::member_plan::until_proxies_are_ready;
use crate::kubernetes::object::Object;
use crate::kubernetes::rollback::Rollback;
use crate::kubernetes::{admission_probe, apply, changes, crds, gateway_address, wait};
use crate::output::note;

/// How long a join waits for the cluster's DNS. A mounted ConfigMap takes up to a minute, and a reload half of one.
const DNS_TIMEOUT: Duration = Duration::from_secs(120);

/// The objects of a member.
pub(super) struct Steps<'a> {
    pub(super) member: &'a Member,
    pub(super) dns: &'a Forwarders,
    pub(super) crds: Vec<Object>,
    /// The Secrets of a backup, which the agent must find when it starts.
    pub(super) restored: Vec<Object>,
    pub(super) control_plane: Vec<Object>,
    pub(super) proxies: Vec<Object>,
}

impl Steps<'_> {
    pub(super) fn objects(&self) -> impl Iterator<Item = &Object> {
        self.crds.iter().chain(&self.control_plane).chain(&self.proxies)
    }

    /// Runs the installation steps, and removes what they have installed if one of them fails.
    pub(super) async fn run_or_undo(&self, client: &Client, deadline: Instant) -> Result<()> {
        let rollback = Rollback::prepare(client, self.objects(), &self.restored).await?;
        let Err(error) = Box::pin(self.run(client, deadline)).await else { return Ok(()) };

        note("the join failed; removing what it installed (--keep-on-failure keeps it)");
        let outcome = Box::pin(rollback.run(client)).await;
        note(&outcome.unwrap_or_else(|why| format!("warning: {why:#}\nhint: `hubctl uninstall` removes the rest")));
        Err(error)
    }

    pub(super) async fn run(&self, client: &Client, deadline: Instant) -> Result<()> {
        apply::apply(client, &self.crds).await?;
        crds::until_served(client, &self.crds).await?;
        self.try_out(client, deadline).await?;

        apply::apply(client, &self.restored).await?;
        apply::apply(client, &self.control_plane).await?;
        // The cluster's DNS takes its time to load the entry, so the other steps run meanwhile.
        let pointed = point_dns(client, self.member, self.dns).await;

        wait::until_ready(client, &["agent"], deadline).await?;
        apply::apply(client, &self.proxies).await?;
        until_proxies_are_ready(client, self.member, deadline).await?;

        until_dns_is_loaded(client, self.dns, pointed, deadline).await;
        Ok(())
    }

    /// Applies what starts nothing, has the API server judge the rest, and waits for the load balancers.
    async fn try_out(&self, client: &Client, deadline: Instant) -> Result<()> {
        let is_passive = |object: &&Object| ["Namespace", "ServiceAccount"].contains(&object.resource.kind.as_str());
        apply::apply(client, &self.objects().filter(is_passive).cloned().collect::<Vec<_>>()).await?;
        // The API server looks up the role of a binding, which a dry run has not stored.
        let is_independent = |object: &&Object| !object.resource.kind.ends_with("RoleBinding");
        for object in self.control_plane.iter().chain(&self.proxies).filter(is_independent) {
            changes::of_applying(client, std::slice::from_ref(object)).await?;
            admission_probe::check_pods_of(client, object).await?;
        }
        apply::apply(client, &self.member.gateway_services()?).await?;
        // With that policy some load balancers get their address only once the pod runs.
        if self.member.settings.gateway_service.external_traffic_policy.as_deref() != Some("Local") {
            gateway_address::until_assigned(client, self.member.gateways.exposed(), deadline).await?;
        }
        Ok(())
    }
}

/// Lets the cluster's DNS forward to the shim, unless the operator has chosen otherwise. A failure only causes a warning.
pub(super) async fn forward_dns(client: &Client, member: &Member, dns: &Forwarders, deadline: Instant) {
    until_dns_is_loaded(client, dns, point_dns(client, member, dns).await, deadline).await;
}

/// Returns whether the cluster's DNS is meant to forward.
async fn point_dns(client: &Client, member: &Member, dns: &Forwarders) -> Result<bool> {
    let forwards = !member.no_dns && !dns.is_empty();
    if forwards {
        dns.point_at_shim(client, &crate::installation::host_names(client).await?).await?;
    }
    Ok(forwards)
}

async fn until_dns_is_loaded(client: &Client, dns: &Forwarders, pointed: Result<bool>, deadline: Instant) {
    let loaded = match pointed {
        Ok(true) => dns.until_loaded(client, &[], deadline.min(Instant::now() + DNS_TIMEOUT)).await,
        outcome => outcome.map(drop),
    };
    if let Err(error) = loaded {
        cluster_dns::warn_not_forwarded(&error);
    }
}
