//! Proxies and an agent in simulated time, over a network that delays and loses messages.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use crate::proxy_buckets::{Charge, ProxyBuckets, Step};
use crate::{BucketId, Grant, Rate, SharedBuckets, TokenRequest};

const MILLISECOND: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_millis(20);
const LARGE: Rate = Rate { requests: 1000, per: SECOND, burst: 1000 };

enum Event {
    /// The request with this number arrives, wakes or times out.
    Request(usize),
    Call(Vec<TokenRequest>),
    Answer(Vec<Option<Grant>>),
    ConnectionLost,
    Timer,
}

#[derive(Default)]
struct Proxy {
    buckets: ProxyBuckets<usize>,
    is_calling: bool,
}

#[derive(Debug, Default)]
struct Totals {
    /// Requests that were admitted with a granted token.
    granted: u32,
    rejected: u32,
    fallbacks: u32,
    calls: u32,
    waits: u32,
}

struct Simulation {
    random: StdRng,
    charge: Charge,
    delay_max: Duration,
    loss: f64,
    start: Instant,
    now: Instant,
    /// By time and a random number that orders equal times. The value has the proxy.
    events: BTreeMap<(Instant, u64), (usize, Event)>,
    /// When each undecided request arrived.
    arrivals: Vec<Option<Instant>>,
    proxies: Vec<Proxy>,
    agent: SharedBuckets,
    totals: Totals,
}

impl Simulation {
    /// Several seeds with 3 and with 10 proxies.
    fn variants(rate: Rate) -> impl Iterator<Item = Self> {
        (0..6).map(move |seed| Self::new(seed, rate, if seed % 2 == 0 { 3 } else { 10 }))
    }

    fn new(seed: u64, rate: Rate, proxies: usize) -> Self {
        println!("seed {seed}, {proxies} proxies, {rate:?}");
        let start = Instant::now();
        Self {
            random: StdRng::seed_from_u64(seed),
            charge: Charge {
                bucket: BucketId::new("a/b/c".into(), &[]),
                rate,
                timeout: Some(TIMEOUT),
                waited_for_others: Duration::ZERO,
            },
            delay_max: MILLISECOND,
            loss: 0.0,
            start,
            now: start,
            events: BTreeMap::new(),
            arrivals: Vec::new(),
            proxies: std::iter::repeat_with(Proxy::default).take(proxies).collect(),
            agent: SharedBuckets::default(),
            totals: Totals::default(),
        }
    }

    /// Sends requests at random times. `share` gives the part of the proxies in use, for the part of the time that has passed.
    fn run(mut self, requests: usize, during: Duration, share: fn(f64) -> f64) -> Totals {
        for number in 0..requests {
            let progress: f64 = self.random.random();
            let in_use = (share(progress) * self.proxies.len() as f64).ceil().max(1.0) as usize;
            let proxy = self.random.random_range(0..in_use);
            self.arrivals.push(Some(self.start + during.mul_f64(progress)));
            self.schedule(during.mul_f64(progress), proxy, Event::Request(number));
        }
        while let Some(((now, _), (proxy, event))) = self.events.pop_first() {
            self.now = now;
            self.handle(proxy, event);
            self.call_if_idle(proxy);
        }
        assert!(self.arrivals.iter().all(Option::is_none), "a request was never decided");
        self.totals
    }

    fn schedule(&mut self, after: Duration, proxy: usize, event: Event) {
        self.events.insert((self.now + after, self.random.random()), (proxy, event));
    }

    fn transmit(&mut self, proxy: usize, message: Event) {
        let delay = self.delay_max.mul_f64(self.random.random());
        match self.random.random_bool(self.loss) {
            true => self.schedule(10 * delay, proxy, Event::ConnectionLost),
            false => self.schedule(delay, proxy, message),
        }
    }

    fn call_if_idle(&mut self, proxy: usize) {
        if self.proxies[proxy].is_calling {
            return;
        }
        let call = self.proxies[proxy].buckets.next_call(self.now);
        if !call.is_empty() {
            self.proxies[proxy].is_calling = true;
            self.totals.calls += 1;
            self.transmit(proxy, Event::Call(call));
        }
    }

    fn handle(&mut self, proxy: usize, event: Event) {
        let mut woken = Vec::new();
        match event {
            Event::Request(number) => woken.push(number),
            Event::Call(call) => {
                let grant = |request| Some(self.agent.grant(request, self.charge.rate, self.proxies.len(), self.now));
                let answer = Event::Answer(call.iter().map(grant).collect());
                self.transmit(proxy, answer);
            }
            Event::Answer(grants) => {
                self.proxies[proxy].is_calling = false;
                woken = self.proxies[proxy].buckets.answered(&grants, self.now);
                self.schedule(SECOND, proxy, Event::Timer);
            }
            Event::ConnectionLost => {
                woken = self.proxies[proxy].buckets.disconnected(self.now);
                self.transmit(proxy, Event::Call(Vec::new()));
            }
            Event::Timer => {}
        }
        woken.into_iter().for_each(|number| self.decide(proxy, number));
    }

    fn decide(&mut self, proxy: usize, number: usize) {
        let Some(arrived) = self.arrivals[number] else { return };
        assert!(self.now - arrived <= TIMEOUT, "a request waited for {:?}", self.now - arrived);
        match self.proxies[proxy].buckets.take(std::slice::from_ref(&self.charge), arrived, self.now, |_| number) {
            Step::Wait(deadline) => {
                self.totals.waits += 1;
                self.schedule(deadline - self.now, proxy, Event::Request(number));
            }
            Step::Decided(decision) => {
                self.arrivals[number] = None;
                let allowed = decision.statuses[0].allowed;
                self.totals.granted += u32::from(allowed && !decision.is_fallback);
                self.totals.rejected += u32::from(!allowed);
                self.totals.fallbacks += u32::from(decision.is_fallback);
            }
        }
        let most = self.charge.rate.size() + self.charge.rate.per_second() * (self.now - self.start).as_secs_f64();
        assert!(f64::from(self.totals.granted) <= most + 1e-6, "{:?} exceeds {most}", self.totals);
    }
}

#[test]
fn a_small_limit_is_exact() {
    for simulation in Simulation::variants(Rate { requests: 10, per: 60 * SECOND, burst: 10 }) {
        let totals = simulation.run(200, 5 * MILLISECOND, |_| 1.0);
        assert_eq!((totals.granted, totals.rejected, totals.fallbacks), (10, 190, 0));
    }
}

#[test]
fn twice_a_large_limit_is_cut_to_the_limit_while_replicas_come_and_go() {
    let shares: [fn(f64) -> f64; 3] = [|_| 1.0, |progress| progress, |progress| 1.0 - progress];
    for (simulation, share) in Simulation::variants(LARGE).zip(shares.into_iter().cycle()) {
        let totals = simulation.run(20_000, 10 * SECOND, share);
        assert!((10_890..=11_000).contains(&totals.granted) && totals.fallbacks == 0, "{totals:?}");
        assert!(totals.calls < 2500, "{totals:?}");
    }
}

#[test]
fn a_small_burst_does_not_lower_the_rate() {
    for simulation in Simulation::variants(Rate { burst: 20, ..LARGE }) {
        let totals = simulation.run(6000, 3 * SECOND, |_| 0.0);
        assert!(totals.granted >= 2940, "{totals:?}");
    }
}

#[test]
fn one_replica_can_use_the_whole_limit_and_hardly_waits() {
    for simulation in Simulation::variants(LARGE) {
        let totals = simulation.run(8000, 10 * SECOND, |_| 0.0);
        assert!(totals.granted == 8000 && totals.waits < 10, "{totals:?}");
    }
}

#[test]
fn a_bad_network_rejects_no_request_below_the_limit() {
    for simulation in Simulation::variants(LARGE) {
        let totals =
            Simulation { delay_max: 100 * MILLISECOND, loss: 0.1, ..simulation }.run(5000, 10 * SECOND, |_| 1.0);
        assert!(totals.rejected == 0 && totals.fallbacks > 0, "{totals:?}");
    }
}

/// `decide` asserts the bounds on tokens and on waiting after every request.
#[test]
fn delayed_and_lost_messages_create_no_token() {
    let mut granted = 0;
    for seed in 0..200 {
        let mut random = StdRng::seed_from_u64(seed);
        let rate = Rate { requests: random.random_range(1..200), per: SECOND, burst: random.random_range(1..300) };
        let simulation = Simulation {
            delay_max: random.random_range(1..30) * MILLISECOND,
            loss: random.random_range(0.0..0.3),
            ..Simulation::new(seed, rate, random.random_range(1..12))
        };
        granted += simulation.run(1000, 4 * SECOND, |progress| 1.0 - progress).granted;
    }
    assert!(granted > 20_000, "only {granted} requests used a grant");
}
