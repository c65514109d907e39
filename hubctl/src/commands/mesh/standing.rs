//! Clusters that are cut off from the mesh although they run: revoked clusters, and clusters that the hub does not list.
//! A restored hub can have both. Pure.

use std::collections::BTreeSet;

use super::reachability::{Observations, revoked_by};
use crate::installation::Cluster;

/// What the hub and the clusters say about who belongs to the mesh.
#[derive(Debug)]
pub(in crate::commands) struct Standing {
    /// The hub's members; `None` if the hub does not respond.
    pub(in crate::commands) members: Option<BTreeSet<String>>,
    /// The clusters that consider themselves part of the hub's mesh.
    pub(in crate::commands) joined: Vec<String>,
    pub(in crate::commands) observations: Observations,
}

/// The clusters of one mesh. A cluster that could not be queried has no mesh ID, and its name may be a guess.
pub(in crate::commands) fn joined(clusters: &[Cluster], mesh_id: &str) -> Vec<String> {
    clusters.iter().filter(|cluster| cluster.mesh_id == mesh_id).map(|cluster| cluster.name.clone()).collect()
}

/// Names the running copies of a member, if it has any.
pub(in crate::commands) fn copies_problem(name: &str, copies: &[String]) -> Option<String> {
    let hint = format!("stop it, or give it the name with `hubctl cluster handover {name} --to <instance>`");
    (!copies.is_empty()).then(|| format!("a copy of {name} is running: {}; hint: {hint}", copies.join(", ")))
}

impl Standing {
    /// Why a cluster is cut off, with a hint.
    pub(in crate::commands) fn problem(&self, name: &str) -> Option<String> {
        let revoking = revoked_by(name, &self.observations).join(", ");
        Some(match (revoking.as_str(), self.is_member(name)) {
            ("", _) if self.is_removed(name) => format!(
                "{name} is not a member of the mesh: it was removed, or the hub was restored from a backup taken before \
                 it joined; hint: join it again with `hubctl token create --cluster {name}`"
            ),
            ("", _) => return None,
            (_, Some(true)) => format!(
                "{name} is revoked by {revoking}, but is a member at the hub; hint: remove it with `hubctl trust revoke \
                 {name}`, or trust it again with `hubctl trust unrevoke {name}`"
            ),
            _ => format!("{name} is revoked by {revoking}; hint: `hubctl trust revocations` shows the reason"),
        })
    }

    /// Whether a cluster considers itself part of the mesh, while the hub does not.
    pub(in crate::commands) fn is_removed(&self, name: &str) -> bool {
        self.is_member(name) == Some(false) && self.joined.iter().any(|cluster| cluster == name)
    }

    fn is_member(&self, name: &str) -> Option<bool> {
        self.members.as_ref().map(|members| members.contains(name))
    }

    /// The revocation that stops traffic between two clusters, in both directions.
    pub(in crate::commands) fn revocation_between(&self, one: &str, other: &str) -> Option<String> {
        [(one, other), (other, one)].into_iter().find_map(|(by, subject)| {
            let is_revoked = self.observations.get(by)?.revoked.iter().any(|revoked| revoked == subject);
            is_revoked.then(|| format!("{subject} is revoked by {by}"))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::reachability::{Observed, Testimony};
    use super::*;

    #[test]
    fn only_a_cluster_that_is_not_revoked_is_told_to_join_again() {
        let names = |names: &str| names.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let of_east = Observed { revoked: names("west evicted"), ..Observed::default() };
        let mut standing = Standing {
            members: Some(BTreeSet::from_iter(names("east west"))),
            joined: names("east west evicted late"),
            observations: [("east".to_owned(), of_east)].into(),
        };
        for (name, hint) in
            [("west", "`hubctl trust revoke west`"), ("evicted", "trust revocations"), ("late", "token create")]
        {
            assert!(standing.problem(name).unwrap().contains(hint), "{name}");
        }
        assert_eq!(["east", "of-another-mesh"].map(|name| standing.problem(name)), [None, None]);
        assert_eq!(standing.revocation_between("west", "east").unwrap(), "west is revoked by east");
        assert_eq!(standing.revocation_between("west", "late"), None);
        let states =
            [true, false].map(|lease| Testimony::of(&standing.observations).evaluate("west", lease).to_string());
        assert_eq!(states, ["revoked by east", "revoked by east; unknown"]);
        standing.members = None;
        assert_eq!(standing.problem("late"), None);
    }
}
