//! Finds the members that a cluster does not accept, and those that do not accept it. Pure.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::Imports;
use mesh::CollectTree as _;

/// How a cluster came to be a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::commands::join) enum Arrival {
    /// The agent has created a new CA. No member can have accepted that CA yet, so acceptance is the operator's next
    /// step.
    First,
    /// The cluster has the CA of an earlier installation, and should work as that installation did.
    Restored,
    /// The cluster has the CA of an earlier installation, and the operator has passed `--allow-unaccepted`.
    RestoredWithGaps,
    /// The cluster was already installed.
    Repeated,
}

/// What is known of a cluster and the other members.
pub(super) struct Observed<'a> {
    pub(super) cluster: &'a str,
    pub(super) context: &'a str,
    pub(super) imports: Imports,
    /// The fingerprints that an operator has accepted, by member.
    pub(super) fingerprints: BTreeMap<String, String>,
    /// The clusters and identities that this cluster has revoked.
    pub(super) revoked: BTreeSet<String>,
    pub(super) peers: Vec<Peer>,
    /// All members, each with the fingerprints of its CA and that CA's predecessors. `None` if the operator could not
    /// ask the hub.
    pub(super) members: Option<BTreeMap<String, Vec<String>>>,
}

/// Another member whose agent has answered.
pub(super) struct Peer {
    pub(super) cluster: String,
    pub(super) context: String,
    pub(super) imports: Imports,
    /// The clusters and identities that this member has revoked.
    pub(super) revoked: BTreeSet<String>,
}

/// A reason why two members cannot exchange calls, with its remedy.
#[derive(Debug)]
pub(super) struct Gap {
    pub(super) what: String,
    pub(super) remedy: String,
    /// Whether an earlier installation of the cluster could probably exchange these calls.
    pub(super) is_loss: bool,
}

/// The gaps of a cluster that has joined, divided by their effect on the command.
#[derive(Debug)]
pub(super) struct Verdict {
    /// The gaps that make the command fail.
    pub(super) lost: Vec<Gap>,
    /// The gaps that only cause a warning.
    pub(super) pending: Vec<Gap>,
}

impl Observed<'_> {
    /// Decides which gaps are errors and which are warnings.
    pub(super) fn verdict(&self, arrival: Arrival) -> Verdict {
        let mut gaps = self.gaps();
        if matches!(arrival, Arrival::Restored | Arrival::RestoredWithGaps) {
            gaps.extend(self.missing_revocations());
        }

        let (lost, pending) = gaps.into_iter().partition(|gap| gap.is_loss && arrival == Arrival::Restored);
        Verdict { lost, pending }
    }

    fn gaps(&self) -> Vec<Gap> {
        let rejecting = self.peers.iter().filter(|peer| peer.imports.unaccepted().any(|it| it == self.cluster));
        let of_peers = rejecting.map(|Peer { cluster, context, imports, .. }| Gap {
            what: format!("{cluster} has not accepted {}", self.cluster),
            remedy: remedy(self.cluster, Some(self.context), context),
            is_loss: imports.knows(self.cluster),
        });
        self.own_gaps().into_iter().chain(of_peers).collect()
    }

    /// Returns the revocations that other members have and this cluster lacks, for example because its backup is older.
    /// They never count as losses, because members may differ on purpose.
    fn missing_revocations(&self) -> Vec<Gap> {
        let mut missing = BTreeMap::new();
        for peer in &self.peers {
            let subjects = peer.revoked.difference(&self.revoked).filter(|subject| *subject != self.cluster);
            missing.extend(subjects.map(|subject| (subject, &peer.cluster)));
        }

        let gap = |(subject, peer)| Gap {
            what: format!("{peer} has revoked {subject}, but the restored {} has not", self.cluster),
            remedy: "if that was after the backup, repeat `hubctl trust revoke` now".to_owned(),
            is_loss: false,
        };
        missing.into_iter().map(gap).collect()
    }

    /// Returns a gap for each member that this cluster has not accepted, including members that it cannot see yet.
    ///
    /// The hub shows a cluster only the members with which it exchanges services, and a restored cluster may export
    /// nothing yet. With manual acceptance, the cluster will reject the hidden members that it does not know.
    fn own_gaps(&self) -> Vec<Gap> {
        let Self { cluster, context, imports, .. } = self;
        let is_manual = self.is_manual();
        let accepts_nobody = is_manual && imports.clusters.is_empty() && self.fingerprints.is_empty();
        let peer = |name: &str| self.peers.iter().find(|it| it.cluster == name);

        let rejected: BTreeSet<&str> = imports.unaccepted().chain(self.with_another_ca()).collect_tree();
        let others = self.members.iter().flat_map(BTreeMap::keys).chain(self.peers.iter().map(|it| &it.cluster));
        let is_unknown = |name: &&str| name != cluster && self.trusted_roots(name).next().is_none();
        let hidden = others.map(String::as_str).filter(|name| is_manual && is_unknown(name));
        let names: BTreeSet<&str> = hidden.chain(rejected.iter().copied()).collect_tree();

        if names.is_empty() && accepts_nobody && self.members.is_none() {
            let remedy = format!("for each member, {}", remedy("NAME", None, context));
            return vec![Gap { what: format!("{cluster} has not accepted any member"), remedy, is_loss: true }];
        }
        let gap = |name: &str| Gap {
            what: format!("{cluster} has not accepted {name}"),
            remedy: remedy(name, peer(name).map(|it| it.context.as_str()), context),
            is_loss: accepts_nobody
                || rejected.contains(name)
                || peer(name).is_some_and(|it| it.imports.knows(cluster)),
        };
        names.into_iter().map(gap).collect()
    }

    /// Returns the members whose CA is neither a root that the cluster trusts for them, nor a successor of such a root.
    fn with_another_ca(&self) -> impl Iterator<Item = &str> {
        let is_changed = |(name, lineage): &(&String, &Vec<String>)| {
            let is_pinned = self.imports.knows(name) || (self.is_manual() && self.fingerprints.contains_key(*name));
            is_pinned && !self.trusted_roots(name).any(|root| lineage.contains(root))
        };
        self.members.iter().flatten().filter(is_changed).map(|(name, _)| name.as_str())
    }

    fn is_manual(&self) -> bool {
        self.imports.manual_acceptance == Some(true)
    }

    fn trusted_roots(&self, member: &str) -> impl Iterator<Item = &String> {
        let known = self.imports.clusters.iter().find(|it| it.cluster == member);
        known.into_iter().flat_map(|it| &it.bundle.roots).chain(self.fingerprints.get(member))
    }
}

/// Returns the instruction that makes the cluster of `context` accept `member`. The fingerprint must come from that
/// member, never from the hub.
fn remedy(member: &str, context_of_member: Option<&str>, context: &str) -> String {
    let accept = format!("hubctl trust accept {member} --context {context} --fingerprint");
    match context_of_member {
        Some(other) => format!("run `{accept} \"$(hubctl trust fingerprint --context {other})\"`"),
        None => format!("run `{accept} …` with the output of `hubctl trust fingerprint` in that member"),
    }
}

#[cfg(test)]
mod tests;
