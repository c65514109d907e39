//! West has the production settings, is lost, and joins again by the commands of docs/install/kubernetes.md.

use fleet::kind::{KindOptions, create_cluster, deploy, isolate};
use multicluster_tests::{KindScenario, step};

use crate::support::{FROM_WEST, NO_DESTINATION, SMALL, UNRESOLVED, curl, in_home, install_for_production, manual};

/// A script that makes changes in west, which a backup must keep.
const CHANGES: &str = r#"
west create namespace shop
sh -c "$(hubctl token create --cluster west) --gateways 1 --secrets-in shop -y"
hubctl install -y --context kind-west --set profile=default --set meshConfig.accessLogFile=/dev/stdout
hubctl trust revoke spiffe://east.demo/ns/default/sa/stolen
"#;
/// A script that prints the state that [`CHANGES`] and the production settings have left in west.
const STATE: &str = "
west -n isthmus-system get configmap installation -o 'jsonpath={.data}'
west -n isthmus-system get secret ca agent-state-accepted agent-state-revoked -o 'jsonpath={..data}'
west -n istio-system get configmap istio -o 'jsonpath={.data}'
west -n istio-system get deployments -o name
west -n shop get rolebindings -o name
";

#[tokio::test]
async fn a_lost_cluster_returns_with_its_backup_or_with_a_ca_that_the_others_accept() {
    let scenario = KindScenario::up(SMALL, KindOptions { no_install: true, ..KindOptions::default() }).await;
    let blocks = manual("Recover a lost cluster");
    let [back_up, restore, save_secrets, restore_secrets, join_anew, accept] = blocks.try_into().expect("six blocks");
    let west = scenario.fleet.cluster("west").expect("it is planned");
    let call = curl("web", "reviews");

    install_for_production(&scenario).await;
    in_home(&scenario, CHANGES).await;
    scenario.until(&call, FROM_WEST).await;
    let state = scenario.sh(STATE).await;
    in_home(&scenario, &format!("{back_up}{save_secrets}")).await;
    assert_eq!(in_home(&scenario, "stat -c %a west.backup").await.trim(), "600");

    step("a file that does not fit changes nothing");
    replace_west(&scenario).await;
    in_home(&scenario, "head -c 1000 west.backup >short.backup; hubctl cluster backup east.backup --context kind-east")
        .await;
    for (file, expected) in [("short.backup", "damaged"), ("east.backup", "a backup of east, not of west")] {
        let join = restore.replace("west.backup", &format!("$XDG_CONFIG_HOME/{file}"));
        scenario.assert_fails(&join, &[expected]).await;
    }
    scenario.assert_fails("west get namespace isthmus-system", &["not found"]).await;

    step("with its backup");
    // East keeps the import. Its sidecar waits for a path to the empty west as long as curl waits for a response.
    scenario.assert_fails(&call, &["returned error: 503", "curl: (28) Operation timed out"]).await;
    assert!(!in_home(&scenario, restore).await.contains("trust accept"));
    assert_eq!(scenario.sh(STATE).await, state);
    deploy(&scenario.fleet, west).await.expect("the workloads start");
    scenario.until(&call, FROM_WEST).await;
    scenario.until("hubctl check --production | tr -s ' ' || true", "ok production: acceptance of west manual").await;

    step("with its Secrets");
    scenario.assert_fails("hubctl uninstall -y --context kind-west", &["uninstalling would delete its CA"]).await;
    scenario.assert_fails("hubctl uninstall -y --context kind-east --hub", &["still has other members: west"]).await;
    assert_eq!(scenario.sh(STATE).await, state);
    scenario.sh("hubctl uninstall --force --context kind-west").await;
    assert!(!in_home(&scenario, restore_secrets).await.contains("trust accept"));
    scenario.sh("west rollout restart deployment/reviews; west rollout status deployment/reviews").await;
    scenario.until(&call, FROM_WEST).await;

    step("with a new CA");
    replace_west(&scenario).await;
    assert!(in_home(&scenario, join_anew).await.contains("hubctl trust accept east --context kind-west"));
    deploy(&scenario.fleet, west).await.expect("the workloads start");
    scenario.until("hubctl check 2>&1 || true", "trust accept").await;
    // East imports nothing from west until it accepts the new CA.
    scenario.assert_fails(&call, &[UNRESOLVED, NO_DESTINATION]).await;
    scenario.sh(accept).await;
    scenario.until(&call, FROM_WEST).await;
    scenario.until("hubctl check", "ok").await;

    step("the backup of the old CA is outdated");
    scenario.assert_fails(&format!("cd $XDG_CONFIG_HOME\n{restore}"), &["the hub knows west with another CA"]).await;
}

async fn replace_west(scenario: &KindScenario) {
    let west = scenario.fleet.cluster("west").expect("it is planned");
    create_cluster(&scenario.fleet, west, &scenario.options).await.expect("a new cluster");
    isolate(&scenario.fleet).await.expect("the nodes are isolated");
}
