//! Runs docs/tasks/join-without-a-token.md with the real token issuers of the API servers.

mod one_directory;

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, require_tool, step};

use crate::support::{EMPTY, deploy_samples, shell_blocks};

const PAGE: &str = include_str!("../../../docs/tasks/join-without-a-token.md");

/// The commands that install the hub, which the page assumes. They come from docs/install/helm.md.
const HUB: &str = "
hubctl install hub --context kind-east --helm-values > hub.yaml
helm --kube-context kind-east install hub $charts/isthmus-hub -n isthmus-hub -f hub.yaml --wait
";

/// Wraps a script so that it runs in the directory of the values files, with `$charts` set.
fn typed(script: &str) -> String {
    format!("charts=$PWD/deploy/charts; cd $XDG_CONFIG_HOME\n{script}")
}

/// Returns a script that renders the chart and applies it, as a tool that keeps no Helm releases does.
fn apply(cluster: &str, values: &str) -> String {
    let chart = "helm template isthmus $charts/isthmus -n isthmus-system --set strictCrds=true";
    typed(&format!("{chart} {values} | {cluster} apply --server-side -f -"))
}

fn agent_log(cluster: &str) -> String {
    format!("{cluster} -n isthmus-system logs -l app.kubernetes.io/name=isthmus-agent --tail 50")
}

#[tokio::test]
async fn clusters_join_from_values_without_a_token() {
    require_tool("jq");
    let scenario = KindScenario::up(EMPTY, KindOptions { no_install: true, ..KindOptions::default() }).await;
    scenario.sh(&typed(HUB)).await;

    step("the listed cluster joins");
    for block in shell_blocks(PAGE, "Join a cluster from Git") {
        let script = typed(block);
        match block.contains("verify-install") {
            true => scenario.until(&script, "join cluster west").await,
            false => scenario.sh(&script).await,
        };
    }

    step("another cluster with the same issuer cannot use the entry");
    scenario.sh("east create namespace isthmus-system").await;
    scenario.sh(&apply("east", "-f west.yaml")).await;
    scenario.until(&agent_log("east"), "none of the issuer's keys has signed the token").await;

    step("it joins with a credential for sites");
    let rights = "--may-export '*' --may-import '*' --may-call-as '*'";
    let create = format!("hubctl credential create sites --role token-creator --names 'e*' --max-joins 1 {rights}");
    scenario.sh(&typed(&format!("{create} --out sites.json"))).await;
    scenario.sh("east delete namespace isthmus-system; east create namespace isthmus-system").await;
    scenario.sh(&apply("east", "--set cluster=east --set-file join.credential=sites.json")).await;
    scenario.until("hubctl credential list", "1 of 1 sites").await;
    scenario.until("east -n isthmus-system get secret join 2>&1 || true", "not found").await;
    scenario.sh("east -n isthmus-system rollout status deployment --timeout=300s").await;
    deploy_samples(&scenario).await;

    step("applying again changes nothing");
    let state =
        "hubctl token list | wc -l; west -n isthmus-system get deployment -o 'jsonpath={..metadata.generation}'";
    let before = scenario.sh(state).await;
    scenario.sh(&apply("west", "-f west.yaml")).await;
    assert_eq!(scenario.sh(state).await, before);

    step("a removed cluster stays out, although it has lost its membership and tries again");
    scenario.sh("hubctl cluster leave west --force").await;
    scenario.sh("west -n isthmus-system delete secret agent-state-data-hub").await;
    scenario.sh("west -n isthmus-system delete pod -l app.kubernetes.io/name=isthmus-agent").await;
    scenario.until(&agent_log("west"), "west was removed from the mesh").await;
    scenario.until("hubctl check 2>&1 || true", "its entry admits nobody").await;
}
