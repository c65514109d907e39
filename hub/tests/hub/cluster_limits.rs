//! Quotas, and who may join under a known name.

use api::hub as pb;
use api::trust::Bundle;
use hub_client::JoinConfig;
use identity::ClusterCa;
use prost::Message as _;
use tonic::Code;

use crate::support::{Hub, Setup, delete, key, put, transaction};

/// Joins as east, with the CA in a directory.
async fn join_from(hub: &Hub, directory: &str, reuse_name: bool) -> Result<(), String> {
    let request = pb::CreateTokenRequest { cluster: "east".to_owned(), reuse_name, ..Default::default() };
    let token = hub.client.create_token(request).await.unwrap();
    let config = JoinConfig { data_dir: hub.directory.path().join(directory), ..hub.join_config(&token, "east") };
    hub_client::join(config).await.map(drop).map_err(|error| error.to_string())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_a_rotation_the_name_belongs_to_the_new_root() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let east = hub.join("east").await;
    let new = ClusterCa::load_or_create(&hub.directory.path().join("new/ca"), east.ca.trust_domain()).unwrap();
    let bundle = Bundle {
        cluster: "east".to_owned(),
        trust_domain: "east.demo".to_owned(),
        serial: 9,
        roots: vec![new.root_der().to_vec()],
        ..Bundle::default()
    };
    let rotation = put(key(pb::Kind::Bundle, "east", ""), east.sign("bundle", bundle.encode_to_vec()));
    east.write("1", vec![rotation]).await.unwrap();
    assert!(join_from(&hub, "east", true).await.unwrap_err().contains("with another key"));
    join_from(&hub, "new", false).await.unwrap();

    let remove =
        async |id| hub.client.transact(transaction(id, vec![delete(key(pb::Kind::Cluster, "east", ""))])).await;
    remove("2").await.unwrap();
    for directory in ["east", "stranger"] {
        assert!(join_from(&hub, directory, false).await.unwrap_err().contains("--reuse-name"));
    }
    join_from(&hub, "new", false).await.unwrap();
    remove("3").await.unwrap();
    join_from(&hub, "stranger", true).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_operators_see_and_change_quotas() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let east = hub.join("east").await;
    let request = pb::SetQuotaRequest { cluster: "east".to_owned(), exports: Some(1), ..Default::default() };
    assert_eq!(east.client.set_quota(request.clone()).await.unwrap_err().code(), Some(Code::PermissionDenied));
    assert_eq!(east.client.list_quotas().await.unwrap_err().code(), Some(Code::PermissionDenied));
    assert!(hub.client.set_quota(request).await.unwrap().custom);
    east.write("1", vec![east.export("a/a", 1, &[])]).await.unwrap();
    let refused = east.write("2", vec![east.export("a/b", 1, &[])]).await.unwrap_err();
    assert_eq!(refused.code(), Some(Code::ResourceExhausted));
    let quota = hub.client.list_quotas().await.unwrap().remove(0);
    assert_eq!((quota.used.unwrap().exports, quota.limit.unwrap().exports), (1, 1));
}
