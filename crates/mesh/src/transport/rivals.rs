//! Which process gets the flows if several dial under the name of one gateway, as a cloned machine does (ADR 42).

use std::collections::BTreeMap;
use std::time::Instant;

use crate::model::HolderEpoch;
use crate::timers::{HEARTBEAT_INTERVAL, VACANT_SILENCE};

/// The processes that have reverse connections under one name, by their random numbers.
#[derive(Debug, Default)]
pub struct Rivals {
    processes: BTreeMap<u64, Process>,
    chosen: Option<u64>,
}

/// What a process says about itself on each connection.
#[derive(Debug, Clone, Copy)]
pub struct Greeting {
    /// A random number.
    pub process: u64,
    /// The holder epoch of the process's instance.
    pub holder_epoch: HolderEpoch,
    /// A digest of the process's boot ID and network namespace. A restart keeps both, but a copy of a cluster does not.
    pub place: u64,
}

#[derive(Debug, Clone, Copy)]
struct Process {
    greeting: Greeting,
    arrived_at: Instant,
    heard_at: Instant,
    connections: usize,
    /// Whether the process has run at the same time as the chosen process, and so cannot be that process after a
    /// reboot.
    is_copy: bool,
}

impl Rivals {
    /// Adds a connection that has sent its greeting.
    pub fn arrive(&mut self, greeting: Greeting, now: Instant) {
        let new = Process { greeting, arrived_at: now, heard_at: now, connections: 0, is_copy: false };
        let process = self.processes.entry(greeting.process).or_insert(new);
        process.greeting = greeting;
        process.heard_at = now;
        process.connections += 1;
    }

    /// Notes a heartbeat.
    pub fn hear(&mut self, id: u64, now: Instant) {
        if let Some(process) = self.processes.get_mut(&id) {
            process.heard_at = now;
        }
    }

    /// Removes a connection whose heartbeats have ended. Returns whether no process is left.
    pub fn leave(&mut self, id: u64) -> bool {
        self.processes.entry(id).and_modify(|process| process.connections -= 1);
        self.processes.retain(|_, process| process.connections > 0);
        self.processes.is_empty()
    }

    /// Whether a process gets flows.
    pub fn is_chosen(&self, id: u64) -> bool {
        self.chosen == Some(id)
    }

    /// Chooses a process if it may get flows now. `newest` is the greatest holder epoch that any gateway of its cluster
    /// has shown. Before `settled_at`, the holder of the name may not have dialled yet.
    pub fn try_choose(&mut self, id: u64, newest: HolderEpoch, settled_at: Instant, now: Instant) -> bool {
        let chosen = self.chosen.and_then(|chosen| self.processes.get(&chosen)).copied();
        let running = chosen.filter(|it| now < it.heard_at + VACANT_SILENCE);
        let Some(process) = self.processes.get_mut(&id) else { return false };
        let Greeting { holder_epoch, place, .. } = process.greeting;

        let is_entitled = match holder_epoch {
            HolderEpoch::Since(_) => {
                // A copy from a snapshot of etcd has the holder epoch of its original until it reaches the hub.
                let is_snapshot =
                    running.is_some_and(|it| it.greeting.holder_epoch == holder_epoch && it.greeting.place != place);
                holder_epoch >= newest && !is_snapshot
            }
            _ if self.chosen == Some(id) => true,
            HolderEpoch::Unconfirmed => {
                process.is_copy |= running.is_some_and(|it| it.heard_at > process.arrived_at + HEARTBEAT_INTERVAL);
                running.is_none() && !process.is_copy && now >= settled_at
            }
            // No hub would ever overrule the verdict that it is a copy.
            HolderEpoch::Untracked => running.is_none(),
        };

        if is_entitled {
            self.chosen = Some(id);
        }
        is_entitled
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const HOLDER: Greeting = Greeting { process: 1, holder_epoch: HolderEpoch::Since(5), place: 1 };

    /// The second in which a process is chosen that arrives after [`HOLDER`], which falls silent at some time.
    fn chosen_at(holder_epoch: HolderEpoch, place: u64, silent_from: u64, settled_at: u64) -> Option<u64> {
        let start = Instant::now();
        let at = |second| start + Duration::from_secs(second);
        let mut rivals = Rivals::default();
        rivals.arrive(HOLDER, start);
        assert!(rivals.try_choose(1, HOLDER.holder_epoch, at(settled_at), start));

        rivals.arrive(Greeting { process: 2, holder_epoch, place }, start);
        (0..60).find(|second| {
            rivals.hear(1, at(silent_from.min(*second)));
            rivals.try_choose(2, holder_epoch.max(HOLDER.holder_epoch), at(settled_at), at(*second))
        })
    }

    #[test]
    fn only_a_successor_displaces_a_process_that_runs() {
        for (name, holder_epoch, place, silent_from, settled_at, expected) in [
            ("a restart", HolderEpoch::Since(5), 1, 0, 10, Some(0)),
            ("a restart in a new sandbox", HolderEpoch::Since(5), 2, 0, 10, Some(4)),
            ("a snapshot of etcd", HolderEpoch::Since(5), 2, 60, 10, None),
            ("a handover", HolderEpoch::Since(6), 2, 60, 10, Some(0)),
            ("a reboot", HolderEpoch::Unconfirmed, 2, 0, 0, Some(4)),
            ("a reboot, at a new gateway", HolderEpoch::Unconfirmed, 2, 0, 10, Some(10)),
            ("a copy, whose original then stops", HolderEpoch::Unconfirmed, 2, 20, 0, None),
            ("a replaced instance", HolderEpoch::Since(4), 2, 0, 0, None),
            ("no epoch", HolderEpoch::Untracked, 2, 20, 0, Some(24)),
        ] {
            assert_eq!(chosen_at(holder_epoch, place, silent_from, settled_at), expected, "{name}");
        }
    }

    #[test]
    fn a_process_that_dials_again_keeps_its_flows() {
        let start = Instant::now();
        let later = start + Duration::from_secs(100);
        let mut rivals = Rivals::default();
        rivals.arrive(HOLDER, start);
        assert!(rivals.try_choose(1, HOLDER.holder_epoch, start, start));

        rivals.hear(1, later);
        rivals.arrive(HOLDER, later);
        assert!(rivals.try_choose(1, HOLDER.holder_epoch, start, later));
        assert!(!rivals.leave(1) && rivals.is_chosen(1));
    }
}
