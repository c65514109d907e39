//! Which process gets the flows if several dial under the name of one gateway, as a cloned machine does (ADR 42).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::timers::{HEARTBEAT_INTERVAL, SUSPECT_MIN, VACANT_SILENCE};

/// A heartbeat has room for the number of dials modulo this.
pub const DIALS_MODULUS: u8 = 128;

/// The processes that have reverse connections under one name, by their random numbers.
#[derive(Debug, Default)]
pub struct Rivals {
    processes: BTreeMap<u64, Process>,
    chosen: Option<u64>,
}

/// What a process says about itself on each connection.
#[derive(Debug, Clone, Copy, Default)]
pub struct Greeting {
    /// A random number.
    pub process: u64,
    /// See [`crate::model::MeshInfo::tenure`].
    pub tenure: Option<u64>,
    /// How long it has run.
    pub uptime: Option<Duration>,
    /// Stands for its kernel and network namespace. A restart keeps them, unlike a copy of a cluster.
    pub place: u64,
    /// How long that kernel has run.
    pub machine_uptime: Option<Duration>,
    /// How often it has dialled this cluster, this time included. Versions before 0.5.0 say 0.
    pub dial: u64,
    /// The connection uses TCP. Greetings can overtake each other only between transports.
    pub is_tcp: bool,
}

#[derive(Debug, Clone, Copy)]
struct Process {
    tenure: Option<u64>,
    place: u64,
    arrived_at: Instant,
    /// How long it had run when it arrived.
    uptime: Option<Duration>,
    machine_uptime: Option<Duration>,
    heard_at: Instant,
    /// The latest [`Greeting::dial`] over QUIC, and over TCP.
    dials: [u64; 2],
    /// The number of dials in its last heartbeat.
    heard_dials: u8,
    connections: usize,
    /// It has run beside the chosen process, so it is no restart of that one.
    is_copy: bool,
}

impl Process {
    /// A copy from a snapshot of etcd has the tenure of its original until the hub has fenced it, but has started later.
    fn may_displace(&self, running: &Self, now: Instant) -> bool {
        let aged = |uptime: Option<Duration>, it: &Self| Some(uptime?.saturating_add(now - it.arrived_at));
        if self.tenure != running.tenure {
            return true;
        }
        if self.place != running.place {
            return aged(self.uptime, self) > aged(running.uptime, running);
        }
        // A restart, unless it comes from a snapshot of the machine's memory.
        aged(self.machine_uptime, self) >= running.at_least(running.machine_uptime, now)
    }

    /// Whether a greeting with this process's number comes from a clone of its memory. `None` while that is open.
    fn is_cloned_by(&self, greeting: &Greeting, greeted_at: Instant, now: Instant) -> Option<bool> {
        let Greeting { dial, is_tcp, uptime, .. } = *greeting;
        let is_repeated = dial <= self.dials[usize::from(is_tcp)] || self.dials.contains(&dial);
        if uptime < self.at_least(self.uptime, greeted_at) || (dial > 0 && is_repeated) {
            return Some(true);
        }
        let is_confirmed = self.heard_dials.wrapping_sub(dial as u8) % DIALS_MODULUS < DIALS_MODULUS / 2;
        // A process replaces a connection only after this silence, so it does not wait here.
        let is_silent = now >= self.heard_at + HEARTBEAT_INTERVAL + SUSPECT_MIN;
        if dial == 0 || is_confirmed || is_silent {
            return Some(false);
        }
        (self.heard_at > greeted_at + VACANT_SILENCE).then_some(true)
    }

    /// An uptime from its greeting when it was last heard before a time, with a margin for a delayed greeting and the
    /// drift of clocks.
    fn at_least(&self, uptime: Option<Duration>, before: Instant) -> Option<Duration> {
        let heard_for = self.heard_at.min(before).saturating_duration_since(self.arrived_at);
        Some(uptime?.saturating_add(heard_for).saturating_sub(VACANT_SILENCE + heard_for / 10_000))
    }
}

impl Rivals {
    /// A connection has sent its name. Returns the number under which its process is listed, or `None` until the
    /// heartbeats of that process have shown whether it knows the connection.
    pub fn try_admit(&mut self, greeting: Greeting, greeted_at: Instant, now: Instant) -> Option<u64> {
        let Greeting { process: mut id, mut tenure, uptime, place, machine_uptime, dial, is_tcp } = greeting;
        if self.processes.get(&id).map_or(Some(false), |known| known.is_cloned_by(&greeting, greeted_at, now))? {
            id = !id;
            tenure = None;
        }
        let process = self.processes.entry(id).or_insert(Process {
            tenure,
            place,
            arrived_at: greeted_at,
            uptime,
            machine_uptime,
            heard_at: now,
            dials: [0; 2],
            heard_dials: dial as u8,
            connections: 0,
            is_copy: false,
        });
        process.tenure = tenure;
        process.heard_at = now;
        process.dials[usize::from(is_tcp)] = dial;
        process.connections += 1;
        Some(id)
    }

    /// A heartbeat has arrived, with the number of dials modulo [`DIALS_MODULUS`].
    pub fn hear(&mut self, id: u64, dials: u8, now: Instant) {
        if let Some(process) = self.processes.get_mut(&id) {
            process.heard_at = now;
            process.heard_dials = dials;
        }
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
            Some(tenure @ 1..) => tenure >= newest_tenure && running.is_none_or(|it| process.may_displace(&it, now)),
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

    fn greeting(process: u64, tenure: Option<u64>, uptime: u64) -> Greeting {
        Greeting { process, tenure, uptime: Some(Duration::from_secs(uptime)), ..Greeting::default() }
    }

    impl Rivals {
        fn arrive(&mut self, greeting: Greeting, now: Instant) -> u64 {
            self.try_admit(greeting, now, now).unwrap()
        }
    }

    /// The second in which a process is chosen that arrives after one with tenure 5, which falls silent at some time.
    fn chosen_at(tenure: Option<u64>, silent_from: u64, settled_at: u64) -> Option<u64> {
        let start = Instant::now();
        let at = |second| start + Duration::from_secs(second);
        let mut rivals = Rivals::default();
        rivals.arrive(greeting(1, Some(5), 0), start);
        assert!(rivals.try_choose(1, 5, at(settled_at), start));
        rivals.arrive(greeting(2, tenure, 0), start);
        (0..60).find(|second| {
            rivals.hear(1, 0, at(silent_from.min(*second)));
            rivals.try_choose(2, tenure.unwrap_or(0).max(5), at(settled_at), at(*second))
        })
    }

    #[test]
    fn a_clone_of_the_memory_does_not_displace_its_original() {
        let start = Instant::now();
        let now = start + Duration::from_secs(100);
        for (name, uptime, expected) in [("it dials again", 109, true), ("a clone", 50, false)] {
            let mut rivals = Rivals::default();
            rivals.arrive(greeting(1, Some(5), 10), start);
            assert!(rivals.try_choose(1, 5, start, start));
            rivals.hear(1, 0, now);
            let id = rivals.arrive(greeting(1, Some(5), uptime), now);
            assert_eq!(rivals.try_choose(id, 5, start, now), expected, "{name}");
            assert!(rivals.is_chosen(1), "{name}");
        }
    }

    #[test]
    fn a_snapshot_from_before_a_restart_is_no_restart() {
        let start = Instant::now();
        let now = start + Duration::from_secs(100);
        let on_machine = |process, uptime, seconds| Greeting {
            machine_uptime: Some(Duration::from_secs(seconds)),
            ..greeting(process, Some(5), uptime)
        };
        for (name, second, expected) in [
            ("a restart", on_machine(2, 0, 1100), true),
            ("a snapshot, whose process is older", on_machine(2, 900, 950), false),
            ("the original of a snapshot that dialled first", on_machine(2, 0, 5000), true),
        ] {
            let mut rivals = Rivals::default();
            rivals.arrive(on_machine(1, 10, 1000), start);
            assert!(rivals.try_choose(1, 5, start, start));
            rivals.hear(1, 0, now);
            rivals.arrive(second, now);
            assert_eq!(rivals.try_choose(2, 5, start, now), expected, "{name}");
        }
    }

    #[test]
    fn a_clone_that_has_missed_no_time_is_unknown_to_its_original() {
        let start = Instant::now();
        let at = |second| start + Duration::from_secs(second);
        // The second connection greets in second 10. The last column is when it is admitted, and whether as a clone.
        for (name, dial, heard_dials, heard_until, expected) in [
            ("a clone", 128, 127, 60, (15, true)),
            ("a clone that dials as its original did", 127, 127, 60, (10, true)),
            ("the process dials again", 128, 0, 60, (10, false)),
            ("it has since dialled another gateway", 128, 3, 60, (10, false)),
            ("it replaces a dead connection", 128, 127, 7, (10, false)),
            ("its connection was reset just now", 128, 127, 9, (12, false)),
        ] {
            let mut rivals = Rivals::default();
            rivals.arrive(Greeting { dial: 127, ..greeting(1, Some(5), 0) }, start);
            let second_greeting = Greeting { dial, ..greeting(1, Some(5), 10) };
            let admitted = (10..60).find_map(|second| {
                rivals.hear(1, heard_dials, at(second.min(heard_until)));
                Some((second, rivals.try_admit(second_greeting, at(10), at(second))? != 1))
            });
            assert_eq!(admitted, Some(expected), "{name}");
        }
    }

    #[test]
    fn a_copy_with_the_tenure_of_its_original_does_not_take_turns_with_it() {
        let now = Instant::now();
        let original = greeting(1, Some(5), 100);
        let copy = Greeting { place: 9, ..greeting(2, Some(5), 10) };
        for arrivals in [[original, copy], [copy, original]] {
            let mut rivals = Rivals::default();
            for greeting in arrivals {
                let id = rivals.arrive(greeting, now);
                rivals.try_choose(id, 5, now, now);
            }
            assert!(!rivals.try_choose(2, 5, now, now) && rivals.is_chosen(1), "{arrivals:?}");
            assert!(rivals.try_choose(2, 5, now, now + VACANT_SILENCE), "it may be the original in a new sandbox");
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
