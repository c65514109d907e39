//! Who may renew a certificate and change the hub's roots.

use api::hub as pb;
use hub_client::{Root, RootDirectory};
use tonic::Code;

use crate::support::{Hub, Setup};

fn request(generation: u64, roots: &[&Root], former: &[&Root]) -> pb::SetRootsRequest {
    let (key_pem, former_issuers) = (roots[0].key_pem().to_owned(), former.iter().map(|root| root.hash()).collect());
    let roots = roots.iter().map(|root| root.der().to_vec()).collect();
    pb::SetRootsRequest { roots: Some(pb::HubRoots { generation, roots, former_issuers }), key_pem }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operators_credential_alone_neither_changes_roots_nor_crosses_a_rotation() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let directory = RootDirectory::new(hub.directory.path(), &hub.operator.mesh_id);
    let hub_client::Rotation { old, new } = &directory.begin_rotation().unwrap();
    let refusal = async |request| hub.client.set_roots(request).await.unwrap_err().code();
    assert_eq!(refusal(request(1, &[new, old], &[old])).await, Some(Code::PermissionDenied));
    let whole_ca = identity::ClusterCa::load(&hub.directory.path().join("ca-next")).unwrap().to_private_pem();
    for key_pem in [String::new(), new.key_pem().to_owned(), whole_ca] {
        let wrong_key = pb::SetRootsRequest { key_pem, ..request(1, &[old, new], &[]) };
        assert_eq!(refusal(wrong_key).await, Some(Code::InvalidArgument));
    }

    hub.client.set_roots(request(1, &[old, new], &[])).await.unwrap();
    assert_eq!(hub.token("early").await.hub_ca_hash, old.hash());
    let east = hub.join("east").await;
    assert_eq!(east.credentials.bundles().get(&hub.hub_domain()).unwrap().roots().len(), 2);
    let renewed = directory.issue_operator(&hub.operator).unwrap().renewed(&hub.client).await.unwrap();

    hub.client.set_roots(request(2, &[new, old], &[old])).await.unwrap();
    assert_eq!(hub.token("late").await.hub_ca_hash, new.hash());
    let error = renewed.renewed(&renewed.client().unwrap()).await.unwrap_err().to_string();
    assert!(error.contains("not issued by the current root"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_agent_only_learns_the_roots() {
    let hub = Hub::start(Setup { nodes: 1, ..Setup::default() }).await;
    let root = RootDirectory::new(hub.directory.path(), &hub.operator.mesh_id).issuer().unwrap();
    let agent = hub.join("east").await.client;
    assert_eq!(agent.sync_roots(pb::SyncRootsRequest::default()).await.unwrap().roots.unwrap().roots, [root.der()]);
    let refusals = [
        agent.renew_operator(identity::KeyRequest::generate().unwrap().csr_der()).await.unwrap_err(),
        agent.set_roots(request(1, &[&root], &[])).await.unwrap_err(),
        agent.list_certificates(pb::ListCertificatesRequest::default()).await.unwrap_err(),
        agent.report_certificates(pb::ReportCertificatesRequest::default()).await.unwrap_err(),
    ];
    assert_eq!(refusals.map(|error| error.code()), [Some(Code::PermissionDenied); 4]);
    let expiry = hub.metric(1, "isthmus_hub_certificate_expiry_timestamp_seconds{certificate=\"root\"}").await;
    assert_eq!(expiry * 1000, identity::unix_ms(identity::not_after(root.der()).unwrap()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_without_the_roots_key_gets_it_from_another() {
    let mut hub = Hub::start(Setup::default()).await;
    hub.stop(3).await;
    std::fs::remove_file(hub.data_dir(3).join("tls/hub-ca.key")).unwrap();
    hub.restart(3).await;

    crate::support::eventually("every node renews", async || {
        let nodes = hub.client.list_certificates(pb::ListCertificatesRequest::default()).await.ok()?.nodes;
        (nodes.iter().filter(|node| node.renews).count() == 3).then_some(())
    })
    .await;
}
