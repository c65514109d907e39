//! What the tests on kind have in common.

use fleet::kind::{KindOptions, deploy};
use fleet::load::{LoadProcess, summarize};
use multicluster_tests::KindScenario;

/// Requests per second of a load: two clusters leave little of a small machine.
pub(crate) const RATE: u32 = 25;
/// A part of every answer from west.
pub(crate) const FROM_WEST: &str = r#""cluster":"west""#;

/// What `curl --verbose` prints when a STRICT sidecar resets a plain-text connection. The exit code is 7, 55 or 56,
/// depending on when the reset arrives, and with 7 only the verbose output tells a reset from a closed port.
pub(crate) const RESET: &str = "Connection reset by peer";
/// What curl prints when kube-proxy rejects a connection to a Service without endpoints.
pub(crate) const REFUSED: &str = "curl: (7)";
/// What curl prints for a name that does not resolve.
pub(crate) const UNRESOLVED: &str = "curl: (6)";
/// The start of the 503 response of a sidecar that knows no target for a request.
pub(crate) const NO_DESTINATION: &str = "no destination is available";

/// The fleet of `fleet.yaml`.
pub(crate) async fn two_clusters() -> KindScenario {
    KindScenario::up(include_str!("fleet.yaml"), KindOptions::default()).await
}

/// Restarts saturate a small machine, and processes then get CPU by their weights. With the default weights, the dev builds
/// of the proxies get less than a load needs, and requests queue until they time out.
pub(crate) async fn reserve_cpu_for_traffic(scenario: &KindScenario) {
    // On a kind node, containerd alone weighs as much as the kubelet and all pods together.
    let prefer_pods = "for unit in system.slice init.scope kubelet.service; do
        systemctl set-property --runtime $unit CPUWeight=20 || exit; done";
    let requests = "spec: {template: {
        metadata: {annotations: {sidecar.istio.io/proxyCPU: 200m}},
        spec: {containers: [{name: app, resources: {requests: {cpu: 60m}}}]}}}";
    for (cluster, workload) in [("east", "web"), ("west", "reviews")] {
        scenario.cluster(cluster).on_node(prefer_pods).await.expect("the weights are set");
        scenario.sh(&format!("{cluster} patch deployment/{workload} --patch '{requests}'")).await;
        until_rolled_out(scenario, cluster, "default").await;
    }
}

/// The container image that is built from this machine's PostgreSQL and etcd.
pub(crate) const DATABASE_IMAGE: &str = "localhost/isthmus-databases:1";

/// Builds [`DATABASE_IMAGE`], and loads it into these clusters.
pub(crate) async fn load_database_image(scenario: &KindScenario, clusters: &[&str]) {
    scenario.sh(&format!("multicluster-tests/scripts/database-image.sh {DATABASE_IMAGE}")).await;
    for cluster in clusters {
        scenario.cluster(cluster).load_images(&[DATABASE_IMAGE]).await.expect("the image is loaded");
    }
}

/// Two clusters without Isthmus.
pub(crate) const EMPTY: &str = "{name: test, clusters: [{name: east}, {name: west}]}";
/// The least that has a call between clusters.
pub(crate) const SMALL: &str = "{name: test, mesh: demo, hub: {nodes: 1}, clusters: [
  {name: east, gateways: 2, workloads: [{name: web}]},
  {name: west, gateways: 2, workloads: [{name: reviews, export: true, ports: [{name: http, port: 9080, protocol: http}]}]}]}";

const PRODUCTION: &str = include_str!("../../../docs/install/production.md");

/// Writes the values of docs/install/production.md to `$XDG_CONFIG_HOME/production.yaml`.
pub(crate) fn write_production_values(scenario: &KindScenario) {
    let block = PRODUCTION.split("```yaml\n").find(|it| it.starts_with("# production.yaml"));
    let values = block.and_then(|it| it.split("```").next()).expect("the page has values");
    std::fs::write(scenario.path().join("production.yaml"), values).expect("written");
}

/// Installs a hub in east, and joins east and west with the values and commands of docs/install/production.md.
pub(crate) async fn install_for_production(scenario: &KindScenario) {
    write_production_values(scenario);
    scenario.sh("hubctl install hub --context kind-east --mesh-id demo --voters 1").await;
    scenario.sh("cd $XDG_CONFIG_HOME; cp isthmus/kind-east/{operator,installation}.json .").await;
    let commands = shell_blocks(PRODUCTION, "Apply the settings")[0].replace("--context ", "--context kind-");
    let printed = in_home(scenario, &commands).await;
    assert!(printed.contains("warning: west has not accepted east"), "a first join warns, and succeeds");

    for name in ["east", "west"] {
        let plan = scenario.fleet.cluster(name).expect("it is planned");
        deploy(&scenario.fleet, plan).await.expect("the workloads start");
    }
}

/// Runs commands of the manual in the directory of the operator's files. Prints and returns their standard output and
/// standard error together.
pub(crate) async fn in_home(scenario: &KindScenario, commands: &str) -> String {
    let printed = scenario.sh(&format!("exec 2>&1; cd $XDG_CONFIG_HOME\n{commands}")).await;
    println!("{printed}");
    printed
}

/// Puts the samples on two members, and waits until `web` of east reaches `reviews` of west.
pub(crate) async fn deploy_samples(scenario: &KindScenario) {
    scenario.sh("east label namespace default istio-injection=enabled; east apply -f deploy/samples/web.yaml").await;
    scenario
        .sh("west label namespace default istio-injection=enabled; west apply -f deploy/samples/reviews.yaml")
        .await;
    scenario.until(&curl("web", "reviews"), "/ns/default/sa/web").await;
}

/// Waits until the Deployments of a namespace have only pods of their newest form.
pub(crate) async fn until_rolled_out(scenario: &KindScenario, cluster: &str, namespace: &str) {
    scenario.sh(&format!("{cluster} -n {namespace} rollout status deployment --timeout=300s")).await;
    let ending = format!("{cluster} -n {namespace} get pods -o 'jsonpath=[{{..metadata.deletionTimestamp}}]'");
    scenario.until(&ending, "[]").await;
}

/// Fails if a cluster has anything of Isthmus but CRDs.
pub(crate) async fn assert_nothing_is_left(scenario: &KindScenario, cluster: &str) {
    let kinds = "all,namespaces,configmaps,secrets,clusterroles,clusterrolebindings,mutatingwebhookconfigurations,\
        validatingwebhookconfigurations,validatingadmissionpolicies,validatingadmissionpolicybindings,serviceimports";
    let all = scenario.sh(&format!("{cluster} get {kinds} -A -o name")).await;
    let ours = |name: &&str| ["isthmus", "derived-", "serviceimport"].iter().any(|word| name.contains(word));
    let left: Vec<_> = all.lines().filter(|name| !name.ends_with("-control-plane")).filter(ours).collect();
    assert!(left.is_empty(), "left in {cluster}: {left:?}");
    let corefile = scenario.sh(&format!("{cluster} -n kube-system get configmap coredns -o yaml")).await;
    assert!(!corefile.contains("clusterset"), "CoreDNS of {cluster} is as it was");
}

/// Deletes the CRDs of west, and fails if a ServiceExport returns when its CRD is installed again.
pub(crate) async fn assert_exports_go_with_their_crd(scenario: &KindScenario) {
    const KIND: &str = "serviceexports.multicluster.x-k8s.io";
    scenario.sh(&format!("west apply -f - <<END\n{}END", export("old"))).await;
    scenario.sh(&format!("west get crd {KIND} -o json >$XDG_CONFIG_HOME/crd.json")).await;
    scenario.sh("hubctl uninstall -y --context kind-west --crds").await;
    let left = scenario.sh("west get crds -o name").await;
    assert!(!["istio.io", "isthmus", KIND].iter().any(|name| left.contains(name)), "{left}");
    scenario.sh("west create -f $XDG_CONFIG_HOME/crd.json").await;
    let exports = scenario.until(&format!("west get {KIND} -A -o name && echo listed"), "listed").await;
    assert!(!exports.contains("/old"), "{exports}");
}

/// The shell blocks of a section of docs/install/kubernetes.md.
pub(crate) fn manual(heading: &str) -> Vec<&'static str> {
    shell_blocks(include_str!("../../../docs/install/kubernetes.md"), heading)
}

/// The shell blocks of a section of docs/getting-started/kind.md.
pub(crate) fn tutorial(heading: &str) -> Vec<&'static str> {
    shell_blocks(include_str!("../../../docs/getting-started/kind.md"), heading)
}

/// The shell blocks of a section of any page.
pub(crate) fn shell_blocks(page: &'static str, heading: &str) -> Vec<&'static str> {
    let mut sections = page.split("\n## ");
    let section = sections.find(|section| section.starts_with(heading)).expect("the heading is there");
    section.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect()
}

/// A script that calls a service by its clusterset name from a Deployment of east. It fails unless the status is a success.
pub(crate) fn curl(from: &str, service: &str) -> String {
    format!(
        "east exec deploy/{from} -- curl -sS --fail-with-body -m 10 http://{service}.default.svc.clusterset.local:9080/"
    )
}

/// A ServiceExport.
pub(crate) fn export(name: &str) -> String {
    format!("apiVersion: multicluster.x-k8s.io/v1beta1\nkind: ServiceExport\nmetadata: {{name: {name}}}\n")
}

/// One more Service in front of the pods of `reviews`, with its export.
pub(crate) fn exported_service(name: &str) -> String {
    let spec = "{selector: {app: reviews}, ports: [{name: http, port: 9080}]}";
    format!("apiVersion: v1\nkind: Service\nmetadata: {{name: {name}}}\nspec: {spec}\n---\n{}", export(name))
}

/// Stops a load of which no request may have failed.
pub(crate) async fn assert_none_failed(what: &str, load: LoadProcess) {
    let records = load.stop().await.expect("the load reports");
    let summary = summarize(&records);
    println!("{what}: {} requests, {} failed, longest {} ms", summary.requests, summary.failed, summary.longest_ms);
    let failed: Vec<_> = records.iter().filter(|record| record.is_failed()).take(20).collect();
    assert!(summary.requests > 0 && failed.is_empty(), "{what}: {failed:?}");
}
