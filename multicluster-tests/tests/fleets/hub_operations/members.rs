//! The hub of a fleet changes all its nodes while it is written to.

use std::path::Path;
use std::time::Duration;

use api::hub::CreateTokenRequest;
use hub_client::OperatorCredential;
use multicluster_tests::{SMALL, Scenario, eventually, step};
use tokio_util::sync::CancellationToken;

use crate::hub_operations::support::{EXPORT, WITHIN, assert_says, column, json, until_secret_answers, wipe};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hub_grows_is_repaired_and_shrinks_without_losing_a_write() {
    let scenario = Scenario::up(SMALL).await;
    let (credential, done) = (scenario.fleet.layout.operator(), CancellationToken::new());
    let changes = async {
        grow(&scenario).await;
        replace(&scenario).await;
        shrink(&scenario).await;
        done.cancel();
    };
    let ((), written) = tokio::join!(changes, write_until(&credential, &done));

    step("with none of the first nodes");
    let stored = column(&json(&scenario, "token list").await, "id");
    assert!(written.len() > 1 && written.iter().all(|id| stored.contains(id)), "{written:?}\n{stored}");
    let status = json(&scenario, "hub status").await;
    assert_eq!(OperatorCredential::load(&credential).unwrap().api_addresses, [column(&status, "address")]);
    scenario.apply("west", EXPORT).await;
    until_secret_answers(&scenario, 200).await;
}

async fn grow(scenario: &Scenario) {
    step("1, 3, 5 voters");
    assert_says(&scenario.fails(&["hub", "replace", "1"]).await, "the only voter");
    let second = scenario.hubctl(&["hub", "add"]).await;
    assert_says(&String::from_utf8_lossy(&second.stderr), "warning: 2 voters");
    assert_eq!(column(&json(scenario, "hub add").await, "role"), "voter voter voter");
    assert_eq!(column(&json(scenario, "hub add --learner").await, "role"), "voter voter voter learner");
    assert_eq!(column(&json(scenario, "hub add").await, "role"), "voter voter voter learner voter");
    eventually("the learner has started", WITHIN, async || {
        let verified = scenario.hubctl(&["hub", "verify"]).await;
        verified.status.success().then_some(()).ok_or_else(|| format!("{verified:?}"))
    })
    .await;
    assert_eq!(column(&json(scenario, "hub verify").await, "result"), ["equal"; 5].join(" "));
    assert_eq!(json(scenario, "hub status").await[3]["role"], "learner");
    assert_eq!(column(&json(scenario, "hub promote 4").await, "role"), ["voter"; 5].join(" "));
}

async fn replace(scenario: &Scenario) {
    step("node 1 loses its data");
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    wipe(&scenario.fleet.layout.hub(1));
    assert_says(&scenario.fails(&["fleet", "start", "hub-1"]).await, "hubctl hub replace");
    scenario.fails(&["hub", "status"]).await;
    let members = json(scenario, "hub replace 1").await;
    assert_eq!(column(&members, "node"), "2 3 4 5 6");
    assert_eq!(members[4]["address"], scenario.fleet.plan().hub_api()[0]);
    assert_eq!(json(scenario, "hub replace 1").await, members, "a second time changes nothing");
    assert_eq!(column(&json(scenario, "hub verify").await, "result"), ["equal"; 5].join(" "));
}

async fn shrink(scenario: &Scenario) {
    step("5, 3, 1 voters");
    assert_says(&scenario.fails(&["hub", "remove", "9"]).await, "the members are 2, 3, 4, 5, 6");
    for (id, left) in [(6, "2 3 4 5"), (2, "3 4 5"), (2, "3 4 5"), (3, "4 5"), (4, "5")] {
        assert_eq!(column(&json(scenario, &format!("hub remove {id}")).await, "node"), left);
        assert!(!fleet::hub_nodes::runs(&scenario.fleet, &format!("hub-{id}")));
    }
    assert_says(&scenario.fails(&["hub", "remove", "5"]).await, "node 5 cannot be removed");
}

/// Makes tokens as an operator would, with the credential as it is at that moment. Returns their ids.
async fn write_until(credential: &Path, done: &CancellationToken) -> Vec<String> {
    let (mut written, mut rate) = (Vec::new(), tokio::time::interval(Duration::from_millis(100)));
    while done.run_until_cancelled(rate.tick()).await.is_some() {
        let hub = OperatorCredential::load(credential).unwrap().client().unwrap().with_deadline(WITHIN);
        let request = CreateTokenRequest { cluster: "north".to_owned(), ..CreateTokenRequest::default() };
        written.push(hub.create_token(request).await.unwrap().id);
    }
    written
}
