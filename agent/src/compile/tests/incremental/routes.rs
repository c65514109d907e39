//! The same for changes of routes.

use federation_crds::{Manifest, parse_manifests};
use proptest::prelude::*;
use proptest::{bool::weighted, collection::vec, option};

use super::{Change, Cluster, OBJECTS, change};
use crate::compile::Recompiled;

/// The routes have the numbers below this one, and the other objects the numbers from it on.
const ROUTES: usize = 8;
const GATEWAY: &str = "
apiVersion: v1
kind: Service
metadata: {name: edge}
spec:
  selector: {app: a4}
  ports: [{name: a, port: 81}, {name: b, port: 82}, {name: c, port: 83}, {name: d, port: 83, protocol: UDP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: g}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: edge}]
  listeners:
    - {name: any, port: 81, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
    - {name: one, port: 81, protocol: HTTP, hostname: a.test}
    - {name: tls, port: 82, protocol: TLS, tls: {mode: Passthrough}}
    - {name: tcp, port: 83, protocol: TCP}
    - {name: udp, port: 83, protocol: UDP}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {name: t}
spec: {targetRefs: [{group: '', kind: Service, name: s2}], validation: {hostname: a.test, wellKnownCACertificates: System}}
";
const KINDS: [&str; 9] =
    ["HTTPRoute", "HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute", "VirtualService", "root", "delegate"];
const HOSTS: [&str; 6] = ["a.test", "b.test", "*.test", "s0", "s1", "e.example"];
const BACKENDS: [&str; 4] = ["s0", "s1", "s2", "gone"];

/// Indexes into the lists above.
#[derive(Debug, Clone, Copy)]
struct Route {
    kind: usize,
    host: usize,
    backend: usize,
    is_for_gateway: bool,
}

impl Route {
    fn manifest(self, number: usize) -> Manifest {
        let (kind, host, backend) = (KINDS[self.kind], HOSTS[self.host], BACKENDS[self.backend]);
        let metadata = format!("{{name: r{number}, namespace: {}}}", if number == 1 { "other" } else { "default" });
        let rules = format!("http: [{{route: [{{destination: {{host: {backend}}}}}]}}]");
        let hosts =
            format!("hosts: ['{host}'], gateways: [{}]", if self.is_for_gateway { "default/g" } else { "mesh" });
        let istio = |spec: String| ("networking.istio.io", "VirtualService", spec);
        let (group, kind, spec) = match kind {
            "VirtualService" => istio(format!("{hosts}, {rules}")),
            "root" => istio(format!("{hosts}, http: [{{delegate: {{name: r0, namespace: default}}}}]")),
            "delegate" => istio(rules),
            _ => {
                let parent = if self.is_for_gateway { "name: g" } else { "group: '', kind: Service, name: s0" };
                let hosts = if matches!(kind, "TCPRoute" | "UDPRoute") {
                    String::new()
                } else {
                    format!("hostnames: ['{host}'],")
                };
                let rules = format!("rules: [{{backendRefs: [{{name: {backend}, port: 80}}]}}]");
                (
                    "gateway.networking.k8s.io",
                    kind,
                    format!("parentRefs: [{{{parent}, namespace: default}}], {hosts} {rules}"),
                )
            }
        };
        parse(&format!("apiVersion: {group}/v1\nkind: {kind}\nmetadata: {metadata}\nspec: {{{spec}}}")).remove(0)
    }
}

fn parse(text: &str) -> Vec<Manifest> {
    parse_manifests(text, "routes.yaml").unwrap_or_else(|errors| panic!("{errors}"))
}

fn route() -> impl Strategy<Value = Route> {
    (0..KINDS.len(), 0..HOSTS.len(), 0..BACKENDS.len(), weighted(0.7))
        .prop_map(|(kind, host, backend, is_for_gateway)| Route { kind, host, backend, is_for_gateway })
}

/// A cluster with two gateway pods and a pod with a sidecar.
fn cluster(objects: Vec<bool>) -> Cluster {
    let mut cluster = Cluster::new(objects);
    cluster.added.extend((ROUTES..).zip(parse(GATEWAY)));
    let gateways = [4, 5].map(|pod| Change::Registration(pod, Some(4)));
    cluster.check(gateways.into_iter().chain([Change::Pod(1, Some((1, true))), Change::Endpoint(0, 1, Some((1, 0)))]));
    cluster
}

fn set(cluster: &mut Cluster, number: usize, route: Option<Route>) {
    super::set(&mut cluster.added, number, route.map(|route| route.manifest(number)));
}

#[test]
fn a_route_of_any_kind_comes_and_goes_without_a_change_of_other_pods() {
    let mut cluster = cluster(vec![true; OBJECTS.len()]);
    for (kind, is_for_gateway) in (0..KINDS.len()).flat_map(|kind| [(kind, true), (kind, false)]) {
        let before = cluster.compiler.snapshot().clone();
        set(
            &mut cluster,
            2,
            Some(Route { kind, host: if is_for_gateway { 0 } else { 4 }, backend: 1, is_for_gateway }),
        );
        let Recompiled { services, workloads } = cluster.check([]);
        assert!(
            if is_for_gateway { services == 0 && workloads <= 2 } else { services <= 1 && workloads == 0 },
            "{}",
            KINDS[kind]
        );
        if is_for_gateway && KINDS[kind] != "delegate" {
            assert_ne!(*cluster.compiler.snapshot(), before, "{}", KINDS[kind]);
        }
        set(&mut cluster, 2, None);
        cluster.check([]);
        assert_eq!(*cluster.compiler.snapshot(), before);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, max_shrink_iters: 500, ..ProptestConfig::default() })]

    #[test]
    fn incremental_equals_full(
        objects in vec(weighted(0.8), OBJECTS.len()),
        batches in vec((vec((0..ROUTES, option::weighted(0.8, route())), 0..3), option::weighted(0.3, change())), 1..30),
    ) {
        let mut cluster = cluster(objects);
        for (routes, other) in batches {
            routes.into_iter().for_each(|(number, route)| set(&mut cluster, number, route));
            cluster.check(other);
        }
    }
}

#[test]
fn a_backend_follows_whether_another_namespace_has_one_of_its_addresses() {
    const FOREIGN: usize = super::PODS - 1;
    for is_meshed in [true, false] {
        let mut cluster = cluster(vec![false; OBJECTS.len()]);
        cluster.added.insert(0, Route { kind: 0, host: 0, backend: 0, is_for_gateway: true }.manifest(0));
        cluster.check([Change::Pod(FOREIGN, Some((0, is_meshed)))]);
        for (change, is_denied) in [
            (Change::Endpoint(0, super::PODS, Some((7, 0))), false),
            (Change::PodAddress(FOREIGN, 7), true),
            (Change::Endpoint(0, super::PODS, None), false),
            (Change::Endpoint(0, super::PODS, Some((7, 0))), true),
            (Change::Pod(FOREIGN, None), false),
        ] {
            cluster.check([change.clone()]);
            assert_eq!(
                cluster.compiler.config().configured().findings.iter().any(|it| it.code.0 == "ISM0017"),
                is_denied,
                "{change:?}"
            );
        }
    }
}
