use std::time::Duration;

use mesh::model::{ObjectRef, Origin, RateLimit, SharedLimit};
use tokio::task::JoinHandle;

use super::*;

const TIMEOUT: Duration = Duration::from_millis(20);

/// Two requests an hour.
fn limit(namespace: &str, timeout: Option<Duration>, key: &str) -> ApplicableRateLimit {
    let object = ObjectRef { kind: "RateLimitPolicy".into(), namespace: namespace.into(), name: "quota".into() };
    let limit = RateLimit {
        origin: Origin { object: Arc::new(object), path: "spec.limits[0]".into(), name: Some("keys".into()) },
        matches: Vec::new(),
        descriptors: Vec::new(),
        requests: 2,
        per: Duration::from_secs(3600),
        burst: 2,
        shared: timeout.map(|timeout| SharedLimit { timeout }),
    };
    ApplicableRateLimit { limit: Arc::new(limit), key: key.into() }
}

/// Whether a request is admitted, and how long that takes.
fn send(limiter: &RateLimiter, limits: &[&ApplicableRateLimit]) -> JoinHandle<(bool, Duration)> {
    let limiter = limiter.clone();
    let limits: Vec<_> = limits.iter().copied().cloned().collect();
    telemetry::spawn(async move {
        let began = Instant::now();
        (limiter.take(&limits).await.statuses.iter().all(|status| status.allowed), began.elapsed())
    })
}

fn grant(tokens: u32, left: f64) -> Option<Grant> {
    Some(Grant { tokens, left })
}

#[tokio::test(start_paused = true)]
async fn only_the_first_request_waits_for_a_frozen_agent_and_its_late_grant_is_spent() {
    let limiter = RateLimiter::default();
    let quota = limit("a", Some(TIMEOUT), "ann");
    let first = send(&limiter, &[&quota]);
    limiter.next_call().await;
    assert_eq!(first.await.unwrap(), (true, TIMEOUT));
    assert_eq!(send(&limiter, &[&quota]).await.unwrap(), (true, Duration::ZERO));
    assert_eq!(send(&limiter, &[&quota]).await.unwrap(), (false, Duration::ZERO), "the local bucket is empty");
    limiter.answered(&[grant(1, 0.0)]);
    assert!(!send(&limiter, &[&quota]).await.unwrap().0);
    assert_eq!(limiter.shared.fallbacks.get(), 3);
}

#[tokio::test(start_paused = true)]
async fn an_outage_does_not_refill_a_bucket_that_other_proxies_emptied() {
    let limiter = RateLimiter::default();
    let quota = limit("a", Some(TIMEOUT), "ann");
    let request = send(&limiter, &[&quota]);
    limiter.next_call().await;
    limiter.answered(&[grant(0, 0.0)]);
    assert!(!request.await.unwrap().0);
    limiter.disconnected();
    tokio::time::advance(Duration::from_secs(60)).await;
    assert_eq!(send(&limiter, &[&quota]).await.unwrap(), (false, Duration::ZERO));
}

#[tokio::test(start_paused = true)]
async fn a_rejected_request_costs_its_other_limits_nothing() {
    let limiter = RateLimiter::default();
    let local = limit("a", None, "");
    let request = send(&limiter, &[&local, &limit("b", Some(TIMEOUT), ""), &limit("c", Some(TIMEOUT), "")]);
    let call = limiter.next_call().await;
    limiter.answered(&[grant(1, 1.0), grant(0, 0.0)]);
    assert!(!request.await.unwrap().0);
    assert_eq!(limiter.next_call().await, [TokenRequest { bucket: call[0].bucket.clone(), wanted: 0, returned: 1 }]);
    assert_eq!(limiter.take(&[local]).await.statuses[0].remaining, 1);
}

#[tokio::test(start_paused = true)]
async fn another_namespace_suffers_neither_from_a_flood_nor_from_a_short_timeout() {
    let limiter = RateLimiter::default();
    let impatient = |key: u32| limit("loud", Some(Duration::from_millis(1)), &key.to_string());
    for request in Vec::from_iter((0..5000).map(|key| send(&limiter, &[&impatient(key)]))) {
        request.await.unwrap();
    }
    limiter.next_call().await;
    tokio::time::advance(TIMEOUT / 2).await;
    let quiet = send(&limiter, &[&limit("quiet", Some(TIMEOUT), "")]);
    tokio::task::yield_now().await;
    limiter.answered(&[]);
    assert_eq!(limiter.next_call().await[1].bucket.limit, "quiet/quota/keys");
    limiter.answered(&[None, grant(0, 0.0)]);
    assert!(!quiet.await.unwrap().0);
}

#[tokio::test(start_paused = true)]
async fn a_limit_that_the_agent_does_not_know_is_counted_locally() {
    let limiter = RateLimiter::default();
    let request = send(&limiter, &[&limit("a", Some(TIMEOUT), "")]);
    limiter.next_call().await;
    limiter.answered(&[None]);
    assert_eq!(request.await.unwrap(), (true, Duration::ZERO));
    assert_eq!(limiter.shared.fallbacks.get(), 1);

    tokio::time::advance(Duration::from_millis(50)).await;
    let request = send(&limiter, &[&limit("a", Some(TIMEOUT), "")]);
    timeout_at(Instant::now() + TIMEOUT, limiter.next_call()).await.expect("the proxy asks again");
    limiter.answered(&[grant(0, 0.0)]);
    assert!(!request.await.unwrap().0);
}

#[test]
fn unmeshed_pods_have_their_own_local_buckets_and_the_same_shared_ones() {
    for (timeout, are_same) in [(None, false), (Some(TIMEOUT), true)] {
        let bucket = |pod| RateLimiter::default().for_pod(pod).charge(&limit("a", timeout, "")).bucket;
        assert_eq!(bucket("a/one") == bucket("a/two"), are_same);
    }
}

#[tokio::test(start_paused = true)]
async fn a_lowered_limit_voids_the_tokens_of_the_old_one() {
    let limiter = RateLimiter::default();
    let low = limit("a", Some(TIMEOUT), "");
    let high = RateLimit { requests: 100_000, burst: 100_000, ..RateLimit::clone(&low.limit) };
    let request = send(&limiter, &[&ApplicableRateLimit { limit: Arc::new(high), ..low.clone() }]);
    limiter.next_call().await;
    limiter.answered(&[grant(1000, 9000.0)]);
    assert!(request.await.unwrap().0);
    let request = send(&limiter, &[&low]);
    limiter.next_call().await;
    limiter.answered(&[grant(0, 0.0)]);
    assert!(!request.await.unwrap().0);
}

/// A request under a gateway's limit that has one token, and under a route's limit whose namespace has a backlog.
/// Another request takes the token meanwhile. The agent answers every 5 ms, until the route's limit has timed out.
async fn delayed_by_a_flood(limiter: &RateLimiter) -> JoinHandle<(bool, Duration)> {
    let gateway = limit("owner", Some(TIMEOUT), "");
    let route = |key: u32| limit("loud", Some(TIMEOUT), &key.to_string());
    (1..3000).for_each(|key| drop(send(limiter, &[&route(key)])));
    let delayed = send(limiter, &[&gateway, &route(0)]);
    for call in 0..4 {
        tokio::time::sleep(TIMEOUT / 4).await;
        let asked = limiter.next_call().await.len();
        limiter.answered(&vec![grant(1, 1.0); asked]);
        if call == 0 {
            assert_eq!(send(limiter, &[&gateway]).await.unwrap(), (true, Duration::ZERO));
        }
    }
    delayed
}

#[tokio::test(start_paused = true)]
async fn the_wait_for_a_flooded_limit_does_not_use_up_the_timeout_of_another() {
    let limiter = RateLimiter::default();
    let delayed = delayed_by_a_flood(&limiter).await;
    tokio::time::sleep(TIMEOUT / 4).await;
    let asked = limiter.next_call().await.len();
    limiter.answered(&vec![grant(0, 0.0); asked]);
    assert!(!delayed.await.unwrap().0, "other proxies have emptied the gateway's bucket");
}

#[tokio::test(start_paused = true)]
async fn a_request_with_two_limits_waits_only_once_for_a_frozen_agent() {
    let limiter = RateLimiter::default();
    let gateway = limit("owner", Some(TIMEOUT), "");
    let first = send(&limiter, &[&gateway]);
    limiter.next_call().await;
    limiter.answered(&[grant(2, 2.0)]);
    first.await.unwrap();
    let both = send(&limiter, &[&gateway, &limit("team", Some(TIMEOUT), "")]);
    let until_the_call = Duration::from_millis(1);
    tokio::time::sleep(until_the_call).await;
    limiter.next_call().await;
    send(&limiter, &[&gateway]).await.unwrap();
    let (is_admitted, waited) = both.await.unwrap();
    assert!(is_admitted && waited <= until_the_call + TIMEOUT, "{waited:?}");
}
