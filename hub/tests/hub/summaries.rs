//! What the hub keeps outside Raft about its members and itself, and the metrics that alerts read.

use api::hub as pb;
use hub_client::HubClient;

use crate::support::{Cluster, Hub, Setup, eventually};

fn agent_at(hub: &Hub, cluster: &Cluster, node: u64) -> HubClient {
    HubClient::new(vec![hub.api(node)], cluster.credentials.clone(), hub.hub_domain()).unwrap()
}

/// Returns whether the node asks for the content.
async fn report(agent: &HubClient, digest: u64, content: Option<pb::MemberSummary>) -> bool {
    let summary = Some(pb::SummaryReport { agent: 0, digest, content });
    agent.sync_roots(pb::SyncRootsRequest { summary, ..Default::default() }).await.unwrap().wants_summary
}

async fn until_metric(hub: &Hub, node: u64, name: &str, expected: u64) {
    eventually(name, async || (hub.metric(node, name).await == expected).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_shows_a_summary_until_its_member_leaves() {
    let mut hub = Hub::start(Setup { lease_ttl: crate::support::HOUR, ..Setup::default() }).await;
    let east = hub.join("east").await;
    let west = hub.join("west").await;
    east.client.renew_lease().await.unwrap();
    let revision = hub.converged().await.revision;

    let claim = pb::MemberSummary {
        not_accepted: ["west", "stranger", "\x1b[2J"].map(str::to_owned).into(),
        rejected_objects: vec!["\x1b[2Ja.yaml".to_owned()],
        ..Default::default()
    };
    let agent = agent_at(&hub, &east, 1);
    assert!(report(&agent, 7, None).await);
    assert!(!report(&agent, 7, Some(claim)).await);
    // An agent of 0.6.0.
    assert!(!west.client.sync_roots(pb::SyncRootsRequest::default()).await.unwrap().wants_summary);

    let expected = pb::MemberSummary {
        not_accepted: vec!["west".to_owned()],
        rejected_objects: vec!["?[2Ja.yaml".to_owned()],
        rejected_object_count: 1,
        ..Default::default()
    };
    let listed = async |hub: &Hub, node| {
        let listed = hub.operator_at(node).list_summaries().await.unwrap();
        Vec::from_iter(listed.into_iter().map(|it| (it.cluster, it.summary.unwrap())))
    };
    let expected = [("east".to_owned(), expected)];
    for node in 1..=3 {
        eventually("the summary", async || (listed(&hub, node).await == expected).then_some(())).await;
    }
    assert_eq!(hub.converged().await.revision, revision, "a summary is not written to the log");
    until_metric(&hub, 2, r#"isthmus_hub_member_problems{problem="not-accepted"}"#, 1).await;
    until_metric(&hub, 2, r#"isthmus_hub_member_problems{problem="no-summary"}"#, 1).await;

    hub.stop(1).await;
    assert_eq!(listed(&hub, 2).await, expected, "it outlives the node that received it");
    until_metric(&hub, 2, "isthmus_hub_available_voters", 2).await;
    assert_eq!(hub.metric(2, "isthmus_hub_voters").await, 3);

    for remove in [false, true] {
        let request = pb::LeaveClusterRequest { cluster: "east".to_owned(), force: true, remove };
        hub.client.leave_cluster(request).await.unwrap();
    }
    hub.converged().await;
    assert_eq!(listed(&hub, 2).await, []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flood_of_summaries_is_dropped_and_counted() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let east = hub.join("east").await;

    let mut digest = 0;
    eventually("a dropped summary", async || {
        digest += 1;
        report(&east.client, digest, Some(pb::MemberSummary::default())).await.then_some(())
    })
    .await;
    assert_eq!(hub.metric(1, "isthmus_hub_summaries_dropped_total").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drain_is_timed_unless_it_ends_by_itself() {
    const METRIC: &str = "isthmus_hub_oldest_drain_timestamp_seconds";
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    hub.join("east").await;

    let drain = pb::DrainClusterRequest { cluster: "east".to_owned(), ..Default::default() };
    hub.client.drain_cluster(drain).await.unwrap();
    let start = eventually("the drain", async || Some(hub.metric(1, METRIC).await).filter(|it| *it > 0)).await;
    assert!(start.abs_diff(identity::now_ms() / 1000) < 60, "{start}");

    hub.client.undrain_cluster("east").await.unwrap();
    let options = Some(pb::DrainOptions { cluster: "east".to_owned(), all: false, for_ms: Some(3_600_000) });
    hub.client.drain_cluster(pb::DrainClusterRequest { options, ..Default::default() }).await.unwrap();
    until_metric(&hub, 1, METRIC, 0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_time_of_a_backup_reaches_all_nodes_and_outlives_their_restart() {
    const METRIC: &str = "isthmus_hub_last_backup_timestamp_seconds";
    let mut hub = Hub::start(Setup::default()).await;

    hub.client.backup_from(&hub.api(1), pb::BackupRequest { stale: true }).await.unwrap();
    assert_eq!(hub.metric(1, METRIC).await, 0);
    hub.client.backup_from(&hub.api(1), pb::BackupRequest { stale: false }).await.unwrap();
    let taken = hub.metric(1, METRIC).await;
    assert!(taken > 0);

    eventually("another node stores it", async || hub.data_dir(2).join("last-backup").exists().then_some(())).await;
    for node in 1..=3 {
        hub.stop(node).await;
    }
    hub.restart(2).await;
    until_metric(&hub, 2, METRIC, taken).await;
}
