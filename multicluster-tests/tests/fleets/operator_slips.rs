//! An operator has two meshes at hand, or types the wrong file or value.

use std::process::Stdio;

use multicluster_tests::every_ground::load;
use multicluster_tests::{REVIEWS, SMALL, Scenario, binaries, texts};

const TINY: &str = "{name: tiny, hub: {nodes: 1}, clusters: [{name: east}]}";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drain_watches_the_mesh_of_its_credential_and_not_another_fleet() {
    let (real, _tutorial) = tokio::join!(Scenario::up(SMALL), Scenario::up(SMALL));
    let _calls = load(&real, REVIEWS, 10).await;

    let mut drain = tokio::process::Command::new(binaries().join("hubctl"));
    drain.args(["drain", "west", "--over", "1s", "--wait", "--timeout", "15s"]).stdin(Stdio::null());
    drain.env("ISTHMUS_OPERATOR", real.fleet.layout.operator()).env_remove("ISTHMUS_FLEET");
    let output = drain.output().await.unwrap();

    let (_, stderr) = texts(&output);
    assert!(output.status.code() == Some(1) && stderr.contains("the drain continues"), "{stderr}");
    assert_eq!(real.hubctl(&["drain", "west", "--all", "--dry-run"]).await.status.code(), Some(1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_backup_of_another_hub_with_the_same_mesh_id_is_neither_overwritten_nor_restored() {
    let (real, tutorial) = tokio::join!(Scenario::up(TINY), Scenario::up(TINY));
    let file = real.path().join("hub.backup").display().to_string();
    real.ok(&["hub", "backup", &file]).await;
    let saved = std::fs::read(&file).unwrap();

    tutorial.ok(&["fleet", "kill", "hub-1"]).await;
    let error = tutorial.fails(&["hub", "restore", &file]).await;
    assert!(error.contains("another hub"), "{error}");
    tutorial.ok(&["fleet", "start", "hub-1"]).await;
    tutorial.ok(&["clusters"]).await;

    tutorial.ok(&["hub", "backup", &file]).await;
    assert_eq!(std::fs::read(format!("{file}.kept-1")).unwrap(), saved);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_fingerprint_that_the_cluster_does_not_offer_is_not_accepted() {
    let scenario = Scenario::up(SMALL).await;
    let fingerprint = async |cluster| scenario.ok(&["trust", "fingerprint", "--cluster", cluster]).await;
    let accepted = scenario.fleet.layout.agent("east").join("accepted/west");

    let own = fingerprint("east").await;
    let error = scenario.fails(&["trust", "accept", "west", "--cluster", "east", "--fingerprint", own.trim()]).await;
    assert!(error.contains("west does not offer the CA") && !accepted.exists(), "{error}");

    let offered = fingerprint("west").await;
    let error =
        scenario.fails(&["trust", "accept", "wets", "--cluster", "east", "--fingerprint", offered.trim()]).await;
    assert!(error.contains("wets is not a member"), "{error}");

    scenario.ok(&["trust", "accept", "west", "--cluster", "east", "--fingerprint", offered.trim()]).await;
    assert_eq!(std::fs::read_to_string(accepted).unwrap(), offered.trim());
}
