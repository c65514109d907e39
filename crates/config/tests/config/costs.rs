//! What a change of one object costs, counted in computations, does not depend on the size of the cluster.

use std::sync::Arc;

use config::analyze::{Analyzer, Gaps};
use config::{Compiler, Inventory, Pod, SharedInput, SharedInventory};
use federation_crds::parse_manifests;

use crate::views::mesh_info;

/// The objects of one application. `#` is its number.
const APPLICATION: &str = "
apiVersion: v1
kind: Service
metadata: {name: s#}
spec: {clusterIP: 10.96.0.#, ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: s#, labels: {kubernetes.io/service-name: s#}}
addressType: IPv4
ports: [{name: http, port: 8080}]
endpoints: [{addresses: [10.0.0.#], targetRef: {kind: Pod, name: s#-1}}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: s#}
spec: {hosts: [s#], http: [{timeout: 1s, route: [{destination: {host: s#, subset: one}}]}]}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: s#}
spec: {host: s#, subsets: [{name: one, labels: {app: s#}}]}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: s#}
spec: {workloadSelector: {labels: {app: s#}}, egress: [{hosts: ['./*']}]}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: s#}
spec: {selector: {matchLabels: {app: s#}}, rules: [{to: [{operation: {paths: [/a]}}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: s#}
spec: {parentRefs: [{group: '', kind: Service, name: s#}], rules: [{matches: [{path: {value: /c}}]}]}
---";

/// Replacements in the first application.
const EDITS: [(&str, &str); 9] = [
    ("/c}", "/d}"),
    ("10.0.0.", "10.0.1."),
    ("port: 80}", "port: 81}"),
    ("1s", "2s"),
    ("name: one", "name: two"),
    ("./*", "*/*"),
    ("[/a]", "[/b]"),
    ("matchLabels: {app: s#}", "matchLabels: {app: s2}"),
    (APPLICATION, ""),
];

fn cluster(first: &str, applications: usize) -> SharedInput {
    let text = |number: usize| if number == 1 { first } else { APPLICATION }.replace('#', &number.to_string());
    let manifests = parse_manifests(&(1..=applications).map(text).collect::<String>(), "costs.yaml").unwrap();
    let mut inventory = Inventory { manifests, ..Inventory::default() };
    for number in 1..=applications {
        let pod =
            Pod { labels: Arc::new([("app".into(), format!("s{number}"))].into()), meshed: true, ..Pod::default() };
        inventory.pods.extend([1, 2].map(|replica| (format!("default/s{number}-{replica}"), pod.clone())));
    }
    let local = Arc::new(config::local::build(&inventory, &mesh_info().trust_domain));
    SharedInput {
        manifests: SharedInventory::from(inventory).manifests,
        local,
        mesh: mesh_info(),
        imported: Default::default(),
    }
}

#[test]
fn an_edit_runs_as_many_computations_in_a_cluster_of_ten_times_the_size() {
    let [small, large] = [3, 30].map(|size| {
        let input = cluster(APPLICATION, size);
        let before = Analyzer::new(Compiler::new(&input), input, Gaps::default());
        EDITS.map(|(old, new)| {
            let mut after = before.clone();
            after.update(cluster(&APPLICATION.replace(old, new), size));
            after.graph().runs() - before.graph().runs()
        })
    });
    assert_eq!(small, large);
    assert!(small.iter().all(|runs| (1..30).contains(runs)), "{small:?}");
}

#[test]
fn a_route_for_one_service_leaves_the_results_of_others_as_they_are() {
    let mut compiler = Compiler::new(&cluster(APPLICATION, 2));
    let before = compiler.configured().gateway_api.routes.clone();
    let changed = compiler.update(&cluster(&APPLICATION.replace("/c}", "no-slash}"), 2));
    assert_eq!(Vec::from_iter(changed.services.iter().map(|it| it.name())), ["s1"]);
    let after = compiler.configured().gateway_api.routes.values();
    assert_eq!(Vec::from_iter(before.values().zip(after).map(|(old, new)| Arc::ptr_eq(old, new))), [false, true]);
}

#[test]
fn workloads_with_the_same_policies_share_their_configuration() {
    let compiler = Compiler::new(&cluster(APPLICATION, 2));
    let [one, same, other] =
        ["s1-1", "s1-2", "s2-1"].map(|pod| compiler.configured().workload(&format!("default/{pod}")).unwrap());
    assert!(Arc::ptr_eq(one, same));
    assert_ne!(one, other);
}
