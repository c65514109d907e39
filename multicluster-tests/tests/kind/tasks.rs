//! The task pages, one after the other on the two clusters of the tutorial.

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, check_page, require_tool, step};

use crate::gateway_api::script;
use crate::support::{EMPTY, tutorial};

/// The last page revokes the credential that the others use.
const PAGES: [&str; 10] = [
    "tasks/export-a-service.md",
    "tasks/failover.md",
    "tasks/canary.md",
    "tasks/authorization.md",
    "tasks/egress.md",
    "tasks/ingress-tls.md",
    "tasks/gateway-api-tls.md",
    "tasks/gateway-api-mesh.md",
    "tasks/api-quotas.md",
    "tasks/operator-credentials.md",
];

#[tokio::test]
async fn the_commands_of_each_page_print_what_it_shows() {
    require_tool("curl");
    require_tool("openssl");
    let scenario = KindScenario::up(EMPTY, KindOptions { no_install: true, ..KindOptions::default() }).await;
    scenario.sh(tutorial("Join two clusters")[0]).await;
    scenario.sh(&format!("kubectl config use-context kind-east; {} standard", script("crds.sh").await)).await;
    for page in PAGES {
        step(page);
        let directory = tempfile::tempdir().expect("a directory");
        // The limit ends `until` loops whose condition never holds.
        let mut launcher = scenario.shell(r#"exec timeout --kill-after=10s 300s "$@""#).into_std();
        launcher.arg(page).current_dir(&directory);
        check_page(page, launcher).unwrap_or_else(|why| panic!("{why}"));
    }
}
