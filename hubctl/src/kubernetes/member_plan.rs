//! What differs between a member cluster and its values, in the order in which it is changed.

use std::collections::BTreeSet;

use anyhow::Result;
use injection::Revision;
use kube::Client;
use mesh::CollectTree as _;
use tokio::time::Instant;

use super::changes::{self, Action, Change};
use super::manifests::{CNI_NAMESPACE, JoinSecret, Member, secret_reader};
use super::object::Object;
use super::platform::Platform;
use super::settings::OWN_NAMESPACES;
use super::values::{ClusterValues, without_nulls};
use super::{apply, crds, deployed_gateways, gateway_address, member_record, risks, wait};

/// The changes to one member.
#[derive(Default)]
pub(crate) struct MemberPlan {
    crds: Vec<Change>,
    /// Applied first, because agents inject pods that wait for the CNI plugin.
    cni: Vec<Change>,
    control_plane: Vec<Change>,
    /// The revision that the agents belong to.
    revision: Option<Revision>,
    /// Applied last, because proxies need a ready agent.
    proxies: Vec<Change>,
    /// The Services of gateways that go. Each is deleted after its pod.
    surplus_services: Vec<Change>,
}

impl MemberPlan {
    /// Plans the changes to an installed member. `first` are objects that its agents must find.
    pub(crate) async fn of(
        client: &Client,
        member: &Member,
        join: Option<&JoinSecret>,
        first: Vec<Object>,
    ) -> Result<Self> {
        let mut plan = Self::of_profile(client, member).await?;
        plan.crds = changes::of_applying(client, &crds::own(client).await?).await?;

        let namespaces = missing_namespaces(client, member).await?;
        let control_plane = apply::only_served(client, member.control_plane(join)?).await?;
        plan.control_plane = changes::of_applying(client, &[namespaces, first, control_plane].concat()).await?;

        let of_profile = std::mem::take(&mut plan.proxies);
        plan.proxies = changes::of_applying(client, &member.proxies()?).await?;
        plan.proxies.extend(of_profile);
        plan.proxies.extend(deployed_gateways::surplus_roles(client, &member.settings).await?);
        plan.proxies.extend(surplus_grants(client, member).await?);

        plan.surplus_services = gateway_address::surplus(client, &member.gateway_services()?).await?;
        Ok(plan)
    }

    /// Plans only what the profile adds or removes.
    pub(crate) async fn of_profile(client: &Client, member: &Member) -> Result<Self> {
        let objects = member.profile_objects()?;
        let is_of_cni =
            |it: &Change| it.object.name == CNI_NAMESPACE || it.object.namespace.as_deref() == Some(CNI_NAMESPACE);

        let (cni, mut proxies): (_, Vec<_>) =
            changes::of_applying(client, &objects).await?.into_iter().partition(is_of_cni);
        proxies.extend(changes::of_pruning(client, &objects).await?);
        Ok(Self { cni, proxies, ..Self::default() })
    }

    /// The other agents, and all proxies, stay as they are. Pods are sent to the new agents once these are ready.
    pub(crate) async fn of_revision(client: &Client, member: &Member, revision: &Revision) -> Result<Self> {
        let control_plane = [member.record_and_roles()?, member.agents_of(revision)?].concat();
        let control_plane = apply::only_served(client, control_plane).await?;
        Ok(Self {
            crds: changes::of_applying(client, &crds::own(client).await?).await?,
            control_plane: changes::of_applying(client, &control_plane).await?,
            revision: Some(revision.clone()),
            proxies: changes::of_applying(client, &member.webhooks()?).await?,
            ..Self::default()
        })
    }

    /// It has another address then, of which the cluster's DNS must learn.
    pub(crate) fn creates_dns_service(&self) -> bool {
        self.control_plane.iter().any(|it| it.action == Action::Create && it.object.title() == "Service dns")
    }

    /// The changes to display. The record repeats the other objects, and each join brings a new token.
    pub(crate) fn shown(&self) -> impl Iterator<Item = &Change> {
        let is_shown = |it: &&Change| it.object.name != Member::RECORD.0 && it.object.title() != "Secret join";
        let control_plane = self.control_plane.iter().filter(is_shown);
        self.crds.iter().chain(&self.cni).chain(control_plane).chain(&self.proxies).chain(&self.surplus_services)
    }

    /// What it removes or exposes. `installed` is `None` if the cluster has no record.
    pub(crate) async fn risks(
        &self,
        client: &Client,
        platform: &Platform,
        installed: Option<&Member>,
        member: &Member,
    ) -> Result<Vec<String>> {
        let before = without_nulls(&installed.map(ClusterValues::of))?;
        let of_values = risks::of_values(&before, &without_nulls(&ClusterValues::of(member))?);

        let services = gateway_address::services(client).await?;
        let of_objects = risks::of_changes(self.shown(), &services, &platform.load_balancers);
        Ok([of_values, of_objects].concat())
    }

    pub(crate) async fn execute(&self, client: &Client, member: &Member, deadline: Instant) -> Result<()> {
        changes::execute(client, &self.crds).await?;
        crds::until_served(client, &self.crds.iter().map(|change| change.object.clone()).collect::<Vec<_>>()).await?;

        changes::execute(client, &self.cni).await?;
        if member.profile.cni.enabled {
            wait::until_ready(client, &["cni"], deadline).await?;
        }

        changes::execute(client, &self.control_plane).await?;
        wait::until_ready(client, &[&injection::agent_name(self.revision.as_ref())], deadline).await?;

        let deadline = deadline + wait::until_safe_to_update(client, "gateway").await?;
        changes::execute(client, &self.proxies).await?;
        until_proxies_are_ready(client, member, deadline).await
    }
}

/// Waits for everything but the agent, and for the gateways' addresses.
pub(crate) async fn until_proxies_are_ready(client: &Client, member: &Member, deadline: Instant) -> Result<()> {
    let optional = member.optional_components();
    let components: Vec<&str> = ["gateway", "dns"].into_iter().chain(optional.iter().map(String::as_str)).collect();
    let deadline = wait::until_ready(client, &components, deadline).await?;

    gateway_address::remove_surplus(client, &member.gateway_services()?, member.gateways.replicas).await?;
    gateway_address::until_assigned(client, member.gateways.exposed(), deadline).await
}

/// The operator's namespaces that the values name and the cluster lacks. They are created once, and never changed or deleted.
pub(crate) async fn missing_namespaces(client: &Client, member: &Member) -> Result<Vec<Object>> {
    let of_profile = member.profile_objects()?;
    let granted = member.settings.managed_gateways_in.iter().chain(&member.secrets_in).map(|it| it.as_str());

    let names = granted.chain(of_profile.iter().filter_map(|it| it.namespace.as_deref()));
    let names: BTreeSet<&str> = names.filter(|name| !OWN_NAMESPACES.contains(name)).collect_tree();
    changes::missing_namespaces(client, names).await
}

/// Deletes the grants in namespaces that `secretsIn` does not list.
async fn surplus_grants(client: &Client, member: &Member) -> Result<Vec<Change>> {
    let mut deletions = Vec::new();
    for namespace in member_record::secrets_in(client).await?.iter().filter(|it| !member.secrets_in.contains(it)) {
        deletions.extend(secret_reader(namespace)?.into_iter().rev().map(|it| Change::new(Action::Delete, it)));
    }
    Ok(deletions)
}
