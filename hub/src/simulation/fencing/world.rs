//! The steps of the simulation, and the guarantee that is checked at each.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::hub::{Instance, InstanceClaim};
use api::traffic::Reached;
use hub_client::Standing;
use hub_state::State;
use mesh::model::HolderEpoch;
use mesh::timers::{HEARTBEAT_INTERVAL, VACANT_SILENCE};
use mesh::transport::Greeting;

use super::caller::Caller;
use super::events::Backup;
use super::installation::{Disk, Ground, Installation};
use super::keeper::Keeper;
use super::leader::{LEASE, Leader, caller, member};
use crate::simulation::dice::Dice;

const STEP: Duration = Duration::from_millis(250);
/// The longest delay of a claim on its way to the hub. Its agent may have stopped by the time it arrives.
const DELAY_MAX_MS: u64 = 2000;

/// The installation whose write the hub has accepted last.
struct Writer {
    number: u64,
    /// When the hub last heard from this installation: its first accepted write, or its latest claim as the holder.
    heard_at: Duration,
}

/// The whole simulation. Its times are durations since `start`.
pub(super) struct World {
    pub(super) dice: Dice,
    pub(super) start: Instant,
    pub(super) now: Duration,
    pub(super) leader: Leader,
    pub(super) hub_is_reached_from: Duration,
    pub(super) caller: Caller,
    pub(super) installations: Vec<Installation>,
    pub(super) backup: Option<Backup>,
    /// All backups of the hub. The first is older than the member's join.
    pub(super) hub_backups: Vec<State>,
    pub(super) keeper: Keeper,
    pub(super) has_had_copies: bool,
    delayed_claims: Vec<(Duration, InstanceClaim)>,
    writer: Option<Writer>,
    /// How long each waiting gateway has been connected while another gateway got the flows, by process number.
    run_beside: BTreeMap<u64, Duration>,
}

impl World {
    pub(super) fn new(ground: Ground, dice: Dice) -> Self {
        let start = Instant::now();
        let mut leader = Leader::new();
        let hub_backups = vec![leader.state.clone()];
        leader.join(member(), Duration::ZERO);

        Self {
            start,
            now: Duration::ZERO,
            keeper: Keeper::new(&leader.state),
            leader,
            hub_is_reached_from: Duration::ZERO,
            caller: Caller::new(start),
            installations: vec![Installation::new(ground, None, Disk::default(), &dice)],
            backup: None,
            hub_backups,
            has_had_copies: false,
            delayed_claims: Vec::new(),
            writer: None,
            run_beside: BTreeMap::new(),
            dice,
        }
    }

    pub(super) fn is_hub_up(&self) -> bool {
        self.now >= self.leader.elected_at.max(self.hub_is_reached_from)
    }

    /// A restored hub rejects the member until its join has come back.
    fn is_hub_open(&self) -> bool {
        self.is_hub_up() && self.leader.state.cluster(&member()).is_some()
    }

    pub(super) fn has_twins(&self) -> bool {
        let ids = Vec::from_iter(self.installations.iter().map(Installation::id));
        (0..ids.len()).any(|index| ids[..index].contains(&ids[index]))
    }

    pub(super) fn note_handover(&mut self) {
        self.writer = None;
    }

    /// Runs until all faults have ended.
    pub(super) fn heal(&mut self) {
        let faults = self.installations.iter().flat_map(|it| {
            let agents = it.agents.iter().map(|agent| agent.starts_at.saturating_sub(it.clock));
            let agents_run_from = it.runs_from.max(self.now) + agents.max().unwrap_or_default();
            [agents_run_from, it.reaches_hub_from, it.reaches_caller_from]
        });
        let end = faults.chain([self.leader.elected_at, self.hub_is_reached_from]).max().unwrap();
        self.run_for(end.saturating_sub(self.now));
    }

    /// Stops all installations but one, and hands the name over to it if it is fenced.
    pub(super) fn keep_one_installation(&mut self) {
        let kept = self.installations.swap_remove(self.dice.index(self.installations.len()));
        println!("{:.1?}: only {} remains", self.now, kept.id());
        self.installations = vec![kept];

        if self.installations[0].agents.iter().any(|it| it.own.standing == Standing::Fenced) {
            self.hand_over(0);
        }
    }

    pub(super) fn run_for(&mut self, time: Duration) {
        let end = self.now + time;
        while self.now < end {
            self.step();
        }
    }

    /// Runs until the only installation holds the name, publishes, and gets the flows.
    pub(super) fn until_recovered(&mut self, limit: Duration) {
        let end = self.now + limit;
        loop {
            self.step();
            let only = &self.installations[0];
            let publishes = only.agents.iter().all(|it| it.own.may_publish());
            let holds = self.leader.instances().is_held_by(&only.id());
            let gets_flows =
                self.caller.reached(self.start + self.now).is_some_and(|it| it.process == only.gateway.process);
            if publishes && holds && gets_flows {
                return;
            }
            assert!(
                self.now < end,
                "publishes: {publishes}, holds: {holds}, gets flows: {gets_flows}, {:?}",
                only.fence
            );
        }
    }

    fn step(&mut self) {
        self.now += STEP;
        self.step_hub();

        for index in 0..self.installations.len() {
            if self.now >= self.installations[index].runs_from {
                self.installations[index].advance(STEP, self.start, self.now);
                self.claim(index);
                self.write(index);
                self.dial(index);
            }
        }

        if let Some(winner) = self.caller.choose(self.start + self.now) {
            self.check_choice(winner);
        }
        self.restart_caller_if_its_epoch_is_lost();
        self.check_flows();
    }

    /// Restarts the caller if it knows a holder epoch that neither the restored hub nor any gateway still has. This is
    /// the remedy that the manual gives.
    fn restart_caller_if_its_epoch_is_lost(&mut self) {
        let newest = self.caller.newest;
        let is_lost = newest <= HolderEpoch::Since(self.leader.lost_epoch)
            && self.holder().is_some_and(|it| it.gateway.holder_epoch < newest)
            && self.installations.iter().all(|it| it.gateway.holder_epoch < newest);
        if is_lost {
            println!("{:.1?}: the caller is restarted", self.now);
            self.caller = Caller::new(self.start + self.now);
        }
    }

    fn is_every(&self, interval: Duration) -> bool {
        self.now.as_millis().is_multiple_of(interval.as_millis())
    }

    /// Delivers the delayed claims and the caller's report, and ends leases.
    fn step_hub(&mut self) {
        let due = Vec::from_iter(self.delayed_claims.extract_if(.., |(at, _)| *at <= self.now));
        if self.is_hub_open() {
            for (_, claim) in due {
                self.leader.answer(member(), claim, self.now);
            }
        }

        if self.is_hub_up() && self.is_every(Duration::from_secs(3)) {
            self.keeper.follow(&mut self.leader, self.now);
            self.report_reach();
        }
        if self.now >= self.leader.elected_at && self.is_every(Duration::from_secs(1)) {
            self.leader.expire_leases(self.now);
        }
    }

    fn report_reach(&mut self) {
        let mut claim = InstanceClaim::default();
        claim.instance.get_or_insert(Instance { id: "central".to_owned(), description: String::new() });

        if let Some(Greeting { holder_epoch: HolderEpoch::Since(holder_epoch), .. }) =
            self.caller.reached(self.start + self.now)
        {
            claim.reached.insert(member().to_string(), Reached { tenure: holder_epoch });
        }
        self.leader.answer(caller(), claim, self.now);
    }

    fn claim(&mut self, index: usize) {
        let is_reached = self.is_hub_open() && self.now >= self.installations[index].reaches_hub_from;
        let installation = &mut self.installations[index];
        let number = installation.number;

        installation.claim(self.start, |claim| {
            if !is_reached {
                return None;
            }
            if self.dice.percent(3) {
                self.delayed_claims.push((self.now + Duration::from_millis(self.dice.number(0..DELAY_MAX_MS)), claim));
                return None;
            }

            let answer = self.leader.answer(member(), claim, self.now);
            if let Some(writer) = self.writer.as_mut().filter(|it| it.number == number)
                && answer.standing() == api::hub::Standing::Serving
            {
                writer.heard_at = self.now;
            }
            Some(answer)
        });

        let is_fenced = installation.running_agents().any(|it| it.own.standing == Standing::Fenced);
        assert!(self.has_had_copies || !is_fenced, "{} has no copy, but is fenced", installation.id());
    }

    /// Lets an installation try to write, and checks the guarantee: the hub accepts writes from one installation, and
    /// from another only after the first has fallen silent, or after a handover.
    fn write(&mut self, index: usize) {
        let installation = &self.installations[index];
        // An agent gets the client for its writes with the first answer.
        let mut writers = installation.running_agents().filter(|it| it.is_answered && it.own.may_publish());
        let is_accepted = self.is_hub_open()
            && self.now >= installation.reaches_hub_from
            && writers.any(|it| self.leader.state.check_publisher(&member(), &it.own.instance.id).is_ok());

        if !is_accepted || self.writer.as_ref().is_some_and(|it| it.number == installation.number) {
            return;
        }

        // A restored hub has the holder of its backup, until it learns of the later one.
        let is_catching_up = self.has_had_copies && self.leader.instances().holder_epoch <= self.leader.lost_epoch;
        if let Some(last) = self.writer.as_ref().filter(|_| !is_catching_up)
            && let Some(other) = self.installations.iter().find(|it| it.number == last.number)
        {
            let ids = format!("{} writes after {}", installation.id(), other.id());
            assert!(self.now >= last.heard_at + LEASE, "{ids}, whose lease is live");
            let is_reached =
                |it: Greeting| it.process == other.gateway.process && matches!(it.holder_epoch, HolderEpoch::Since(_));
            let is_witnessed = self.caller.reached(self.start + self.now).is_some_and(is_reached)
                && self.connected_for(other) > LEASE
                && self.now > self.hub_is_reached_from + LEASE;
            assert!(!is_witnessed, "{ids}, whose gateway serves");
        }

        self.writer = Some(Writer { number: installation.number, heard_at: self.now });
    }

    fn dial(&mut self, index: usize) {
        let installation = &self.installations[index];
        let is_new = self
            .caller
            .connection_of(installation.gateway.process)
            .is_none_or(|it| it.greeting.holder_epoch != installation.gateway.holder_epoch);
        if self.reaches_caller(installation) && (is_new || self.is_every(HEARTBEAT_INTERVAL)) {
            self.caller.hear(installation.gateway, self.start + self.now);
        }
    }

    fn reaches_caller(&self, installation: &Installation) -> bool {
        installation.fence.is_open() && self.now >= installation.runs_from.max(installation.reaches_caller_from)
    }

    fn connected_for(&self, installation: &Installation) -> Duration {
        let connection =
            self.caller.connection_of(installation.gateway.process).filter(|_| self.reaches_caller(installation));
        let since = |opened_at: Instant| {
            (opened_at - self.start).max(installation.runs_from).max(installation.reaches_caller_from)
        };
        connection.map_or(Duration::ZERO, |it| self.now - since(it.opened_at))
    }

    /// Returns the installation that holds the name, if it knows that it does.
    fn holder(&self) -> Option<&Installation> {
        let instances = self.leader.instances();
        let number = self.writer.as_ref()?.number;
        let holder = self.installations.iter().find(|it| it.number == number && instances.is_held_by(&it.id()))?;
        (holder.gateway.holder_epoch == HolderEpoch::Since(instances.holder_epoch)).then_some(holder)
    }

    /// Checks the caller's choice of a gateway: no other gateway takes the flows from the holder's gateway, and a known
    /// copy does not get them when the holder's gateway pauses.
    fn check_choice(&self, winner: Greeting) {
        let is_known_copy = self.run_beside.get(&winner.process).is_some_and(|it| *it > 3 * HEARTBEAT_INTERVAL);
        assert!(!(is_known_copy && winner.holder_epoch == HolderEpoch::Unconfirmed), "a copy gets the flows");

        if let Some(holder) = self.holder().filter(|it| it.gateway.process != winner.process) {
            let is_later = winner.holder_epoch > holder.gateway.holder_epoch;
            assert!(is_later || self.connected_for(holder) <= VACANT_SILENCE, "{winner:?} displaces {}", holder.id());
        }
    }

    /// Checks that the holder's gateway gets the flows soon after it has dialled, and updates `run_beside`.
    fn check_flows(&mut self) {
        let reached = self.caller.reached(self.start + self.now);
        let is_serving = |it: &Installation| {
            reached.is_some_and(|reached| reached.process == it.gateway.process) && self.reaches_caller(it)
        };
        let has_server = self.installations.iter().any(is_serving);

        let waiting = self
            .installations
            .iter()
            .filter(|it| !is_serving(it) && it.gateway.holder_epoch == HolderEpoch::Unconfirmed);
        let next = |it: &Installation| {
            let before = self.run_beside.get(&it.gateway.process).copied().unwrap_or_default();
            let connected_for = self.connected_for(it);
            (it.gateway.process, connected_for.min(if has_server { before + STEP } else { before }))
        };
        self.run_beside = waiting.map(next).collect();

        if let Some(holder) =
            self.holder().filter(|it| self.connected_for(it) > 2 * VACANT_SILENCE && !self.has_twins())
        {
            let is_used =
                |it: Greeting| it.process == holder.gateway.process || it.holder_epoch > holder.gateway.holder_epoch;
            assert!(reached.is_some_and(is_used), "{} holds the name, but {reached:?} gets the flows", holder.id());
        }
    }
}
