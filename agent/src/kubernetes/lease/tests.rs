//! Elections in paused time.

use serde_json::json;
use tokio::time::{sleep, timeout};

use super::*;
use crate::kubernetes::testing::ApiServer;

const LEASE: &str = "leases/isthmus-system/agent";

fn candidate(server: &ApiServer, name: &str) -> (Standing, Shutdown) {
    let shutdown = Shutdown::manual();
    (start(server.client(), name.to_owned(), None, LeaseRole::Candidate, &shutdown), shutdown)
}

/// How long it takes until an agent holds the Lease, or no longer does.
async fn time_until(standing: &mut Standing, holds: bool) -> Duration {
    let began = Instant::now();
    let reached = standing.holds.wait_for(|held| *held == holds);
    timeout(Duration::from_secs(600), reached).await.expect("in time").expect("it runs");
    began.elapsed()
}

#[tokio::test(start_paused = true)]
async fn one_holds_the_lease_with_few_requests_and_hands_it_over_at_once() {
    let server = ApiServer::default();
    let mut agents = ["a", "b"].map(|name| candidate(&server, name));
    sleep(Duration::from_secs(2)).await;
    agents.sort_by_key(|(standing, _)| *standing.holds.borrow());
    let [(mut follower, _), (leader, shutdown)] = agents;
    let before = server.requests().len();
    sleep(Duration::from_secs(60)).await;
    assert_eq!(server.requests()[before..], ["PUT leases/agent"; 12]);
    assert!(*leader.holds.borrow() && !follower.holds.has_changed().expect("it runs"));

    shutdown.drain();
    assert!(time_until(&mut follower, true).await < Duration::from_secs(1));
    assert!(!*leader.holds.borrow());
    assert_eq!(server.object(LEASE).expect("there")["spec"]["leaseTransitions"], 1);
}

#[tokio::test(start_paused = true)]
async fn a_silent_holder_is_replaced_after_the_duration_whatever_its_clock_said() {
    for time in ["2001-01-01T00:00:00.000000Z", "2101-01-01T00:00:00.000000Z"] {
        let server = ApiServer::default();
        server.put(LEASE, json!({"spec": {"holderIdentity": "gone", "leaseDurationSeconds": 15, "renewTime": time}}));
        assert_eq!(time_until(&mut candidate(&server, "a").0, true).await.as_secs(), 15);
    }
}

#[tokio::test(start_paused = true)]
async fn nobody_holds_the_lease_while_the_api_server_is_away_for_an_hour() {
    let server = ApiServer::default();
    let (mut first, _) = candidate(&server, "a");
    time_until(&mut first, true).await;
    let (second, _) = candidate(&server, "b");
    server.fail_with(503);
    assert!(time_until(&mut first, false).await < LEASE_DURATION);
    sleep(Duration::from_secs(3600)).await;
    let both = [first, second];
    assert!(both.iter().all(|agent| !*agent.holds.borrow() && agent.away_since.borrow().is_some()));

    server.recover();
    sleep(LEASE_DURATION).await;
    assert_eq!(both.iter().filter(|agent| *agent.holds.borrow()).count(), 1);
    assert!(both.iter().all(|agent| agent.away_since.borrow().is_none()));
}

#[tokio::test(start_paused = true)]
async fn a_lease_that_was_deleted_is_made_again() {
    let server = ApiServer::default();
    time_until(&mut candidate(&server, "a").0, true).await;
    server.put(LEASE, serde_json::Value::Null);
    server.wait_until(|server| server.object(LEASE).is_some_and(|lease| lease["spec"]["holderIdentity"] == "a")).await;
}

#[tokio::test(start_paused = true)]
async fn an_agent_of_a_further_revision_leaves_a_free_lease_alone() {
    let (server, shutdown) = (ApiServer::default(), Shutdown::manual());
    let observer = start(server.client(), "canary".to_owned(), None, LeaseRole::Observer, &shutdown);
    sleep(Duration::from_secs(60)).await;
    assert_eq!(server.object(LEASE), None);
    assert_eq!((*observer.holds.borrow(), *observer.away_since.borrow()), (false, None));
}

fn serving(server: &ApiServer, name: &str) -> (Standing, Shutdown) {
    let agent = candidate(server, name);
    agent.0.health.send_modify(|health| health.phase = Phase::Serving);
    agent
}

fn lose_hub(agent: &Standing, is_lost: bool) {
    agent.health.send_if_modified(|health| note_loss(&mut health.hub_lost, is_lost));
}

#[tokio::test(start_paused = true)]
async fn a_holder_that_alone_cannot_reach_the_hub_hands_the_lease_over() {
    let server = ApiServer::default();
    let (mut first, _first) = serving(&server, "a");
    time_until(&mut first, true).await;
    let (mut second, _second) = serving(&server, "b");
    [&first, &second].into_iter().for_each(|agent| lose_hub(agent, true));
    sleep(Duration::from_secs(600)).await;
    assert!(!first.holds.has_changed().expect("it runs"), "nobody would do better");

    lose_hub(&second, false);
    assert!(time_until(&mut second, true).await < Duration::from_secs(10));
    assert!(!*first.holds.borrow());
    lose_hub(&first, false);
    lose_hub(&second, true);
    sleep(Duration::from_secs(10)).await;
    lose_hub(&second, false);
    sleep(Duration::from_secs(600)).await;
    assert!(!second.holds.has_changed().expect("it runs"), "a short loss changes nothing");
}

#[tokio::test(start_paused = true)]
async fn an_agent_that_does_not_become_ready_gives_the_lease_up() {
    let server = ApiServer::default();
    let (mut stuck, _stuck) = candidate(&server, "a");
    time_until(&mut stuck, true).await;
    stuck.health.send_modify(|health| health.phase = Phase::Starting(Instant::now()));
    assert!(time_until(&mut stuck, false).await < Duration::from_secs(40));
    sleep(Duration::from_secs(600)).await;
    assert!(!stuck.holds.has_changed().expect("it runs"));
    stuck.health.send_modify(|health| health.phase = Phase::Serving);
    assert!(time_until(&mut stuck, true).await <= RENEW_INTERVAL);
}

#[test]
fn the_lease_has_the_address_of_its_holder_but_not_of_an_earlier_one() {
    let address = "[fd00::7]:15010".parse().expect("an address");
    let mut lease = claimed(Lease::default(), "a", Some(address), Fitness::Impaired, Timestamp::now());
    assert_eq!(bucket_holder(&lease, "a"), BucketHolder::This);
    assert_eq!(bucket_holder(&lease, "b"), BucketHolder::Other(address));
    lease.spec.get_or_insert_default().holder_identity = Some("older".to_owned());
    assert_eq!(bucket_holder(&lease, "a"), BucketHolder::Unknown);
}
