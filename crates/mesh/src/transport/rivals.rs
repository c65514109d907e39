//! Which process gets the flows if several dial under the name of one gateway, as a cloned machine does (ADR 42).

use std::collections::BTreeMap;
use std::time::Instant;

use crate::timers::{HEARTBEAT_INTERVAL, VACANT_SILENCE};

/// The processes that have reverse connections under one name, by their random numbers.
#[derive(Debug, Default)]
pub struct Rivals {
    processes: BTreeMap<u64, Process>,
    chosen: Option<u64>,
}

#[derive(Debug, Clone, Copy)]
struct Process {
    /// See [`crate::model::MeshInfo::tenure`].
    tenure: Option<u64>,
    arrived_at: Instant,
    heard_at: Instant,
    connections: usize,
    /// It has run beside the chosen process, so it is no restart of that one.
    is_copy: bool,
}

impl Rivals {
    /// A connection has sent its name.
    pub fn arrive(&mut self, id: u64, tenure: Option<u64>, now: Instant) {
        let new = Process { tenure, arrived_at: now, heard_at: now, connections: 0, is_copy: false };
        let process = self.processes.entry(id).or_insert(new);
        process.tenure = tenure;
        process.heard_at = now;
        process.connections += 1;
    }

    /// A heartbeat has arrived.
    pub fn hear(&mut self, id: u64, now: Instant) {
        self.processes.entry(id).and_modify(|process| process.heard_at = now);
    }

    /// The heartbeats of a connection have ended. Returns whether no process is left.
    pub fn leave(&mut self, id: u64) -> bool {
        self.processes.entry(id).and_modify(|process| process.connections -= 1);
        self.processes.retain(|_, process| process.connections > 0);
        self.processes.is_empty()
    }

    /// Whether a process gets flows.
    pub fn is_chosen(&self, id: u64) -> bool {
        self.chosen == Some(id)
    }

    /// Chooses a process if it may get flows now. `newest_tenure` is the highest that any gateway of its cluster has shown.
    /// Before `settled_at`, the holder of the name may not have dialled yet.
    pub fn try_choose(&mut self, id: u64, newest_tenure: u64, settled_at: Instant, now: Instant) -> bool {
        let chosen = self.chosen.and_then(|chosen| self.processes.get(&chosen)).copied();
        let running = chosen.filter(|it| now < it.heard_at + VACANT_SILENCE);
        let Some(process) = self.processes.get_mut(&id) else { return false };
        let is_entitled = match process.tenure {
            Some(tenure @ 1..) => tenure >= newest_tenure,
            _ if self.chosen == Some(id) => true,
            Some(0) => {
                process.is_copy |= running.is_some_and(|it| it.heard_at > process.arrived_at + HEARTBEAT_INTERVAL);
                running.is_none() && !process.is_copy && now >= settled_at
            }
            // No hub would ever overrule the verdict that it is a copy.
            None => running.is_none(),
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

    /// The second in which a process is chosen that arrives after one with tenure 5, which falls silent at some time.
    fn chosen_at(tenure: Option<u64>, silent_from: u64, settled_at: u64) -> Option<u64> {
        let start = Instant::now();
        let at = |second| start + Duration::from_secs(second);
        let mut rivals = Rivals::default();
        rivals.arrive(1, Some(5), start);
        assert!(rivals.try_choose(1, 5, at(settled_at), start));
        rivals.arrive(2, tenure, start);
        (0..60).find(|second| {
            rivals.hear(1, at(silent_from.min(*second)));
            rivals.try_choose(2, tenure.unwrap_or(0).max(5), at(settled_at), at(*second))
        })
    }

    #[test]
    fn only_a_successor_displaces_a_process_that_runs() {
        for (name, tenure, silent_from, settled_at, expected) in [
            ("a restart", Some(5), 0, 10, Some(0)),
            ("a handover", Some(6), 60, 10, Some(0)),
            ("a reboot", Some(0), 0, 0, Some(4)),
            ("a reboot, at a new gateway", Some(0), 0, 10, Some(10)),
            ("a copy, whose original then stops", Some(0), 20, 0, None),
            ("a replaced instance", Some(4), 0, 0, None),
            ("an older version", None, 20, 0, Some(24)),
        ] {
            assert_eq!(chosen_at(tenure, silent_from, settled_at), expected, "{name}");
        }
    }
}
