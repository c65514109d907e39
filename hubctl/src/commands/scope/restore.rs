//! Keeps a backup of the hub from returning the rights that members have lost since.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{GetMembership, Membership};
use anyhow::Result;
use futures_util::future::join_all;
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
    let installation = super::reachable(context).await?;
    let clusters = installation.clusters.iter().filter(|it| it.mesh_id == backup.metadata.mesh_id.as_str());
    let agents = clusters.flat_map(|cluster| cluster.agents.iter().map(move |agent| (&cluster.name, agent)));
    let asked = agents.map(async |(cluster, agent)| {
        let answer = agent.admin.get_document(&GetMembership, AGENT_TIMEOUT).await.ok()?;
        Some((cluster, credible(cluster, answer)))
    });
    let (answered, in_effect): (BTreeSet<_>, Vec<_>) = join_all(asked).await.into_iter().flatten().unzip();
    members.retain(|name| !answered.contains(name));
    let narrowed = backup.state.scopes_narrowed_by(&in_effect.concat());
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
