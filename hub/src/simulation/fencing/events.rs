//! What can happen to a member, its hub and its caller.
//!
//! The limits of ADR 42 are left out: a clone of a machine's memory, and a snapshot of etcd that the hub cannot tell from its
//! original.

use std::time::Duration;

use api::hub::Instance;
use hub_client::{Lineage, Verdict};
use hub_state::{Action, HistoryId};

use super::caller::Caller;
use super::installation::{Disk, Ground, Installation};
use super::keeper;
use super::leader::member;
use super::world::World;

/// The largest error of one clock, in either direction. The clocks of a mesh may differ by ten minutes.
const CLOCK_ERROR_MAX_MS: u64 = 300_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    RestartAgent,
    RestartGateway,
    RestartCaller,
    Reboot,
    Pause,
    StepClock,
    StepHubClock,
    /// `instance.json` is empty when the agents start again.
    DamageVerdict,
    /// `lineage.json` is empty when the agents start again. This happens only on machines, because Secrets are not
    /// damaged in that way.
    DamageLineage,
    CutFromHub,
    CutFromCaller,
    /// The hub runs, but no member reaches it.
    CutHub,
    ChangeLeader,
    /// An operator sets a scope, or lets another cluster join or leave.
    Decide,
    BackUpHub,
    /// The hub is restored from any of its backups.
    RestoreHub,
    BackUp,
    /// An installation is lost, and its last backup is restored.
    Restore,
    /// An installation is lost, and a new one joins with its keys.
    Reinstall,
    StartCopy,
    StartReplacement,
    StopOne,
    HandOver,
}

impl Event {
    pub(super) const WITHOUT_COPIES: &[Self] = &[
        Self::RestartAgent,
        Self::RestartGateway,
        Self::RestartCaller,
        Self::Reboot,
        Self::Pause,
        Self::StepClock,
        Self::StepHubClock,
        Self::DamageVerdict,
        Self::DamageLineage,
        Self::CutFromHub,
        Self::CutFromCaller,
        Self::CutHub,
        Self::ChangeLeader,
        Self::Decide,
        Self::Decide,
        Self::BackUpHub,
        Self::RestoreHub,
        Self::BackUp,
        Self::Restore,
        Self::Reinstall,
    ];
    pub(super) const WITH_COPIES: &[Self] =
        &[Self::BackUp, Self::StartCopy, Self::StartCopy, Self::StartReplacement, Self::StopOne, Self::HandOver];
}

/// A backup of a machine's directory, or a snapshot of etcd.
#[derive(Clone)]
pub(super) struct Backup {
    surroundings: Instance,
    disk: Disk,
}

impl World {
    /// Starts an event that lasts for `duration`. `index` is the installation that the event concerns, if any.
    pub(super) fn meet(&mut self, event: Event, index: usize, duration: Duration) {
        let until = self.now + duration;
        let clock_error_ms = self.dice.number(0..2 * CLOCK_ERROR_MAX_MS) as i64 - CLOCK_ERROR_MAX_MS as i64;
        println!("{:.1?}: {event:?} for {duration:.1?}, at {}", self.now, self.installations[index].id());

        let installation = &mut self.installations[index];
        match event {
            Event::RestartAgent => installation.restart_agent(duration),
            Event::RestartGateway => installation.restart_gateway(),
            Event::RestartCaller => self.caller = Caller::new(self.start + self.now),
            Event::Reboot => installation.reboot(until),
            Event::Pause => installation.runs_from = until,
            Event::StepClock => installation.clock_error_ms = clock_error_ms,
            Event::StepHubClock => self.leader.clock_error_ms = clock_error_ms,
            Event::DamageVerdict => {
                installation.disk.verdict = Some(Verdict::default());
                installation.restart_agents();
            }
            Event::DamageLineage if installation.ground == Ground::Machine => {
                installation.disk.lineage = Lineage::default();
                installation.restart_agents();
            }
            Event::DamageLineage => {}
            Event::CutFromHub => installation.reaches_hub_from = until,
            Event::CutFromCaller => installation.reaches_caller_from = until,
            Event::CutHub => self.hub_is_reached_from = until,
            Event::ChangeLeader => self.leader.change(until),
            Event::Decide => self.decide(),
            Event::BackUpHub => self.hub_backups.push(self.leader.state.clone()),
            Event::RestoreHub => self.restore_hub(until),
            Event::BackUp => {
                let surroundings = installation.surroundings.clone();
                let disk = installation.disk.clone();
                self.backup = Some(Backup { surroundings, disk });
            }
            Event::Restore | Event::Reinstall | Event::StartCopy | Event::StartReplacement => {
                self.install(event, index)
            }
            Event::StopOne if self.installations.len() > 1 => drop(self.installations.remove(index)),
            Event::StopOne => {}
            Event::HandOver => self.hand_over(index),
        }
    }

    fn install(&mut self, event: Event, index: usize) {
        let ground = self.installations[index].ground;
        let mut new = match (&self.backup, event) {
            (Some(Backup { surroundings, disk }), Event::Restore | Event::StartCopy) => {
                let surroundings = (ground == Ground::Kubernetes).then(|| surroundings.clone());
                Installation::new(ground, surroundings, disk.clone(), &self.dice)
            }
            _ => Installation::new(ground, None, Disk::default(), &self.dice),
        };
        new.reaches_hub_from = self.now + Duration::from_secs(self.dice.pick(&[0, 0, 0, 20]));

        let is_behind = new.disk.lineage.checkpoint_count < self.leader.state.checkpoint(&member(), &new.id()).count;
        let is_lost = matches!(event, Event::Restore | Event::Reinstall);
        let mut others = self.installations.iter().enumerate().filter(|(other, _)| !is_lost || *other != index);
        if others.any(|(_, it)| it.id() == new.id()) && !is_behind {
            return;
        }

        if is_lost {
            self.installations.remove(index);
        } else {
            self.has_had_copies = true;
        }
        println!("  {} starts", new.id());
        self.installations.push(new);
    }

    /// The caller follows the hub before and after, as it does while it is connected.
    fn decide(&mut self) {
        if !self.is_hub_up() {
            return;
        }

        self.keeper.follow(&mut self.leader, self.now);
        keeper::decide(&mut self.leader, &self.dice, self.now);
        self.keeper.follow(&mut self.leader, self.now);
    }

    fn restore_hub(&mut self, elected_at: Duration) {
        // With older checkpoints, the hub could not tell which of two installations with one ID is behind.
        if self.has_twins() {
            return;
        }

        let backup = self.hub_backups[self.dice.index(self.hub_backups.len())].clone();
        let history = HistoryId(u128::from(self.dice.number(0..u64::MAX)).to_be_bytes());
        self.leader.restore(backup, history, elected_at);
    }

    /// Gives the name to an installation, if the hub lists it.
    pub(super) fn hand_over(&mut self, index: usize) {
        let instance = self.installations[index].id();
        if self.is_hub_up() && self.leader.instances().fenced.iter().any(|it| it.instance.id == instance) {
            self.leader.commit(Action::HandOver { cluster: member(), instance }, self.now);
            self.note_handover();
        }
    }
}
