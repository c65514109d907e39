//! Which process gets the flows if several dial under the name of one gateway, as a cloned machine does (ADR 42).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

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
    /// How long it had run when it arrived.
    uptime: Option<Duration>,
    heard_at: Instant,
    connections: usize,
    /// It has run beside the chosen process, so it is no restart of that one.
    is_copy: bool,
}

impl Process {
    /// Its uptime when it was last heard, with a margin for a delayed greeting and for the drift of clocks.
    fn least_uptime(&self) -> Option<Duration> {
        let heard_for = self.heard_at - self.arrived_at;
        Some(self.uptime?.saturating_add(heard_for).saturating_sub(VACANT_SILENCE + heard_for / 10_000))
    }
}

impl Rivals {
    /// A connection has sent its name. Returns the number under which its process is listed.
    pub fn arrive(&mut self, mut id: u64, mut tenure: Option<u64>, uptime: Option<Duration>, now: Instant) -> u64 {
        // A clone of the memory has the number and the tenure of its original, but has missed some time.
        if self.processes.get(&id).is_some_and(|known| uptime < known.least_uptime()) {
            id = !id;
            tenure = None;
        }
        let new = Process { tenure, arrived_at: now, uptime, heard_at: now, connections: 0, is_copy: false };
        let process = self.processes.entry(id).or_insert(new);
        process.tenure = tenure;
        process.heard_at = now;
        process.connections += 1;
        id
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
    use super::*;

    /// The second in which a process is chosen that arrives after one with tenure 5, which falls silent at some time.
    fn chosen_at(tenure: Option<u64>, silent_from: u64, settled_at: u64) -> Option<u64> {
        let start = Instant::now();
        let at = |second| start + Duration::from_secs(second);
        let mut rivals = Rivals::default();
        rivals.arrive(1, Some(5), None, start);
        assert!(rivals.try_choose(1, 5, at(settled_at), start));
        rivals.arrive(2, tenure, None, start);
        (0..60).find(|second| {
            rivals.hear(1, at(silent_from.min(*second)));
            rivals.try_choose(2, tenure.unwrap_or(0).max(5), at(settled_at), at(*second))
        })
    }

    #[test]
    fn a_clone_of_the_memory_does_not_displace_its_original() {
        let start = Instant::now();
        let now = start + Duration::from_secs(100);
        for (name, uptime, expected) in [("it dials again", 109, true), ("a clone", 50, false)] {
            let mut rivals = Rivals::default();
            rivals.arrive(1, Some(5), Some(Duration::from_secs(10)), start);
            assert!(rivals.try_choose(1, 5, start, start));
            rivals.hear(1, now);
            let id = rivals.arrive(1, Some(5), Some(Duration::from_secs(uptime)), now);
            assert_eq!(rivals.try_choose(id, 5, start, now), expected, "{name}");
            assert!(rivals.is_chosen(1), "{name}");
        }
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
