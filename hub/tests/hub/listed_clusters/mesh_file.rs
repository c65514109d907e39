//! Join entries in the state, and the mesh file that edits them.

use api::hub as pb;
use hub_client::HubError;
use hub_state::FeatureLevel;
use serde_json::{Value, json};
use settings::joins::{IssuerKeys, ListedCluster};

use super::{Issuer, Signer, hub_of, join};
use crate::support::{Hub, Setup, copy, eventually};

async fn get(hub: &Hub) -> Value {
    serde_json::from_str(&hub.client.get_mesh(pb::GetMeshRequest::default()).await.unwrap().document).unwrap()
}

async fn plan(hub: &Hub, file: &Value, prune: bool) -> Result<pb::MeshPlan, HubError> {
    hub.client.plan_mesh(pb::PlanMeshRequest { document: file.to_string(), prune }).await
}

async fn apply(hub: &Hub, file: &Value, prune: bool) {
    let version = plan(hub, file, prune).await.unwrap().version;
    let request = pb::ApplyMeshRequest { document: file.to_string(), prune, version, force: false };

    hub.client.apply_mesh(request.clone()).await.unwrap();
    let applied = hub.converged().await.revision;
    hub.client.apply_mesh(request).await.unwrap();
    assert_eq!(hub.converged().await.revision, applied, "a retry changes nothing");
}

fn entry(issuer: &Issuer, cluster: &str) -> Value {
    json!({"cluster": cluster, "issuer": issuer.url, "issuer_ca": issuer.ca_pem, "scope": "unrestricted"})
}

async fn listed_names(hub: &Hub, node: u64) -> Vec<String> {
    let listed = hub.operator_at(node).list_join_entries().await.unwrap();
    listed.entries.into_iter().map(|entry| entry.cluster).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_entries_of_the_files_move_once_when_the_level_is_raised() {
    let signer = Signer::new("first");
    let issuer = Issuer::start(&signer).await;
    let other = Issuer::start(&signer).await;
    let setup = Setup { level: FeatureLevel::RECOVERY, ..Setup::default() };
    let mut hub = Hub::with_joins(setup, &[issuer.entry("east"), other.entry("west")]).await;

    eventually("the join", async || join(&hub, &issuer, &signer, "east").await.ok()).await;
    let error = hub.client.get_mesh(pb::GetMeshRequest::default()).await.unwrap_err().to_string();
    assert!(error.contains("needs feature level 6") && error.contains("hint:"), "{error}");
    assert!(hub.client.unused_joins().await.iter().all(|file| file.entries == 0));

    hub.client.raise_feature_level().await.unwrap();
    eventually("the import", async || {
        let files = hub.client.unused_joins().await;
        (files.len() == 3 && files.iter().all(|file| file.entries == 2 && file.differing.is_empty())).then_some(())
    })
    .await;

    let mut file = get(&hub).await;
    assert_eq!(file["joins"][0]["scope"]["mayExport"], json!(["shop"]));
    file["joins"].as_array_mut().unwrap().pop();
    apply(&hub, &file, true).await;

    hub.stop(2).await;
    hub.nodes
        .get_mut(&2)
        .unwrap()
        .config
        .joins
        .push(ListedCluster { issuer: "https://127.0.0.1:1".to_owned(), ..issuer.entry("north") });
    hub.restart(2).await;
    hub.converged().await;

    assert_eq!(listed_names(&hub, 2).await, ["east"]);
    let differing = Vec::from_iter(hub.client.unused_joins().await.into_iter().map(|file| file.differing.join(",")));
    assert_eq!(differing, ["west", "west,north", "west"]);
    let audit = hub.client.list_audit(100).await.unwrap().entries;
    assert_eq!(audit.iter().filter(|it| it.action.starts_with("import 2 join entries")).count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn every_node_follows_the_issuer_of_an_entry_without_a_restart() {
    let wrong = Signer::new("first");
    let signer = Signer::new("second");
    let first = Issuer::start(&wrong).await;
    let second = Issuer::start(&signer).await;
    let hub = Hub::start(Setup::default()).await;

    apply(&hub, &json!({"mesh": "demo", "joins": [entry(&first, "east")]}), false).await;
    let fetched = |issuer: &Issuer| (issuer.requests.load(super::Ordering::Relaxed) >= 6).then_some(());
    eventually("the first issuer's keys at all nodes", async || fetched(&first)).await;
    assert!(join(&hub, &second, &signer, "east").await.unwrap_err().to_string().contains("issuer is not the one"));

    let members = json!([{"cluster": "east", "quota": {"bytes": "1Mi"}}]);
    let file = json!({"mesh": "demo", "joins": [entry(&second, "east")], "members": members});
    apply(&hub, &file, false).await;
    eventually("the second issuer's keys at all nodes", async || fetched(&second)).await;
    eventually("the join", async || join(&hub, &second, &signer, "east").await.ok()).await;

    assert_eq!(hub.client.list_quotas().await.unwrap()[0].limit.unwrap().bytes, 1 << 20);
    for file in [file, get(&hub).await] {
        assert_eq!(plan(&hub, &file, true).await.unwrap().differences, []);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_rebuilt_member_needs_only_its_ca_until_it_is_removed() {
    let signer = Signer::new("first");
    let issuer = Issuer::start(&signer).await;
    let hub = hub_of(&issuer).await;
    let original = join(&hub, &issuer, &signer, "east").await.unwrap();

    let directory = hub.directory.path();
    for rebuilt in ["rebuilt", "after-removal"] {
        copy(&directory.join("east/ca"), &directory.join(rebuilt).join("ca"));
    }
    let new_keys = Signer::new("rebuilt");

    let without_ca = join(&hub, &issuer, &new_keys, "without-ca").await.unwrap_err().to_string();
    assert!(without_ca.contains("has signed") && without_ca.contains("cacerts"), "{without_ca}");
    assert_eq!(join(&hub, &issuer, &new_keys, "rebuilt").await.unwrap().member, original.member);
    let audit = hub.client.list_audit(100).await.unwrap().entries;
    assert_eq!(audit.iter().filter(|it| it.actor == "joins:east").count(), 1);

    for remove in [false, true] {
        let leave = pb::LeaveClusterRequest { cluster: "east".to_owned(), force: true, remove };
        hub.client.leave_cluster(leave).await.unwrap();
        apply(&hub, &json!({"mesh": "demo", "joins": [entry(&issuer, "east")]}), false).await;

        for (keys, why) in [(&new_keys, "has signed"), (&signer, "was removed")] {
            let error = join(&hub, &issuer, keys, "after-removal").await.unwrap_err().to_string();
            assert!(error.contains(why), "{error}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_mistake_is_rejected_with_its_field_and_a_hint() {
    let issuer = Issuer::start(&Signer::new("first")).await;
    let hub = Hub::with_joins(Setup { nodes: 1, ..Setup::default() }, &[issuer.entry("listed")]).await;
    hub.join("east").await;

    let members = |members: Value| json!({"mesh": "demo", "members": members});
    let east = |key: &str, value: Value| members(json!([{"cluster": "east", key: value}]));
    for (file, expected) in [
        (json!({}), "missing field `mesh`"),
        (json!({"mesh": "other"}), "mesh: the file is for another mesh"),
        (json!({"mesh": "demo", "member": []}), "member: unknown field"),
        (members(json!(["east"])), "members[0]: "),
        (members(json!([{"cluster": "East"}])), "members[0].cluster: "),
        (members(json!([{"cluster": "east"}, {"cluster": "east"}])), "members[1].cluster: east is listed twice"),
        (members(json!(vec![json!({"cluster": "east"}); 20_001])), "members: more than 20000"),
        (east("scopes", Value::Null), "members[0].scopes: unknown field"),
        (east("scope", json!("unrestriced")), "members[0].scope: invalid value"),
        (east("scope", Value::Null), "members[0].scope: the value is missing"),
        (east("scope", json!([])), "members[0].scope: invalid value"),
        (east("scope", json!({"may_import": []})), "members[0].scope.may_import: unknown field"),
        (east("scope", json!({"mayImport": "*"})), "members[0].scope.mayImport: "),
        (east("scope", json!({"mayImport": ["shop/*"]})), "members[0].scope.mayImport: "),
        (east("quota", Value::Null), "members[0].quota: invalid value"),
        (east("quota", json!({"exports": -1})), "members[0].quota.exports: "),
        (east("quota", json!({"bytes": "1MB"})), "members[0].quota.bytes: "),
        (json!({"mesh": "demo", "joins": [entry(&issuer, "twin")]}), "joins[0].issuer: the entry of listed accepts"),
    ] {
        let error = plan(&hub, &file, false).await.unwrap_err().to_string();
        assert!(error.contains(expected) && error.contains("\nhint: "), "{expected}: {error}");
    }

    for (scope, after) in [(json!({}), "mayCallAs * -> (none)"), (json!({"peers": null}), "peers * -> (none)")] {
        let differences = plan(&hub, &east("scope", scope), false).await.unwrap().differences;
        assert!(differences.iter().any(|it| it.detail.ends_with(after)), "{differences:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_private_key_in_an_entry_reaches_no_reader() {
    let signer = Signer::new("first");
    let issuer = Issuer::start(&signer).await;
    let private = rcgen::KeyPair::generate().unwrap().serialize_pem();
    let keys = signer.key_set().replace(r#""kty""#, r#""d":"c2VjcmV0","kty""#);
    let entries = [
        ListedCluster { keys: IssuerKeys::Published { ca: Some(private + &issuer.ca_pem) }, ..issuer.entry("east") },
        ListedCluster { issuer: "private".to_owned(), keys: IssuerKeys::Inline(keys), ..issuer.entry("west") },
    ];
    let hub = Hub::with_joins(Setup { nodes: 1, ..Setup::default() }, &entries).await;

    let file = get(&hub).await;
    assert_eq!(file["joins"][0]["issuer_ca"], issuer.ca_pem);
    assert_eq!(file["joins"][1]["keys"], signer.key_set());
    assert_eq!(plan(&hub, &file, true).await.unwrap().differences, []);
}
