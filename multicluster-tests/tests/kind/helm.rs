//! The commands of docs/install/helm.md, typed as they stand there.

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, step};

use crate::support::{
    EMPTY, FROM_WEST, assert_exports_go_with_their_crd, assert_nothing_is_left, curl, deploy_samples, shell_blocks,
};

const PAGE: &str = include_str!("../../../docs/install/helm.md");

/// A script in the directory of the values.
fn typed(script: &str) -> String {
    format!("charts=$PWD/deploy/charts; cd $XDG_CONFIG_HOME\n{script}")
}

#[tokio::test]
async fn the_charts_install_change_and_remove_a_mesh() {
    let scenario = KindScenario::up(EMPTY, KindOptions { no_install: true, ..KindOptions::default() }).await;
    step("install");
    scenario.sh(&typed(shell_blocks(PAGE, "Install")[0])).await;
    deploy_samples(&scenario).await;
    scenario.sh("hubctl verify-install --context kind-east; hubctl verify-install --context kind-west").await;
    let production = "hubctl --context kind-east check --production | tr -s ' ' || true";
    let rows = scenario.until(production, "ok production: memory limits of east set for 2 of 2").await;
    let certificates = scenario.sh("hubctl hub certificates").await;
    assert!(!certificates.contains("not renewed"), "{certificates}");
    assert!(rows.contains("ok production: hub nodes 3 voting"), "{rows}");
    for command in ["install -y", "install hub", "uninstall"] {
        let refused = scenario.try_sh(&format!("hubctl {command} --context kind-east")).await.expect_err(command);
        assert!(refused.contains("belongs to the Helm release"), "{refused}");
    }

    step("without a release, as from `helm template`");
    let annotate = "west -n isthmus-system annotate serviceaccount agent meta.helm.sh/release-name";
    scenario.sh(&format!("{annotate}-")).await;
    for command in ["install -y", "uninstall"] {
        scenario.assert_fails(&format!("hubctl {command} --context kind-west"), &["`helm template`"]).await;
    }
    scenario.sh(&format!("{annotate}=isthmus")).await;

    let dns = "west -n isthmus-system get service dns -o 'jsonpath={.spec.clusterIP}'";
    let dns_address = scenario.sh(&format!("{dns}; west -n isthmus-system delete service dns >&2")).await;

    step("other values, without the token");
    let values = PAGE.split("```yaml\n").nth(1).and_then(|rest| rest.split("```").next()).expect("the values");
    let upgrade = "helm --kube-context kind-west upgrade isthmus $charts/isthmus -n isthmus-system --wait";
    scenario
        .sh(&typed(&format!("{upgrade} --set 'cluster=west,managedGatewaysIn={{default}}' -f - <<END\n{values}END")))
        .await;
    assert_eq!(scenario.sh(dns).await, dns_address, "the Service returns where the cluster's DNS expects it");
    scenario.sh("west get deployment/istio-ingressgateway; west -n isthmus-system get deployment/agent-canary").await;
    let rows = scenario.until("hubctl verify-install --context kind-west", "default/istio-ingressgateway").await;
    assert!(rows.contains("agent-canary"), "{rows}");
    scenario.assert_fails("west -n isthmus-system get secret join", &[r#"secrets "join" not found"#]).await;
    let renamed = scenario.try_sh(&typed(&format!("{upgrade} --set cluster=north"))).await.expect_err("another name");
    assert!(renamed.contains("a member under another name"), "{renamed}");

    step("AKS has added to the selector of a webhook");
    let keep = format!("{upgrade} --reuse-values");
    let expression = r#"{"key": "control-plane", "operator": "NotIn", "values": ["true"]}"#;
    let path = "/webhooks/0/namespaceSelector/matchExpressions/-";
    let patch = format!(r#"--type json -p '[{{"op": "add", "path": "{path}", "value": {expression}}}]'"#);
    let webhooks = "mutatingwebhookconfiguration/isthmus-sidecar-injector";
    scenario.sh(&format!("west patch {webhooks} --field-manager admissionsenforcer {patch}")).await;
    scenario.sh(&typed(&keep)).await;

    step("a stored mistake keeps its CRD lenient");
    let schema = "west get crd authorizationpolicies.security.istio.io \
        -o 'jsonpath=[{.spec.versions[0].schema.openAPIV3Schema.properties.spec.type}]'";
    assert_eq!(scenario.sh(schema).await, "[object]");
    scenario.sh(&typed(&format!("{keep} --set strictCrds=false"))).await;
    scenario.sh("west delete validatingwebhookconfiguration isthmus-validator").await;
    scenario.until(&format!("west apply -f - <<'END'\n{}\nEND", crate::tenants::policy("path")), "created").await;
    let automatic = typed(&format!("{upgrade} --set cluster=west -f - <<END\n{values}END"));
    assert!(scenario.sh(&automatic).await.contains("Managed gateways stay on"));
    scenario.sh("west get role isthmus-gateway-manager").await;
    assert!(scenario.sh("west get ap a -o 'jsonpath={.spec}'").await.contains(r#""path":["/open"]"#));
    scenario.sh(&format!("west apply -f - <<'END'\n{}\nEND", crate::tenants::policy("paths"))).await;
    scenario.sh(&automatic).await;
    assert_eq!(scenario.sh(schema).await, "[object]");

    step("a node of the hub is replaced");
    scenario.sh("hubctl hub replace 2 -y").await;
    let outdated = "helm --kube-context kind-east upgrade hub $charts/isthmus-hub -n isthmus-hub -f hub.yaml";
    let refused = scenario.try_sh(&typed(outdated)).await.expect_err("it would bring the old id back");
    assert!(refused.contains("they are not those that run"), "{refused}");
    scenario.sh(&typed(shell_blocks(PAGE, "Change and upgrade")[0])).await;
    scenario.until("hubctl check >/dev/null && echo passed", "passed").await;
    assert!(scenario.sh(&curl("web", "reviews")).await.contains(FROM_WEST));

    step("remove it");
    scenario.sh(&typed(shell_blocks(PAGE, "Uninstall")[0])).await;
    for cluster in ["east", "west"] {
        assert_nothing_is_left(&scenario, cluster).await;
    }
    assert_exports_go_with_their_crd(&scenario).await;
}
