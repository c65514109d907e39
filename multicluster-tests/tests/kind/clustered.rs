//! Cassandra and Redis Cluster over three clusters that have the same pod network, with global pod addresses (ADR 50).
//!
//! Both run at once, with the scripts of the tests in network namespaces, while a client of each writes in `east`.

use std::collections::BTreeSet;

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, step};

const FILE: &str = "{name: test, mesh: demo, hub: {nodes: 1}, clusters: [
  {name: east, gateways: 2}, {name: west, gateways: 2}, {name: north, gateways: 2}]}";
const CLUSTERS: [&str; 3] = ["east", "west", "north"];
const IMAGE: &str = "localhost/isthmus-clustered:1";
/// Number of consecutive successful writes that is enough to reach every shard or coordinator.
const IN_A_ROW: usize = 30;

/// A clustered program, which runs as the StatefulSet `db` in a namespace that has the program's name.
struct Program {
    name: &'static str,
    replicas: usize,
    ports: &'static str,
}

const PROGRAMS: [Program; 2] = [
    Program { name: "redis", replicas: 2, ports: "[{name: tcp-redis, port: 6379}, {name: tcp-bus, port: 16379}]" },
    Program { name: "cassandra", replicas: 1, ports: "[{name: tcp-cql, port: 9042}, {name: tcp-peers, port: 7000}]" },
];

impl Program {
    fn members(&self) -> Vec<String> {
        let name = |cluster, ordinal| format!("db-{ordinal}.{cluster}.db.{}.svc.clusterset.local", self.name);
        CLUSTERS.into_iter().flat_map(|cluster| (0..self.replicas).map(move |it| name(cluster, it))).collect()
    }

    fn manifests(&self, cluster: &str) -> String {
        let replicas = self.replicas.to_string();
        let members = self.members().join(", ");
        let words = [
            ("<program>", self.name),
            ("<ports>", self.ports),
            ("<replicas>", &replicas),
            ("<members>", &members),
            ("<cluster>", cluster),
            ("<image>", IMAGE),
        ];
        words.iter().fold(include_str!("clustered.yaml").to_owned(), |text, (word, value)| text.replace(word, value))
    }

    fn client(&self, command: &str) -> String {
        format!("database-clients /scripts/client.py {} {command} {}", self.name, self.members().join(" "))
    }

    /// Runs a command of `client.py` in the pod `client`.
    async fn run(&self, scenario: &KindScenario, command: &str) -> String {
        scenario.sh(&format!("east -n {} exec client -c client -- {}", self.name, self.client(command))).await
    }

    async fn start_pod(&self, scenario: &KindScenario, pod: &str, command: &str) {
        let kubectl = format!("east -n {}", self.name);
        scenario.sh(&format!("{kubectl} run {pod} --image {IMAGE} -- {command}")).await;
        scenario.sh(&format!("{kubectl} wait pod/{pod} --for condition=Ready --timeout 3m")).await;
    }

    /// Returns a script that prints `ok <number>` or `failed <number> …` for each write so far.
    fn writes(&self) -> String {
        format!("east -n {} logs writer -c writer | grep -E '^(ok|failed) '", self.name)
    }

    /// Waits until new writes succeed steadily, and checks that no acknowledged write is lost. Returns all failed
    /// writes.
    async fn assert_recovers_without_loss(&self, scenario: &KindScenario) -> Vec<String> {
        let writes = self.writes();
        let earlier = scenario.until(&writes, "ok").await.lines().count();
        let newest = format!("{writes} | tail -n +{} | tail -n {IN_A_ROW} | grep -c ^ok", earlier + 1);
        scenario.until(&newest, &IN_A_ROW.to_string()).await;

        let writes = scenario.sh(&writes).await;
        let stored = self.run(scenario, "read").await;
        let stored = BTreeSet::from_iter(stored.split_whitespace());
        let acknowledged = writes.lines().filter_map(|line| line.strip_prefix("ok "));
        let lost = Vec::from_iter(acknowledged.filter(|number| !stored.contains(number)));
        assert!(lost.is_empty(), "{} has lost acknowledged writes: {lost:?}", self.name);

        let failed = Vec::from_iter(writes.lines().filter(|line| line.starts_with("failed")).map(str::to_owned));
        println!("{}: {} of {} writes have failed so far", self.name, failed.len(), writes.lines().count());
        failed
    }
}

#[tokio::test]
async fn cassandra_and_redis_cluster_keep_their_data_over_overlapping_pod_networks() {
    let scenario = &KindScenario::up(FILE, KindOptions { equal_cidrs: true, ..KindOptions::default() }).await;
    scenario.sh(&format!("multicluster-tests/scripts/clustered/image.sh {IMAGE}")).await;
    for cluster in CLUSTERS {
        scenario.cluster(cluster).load_images(&[IMAGE]).await.expect("the image is loaded");
    }

    for program in &PROGRAMS {
        step(&format!("{} forms", program.name));
        for cluster in CLUSTERS {
            scenario.kubectl_apply(cluster, &program.manifests(cluster)).await;
        }
        scenario.until(&format!("east -n {} get serviceaccounts", program.name), "default").await;
        program.start_pod(scenario, "client", "sleep infinity").await;
        program.run(scenario, "form").await;
        program.run(scenario, "check").await;
        program.start_pod(scenario, "writer", &program.client("write")).await;
        program.assert_recovers_without_loss(scenario).await;
    }

    let mut failed_before = Vec::new();
    for program in &PROGRAMS {
        step(&format!("a pod of {} is replaced", program.name));
        replace_pod_in_west(scenario, program).await;
        failed_before.push(program.assert_recovers_without_loss(scenario).await);
    }

    step("all gateways are replaced");
    for verb in ["restart", "status"] {
        for cluster in CLUSTERS {
            scenario
                .sh(&format!("kubectl --context kind-{cluster} -n isthmus-system rollout {verb} sts/gateway"))
                .await;
        }
    }
    for (program, before) in PROGRAMS.iter().zip(failed_before) {
        let failed = program.assert_recovers_without_loss(scenario).await;
        assert_eq!(failed[before.len()..], [] as [String; 0], "writes to {} failed in the rollout", program.name);
        program.run(scenario, "check").await;
    }

    step("west is lost");
    scenario.sh("docker kill isthmus-test-west-control-plane").await;
    for program in &PROGRAMS {
        program.assert_recovers_without_loss(scenario).await;
    }
}

/// Replaces the pod `db-0` of `west`, and checks that the new pod has another IP address but the same global address.
async fn replace_pod_in_west(scenario: &KindScenario, program: &Program) {
    let west = format!("west -n {}", program.name);
    let pod_ip = format!("{west} get pod db-0 -o 'jsonpath={{.status.podIP}}'");
    let name = format!("db-0.west.db.{}.svc.clusterset.local", program.name);
    let resolve = format!("east -n {} exec client -c client -- getent ahostsv4 {name}", program.name);
    let old_ip = scenario.sh(&pod_ip).await;
    let addresses = scenario.sh(&resolve).await;

    scenario.sh(&format!("{west} delete pod db-0")).await;
    program.run(scenario, "check").await;

    assert_ne!(scenario.sh(&pod_ip).await, old_ip);
    assert_eq!(scenario.sh(&resolve).await, addresses);
    scenario.sh(&format!("{west} wait serviceexport/db --for condition=GlobalAddresses")).await;
}
