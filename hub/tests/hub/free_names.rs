//! Exports that need a free name, and tokens that need a scope. The hub is at the level of the previous release.

use api::{hub as pb, trust};
use hub_state::FeatureLevel;
use mesh::model::Scope;
use prost::Message as _;
use tokio::task::JoinSet;
use tonic::Code;

use crate::support::{Cluster, Hub, Setup, delete, export_key, put, transaction};

const DB: &str = "shop/db";
const TAKEN: &str = "another member exports shop/db";

async fn start(nodes: u64) -> Hub {
    Hub::start(Setup { nodes, level: FeatureLevel::FLOOR, ..Setup::default() }).await
}

fn demand(member: &Cluster, service: &str, serial: u64) -> pb::Operation {
    let (namespace, name) = service.split_once('/').unwrap();
    let export = trust::Export {
        cluster: member.name.clone(),
        serial,
        namespace: namespace.to_owned(),
        name: name.to_owned(),
        needs_free_name: true,
        ..Default::default()
    };
    put(export_key(&member.name, service), member.sign("export", export.encode_to_vec()))
}

async fn check(member: &Cluster, needs_free_name: bool) -> pb::CheckExportResponse {
    member.client.check_export(pb::CheckExportRequest { service: DB.to_owned(), needs_free_name }).await.unwrap()
}

async fn limit_exports(hub: &Hub, member: &str, may_export: &str) {
    let scope = Scope { may_export: may_export.parse().unwrap(), ..Scope::default() };
    let request =
        pb::SetScopeRequest { cluster: member.to_owned(), scope: Some((&scope).into()), ..Default::default() };
    hub.client.set_scope(request).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_name_in_use_can_only_be_shared_and_its_first_exporter_keeps_it() {
    let hub = start(1).await;
    let first = hub.join("first").await;
    let second = hub.join("second").await;
    assert_eq!(check(&first, true).await, pb::CheckExportResponse { refusal: None, is_published: false });
    first.write("1", vec![demand(&first, DB, 1)]).await.unwrap();

    assert!(check(&second, true).await.refusal().starts_with(TAKEN));
    assert!(second.write("1", vec![demand(&second, DB, 1)]).await.unwrap_err().to_string().contains(TAKEN));

    assert_eq!(check(&second, false).await.refusal, None);
    second.write("2", vec![second.export(DB, 2, &[])]).await.unwrap();
    first.write("2", vec![demand(&first, DB, 2)]).await.unwrap();
    assert_eq!(check(&first, true).await, pb::CheckExportResponse { refusal: None, is_published: true });

    // Having shared a name gives no right to it.
    second.write("3", vec![demand(&second, DB, 3)]).await.unwrap_err();
    first.write("3", vec![delete(export_key("first", DB))]).await.unwrap();
    second.write("4", vec![demand(&second, DB, 4)]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_learns_neither_who_has_a_name_nor_anything_outside_its_scope() {
    let hub = start(1).await;
    let hidden = hub.join("hidden").await;
    hidden.write("1", vec![hidden.export(DB, 1, &["east"])]).await.unwrap();

    for (name, may_export, expected) in [("inside", "shop", TAKEN), ("outside", "own", "shop/db is outside may-export")]
    {
        let member = hub.join(name).await;
        limit_exports(&hub, name, may_export).await;

        let written = member.write("1", vec![demand(&member, DB, 1)]).await.unwrap_err().to_string();
        for refusal in [check(&member, true).await.refusal(), &written] {
            assert!(refusal.contains(expected) && !refusal.contains("hidden"), "{refusal}");
        }
        assert_eq!(check(&member, false).await.refusal.is_some(), name == "outside");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn exactly_one_of_the_members_that_race_for_a_name_gets_it() {
    let hub = start(3).await;
    let mut members = Vec::new();
    for number in 0..6 {
        members.push(hub.join(&format!("machine-{number}")).await);
    }

    // Ten races at once, so that the demands wait for the same entry of the log.
    let mut writes = JoinSet::new();
    for race in 0..10 {
        for member in &members {
            let request = transaction(&race.to_string(), vec![demand(member, &format!("shop/db-{race}"), 1)]);
            let client = member.client.clone();
            writes.spawn(async move { client.transact(request).await.ok().map(|_| race) });
        }
    }

    let mut won = Vec::from_iter(writes.join_all().await.into_iter().flatten());
    won.sort_unstable();
    assert_eq!(won, Vec::from_iter(0..10));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_that_needs_a_scope_gets_one_from_the_request_or_the_name() {
    let hub = start(1).await;
    let create = async |cluster: &str, scope: Option<&Scope>| {
        let cluster = cluster.to_owned();
        let scope = scope.map(Into::into);
        let request = pb::CreateTokenRequest { cluster, scope, needs_scope: true, ..Default::default() };
        hub.client.create_token(request).await.map(drop).map_err(|error| error.code())
    };

    assert_eq!(create("laptop", None).await, Err(Some(Code::OutOfRange)));
    assert_eq!(hub.client.list_tokens().await.unwrap().tokens, []);
    assert_eq!(create("laptop", Some(&Scope::default())).await, Ok(()));

    hub.join("known").await;
    assert_eq!(create("known", None).await, Err(Some(Code::OutOfRange)));
    limit_exports(&hub, "known", "shop").await;
    assert_eq!(create("known", None).await, Ok(()));
}
