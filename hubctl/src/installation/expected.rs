//! The imports that should work: what the agents export and import, and what a fleet's directories declare.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use admin_api::agent::{Export, Exports, GetExports, GetImports, GetSource, Imports, LocalService};
use anyhow::Result;
use futures_util::future::join_all;
use mesh::model::Protocol;

use super::fleet::Fleet;
use super::kubernetes::{self, imports};
use super::model::{Cluster, Import};
use crate::manifests;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// What the agent of a cluster exports and imports. Both documents grow with the mesh, so they are requested once.
pub(crate) struct AgentFacts<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) exports: Result<Exports>,
    pub(crate) imports: Result<Imports>,
}

/// A service that a cluster exports.
struct Offer {
    namespace: String,
    name: String,
    /// Empty for all.
    to_clusters: Vec<String>,
    ports: Vec<(u16, Protocol)>,
}

impl<'a> AgentFacts<'a> {
    pub(crate) async fn of(cluster: &'a Cluster) -> Self {
        let (exports, imports) = tokio::join!(
            cluster.agent.get_document(&GetExports, REQUEST_TIMEOUT),
            cluster.agent.get_document(&GetImports, REQUEST_TIMEOUT)
        );
        Self { cluster, exports, imports }
    }
}

/// Every import that the exports of the clusters imply, and those from members that are not among them.
pub(super) fn by_agents(facts: &[AgentFacts<'_>]) -> Vec<Import> {
    imports::imports(&Vec::from_iter(facts.iter().map(agent)))
}

/// Like [`by_agents`], but it also expects what a directory declares and its agent does not export.
pub(super) async fn in_fleet(fleet: &Fleet, facts: &[AgentFacts<'_>]) -> Vec<Import> {
    let offers = join_all(facts.iter().map(async |it| offers(it, &fleet.manifest_directory(&it.cluster.name)).await));
    let Some(offers) = offers.await.into_iter().collect::<Option<Vec<_>>>() else { return by_agents(facts) };

    let names = Vec::from_iter(facts.iter().map(|it| &it.cluster.name));
    let mut all = Vec::new();
    for (from, offers) in names.iter().zip(offers) {
        for to in names.iter().filter(|to| *to != from) {
            all.extend(offers.iter().filter_map(|offer| offer.import(from, to)));
        }
    }

    // Only the agents know of machines, and of other members that are not in the fleet file.
    all.extend(imports::of_other_members(&Vec::from_iter(facts.iter().map(agent))));
    all
}

fn agent<'a>(facts: &'a AgentFacts<'_>) -> imports::Agent<'a> {
    imports::Agent {
        cluster: &facts.cluster.name,
        namespaces: &facts.cluster.namespaces,
        exports: facts.exports.as_ref().map_or(&[], |it| &it.exports),
        imports: facts.imports.as_ref().map_or(&[], |it| &it.clusters),
    }
}

/// What a directory exports now. Parsing it takes long, so the agent's list serves if it was made from the same files.
/// `None` if a file is invalid: only the agent knows its last valid content.
async fn offers(facts: &AgentFacts<'_>, directory: &Path) -> Option<Vec<Offer>> {
    if let Ok(Exports { exports, .. }) = &facts.exports
        && let Ok(source) = facts.cluster.agent.get_document(&GetSource, REQUEST_TIMEOUT).await
        && source.in_force == manifests::digests(directory)
        && lists_all(exports, &source.services)
        && let Some(offers) = exports.iter().map(Offer::of_signed).collect()
    {
        return Some(offers);
    }

    let declared = manifests::of_directory(kubernetes::mesh_info(facts.cluster).ok()?, directory, &[]);
    let offers = declared.local.services.iter().filter_map(|(name, service)| {
        Some(Offer {
            namespace: name.namespace().to_string(),
            name: name.name().to_owned(),
            to_clusters: service.export.as_ref()?.to_clusters.iter().map(ToString::to_string).collect(),
            ports: service.ports.iter().map(|port| (port.number, port.protocol)).collect(),
        })
    });
    declared.found.is_empty().then(|| offers.collect())
}

/// Whether the agent has signed exactly the exports that it has compiled. It lists none that wait for the hub or a quota, and
/// nothing while it starts.
fn lists_all(listed: &[Export], compiled: &[LocalService]) -> bool {
    let declared = BTreeSet::from_iter(compiled.iter().filter(|it| it.exported).map(|it| &it.service));
    !listed.is_empty() && declared == listed.iter().map(|it| &it.service).collect()
}

impl Offer {
    fn of_signed(export: &Export) -> Option<Self> {
        let (namespace, name) = export.service.split_once('/')?;
        let content = export.content.as_ref()?;
        Some(Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            to_clusters: content.to_clusters.clone(),
            ports: imports::ports(&content.protocols),
        })
    }

    fn import(&self, from: &str, to: &str) -> Option<Import> {
        let is_offered = self.to_clusters.is_empty() || self.to_clusters.iter().any(|it| it == to);
        is_offered.then(|| Import {
            namespace: self.namespace.clone(),
            name: self.name.clone(),
            from: from.to_owned(),
            to: to.to_owned(),
            ports: self.ports.clone(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_without_a_declared_export_is_not_used() {
        let service = |name: &str, exported| LocalService { service: name.to_owned(), exported, ..Default::default() };
        let listed = [Export { service: "default/a".to_owned(), content: None, conditions: Vec::new() }];

        assert!(lists_all(&listed, &[service("default/a", true), service("default/b", false)]));
        assert!(!lists_all(&listed, &[service("default/a", true), service("default/b", true)]));
        assert!(!lists_all(&listed, &[service("default/a", false)]));
        assert!(!lists_all(&[], &[]));
    }
}
