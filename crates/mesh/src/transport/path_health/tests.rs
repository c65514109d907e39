use std::ops::Range;

use super::*;
use crate::timers::HOUSEKEEPING;

/// A connection and its monitor, which looks only when a gateway's would. All times are in milliseconds.
#[derive(Clone)]
struct Simulation {
    rtt: u64,
    /// The time between two writes.
    write_interval: Option<u64>,
    bytes_per_write: u64,
    /// What is sent then gets no answer.
    outage: Range<u64>,
    /// The process does not run then.
    pause: Range<u64>,
    alarms: Vec<u64>,
    /// The peer's heartbeats arrive until then.
    heartbeats_until: u64,
}

#[derive(Debug, Default)]
struct Log {
    actions: Vec<(u64, PathAction)>,
    looks: usize,
    doubted_for: u64,
}

const IDLE: Simulation = Simulation {
    rtt: 40,
    write_interval: None,
    bytes_per_write: 100,
    outage: 0..0,
    pause: 0..0,
    alarms: Vec::new(),
    heartbeats_until: 0,
};

fn in_use() -> Simulation {
    Simulation { write_interval: Some(10), ..IDLE }
}

impl Simulation {
    fn run(&self, end: u64) -> Log {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut health = PathHealth::new(start);
        let mut observation = Observation {
            answered_at: None,
            heartbeat_at: None,
            written_at: None,
            bytes: 0,
            rtt: Duration::from_millis(self.rtt),
        };
        let mut answers = Vec::new();
        let mut deadline = None;
        let mut log = Log::default();

        for ms in (1..=end).filter(|ms| !self.pause.contains(ms)) {
            let is_write = self.write_interval.is_some_and(|it| ms % it == 0);
            if is_write {
                observation.written_at = Some(at(ms));
                observation.bytes += self.bytes_per_write;
            }

            if ms < self.heartbeats_until && u128::from(ms) % HEARTBEAT_INTERVAL.as_millis() == 0 {
                observation.heartbeat_at = Some(at(ms));
            }

            let is_alarm = self.alarms.contains(&ms) && health.request_probe(ProbeReason::Alarm, at(ms));
            let is_due = deadline.map_or(is_write, |it| at(ms) >= it);
            let mut actions = Vec::new();
            if is_due || is_alarm || u128::from(ms) % HOUSEKEEPING.as_millis() == 0 {
                actions = health.observe(at(ms), observation);
                deadline = health.deadline(at(ms));
                log.looks += 1;
            }

            if (is_write || actions.contains(&PathAction::Probe)) && !self.outage.contains(&ms) {
                answers.push(ms + self.rtt);
            }
            // After a pause, the first look comes before the answers are read.
            if answers.extract_if(.., |due| *due <= ms).count() > 0 {
                observation.answered_at = Some(at(ms));
            }
            log.doubted_for += u64::from(health.is_doubted());
            log.actions.extend(actions.into_iter().map(|action| (ms, action)));
        }
        log
    }
}

impl Log {
    fn times(&self, wanted: PathAction) -> Vec<u64> {
        self.actions.iter().filter(|(_, action)| *action == wanted).map(|(ms, _)| *ms).collect()
    }
}

#[test]
fn a_connection_in_use_is_doubted_within_half_a_second_or_four_round_trips() {
    for rtt in [1, 40, 80, 125, 300] {
        for begin in (2_000..2_400).step_by(7) {
            let log = Simulation { rtt, outage: begin..u64::MAX, ..in_use() }.run(6_000);
            let doubted_after = log.times(PathAction::Doubt)[0] - begin;
            assert!(doubted_after <= (4 * rtt).max(500), "{rtt} ms, from {begin}: {doubted_after}");
            assert!(log.times(PathAction::Eject)[0] - begin >= (4 * rtt).max(1_000) - 10, "{rtt} ms: {log:?}");
        }
    }
}

#[test]
fn heartbeats_replace_idle_probes_but_end_no_doubt() {
    let idle = Simulation { heartbeats_until: 31_000, ..IDLE }.run(36_000);
    assert_eq!(idle.times(PathAction::Probe), [35_000]);

    let one_way = Simulation { outage: 3_000..u64::MAX, ..in_use() };
    let with_heartbeats = Simulation { heartbeats_until: u64::MAX, ..one_way.clone() };
    assert_eq!(with_heartbeats.run(20_000).actions, one_way.run(20_000).actions);
}

#[test]
fn a_short_outage_ejects_nothing_and_its_doubt_ends_with_the_next_answer() {
    let log = Simulation { outage: 2_000..2_600, ..in_use() }.run(10_000);
    assert!(log.times(PathAction::Eject).is_empty());
    assert!((200..600).contains(&log.doubted_for), "{log:?}");
}

#[test]
fn an_ejected_connection_stays_so_until_it_is_answered_and_then_starts_slowly() {
    let log = Simulation { outage: 2_000..60_000, ..in_use() }.run(62_000);
    assert_eq!(log.times(PathAction::Eject).len(), 1);
    assert!(matches!(log.times(PathAction::Return)[..], [60_000..=60_600]), "{log:?}");

    let start = Instant::now();
    let health = PathHealth { returned_at: Some(start), ..PathHealth::new(start) };
    assert!(health.share(start) < 0.2 && health.share(start + SLOW_START) > 0.99);
}

#[test]
fn a_connection_that_answers_is_probed_only_for_reports() {
    for (write_interval, bytes_per_write, probes) in [(Some(10), 1_000, 30), (Some(2_000), 1, 0), (None, 0, 10)] {
        for rtt in [1, 40, 400] {
            let log = Simulation { rtt, write_interval, bytes_per_write, ..IDLE }.run(61_000);
            assert!(log.actions.iter().all(|(_, action)| *action == PathAction::Probe), "{log:?}");
            assert!(log.actions.len().abs_diff(probes) <= probes / 4, "{write_interval:?}, {rtt} ms: {log:?}");
        }
    }
}

#[test]
fn an_idle_connection_is_looked_at_about_once_a_second_and_its_next_probe_finds_it_dead() {
    assert!(IDLE.run(60_000).looks <= 72);

    let log = Simulation { outage: 5_100..u64::MAX, ..IDLE }.run(20_000);
    assert_eq!(log.times(PathAction::Eject), [12_000]);
}

#[test]
fn an_alarm_costs_one_probe_and_one_wait() {
    let alarms = Vec::from_iter(1_100..1_500);
    assert_eq!(Simulation { alarms: alarms.clone(), ..IDLE }.run(2_000).actions, [(1_100, PathAction::Probe)]);

    let log = Simulation { alarms, outage: 1_000..u64::MAX, ..IDLE }.run(2_000);
    assert_eq!(log.times(PathAction::Doubt), [1_200]);
}

#[test]
fn a_process_that_was_stopped_itself_doubts_nothing_that_has_answered_meanwhile() {
    for begin in 2_000..2_100 {
        let log = Simulation { pause: begin..begin + 5_000, ..in_use() }.run(9_000);
        assert_eq!(log.doubted_for, 0, "from {begin}: {log:?}");
    }
}

#[test]
fn a_dead_connection_is_ejected_however_seldom_the_process_runs() {
    let start = Instant::now();
    let mut health = PathHealth::new(start);
    let written_at = start + Duration::from_millis(1);
    let observation = Observation {
        answered_at: None,
        heartbeat_at: None,
        written_at: Some(written_at),
        bytes: 0,
        rtt: Duration::ZERO,
    };

    let mut look = |number| health.observe(written_at + EJECT_MIN * 2 * number, observation);
    assert_eq!((0..10).find(|number| look(*number).contains(&PathAction::Eject)), Some(4), "300 ms of silence each");
}
