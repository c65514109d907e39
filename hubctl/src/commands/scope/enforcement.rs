//! Finds the members in which a scope may not be in effect.

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::agent::GetMembership;
use api::hub::Cluster as Record;
use futures_util::future::join_all;
use mesh::CollectTree as _;
use mesh::model::Scope;
use serde::Serialize;

use crate::commands::mesh::Leases;
use crate::installation::Cluster;

pub(super) const AGENT_TIMEOUT: Duration = Duration::from_secs(3);
const NAMED_MAX: usize = 10;

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::commands) struct Gaps {
    /// Always empty, because every supported process enforces scopes. Scripts may read the key.
    ignored_by: [String; 0],
    /// The members whose agents cannot be asked.
    unchecked: Vec<String>,
    /// The members with an agent that does not answer, or does not reach the hub.
    disconnected: Vec<String>,
}

impl Gaps {
    /// Judges the members that could not be asked by their leases: a valid lease shows a connection to the hub.
    pub(in crate::commands) fn judge_by_leases(&mut self, leases: &Leases) {
        self.disconnected.extend(self.unchecked.drain(..).filter(|name| !leases.is_valid(name)));
    }

    pub(in crate::commands) fn doubts(&self) -> Vec<String> {
        let [unchecked, disconnected] = [&self.unchecked, &self.disconnected].map(|names| some_of(names));
        let mut doubts = Vec::new();
        if !disconnected.is_empty() {
            let why = "an agent does not answer, or does not reach the hub; hint: see the logs of those agents";
            doubts.push(format!("changes of scopes may not be in effect in {disconnected}: {why}"));
        }
        if !unchecked.is_empty() {
            doubts.push(format!(
                "cannot check that scopes are in effect in {unchecked}, which needs a connection to the hub"
            ));
        }
        doubts
    }
}

/// The scopes of the members that are restricted, by name.
pub(in crate::commands) struct Scopes<'a>(BTreeMap<&'a str, Scope>);

impl<'a> Scopes<'a> {
    pub(in crate::commands) fn of(records: &'a [Record]) -> Self {
        Self(records.iter().filter_map(|it| Some((it.name.as_str(), it.restriction()?))).collect_tree())
    }

    pub(in crate::commands) fn get(&self, name: &str) -> Option<&Scope> {
        self.0.get(name)
    }

    /// The members that are among the [`peers`] of any restricted member, without comparing all pairs.
    pub(in crate::commands) fn enforcers<'r>(&self, records: &'r [Record]) -> Vec<&'r Record> {
        let mut seeing_all = Vec::new();
        let mut naming = BTreeMap::<&str, Vec<&str>>::new();
        for (name, scope) in &self.0 {
            match scope.peers.is_everything() {
                true => seeing_all.push(*name),
                false => scope.peers.entries().for_each(|peer| naming.entry(peer).or_default().push(name)),
            }
        }

        let enforces = |member: &&Record| {
            let name = member.name.as_str();
            let mut seeing_it = seeing_all.iter().chain(naming.get(name).into_iter().flatten());
            match self.get(name).map(|it| &it.peers).filter(|peers| !peers.is_everything()) {
                None => seeing_it.any(|other| *other != name),
                Some(own) => own.entries().any(|it| it != name && self.get(it).is_some_and(|it| it.peers.covers(name))),
            }
        };
        records.iter().filter(enforces).collect()
    }
}

/// The members that must enforce a scope. None must if it forbids nothing.
pub(in crate::commands) fn peers<'a>(name: &str, scope: &Scope, records: &'a [Record]) -> Vec<&'a Record> {
    let sees =
        |other: &&Record| scope.peers.covers(&other.name) && other.restriction().is_none_or(|it| it.peers.covers(name));
    records.iter().filter(|other| scope.restricts() && other.name != name).filter(sees).collect()
}

pub(in crate::commands) async fn gaps(members: Vec<&Record>, clusters: &[Cluster]) -> Gaps {
    let asked =
        members.iter().map(async |member| Some(is_connected(clusters.iter().find(|it| it.name == member.name)?).await));
    let mut gaps = Gaps::default();
    for (member, answer) in members.iter().zip(join_all(asked).await) {
        match answer {
            Some(true) => {}
            Some(false) => gaps.disconnected.push(member.name.clone()),
            None => gaps.unchecked.push(member.name.clone()),
        }
    }
    gaps
}

/// Whether the cluster has agents, and each of them answers and reaches the hub.
async fn is_connected(cluster: &Cluster) -> bool {
    for agent in &cluster.agents {
        let answer = agent.admin.get_document(&GetMembership, AGENT_TIMEOUT).await;
        if !answer.is_ok_and(|membership| membership.hub_error.is_none()) {
            return false;
        }
    }
    !cluster.agents.is_empty()
}

pub(in crate::commands) fn some_of(names: &[String]) -> String {
    let (named, others) = names.split_at(names.len().min(NAMED_MAX));
    named.join(", ") + &if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) }
}

#[cfg(test)]
mod tests {
    use mesh::model::ScopeList;

    use super::*;

    #[test]
    fn the_enforcers_are_the_peers_of_all_restricted_members() {
        let lists = [None, Some("*"), Some("a"), Some("b"), Some("a c"), Some("b c gone")];
        let record = |name: &str, peers: Option<&str>| {
            let scope = peers.map(|peers| Scope {
                peers: ScopeList::new(peers.split(' ')).unwrap(),
                may_export: ScopeList::new([]).unwrap(),
                ..Scope::unrestricted()
            });
            Record { name: name.to_owned(), scope: scope.as_ref().map(Into::into), ..Record::default() }
        };

        for number in 0..lists.len().pow(3) {
            let list = |place: u32| lists[number / lists.len().pow(place) % lists.len()];
            let records = [record("a", list(0)), record("b", list(1)), record("c", list(2))];
            let of_each = records.iter().filter_map(|it| Some(peers(&it.name, &it.restriction()?, &records)));
            let expected = Vec::from_iter(of_each.flatten());

            let found = Scopes::of(&records).enforcers(&records);
            assert!(records.iter().all(|it| found.contains(&it) == expected.contains(&it)), "{records:?}");
        }
    }

    #[test]
    fn no_kind_of_gap_hides_another() {
        let [unchecked, disconnected] = ["west", "north"].map(|it| vec![it.to_owned()]);
        let gaps = Gaps { unchecked, disconnected, ..Gaps::default() };
        assert!(matches!(&gaps.doubts()[..], [first, second] if first.contains("north") && second.contains("west")));
    }
}
