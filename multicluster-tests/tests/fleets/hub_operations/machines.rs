//! Nodes that an operator starts.

use std::fs;

use hub_client::OperatorCredential;

use crate::hub_operations::by_hand::HubByHand;
use crate::hub_operations::support::{assert_says, column, wipe};

#[tokio::test]
async fn nodes_are_issued_added_and_replaced_across_interruptions() {
    let mut hub = HubByHand::up(1).await;
    assert_says(&hub.fails("hub add").await, "--address is missing");
    assert_says(&hub.fails("hub add --address @1").await, "node 1 already uses this address");
    assert_says(&hub.fails("hub add 2").await, "was not issued here");
    for id in [2, 3, 2] {
        assert_eq!(hub.json(&format!("hub issue --address @{id}")).await["node"], id);
    }
    hub.start("hub-2");
    hub.json("hub add 2").await;
    assert_says(&hub.fails("hub add --address @3 --timeout 1s").await, "hubctl hub promote 3");
    hub.start("hub-3");
    assert_eq!(column(&hub.json("hub add --address @3").await, "role"), "voter voter voter");

    assert_says(&hub.fails("hub replace 3").await, "node 3 is still running");
    hub.kill("hub-3").await;
    assert_says(&hub.fails("hub remove 2").await, "quorum");
    // It fails after the hub has forgotten node 3, and then while it waits for node 4.
    assert_says(&hub.fails("hub replace 3 --dir operator.json").await, "node 3 is removed");
    assert_says(&hub.fails("hub replace 3 --timeout 1s").await, "hub-4/hub.yaml");
    assert_says(&hub.fails("hub replace 3 --address @9").await, "already replaces node 3");
    hub.start("hub-4");
    let members = hub.json("hub replace 3").await;
    assert_eq!([column(&members, "node"), column(&members, "role")], ["1 2 4", "voter voter voter"]);
    hub.until_healthy().await;
}

#[tokio::test]
async fn the_only_node_moves_to_another_machine() {
    let mut hub = HubByHand::up(1).await;
    let token = hub.json("token create --cluster east").await;
    hub.json("hub issue --address @2").await;
    hub.start("hub-2");
    assert_eq!(column(&hub.json("hub replace 1 --address @2").await, "node"), "2");
    hub.kill("hub-1").await;
    assert_eq!(hub.json("token list").await[0]["id"], token["id"]);
}

#[tokio::test]
async fn a_survivor_gives_a_new_hub_whose_nodes_are_restored_only_once() {
    let mut hub = HubByHand::up(3).await;
    let token = hub.json("token create --cluster east").await;
    hub.until_healthy().await;
    hub.kill("hub-1").await;
    hub.kill("hub-2").await;
    assert_says(&hub.fails("hub backup saved").await, "--stale");
    assert!(!hub.path("saved").exists());
    assert_eq!(hub.json("hub backup saved --stale").await["source"], "stale");
    hub.json("hub backup saved --stale").await;
    assert!(!hub.path("saved.kept-1").exists(), "a backup of the same history is replaced");
    assert_says(&hub.fails("hub restore saved --dir new").await, "node 3 is still running");
    hub.kill("hub-3").await;
    assert_says(&hub.fails("hub restore saved").await, "hub-1 contains data");
    hub.json("hub restore saved --dir new --member 1=@1:7443,@1:7444 --member 2=@4:7443,@4:7444").await;

    let restore_file = fs::read(hub.path("new/hub-1/restore.backup")).unwrap();
    fs::write(hub.path("hub-1/restore.backup"), &restore_file).unwrap();
    assert_says(&hub.refuses_to_start("hub-1").await, "never overwrites");
    fs::copy(hub.path("saved"), hub.path("hub-2/restore.backup")).unwrap();
    assert_says(&hub.refuses_to_start("hub-2").await, "plain backup");
    hub.start("new/hub-1");
    hub.start("new/hub-2");
    hub.until_healthy().await;
    assert_eq!(hub.json("token list").await[0]["id"], token["id"]);
    let later = hub.json("token create --cluster west").await;

    // As after a crash before the file was deleted.
    let leftover = hub.path("new/hub-1/restore.backup");
    hub.kill("new/hub-1").await;
    fs::write(&leftover, &restore_file).unwrap();
    hub.start("new/hub-1");
    hub.until_healthy().await;
    assert!(!leftover.exists());
    assert_says(&column(&hub.json("token list").await, "id"), later["id"].as_str().unwrap());

    // Somebody copies the restored directory onto an emptied node again.
    hub.kill("new/hub-1").await;
    wipe(&hub.path("new/hub-1"));
    fs::write(&leftover, &restore_file).unwrap();
    assert_says(&hub.refuses_to_start("new/hub-1").await, "hubctl hub replace");
}

#[tokio::test]
async fn a_node_stops_for_good_when_its_learner_has_become_the_hub() {
    let mut hub = HubByHand::up(1).await;
    hub.json("hub add --address @2 --learner").await;
    hub.start("hub-2");
    hub.until_healthy().await;
    hub.kill("hub-1").await;

    hub.json("hub backup saved --stale").await;
    hub.kill("hub-2").await;
    hub.json("hub restore saved --dir new --member 2=@2:7443,@2:7444").await;
    hub.start("new/hub-2");
    hub.until_healthy().await;
    assert_says(&hub.refuses_to_start("hub-1").await, "a hub that has been replaced");

    let earlier = std::fs::read(hub.path("saved")).unwrap();
    hub.json("hub backup saved").await;
    assert_eq!(std::fs::read(hub.path("saved.kept-1")).unwrap(), earlier, "the backup of another history stays");

    hub.kill("new/hub-2").await;
    assert_says(&hub.refuses_to_start("hub-1").await, "a hub that has been replaced");
}

#[tokio::test]
async fn a_hub_with_two_histories_gets_no_write_until_one_is_chosen() {
    let mut hub = HubByHand::up(1).await;
    let old = hub.json("hub backup saved").await["historyId"].as_str().unwrap().to_owned();
    let credential = hub.path("operator.json");
    let mut addresses = OperatorCredential::load(&credential).unwrap().api_addresses;

    // The old node does not know the new one, as if they were on two sides of a partition.
    hub.kill("hub-1").await;
    hub.json("hub restore saved --dir new --member 2=@2:7443,@2:7444").await;
    hub.start("new/hub-2");
    hub.until_healthy().await;
    let new = hub.json("hub status").await[0]["historyId"].as_str().unwrap().to_owned();
    hub.start("hub-1");
    let mut both = OperatorCredential::load(&credential).unwrap();
    addresses.append(&mut both.api_addresses);
    OperatorCredential { api_addresses: addresses, ..both }.save(&credential).unwrap();
    hub.until_succeeds(&format!("token list --history {old}")).await;

    let error = hub.fails("token create --cluster east").await;
    assert!(error.contains("2 histories") && error.contains(&old) && error.contains(&new), "{error}");
    assert_says(&hub.fails("hub status").await, "2 histories");
    assert_says(&hub.fails("token create --cluster east --history 00").await, "no node of the hub answers with");

    hub.json(&format!("token create --cluster east --history {old}")).await;
    assert_eq!(column(&hub.json(&format!("token list --history {old}")).await, "cluster"), "east");
    assert_eq!(column(&hub.json(&format!("token list --history {new}")).await, "cluster"), "");

    hub.json(&format!("hub status --history {new}")).await;
    hub.json("token create --cluster west").await;
    assert_eq!(column(&hub.json(&format!("token list --history {new}")).await, "cluster"), "west");
}
