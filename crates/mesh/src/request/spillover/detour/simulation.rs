//! The decisions of clients and servers together, around a queueing model of three clusters with three pods each.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::time::Instant;

use super::tests::{decide, round_trip, three_clusters};
use super::*;
use crate::fixture::Random;
use crate::request::spillover::local_share::fraction;
use crate::request::{Answer, Health, ServerLoad, Ticket};

/// The clients' cluster has pods 0 to 2, the near one 3 to 5, and the far one 6 to 8.
const PODS: usize = 3;

#[derive(Clone, Copy, Debug)]
struct Conditions {
    /// As shares of one cluster's capacity.
    load: f64,
    own_load_of_others: f64,
    workers: usize,
    /// Seconds for one request, and whether that is the mean of an exponential distribution.
    work: f64,
    varies: bool,
    /// Of the local pods.
    slowdown: f64,
    errors: f64,
    /// The share of requests that wait 30 s without a worker.
    long_polls: f64,
    /// How many requests arrive together.
    burst: u32,
}

const CALM: Conditions = Conditions {
    load: 0.5,
    own_load_of_others: 0.0,
    workers: 2,
    work: 0.1,
    varies: false,
    slowdown: 1.0,
    errors: 0.0,
    long_polls: 0.0,
    burst: 1,
};

#[derive(Default)]
struct Request {
    /// `None` for the other clusters' own requests.
    client: Option<usize>,
    began: f64,
    detour: Detour,
    declined_by: Vec<usize>,
    is_marked: bool,
    draw: f64,
}

impl Request {
    fn caller(&self) -> u64 {
        self.client.map_or(u64::MAX, |it| it as u64)
    }
}

enum Event {
    Arrival,
    Reach(usize, Request),
    Done { pod: usize, request: Request, ticket: Ticket, had_worker: bool },
}

struct Pod {
    load: ServerLoad,
    working: usize,
    waiting: VecDeque<(Request, Ticket)>,
}

struct World {
    random: Random,
    start: Instant,
    now: f64,
    conditions: Conditions,
    on_load: bool,
    decision: RouteDecision,
    /// By nanosecond, and a random number.
    events: BTreeMap<(u64, u64), Event>,
    pods: Vec<Pod>,
    /// What each client knows of each cluster.
    clients: Vec<[Health; 3]>,
    /// When each request began, its cluster, and whether it failed.
    results: Vec<(f64, usize, bool)>,
}

fn cluster_of(target: &Target) -> usize {
    target.cluster().map_or(0, |it| if it.as_str() == "west" { 1 } else { 2 })
}

impl World {
    fn run(clients: usize, on_load: bool, phases: &[(u32, Conditions)]) -> Self {
        let start = Instant::now();
        let pod = |_| Pod { load: ServerLoad::new(start), working: 0, waiting: VecDeque::new() };
        let mut world = Self {
            random: Random::seeded(),
            start,
            now: 0.0,
            conditions: CALM,
            on_load,
            decision: decide(three_clusters()),
            events: [((0, 0), Event::Arrival)].into(),
            pods: (0..3 * PODS).map(pod).collect(),
            clients: vec![Default::default(); clients],
            results: Vec::new(),
        };
        for (until, conditions) in phases {
            world.conditions = *conditions;
            while world.now < f64::from(*until) {
                world.step();
            }
        }
        world
    }

    fn step(&mut self) {
        let ((nanos, _), event) = self.events.pop_first().unwrap();
        self.now = nanos as f64 / 1e9;
        match event {
            Event::Arrival => self.arrive(),
            Event::Reach(pod, request) => self.reach(pod, request),
            Event::Done { pod, request, ticket, had_worker } => {
                self.pods[pod].working -= usize::from(had_worker);
                self.respond(pod, &request, ticket, Answer::Served);
                self.work(pod);
            }
        }
    }

    fn draw(&mut self) -> f64 {
        fraction(self.random.next())
    }

    fn below(&mut self, end: usize) -> usize {
        (self.draw() * end as f64) as usize
    }

    fn instant(&self) -> Instant {
        self.start + Duration::from_secs_f64(self.now)
    }

    fn after(&mut self, seconds: f64, event: Event) {
        self.events.insert((((self.now + seconds) * 1e9) as u64, self.random.next()), event);
    }

    fn arrive(&mut self) {
        let Conditions { load, own_load_of_others, workers, work, burst, .. } = self.conditions;
        let total = load + 2.0 * own_load_of_others;
        let pause = -(1.0 - self.draw()).ln() * f64::from(burst) * work / (total * (PODS * workers) as f64);
        self.after(pause, Event::Arrival);
        for _ in 0..burst {
            if self.draw() * total < load {
                let client = Some(self.below(self.clients.len()));
                let draw = self.draw();
                self.send(Request { client, began: self.now, draw, ..Request::default() });
            } else {
                let pod = PODS + self.below(2 * PODS);
                self.reach(pod, Request::default());
            }
        }
    }

    fn send(&mut self, mut request: Request) {
        let known = self.clients[request.client.unwrap()];
        let now = self.instant();
        let load = |target: &Target| Load {
            capped: target.cluster().is_some() && !known[cluster_of(target)].may_have_room(now, request.draw),
            ..Load::default()
        };
        let facts = DetourFacts { load: &load, round_trip: &round_trip, elapsed: Duration::ZERO };
        let pick = request.detour.next(&self.decision, &facts, &self.random.next().into()).filter(|_| self.on_load);
        request.is_marked = pick.is_some();
        pick.iter().for_each(|it| request.detour.record(it.tier, &it.target));
        let cluster = pick.as_ref().map_or(0, |it| cluster_of(&it.target));
        let mut pods = Vec::from_iter(cluster * PODS..(cluster + 1) * PODS);
        pods.retain(|pod| !request.is_marked || !request.declined_by.contains(pod));
        let pod = pods[self.below(pods.len())];
        let delay = pick.and_then(|it| round_trip(it.target.cluster()?)).unwrap_or_default();
        self.after(delay.as_secs_f64(), Event::Reach(pod, request));
    }

    fn reach(&mut self, pod: usize, mut request: Request) {
        let now = self.instant();
        let draw = self.draw();
        if let Some(client) = request.client.filter(|_| request.is_marked) {
            if self.pods[pod].load.decline(request.caller(), now, || draw).is_some() {
                self.clients[client][pod / PODS].record_decline(now);
                request.declined_by.push(pod);
                return self.send(request);
            }
            self.clients[client][pod / PODS].record_reached();
        }
        let ticket = self.pods[pod].load.begin(request.caller(), now);
        let is_shed = self.pods[pod].waiting.len() >= 8 * self.conditions.workers;
        if is_shed || (pod < PODS && self.draw() < self.conditions.errors) {
            self.respond(pod, &request, ticket, Answer::Failed);
        } else if self.draw() < self.conditions.long_polls {
            self.after(30.0, Event::Done { pod, request, ticket, had_worker: false });
        } else {
            self.pods[pod].waiting.push_back((request, ticket));
            self.work(pod);
        }
    }

    fn work(&mut self, pod: usize) {
        let Conditions { workers, work, varies, slowdown, .. } = self.conditions;
        if self.pods[pod].working < workers
            && let Some((request, ticket)) = self.pods[pod].waiting.pop_front()
        {
            self.pods[pod].working += 1;
            let mean = if pod < PODS { work * slowdown } else { work };
            let time = if varies { -(1.0 - self.draw()).ln() * mean } else { mean };
            self.after(time, Event::Done { pod, request, ticket, had_worker: true });
        }
    }

    fn respond(&mut self, pod: usize, request: &Request, ticket: Ticket, answer: Answer) {
        let now = self.instant();
        let has_failed = answer == Answer::Failed;
        self.pods[pod].load.end(ticket, answer, now);
        self.pods[pod].load.record_status(request.caller(), has_failed, || now);
        self.results.extend(request.client.map(|_| (request.began, pod / PODS, has_failed)));
    }

    fn percent(&self, seconds: Range<u32>) -> Percent {
        let results = Vec::from_iter(self.results.iter().filter(|it| seconds.contains(&(it.0 as u32))));
        let of = |is_one: fn(&(f64, usize, bool)) -> bool| {
            100.0 * results.iter().filter(|it| is_one(it)).count() as f64 / results.len() as f64
        };
        let percent = Percent { failed: of(|it| it.2), remote: of(|it| it.1 > 0), far: of(|it| it.1 == 2) };
        println!("{seconds:?}: {percent:.1?}");
        percent
    }
}

#[derive(Debug)]
struct Percent {
    failed: f64,
    remote: f64,
    far: f64,
}

#[test]
fn an_incident_moves_requests_to_the_near_cluster_until_it_ends() {
    for clients in [1, 10, 100] {
        for (incident, most) in [
            (Conditions { load: 1.5, ..CALM }, 1.0),
            (Conditions { slowdown: 4.0, ..CALM }, 1.0),
            (Conditions { errors: 0.3, ..CALM }, 8.0),
        ] {
            println!("{clients} clients, {incident:?}");
            let world = World::run(clients, true, &[(15, CALM), (135, incident), (270, CALM)]);
            let Percent { failed, remote, far } = world.percent(15..135);
            assert!(failed < most && far < remote / 10.0);
            assert!(world.percent(150..270).remote < 1.0);
        }
    }
}

#[test]
fn long_polls_do_not_hide_an_overload() {
    let calm = Conditions { long_polls: 0.05, ..CALM };
    let world = World::run(10, true, &[(120, calm), (240, Conditions { load: 1.5, ..calm })]);
    assert!(world.percent(120..240).failed < 1.0);
}

#[test]
fn calm_traffic_stays_local() {
    for conditions in [
        CALM,
        Conditions { errors: 0.02, ..CALM },
        Conditions { long_polls: 0.05, ..CALM },
        Conditions { varies: true, workers: 8, ..CALM },
        Conditions { varies: true, workers: 100, work: 2.0, load: 0.8, ..CALM },
        Conditions { burst: 100, workers: 200, load: 0.01, ..CALM },
    ] {
        println!("{conditions:?}");
        assert!(World::run(10, true, &[(300, conditions)]).percent(60..300).remote < 1.0);
    }
}

#[test]
fn an_overload_from_the_first_request_neither_oscillates_nor_becomes_usual() {
    let world = World::run(10, true, &[(700, Conditions { load: 1.5, ..CALM })]);
    for second in (20..690).step_by(10) {
        let Percent { failed, remote, .. } = world.percent(second..second + 10);
        assert!(failed < 1.0 && (18.0..50.0).contains(&remote));
    }
}

#[test]
fn an_application_that_stays_slower_gets_its_requests_back() {
    let roomy = Conditions { workers: 100, load: 0.01, ..CALM };
    let world = World::run(10, true, &[(60, roomy), (660, Conditions { slowdown: 10.0, ..roomy })]);
    assert!(world.percent(60..90).remote > 30.0);
    assert!(world.percent(600..660).remote < 1.0);
}

#[test]
fn when_all_clusters_are_overloaded_no_more_requests_fail_than_without_spilling() {
    let calm = Conditions { own_load_of_others: 0.5, ..CALM };
    let phases = [(15, calm), (615, Conditions { load: 1.2, own_load_of_others: 1.2, ..CALM })];
    let [without, with] = [false, true].map(|on_load| World::run(10, on_load, &phases).percent(15..615));
    assert!(with.failed < without.failed + 3.0 && with.remote < 5.0);
}
