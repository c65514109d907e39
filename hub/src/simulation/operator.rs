//! An operator who changes the hub whatever the nemesis does, and repeats each command until it succeeds.

use std::sync::Arc;

use hub_state::FeatureLevel;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use super::world::{World, addresses_of};
use crate::consensus::MemberChange;
use crate::raft_types::NodeId;

const ACTOR: &str = "operator";

pub(super) struct Operator {
    world: Arc<World>,
    voters: Vec<NodeId>,
    highest_id: NodeId,
    pub(super) member_changes: u64,
}

impl Operator {
    pub(super) fn new(world: &Arc<World>) -> Self {
        Self { world: Arc::clone(world), voters: world.ids(), highest_id: world.setup.voters, member_changes: 0 }
    }

    /// Finishes what it has begun when it is told to stop.
    pub(super) async fn run(mut self, stop: CancellationToken) -> Self {
        let (world, dice) = (Arc::clone(&self.world), self.world.dice.clone());
        while !world.has_converged() {
            dice.pause(100..200).await;
        }
        if world.setup.level < FeatureLevel::LATEST {
            self.upgrade().await;
        }
        let pause = dice.pick(&[2000, 15_000, 100_000]);
        while stop.run_until_cancelled(dice.pause(0..pause)).await.is_some() {
            let (ids, voters) = (world.ids(), self.voters.len());
            match dice.number(0..4) {
                0 if ids.len() < 6 => self.add_voter().await,
                1 if ids.len() < 6 => {
                    let id = self.provision();
                    self.change(id, MemberChange::AddLearner(addresses_of(id))).await;
                }
                2 if voters > 1 => self.remove(dice.pick(&ids)).await,
                3 if voters > 2 => {
                    let lost = dice.pick(&self.voters);
                    world.note(("wiped", lost));
                    world.wipe(lost);
                    dice.pause(0..8000).await;
                    self.remove(lost).await;
                    self.add_voter().await;
                }
                _ => {}
            }
        }
        self
    }

    /// Node by node, sometimes back, with attempts to raise the level too early.
    async fn upgrade(&self) {
        let (world, dice) = (&self.world, &self.world.dice);
        world.network.links().previous_release = self.voters.iter().copied().collect();
        let back = dice.pick(&self.voters);
        let steps = [(back, true), (back, false)].into_iter().chain(self.voters.iter().map(|id| (*id, true)));
        for (id, forwards) in steps {
            world.note(("upgraded", id, forwards));
            world.process(id).kill();
            match forwards {
                true => world.network.links().previous_release.remove(&id),
                false => world.network.links().previous_release.insert(id),
            };
            world.start(id);
            dice.pause(0..2000).await;
            if forwards && !world.network.links().previous_release.is_empty() && dice.percent(30) {
                self.raise_at(id).await.expect_err("a node is not upgraded");
            }
        }
        while self.raise_at(dice.pick(&self.voters)).await.is_err() {
            dice.pause(100..500).await;
        }
    }

    async fn raise_at(&self, id: NodeId) -> Result<(), Status> {
        let listener = self.world.network.connect(id)?;
        listener.serve(listener.node.raise_feature_level(ACTOR.to_owned(), FeatureLevel::LATEST)).await.map(drop)
    }

    fn provision(&mut self) -> NodeId {
        self.highest_id += 1;
        self.world.provision(self.highest_id, &[&self.voters[..], &[self.highest_id]].concat());
        self.highest_id
    }

    pub(super) async fn add_voter(&mut self) {
        let id = self.provision();
        self.change(id, MemberChange::AddVoter(addresses_of(id))).await;
        self.voters.push(id);
    }

    /// The node keeps running for a while.
    pub(super) async fn remove(&mut self, id: NodeId) {
        self.change(id, MemberChange::Remove).await;
        self.voters.retain(|voter| *voter != id);
        self.world.dice.pause(0..4000).await;
        self.world.retire(id);
    }

    async fn change(&mut self, id: NodeId, change: MemberChange) {
        self.world.note((&change, id));
        while let Err(status) = self.try_change(self.world.dice.pick(&self.voters), id, change.clone()).await {
            self.world.note(status.message());
            self.world.dice.pause(100..500).await;
        }
        self.member_changes += 1;
    }

    /// Asks the node `at` once.
    pub(super) async fn try_change(&self, at: NodeId, id: NodeId, change: MemberChange) -> Result<(), Status> {
        let listener = self.world.network.connect(at)?;
        listener.serve(listener.node.change_member(ACTOR.to_owned(), id, change)).await
    }
}
