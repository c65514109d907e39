//! Keeps a backup of the hub from returning the rights that members have lost since.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{GetMembership, Membership};
use anyhow::Result;
use futures_util::future::join_all;
use hub_state::FeatureLevel;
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
        Some((cluster, agent.admin.get_document(&GetMembership, AGENT_TIMEOUT).await.ok()?))
    });
    let (answered, answers): (BTreeSet<_>, Vec<_>) = join_all(asked).await.into_iter().flatten().unzip();
    members.retain(|name| !answered.contains(name));
    let mut in_effect = Vec::from_iter(answers.iter().flat_map(|it| it.scopes_in_effect.clone()));
    let mut vanished = vanished(&answers);
    vanished.retain(|_| backup.state.feature_level() >= FeatureLevel::MEMBER_CONTROLS);
    let nothing = ScopeRecord { scope: Scope::default(), set_at_ms: u64::MAX };
    in_effect.extend(vanished.iter().map(|&name| (name.clone(), nothing.clone())));
    let narrowed = backup.state.scopes_narrowed_by(&in_effect);
    for (cluster, scope) in &narrowed {
        if vanished.contains(cluster) {
            note(&format!(
                "warning: {cluster} gets no rights, because it may have been removed or restricted after the backup\n\
                 hint: to let it back in, run `hubctl cluster scope {cluster}` with a scope or --unrestricted"
            ));
        } else {
            note(&format!("{cluster} keeps the narrower scope that it got after the backup: {scope}"));
        }
    }
    if !members.is_empty() {
        note(&format!(
            "warning: cannot ask {} for scopes that are newer than the backup\n\
             hint: if you changed a scope since, set it again with all four options of `hubctl cluster scope`",
            some_of(&members)
        ));
    }
    Ok(narrowed)
}

/// The members that some agent has lost sight of, and that none sees. A scope that hides its member never reaches an agent.
fn vanished(answers: &[Membership]) -> BTreeSet<&ClusterName> {
    let names = |is_seen: bool| {
        let all = answers.iter().flat_map(|answer| &answer.sees);
        BTreeSet::from_iter(all.filter(|(_, it)| **it == is_seen).map(|(name, _)| name))
    };
    &names(false) - &names(true)
}
