//! Clusters without any sidecar. Runs the tutorial as written, and then tests the behaviour that depends on the real
//! kube-proxy, CoreDNS and kubelet (ADR 48, ADR 49).

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, check_page_text, step};

use crate::support::{DATABASE_IMAGE, EMPTY, FROM_WEST, UNRESOLVED, curl, load_database_image};

const PAGE: &str = include_str!("../../../docs/getting-started/without-sidecars.md");
pub(crate) const QUERY: &str = "psql -h orders.db.example.test -U postgres -Atc \"select 'connected'\"";
/// What `psql` prints when the gateway ends its connection.
pub(crate) const DENIED: [&str; 2] = ["server closed the connection", "Connection reset by peer"];

const GLOBAL_SERVICE: &str = r#"
apiVersion: v1
kind: Service
metadata: {name: reviews, labels: {isthmus.dev/global: "true"}}
spec: {selector: {app: reviews}, ports: [{name: http, port: 9080}]}
---
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: reviews}
spec: {services: [reviews], unmeshedClientsFrom: [default/web]}
"#;

/// A guard for the tutorial's database, which is not part of the fleet. Dropping the guard removes the database.
pub(crate) struct Database;

impl Database {
    /// Removes the database's container and Docker network, including any that a crashed run left.
    fn remove() {
        let script = "docker rm --force orders-db
            for node in $(docker network inspect orders-db --format '{{range .Containers}}{{.Name}} {{end}}'); do
              docker network disconnect --force orders-db $node
            done
            docker network rm orders-db";
        // Ignore the result, because the script fails if there is nothing to remove.
        let _removed = std::process::Command::new("sh").args(["-c", script]).output();
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        Self::remove();
    }
}

/// Two clusters at the end of the tutorial.
pub(crate) struct Tutorial {
    pub(crate) database: Database,
    pub(crate) scenario: KindScenario,
    /// The data of CoreDNS's ConfigMap in `east` before the installation.
    corefile: String,
}

impl Tutorial {
    pub(crate) async fn follow() -> Self {
        let scenario = KindScenario::up(EMPTY, KindOptions { no_install: true, ..KindOptions::default() }).await;
        load_database_image(&scenario, &["east"]).await;
        let corefile = scenario.sh("east -n kube-system get configmap coredns -o 'jsonpath={.data}'").await;
        Database::remove();
        let database = Database;

        follow_the_tutorial(&scenario).await;
        Self { database, scenario, corefile }
    }
}

#[tokio::test]
async fn pods_without_sidecars_call_another_cluster() {
    let Tutorial { scenario, database: _database, corefile } = Tutorial::follow().await;
    jobs_connect_as_soon_as_they_start(&scenario).await;
    a_reused_address_grants_nothing(&scenario).await;
    masqueraded_clients_are_denied(&scenario).await;
    a_global_service_fails_over_without_dns(&scenario, &corefile).await;
}

fn query_from(pod: &str) -> String {
    format!("east exec {pod} -- {QUERY}")
}

async fn follow_the_tutorial(scenario: &KindScenario) {
    step("the tutorial");
    let mut launcher = scenario.shell(r#"exec timeout --kill-after=10s 600s "$@""#).into_std();
    launcher.arg("tutorial");
    let page = PAGE.replace("postgres:17", DATABASE_IMAGE);
    let failure = check_page_text("getting-started/without-sidecars.md", &page, launcher).err();
    assert!(failure.is_none(), "{}", failure.unwrap_or_default());

    let report = scenario.sh("hubctl check").await;
    let reaches_host = |row: &str| row.starts_with("ok") && row.contains("gateway-0 -> host of default/orders-db");
    assert!(report.lines().any(reaches_host), "{report}");
    println!("{}", scenario.sh("hubctl explain --from east/reports --to orders-db.default:5432").await);

    let restarts = "{..initContainerStatuses[*].name}{..containerStatuses[*].restartCount}";
    let pods = scenario.sh(&format!("east get pods -o 'jsonpath={restarts}'")).await;
    assert_eq!(pods.trim(), "0 0", "two pods, without a sidecar or a restart");
}

async fn jobs_connect_as_soon_as_they_start(scenario: &KindScenario) {
    step("50 pods of a Job");
    let command = serde_json::json!(["sh", "-c", format!("exec {QUERY}")]);
    let job = format!(
        "
apiVersion: batch/v1
kind: Job
metadata: {{name: burst}}
spec:
  completions: 50
  parallelism: 50
  backoffLimit: 0
  template:
    spec:
      serviceAccountName: orders
      restartPolicy: Never
      containers: [{{name: psql, image: '{DATABASE_IMAGE}', command: {command}}}]
"
    );
    scenario.kubectl_apply("east", &job).await;

    let outcome = scenario.until("east get job burst -o 'jsonpath={.status.conditions[*].status}'", "True").await;
    let succeeded = scenario.sh("east get job burst -o 'jsonpath={.status.succeeded}'").await;
    assert_eq!(succeeded.trim(), "50", "{outcome}: {}", scenario.sh("east get job burst -o yaml").await);
    scenario.sh("east delete job burst --cascade=foreground").await;
}

/// Checks that a pod gains no access from reusing the IP address of an allowed pod. The CNI's address plugin assigns
/// the address after the last one that it has recorded, so the test rewinds that record.
async fn a_reused_address_grants_nothing(scenario: &KindScenario) {
    let east = scenario.cluster("east");
    let find = "find /var/lib/cni /run/cni-ipam-state -name last_reserved_ip.0 2>/dev/null || true";
    let record = east.on_node(find).await.expect("the node answers");
    let record = record.trim();
    let previous = east.on_node(&format!("cat {record}")).await.expect("the plugin has a record");

    let mut addresses = Vec::new();
    for (round, account) in ["orders", "reports"].into_iter().cycle().take(6).enumerate() {
        step(&format!("a pod of {account} with the same address"));
        east.on_node(&format!("printf {} >{record}", previous.trim())).await.expect("the record is rewound");
        let spec = format!(r#"{{"spec": {{"serviceAccountName": "{account}"}}}}"#);
        let pod = format!("reuse-{round}");
        let command = serde_json::json!(format!("{QUERY}; echo ended"));
        scenario
            .sh(&format!(
                "east run {pod} --image {DATABASE_IMAGE} --restart Never --overrides '{spec}' -- sh -c {command}"
            ))
            .await;

        let printed = scenario.until(&format!("east logs {pod}"), "ended").await;
        let is_denied = DENIED.iter().any(|text| printed.contains(text));
        assert!(if account == "orders" { printed.starts_with("connected") } else { is_denied }, "{pod}: {printed}");

        scenario.until(&format!("east get pod {pod} -o 'jsonpath={{.status.phase}}'"), "Succeeded").await;
        addresses.push(scenario.sh(&format!("east get pod {pod} -o 'jsonpath={{.status.podIP}}'")).await);
    }

    addresses.dedup();
    assert_eq!(addresses.len(), 1, "the pods did not share an address: {addresses:?}");
}

async fn set_masquerade_all(scenario: &KindScenario, value: bool) {
    let edit = format!("sed 's/masqueradeAll: .*/masqueradeAll: {value}/'");
    scenario.sh(&format!("east -n kube-system get configmap kube-proxy -o yaml | {edit} | east replace -f -")).await;
    scenario
        .sh("east -n kube-system rollout restart ds/kube-proxy; east -n kube-system rollout status ds/kube-proxy")
        .await;
}

async fn masqueraded_clients_are_denied(scenario: &KindScenario) {
    step("kube-proxy with masqueradeAll");
    set_masquerade_all(scenario, true).await;
    // kube-proxy writes its rules a moment after it is ready.
    let printed = scenario.until(&format!("! {} 2>&1", query_from("orders")), "psql: error").await;
    assert!(DENIED.iter().any(|text| printed.contains(text)), "{printed}");

    let report = scenario.sh("hubctl check").await;
    let row = report.lines().find(|row| row.contains("east: unmeshed clients of default/orders-db"));
    assert!(row.is_some_and(|row| row.contains("masqueradeAll")), "{report}");

    set_masquerade_all(scenario, false).await;
    scenario.until(&query_from("orders"), "connected").await;
}

/// Checks that a global Service fails over without any change to the cluster's DNS. `corefile` is the data of CoreDNS's
/// ConfigMap before the installation, which is how `--no-dns` leaves it.
async fn a_global_service_fails_over_without_dns(scenario: &KindScenario, corefile: &str) {
    step("a global Service, with no change to the cluster's DNS");
    let mut restore = scenario.shell(r#"east -n kube-system patch configmap coredns --patch "{\"data\": $DATA}""#);
    fleet::kind::run(restore.env("DATA", corefile), "").await.expect("the Corefile is restored");
    scenario.sh("east -n kube-system rollout restart deploy/coredns").await;
    scenario.sh("west apply -f deploy/samples/reviews.yaml; east apply -f deploy/samples/web.yaml").await;
    scenario.sh("west annotate serviceexport reviews isthmus.dev/unmeshed=allow").await;
    scenario.kubectl_apply("east", GLOBAL_SERVICE).await;
    crate::support::until_rolled_out(scenario, "east", "kube-system").await;

    let call = "east exec deploy/web -- curl -sS --fail-with-body -m 10 http://reviews.default:9080/";
    scenario.until(call, FROM_WEST).await;
    scenario.assert_fails(&curl("web", "reviews"), &[UNRESOLVED]).await;

    step("the slice has what ingress controllers and load balancers read");
    let fields = "{range .endpoints[*]}{.targetRef.name} on {.nodeName}, {end}";
    let slice = format!("east get endpointslice reviews.isthmus-failover-ipv4-0 -o 'jsonpath={fields}'");
    let node = scenario.sh("east -n isthmus-system get pod gateway-0 -o 'jsonpath={.spec.nodeName}'").await;
    scenario.until(&slice, &format!("gateway-0 on {},", node.trim())).await;

    step("a local pod takes over, and fails");
    let local =
        "sed '/^---$/,$!d; s/value: west/value: east/; /^kind: Service$/,$d' deploy/samples/reviews.yaml | sed '$d'";
    scenario.sh(&format!("east create serviceaccount reviews; {local} | east apply -f -")).await;
    scenario.until(call, r#""cluster":"east""#).await;
    let slices =
        "east get endpointslices -l kubernetes.io/service-name=reviews -o 'jsonpath=[{..endpoints[*].targetRef.name}]'";
    scenario.until(&format!("{slices} | grep -v gateway"), "[reviews-").await;

    scenario.sh("east scale deploy/reviews --replicas 0").await;
    scenario.until(call, FROM_WEST).await;
}

#[test]
fn the_tutorial_takes_at_most_ten_commands() {
    let blocks = crate::support::shell_blocks(PAGE, "Connect the clusters").concat();
    let commands = blocks.lines().filter(|line| line.starts_with("hubctl ") || line.starts_with("kubectl ")).count();
    assert!((1..=10).contains(&commands), "{commands} commands");
}
