//! The caller as the keeper of the hub's decisions, and an operator who makes some (ADR 56).

use std::time::Duration;

use hub_state::{Action, Content, Decision, HandIn, HistoryId, Leave, LeaveStep, Role, State, Tagged};
use mesh::model::{ClusterName, Scope};

use super::leader::{Leader, caller, member};
use crate::simulation::dice::Dice;

/// What the caller keeps.
pub(super) struct Keeper {
    history_id: Option<HistoryId>,
    decisions: Vec<Decision>,
}

impl Keeper {
    pub(super) fn new(state: &State) -> Self {
        Self { history_id: state.history_id(), decisions: state.decisions() }
    }

    /// Hands the decisions to a restored hub, checks that all are in effect again, and keeps those that are new.
    pub(super) fn follow(&mut self, leader: &mut Leader, now: Duration) {
        if self.history_id != leader.state.history_id() {
            let hand_in = HandIn { decisions: self.decisions.clone(), completed_by: Some(caller()) };
            leader.commit(Action::ReturnDecisions(Tagged(hand_in)), now);

            assert_eq!(contents(&leader.state.decisions()), contents(&self.decisions), "the restore undid a decision");
            assert!(leader.state.returned().iter().all(|it| !it.is_waiting), "{:?}", leader.state.returned());
        }

        let known = |new: Decision| self.decisions.iter().find(|it| it.content == new.content).cloned().unwrap_or(new);
        self.decisions = leader.state.decisions().into_iter().map(known).collect();
        self.history_id = leader.state.history_id();
    }
}

fn contents(decisions: &[Decision]) -> Vec<&Content> {
    decisions.iter().map(|it| &it.content).collect()
}

/// Sets a scope of the simulated member, or lets another cluster join or leave.
pub(super) fn decide(leader: &mut Leader, dice: &Dice, now: Duration) {
    if dice.percent(40) {
        let may_export = dice.pick(&["a", "b", "a,b", "*"]).parse().unwrap();
        let replaces_set_at_ms = leader.state.scope_of_name(&member()).map_or(0, |it| it.set_at_ms);
        let scope = Scope { may_export, ..Scope::unrestricted() };
        return leader.commit(Action::SetScope { cluster: member(), scope, replaces_set_at_ms }, now);
    }

    let cluster: ClusterName = dice.pick(&["north", "south"]).parse().unwrap();
    if leader.state.cluster(&cluster).is_none() {
        return leader.join(cluster, now);
    }
    for step in [LeaveStep::Withdraw, LeaveStep::Remove] {
        let leave = Leave { cluster: cluster.clone(), role: Role::Operator, force: true, step };
        leader.commit(Action::Leave(leave), now);
    }
}
