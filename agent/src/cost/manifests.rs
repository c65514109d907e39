//! The objects that the test changes.

pub(super) fn service(namespace: &str, number: usize, pods: usize) -> String {
    let host = format!("{}.{}", number / 250, number % 250 + 1);
    let endpoints = Vec::from_iter((0..pods).map(|pod| format!("{{addresses: [10.{pod}.{host}]}}"))).join(", ");
    format!(
        "---
apiVersion: v1
kind: Service
metadata: {{name: s-{number}, namespace: {namespace}}}
spec: {{clusterIP: 10.96.{host}, ports: [{{name: http, port: 80}}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: s-{number}
  namespace: {namespace}
  labels: {{kubernetes.io/service-name: s-{number}}}
  annotations: {{isthmus.dev/meshed: 'true', isthmus.dev/pod-labels: app=s-{number}}}
addressType: IPv4
ports: [{{name: http, port: 80}}]
endpoints: [{endpoints}]
"
    )
}

pub(super) fn export(team: usize, number: usize) -> String {
    format!(
        "---
{{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, metadata: {{name: s-{number}, namespace: team-{team}}}}}
"
    )
}

pub(super) const POLICY: &str = "---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: s-0, namespace: team-0}
spec: {selector: {matchLabels: {app: s-0}}, rules: [{from: [{source: {namespaces: [team-0]}}]}]}
";

pub(super) const ROUTE: &str = "---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: s-0, namespace: team-0}
spec: {hosts: [s-0], http: [{timeout: 3s, route: [{destination: {host: s-0}}]}]}
";
