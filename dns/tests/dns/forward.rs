//! Forwarding over real sockets, with mock upstreams.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use crate::support::*;
use dns::CacheConfig;
use hickory_proto::op::{Edns, Message, Query, ResponseCode};
use hickory_proto::rr::rdata::a::A;
use hickory_proto::rr::{RData, RecordType};
use tokio::sync::Semaphore;

fn one(query: &Message, last: u8) -> Message {
    response(query, ResponseCode::NoError, vec![RData::A(A::new(192, 0, 2, last))])
}

#[tokio::test]
async fn an_answer_is_cached_and_returned_in_the_case_of_each_client() {
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    let server = upstream(move |query, _| {
        counted.fetch_add(1, Ordering::SeqCst);
        Some(one(query, 1))
    })
    .await;
    let shim = start(view(1, []), vec![server]).await;
    for name in ["www.example.", "WWW.example.", "www.EXAMPLE."] {
        let (answer, _) = over_udp(shim.address, &question(name, RecordType::A)).await;
        assert_eq!(addresses(&answer), ["192.0.2.1"]);
        assert_eq!(answer.answers[0].name.to_string(), name);
        assert_eq!(answer.queries[0].name().to_string(), name);
        assert!(answer.answers[0].ttl <= 77);
    }
    assert_eq!(count.load(Ordering::SeqCst), 1);
    let metrics = shim.registry.encode();
    assert!(metrics.contains("isthmus_dns_cache_total{result=\"hit\"} 2"), "{metrics}");
    assert!(metrics.contains("isthmus_dns_cache_total{result=\"miss\"} 1"), "{metrics}");
    assert!(metrics.contains(&format!("isthmus_dns_upstream_total{{server=\"{server}\",result=\"udp\"}} 1")));
}

#[tokio::test]
async fn equal_queries_share_one_upstream_query() {
    let permits = Arc::new(Semaphore::new(0));
    let server = slow_upstream(Arc::clone(&permits), |query| one(query, 1)).await;
    let shim = start(view(1, []), vec![server]).await;
    let clients: Vec<_> = (0..20)
        .map(|_| {
            let address = shim.address;
            telemetry::spawn(async move { over_udp(address, &question("www.example.", RecordType::A)).await.0 })
        })
        .collect();
    wait_for(|| shim.registry.encode().contains("isthmus_dns_cache_total{result=\"joined\"} 19")).await;
    permits.add_permits(100);
    for client in clients {
        assert_eq!(addresses(&client.await.unwrap()), ["192.0.2.1"]);
    }
    assert!(shim.registry.encode().contains("isthmus_dns_cache_total{result=\"miss\"} 1"));
}

#[tokio::test]
async fn a_stale_answer_is_used_when_upstreams_fail() {
    let broken = Arc::new(AtomicBool::new(false));
    let breaks = Arc::clone(&broken);
    let server = upstream(move |query, _| match breaks.load(Ordering::SeqCst) {
        true => Some(response(query, ResponseCode::ServFail, Vec::new())),
        false => Some(one(query, 1)),
    })
    .await;
    let limits = CacheConfig { max_ttl: Duration::from_millis(1), ..CacheConfig::default() };
    let shim = start_with(view(1, []), vec![server], limits, Default::default()).await;
    let query = question("www.example.", RecordType::A);
    assert_eq!(addresses(&over_udp(shim.address, &query).await.0), ["192.0.2.1"]);
    broken.store(true, Ordering::SeqCst);
    let answer = loop {
        let answer = over_udp(shim.address, &query).await.0;
        assert_eq!(addresses(&answer), ["192.0.2.1"]);
        if answer.answers[0].ttl == 30 {
            break answer;
        }
    };
    assert_eq!(answer.metadata.response_code, ResponseCode::NoError);
    assert!(shim.registry.encode().contains("isthmus_dns_cache_total{result=\"stale\"}"));

    let mut fresh_only = query.clone();
    let option = hickory_proto::rr::rdata::opt::EdnsOption::Unknown(65_211, Vec::new());
    fresh_only.edns.get_or_insert_default().options_mut().insert(option);
    assert_eq!(over_udp(shim.address, &fresh_only).await.0.metadata.response_code, ResponseCode::ServFail);

    // There is no stale answer for another name.
    let (answer, _) = over_udp(shim.address, &question("other.example.", RecordType::A)).await;
    assert_eq!(answer.metadata.response_code, ResponseCode::ServFail);
}

#[tokio::test]
async fn an_answer_in_another_case_is_retried_over_tcp() {
    let server = upstream(|query, tcp| {
        if tcp {
            return Some(one(query, 1));
        }
        let mut lower = query.clone();
        let name = query.queries[0].name().to_lowercase();
        lower.queries = vec![Query::query(name, RecordType::A)];
        Some(one(&lower, 66))
    })
    .await;
    let shim = start(view(1, []), vec![server]).await;
    // Long enough that random case does not make all letters lower case.
    let name = "abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyz.example.";
    let (answer, _) = over_udp(shim.address, &question(name, RecordType::A)).await;
    assert_eq!(addresses(&answer), ["192.0.2.1"]);
}

#[tokio::test]
async fn a_server_without_edns_is_queried_without_it() {
    let rejections: [fn(&Message) -> Message; 3] = [
        |query| response(query, ResponseCode::FormErr, Vec::new()),
        |query| response(query, ResponseCode::FormErr, Vec::new()).set_edns(Edns::new()).clone(),
        |query| Message::error_msg(query.metadata.id, query.metadata.op_code, ResponseCode::FormErr),
    ];

    for reject in rejections {
        let server = upstream(move |query, _| Some(if query.edns.is_some() { reject(query) } else { one(query, 1) }));
        let shim = start(view(1, []), vec![server.await]).await;
        let (answer, _) = over_udp(shim.address, &question("www.example.", RecordType::A)).await;
        assert_eq!(addresses(&answer), ["192.0.2.1"]);
    }
}

#[tokio::test]
async fn a_client_is_not_blamed_for_a_query_that_the_upstream_cannot_read() {
    let server = upstream(|query, _| Some(response(query, ResponseCode::FormErr, Vec::new()))).await;
    let shim = start(view(1, []), vec![server]).await;

    for source in ["the upstream", "the cache"] {
        let (answer, _) = over_udp(shim.address, &question("www.example.", RecordType::A)).await;
        assert_eq!(answer.metadata.response_code, ResponseCode::ServFail, "from {source}");
    }
}

#[tokio::test]
async fn an_external_name_is_resolved_by_upstreams() {
    let server = upstream(|query, _| match query.queries[0].name().to_string().to_ascii_lowercase().as_str() {
        "www.example." => Some(one(query, 1)),
        _ => Some(response(query, ResponseCode::NXDomain, Vec::new())),
    })
    .await;
    let local = |to: &str| mesh::model::ClusterLocalHost { external_name: Some(to.into()), ..Default::default() };
    let entry = |name: &str, to: &str| {
        let (name, host) = host(name, &[]);
        (name, Arc::new(mesh::model::HostEntry { local: Some(local(to)), clusterset: false, ..(*host).clone() }))
    };
    let shim = start(view(1, [entry("out", "www.example"), entry("lost", "gone.example")]), vec![server]).await;
    let (answer, _) = over_udp(shim.address, &question("out.default.svc.cluster.local.", RecordType::A)).await;
    assert_eq!(addresses(&answer), ["www.example.", "192.0.2.1"]);
    let (answer, _) = over_udp(shim.address, &question("lost.default.svc.cluster.local.", RecordType::A)).await;
    assert_eq!(
        (addresses(&answer), answer.metadata.response_code),
        (vec!["gone.example.".into()], ResponseCode::NXDomain)
    );
}

#[tokio::test]
async fn an_unresponsive_server_is_skipped_and_then_comes_last() {
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    let silent = upstream(move |_, _| {
        counted.fetch_add(1, Ordering::SeqCst);
        None
    })
    .await;
    let good = upstream(|query, _| Some(one(query, 1))).await;
    let shim = start(view(1, []), vec![silent, good]).await;
    for number in 0..5 {
        let name = format!("host-{number}.example.");
        let (answer, _) = over_udp(shim.address, &question(&name, RecordType::A)).await;
        assert_eq!(addresses(&answer), ["192.0.2.1"]);
    }
    assert_eq!(count.load(Ordering::SeqCst), 3, "three failures, then it comes last");
}

#[tokio::test]
async fn retries_of_a_failed_query_stay_with_the_shim() {
    let count = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&count);
    let server = upstream(move |query, _| {
        counted.fetch_add(1, Ordering::SeqCst);
        Some(response(query, ResponseCode::ServFail, Vec::new()))
    })
    .await;
    let shim = start(view(1, []), vec![server]).await;
    for _ in 0..20 {
        let (answer, _) = over_udp(shim.address, &question("www.example.", RecordType::A)).await;
        assert_eq!(answer.metadata.response_code, ResponseCode::ServFail);
    }
    assert!(count.load(Ordering::SeqCst) < 20);
}

#[tokio::test]
async fn clients_that_ask_learn_whether_the_upstream_validated() {
    let server = upstream(|query, _| {
        let mut answer = one(query, 1);
        answer.metadata.authentic_data = query.metadata.authentic_data && query.queries[0].name().num_labels() == 2;
        Some(answer)
    })
    .await;
    let shim = start(view(1, []), vec![server]).await;
    for (name, asks, expected) in
        [("signed.example.", false, false), ("signed.example.", true, true), ("not.signed.example.", true, false)]
    {
        let mut query = question(name, RecordType::A);
        query.metadata.authentic_data = asks;
        assert_eq!(over_udp(shim.address, &query).await.0.metadata.authentic_data, expected, "{name} {asks}");
    }
}
