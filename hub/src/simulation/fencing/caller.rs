//! The gateway of another member, which the simulated gateways dial.

use std::time::{Duration, Instant};

use mesh::model::HolderEpoch;
use mesh::timers::{HEARTBEAT_INTERVAL, HOLDER_WAIT};
use mesh::transport::{Greeting, Rivals};

/// How long a connection may be silent before it is closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(90);

pub(super) struct Connection {
    pub(super) greeting: Greeting,
    pub(super) opened_at: Instant,
    heard_at: Instant,
    is_offered: bool,
}

pub(super) struct Caller {
    started_at: Instant,
    rivals: Rivals,
    pub(super) newest: HolderEpoch,
    connections: Vec<Connection>,
}

impl Caller {
    pub(super) fn new(now: Instant) -> Self {
        Self { started_at: now, rivals: Rivals::default(), newest: HolderEpoch::Untracked, connections: Vec::new() }
    }

    /// Records a heartbeat of a gateway. A gateway that has no connection with its current holder epoch dials again.
    pub(super) fn hear(&mut self, greeting: Greeting, now: Instant) {
        let Greeting { process, holder_epoch, .. } = greeting;
        let is_current = |it: &Connection| {
            it.greeting.process == process
                && it.greeting.holder_epoch == holder_epoch
                && now <= it.heard_at + 2 * HEARTBEAT_INTERVAL
        };

        if !self.connections.iter().any(is_current) {
            self.newest = self.newest.max(holder_epoch);
            self.rivals.arrive(greeting, now);
            self.close(|it| it.greeting.process == process);
            self.connections.push(Connection { greeting, opened_at: now, heard_at: now, is_offered: false });
            return;
        }

        self.rivals.hear(process, now);
        self.connections.iter_mut().filter(|it| it.greeting.process == process).for_each(|it| it.heard_at = now);
        if !self.rivals.is_chosen(process) {
            self.close(|it| it.greeting.process == process && it.is_offered);
        }
    }

    fn close(&mut self, is_one: impl Fn(&Connection) -> bool) {
        for connection in self.connections.extract_if(.., |it| is_one(it)) {
            if self.rivals.leave(connection.greeting.process) {
                self.rivals = Rivals::default();
            }
        }
    }

    /// Lets each waiting connection ask for the flows. Returns the greeting of the gateway that has newly got them, if
    /// any.
    pub(super) fn choose(&mut self, now: Instant) -> Option<Greeting> {
        self.close(|it| now > it.heard_at + IDLE_TIMEOUT);

        let mut winner = None;
        for connection in self.connections.iter_mut().filter(|it| !it.is_offered) {
            let id = connection.greeting.process;
            let was_chosen = self.rivals.is_chosen(id);
            connection.is_offered = self.rivals.try_choose(id, self.newest, self.started_at + HOLDER_WAIT, now);
            winner = (connection.is_offered && !was_chosen).then_some(connection.greeting).or(winner);
        }
        winner
    }

    pub(super) fn connection_of(&self, process: u64) -> Option<&Connection> {
        self.connections.iter().find(|it| it.greeting.process == process)
    }

    /// The gateway that gets the flows, if it answers.
    pub(super) fn reached(&self, now: Instant) -> Option<Greeting> {
        let is_used = |it: &&Connection| it.is_offered && self.rivals.is_chosen(it.greeting.process);
        let connection = self.connections.iter().find(is_used)?;
        (now <= connection.heard_at + HEARTBEAT_INTERVAL).then_some(connection.greeting)
    }
}
