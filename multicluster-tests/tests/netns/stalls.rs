//! The guarantee of ADR 54: new calls avoid what has fallen silent within half a second, and a false alarm fails none.

use std::time::Duration;

use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::stalls::{Caller, FalseAlarm, Fault, HTTP_PORT, LOCAL, REMOTE, Sample, TCP_PORT, fleet};
use multicluster_tests::{NamespaceRuntime, Scenario, check_latency, eventually, step, with_netns_fleet};
use rustix::process::Signal;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// Calls a second of each kind.
const RATE: u32 = 20;
const GUARANTEE: Duration = Duration::from_millis(500);
/// The traffic before a fault, which opens connections over all hops.
const BEFORE: Duration = Duration::from_secs(3);
/// Longer than it takes to eject a path, give up a stalled connection, and end a first backoff.
const WATCHED: Duration = Duration::from_secs(8);

async fn until_all_paths_use_quic(scenario: &Scenario) {
    eventually("all paths are up, over QUIC", TEST_TIMEOUT, async || {
        for gateway in &scenario.fleet.cluster("east").unwrap().gateways {
            let shown = fleet::http::get_json((gateway.ip, 15020).into(), "/debug/paths", TEST_TIMEOUT).await.unwrap();
            let rows = shown["paths"].as_array().or(shown.as_array()).unwrap();
            if !rows.iter().all(|it| it["usable"] == true && it["transport"] == "quic") {
                return Err(shown.to_string());
            }
        }
        Ok(())
    })
    .await;
}

/// Checks the calls that begin during a fault.
async fn meet(scenario: &Scenario, caller: &Caller, fault: Fault, name: &str) {
    step(name);
    until_all_paths_use_quic(scenario).await;
    caller.until_calm().await;

    let damage = async {
        sleep(BEFORE).await;
        fault.set(scenario, true, &[]).await;
        let began = Instant::now();
        sleep(WATCHED).await;
        fault.set(scenario, false, &[]).await;
        began
    };
    let (samples, began) = tokio::join!(caller.offer(RATE, BEFORE + WATCHED), damage);

    let hurt = Vec::from_iter(samples.into_iter().filter(Sample::is_hurt));
    let last = hurt.last().map(|it| it.began.saturating_duration_since(began)).unwrap_or_default();
    check_latency(&format!("{name}: the last of {} hurt calls, {:?},", hurt.len(), hurt.last()), last, GUARANTEE);
}

#[test]
fn new_calls_avoid_whatever_falls_silent_within_half_a_second() {
    with_netns_fleet(&fleet(false), async |scenario| {
        let remote = Caller::of_isthmus(scenario, REMOTE).await;
        let local = Caller::of_isthmus(scenario, LOCAL).await;
        for (fault, name) in Fault::ALL {
            meet(scenario, if fault.service() == LOCAL { &local } else { &remote }, fault, name).await;
        }
    });
}

#[test]
fn a_server_that_streams_hides_no_link_that_is_dead_in_the_other_direction() {
    with_netns_fleet(&fleet(false), async |scenario| {
        scenario.fleet.set_wan("east", "west", ["rate=20mbit"]).unwrap();
        scenario.fleet.set_wan("east", "north", ["rate=20mbit"]).unwrap();
        let caller = Caller::of_isthmus(scenario, REMOTE).await;
        for fault in [Fault::LinkOneWay, Fault::UdpOneWay] {
            let _downloads = [(); 8].map(|()| caller.download());
            until_all_paths_use_quic(scenario).await;
            caller.offer(RATE, BEFORE).await;

            fault.set(scenario, true, &[]).await;
            let began = Instant::now();
            let samples = caller.offer(RATE, 2 * WATCHED).await;
            let to = format!("http://{REMOTE}.default.svc.clusterset.local:{HTTP_PORT}/");
            let explained = scenario.ok(&["explain", "--from", "east/web", "--to", &to]).await;
            let is_aside = explained.contains("is aside: no gateway has a path to its cluster");
            assert_eq!(is_aside, fault == Fault::LinkOneWay, "{explained}");
            fault.set(scenario, false, &[]).await;

            // Beside downloads calls are slow anyway, so only failures count.
            let failed = samples.iter().find(|it| it.error.is_some() && it.began > began + 2 * GUARANTEE);
            assert!(failed.is_none(), "{fault:?}: {failed:?}");
        }
    });
}

#[test]
fn a_false_alarm_fails_no_call() {
    with_netns_fleet(&fleet(false), async |scenario| {
        let remote = Caller::of_isthmus(scenario, REMOTE).await;
        let local = Caller::of_isthmus(scenario, LOCAL).await;
        for (alarm, name) in FalseAlarm::ALL {
            step(name);
            let calls = async { tokio::join!(remote.offer(RATE / 2, WATCHED), local.offer(RATE / 2, WATCHED)) };
            let samples = <[_; 2]>::from(alarm.during(scenario, &remote, calls).await).concat();
            let failed = Vec::from_iter(samples.iter().filter(|it| it.error.is_some()));
            assert!(failed.is_empty(), "{name}: {failed:?}");
        }
    });
}

#[test]
fn sessions_end_with_their_gateway_but_outlive_a_firewall_that_rejects_udp() {
    with_netns_fleet(&fleet(false), async |scenario| {
        Caller::of_isthmus(scenario, REMOTE).await;
        until_all_paths_use_quic(scenario).await;
        let address = scenario.resolve("east/web", &format!("{REMOTE}.default.svc.clusterset.local"), TCP_PORT).await;
        let runtime = NamespaceRuntime::of(&scenario.fleet, "east/web-1");
        let mut sessions = Vec::new();
        for _ in 0..24 {
            let mut session =
                BufReader::new(runtime.handle().spawn(TcpStream::connect(address)).await.unwrap().unwrap());
            session.read_line(&mut String::new()).await.unwrap();
            sessions.push(session);
        }

        step("UDP is rejected for a while");
        let reject = "add table inet cut; add chain inet cut in { type filter hook input priority -10 ; }; \
                      add rule inet cut in udp dport 15443 reject";
        scenario.ok(&["fleet", "exec", "west/gateway-1", "--", "nft", reject]).await;
        let heal = async {
            sleep(WATCHED).await;
            scenario.remove_partition("west/gateway-1").await;
        };
        let ((sessions, ended), ()) = tokio::join!(ask(sessions), heal);
        assert_eq!(ended, 0);

        step("the gateway is killed");
        scenario.fleet.signal("west/gateway-1", Signal::KILL).await.unwrap();
        let (sessions, ended) = timeout(2 * WATCHED, ask(sessions)).await.expect("every session answers or ends");
        assert!(ended > 0 && !sessions.is_empty(), "{ended} have ended");
    });
}

/// Returns the sessions that answer, and how many end instead.
async fn ask(sessions: Vec<BufReader<TcpStream>>) -> (Vec<BufReader<TcpStream>>, usize) {
    let count = sessions.len();
    let ask = async |mut session: BufReader<TcpStream>| {
        session.write_all(b"ping\n").await.ok()?;
        session.read_line(&mut String::new()).await.ok().filter(|bytes| *bytes > 0).map(|_| session)
    };

    let answered =
        Vec::from_iter(JoinSet::from_iter(sessions.into_iter().map(ask)).join_all().await.into_iter().flatten());
    let ended = count - answered.len();
    (answered, ended)
}
