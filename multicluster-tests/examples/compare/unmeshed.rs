//! Calls between two pods without sidecars, in two clusters with nothing but a veth pair between them.
//!
//! Our two gateways identify the client and check a policy. The two Envoys run in the pods, and connect directly.

use multicluster_tests::{Scenario, step};

use super::arguments::Arguments;
use super::envoy;
use super::fast_link::Traffic;
use super::load::Client;
use super::report::Report;
use super::requests::{Case, Requests};
use super::rounds::shuffled;
use super::setup::{ENVOY_CLIENT, EnvoySetup};

const CLIENT: &str = "east/eother";
const SERVER: &str = "west/efar";
const HOST: &str = "efar.default.svc.clusterset.local";

const TRAFFIC: [Traffic; 3] = [
    ("HTTP/1.1", Client::Http1, 9080, &[envoy::HTTP1, envoy::HTTP1_OVER_HTTP2]),
    ("TCP", Client::Http1, 9000, &[envoy::TCP, envoy::TCP_OVER_HTTP2]),
    ("new TCP connections", Client::Reconnecting, 9000, &[envoy::TCP, envoy::TCP_OVER_HTTP2]),
];

const OF_CLIENT: &str = "
apiVersion: isthmus.dev/v1alpha1
kind: ClusterTrafficPolicy
metadata: {name: efar}
spec: {services: [efar], unmeshedClientsFrom: [default]}
";

const OF_SERVER: &str = "
apiVersion: multicluster.x-k8s.io/v1alpha1
kind: ServiceExport
metadata: {name: efar, annotations: {isthmus.dev/unmeshed: allow, isthmus.dev/unmeshed-clients: identify}}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: callers}
spec: {rules: [{from: [{source: {serviceAccounts: [default/eother]}}]}]}
";

pub(crate) async fn measure(scenario: &Scenario, arguments: &Arguments) -> Report {
    let setup = &EnvoySetup::with_hops(scenario, arguments, SERVER, &[]).await;
    scenario.apply("east", OF_CLIENT).await;
    scenario.apply("west", OF_SERVER).await;
    setup.answers(CLIENT, "GET", &format!("{HOST}:9080"), "200").await;
    setup.answers(ENVOY_CLIENT, "GET", &format!("{HOST}:9080"), "403").await;

    // Warm up without measuring, so that opening the first connections does not count as a cost of the requests.
    Requests::new().saturate(setup, &cases(setup), &arguments.lasting(1), false).await;

    let mut requests = Requests::new();
    for round in 1..=arguments.rounds {
        step(&format!("unmeshed, round {round} of {}", arguments.rounds));
        requests.saturate(setup, &shuffled(cases(setup), round), arguments, arguments.profile && round == 1).await;
    }

    let ratios = requests.ratios(&TRAFFIC.map(|(name, ..)| name));
    Report { tables: [ratios].into_iter().chain(requests.tables()).collect(), svg: None }
}

/// Returns the cases to measure: for each kind of traffic, first Isthmus and then the Envoy configurations.
fn cases(setup: &EnvoySetup<'_>) -> Vec<Case> {
    let mut cases = Vec::new();
    for (name, client, port, hops) in TRAFFIC {
        let mut add = |carrier: &str, from, authority, proxies| {
            cases.push(Case { name: format!("{name}: {carrier}"), client, from, authority, proxies, is_traced: false });
        };

        add("Isthmus", CLIENT, format!("{HOST}:{port}"), ours(setup, client));
        for hop in hops {
            add(
                hop.name,
                ENVOY_CLIENT,
                format!("127.0.0.1:{}", hop.client_port),
                setup.envoys(&[ENVOY_CLIENT, SERVER]),
            );
        }
    }
    cases
}

/// Returns the Isthmus processes whose CPU counts: the gateways, and for new connections also the agent, which looks up
/// the client's pod.
fn ours(setup: &EnvoySetup<'_>, client: Client) -> Vec<super::usage::Proxy> {
    match client {
        Client::Reconnecting => setup.ours(&["east/gateway-1", "east/agent", "west/gateway-1"]),
        _ => setup.ours(&["east/gateway-1", "west/gateway-1"]),
    }
}
