//! A discrete-event model of clients, sidecars and applications. It calls the decisions in the order in which the
//! proxies do.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::time::{Duration, Instant};

use super::conditions::{Conditions, EAST, EVERYWHERE, PODS, Sickness};
use crate::fixture::{Random, decide, three_clusters};
use crate::model::{Balancer, ClusterName};
use crate::request::{
    Answer, Caller, Decline, Detour, DetourAccount, DetourFacts, Distance, DistanceAccount, DistanceFacts, Health,
    Load, Obstacle, Outcome, Pick, RouteDecision, ServerLoad, Target, Ticket, Visit, passes_over, pick, pick_pod,
    place,
};

/// An application answers 503 if this many requests wait for each worker.
const BACKLOG: usize = 8;
const LONG_POLL: f64 = 30.0;
/// A cold pod needs about this many requests to warm up.
const WARM_UP_REQUESTS: f64 = 20.0;

/// The parameters of one run. Two runs with equal seeds have the same requests, and each request has the same random
/// numbers at any pod.
#[derive(Clone)]
pub(super) struct Setup {
    pub(super) random: Random,
    pub(super) clients: usize,
    pub(super) policy: Policy,
}

/// Where the clients send their requests.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Policy {
    /// To the pods of their own cluster.
    LocalFirst { on_load: bool },
    /// To the other clusters, because their own has no pods.
    Remote { prefers_nearest: bool },
}

#[derive(Default)]
struct Request {
    /// `None` for the other clusters' own requests.
    client: Option<usize>,
    began: f64,
    path: usize,
    /// Random numbers from 0 to 1: for sickness, for the time of the work, and for the choice of a cluster.
    luck: [f64; 3],
    is_long_poll: bool,
    is_marked: bool,
    /// The request's detour. Set from the first decline until no more pods are asked.
    detour: Option<Detour>,
    has_taken_detour: bool,
    needs_spare_room: bool,
    first_decline: Option<Decline>,
    declined_by: Vec<usize>,
    /// The pod of the current attempt. The next fields are the attempt's tier, target and start time.
    pod: usize,
    tier: usize,
    target: Option<Target>,
    sent: f64,
    distance: Option<Distance>,
    /// The request's ticket at the server's sidecar. Set while that sidecar waits for the application.
    ticket: Option<Ticket>,
    /// When its client gives up.
    deadline: f64,
    has_failed: Option<bool>,
}

impl Request {
    fn caller(&self) -> Caller {
        let id = self.client.map_or(u64::MAX, |it| it as u64);
        let is_remote = self.client.is_some() && !EAST.contains(&self.pod);
        Caller { id, visit: Visit::of(is_remote, self.needs_spare_room) }
    }
}

/// A scheduled step of the simulation. Requests are identified by their index in `World::requests`.
enum Event {
    Arrival,
    Reach(usize),
    WorkerFree { pod: usize },
    Served(usize),
    Declined { request: usize, usual_latency: Duration },
    Answered { request: usize, status: u16 },
    Timeout(usize),
}

struct Pod {
    load: ServerLoad,
    working: usize,
    waiting: VecDeque<usize>,
    /// How many requests the pod has begun while it was cold.
    warmth: f64,
}

#[derive(Default)]
struct Client {
    pods: [Health; 3 * PODS],
    /// The groups of the other clusters. The first is unused.
    clusters: [Health; 3],
    account: DetourAccount,
    distances: DistanceAccount,
}

impl Client {
    /// Returns the health records that an attempt at a pod updates: the pod's, and for a remote pod also its group's.
    fn health(&mut self, pod: usize) -> impl Iterator<Item = &mut Health> {
        let group = (!EAST.contains(&pod)).then_some(&mut self.clusters[pod / PODS]);
        group.into_iter().chain([&mut self.pods[pod]])
    }
}

pub(super) struct World {
    policy: Policy,
    /// The generator for arrivals. It is separate so that the decisions do not change the arrivals.
    arrivals: Random,
    random: Random,
    start: Instant,
    now: f64,
    conditions: Conditions,
    decision: RouteDecision,
    /// By nanosecond, and a random number.
    events: BTreeMap<(u64, u64), Event>,
    pods: Vec<Pod>,
    clients: Vec<Client>,
    requests: Vec<Request>,
}

/// Percentages of the requests that began in some period.
#[derive(Debug)]
pub(super) struct Percent {
    pub(super) failed: f64,
    /// The percentage of failed requests, including the requests of the other clusters' own callers.
    pub(super) failed_anywhere: f64,
    /// The percentage of the clients' requests whose last attempt went to each pod.
    by_pod: [f64; 3 * PODS],
}

impl Percent {
    pub(super) fn at(&self, pods: Range<usize>) -> f64 {
        self.by_pod[pods].iter().sum()
    }

    pub(super) fn remote(&self) -> f64 {
        self.at(EAST.end..EVERYWHERE.end)
    }
}

fn cluster_number(name: &ClusterName) -> usize {
    if name.as_str() == "west" { 1 } else { 2 }
}

/// The pods behind a target.
fn pods_of(target: &Target) -> Range<usize> {
    match target {
        Target::Local { endpoint, .. } => {
            let number = usize::from(endpoint.as_bytes()[endpoint.len() - 1] - b'0');
            number - 1..number
        }
        _ => {
            let cluster = cluster_number(target.cluster().unwrap());
            cluster * PODS..(cluster + 1) * PODS
        }
    }
}

impl World {
    /// Runs the simulation. Each phase gives the second at which it ends, and its conditions. After the last phase, the
    /// run continues until all requests have ended.
    pub(super) fn run(Setup { mut random, clients, policy }: Setup, phases: &[(u32, Conditions)]) -> Self {
        let start = Instant::now();
        let pod = |_| Pod { load: ServerLoad::new(start), working: 0, waiting: VecDeque::new(), warmth: 0.0 };
        let mut world = Self {
            policy,
            arrivals: random.fork(),
            random,
            start,
            now: 0.0,
            conditions: phases[0].1,
            decision: decide(if matches!(policy, Policy::Remote { .. }) {
                three_clusters().not_ready("api")
            } else {
                three_clusters()
            }),
            events: [((0, 0), Event::Arrival)].into(),
            pods: EVERYWHERE.map(pod).collect(),
            clients: (0..clients).map(|_| Client::default()).collect(),
            requests: Vec::new(),
        };

        for (until, conditions) in phases {
            world.conditions = *conditions;
            world.decision.timeout = conditions.is_timeout_known.then(|| Duration::from_secs_f64(conditions.timeout));
            while world
                .events
                .first_key_value()
                .is_some_and(|((nanos, _), _)| *nanos < u64::from(*until) * 1_000_000_000)
            {
                world.step();
            }
        }

        world.events.retain(|_, event| !matches!(event, Event::Arrival));
        while !world.events.is_empty() {
            world.step();
        }

        world
    }

    pub(super) fn percent(&self, seconds: Range<u32>) -> Percent {
        let all = Vec::from_iter(self.requests.iter().filter(|it| seconds.contains(&(it.began as u32))));
        let own = Vec::from_iter(all.iter().copied().filter(|it| it.client.is_some()));
        let of = |requests: &[&Request], is_one: &dyn Fn(&Request) -> bool| {
            100.0 * requests.iter().filter(|it| is_one(it)).count() as f64 / requests.len() as f64
        };
        let has_failed = |it: &Request| it.has_failed.unwrap();

        Percent {
            failed: of(&own, &has_failed),
            failed_anywhere: of(&all, &has_failed),
            by_pod: std::array::from_fn(|pod| of(&own, &|it| it.pod == pod)),
        }
    }

    fn step(&mut self) {
        let ((nanos, _), event) = self.events.pop_first().unwrap();
        self.now = self.now.max(nanos as f64 / 1e9);

        match event {
            Event::Arrival => self.arrive(),
            Event::WorkerFree { pod } => {
                self.pods[pod].working -= 1;
                self.work(pod);
            }
            // The application finishes its work although the client has left, but nothing else happens.
            Event::Reach(request)
            | Event::Served(request)
            | Event::Declined { request, .. }
            | Event::Answered { request, .. }
            | Event::Timeout(request)
                if self.requests[request].has_failed.is_some() => {}
            Event::Reach(request) => self.reach(request),
            Event::Served(request) => self.respond(request, 200),
            Event::Declined { request, usual_latency } => self.take_decline(request, usual_latency),
            Event::Answered { request, status } => self.finish(request, Some(status)),
            Event::Timeout(request) => {
                self.end_at_server(request, Answer::Abandoned);
                self.finish(request, None);
            }
        }
    }

    fn instant(&self) -> Instant {
        self.start + Duration::from_secs_f64(self.now)
    }

    fn after(&mut self, seconds: f64, event: Event) {
        self.events.insert((((self.now + seconds) * 1e9) as u64, self.random.next()), event);
    }

    /// Schedules an event after the one-way delay between a request's client and its pod.
    fn after_travel(&mut self, number: usize, event: Event) {
        let request = &self.requests[number];
        let round_trip = request.client.map_or(0.0, |_| self.conditions.round_trips[request.pod / PODS]);
        self.after(round_trip / 2.0, event);
    }

    fn arrive(&mut self) {
        let Conditions { load, own_load_of_others, workers, work, burst, long_polls, timeout, .. } = self.conditions;
        let total = load + 2.0 * own_load_of_others;
        let pause =
            -(1.0 - self.arrivals.fraction()).ln() * f64::from(burst) * work / (total * (PODS * workers) as f64);
        self.after(pause, Event::Arrival);

        for _ in 0..burst {
            let random = &mut self.arrivals;
            let turn = self.conditions.has_paths_in_turn.then_some(self.requests.len().is_multiple_of(4));
            let request = Request {
                client: (random.fraction() * total < load).then_some(random.next() as usize % self.clients.len()),
                began: self.now,
                deadline: self.now + timeout,
                path: usize::from(turn.unwrap_or(random.fraction() < 0.25)),
                luck: [(); 3].map(|()| random.fraction()),
                is_long_poll: random.fraction() < long_polls,
                pod: PODS + random.next() as usize % (2 * PODS),
                ..Request::default()
            };

            let number = self.requests.len();
            let client = request.client;
            let now = self.instant();
            self.requests.push(request);
            let grace = if self.conditions.is_timeout_known { 0.0 } else { self.conditions.grace };
            self.after(timeout + grace, Event::Timeout(number));

            match client {
                Some(client) => {
                    let on_load = self.policy == Policy::LocalFirst { on_load: true };
                    self.requests[number].is_marked = on_load && self.clients[client].account.begin_request(now);
                    self.send(number);
                }
                None => self.reach(number),
            }
        }
    }

    /// The next target of a request that pods have declined.
    fn pick_on_detour(&mut self, number: usize) -> Option<Pick> {
        let now = self.instant();
        let tie_break = self.random.next().into();
        let request = &self.requests[number];
        let client = &self.clients[request.client.unwrap()];

        let load = |target: &Target| {
            let pods = pods_of(target);
            let health = target.cluster().map_or(&client.pods[pods.start], |it| &client.clusters[cluster_number(it)]);
            let may_leave = request.has_taken_detour || client.account.has_room();
            let has_room = target.cluster().is_none() || (may_leave && health.may_have_room(now, request.luck[2]));
            let tried = pods.into_iter().all(|pod| request.declined_by.contains(&pod));
            Load { capped: !has_room || health.condition(now).serves_nothing(), tried, ..health.load(now) }
        };

        let facts = DetourFacts {
            load: &load,
            round_trip: &|it| Some(Duration::from_secs_f64(self.conditions.round_trips[cluster_number(it)])),
            elapsed: Duration::from_secs_f64(self.now - request.began),
        };
        request.detour.as_ref()?.next(&self.decision, &facts, &tie_break)
    }

    /// The first target of a request.
    fn pick(&mut self, number: usize) -> Pick {
        let now = self.instant();
        let request = &mut self.requests[number];
        let Client { pods, clusters, distances, .. } = &mut self.clients[request.client.unwrap()];

        let health =
            |target: &Target| target.cluster().map_or(&pods[pods_of(target).start], |it| &clusters[cluster_number(it)]);
        let load = |target: &Target| {
            let load = health(target).load(now);
            let is_passed_over = passes_over(&self.decision, target, &|it| health(it).condition(now));
            Load { condition: load.condition.with_obstacle(is_passed_over.then_some(Obstacle::ServesNothing)), ..load }
        };
        let picked = pick(&self.decision, &load, self.random.next()).unwrap();
        if self.policy != (Policy::Remote { prefers_nearest: true }) {
            return picked;
        }

        let round_trip =
            |it: &ClusterName| Some(Duration::from_secs_f64(self.conditions.round_trips[cluster_number(it)]));
        let facts = DistanceFacts { load: &load, round_trip: &round_trip };
        let Some(placement) = place(&self.decision, picked.tier, &picked.target, &facts) else { return picked };

        let moves = !placement.distance.is_nearest && distances.moves_call(now, request.luck[2]);
        let moved = moves.then(|| placement.pick_nearest(&self.decision, &facts, &self.random.next().into()));
        let (picked, distance) = moved.flatten().unwrap_or((picked, placement.distance));
        request.distance = Some(distance);
        picked
    }

    fn send(&mut self, number: usize) {
        let now = self.instant();
        let on_detour = self.pick_on_detour(number);
        let request = &mut self.requests[number];
        let client = &mut self.clients[request.client.unwrap()];

        let home = request.detour.take_if(|_| on_detour.is_none()).and_then(Detour::into_home);
        if home.is_some() {
            request.is_marked = false;
            request.declined_by.clear();
        }
        if on_detour.as_ref().is_some_and(|it| it.target.cluster().is_some()) && !request.has_taken_detour {
            request.has_taken_detour = true;
            client.account.begin_detour();
        }

        let picked = on_detour.or(home).unwrap_or_else(|| self.pick(number));
        let request = &mut self.requests[number];
        let client = &mut self.clients[request.client.unwrap()];
        let pods = Vec::from_iter(pods_of(&picked.target).filter(|pod| !request.declined_by.contains(pod)));
        let load = |index: usize| client.pods[pods[index]].load(now);
        request.pod = pods[pick_pod(&Balancer::LeastRequest, pods.len(), &load, &self.random.next().into()).unwrap()];

        let why = request.detour.as_ref().and(request.first_decline);
        request.needs_spare_room =
            why.is_some_and(|why| client.account.needs_spare_room(why, !EAST.contains(&request.pod)));
        request.tier = picked.tier;
        request.target = Some(picked.target);
        request.sent = self.now;

        for health in client.health(request.pod) {
            health.active += 1;
            health.record_request(now);
        }

        self.after_travel(number, Event::Reach(number));
    }

    fn reach(&mut self, number: usize) {
        let now = self.instant();
        let request = &mut self.requests[number];
        let pod = &mut self.pods[request.pod];
        if request.is_marked
            && let Some(why) = pod.load.decline(request.caller(), now, || self.random.fraction())
        {
            request.first_decline.get_or_insert(why);
            let usual_latency = pod.load.usual_latency();
            return self.after_travel(number, Event::Declined { request: number, usual_latency });
        }

        request.ticket = Some(pod.load.begin(request.caller(), now));
        match self.conditions.pods[request.pod][request.path] {
            Sickness::Hangs(share) if request.luck[0] < share => {}
            Sickness::Errors(share, status) if request.luck[0] < share => self.respond(number, status),
            _ if pod.waiting.len() >= BACKLOG * self.conditions.workers => self.respond(number, 503),
            _ if request.is_long_poll => self.after(LONG_POLL, Event::Served(number)),
            _ => {
                pod.waiting.push_back(number);
                let pod = request.pod;
                self.work(pod);
            }
        }
    }

    fn work(&mut self, index: usize) {
        let Conditions { workers, work, varies, dependency, .. } = self.conditions;
        let pod = &mut self.pods[index];
        if pod.working >= workers {
            return;
        }
        let Some(number) = pod.waiting.pop_front() else { return };

        let request = &self.requests[number];
        let slowdown = match self.conditions.pods[index][request.path] {
            Sickness::Slow(factor) => factor,
            Sickness::Cold => {
                pod.warmth += 1.0;
                1.0 + 9.0 * (-pod.warmth / WARM_UP_REQUESTS).exp()
            }
            _ => 1.0,
        };
        let time = work * slowdown * if varies { -(1.0 - request.luck[1]).ln() } else { 1.0 };

        pod.working += 1;
        self.after(time, Event::WorkerFree { pod: index });
        self.after(time + dependency, Event::Served(number));
    }

    fn respond(&mut self, number: usize, status: u16) {
        let now = self.instant();
        let answer = Answer::of_status(status);
        self.end_at_server(number, answer);

        let request = &self.requests[number];
        self.pods[request.pod].load.record_status(request.caller(), answer == Answer::Failed, || now);
        self.after_travel(number, Event::Answered { request: number, status });
    }

    fn end_at_server(&mut self, number: usize, answer: Answer) {
        let now = self.instant();
        let request = &mut self.requests[number];
        if let Some(ticket) = request.ticket.take() {
            self.pods[request.pod].load.end(ticket, answer, now);
        }
    }

    fn take_decline(&mut self, number: usize, usual_latency: Duration) {
        let now = self.instant();
        let request = &mut self.requests[number];
        let client = &mut self.clients[request.client.unwrap()];
        for health in client.health(request.pod) {
            health.active -= 1;
            health.record_decline(now);
        }

        let detour = request.detour.get_or_insert_default();
        detour.record(request.tier, request.target.as_ref().unwrap());
        detour.record_usual_latency(usual_latency);
        request.declined_by.push(request.pod);
        self.send(number);
    }

    /// Ends a request at its client, which has received `status`, or has given up if that is `None`.
    fn finish(&mut self, number: usize, status: Option<u16>) {
        let now = self.instant();
        let request = &mut self.requests[number];
        let answer = status.filter(|_| self.now <= request.deadline).map_or(Answer::Abandoned, Answer::of_status);
        request.has_failed = Some(answer != Answer::Served);
        let Some(client) = request.client.map(|it| &mut self.clients[it]) else { return };

        for health in client.health(request.pod) {
            health.active -= 1;
            if let Some(status) = status {
                health.record_answer(Duration::from_secs_f64(self.now - request.sent));
                health.record_outcome(Outcome::Answered(status), || now);
            } else if self.conditions.is_timeout_known {
                health.record_outcome(Outcome::TimedOut, || now);
            }
        }

        if let Some(distance) = request.distance {
            client.distances.record_outcome(distance, answer, now);
            if answer == Answer::Served {
                client.distances.record_latency(distance, Duration::from_secs_f64(self.now - request.sent), now);
            }
        }

        match request.has_taken_detour {
            true => client.account.end_detour(answer),
            false => client.account.end_direct(answer),
        }
    }
}
