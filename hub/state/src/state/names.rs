//! Whether a cluster may take a name without an operator's decision.

use mesh::model::ClusterName;

use crate::key::Key;
use crate::record::RecordKey;
use crate::refusal::Refusal;
use crate::state::State;

/// What the hub knows about a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NameState {
    /// No member has or had the name.
    Free,
    /// A member has the name.
    Member,
    /// The member with this name has left, was removed, or is leaving.
    Removed,
}

pub(super) fn check_name_is_free(state: &State, cluster: &ClusterName) -> Result<(), Refusal> {
    let why = match state.name_state(cluster) {
        NameState::Free => return Ok(()),
        NameState::Member => format!(
            "the name {cluster} belongs to a member with another CA\nhint: use another name; to replace that member, an \
             operator removes it and runs `hubctl token create --cluster {cluster} --reuse-name`"
        ),
        NameState::Removed => format!(
            "{cluster} was removed from the mesh, and returns only with a token\nhint: use another name, or ask an operator \
             to run `hubctl token create --cluster {cluster} --reuse-name`"
        ),
    };

    Err(Refusal::Invalid { why })
}

impl State {
    /// Whether a name is free, in use, or reserved.
    pub fn name_state(&self, cluster: &ClusterName) -> NameState {
        let drain = self.resources.get(&Key::Drain(cluster.clone())).and_then(|it| it.value.drain());
        let is_leaving = drain.is_some_and(|(drain, _)| drain.leaving);

        if is_leaving || self.records.contains_key(&RecordKey::FormerMember(cluster.clone())) {
            NameState::Removed
        } else if self.cluster(cluster).is_some() {
            NameState::Member
        } else {
            NameState::Free
        }
    }
}
