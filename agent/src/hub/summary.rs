//! What the agent tells the hub about its cluster (ADR 58). It holds no traffic data, and no content of an object.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use admin_api::agent::FileStatus;
use api::hub::{MemberSummary, ProcessCount};
use discovery::server::{ConnectedClients, Software};
use hub_client::summary;
use identity::revocation_list::Subject;
use identity::unix_ms;
use tokio::sync::watch;

use crate::facts::RemoteFacts;
use crate::imports::{FactKind, FactRefusal, Reason};
use crate::kubernetes::status::InForce;
use crate::kubernetes::watch::Objects;
use crate::source::Files;
use crate::traffic::GatewayReach;
use crate::trust::authority::LiveAuthority;
use crate::trust::peer_trust::PeerTrust;

/// The parts of the agent's state that go into its summary.
#[derive(Clone)]
pub(crate) struct Summarizer {
    /// Tells this agent from the other agents of its cluster; 0 if it is the only one.
    pub(crate) agent: u64,
    pub(crate) authority: LiveAuthority,
    pub(crate) clients: ConnectedClients,
    pub(crate) reach: watch::Receiver<GatewayReach>,
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    pub(crate) trust: watch::Receiver<Arc<PeerTrust>>,
    pub(crate) files: watch::Receiver<Arc<Files>>,
    /// The objects of a Kubernetes cluster; `None` if a directory is the source.
    pub(crate) objects: Option<watch::Receiver<Arc<Objects>>>,
    pub(crate) compiled: watch::Receiver<Option<Arc<InForce>>>,
}

/// The members of which facts are rejected.
#[derive(Debug, Default, PartialEq, Eq)]
struct RejectedPeers {
    /// Their CA is not accepted.
    not_accepted: Vec<String>,
    others: Vec<String>,
}

impl Summarizer {
    pub(super) fn summarize(&self) -> MemberSummary {
        let facts = Arc::clone(&self.facts.borrow());
        let rejected = rejected_peers(facts.refused.iter().map(|it| &it.refusal));
        let usable = self.reach.borrow().usable(Instant::now());
        let peers =
            |wanted: bool| usable.iter().filter(|(_, it)| **it == wanted).map(|(name, _)| name.clone()).collect();

        let ca_expires_at_ms = unix_ms(self.authority.borrow().ca.not_after());
        summary::bounded(MemberSummary {
            versions: self.versions(),
            reachable: peers(true),
            unreachable: peers(false),
            not_accepted: rejected.not_accepted,
            revoked: self.revoked(&facts),
            rejected_facts_of: rejected.others,
            rejected_objects: self.rejected_objects(),
            ca_expires_at_ms,
            ..MemberSummary::default()
        })
    }

    fn versions(&self) -> Vec<ProcessCount> {
        let version = env!("CARGO_PKG_VERSION").to_owned();
        let own = ProcessCount { component: "agent".to_owned(), version, processes: 1 };
        let proxies = self.clients.count_by_software().into_iter().map(|(Software { role, version }, processes)| {
            ProcessCount { component: role.as_str().to_owned(), version, processes }
        });
        proxies.chain([own]).collect()
    }

    /// The rest of the revocation list, with its workloads and former members, stays in the cluster.
    fn revoked(&self, facts: &RemoteFacts) -> Vec<String> {
        let trust = Arc::clone(&self.trust.borrow());
        let members = facts.accepted.members.iter().filter(|(_, member)| member.bundle.present).map(|(name, _)| name);
        let revoked = members.filter(|name| trust.revoked.contains(&Subject::Cluster((*name).clone())));
        revoked.map(ToString::to_string).collect()
    }

    /// Only names, because an error may quote an object. An object that is lost is normally rejected too.
    fn rejected_objects(&self) -> Vec<String> {
        let name = |status: &FileStatus| status.is_rejected.then(|| status.file.clone());
        let rejected: Vec<String> = match &self.objects {
            Some(objects) => objects.borrow().status.iter().filter_map(name).collect(),
            None => self.files.borrow().status().iter().filter_map(name).collect(),
        };
        if !rejected.is_empty() {
            return rejected;
        }

        let compiled = self.compiled.borrow().clone();
        let lost = compiled.iter().flat_map(|it| it.inventory.lost.iter());
        lost.map(|it| it.object.as_ref().map_or_else(|| "an unreadable object".to_owned(), ToString::to_string))
            .collect()
    }
}

fn rejected_peers<'a>(refusals: impl Iterator<Item = &'a FactRefusal>) -> RejectedPeers {
    let mut not_accepted = BTreeSet::new();
    let mut all = BTreeSet::new();
    for FactRefusal { kind, cluster, reason, .. } in refusals {
        if *kind == FactKind::Bundle && matches!(reason, Reason::NotAccepted(_) | Reason::Signature(_)) {
            not_accepted.insert(cluster.clone());
        }
        all.insert(cluster.clone());
    }

    let others = all.difference(&not_accepted).cloned().collect();
    RejectedPeers { not_accepted: Vec::from_iter(not_accepted), others }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_that_is_not_accepted_is_listed_only_as_that() {
        let refusal = |kind, cluster: &str, reason| FactRefusal {
            kind,
            cluster: cluster.to_owned(),
            name: String::new(),
            reason,
        };
        let refusals = [
            refusal(FactKind::Export, "west", Reason::UnknownCluster),
            refusal(FactKind::Bundle, "west", Reason::NotAccepted(String::new())),
            refusal(FactKind::Bundle, "north", Reason::Replayed { serial: 1, seen: 2 }),
        ];

        let expected = RejectedPeers { not_accepted: vec!["west".to_owned()], others: vec!["north".to_owned()] };
        assert_eq!(rejected_peers(refusals.iter()), expected);
    }
}
