//! Revocations in the Secrets of real API servers.

use crate::support::{FROM_WEST, NO_DESTINATION, UNRESOLVED, curl, two_clusters};

#[tokio::test]
async fn a_revocation_outlives_the_agents_pods_and_is_undone() {
    let (scenario, call) = (two_clusters().await, curl("web", "reviews"));
    let trust = |command: &str| format!("hubctl --context kind-east,kind-west trust {command}");
    scenario.until(&call, FROM_WEST).await;
    // The import of a revoked workload has no endpoints. A revoked cluster has no imports, so the name goes too.
    for (subject, cut_off) in [("west/reviews", &[NO_DESTINATION][..]), ("west", &[UNRESOLVED, NO_DESTINATION])] {
        let drill = if subject == "west" { "--keep-member" } else { "" };
        scenario.sh(&trust(&format!("revoke {subject} --reason leaked {drill}"))).await;
        scenario.assert_fails(&call, cut_off).await;
        scenario.sh("east -n isthmus-system rollout restart deployment/agent").await;
        scenario.sh("east -n isthmus-system rollout status deployment/agent --timeout=300s").await;
        scenario.until("echo agents $(east -n isthmus-system get pods -o name | grep -c pod/agent-)", "agents 2").await;
        scenario.assert_fails(&call, cut_off).await;
        assert!(scenario.sh(&trust("revocations")).await.contains("leaked"));
        scenario.sh(&trust(&format!("unrevoke {subject}"))).await;
        scenario.until(&call, FROM_WEST).await;
    }
}
