//! The part of the state that a mesh file describes.

use mesh::model::{ClusterName, Scope};
use serde::Serialize;

use super::restriction;
use crate::join_entry::JoinEntry;
use crate::key::Kind;
use crate::quota::QuotaOverrides;
use crate::state::State;
use crate::state::names::NameState;
use crate::tagged::Tagged;
use crate::{FeatureLevel, format};

/// Who may join, and who has. It has no secret, and nothing that agents change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MeshView {
    /// The join entries, by name. The entry of a member has that member's scope.
    pub joins: Vec<JoinEntry>,
    /// The members, and the listed clusters that have a quota before their join, by name.
    pub members: Vec<MemberView>,
}

/// One element of [`MeshView::members`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MemberView {
    /// The member's name.
    pub cluster: ClusterName,
    /// Its rights; `None` for all.
    pub scope: Option<Scope>,
    /// Its limits that are not the defaults.
    pub quota: QuotaOverrides,
    /// Whether it has yet to join. Its join must change the version, or a plan could remove a member that nobody saw.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_awaited: bool,
}

impl MeshView {
    /// Names the content, with its 128-bit FNV-1a hash. The log has such names, so the encoding of a view never changes.
    pub fn version(&self) -> String {
        const OFFSET: u128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d;
        const PRIME: u128 = 0x0000_0000_0100_0000_0000_0000_0000_013b;

        let bytes = format::encode(FeatureLevel::TAGGED, &Tagged(self));
        let hash = bytes.into_iter().fold(OFFSET, |hash, byte| (hash ^ u128::from(byte)).wrapping_mul(PRIME));
        format!("{hash:032x}")
    }
}

impl State {
    /// The mesh as a file describes it. Sites come and go without a file, so the view has only those that have a join
    /// entry, and those for which `shows_site` holds.
    pub fn mesh_view(&self, shows_site: impl Fn(&ClusterName) -> bool) -> MeshView {
        let entry = |entry: &JoinEntry| JoinEntry { scope: self.scope_in_file(&entry.cluster), ..entry.clone() };
        let joins = self.join_entries().map(entry).collect();

        let members = self.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster()).filter(|cluster| {
            let is_shown = !self.is_site(cluster) || self.join_entry(cluster).is_some() || shows_site(cluster);
            is_shown && self.name_state(cluster) == NameState::Member
        });
        let awaited = self
            .join_entries()
            .map(|entry| &entry.cluster)
            .filter(|cluster| self.is_awaited(cluster) && self.quota_overrides(cluster) != QuotaOverrides::default());
        let mut names = Vec::from_iter(members.chain(awaited));
        names.sort_unstable();

        let member = |cluster: &ClusterName| MemberView {
            cluster: cluster.clone(),
            scope: self.scope_in_file(cluster),
            quota: self.quota_overrides(cluster),
            is_awaited: self.is_awaited(cluster),
        };
        MeshView { joins, members: names.into_iter().map(member).collect() }
    }

    /// The one scope that a name has in the file: the member's, or else its join entry's. `None` for all rights.
    pub fn scope_in_file(&self, cluster: &ClusterName) -> Option<Scope> {
        match self.name_state(cluster) {
            NameState::Member => restriction(&self.scope_of_name(cluster)?.scope),
            NameState::Free | NameState::Removed => self.join_entry(cluster)?.scope.clone(),
        }
    }
}
