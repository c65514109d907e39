//! The load of a simulation and the state of its pods, and random incidents.

use std::ops::Range;

use crate::fixture::Random;

/// The pods of one cluster. The clients' cluster has pods 0 to 2, `west` 3 to 5, and `north` 6 to 8.
pub(super) const PODS: usize = 3;
pub(super) const EAST: Range<usize> = 0..PODS;
pub(super) const WEST: Range<usize> = PODS..2 * PODS;
pub(super) const EVERYWHERE: Range<usize> = 0..3 * PODS;

/// The load, the network and the state of the pods in one phase of a simulation. Times are in seconds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Conditions {
    /// The requests of the clients, as a share of one cluster's capacity.
    pub(super) load: f64,
    /// The requests of each other cluster's own callers, as a share of one cluster's capacity.
    pub(super) own_load_of_others: f64,
    pub(super) workers: usize,
    /// How long one request occupies a worker.
    pub(super) work: f64,
    /// Whether `work` is the mean of an exponential distribution.
    pub(super) varies: bool,
    /// The share of requests that wait 30 s without a worker.
    pub(super) long_polls: f64,
    /// How many requests arrive together.
    pub(super) burst: u32,
    /// The wait of each request for a database that all clusters share.
    pub(super) dependency: f64,
    /// The round trip from the clients to each cluster.
    pub(super) round_trips: [f64; 3],
    /// The time after which a client gives up.
    pub(super) timeout: f64,
    /// Whether the route has `timeout` too. Otherwise the proxy does not know it.
    pub(super) is_timeout_known: bool,
    /// How long the proxies continue a request after its client has given up: an HTTP/1 client may only have
    /// half-closed.
    pub(super) grace: f64,
    /// Whether every fourth request goes to the second path, as with a script. Otherwise chance decides.
    pub(super) has_paths_in_turn: bool,
    /// How each pod treats the requests to each of the service's two paths. A quarter of them go to the second.
    pub(super) pods: [[Sickness; 2]; 3 * PODS],
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Sickness {
    Well,
    /// This share of the requests gets this status at once.
    Errors(f64, u16),
    /// This share of the requests never gets an answer.
    Hangs(f64),
    /// Requests take this many times as long.
    Slow(f64),
    /// The first requests take ten times as long, and the pod gets faster with each.
    Cold,
}

pub(super) const CALM: Conditions = Conditions {
    load: 0.5,
    own_load_of_others: 0.0,
    workers: 2,
    work: 0.1,
    varies: false,
    long_polls: 0.0,
    burst: 1,
    dependency: 0.0,
    round_trips: [0.0, 0.02, 0.1],
    timeout: 100.0,
    is_timeout_known: false,
    grace: 0.0,
    has_paths_in_turn: false,
    pods: [[Sickness::Well; 2]; 3 * PODS],
};

impl Conditions {
    /// Makes these pods sick for both paths.
    pub(super) fn with(mut self, pods: Range<usize>, sickness: Sickness) -> Self {
        self.pods[pods].fill([sickness; 2]);
        self
    }

    /// Draws random conditions without an incident, at 30 requests a second. The timeout can be tight, and the other
    /// clusters far away.
    pub(super) fn draw_calm(random: &mut Random) -> Self {
        let work = random.one_of(&[0.1, 0.1, 0.3, 0.7]);
        let near = random.one_of(&[0.002, 0.02, 0.08, 0.18]);
        Self {
            own_load_of_others: random.one_of(&[0.0, 0.0, 0.3, 0.7]),
            workers: (20.0_f64 * work).round() as usize,
            work,
            varies: random.fraction() < 0.3,
            round_trips: [0.0, near, near + random.one_of(&[0.0, 0.08, 0.24])],
            timeout: work * random.one_of(&[1.4, 2.0, 4.0, 10.0, 30.0]),
            is_timeout_known: random.fraction() < 0.5,
            grace: random.one_of(&[0.0, 0.5]),
            has_paths_in_turn: random.fraction() < 0.3,
            ..CALM
        }
    }

    /// Adds a random incident, which differs for each cluster, and can be limited to one path or one pod.
    pub(super) fn draw_incident(mut self, random: &mut Random) -> Self {
        self.load = random.one_of(&[0.5, 0.5, 0.9, 1.5]);
        self.dependency = self.timeout * random.one_of(&[0.0, 0.0, 0.0, 0.3, 0.7]);

        let everywhere = Sickness::draw(random);
        for cluster in self.pods.chunks_mut(PODS) {
            let own = Sickness::draw(random);
            let pods = random.one_of(&[1, PODS, PODS, PODS]);
            let paths = random.one_of(&[[own; 2], [own; 2], [Sickness::Well, own], [own, everywhere]]);
            cluster[..pods].fill(paths);
        }

        if random.fraction() < 0.2 {
            self.pods.iter_mut().for_each(|paths| paths[1] = everywhere);
        }
        self
    }
}

impl Sickness {
    fn draw(random: &mut Random) -> Self {
        let share = random.one_of(&[0.05, 0.2, 0.5, 1.0, 1.0]);
        let slow = Self::Slow(random.one_of(&[1.5, 4.0, 20.0]));
        let kinds =
            [Self::Well, Self::Errors(share, 500), Self::Errors(share, 429), Self::Hangs(share), slow, Self::Cold];
        random.one_of(&kinds)
    }
}
