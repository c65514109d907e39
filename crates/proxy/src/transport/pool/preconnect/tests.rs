use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};

use mesh::request::ShunnedPods;

use super::*;

fn any_of(count: usize) -> PodChoice<'static> {
    static NONE: ShunnedPods =
        ShunnedPods { avoided: Vec::new(), excluded: Vec::new(), failing: Vec::new(), silent: Vec::new() };
    PodChoice { count, shunned: &NONE, pick: None }
}

struct Fake;

impl Pooled for Fake {
    fn is_usable(&self) -> bool {
        true
    }
}

/// A dialer over a path with 100 ms latency.
#[derive(Clone, Default)]
struct SlowDialer(Arc<AtomicUsize>);

impl SlowDialer {
    async fn get(&self, pool: &Pool<u8, Fake>, short_request: bool) -> Result<Lease<Fake>, UpstreamError> {
        let ended = CancellationToken::new();
        let request = PoolRequest { policy: Policy::REMOTE, short_request, pods: any_of(1), ended: &ended };
        let dial = |_| {
            let dialer = self.clone();
            async move {
                dialer.0.fetch_add(1, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_millis(100)).await;
                Ok(Fake)
            }
        };
        pool.get_preconnected(&1, &request, dial).await
    }

    fn dials(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }
}

fn pool() -> Arc<Pool<u8, Fake>> {
    Arc::new(Pool::new(Policy::REMOTE))
}

struct ToPod(String);

impl Pooled for ToPod {
    fn is_usable(&self) -> bool {
        true
    }

    fn pod(&self) -> &str {
        &self.0
    }
}

/// The pods of the last 48 of 100 requests in a row, and the dials, when a gateway picks by `pick`.
async fn spread(pods: usize, pick: fn(&[String]) -> usize) -> (BTreeMap<String, usize>, usize) {
    let (pool, dials, ended) = (Pool::new(Policy::REMOTE), AtomicUsize::new(0), CancellationToken::new());
    let turn = AtomicUsize::new(0);
    let in_turns = |pods: &[&str]| turn.load(Ordering::Relaxed).checked_rem(pods.len());
    let pods = PodChoice { pick: Some(&in_turns), ..any_of(pods) };
    let request = PoolRequest { policy: Policy::REMOTE, short_request: true, pods, ended: &ended };
    let dial = |avoided: Vec<String>| {
        dials.fetch_add(1, Ordering::Relaxed);
        std::future::ready(Ok(ToPod(pick(&avoided).to_string())))
    };
    let mut requests = BTreeMap::new();
    for number in 0..100 {
        turn.store(number, Ordering::Relaxed);
        let lease = pool.get_preconnected(&1, &request, dial).await.unwrap();
        *requests.entry(lease.0.clone()).or_default() += usize::from(number >= 52);
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    (requests, dials.into_inner())
}

#[tokio::test(start_paused = true)]
async fn requests_in_a_row_take_turns_among_a_limited_number_of_pods() {
    for (pods, used) in [(1, 1), (3, 3), (1000, 16)] {
        let (requests, dials) = spread(pods, <[String]>::len).await;
        assert_eq!(Vec::from_iter(requests.into_values()), vec![48 / used; used]);
        assert_eq!(dials, used.max(2));
    }
}

/// The leases of each pod after a burst of 64 to an empty pool, the dials, and the most dials at once. The gateway picks the
/// pod with the fewest connections.
async fn burst(policy: Policy, pods: usize) -> (Vec<usize>, usize, usize) {
    let (pool, ended) = (Arc::new(Pool::new(policy)), CancellationToken::new());
    let counts: Arc<[AtomicUsize; 3]> = Arc::default();
    let mut calls = tokio::task::JoinSet::new();
    for _ in 0..64 {
        let (pool, ended, counts) = (pool.clone(), ended.clone(), counts.clone());
        let dial = move |_| {
            let counts = counts.clone();
            async move {
                let [dials, dialling, most] = &*counts;
                let pod = dials.fetch_add(1, Ordering::Relaxed) % pods;
                most.fetch_max(dialling.fetch_add(1, Ordering::Relaxed) + 1, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_millis(3)).await;
                dialling.fetch_sub(1, Ordering::Relaxed);
                Ok(ToPod(pod.to_string()))
            }
        };
        calls.spawn(async move {
            let request = PoolRequest { policy, short_request: false, pods: any_of(pods), ended: &ended };
            pool.get_preconnected(&1, &request, dial).await.unwrap()
        });
    }
    let leases = calls.join_all().await;
    let of_pod = |pod: usize| leases.iter().filter(|lease| lease.0 == pod.to_string()).count();
    ((0..pods).map(of_pod).collect(), counts[0].load(Ordering::Relaxed), counts[2].load(Ordering::Relaxed))
}

#[tokio::test(start_paused = true)]
async fn a_burst_starts_few_handshakes_on_any_path() {
    assert_eq!(burst(Policy::NEAR, 1).await, (vec![64], 1, 1));
    let (_, dials, at_once) = burst(Policy::REMOTE, 1).await;
    assert!(at_once <= 4 && dials <= 8, "{dials} dials, {at_once} at once");
}

#[tokio::test(start_paused = true)]
async fn a_burst_of_flows_on_a_near_path_reaches_all_pods_evenly() {
    assert_eq!(burst(Policy::NEAR_FLOWS, 1).await, (vec![64], 1, 1));
    assert_eq!(burst(Policy::NEAR_FLOWS, 8).await, (vec![8; 8], 8, 4));
}

#[tokio::test]
async fn a_pod_that_does_not_answer_delays_only_the_flows_that_meet_its_first_dial() {
    let (pool, ended) = (Pool::new(Policy::NEAR_FLOWS), CancellationToken::new());
    let request = PoolRequest { policy: Policy::NEAR_FLOWS, short_request: false, pods: any_of(2), ended: &ended };
    let dial = |avoided: Vec<String>| async move {
        if avoided.is_empty() { Ok(ToPod("healthy".to_owned())) } else { std::future::pending().await }
    };
    let get = || pool.get_preconnected(&1, &request, dial);
    let _open = (get().await.unwrap(), get().await.unwrap());
    assert!(tokio::time::timeout(Duration::ZERO, get()).await.is_ok_and(|lease| lease.is_ok()));
}

#[tokio::test(start_paused = true)]
async fn a_gateway_that_always_picks_one_pod_is_not_asked_with_each_request() {
    assert_eq!(spread(10, |_| 0).await.1, 2);
}

#[tokio::test(start_paused = true)]
async fn only_the_first_burst_waits() {
    let (pool, dialer) = (pool(), SlowDialer::default());
    for expected in [100, 0, 0] {
        let begun = tokio::time::Instant::now();
        let ten = (0..10).map(|_| {
            let (pool, dialer) = (pool.clone(), dialer.clone());
            telemetry::spawn(async move { dialer.get(&pool, true).await })
        });
        let mut leases = Vec::new();
        for one in ten.collect::<Vec<_>>() {
            leases.push(one.await.unwrap().unwrap());
        }
        assert_eq!(begun.elapsed().as_millis(), expected);
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    // One for each lease that was held at once, and one that is ready.
    assert!(dialer.dials() <= 11, "{}", dialer.dials());
}

#[tokio::test(start_paused = true)]
async fn a_long_request_has_a_connection_of_its_own() {
    let (pool, dialer) = (pool(), SlowDialer::default());
    let mut held = Vec::new();
    for _ in 0..5 {
        held.push(dialer.get(&pool, false).await.unwrap());
    }
    pool.for_each(|_, _, active| assert!(active <= 1, "{active}"));
    drop(held);
}

#[tokio::test(start_paused = true)]
async fn a_long_request_gets_the_error_of_its_own_dial_although_others_are_connected() {
    let (pool, dialer) = (pool(), SlowDialer::default());
    let held = dialer.get(&pool, false).await.unwrap();
    tokio::time::sleep(Duration::from_millis(500)).await;
    let also_held = dialer.get(&pool, false).await.unwrap();
    tokio::time::sleep(Duration::from_millis(500)).await;
    let ended = CancellationToken::new();
    let request = PoolRequest { policy: Policy::REMOTE, short_request: false, pods: any_of(1), ended: &ended };
    let refused = |_| async { Err(UpstreamError::connect("refused")) };
    let (third, fourth) = (pool.get_preconnected(&1, &request, refused), pool.get_preconnected(&1, &request, refused));
    // The third takes the preconnected one.
    let third = third.await.unwrap();
    assert_eq!(fourth.await.map(drop), Err(UpstreamError::connect("refused")));
    drop((held, also_held, third));
}

#[tokio::test(start_paused = true)]
async fn a_caller_that_dialled_gets_a_connection_even_if_others_are_quicker() {
    let (pool, dialer) = (pool(), SlowDialer::default());
    let mut held = Vec::new();
    let get = |short_request| {
        let (pool, dialer) = (pool.clone(), dialer.clone());
        telemetry::spawn(async move { dialer.get(&pool, short_request).await })
    };
    let waiting: Vec<_> = [true, true, true, false, false, true].map(get).into();
    for one in waiting {
        held.push(tokio::time::timeout(Duration::from_secs(1), one).await.expect("it waits").unwrap().unwrap());
    }
}

#[tokio::test(start_paused = true)]
async fn a_dial_goes_on_without_its_caller() {
    let (pool, dialer) = (pool(), SlowDialer::default());
    let impatient = tokio::time::timeout(Duration::from_millis(50), dialer.get(&pool, true)).await;
    assert!(impatient.is_err());
    let begun = tokio::time::Instant::now();
    dialer.get(&pool, true).await.unwrap();
    assert_eq!(begun.elapsed().as_millis(), 50);
}

#[tokio::test(start_paused = true)]
async fn a_failure_is_reported_to_all_waiting_callers_and_the_next_one_dials_again() {
    let (pool, dials) = (pool(), Arc::new(AtomicUsize::new(0)));
    let get = || {
        let (pool, dials) = (pool.clone(), dials.clone());
        telemetry::spawn(async move {
            let ended = CancellationToken::new();
            let request = PoolRequest { policy: Policy::REMOTE, short_request: true, pods: any_of(1), ended: &ended };
            let dial = |_| {
                dials.fetch_add(1, Ordering::Relaxed);
                async {
                    tokio::time::sleep(Duration::from_millis(100)).await;
                    Err(UpstreamError::connect("refused"))
                }
            };
            pool.get_preconnected(&1, &request, dial).await.map(drop)
        })
    };
    for dialled in [2, 4] {
        for one in [get(), get(), get()] {
            assert_eq!(one.await.unwrap(), Err(UpstreamError::connect("refused")));
        }
        assert_eq!(dials.load(Ordering::Relaxed), dialled);
    }
}

#[tokio::test(start_paused = true)]
async fn the_idle_connections_of_a_shunned_pod_attract_no_requests() {
    let sick = || vec!["sick".to_owned()];
    let excluded = ShunnedPods { avoided: sick(), excluded: sick(), ..ShunnedPods::default() };
    let failing = ShunnedPods { failing: sick(), ..ShunnedPods::default() };
    for policy in [Policy::REMOTE, Policy::NEAR, Policy { preconnect: None, ..Policy::REMOTE }] {
        for shunned in [&excluded, &failing] {
            let pool = Pool::new(policy);
            for pod in ["sick", "sick", "well"] {
                pool.slot(&1).admit(&policy, ToPod(pod.to_owned()));
            }
            let pods = PodChoice { count: 2, shunned, pick: Some(&|pods| pods.len().checked_sub(1)) };
            let request = PoolRequest { policy, short_request: false, pods, ended: &CancellationToken::new() };
            let dial = |avoided: Vec<String>| {
                std::future::ready(Ok(ToPod(if avoided.contains(&sick()[0]) { "well" } else { "sick" }.to_owned())))
            };
            let mut held = Vec::new();
            for _ in 0..10 {
                held.push(pool.get_preconnected(&1, &request, dial).await.unwrap());
            }
            assert!(held.iter().all(|lease| lease.0 == "well"), "{policy:?} {shunned:?}");
        }
    }
}

/// A connection on which a stream can have carried bulk.
#[derive(Default)]
struct Metered(std::sync::OnceLock<Instant>);

impl Pooled for Metered {
    fn is_usable(&self) -> bool {
        true
    }

    fn carried_bulk_at(&self) -> Option<Instant> {
        self.0.get().copied()
    }
}

#[tokio::test(start_paused = true)]
async fn requests_on_a_clean_path_share_until_their_destination_has_carried_bulk() {
    let pool = Pool::new(Policy::REMOTE);
    let ended = CancellationToken::new();
    let request = PoolRequest { policy: Policy::CLEAN, short_request: false, pods: any_of(1), ended: &ended };
    let ten_at_once = async || {
        let mut leases = Vec::new();
        for _ in 0..10 {
            leases.push(pool.get_preconnected(&1, &request, |_| async { Ok(Metered::default()) }).await.unwrap());
        }
        let mut most = 0;
        pool.for_each(|_, _, active| most = most.max(active));
        (leases, most)
    };

    let (leases, most) = ten_at_once().await;
    assert_eq!(most, 10);

    leases[0].0.set(Instant::now()).unwrap();
    drop(leases);
    pool.sweep();
    pool.evict(|_| true, |_| true);
    pool.sweep();
    assert_eq!(ten_at_once().await.1, 1, "the destination is remembered without its connections");
}

#[tokio::test(start_paused = true)]
async fn the_new_pods_of_a_large_group_get_requests_of_a_quiet_caller_at_once() {
    let pool = Pool::new(Policy::REMOTE);
    let ended = CancellationToken::new();
    let dials = AtomicUsize::new(0);
    let turn = AtomicUsize::new(0);
    let in_turns = |pods: &[&str]| turn.load(Ordering::Relaxed).checked_rem(pods.len());
    // The gateway picks the pod with the fewest connections.
    let dial = |_| std::future::ready(Ok(ToPod(dials.fetch_add(1, Ordering::Relaxed).to_string())));
    let call = async |count: usize, requests: usize| {
        let pods = PodChoice { pick: Some(&in_turns), ..any_of(count) };
        let request = PoolRequest { policy: Policy::CLEAN, short_request: true, pods, ended: &ended };
        let mut served_by = Vec::new();
        for _ in 0..requests {
            turn.fetch_add(1, Ordering::Relaxed);
            served_by.push(pool.get_preconnected(&1, &request, dial).await.unwrap().0.parse::<usize>().unwrap());
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        served_by
    };

    call(20, 200).await;
    assert_eq!(dials.load(Ordering::Relaxed), 16);

    call(40, 20).await;
    assert_eq!(call(40, 32).await.iter().filter(|pod| **pod >= 16).count(), 16);
}
