//! The hub's part of a revocation. A list of revocations protects only the cluster that stores it, so a revoked cluster
//! must also stop being a member: otherwise every member that joins later would trust it.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, anyhow};
use api::hub::{LeaveClusterRequest, TokenInfo};
use futures_util::future::join_all;
use hint::Hint;
use hub_client::{HubClient, OperatorCredential};
use hub_state::TokenState;
use identity::{files, root_hash};
use mesh::CollectTree as _;
use mesh::model::ClusterName;

use super::members::{Members, in_time};
use crate::commands::mesh::{known_members, members as member_names};
use crate::context::Context;
use crate::output::note;

/// How long a question to the hub may delay a revocation.
const QUESTION_DEADLINE: Duration = Duration::from_secs(2);

/// The hub of the operator's credential. A revocation works without a credential, and without the hub.
pub(super) struct Hub<'a> {
    credential: Result<OperatorCredential, String>,
    members: &'a Members,
}

impl<'a> Hub<'a> {
    /// Reads the credential, and sends nothing yet.
    pub(super) fn of(context: &Context, members: &'a Members) -> Self {
        Self { credential: context.operator().map_err(|error| format!("{error:#}")), members }
    }

    /// The names of the members; `None` if the hub does not answer soon.
    pub(super) async fn member_names(&self) -> Option<Vec<String>> {
        known_members(self.client().await.map_err(|error| error.to_string())).await
    }

    /// Whether the cluster is a member, has a token, or has left recently; `None` if the hub does not answer soon.
    pub(super) async fn knows(&self, cluster: &ClusterName) -> Option<bool> {
        let hub = self.client().await.ok()?.with_deadline(QUESTION_DEADLINE);
        if is_member(&hub, cluster).await.ok()? || !unused_tokens(&hub, cluster).await.ok()?.is_empty() {
            return Some(true);
        }

        let departure = hub_state::departure_text(cluster);
        Some(hub.list_audit(u32::MAX).await.ok()?.entries.iter().any(|entry| entry.action == departure))
    }

    /// Ends the cluster's unused tokens and its membership. A second call continues where the first has stopped.
    pub(super) async fn evict(&self, cluster: &ClusterName) -> Result<()> {
        self.try_to_evict(cluster).await.map_err(|error| {
            let cause = format!("{error:#}");
            let message = format!(
                "{cluster} was not evicted from the hub, so members without the revocation trust it: {}",
                hint::split(&cause).message
            );
            let hint = "run the command again when the hub is reachable, with an administrator's credential for this \
                        mesh in --operator; to revoke a cluster that stays a member, pass --keep-member";
            Hint::error(message, hint)
        })
    }

    async fn try_to_evict(&self, cluster: &ClusterName) -> Result<()> {
        let hub = self.client().await?;

        // Tokens first: one that is used meanwhile then makes a member, which the next step finds.
        for token in unused_tokens(&hub, cluster).await? {
            hub.revoke_token(&token.id).await?;
            note(&format!("the unused token {} for {cluster} is revoked", token.id));
        }

        if !is_member(&hub, cluster).await? {
            note(&format!("{cluster} is not a member of the hub"));
            return Ok(());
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
        Ok(())
    }

    /// The clusters and the credential are selected separately, and two meshes can have a cluster of the same name.
    async fn client(&self) -> Result<HubClient> {
        let credential = self.credential.as_ref().map_err(|why| anyhow!("{why}"))?;
        let own = files::certs_from_pem(&credential.hub_roots_pem)?.iter().map(|root| root_hash(root)).collect_tree();

        let read = self.members.open.iter().map(|member| in_time(Box::pin(member.store.hub_roots())));
        let of_clusters = Vec::from_iter(join_all(read).await.into_iter().flatten());
        if is_other_mesh(&own, &of_clusters) {
            return Err(anyhow!("the credential is for the hub of another mesh than these clusters"));
        }

        Ok(credential.client()?)
    }
}

/// Whether no cluster trusts a root of this hub. Without an answer from any cluster, the credential decides.
fn is_other_mesh(of_hub: &BTreeSet<String>, of_clusters: &[BTreeSet<String>]) -> bool {
    !of_clusters.is_empty() && of_clusters.iter().all(|roots| roots.is_disjoint(of_hub))
}

async fn is_member(hub: &HubClient, cluster: &ClusterName) -> Result<bool> {
    Ok(member_names(hub).await?.iter().any(|name| name == cluster.as_str()))
}

async fn unused_tokens(hub: &HubClient, cluster: &ClusterName) -> Result<Vec<TokenInfo>> {
    let mut tokens = hub.list_tokens().await?.tokens;
    tokens.retain(|token| token.cluster == cluster.as_str() && token.state == TokenState::Unused.as_str());
    Ok(tokens)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_cluster_that_trusts_the_hub_is_enough() {
        let roots = |names: &str| BTreeSet::from_iter(names.split(' ').map(str::to_owned));
        let is_other =
            |clusters: &[&str]| is_other_mesh(&roots("a"), &Vec::from_iter(clusters.iter().copied().map(roots)));

        assert!(is_other(&["b", "c"]));
        assert!(!is_other(&["b", "a b"]) && !is_other(&[]));
    }
}
