//! What a change costs the agent, from the inventory to the snapshot, with 1,000 Services and 5,000 pods. Each Service has
//! a VirtualService, and each of 20 namespaces an AuthorizationPolicy.

#![expect(clippy::expect_used, reason = "invalid data must end the benchmark")]

use std::collections::BTreeMap;
use std::sync::Arc;

use agent::compile::{Compiler, Sources};
use agent::source::Content;
use config::{Inventory, Pod, SharedInventory};
use divan::Bencher;
use federation_crds::{Manifest, parse_manifests};
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointConditions};
use mesh::model::MeshInfo;

const SERVICES: usize = 1000;
const REPLICAS: usize = 5;
const NAMESPACES: usize = 20;

fn main() {
    divan::main();
}

/// As at the start, and at a change of MeshConfig.
#[divan::bench(sample_count = 10)]
fn everything(bencher: Bencher<'_, '_>) {
    let inventory = Arc::new(cluster().into());
    bencher.bench_local(|| drop(Compiler::new(sources(&inventory), &mut |_| BTreeMap::new())));
}

#[divan::bench(sample_count = 20)]
fn an_endpoint_changes_its_readiness(bencher: Bencher<'_, '_>) {
    back_and_forth(bencher, |inventory| {
        first_slice(inventory)[0].conditions = Some(EndpointConditions { ready: Some(false), ..Default::default() });
    });
}

#[divan::bench(sample_count = 20)]
fn a_pod_comes_or_goes(bencher: Bencher<'_, '_>) {
    back_and_forth(bencher, |inventory| {
        first_slice(inventory).remove(0);
        inventory.pods.remove("ns-0/s-0-0");
    });
}

fn back_and_forth(bencher: Bencher<'_, '_>, change: fn(&mut Inventory)) {
    let first = Arc::new(SharedInventory::from(cluster()));
    let mut changed = first.to_inventory();
    change(&mut changed);
    let (mut sources, mut next) = (sources(&first), Arc::new(first.followed_by(changed)));
    let mut compiler = Compiler::new(sources.clone(), &mut |_| BTreeMap::new());
    let mut published = compiler.snapshot().clone();
    bencher.bench_local(|| {
        let inventory = std::mem::replace(&mut next, Arc::clone(&sources.content.inventory));
        sources.content = Arc::new(sources.content.followed_by(inventory, &sources.mesh.trust_domain));
        assert_eq!(compiler.update(sources.clone(), &mut |_| BTreeMap::new()).services, 1);
        assert!(published != *compiler.snapshot());
        published = compiler.snapshot().clone();
    });
}

fn first_slice(inventory: &mut Inventory) -> &mut Vec<Endpoint> {
    let endpoints = inventory.manifests.iter_mut().find_map(|manifest| match manifest {
        Manifest::EndpointSlice(slice) => Arc::make_mut(slice).endpoints.as_mut(),
        _ => None,
    });
    endpoints.expect("a slice")
}

fn sources(inventory: &Arc<SharedInventory>) -> Sources {
    let mesh = MeshInfo {
        mesh_id: "demo".parse().expect("valid"),
        cluster: "east".parse().expect("valid"),
        trust_domain: "east.demo".parse().expect("valid"),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let content = Content::new(Arc::clone(inventory), &mesh.trust_domain);
    Sources::new(mesh, Arc::new(content))
}

fn cluster() -> Inventory {
    let mut inventory = Inventory::default();
    for number in 0..SERVICES {
        let (name, namespace) = (format!("s-{number}"), format!("ns-{}", number % NAMESPACES));
        let (names, host) =
            (format!("name: {name}, namespace: {namespace}"), format!("{}.{}", number / 250, number % 250 + 1));
        let mut text = format!(
            "apiVersion: v1
kind: Service
metadata: {{{names}}}
spec: {{clusterIP: 10.96.{host}, ports: [{{name: http, port: 80}}]}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {{{names}}}
spec: {{hosts: [{name}], http: [{{match: [{{uri: {{prefix: /api}}}}], route: [{{destination: {{host: {name}}}}}]}}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{{names}, labels: {{kubernetes.io/service-name: {name}}}}}
addressType: IPv4
ports: [{{name: http, port: 8080}}]
endpoints:
"
        );
        for replica in 0..REPLICAS {
            text +=
                &format!("- {{addresses: [10.{replica}.{host}], targetRef: {{kind: Pod, name: {name}-{replica}}}}}\n");
            let labels = [("app".to_owned(), name.clone()), ("version".to_owned(), "v1".to_owned())].into();
            inventory.pods.insert(
                format!("{namespace}/{name}-{replica}"),
                Pod { labels: Arc::new(labels), meshed: true, ..Pod::default() },
            );
        }
        if number < NAMESPACES {
            text += &format!(
                "---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {{{names}}}
spec: {{rules: [{{from: [{{source: {{namespaces: [{namespace}]}}}}]}}]}}"
            );
        }
        inventory.manifests.extend(parse_manifests(&text, "bench.yaml").expect("valid"));
    }
    inventory
}
