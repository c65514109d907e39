//! The local pods stay ready but cannot cope, beside an idle cluster. All contenders meet each incident at the same time, with
//! pods of their own.

use std::net::SocketAddr;

use fleet::call::Call;
use futures_util::future::join_all;
use multicluster_tests::application::{listen, replace_application};
use multicluster_tests::incidents::{Condition, Percent, Pods, offer, on_load};
use multicluster_tests::{ExternalServer, Scenario, envoy, step};
use serde_json::{Value, json};

use super::arguments::Arguments;
use super::report::{Report, Table};
use super::setup::start_loopback;

/// The shortest incident. Its first seconds would otherwise decide the result.
pub(crate) const SECONDS_MIN: u64 = 30;
/// The calm before each incident.
const RECOVERY_SECONDS: u64 = 15;
/// Half of what the three pods of a cluster can serve, in requests a second.
const CALM_RATE: u32 = 30;
const CLIENTS: u8 = 10;

const FLEET: &str = "
name: incidents
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web, replicas: 10}
      - &plain {name: plain, replicas: 3, export: true, ports: [{name: http, port: 9080, protocol: http}]}
      - &spilling {name: spilling, replicas: 3, export: true, ports: [{name: http, port: 9080, protocol: http}]}
  - {name: west, workloads: [{name: web}, *plain, *spilling]}
";

/// The name, the rate, and the conditions of both clusters. A cluster that is not well also has callers of its own.
const INCIDENTS: [(&str, u32, [Condition; 2]); 5] = [
    ("at 150 % load", 3 * CALM_RATE, [Condition::Well; 2]),
    ("four times slower", CALM_RATE, [Condition::Slow, Condition::Well]),
    ("overloaded in both clusters", CALM_RATE, [Condition::Slow; 2]),
    ("answering 30 % with errors", CALM_RATE, [Condition::Failing, Condition::Well]),
    ("calm", CALM_RATE, [Condition::Well; 2]),
];

struct Contender {
    name: &'static str,
    pods: [Pods; 2],
    clients: Vec<Call>,
    clients_in_west: Vec<Call>,
    _proxies: Vec<ExternalServer>,
}

/// It must run in a network namespace of its own.
pub(crate) async fn measure(arguments: &Arguments) -> Report {
    start_loopback(&[]);
    let scenario = Scenario::up(FLEET).await;
    for cluster in ["east", "west"] {
        scenario.apply(cluster, &on_load("spilling", "")).await;
    }
    let contenders = [
        isthmus(&scenario, "Isthmus by default", "plain").await,
        isthmus(&scenario, "Isthmus with `onLoad`", "spilling").await,
        load_aware_envoy(&scenario).await,
    ];
    let mut failed = Table::new("% failed, if the local pods are");
    let mut remote = Table::detail("% that leave the cluster, if the local pods are");
    for round in 1..=arguments.rounds {
        for (clients, suffix) in [(1, "1 client"), (usize::from(CLIENTS), "10 clients")] {
            for (name, rate, conditions) in INCIDENTS {
                let case = format!("{name}, {suffix}");
                if !arguments.wants(&case) {
                    continue;
                }
                step(&format!("{case}, round {round} of {}", arguments.rounds));
                let results =
                    join_all(contenders.iter().map(|it| it.meet(clients, rate, conditions, arguments.seconds)));
                for (contender, percent) in contenders.iter().zip(results.await) {
                    failed.add(&case, contender.name, percent.failed);
                    remote.add(&case, contender.name, percent.remote);
                }
            }
        }
    }
    Report { tables: vec![failed, remote], svg: None }
}

impl Contender {
    async fn meet(&self, clients: usize, rate: u32, conditions: [Condition; 2], seconds: u64) -> Percent {
        let clients = &self.clients[..clients];
        let rate_in_west = if conditions[1] == Condition::Well { 0 } else { CALM_RATE };
        let load = async |rate, seconds| {
            tokio::join!(offer(clients, rate, seconds), offer(&self.clients_in_west, rate_in_west, seconds)).0
        };
        self.pods.iter().for_each(|pods| pods.set(Condition::Well));
        load(CALM_RATE, RECOVERY_SECONDS).await;
        self.pods.iter().zip(conditions).for_each(|(pods, condition)| pods.set(condition));
        Percent::of(&load(rate, seconds).await)
    }
}

async fn isthmus(scenario: &Scenario, name: &'static str, service: &str) -> Contender {
    let pods = Pods::in_two_clusters();
    for (cluster, pods) in ["east", "west"].into_iter().zip(&pods) {
        for number in 1..=3 {
            let [listener] = replace_application(scenario, &format!("{cluster}/{service}-{number}")).await;
            pods.serve(listener);
        }
    }
    let call = |from: &str| scenario.call_from(from, &format!("http://{service}.default.svc.clusterset.local:9080/"));
    let clients = (1..=CLIENTS).map(|number| call(&format!("east/web-{number}"))).collect();
    Contender { name, pods, clients, clients_in_west: vec![call("west/web")], _proxies: Vec::new() }
}

async fn load_aware_envoy(scenario: &Scenario) -> Contender {
    let pods = Pods::in_two_clusters();
    let addresses = [9000, 9100].map(|port| [1, 2, 3].map(|number| scenario.unused_address(1, port + number)));
    for (pods, addresses) in pods.iter().zip(addresses) {
        addresses.into_iter().for_each(|address| pods.serve(listen(address)));
    }
    let mut clients = Vec::new();
    let mut proxies = Vec::new();
    for number in 0..=CLIENTS {
        let own = scenario.unused_address(1, 8000 + u16::from(number));
        let name = format!("envoy-{number}");
        let config = envoy_config(own, if number == CLIENTS { "west" } else { "east" }, addresses);
        let path = scenario.write_test_file(&format!("{name}.json"), &config.to_string());
        let command = [&envoy(), "-c", &path, "--concurrency", "1", "--disable-hot-restart", "-l", "error"];
        proxies.push(ExternalServer::start(scenario, &name, &command, own).await);
        clients.push(Call::get(own, "http://shop/").expect("a URL"));
    }
    let clients_in_west = clients.split_off(CLIENTS.into());
    Contender { name: "Envoy, load-aware", pods, clients, clients_in_west, _proxies: proxies }
}

fn envoy_config(own: SocketAddr, zone: &str, [east, west]: [[SocketAddr; 3]; 2]) -> Value {
    let address = |at: SocketAddr| json!({"socket_address": {"address": at.ip(), "port_value": at.port()}});
    let extension = |name: &str, mut fields: Value| {
        fields["@type"] = format!("type.googleapis.com/envoy.extensions.{name}").into();
        json!({"name": name, "typed_config": fields})
    };
    let policy = |name: &str, fields| json!({"policies": [{"typed_extension_config": extension(&format!("load_balancing_policies.{name}"), fields)}]});
    let locality = |(zone, pods): (&str, [SocketAddr; 3])| json!({"locality": {"zone": zone}, "lb_endpoints": pods.map(|at| json!({"endpoint": {"address": address(at)}}))});
    let localities = [("east", east), ("west", west)].map(locality);
    let route = json!({"match": {"prefix": "/"}, "route": {"cluster": "shop"}});
    let http = json!({
        "stat_prefix": "web",
        "route_config": {"virtual_hosts": [{"name": "all", "domains": ["*"], "routes": [route]}]},
        "http_filters": [extension("filters.http.router.v3.Router", json!({}))],
    });
    let filter = extension("filters.network.http_connection_manager.v3.HttpConnectionManager", http);
    let among_pods = json!({"endpoint_picking_policy": policy("least_request.v3.LeastRequest", json!({}))});
    json!({
        "node": {"id": "web", "cluster": "web", "locality": {"zone": zone}},
        "static_resources": {
            "listeners": [{"address": address(own), "filter_chains": [{"filters": [filter]}]}],
            "clusters": [{
                "name": "shop",
                "load_assignment": {"cluster_name": "shop", "endpoints": localities},
                "load_balancing_policy": policy("load_aware_locality.v3.LoadAwareLocality", among_pods),
            }],
        },
    })
}
