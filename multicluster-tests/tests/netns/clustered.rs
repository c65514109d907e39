//! Unmodified clustered programs with members in three clusters, under STRICT mTLS, while a client in `east` writes.
//!
//! `cargo netns clustered:: --nocapture`, as root. `docs/concepts/clustered-software.md` lists the settings of the start
//! scripts in `scripts/clustered`.

mod database;
mod writer;

use multicluster_tests::{Scenario, require_tool, step, with_netns_fleet};

use database::Database;
use writer::Writer;

const CLUSTERS: [&str; 3] = ["east", "west", "north"];

/// A clustered program, which runs as the StatefulSet `db` in every cluster.
struct Program {
    /// The name of the program's start script, which is also its name in `client.py`.
    name: &'static str,
    /// The program's name in `install-tools.sh`.
    tool: &'static str,
    members_per_cluster: usize,
    ports: &'static [(&'static str, u16)],
    /// Whether its members tell each other IP addresses instead of host names.
    needs_global_addresses: bool,
}

impl Program {
    fn fleet_file(&self) -> String {
        let ports = self.ports.iter().map(|(name, port)| format!("{{name: {name}, port: {port}, protocol: tcp}}"));
        let db = format!(
            "{{name: db, kind: StatefulSet, replicas: {}, export: true, podAddresses: {}, ports: [{}]}}",
            self.members_per_cluster,
            if self.needs_global_addresses { "global" } else { "local" },
            Vec::from_iter(ports).join(", "),
        );
        // Use the drain time that gateways have on Kubernetes.
        let gateways = "gateways: 2, config: {gateway: {drain_seconds: 20}}";

        format!(
            "
name: clustered
hub: {{nodes: 1}}
clusters:
  - {{name: east, {gateways}, workloads: [{db}, {{name: web}}]}}
  - {{name: west, {gateways}, workloads: [{db}, {{name: spare, serviceAccount: db}}]}}
  - {{name: north, {gateways}, workloads: [{db}]}}
"
        )
    }
}

#[test]
fn redis_cluster_keeps_its_data_through_a_replaced_pod_a_gateway_rollout_and_a_lost_cluster() {
    assert_keeps_its_data(&Program {
        name: "redis",
        tool: "redis-server",
        members_per_cluster: 2,
        ports: &[("tcp-redis", 6379), ("tcp-bus", 16379)],
        needs_global_addresses: true,
    });
}

#[test]
fn cassandra_keeps_its_data_through_a_replaced_pod_a_gateway_rollout_and_a_lost_cluster() {
    assert_keeps_its_data(&Program {
        name: "cassandra",
        tool: "cassandra",
        members_per_cluster: 1,
        ports: &[("tcp-cql", 9042), ("tcp-internode", 7000)],
        needs_global_addresses: true,
    });
}

#[test]
fn kafka_keeps_its_data_through_a_gateway_rollout_and_a_lost_cluster() {
    assert_keeps_its_data(&Program {
        name: "kafka",
        tool: "kafka",
        members_per_cluster: 1,
        ports: &[("tcp-broker", 9092), ("tcp-controller", 9093)],
        needs_global_addresses: false,
    });
}

#[test]
fn mongodb_keeps_its_data_through_a_gateway_rollout_and_a_lost_cluster() {
    assert_keeps_its_data(&Program {
        name: "mongodb",
        tool: "mongod",
        members_per_cluster: 1,
        ports: &[("tcp-mongodb", 27017)],
        needs_global_addresses: false,
    });
}

fn assert_keeps_its_data(program: &Program) {
    require_tool(program.tool);
    require_tool(database::CLIENTS);

    with_netns_fleet(&program.fleet_file(), async |scenario| {
        step("the members start and find each other");
        let mut database = Database::form(scenario, program).await;
        let mut writer = Writer::start(&database);
        writer.assert_recovers_without_loss(&database).await;

        if program.needs_global_addresses {
            step("a pod of west is replaced");
            database.replace_pod_in_west().await;
            writer.assert_recovers_without_loss(&database).await;
        }

        step("all gateways restart");
        roll_all_gateways(scenario).await;
        let failures = writer.assert_recovers_without_loss(&database).await;
        assert!(failures.is_empty(), "writes failed in the rollout: {failures:#?}");
        database.until_healthy().await;

        step("west is lost");
        scenario.partition("west/fabric", &["iifname \"wan*\"", "oifname \"wan*\""]).await;
        writer.assert_recovers_without_loss(&database).await;
    });
}

async fn roll_all_gateways(scenario: &Scenario) {
    for gateway in scenario.fleet.gateway_names() {
        scenario.drain_gateways(&[&gateway]).await;
        scenario.fleet.start_again(&[&gateway]).await.unwrap();
    }
}
