//! Envoys as Istio deploys them: a sidecar in each pod, and gateways that pass TLS through by its SNI.

use std::net::{Ipv4Addr, SocketAddr};

use multicluster_tests::stalls::{Caller, HTTP_PORT, LOCAL, REMOTE, TCP_PORT};
use multicluster_tests::{Certificates, Scenario};
use serde_json::{Value, json};

use super::Contender;
use crate::envoy::{self, address, everywhere, listener, local, typed};
use crate::setup::{KilledOnDrop, admit_all_forwarding, in_pod};

const CLIENT: &str = "east/eweb-1";
const REMOTE_CLUSTERS: [&str; 2] = ["west", "north"];

/// How Envoys find out that the next hop is silent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Checks {
    /// Istio has no active health checks.
    None,
    /// The next Envoy answers them itself. One miss takes it out, and one answer brings it back.
    Every200Ms,
}

/// What passes a listener or a cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Protocol {
    Http,
    Tcp,
}

impl Protocol {
    const BOTH: [Self; 2] = [Self::Http, Self::Tcp];

    fn name(self) -> &'static str {
        if self == Self::Http { "http" } else { "tcp" }
    }
}

/// The Envoys of one contender. Those of both run in the same pods, on ports of their own.
pub(super) struct Envoys {
    checks: Checks,
    certificates: Certificates,
    running: Vec<(String, KilledOnDrop)>,
}

impl Envoys {
    pub(super) async fn start(scenario: &Scenario, checks: Checks) -> Self {
        admit_all_forwarding(scenario, &["east", "west", "north"]).await;
        let mut envoys =
            Self { checks, certificates: Certificates::new(&["envoy=envoy.example"]), running: Vec::new() };
        let pods =
            |cluster: &str, name: &str, count| Vec::from_iter((1..=count).map(|it| format!("{cluster}/e{name}-{it}")));
        let addresses =
            |pods: &[String]| Vec::from_iter(pods.iter().map(|it| scenario.fleet.pod(it).expect("a pod").1.ip));

        let local_pods = pods("east", LOCAL, 3);
        let mut servers = local_pods.clone();
        let mut gateways = Vec::new();
        for cluster in REMOTE_CLUSTERS {
            let behind = pods(cluster, REMOTE, 2);
            for gateway in pods(cluster, "gateway", 2) {
                envoys.run(scenario, &gateway, &envoys.gateway(&addresses(&behind)));
                gateways.push(gateway);
            }
            servers.extend(behind);
        }

        for server in &servers {
            envoys.run(scenario, server, &envoys.server());
        }
        envoys.run(scenario, CLIENT, &envoys.client(&addresses(&local_pods), &addresses(&gateways)));
        envoys
    }

    pub(super) async fn contender(&self, scenario: &Scenario, name: &'static str) -> Contender {
        let caller = |service: &'static str| {
            let ports = Protocol::BOTH.map(|protocol| local(self.client_port(service, protocol)));
            Caller::new(scenario, CLIENT, service.to_owned(), ports)
        };
        let proxies = self.running.iter().map(|(pod, envoy)| (pod.clone(), envoy.0.id().cast_signed())).collect();
        Contender { name, remote: caller(REMOTE).await, local: caller(LOCAL).await, proxies }
    }

    fn run(&mut self, scenario: &Scenario, pod: &str, resources: &Value) {
        let config = json!({"static_resources": resources}).to_string();
        let mut command = in_pod(scenario, pod);
        command.arg(multicluster_tests::envoy());
        command.args(["--disable-hot-restart", "--concurrency", "1", "--log-level", "error", "--config-yaml", &config]);
        self.running.push((pod.to_owned(), KilledOnDrop(command.spawn().expect("nsenter runs"))));
    }

    fn port(&self, offset: u16) -> u16 {
        offset + if self.checks == Checks::None { 16000 } else { 17000 }
    }

    fn client_port(&self, service: &str, protocol: Protocol) -> u16 {
        self.port(2 * u16::from(service == REMOTE) + u16::from(protocol == Protocol::Tcp))
    }

    fn server_port(&self, protocol: Protocol) -> u16 {
        self.port(10 + u16::from(protocol == Protocol::Tcp))
    }

    fn gateway_port(&self) -> u16 {
        self.port(20)
    }

    fn health_port(&self) -> u16 {
        self.port(21)
    }

    fn client(&self, local_pods: &[Ipv4Addr], gateways: &[Ipv4Addr]) -> Value {
        let mut listeners = Vec::new();
        let mut clusters = Vec::new();
        for protocol in Protocol::BOTH {
            let next_hops = [(LOCAL, local_pods, self.server_port(protocol)), (REMOTE, gateways, self.gateway_port())];
            for (service, hosts, port) in next_hops {
                let name = format!("{service}-{}", protocol.name());
                let context = json!({"common_tls_context": envoy::tls(&self.certificates), "sni": protocol.name()});
                let tls = typed("transport_sockets.tls.v3.UpstreamTlsContext", context);

                let mut filter = filter(protocol, &name);
                if protocol == Protocol::Http {
                    *route(&mut filter) = with_istios_retries(route(&mut filter).take());
                }
                listeners.push(listener(&name, local(self.client_port(service, protocol)), filter, None));
                clusters.push(self.cluster(&name, hosts, port, Some(tls)));
            }
        }
        json!({"listeners": listeners, "clusters": clusters})
    }

    fn gateway(&self, pods: &[Ipv4Addr]) -> Value {
        let passing = envoy::by_sni(everywhere(self.gateway_port()), &Protocol::BOTH.map(|it| it.name().to_owned()));
        let clusters = Protocol::BOTH.map(|it| self.cluster(it.name(), pods, self.server_port(it), None));
        json!({"listeners": [passing, self.health_listener()], "clusters": clusters})
    }

    fn server(&self) -> Value {
        let context = json!({"common_tls_context": envoy::tls(&self.certificates), "require_client_certificate": true});
        let tls = typed("transport_sockets.tls.v3.DownstreamTlsContext", context);
        let [http, tcp] = Protocol::BOTH.map(|protocol| {
            let own = everywhere(self.server_port(protocol));
            listener(protocol.name(), own, filter(protocol, protocol.name()), Some(tls.clone()))
        });

        let clusters =
            [("http", HTTP_PORT), ("tcp", TCP_PORT)].map(|(name, port)| envoy::cluster(name, local(port), None));
        json!({"listeners": [http, tcp, self.health_listener()], "clusters": clusters})
    }

    fn health_listener(&self) -> Value {
        let mut filter = envoy::http("");
        *route(&mut filter) = json!({"match": {"prefix": "/"}, "direct_response": {"status": 200}});
        listener("health", everywhere(self.health_port()), filter, None)
    }

    /// Least request, no panic mode and a connect timeout of 10 s are Istio's defaults.
    fn cluster(&self, name: &str, hosts: &[Ipv4Addr], port: u16, tls: Option<Value>) -> Value {
        let endpoint = |host: &Ipv4Addr| {
            let at = address(SocketAddr::from((*host, port)));
            json!({"endpoint": {"address": at, "health_check_config": {"port_value": self.health_port()}}})
        };
        let mut cluster = envoy::cluster(name, local(port), tls);
        cluster["load_assignment"]["endpoints"] = json!([{"lb_endpoints": Vec::from_iter(hosts.iter().map(endpoint))}]);
        cluster["lb_policy"] = "LEAST_REQUEST".into();
        cluster["common_lb_config"] = json!({"healthy_panic_threshold": {"value": 0}});
        cluster["connect_timeout"] = "10s".into();

        if self.checks == Checks::Every200Ms {
            let plain = typed("transport_sockets.raw_buffer.v3.RawBuffer", json!({}));
            let socket = json!({"name": "envoy.transport_sockets.raw_buffer", "typed_config": plain});
            cluster["transport_socket_matches"] =
                json!([{"name": "plain", "match": {"plain": true}, "transport_socket": socket}]);
            cluster["health_checks"] = json!([{
                "interval": "0.2s",
                "no_traffic_interval": "0.2s",
                "timeout": "0.2s",
                "unhealthy_threshold": 1,
                "healthy_threshold": 1,
                "http_health_check": {"path": "/"},
                "transport_socket_match_criteria": {"plain": true},
            }]);
        }
        cluster
    }
}

fn filter(protocol: Protocol, cluster: &str) -> Value {
    if protocol == Protocol::Http { envoy::http(cluster) } else { envoy::tcp(cluster) }
}

fn route(filter: &mut Value) -> &mut Value {
    &mut filter["typed_config"]["route_config"]["virtual_hosts"][0]["routes"][0]
}

fn with_istios_retries(mut route: Value) -> Value {
    let previous_hosts = typed("retry.host.previous_hosts.v3.PreviousHostsPredicate", json!({}));
    route["route"]["retry_policy"] = json!({
        "retry_on": "connect-failure,refused-stream,unavailable,cancelled,retriable-status-codes",
        "num_retries": 2,
        "retry_host_predicate": [{"name": "envoy.retry_host_predicates.previous_hosts", "typed_config": previous_hosts}],
        "host_selection_retry_max_attempts": 5,
    });
    route
}
