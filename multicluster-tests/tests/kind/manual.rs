//! The commands of docs/getting-started/kind.md, run as written, on clusters with equal address ranges.

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, step};

use crate::support::{EMPTY, FROM_WEST, assert_exports_go_with_their_crd, assert_nothing_is_left, tutorial};

#[tokio::test]
async fn quick_the_commands_of_the_page_join_two_clusters_and_leave_nothing_behind() {
    let empty = KindOptions { no_install: true, equal_cidrs: true, ..KindOptions::default() };
    let scenario = KindScenario::up(EMPTY, empty).await;

    step("join two clusters");
    let answer = scenario.sh(tutorial("Join two clusters")[0]).await;
    assert!(answer.contains("\"pod\":\"reviews-") && answer.contains(FROM_WEST), "{answer}");
    assert!(answer.contains("spiffe://east.mesh/ns/default/sa/web"), "west sees who calls:\n{answer}");

    // The page also says how a fleet makes the clusters; then hubctl finds that first.
    scenario.sh("export ISTHMUS_FLEET=$XDG_CONFIG_HOME; hubctl token list; hubctl check").await;

    let in_fleet = "export ISTHMUS_FLEET=$XDG_CONFIG_HOME; hubctl";
    let announced = scenario.sh(&format!("{in_fleet} token create --cluster west 2>&1 >/dev/null")).await;
    assert!(announced.contains("acting on mesh mesh (fleet "), "{announced}");
    scenario.until(&format!("{in_fleet} trust status --cluster west"), "west (west.mesh)").await;

    step("verify-install, bug-report");
    scenario.sh("hubctl verify-install --context kind-east; hubctl verify-install --context kind-west").await;
    let report = "cd $XDG_CONFIG_HOME; hubctl bug-report --context kind-east; tar -xzOf isthmus-kind-east.tar.gz";
    let report = scenario.sh(report).await;
    let key = scenario.sh(r"east -n isthmus-system get secret ca -o 'jsonpath={.data.ca\.key}'").await;
    assert!(report.contains("reviews") && !report.contains("PRIVATE KEY") && !report.contains(&key));

    step("who may read keys");
    for (account, namespace, expected) in [
        ("agent", "isthmus-system", "yes"),
        ("gateway", "isthmus-system", "no"),
        ("agent", "isthmus-hub", "no"),
        ("agent", "default", "no"),
    ] {
        let ask =
            format!("east auth can-i get secrets -n {namespace} --as system:serviceaccount:isthmus-system:{account}");
        // kubectl exits with 1 both for "no" and for an error, but prints no answer after an error.
        let answer = scenario.sh(&format!("{ask} || true")).await;
        assert_eq!(answer.split_whitespace().next(), Some(expected), "{ask}");
    }

    step("remove it");
    scenario.sh(tutorial("Uninstall Isthmus")[0]).await;
    for cluster in ["east", "west"] {
        assert_nothing_is_left(&scenario, cluster).await;
    }
    assert_exports_go_with_their_crd(&scenario).await;
}
