//! A test that hangs on purpose, for `multicluster-tests/watchdog.sh`.

use multicluster_tests::{SMALL, Scenario};

#[tokio::test]
#[ignore = "hangs on purpose"]
async fn a_test_with_a_fleet_never_ends() {
    let scenario = Scenario::up(SMALL).await;
    println!("the fleet is in {}", scenario.path().display());
    // Like a deadlock, this blocks the runtime, so no timeout inside the test could fire.
    loop {
        std::thread::park();
    }
}
