//! Clusters whose DNS domain is not `cluster.local`.

use mesh::model::Host;

use super::*;

const OBJECTS: &str = r#"
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data: {mesh: "isthmus: {clusterDomain: DOMAIN}"}
---
apiVersion: v1
kind: Service
metadata: {name: alias}
spec: {type: ExternalName, externalName: ratings.default.svc.DOMAIN}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: reviews}
spec:
  hosts: [reviews.default.svc.DOMAIN]
  http: [{route: [{destination: {host: ratings.default.svc.DOMAIN}}]}]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: all}
spec: {host: "*.default.svc.DOMAIN", trafficPolicy: {loadBalancer: {simple: RANDOM}}}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: default}
spec: {egress: [{hosts: ["./ratings.default.svc.DOMAIN"]}]}
"#;

#[test]
fn names_in_the_own_domain_mean_what_they_mean_in_cluster_local() {
    let [own, usual] = ["k8s.example", "cluster.local"].map(|domain| compiled(&OBJECTS.replace("DOMAIN", domain)));
    assert_eq!((&own.services, &own.entries, found(&own)), (&usual.services, &usual.entries, found(&usual)));
    assert_eq!(routes(&own, "default/reviews").http.len(), 1);
    assert_eq!(own.services[&name("default/alias")].alias, Some(Host::Cluster(name("default/ratings"))));
    let workload = &own.workloads["default/reviews-v1-0"];
    assert_eq!(workload.cluster_domain.as_deref(), Some("k8s.example"));
    let mut reachable = workload.outbound.hosts.iter().flatten();
    assert!(reachable.any(|egress| egress.host.matches("ratings.default.svc.cluster.local")));
}
