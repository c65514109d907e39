//! Keeps a backup of the hub from returning the rights that members have lost since.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{GetMembership, Membership};
use anyhow::Result;
use api::hub::{Kind, ReadRequest};
use futures_util::future::join_all;
use hub_client::OperatorCredential;
use hub_state::State;
use hub_state::backup::Backup;
use mesh::model::{ClusterName, Scope, ScopeRecord};

use super::enforcement::{AGENT_TIMEOUT, some_of};
use crate::context::Context;
use crate::output::note;

/// Asks the agents for the scopes in effect, and returns those that are narrower than the backup's.
pub(in crate::commands) async fn narrowed(
    context: &Context,
    backup: &Backup,
    mut members: Vec<String>,
) -> Result<BTreeMap<ClusterName, Scope>> {
    let Answers { clusters, in_effect } = ask_agents(context, backup.metadata.mesh_id.as_str()).await?;
    members.retain(|name| !clusters.contains(name));

    let narrowed = backup.state.scopes_narrowed_by(&in_effect);
    for (cluster, scope) in &narrowed {
        note(&format!("{cluster} keeps the narrower scope that it got after the backup: {scope}"));
    }
    if !members.is_empty() {
        note(&format!(
            "warning: cannot ask {} for scopes that are newer than the backup\n\
             hint: if you changed a scope since, wait until the agents have reconnected, and run `hubctl check`; if a \
             member has joined since, give its new token the scope that it had",
            some_of(&members)
        ));
    }
    Ok(narrowed)
}

/// Returns the scope that agents still have for `name`, if the hub was restored from a backup in which `name` is not a
/// member.
///
/// The restore may have been unable to ask the member's peers. They are often available again by the time that the
/// member rejoins.
pub(in crate::commands) async fn lost(
    context: &Context,
    operator: &OperatorCredential,
    name: &ClusterName,
) -> Result<Option<Scope>> {
    // A token creator may read neither the hub's status nor its members, so a failed read means that no scope is known.
    let hub = context.hub()?;
    if !hub.status().await.is_ok_and(|it| State::is_revision_of_restored(it.revision)) {
        return Ok(None);
    }
    let request = ReadRequest { kind: Kind::Cluster.into(), cluster: name.to_string(), stale: false };
    if !hub.read(request).await.is_ok_and(|it| it.resources.is_empty()) {
        return Ok(None);
    }

    let answers = ask_agents(context, operator.mesh_id.as_str()).await?;
    let scope = State::default().scopes_narrowed_by(&answers.in_effect).remove(name);
    if scope.is_none() {
        note(&format!(
            "the hub comes from a backup that does not list {name}, and the token gives it all rights\n\
             hint: if {name} was a member with a scope, create the token with that scope instead"
        ));
    }
    Ok(scope)
}

/// The answers of the agents in the operator's clusters about the scopes in effect.
struct Answers {
    /// The names of the clusters that have answered.
    clusters: BTreeSet<String>,
    in_effect: Vec<(ClusterName, ScopeRecord)>,
}

async fn ask_agents(context: &Context, mesh_id: &str) -> Result<Answers> {
    let installation = context.readable_clusters().await?;
    let clusters = installation.clusters.iter().filter(|it| it.mesh_id == mesh_id);
    let agents = clusters.flat_map(|cluster| cluster.agents.iter().map(move |agent| (&cluster.name, agent)));
    let asked = agents.map(async |(cluster, agent)| {
        let answer = agent.admin.get_document(&GetMembership, AGENT_TIMEOUT).await.ok()?;
        Some((cluster.clone(), credible(cluster, answer)))
    });

    let (clusters, in_effect): (BTreeSet<_>, Vec<_>) = join_all(asked).await.into_iter().flatten().unzip();
    Ok(Answers { clusters, in_effect: in_effect.concat() })
}

/// A restricted member speaks only for itself. It could cut off others, and the hub hides their peers from it.
fn credible(cluster: &str, answer: Membership) -> Vec<(ClusterName, ScopeRecord)> {
    let scopes = answer.scopes_in_effect.into_iter();
    scopes.filter(|(name, _)| answer.scope.is_none() || name.as_str() == cluster).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restricted_member_narrows_only_its_own_scope() {
        let record = ScopeRecord { scope: Scope::default(), set_at_ms: 9 };
        let scopes_in_effect = BTreeMap::from(["acme", "east"].map(|name| (name.parse().unwrap(), record.clone())));
        for (scope, expected) in [(None, vec!["acme", "east"]), (Some(Scope::default()), vec!["acme"])] {
            let answer = Membership { scope, scopes_in_effect: scopes_in_effect.clone(), ..Membership::default() };
            let names = Vec::from_iter(credible("acme", answer).into_iter().map(|(name, _)| name.to_string()));
            assert_eq!(names, expected);
        }
    }
}
