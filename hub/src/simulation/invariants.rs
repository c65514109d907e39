//! What must hold whenever any node has applied something, and whenever a client gets an answer.

use std::collections::BTreeMap;

use hub_state::{Key, Kind, SignedFact, State, Statement, Value, Viewer, projection};

/// The member with several instances. Each exports a service that has its id as the name.
pub(super) const DUPLICATED: &str = "twin";

/// Every state that any node ever had, and every write that was acknowledged.
#[derive(Default)]
pub(super) struct Invariants {
    /// By log index.
    states: BTreeMap<u64, State>,
    /// By revision.
    acknowledged: BTreeMap<u64, SignedFact>,
    /// The highest revision that any client was told.
    pub(super) told: u64,
}

impl Invariants {
    /// A node has this state at this index.
    pub(super) fn observe(&mut self, index: u64, state: &State) {
        if let Some(known) = self.states.get(&index) {
            return assert!(known == state, "two states at index {index}");
        }
        let loaded = State::from_rows(&state.rows()).expect("the state loads");
        assert!(loaded == *state, "the state at index {index} is another when it is loaded");
        self.states.range(..index).next_back().inspect(|(_, earlier)| check_succession(earlier, state));
        self.states.range(index..).next().inspect(|(_, later)| check_succession(state, later));
        self.acknowledged.iter().for_each(|(revision, fact)| check_kept(state, *revision, fact));
        check_projections(state);
        self.states.insert(index, loaded);
    }

    /// A write was acknowledged with this revision.
    pub(super) fn acknowledge(&mut self, revision: u64, fact: SignedFact) {
        self.states.values().for_each(|state| check_kept(state, revision, &fact));
        assert!(self.acknowledged.insert(revision, fact).is_none(), "two writes have revision {revision}");
        self.told = self.told.max(revision);
    }

    pub(super) fn acknowledged(&self) -> usize {
        self.acknowledged.len()
    }

    /// Differs between two runs that went differently.
    pub(super) fn trace(&self) -> Vec<(u64, u64)> {
        self.states.iter().map(|(index, state)| (*index, state.revision())).collect()
    }
}

/// An acknowledged write is in every later state, or a later write of its key is.
fn check_kept(state: &State, revision: u64, fact: &SignedFact) {
    if state.revision() < revision {
        return;
    }
    let kept = state.resources().get(&fact.content.key()).is_some_and(|stored| match stored.value.signed() {
        Some(same) if same == fact => stored.revision == revision,
        Some(later) => later.content.serial > fact.content.serial && stored.revision > revision,
        None => false,
    });
    assert!(kept, "the write of revision {revision} is lost or repeated at revision {}", state.revision());
}

fn check_succession(earlier: &State, later: &State) {
    assert!(earlier.revision() <= later.revision() && earlier.feature_level() <= later.feature_level());
    assert!(earlier.history_id().is_none_or(|id| later.history_id() == Some(id)), "the history id changed");
    check_fences(earlier, later);
    for (key, before) in earlier.resources() {
        match (&before.value, later.resources().get(key).map(|after| &after.value)) {
            (Value::Signed(before), Some(Value::Signed(after))) => {
                assert!(before.content.serial <= after.content.serial, "the serial of {key} fell");
            }
            (Value::Lease(before), Some(Value::Lease(after))) => {
                assert!(before.epoch < after.epoch || before == after, "two leases {key} of epoch {}", after.epoch);
                assert_eq!(after.live, after.epoch % 2 == 1, "{key} was granted or ended twice in a row");
            }
            (Value::Address(before), Some(Value::Address(after))) => assert_eq!(before.number, after.number, "{key}"),
            (_, after) => assert!(after.is_some(), "{key} is gone, though no client deletes"),
        }
    }
}

/// While the name does not change hands, a fenced instance stays fenced and writes nothing.
fn check_fences(earlier: &State, later: &State) {
    let twin = DUPLICATED.parse().unwrap();
    let [before, after] = [earlier, later].map(|state| state.instances(&twin));
    assert!(before.holder_epoch <= after.holder_epoch, "a holder epoch fell");
    if before.holder_epoch < after.holder_epoch {
        return;
    }
    assert_eq!(before.holder, after.holder, "two holders have one epoch");
    for id in before.fenced.iter().map(|it| &it.instance.id) {
        assert!(!after.is_held_by(id) && after.fenced.iter().any(|it| it.instance.id == *id), "{id} lost its fence");
        let key = Key::Export(twin.clone(), format!("default/{id}").parse().unwrap());
        assert_eq!(earlier.resources().get(&key), later.resources().get(&key), "{id} wrote while it was fenced");
    }
}

fn check_projections(state: &State) {
    for member in state.resources().keys().filter(|key| key.kind() == Kind::Cluster).filter_map(Key::cluster) {
        let visible = projection(state.resources(), &Viewer::Cluster(member.clone()));
        for fact in state.resources().values().filter_map(|resource| resource.value.signed()) {
            let Statement::Export { to_clusters, .. } = &fact.content.statement else { continue };
            let offered = fact.content.cluster == *member || to_clusters.is_empty() || to_clusters.contains(member);
            assert_eq!(visible.contains_key(&fact.content.key()), offered, "{member} and {}", fact.content.key());
        }
    }
}
