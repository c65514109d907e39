//! Finds the agents and proxies that do not enforce a scope.

use std::time::Duration;

use admin_api::agent::{GetClients, GetMembership, Membership};
use api::hub::Cluster as Record;
use futures_util::future::join_all;
use hyper::StatusCode;
use mesh::model::Scope;
use probe::http::GetError;
use serde::Serialize;

use crate::installation::Cluster;

/// The discovery level of 0.5.0.
const ENFORCING_LEVEL: u32 = 6;
pub(super) const AGENT_TIMEOUT: Duration = Duration::from_secs(3);
const NAMED_MAX: usize = 10;

#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::commands) struct Gaps {
    /// The processes that ignore scopes.
    ignored_by: Vec<String>,
    /// The members whose proxies cannot be asked.
    unchecked: Vec<String>,
    /// The members with an agent that does not answer, or does not reach the hub.
    disconnected: Vec<String>,
}

impl Gaps {
    pub(in crate::commands) fn problem(&self) -> Option<String> {
        let names = some_of(&self.ignored_by);
        (!names.is_empty())
            .then(|| format!("scopes are not enforced by {names}; hint: upgrade them to 0.5.0, and restart old pods"))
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
                "cannot check that scopes are in effect in {unchecked}, which needs 0.5.0 and a connection to the hub"
            ));
        }
        doubts
    }
}

/// The members that must enforce a scope. None must if it forbids nothing.
pub(in crate::commands) fn peers<'a>(name: &str, scope: &Scope, records: &'a [Record]) -> Vec<&'a Record> {
    let sees =
        |other: &&Record| scope.peers.covers(&other.name) && other.restriction().is_none_or(|it| it.peers.covers(name));
    records.iter().filter(|other| scope.restricts() && other.name != name).filter(sees).collect()
}

pub(in crate::commands) async fn gaps(members: Vec<&Record>, clusters: &[Cluster]) -> Gaps {
    let asked = members.iter().map(async |member| outdated(clusters.iter().find(|it| it.name == member.name)?).await);
    let mut gaps = Gaps::default();
    for (member, answer) in members.iter().zip(join_all(asked).await) {
        match answer {
            Some(processes) => gaps.ignored_by.extend(processes.iter().map(|it| format!("{}/{it}", member.name))),
            // Every agent that knows scopes reports its instance.
            None if member.holder.is_none() => gaps.ignored_by.push(format!("{}/agent", member.name)),
            None if clusters.iter().any(|it| it.name == member.name) => gaps.disconnected.push(member.name.clone()),
            None => gaps.unchecked.push(member.name.clone()),
        }
    }
    gaps
}

/// `None` unless every agent answers, and reaches the hub.
async fn outdated(cluster: &Cluster) -> Option<Vec<String>> {
    cluster.agents.first()?;
    let mut names = Vec::new();
    for agent in &cluster.agents {
        let answer = agent.admin.get_document(&GetClients, AGENT_TIMEOUT).await.ok()?;
        if is_disconnected(agent.admin.get_document(&GetMembership, AGENT_TIMEOUT).await) {
            return None;
        }
        names.extend((answer.level < Some(ENFORCING_LEVEL)).then(|| agent.name.clone()));
        let old = answer.clients.iter().filter(|it| it.level < Some(ENFORCING_LEVEL));
        names.extend(old.filter_map(|it| it.node.split_once('~')).filter(|it| it.0 != "dns").map(|it| it.1.to_owned()));
    }
    Some(names)
}

/// An agent before 0.5.0 has no such page, and is reported for its version instead.
fn is_disconnected(answer: anyhow::Result<Membership>) -> bool {
    match answer {
        Ok(membership) => membership.hub_error.is_some(),
        Err(error) => !matches!(error.downcast_ref(), Some(GetError::NotJson { status: StatusCode::NOT_FOUND, .. })),
    }
}

pub(in crate::commands) fn some_of(names: &[String]) -> String {
    let (named, others) = names.split_at(names.len().min(NAMED_MAX));
    named.join(", ") + &if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_kind_of_gap_hides_another() {
        let [ignored_by, unchecked, disconnected] = ["east", "west", "north"].map(|it| vec![it.to_owned()]);
        let gaps = Gaps { ignored_by, unchecked, disconnected };
        assert!(gaps.problem().unwrap().contains("east"));
        assert!(matches!(&gaps.doubts()[..], [first, second] if first.contains("north") && second.contains("west")));
    }

    #[test]
    fn an_agent_that_fails_to_answer_is_disconnected_unless_it_lacks_the_page() {
        let failure = |status| {
            let address = ([127, 0, 0, 1], 15020).into();
            GetError::NotJson { address, path: String::new(), status, body: String::new() }.into()
        };
        assert!(!is_disconnected(Ok(Membership::default())));
        assert!(!is_disconnected(Err(failure(StatusCode::NOT_FOUND))));
        assert!(is_disconnected(Err(failure(StatusCode::SERVICE_UNAVAILABLE))));
        assert!(is_disconnected(Err(anyhow::anyhow!("timed out"))));
    }
}
