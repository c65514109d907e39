//! The order in which a member is installed. What can fail without the hub comes before the agent redeems its token.

use std::time::Duration;

use anyhow::Result;
use kube::Client;
use tokio::time::Instant;

use crate::kubernetes::cluster_dns::{self, Forwarders};
use crate::kubernetes::manifests::Member;
use crate::kubernetes::object::Object;
use crate::kubernetes::rollback::Rollback;
use crate::kubernetes::{admission_probe, apply, changes, crds, deployed_gateways, gateway_address, wait};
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
    /// Whether the cluster has no agent yet.
    pub(super) is_new: bool,
}

impl Steps<'_> {
    fn objects(&self) -> impl Iterator<Item = &Object> {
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
        if self.is_new {
            self.try_out(client, deadline).await?;
        }

        apply::apply(client, &self.restored).await?;
        apply::apply(client, &self.control_plane).await?;
        let forwards = !self.member.no_dns && !self.dns.is_empty();
        // The cluster's DNS takes its time to load it, so the other steps run meanwhile.
        let point = async || self.dns.point_at_shim(client, &crate::installation::host_names(client).await?).await;
        let pointed = if forwards { point().await } else { Ok(()) };

        wait::until_ready(client, &["agent"], deadline).await?;
        changes::execute(client, &deployed_gateways::surplus_roles(client, &self.member.settings).await?).await?;

        let deadline = deadline + wait::until_safe_to_update(client, "gateway").await?;
        apply::apply(client, &self.proxies).await?;
        until_proxies_are_ready(client, self.member, deadline).await?;

        let loaded = match pointed {
            Ok(()) if forwards => self.dns.until_loaded(client, &[], deadline.min(Instant::now() + DNS_TIMEOUT)).await,
            outcome => outcome,
        };
        if let Err(error) = loaded {
            cluster_dns::warn_not_forwarded(&error);
        }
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

/// Waits for everything but the agent, and for the gateways' addresses.
pub(in crate::commands) async fn until_proxies_are_ready(
    client: &Client,
    member: &Member,
    deadline: Instant,
) -> Result<()> {
    let optional = member.optional_components();
    let components: Vec<&str> = ["gateway", "dns"].into_iter().chain(optional.iter().map(String::as_str)).collect();
    let deadline = wait::until_ready(client, &components, deadline).await?;
    gateway_address::remove_surplus(client, &member.gateway_services()?, member.gateways.replicas).await?;
    gateway_address::until_assigned(client, member.gateways.exposed(), deadline).await
}
