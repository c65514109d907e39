//! What would lose something that cannot be made again if a cluster were uninstalled.

use std::time::Duration;

use admin_api::agent::{GetMembership, Standing};
use anyhow::Result;
use api::hub::Cluster as Record;
use hint::Hint;
use hub_client::MemberFile;
use kube::Client;

use crate::commands::mesh::records;
use crate::context::Context;
use crate::installation::recorded;
use crate::kubernetes::{agent_secrets, hub_plan, pod_admin};
use crate::selection::Identity;

/// How long the hub has to list its members.
const HUB_TIMEOUT: Duration = Duration::from_secs(5);

/// The cluster that is about to be uninstalled.
pub(super) struct Leaving<'a> {
    pub(super) client: &'a Client,
    pub(super) context: &'a str,
    /// Whether the hub's last nodes go with it.
    pub(super) ends_hub: bool,
}

impl Leaving<'_> {
    /// Fails while the cluster's CA or the hub's data is in use, and also if the hub cannot say.
    pub(super) async fn check(&self, context: &Context) -> Result<()> {
        let mut member = agent_secrets::membership(self.client).await?;

        let hub = if self.ends_hub { hub_plan::running_hub(self.client).await? } else { None };
        if let Some(hub) = hub {
            // A membership ends with its hub.
            let own = member.take_if(|member| Identity::of_member(member).is_same(&hub));
            let all = members(context, hub, "the hub has other members").await?;
            check_hub_is_unused(&all, own.as_ref().map(|own| own.cluster.as_str()))?;
        }

        match member {
            Some(member) => self.check_has_left(context, &member).await,
            None => Ok(()),
        }
    }

    async fn check_has_left(&self, context: &Context, member: &MemberFile) -> Result<()> {
        let name = member.cluster.as_str();
        let agents = pod_admin::ask_agents(self.client, &GetMembership).await;
        if agents.iter().any(|agent| agent.standing == Standing::Fenced) {
            return Ok(());
        }

        let all = members(context, Identity::of_member(member), &format!("{name} is still a member")).await?;
        let Some(record) = all.iter().find(|record| record.name == name) else { return Ok(()) };

        // Without a running agent, only this machine's record tells that another cluster has taken the name.
        let holder = record.holder.as_ref().and_then(|holder| recorded::context_of_instance(&holder.id));
        if agents.is_empty() && holder.is_some_and(|holder| holder != self.context) {
            return Ok(());
        }
        Err(Hint::error(
            format!("{name} is a member of the mesh, and uninstalling would delete its CA"),
            format!(
                "run `hubctl cluster leave {name}` first; to install it again later, run `hubctl cluster backup` and \
                 pass --force"
            ),
        ))
    }
}

/// The members of a hub. `question` is what the caller wants to know.
async fn members(context: &Context, hub: Identity, question: &str) -> Result<Vec<Record>> {
    let context = context.of_mesh("this cluster", hub);
    let listed = async { records(&context.hub_for_changes().await?.with_deadline(HUB_TIMEOUT)).await };

    listed.await.map_err(|error| {
        Hint::error(
            format!("cannot tell whether {question}: {}", crate::failure::of(&error).error),
            "run the command with a credential for the hub, while the hub runs; if you are sure, pass --force",
        )
    })
}

fn check_hub_is_unused(members: &[Record], own: Option<&str>) -> Result<()> {
    let others = Vec::from_iter(members.iter().map(|it| it.name.clone()).filter(|name| Some(name.as_str()) != own));
    if others.is_empty() {
        return Ok(());
    }

    Err(Hint::error(
        format!("--hub: the hub still has other members: {}", crate::commands::scope::enforcement::some_of(&others)),
        "remove each with `hubctl cluster leave`; to restore the hub later, run `hubctl hub backup` and pass --force",
    ))
}
