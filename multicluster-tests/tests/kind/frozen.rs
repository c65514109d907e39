//! One cluster accepts connections and never answers, and the operator follows the runbook.

use std::time::{Duration, Instant};

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, check_latency, step};

use crate::support::{FROM_WEST, SMALL, curl};

#[tokio::test]
async fn a_frozen_cluster_is_a_row_and_delays_no_command() {
    let scenario = &KindScenario::up(SMALL, KindOptions::default()).await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;
    scenario.sh("docker pause isthmus-test-west-control-plane").await;
    scenario.until("hubctl clusters | grep west | grep -v live", "west").await;

    // The clusters are those that were joined from this machine, and then those of the fleet.
    for hubctl in ["hubctl", "ISTHMUS_FLEET=$XDG_CONFIG_HOME hubctl"] {
        step(hubctl);
        for (command, expected) in [
            ("clusters", "west cannot be read"),
            ("exports", "default/reviews"),
            ("drain west", "west"),
            ("undrain west", "west"),
            ("token create --cluster north", "join-cluster north"),
            ("token create --cluster shop --may-export shop", "join-cluster shop"),
        ] {
            let began = Instant::now();
            let printed = scenario.sh(&format!("{hubctl} {command} 2>&1")).await;
            check_latency(command, began.elapsed(), Duration::from_secs(3));
            assert!(printed.contains(expected), "{command}: {printed}");
        }

        scenario.until(&format!("{hubctl} clusters | grep west"), " dead ").await;
        let rows = scenario.sh(&format!("if {hubctl} check 2>&1; then exit 1; fi | tr -s ' '")).await;
        println!("{rows}");
        assert!(["FAIL west: Kubernetes API", "ok hub", "ok east"].iter().all(|row| rows.contains(row)), "{rows}");
    }

    scenario.sh("docker unpause isthmus-test-west-control-plane").await;
    scenario.until("hubctl check >/dev/null && echo passed", "passed").await;
}
