//! The steps of a rotation, and who has not taken one yet: pure functions of what the hub reports.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use api::hub::{AgentCertificate, HubRoots, ListCertificatesResponse as Report, NodeCertificate, SetRootsRequest};
use hub_client::{Root, Rotation};
use identity::root_hash;
use mesh::CollectTree as _;

/// The state that all nodes must reach in one step.
pub(super) enum Step<'a> {
    /// No rotation: the only root, with its key.
    ShareKey(&'a Root),
    /// Both roots are trusted, the old one issues.
    Announce(&'a Rotation),
    /// Both are trusted, the new one issues.
    Switch(&'a Rotation),
    /// Only the new one is trusted.
    Retire(&'a Rotation),
}

/// A node, cluster or token that a step waits for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Party {
    Node(u64),
    Cluster(String),
    Token(String),
}

impl fmt::Display for Party {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(id) => write!(f, "node {id}"),
            Self::Cluster(name) => write!(f, "cluster {name}"),
            Self::Token(id) => write!(f, "join token {id}"),
        }
    }
}

impl Step<'_> {
    /// Whether any node has the roots of this step.
    pub(super) fn has_begun(&self, report: &Report) -> bool {
        reported_roots(report).any(|roots| self.matches(roots))
    }

    /// What to send; `None` if the newest roots among the nodes are these, so that the nodes pass them on.
    pub(super) fn request(&self, report: &Report, retired: &[String]) -> Option<SetRootsRequest> {
        let newest = reported_roots(report).max_by_key(|roots| roots.generation).cloned().unwrap_or_default();
        let mut as_new = reported_roots(report).filter(|roots| roots.generation == newest.generation);
        if newest.generation > 0 && as_new.all(|roots| self.matches(roots)) {
            return None;
        }
        let mut former = [retired.to_vec(), newest.former_issuers].concat();
        if let Self::Switch(rotation) | Self::Retire(rotation) = self {
            former.push(rotation.old.hash());
        }
        let roots = HubRoots {
            generation: newest.generation.saturating_add(1),
            roots: self.roots().map(|root| root.der().to_vec()).collect(),
            former_issuers: hub_client::distinct(&former),
        };
        Some(SetRootsRequest { roots: Some(roots), key_pem: self.issuer().key_pem().to_owned() })
    }

    /// Whom the next step would cut off, and why.
    pub(super) fn pending(&self, report: &Report) -> BTreeMap<Party, String> {
        let mut pending = BTreeMap::new();
        for node in report.nodes.iter().filter(|node| !self.taken_by_node(node)) {
            let why = if node.error.is_empty() { "it has not stored the roots" } else { &node.error };
            pending.insert(Party::Node(node.id), why.to_owned());
        }
        for cluster in report.clusters.iter().filter(|cluster| !self.taken_by_cluster(cluster)) {
            let why = match cluster.stored_roots.is_empty() {
                true => "its agent is not reporting: it is down or must be upgraded",
                false => "its agent has not stored the roots",
            };
            pending.insert(Party::Cluster(cluster.cluster.clone()), why.to_owned());
        }
        if let Self::Announce(_) = self {
            let why = "it refers to the old root: use it or revoke it";
            pending.extend(report.unused_tokens.iter().map(|id| (Party::Token(id.clone()), why.to_owned())));
        }
        pending
    }

    /// Whether the hub would keep working with only the nodes that took this step.
    pub(super) fn has_quorum(&self, report: &Report) -> bool {
        let voters = || report.nodes.iter().filter(|node| node.voter);
        2 * voters().filter(|node| self.taken_by_node(node)).count() > voters().count()
    }

    fn taken_by_node(&self, node: &NodeCertificate) -> bool {
        node.renews && node.roots.as_ref().is_some_and(|roots| self.matches(roots))
    }

    fn taken_by_cluster(&self, cluster: &AgentCertificate) -> bool {
        match self {
            Self::ShareKey(_) => true,
            Self::Announce(rotation) | Self::Switch(rotation) => cluster.stored_roots.contains(&rotation.new.hash()),
            Self::Retire(rotation) => cluster.stored_roots == [rotation.new.hash()],
        }
    }

    fn matches(&self, reported: &HubRoots) -> bool {
        self.roots().map(Root::der).eq(reported.roots.iter().map(Vec::as_slice))
    }

    fn issuer(&self) -> &Root {
        match self {
            Self::ShareKey(root) => root,
            Self::Announce(rotation) => &rotation.old,
            Self::Switch(rotation) | Self::Retire(rotation) => &rotation.new,
        }
    }

    fn roots(&self) -> impl Iterator<Item = &Root> {
        let other = match self {
            Self::Announce(rotation) => Some(&rotation.new),
            Self::Switch(rotation) => Some(&rotation.old),
            Self::ShareKey(_) | Self::Retire(_) => None,
        };
        std::iter::once(self.issuer()).chain(other)
    }
}

/// Hashes of the roots that some node trusts and that are not `known`.
pub(super) fn unknown_roots(report: &Report, known: &[&[u8]]) -> BTreeSet<String> {
    let trusted = reported_roots(report).flat_map(|roots| &roots.roots);
    trusted.filter(|root| !known.contains(&root.as_slice())).map(|root| root_hash(root)).collect_tree()
}

pub(super) fn reported_roots(report: &Report) -> impl Iterator<Item = &HubRoots> {
    report.nodes.iter().filter_map(|node| node.roots.as_ref())
}

#[cfg(test)]
mod tests {
    use hub_client::RootDirectory;
    use mesh::model::{MeshId, TrustDomain};

    use super::*;

    fn rotation() -> Rotation {
        let (place, mesh) = (tempfile::tempdir().unwrap(), MeshId::new("demo").unwrap());
        identity::ClusterCa::create(&place.path().join("ca"), &TrustDomain::of_hub(&mesh)).unwrap();
        RootDirectory::new(place.path(), &mesh).begin_rotation().unwrap()
    }

    fn voters(roots: [&Option<HubRoots>; 3]) -> Report {
        let node = |(id, roots)| NodeCertificate { id, roots, voter: true, renews: true, ..Default::default() };
        Report { nodes: (1..).zip(roots.map(Clone::clone)).map(node).collect(), ..Report::default() }
    }

    #[test]
    fn roots_are_sent_once_and_again_if_a_node_has_others_as_new() {
        let (ours, theirs) = (rotation(), rotation());
        let [sent, rival] =
            [&ours, &theirs].map(|of| Step::Announce(of).request(&Report::default(), &[]).unwrap().roots);
        let step = Step::Announce(&ours);
        assert!(step.request(&voters([&sent, &Some(HubRoots::default()), &None]), &[]).is_none());
        assert_eq!(step.request(&voters([&sent, &rival, &sent]), &[]).unwrap().roots.unwrap().generation, 2);
    }

    #[test]
    fn restored_nodes_are_told_which_roots_were_retired() {
        let Rotation { old, new } = rotation();
        let sent = Step::ShareKey(&new).request(&Report::default(), &[old.hash()]).unwrap();
        assert_eq!(sent.roots.unwrap().former_issuers, [old.hash()]);
    }

    #[test]
    fn learners_do_not_make_a_quorum() {
        let rotation = rotation();
        let step = Step::Switch(&rotation);
        let sent = step.request(&Report::default(), &[]).unwrap().roots;
        let mut report = voters([&sent, &sent, &None]);
        assert!(step.has_quorum(&report));
        assert_eq!(Vec::from_iter(step.pending(&report).into_keys()), [Party::Node(3)]);
        report.nodes[0].voter = false;
        assert!(!step.has_quorum(&report));
    }
}
