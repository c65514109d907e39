//! One machine or cluster that has the member's keys: its stored state, its agents and its gateway.

use std::time::{Duration, Instant};

use api::hub::{Instance, InstanceClaim, RenewLeaseResponse, Standing};
use hub_client::{Fence, Lineage, OwnInstance, Verdict};
use mesh::model::HolderEpoch;
use mesh::transport::Greeting;

use super::leader::{EPOCH_MS, LEASE};
use crate::simulation::dice::Dice;
use crate::timing::millis;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ground {
    /// One agent, and an ID for each boot.
    Machine,
    /// Two agents, and an ID that is in etcd.
    Kubernetes,
}

/// The stored state of an installation, which is also what a backup contains.
#[derive(Debug, Clone, Default)]
pub(super) struct Disk {
    pub(super) lineage: Lineage,
    pub(super) verdict: Option<Verdict>,
}

/// One agent process. Its times are on the installation's clock.
pub(super) struct Agent {
    pub(super) own: OwnInstance,
    pub(super) starts_at: Duration,
    /// Whether the hub has answered this process.
    pub(super) is_answered: bool,
    calls_at: Duration,
    is_late: bool,
    lineage_changed_at: Duration,
}

/// One machine or cluster that has the member's keys. Its times are on the world's clock, except for the times of its
/// agents.
pub(super) struct Installation {
    /// A random number that distinguishes this installation from all others, whatever instance ID it has.
    pub(super) number: u64,
    pub(super) ground: Ground,
    pub(super) surroundings: Instance,
    pub(super) disk: Disk,
    /// The agents. The first one that is running is the leader.
    pub(super) agents: Vec<Agent>,
    pub(super) gateway: Greeting,
    /// What the gateway has last heard from an agent.
    pub(super) fence: Fence,
    /// The installation's own clock, which stands still during a pause.
    pub(super) clock: Duration,
    pub(super) clock_error_ms: i64,
    /// The end of a pause or a reboot.
    pub(super) runs_from: Duration,
    pub(super) reaches_hub_from: Duration,
    pub(super) reaches_caller_from: Duration,
    dice: Dice,
}

impl Installation {
    /// Starts an installation. `surroundings` is set for a cluster that is restored from a snapshot of etcd, which has
    /// the surroundings of its original.
    pub(super) fn new(ground: Ground, surroundings: Option<Instance>, disk: Disk, dice: &Dice) -> Self {
        let number = dice.number(0..u64::MAX);
        let mut installation = Self {
            number,
            ground,
            surroundings: surroundings.unwrap_or_else(|| new_surroundings(dice)),
            disk,
            agents: Vec::new(),
            gateway: Greeting { process: 0, holder_epoch: HolderEpoch::Unconfirmed, place: number },
            fence: Fence::default(),
            clock: Duration::ZERO,
            clock_error_ms: 0,
            runs_from: Duration::ZERO,
            reaches_hub_from: Duration::ZERO,
            reaches_caller_from: Duration::ZERO,
            dice: dice.fork(),
        };

        installation.restart_agents();
        installation.restart_gateway();
        installation
    }

    pub(super) fn id(&self) -> String {
        self.disk.lineage.instance(&self.surroundings).id
    }

    fn agent(&self, starts_at: Duration) -> Agent {
        let own = OwnInstance::new(self.surroundings.clone(), self.disk.lineage, self.disk.verdict.clone());
        Agent { own, starts_at, is_answered: false, calls_at: starts_at, is_late: false, lineage_changed_at: starts_at }
    }

    pub(super) fn restart_agents(&mut self) {
        let count = if self.ground == Ground::Kubernetes { 2 } else { 1 };
        let starts_at = || self.clock + Duration::from_millis(self.dice.number(200..2000));
        self.agents = (0..count).map(|_| self.agent(starts_at())).collect();
    }

    /// Stops one agent for some time.
    pub(super) fn restart_agent(&mut self, after: Duration) {
        self.agents.remove(self.dice.index(self.agents.len()));
        self.agents.push(self.agent(self.clock + after));
    }

    /// Restarts the gateway. The new process has only its cache until an agent answers.
    pub(super) fn restart_gateway(&mut self) {
        self.gateway.process = self.dice.number(0..u64::MAX);
        if self.fence.is_open() {
            self.fence = Fence::Open(HolderEpoch::Unconfirmed);
        }
    }

    pub(super) fn reboot(&mut self, runs_from: Duration) {
        if self.ground == Ground::Machine {
            self.surroundings = new_surroundings(&self.dice);
        }
        self.gateway.place = self.dice.number(0..u64::MAX);
        self.runs_from = runs_from;
        self.restart_agents();
        self.restart_gateway();
    }

    pub(super) fn running_agents(&self) -> impl Iterator<Item = &Agent> {
        self.agents.iter().filter(|it| it.starts_at < self.clock)
    }

    /// Lets time pass: the leading agent stores its state, the other reads it, and the gateway follows.
    pub(super) fn advance(&mut self, step: Duration, start: Instant, now: Duration) {
        self.clock += step;
        for index in 0..self.agents.len() {
            if self.agents[index].starts_at >= self.clock {
                self.agents[index] = self.agent(self.agents[index].starts_at);
            }
        }

        let now_ms = (EPOCH_MS + millis(now)).saturating_add_signed(self.clock_error_ms);
        let now_ns = now_ms * 1_000_000 + self.number % 1_000_000;
        let interval = match self.ground {
            Ground::Machine => Lineage::CHECKPOINT_INTERVAL_IN_DIRECTORY,
            Ground::Kubernetes => Lineage::CHECKPOINT_INTERVAL,
        };

        for (rank, agent) in self.agents.iter_mut().filter(|it| it.starts_at < self.clock).enumerate() {
            // The store takes some time, and refuses an agent that has missed a checkpoint.
            let is_stored_now = rank == 0 && agent.own.lineage == self.disk.lineage && self.dice.percent(50);
            if is_stored_now {
                let is_checkpoint_old = self.clock - agent.lineage_changed_at >= interval;
                self.disk.lineage = agent.own.next_lineage(is_checkpoint_old, now_ns).unwrap_or(self.disk.lineage);
                self.disk.verdict = agent.own.verdict.clone().or(self.disk.verdict.take());
            }
            if (is_stored_now || self.dice.percent(50)) && agent.own.follow(self.disk.lineage) {
                agent.lineage_changed_at = self.clock;
            }
            if rank == 0 {
                self.fence = agent.own.fence(start + self.clock);
            }
        }
        self.gateway.holder_epoch = self.fence.holder_epoch();
    }

    /// Lets each agent whose time has come claim the name. `call` returns the answer, if there is one.
    pub(super) fn claim(&mut self, start: Instant, mut call: impl FnMut(InstanceClaim) -> Option<RenewLeaseResponse>) {
        for agent in self.agents.iter_mut().filter(|it| it.starts_at < self.clock && it.calls_at <= self.clock) {
            let Some(answer) = call(agent.own.claim(String::new(), agent.is_late)) else {
                agent.is_late = true;
                agent.calls_at = self.clock + Duration::from_millis(self.dice.number(200..3000));
                continue;
            };

            agent.is_answered = true;
            agent.own.handle_answer(&answer, start + self.clock);
            let pause = if answer.standing() == Standing::Waiting { Duration::from_secs(1) } else { LEASE * 2 / 5 };
            agent.calls_at = self.clock + pause;
        }
    }
}

fn new_surroundings(dice: &Dice) -> Instance {
    Instance { id: format!("{:012x}", dice.number(0..1 << 48)), description: String::new() }
}
