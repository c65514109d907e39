//! The upstream conformance suite of the MCS API, the About API, and ClusterProfiles.

use fleet::kind::{base_image, run};
use multicluster_tests::{KindScenario, require_tool, step};
use tokio::process::Command;

const SUITE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/conformance");
const REPORT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/conformance/mcs.yaml");
const IMAGES: [&str; 2] = ["alpine/socat:1.7.4.4", "nicolaka/netshoot:v0.15"];
const FLEET: &str =
    "{name: test, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, gateways: 1}, {name: west, gateways: 1}]}";

#[tokio::test]
async fn the_mcs_suite_passes_whole() {
    for tool in ["go", "socat", "nc.openbsd", "nslookup"] {
        require_tool(tool);
    }
    let scenario = KindScenario::up(FLEET, Default::default()).await;
    let program = scenario.path().join("mcs.test");
    let mut build = Command::new("go");
    build.args(["test", "-C", SUITE, "-c", "-trimpath", "-o"]).arg(&program).env("CGO_ENABLED", "0");
    run(&mut build, "").await.expect("the suite compiles");
    prepare(&scenario).await;

    step("the About API");
    for (name, value) in [("cluster.clusterset.k8s.io", "west"), ("clusterset.k8s.io", "demo")] {
        scenario.until(&format!("west get clusterproperty {name} -o 'jsonpath={{.spec.value}}'"), value).await;
    }

    step("the suite");
    let mut suite = Command::new(program);
    suite.args(["--contexts=kind-west,kind-east", "--organization=Isthmus", "--project=Isthmus", "--ginkgo.no-color"]);
    suite.args(["--version", env!("CARGO_PKG_VERSION")]).current_dir(scenario.path());
    let status = suite.env("KUBECONFIG", scenario.fleet.layout.kubeconfig()).status().await.expect("it runs");
    assert!(status.success(), "{status}");
    let report = std::fs::read_to_string(scenario.path().join("report.yaml")).expect("its report");
    assert!(report.contains("passed: true") && !report.contains("skipped: true"), "{report}");
    if std::env::var_os("ISTHMUS_WRITE_DOCS").is_some() {
        std::fs::write(REPORT, report).expect("the report is stored");
    }
}

#[tokio::test]
async fn the_hub_lists_its_members_in_the_upstream_kind_cluster_profile() {
    let scenario = KindScenario::up(FLEET, Default::default()).await;
    let module = "sigs.k8s.io/cluster-inventory-api@v0.2.0";
    let directory = format!("cd /; go mod download {module}; cd $(go list -m -f '{{{{.Dir}}}}' {module})");
    scenario
        .sh(&format!("{directory}; east create -f config/crd/bases/multicluster.x-k8s.io_clusterprofiles.yaml"))
        .await;
    let profiles = "east -n isthmus-hub get clusterprofiles -o \
        'jsonpath=[{range .items[*]}{.metadata.name} {.status.properties[2].value} {.status.conditions[1].status};{end}]'";
    scenario.until(profiles, "[east east.demo True;west west.demo True;]").await;
    step("a cluster falls silent, and leaves");
    scenario.sh("west -n isthmus-system scale deployment/agent --replicas 0").await;
    scenario.until(profiles, "[east east.demo True;west west.demo Unknown;]").await;
    scenario.sh("hubctl cluster leave west --force").await;
    scenario.until(profiles, "[east east.demo True;]").await;
}

/// The suite's pods have no sidecars, and it expects one network of pods.
async fn prepare(scenario: &KindScenario) {
    step("images, one network, MeshConfig");
    let base = base_image(&scenario.options).unwrap_or_else(|| "debian:stable-slim".to_owned());
    scenario.sh(&format!("{SUITE}/images.sh {base}")).await;
    let page = include_str!("../../../docs/conformance/README.md");
    let operator = page.split("```yaml\n").nth(1).and_then(|rest| rest.split("```").next()).expect("the settings");
    for (name, other) in [("east", "west"), ("west", "east")] {
        let cluster = scenario.cluster(name);
        cluster.load_images(&IMAGES).await.expect("the images are loaded");
        let pods = scenario.sh(&format!("{other} get nodes -o 'jsonpath={{.items[0].spec.podCIDR}}'")).await;
        let (via, _) = scenario.cluster(other).node_address_and_pid().expect("it runs");
        let open = format!(
            "ip route replace {pods} via {via}; nft insert rule ip isthmus-fleet from-cluster ip daddr 10.0.0.0/8 accept"
        );
        cluster.on_node(&open).await.expect("pods reach each other");
        scenario.sh(&format!("hubctl install --context kind-{name} -f - <<END\n{operator}END")).await;
    }
}
