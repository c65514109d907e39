use std::collections::{BTreeMap, VecDeque};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use mesh::model::ConnectionPool;
use mesh::request::ShunnedPods;
use mesh::transport::{Demand, Grade, PodChoice, RemoteCall, Traffic};
use tokio::time::{sleep, timeout};

use super::*;
use crate::http2::Pings;

const TCP: Traffic = Traffic::Tcp { open: 1 };
const GRADES: [Grade; 3] = [Grade::Near, Grade::Clean, Grade::Lossy];

#[derive(Default)]
struct Fake {
    pod: String,
    is_broken: AtomicBool,
    carried_bulk_at: OnceLock<Instant>,
    pings: Mutex<Option<Pings>>,
}

impl Pooled for Fake {
    fn is_usable(&self) -> bool {
        !self.is_broken.load(Ordering::Relaxed)
    }

    fn pod(&self) -> &str {
        &self.pod
    }

    fn carried_bulk_at(&self) -> Option<Instant> {
        self.carried_bulk_at.get().copied()
    }

    fn set_pings(&self, pings: Option<Pings>) {
        *self.pings.lock() = pings;
    }
}

/// A pool, and a gateway that gives its pods turns. The pods are named by their numbers.
struct Rig {
    pool: Pool<(), Fake>,
    /// The pods, in the order of their next turns.
    turns: Mutex<VecDeque<String>>,
    dial_time: Duration,
    refuses: AtomicBool,
    /// A dial to this pod never ends.
    frozen: Option<&'static str>,
    dials: AtomicUsize,
    /// Each dial under way holds a clone.
    dialling: Arc<()>,
    most_at_once: AtomicUsize,
}

impl Rig {
    fn new(pods: usize, dial_millis: u64) -> Self {
        Self {
            pool: Pool::for_all_workers(),
            turns: Mutex::new((0..pods).map(|pod| pod.to_string()).collect()),
            dial_time: Duration::from_millis(dial_millis),
            refuses: AtomicBool::new(false),
            frozen: None,
            dials: AtomicUsize::new(0),
            dialling: Arc::default(),
            most_at_once: AtomicUsize::new(0),
        }
    }

    fn grow_to(&self, pods: usize) {
        let mut turns = self.turns.lock();
        (turns.len()..pods).for_each(|pod| turns.push_front(pod.to_string()));
    }

    fn request(&self, traffic: Traffic, grade: Grade) -> PoolRequest<'static> {
        let pods = self.turns.lock().len();
        let demand = Demand::Remote(RemoteCall { traffic, grade, round_trip: self.dial_time, pods });
        PoolRequest { demand, pods: PodChoice { count: pods, ..PodChoice::ONE }, ..PoolRequest::local(None, None) }
    }

    fn dial(&self, order: &DialOrder) -> impl Future<Output = Result<Fake, UpstreamError>> + use<> {
        let mut turns = self.turns.lock();
        let index = turns.iter().position(|pod| !order.avoided_pods.contains(pod)).unwrap_or(0);
        let pod = turns.remove(index).unwrap();
        turns.push_back(pod.clone());

        self.dials.fetch_add(1, Ordering::Relaxed);
        self.most_at_once.fetch_max(Arc::strong_count(&self.dialling), Ordering::Relaxed);
        let counted = Arc::clone(&self.dialling);
        let time = if self.frozen == Some(&pod) { Duration::from_secs(3600) } else { self.dial_time };
        let refuses = self.refuses.load(Ordering::Relaxed);

        async move {
            sleep(time).await;
            drop(counted);
            if refuses { Err(UpstreamError::connect("refused")) } else { Ok(Fake { pod, ..Fake::default() }) }
        }
    }

    async fn try_get(&self, request: &PoolRequest<'_>) -> Result<Lease<Fake>, UpstreamError> {
        self.pool.get(&(), request, |order| self.dial(&order)).await
    }

    async fn get(&self, request: &PoolRequest<'_>) -> Lease<Fake> {
        self.try_get(request).await.unwrap()
    }

    async fn burst(&self, request: &PoolRequest<'_>, calls: usize) -> Vec<Lease<Fake>> {
        join_all((0..calls).map(|_| self.get(request))).await
    }

    /// The pods of calls that follow each other with a pause.
    async fn in_a_row(&self, request: &PoolRequest<'_>, calls: usize) -> Vec<String> {
        let mut pods = Vec::new();
        for _ in 0..calls {
            pods.push(self.get(request).await.pod.clone());
            sleep(2 * self.dial_time).await;
        }
        pods
    }

    /// The calls on each connection.
    fn loads(&self) -> Vec<usize> {
        let mut loads = Vec::new();
        self.pool.for_each(|_, _, active| loads.push(active));
        loads
    }

    fn dials(&self) -> usize {
        self.dials.load(Ordering::Relaxed)
    }
}

/// How often each pod occurs.
fn shares<'a>(pods: impl IntoIterator<Item = &'a String>) -> Vec<usize> {
    let mut counts = BTreeMap::new();
    pods.into_iter().for_each(|pod| *counts.entry(pod).or_default() += 1);
    counts.into_values().collect()
}

fn shares_of(leases: &[Lease<Fake>]) -> Vec<usize> {
    shares(leases.iter().map(|lease| &lease.pod))
}

#[tokio::test(start_paused = true)]
async fn a_database_pool_takes_one_connection_to_each_pod_unless_packets_are_lost() {
    for (grade, dials) in [(Grade::Near, 8), (Grade::Clean, 8), (Grade::Lossy, 64)] {
        for millis in [3, 300] {
            let rig = Rig::new(8, millis);
            let began = tokio::time::Instant::now();
            let leases = rig.burst(&rig.request(TCP, grade), 64).await;

            assert_eq!((shares_of(&leases), rig.dials()), (vec![8; 8], dials), "{grade:?}, {millis} ms");
            assert_eq!(began.elapsed(), rig.dial_time, "no flow waits for a second dial");
            assert!(leases.iter().all(|lease| lease.is_exclusive == (grade == Grade::Lossy)));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_idle_connections_of_old_pods_attract_no_flows_after_a_scale_up() {
    for grade in GRADES {
        let rig = Rig::new(2, 40);
        drop(rig.burst(&rig.request(TCP, grade), 30).await);

        rig.grow_to(10);
        let pods = rig.in_a_row(&rig.request(TCP, grade), 120).await;
        assert_eq!(shares(&pods[20..]), [10; 10], "{grade:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn flows_that_stay_open_go_to_a_new_pod_until_it_has_caught_up() {
    for grade in GRADES {
        let rig = Rig::new(2, 40);
        let _old = rig.burst(&rig.request(TCP, grade), 20).await;
        // Their connections are replaced, and their flows still count.
        rig.pool.evict(|()| true, |_| true);
        rig.in_a_row(&rig.request(TCP, grade), 4).await;

        rig.grow_to(3);
        let mut new = Vec::new();
        for _ in 0..10 {
            new.push(rig.get(&rig.request(TCP, grade)).await);
        }
        assert!(new.iter().all(|lease| lease.pod == "2"), "{grade:?}: {:?}", shares_of(&new));
    }
}

#[tokio::test(start_paused = true)]
async fn flows_to_a_large_group_leave_no_connection_behind() {
    let rig = Rig::new(20, 3);
    let pods = rig.in_a_row(&rig.request(TCP, Grade::Near), 40).await;
    assert_eq!((shares(&pods), rig.loads()), (vec![2; 20], vec![]));
}

#[tokio::test(start_paused = true)]
async fn requests_in_a_row_take_turns_among_a_limited_number_of_pods() {
    for (pods, used) in [(1, 1), (3, 3), (1000, 16)] {
        let rig = Rig::new(pods, 1);
        let served_by = rig.in_a_row(&rig.request(Traffic::ShortRequest, Grade::Lossy), 100).await;
        assert_eq!((shares(&served_by[52..]), rig.dials()), (vec![48 / used; used], used.max(2)));
    }
}

#[tokio::test(start_paused = true)]
async fn a_burst_of_requests_starts_few_handshakes_on_any_path() {
    // On a lossy path: two rounds of four, and a spare connection.
    for (grade, most) in [(Grade::Near, 1), (Grade::Clean, 1), (Grade::Lossy, 9)] {
        let rig = Rig::new(1, 3);
        let _leases = rig.burst(&rig.request(Traffic::Request, grade), 64).await;
        assert!(rig.dials() <= most && rig.most_at_once.load(Ordering::Relaxed) <= 4, "{grade:?}: {}", rig.dials());
    }
}

#[tokio::test(start_paused = true)]
async fn a_pod_that_does_not_answer_delays_only_the_flows_that_meet_its_first_dial() {
    let rig = Rig { frozen: Some("1"), ..Rig::new(2, 0) };
    let request = rig.request(TCP, Grade::Near);
    let _open = [rig.get(&request).await, rig.get(&request).await];

    // The pool reads the real clock.
    rig.pool.slot(&()).state.lock().progressed_at -= Duration::from_secs(1);
    assert!(timeout(Duration::ZERO, rig.get(&request)).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_gateway_that_always_picks_one_pod_is_not_asked_with_each_request() {
    let rig = Rig::new(1, 1);
    let mut request = rig.request(Traffic::ShortRequest, Grade::Lossy);
    request.pods.count = 10;
    rig.in_a_row(&request, 100).await;
    assert_eq!(rig.dials(), 2);
}

#[tokio::test(start_paused = true)]
async fn only_the_first_burst_waits() {
    let rig = Rig::new(1, 100);
    for expected in [100, 0, 0] {
        let began = tokio::time::Instant::now();
        let _leases = rig.burst(&rig.request(Traffic::ShortRequest, Grade::Lossy), 10).await;
        assert_eq!(began.elapsed().as_millis(), expected);
        sleep(Duration::from_millis(500)).await;
    }
    // One for each lease that was held at once, and one that is ready.
    assert!(rig.dials() <= 11, "{}", rig.dials());
}

#[tokio::test(start_paused = true)]
async fn a_long_request_has_a_connection_of_its_own_or_the_error_of_its_dial() {
    let rig = Rig::new(1, 100);
    let request = rig.request(Traffic::Request, Grade::Lossy);
    let mut held = Vec::new();
    for _ in 0..5 {
        held.push(rig.get(&request).await);
    }
    sleep(Duration::from_millis(500)).await;
    while rig.loads().contains(&0) {
        rig.refuses.store(true, Ordering::Relaxed);
        held.push(rig.get(&request).await);
    }

    assert_eq!(rig.loads(), vec![1; held.len()]);
    assert_eq!(rig.try_get(&request).await.map(drop), Err(UpstreamError::connect("refused")));
}

#[tokio::test(start_paused = true)]
async fn a_caller_that_dialled_gets_a_connection_even_if_others_are_quicker() {
    let rig = Rig::new(1, 100);
    let [short, long] = [Traffic::ShortRequest, Traffic::Request].map(|traffic| rig.request(traffic, Grade::Lossy));
    let all = join_all([&short, &short, &short, &long, &long, &short].map(|request| rig.get(request)));
    assert!(timeout(Duration::from_secs(1), all).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_few_dials_go_on_without_their_callers() {
    let rig = Rig::new(1, 100);
    let request = rig.request(TCP, Grade::Lossy);
    assert!(timeout(Duration::from_millis(50), rig.burst(&request, 100)).await.is_err());

    let began = tokio::time::Instant::now();
    drop(rig.get(&request).await);
    assert_eq!(began.elapsed().as_millis(), 50);
    sleep(Duration::from_secs(1)).await;
    assert_eq!(rig.loads().len(), 16);
}

#[tokio::test(start_paused = true)]
async fn a_failure_is_reported_to_all_waiting_callers_and_the_next_one_dials_again() {
    let rig = Rig::new(1, 100);
    rig.refuses.store(true, Ordering::Relaxed);
    let requests = [PoolRequest::local(None, None), rig.request(Traffic::ShortRequest, Grade::Lossy)];

    for (earlier, request) in requests.iter().enumerate() {
        for result in join_all([(); 3].map(|()| rig.try_get(request))).await {
            assert_eq!(result.map(drop), Err(UpstreamError::connect("refused")));
        }
        assert_eq!(rig.dials(), earlier + 1);
    }
}

#[tokio::test(start_paused = true)]
async fn the_idle_connections_of_a_shunned_pod_attract_no_calls() {
    let sick = || vec!["0".to_owned()];
    let excluded = ShunnedPods { avoided: sick(), excluded: sick(), ..ShunnedPods::NONE };
    let failing = ShunnedPods { failing: sick(), ..ShunnedPods::NONE };
    let few_requests = ConnectionPool { max_requests_per_connection: Some(5), ..ConnectionPool::default() };

    for (traffic, limits) in [(Traffic::Request, None), (Traffic::Request, Some(&few_requests)), (TCP, None)] {
        for (grade, shunned) in GRADES.into_iter().flat_map(|grade| [(grade, &excluded), (grade, &failing)]) {
            let rig = Rig::new(2, 1);
            drop(rig.burst(&rig.request(TCP, Grade::Lossy), 4).await);

            let pods = PodChoice { count: 2, shunned, pick: Some(&|pods| pods.len().checked_sub(1)) };
            let leases = rig.burst(&PoolRequest { limits, pods, ..rig.request(traffic, grade) }, 10).await;
            assert!(leases.iter().all(|lease| lease.pod == "1"), "{traffic:?} {grade:?} {shunned:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn calls_on_a_clean_path_share_until_their_destination_has_carried_bulk() {
    for traffic in [Traffic::Request, TCP] {
        let rig = Rig::new(1, 1);
        let request = rig.request(traffic, Grade::Clean);
        let leases = rig.burst(&request, 4).await;
        assert_eq!(rig.loads(), [4]);

        leases[0].carried_bulk_at.set(Instant::now()).unwrap();
        drop(leases);
        rig.pool.evict(|()| true, |_| true);
        rig.pool.sweep();

        let _leases = rig.burst(&request, 4).await;
        assert_eq!(rig.loads().iter().max(), Some(&1), "the destination is remembered without its connections");
    }
}

#[tokio::test(start_paused = true)]
async fn the_new_pods_of_a_large_group_get_requests_of_a_quiet_caller_at_once() {
    let rig = Rig::new(20, 1);
    rig.in_a_row(&rig.request(Traffic::ShortRequest, Grade::Clean), 200).await;
    assert_eq!(rig.dials(), 16);

    rig.grow_to(40);
    let pods = rig.in_a_row(&rig.request(Traffic::ShortRequest, Grade::Clean), 52).await;
    assert_eq!(pods[20..].iter().filter(|pod| pod.parse::<usize>().unwrap() >= 16).count(), 16);
}

#[tokio::test(start_paused = true)]
async fn no_connection_exceeds_the_limits_of_its_destination() {
    let concurrent = ConnectionPool { max_concurrent_streams: Some(3), ..ConnectionPool::default() };
    let in_total = ConnectionPool { max_requests_per_connection: Some(3), ..ConnectionPool::default() };

    for limits in [Some(&concurrent), Some(&in_total)] {
        let rig = Rig::new(1, 1);
        let leases = rig.burst(&PoolRequest::local(limits, None), 20).await;

        let on_one = |lease: &Lease<Fake>| leases.iter().filter(|it| std::ptr::eq::<Fake>(&***it, &**lease)).count();
        assert_eq!((leases.iter().map(on_one).max(), rig.dials()), (Some(3), 7));
    }
}

#[tokio::test(start_paused = true)]
async fn a_connection_that_is_not_usable_is_replaced_and_its_lease_lives_on() {
    let rig = Rig::new(1, 1);
    let request = PoolRequest::local(None, None);
    let old = rig.get(&request).await;
    old.is_broken.store(true, Ordering::Relaxed);

    let new = rig.get(&request).await;
    assert!(new.is_usable() && !old.is_usable());
    assert_eq!(rig.loads(), [1]);
}

#[tokio::test(start_paused = true)]
async fn a_changed_policy_reaches_open_connections() {
    let instant = Some(Duration::from_nanos(1));
    let idle = ConnectionPool { http_idle_timeout: instant, ..ConnectionPool::default() };
    let aged = ConnectionPool { max_connection_duration: instant, ..ConnectionPool::default() };

    for (limits, left) in [(ConnectionPool::default(), 1), (idle, 0), (aged, 0)] {
        let rig = Rig::new(1, 1);
        let request = rig.request(Traffic::Request, Grade::Clean);
        let on_retired = rig.get(&request).await;
        rig.pool.evict(|()| true, |_| true);
        drop(rig.get(&request).await);

        rig.pool.revise(|(), _, upkeep| Some(upkeep.within(&limits, Some(Pings::FLOWS))));
        rig.pool.sweep();
        assert_eq!((rig.loads().len(), *on_retired.pings.lock()), (left, Some(Pings::FLOWS)));

        drop(rig.get(&request).await);
        assert_eq!(*on_retired.pings.lock(), None, "a call brings its own policy");
    }
}
