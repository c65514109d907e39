//! Watches and reads at their limits: another history, large projections, no quorum, no membership.

use api::hub as pb;
use api::hub::hub_client::HubClient as Rpc;
use hub_client::{HubError, Watch, WatchPosition};
use prost::Message as _;
use tonic::Code;

use crate::access::channel;
use crate::support::{Hub, Setup, TEST_TIMEOUT, delete, key, transaction};

async fn end_of(mut watch: Watch) -> HubError {
    let ended = async {
        loop {
            if let Err(error) = watch.next().await {
                return error;
            }
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, ended).await.expect("the watch ends")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_of_another_history_or_ahead_of_the_hub_gets_a_snapshot() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let east = hub.join("east").await;
    let mut watch = east.client.watch(0).await.unwrap();
    watch.next().await.unwrap();
    let position = watch.position().clone();
    assert_eq!(position.history_id.len(), 16);
    let first = async |position| east.client.resume(position).await.unwrap().next().await.unwrap();
    assert!(!first(position.clone()).await.snapshot);
    for foreign in [
        WatchPosition { history_id: vec![0; 16], ..position },
        WatchPosition { revision: position.revision + 1000, ..WatchPosition::default() },
    ] {
        let message = first(foreign).await;
        assert_eq!((message.snapshot, message.put.len(), &message.history_id), (true, 3, &position.history_id));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_large_projection_comes_in_pages_to_those_who_ask_for_them() {
    let hub = Hub::start(Setup { nodes: 1, lease_ttl: crate::support::HOUR, ..Setup::default() }).await;
    let east = hub.join("east").await;
    let importers: Vec<String> = (0..800).map(|number| format!("{number:060}")).collect();
    let importers: Vec<&str> = importers.iter().map(String::as_str).collect();
    east.write("1", (0..12).map(|number| east.export(&format!("a/s{number}"), 1, &importers)).collect()).await.unwrap();

    let mut released = Rpc::new(channel(&hub.api(1), &east.credentials));
    let mut stream = released.watch(pb::WatchRequest::default()).await.unwrap().into_inner();
    let whole = stream.message().await.unwrap().unwrap();
    assert!(!whole.more && whole.encoded_len() > 512 * 1024);
    assert!(whole.put == released.read(pb::ReadRequest::default()).await.unwrap().into_inner().resources);
    assert!(whole == east.client.watch(0).await.unwrap().next().await.unwrap());
    assert!(whole.put == east.client.read(pb::ReadRequest::default()).await.unwrap().resources);

    let mut bounded = released.max_decoding_message_size(200 * 1024);
    let mut stream = bounded.watch(pb::WatchRequest { paged: true, ..Default::default() }).await.unwrap().into_inner();
    while stream.message().await.expect("a page within the bound").unwrap().more {}
    let mut stream = bounded.read_pages(pb::ReadRequest::default()).await.unwrap().into_inner();
    while stream.message().await.expect("a page within the bound").is_some() {}
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_watch_ends_when_its_node_loses_the_quorum() {
    let mut hub = Hub::start(Setup::default()).await;
    let leader = hub.leader().await;
    let mut watch = hub.operator_at(leader).watch(0).await.unwrap();
    watch.next().await.unwrap();
    for id in (1..=3).filter(|id| *id != leader) {
        hub.stop(id).await;
    }
    let HubError::WatchEnded { source: Some(status) } = end_of(watch).await else { panic!("no status") };
    assert!(status.code() == Code::Unavailable && status.message().contains("quorum"), "{status}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_watch_of_a_cluster_ends_with_its_membership() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let watch = hub.join("east").await.client.watch(0).await.unwrap();
    hub.client.transact(transaction("1", vec![delete(key(pb::Kind::Cluster, "east", ""))])).await.unwrap();
    assert_eq!(end_of(watch).await.code(), Some(Code::PermissionDenied));
}
