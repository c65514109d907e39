//! The hub's part of a revocation. A list of revocations protects only the cluster that stores it, so a revoked cluster
//! must also stop being a member: otherwise every member that joins later would trust it.

use std::time::Duration;

use anyhow::Result;
use api::hub::{LeaveClusterRequest, TokenInfo};
use hint::Hint;
use hub_client::HubClient;
use hub_state::TokenState;
use mesh::model::ClusterName;

use super::members::Members;
use crate::commands::mesh::{known_members, members as member_names};
use crate::context::Context;
use crate::output::note;
use crate::selection::Identity;

/// How long a question to the hub may delay a revocation.
const QUESTION_DEADLINE: Duration = Duration::from_secs(2);

/// The hub of the clusters that store a revocation. A revocation works without a credential, and without the hub.
pub(super) struct Hub(Context);

enum Eviction {
    Complete,
    /// Only the mesh file can withdraw the entry of a cluster that has not joined, or the next `apply` would bring it back.
    StillListed,
}

impl Hub {
    /// Sends nothing yet. Clusters that were named may be the first to tell which mesh is meant.
    pub(super) fn of(context: &Context, members: &Members) -> Self {
        let said = Vec::from_iter(
            members.open.iter().filter_map(|it| Some(it.processes()?.mesh())).filter(Identity::is_known),
        );
        let is_selected = |found: &Identity| context.mesh().is_ok_and(|mesh| mesh.identity.is_same(found));

        match said.first() {
            Some(found) if !said.iter().any(is_selected) => Self(context.of_mesh("these clusters", found.clone())),
            _ => Self(context.clone()),
        }
    }

    /// The names of the members; `None` if the hub does not answer soon.
    pub(super) async fn member_names(&self) -> Option<Vec<String>> {
        known_members(self.client().await.map_err(|error| error.to_string())).await
    }

    /// Whether the cluster is a member, may join, or has left recently; `None` if the hub does not answer soon.
    pub(super) async fn knows(&self, cluster: &ClusterName) -> Option<bool> {
        let hub = self.client().await.ok()?.with_deadline(QUESTION_DEADLINE);
        if is_member(&hub, cluster).await.ok()?
            || !unused_tokens(&hub, cluster).await.ok()?.is_empty()
            || is_awaited(&hub, cluster).await.ok()?
        {
            return Some(true);
        }

        let departure = hub_state::departure_text(cluster);
        Some(hub.list_audit(u32::MAX).await.ok()?.entries.iter().any(|entry| entry.action.contains(&departure)))
    }

    /// Ends the cluster's unused tokens and its membership. A second call continues where the first has stopped.
    pub(super) async fn evict(&self, cluster: &ClusterName) -> Result<()> {
        let eviction = self.try_to_evict(cluster).await.map_err(|error| {
            let cause = format!("{error:#}");
            let message = format!(
                "{cluster} was not evicted from the hub, so members without the revocation trust it: {}",
                hint::split(&cause).message
            );
            let hint = "run the command again when the hub is reachable, with an administrator's credential for this \
                        mesh in --operator; to revoke a cluster that stays a member, pass --keep-member";
            Hint::error(message, hint)
        })?;

        match eviction {
            Eviction::Complete => Ok(()),
            Eviction::StillListed => Err(Hint::error(
                format!(
                    "{cluster} can still join through its entry, and members without the revocation would trust it"
                ),
                "delete it from the mesh file, and run `hubctl mesh apply --prune`",
            )),
        }
    }

    async fn try_to_evict(&self, cluster: &ClusterName) -> Result<Eviction> {
        let hub = self.client().await?;

        // Tokens first: one that is used meanwhile then makes a member, which the next step finds.
        for token in unused_tokens(&hub, cluster).await? {
            hub.revoke_token(&token.id).await?;
            note(&format!("the unused token {} for {cluster} is revoked", token.id));
        }

        if is_awaited(&hub, cluster).await? {
            return Ok(Eviction::StillListed);
        }
        if !is_member(&hub, cluster).await? {
            note(&format!("{cluster} is not a member of the hub"));
            return Ok(Eviction::Complete);
        }

        // Both steps of leaving, without the pause that lets requests finish.
        for remove in [false, true] {
            let left =
                hub.leave_cluster(LeaveClusterRequest { cluster: cluster.to_string(), force: true, remove }).await;
            // The client repeats a call whose answer was lost, and the hub rejects the removal of a former member.
            if let Err(error) = left
                && (error.code().is_none() || is_member(&hub, cluster).await?)
            {
                return Err(error.into());
            }
        }
        note(&format!("{cluster} is removed from the hub, and needs a new token to return"));
        Ok(Eviction::Complete)
    }

    async fn client(&self) -> Result<HubClient> {
        self.0.hub_for_changes().await
    }
}

async fn is_member(hub: &HubClient, cluster: &ClusterName) -> Result<bool> {
    Ok(member_names(hub).await?.iter().any(|name| name == cluster.as_str()))
}

/// Whether a cluster has a join entry, and has yet to join.
async fn is_awaited(hub: &HubClient, cluster: &ClusterName) -> Result<bool> {
    let entries = hub.list_join_entries().await?.entries;
    Ok(entries.iter().any(|entry| entry.cluster == cluster.as_str() && entry.state == "waiting"))
}

async fn unused_tokens(hub: &HubClient, cluster: &ClusterName) -> Result<Vec<TokenInfo>> {
    let mut tokens = hub.list_tokens().await?.tokens;
    tokens.retain(|token| token.cluster == cluster.as_str() && token.state == TokenState::Unused.as_str());
    Ok(tokens)
}
