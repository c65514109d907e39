//! Large bodies between clusters.

use fleet::call::Call;
use multicluster_tests::{SMALL, Scenario};
use serde_json::Value;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hundred_megabytes_go_in_either_direction() {
    const SIZE: usize = 100 * 1024 * 1024;
    let scenario = Scenario::up(SMALL).await;
    // The limit only ends a hang: on a busy machine, a transfer can take longer than a call's default of 30 s.
    let call = |path: &str| Call { timeout: std::time::Duration::from_secs(300), ..scenario.call(path) };
    let down = call(&format!("9080/bytes/{SIZE}")).send().await.unwrap();
    assert_eq!(down.body.len(), SIZE);
    let up = Call { method: http::Method::POST, body: vec![7; SIZE].into(), ..call("9080/sink") };
    let answer: Value = serde_json::from_slice(&up.send().await.unwrap().body).unwrap();
    assert_eq!(answer["body_bytes"], SIZE);
}
