//! East is evacuated under load.

use fleet::kind::KindOptions;
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{FROM_WEST, RATE, assert_none_failed, curl};

const FLEET: &str = "
name: test
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - &reviews {name: reviews, export: true, ports: &http [{name: http, port: 9080, protocol: http}]}
      - {name: ledger, export: true, ports: *http}
  - {name: west, workloads: [*reviews]}
";
const FROM_EAST: &str = r#""cluster":"east""#;

#[tokio::test]
async fn an_evacuation_fails_no_request_and_the_cluster_serves_again_if_no_other_can() {
    let scenario = KindScenario::up(FLEET, KindOptions::default()).await;
    scenario.until(&curl("web", "reviews"), FROM_EAST).await;
    let forecast = scenario.sh("if hubctl drain east --all --dry-run; then exit 1; fi").await;
    println!("{forecast}");
    let rows = forecast.lines().filter(|line| line.starts_with("default/"));
    let outcomes = Vec::from_iter(rows.flat_map(|line| line.split_whitespace().take(2)));
    assert_eq!(outcomes, ["default/ledger", "fails", "default/reviews", "moves"]);

    step("the evacuation");
    let running = load(&scenario, REVIEWS, RATE).await;
    println!("{}", scenario.sh("hubctl drain east --all --over 5s --wait --timeout 2m 2>&1").await);
    assert!(scenario.sh(&curl("web", "reviews")).await.contains(FROM_WEST));
    assert_none_failed("in an evacuation", running).await;

    for (command, served) in [
        ("west scale deployment/reviews --replicas=0", FROM_EAST),
        ("west scale deployment/reviews --replicas=1", FROM_WEST),
        ("hubctl undrain east", FROM_EAST),
    ] {
        step(command);
        scenario.sh(command).await;
        scenario.until(&curl("web", "reviews"), served).await;
    }
}
