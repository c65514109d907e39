//! The objects of a large cluster, and changes to them.
//!
//! Services are called `s0`, `s1` and so on. The pods of `s1` to `s20` are the callers, whose proxies connect.

use serde_json::{Value, json};

use crate::api_server::{ApiServer, DEFINITIONS, Request, create, definition_without_schema, plural};
use crate::route_objects::Api;

/// The namespace of the callers and of the Services that they call.
pub(super) const NAMESPACE: &str = "load";
/// Callers subscribe to this many Services, beginning with `s0`.
pub(super) const CALLED: usize = 21;
const REPLICAS: usize = 5;
const MCS: &str = "multicluster.x-k8s.io/v1beta1";
const NETWORKING: &str = "networking.istio.io";
const ROUTE: Kind = Kind { group: NETWORKING, name: "VirtualService" };
const RULE: Kind = Kind { group: NETWORKING, name: "DestinationRule" };
const SIDECAR: Kind = Kind { group: NETWORKING, name: "Sidecar" };
const HTTP_ROUTE: Kind = Kind { group: "gateway.networking.k8s.io", name: "HTTPRoute" };
const POLICY: Kind = Kind { group: "security.istio.io", name: "AuthorizationPolicy" };

#[derive(Clone, Copy)]
pub(super) struct Cluster {
    pub(super) services: usize,
    pub(super) namespaces: usize,
}

#[derive(Clone, Copy)]
pub(super) struct Pod {
    service: usize,
    replica: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    Endpoint,
    Route,
    Policy,
    /// Only after [`Cluster::add_http_routes`].
    HttpRoute,
}

#[derive(Clone, Copy)]
struct Kind {
    group: &'static str,
    name: &'static str,
}

/// An object of a custom kind.
pub(super) struct Object {
    kind: Kind,
    namespace: String,
    name: String,
    spec: Value,
}

impl Cluster {
    /// Creates the namespaces, pods, EndpointSlices and Services.
    pub(super) fn populate(self, server: &ApiServer<'_>) {
        let named = |name: &str| json!({"metadata": {"name": name}});
        server.send((0..self.namespaces).map(|number| create("/api/v1/namespaces", &named(&namespace(number)))));
        server.send([create(&format!("/api/v1/namespaces/{NAMESPACE}/serviceaccounts"), &named("app"))]);
        server.store((0..self.services).flat_map(Pod::of_service).map(|pod| self.pod(pod)));
        server.store((0..self.services).map(|service| self.slice(service)));
        server.send((0..self.services).map(|service| {
            let name = format!("s{service}");
            let spec = json!({"selector": {"app": name}, "ports": [{"name": "http", "port": 80, "targetPort": 8080}]});
            let path = format!("/api/v1/namespaces/{}/services", self.namespace_of(service));
            create(&path, &json!({"metadata": {"name": name}, "spec": spec}))
        }));
    }

    /// Also creates a route, a DestinationRule and a policy for some Services, and the callers' Sidecar.
    pub(super) fn populate_and_configure(self, server: &ApiServer<'_>) {
        let define = |kind: Kind| create(DEFINITIONS, &definition_without_schema(kind.group, kind.name));
        server.send([ROUTE, RULE, SIDECAR, POLICY].map(define));
        self.populate(server);
        let objects = |it| [self.rule(it, "v1"), self.route(it, "v1"), self.policy(it, "v1")];
        let hosts: Vec<_> = (0..CALLED).map(|service| format!("./s{service}.{NAMESPACE}.svc.cluster.local")).collect();
        let scope = json!({"workloadSelector": {"labels": {"role": "caller"}}, "egress": [{"hosts": hosts}]});
        let all = (0..self.configured()).flat_map(objects).chain([self.object(SIDECAR, 0, scope)]);
        server.send(all.map(|object| object.create()));
    }

    /// Gives `s0` an HTTPRoute, and as many other Services as have a VirtualService.
    pub(super) async fn add_http_routes(self, server: &ApiServer<'_>) {
        server.send(Api::Kubernetes.definitions());
        server.until_serves(&HTTP_ROUTE.collection(NAMESPACE)).await;
        let route = |service| {
            let name = format!("s{service}");
            let matches = [json!({"headers": [{"name": "x-track", "value": "canary"}]})];
            let backends = [json!({"name": name, "port": 80})];
            let rules = [json!({"matches": matches, "backendRefs": backends}), json!({"backendRefs": backends})];
            let spec = json!({"parentRefs": [{"group": "", "kind": "Service", "name": name}], "rules": rules});
            self.object(HTTP_ROUTE, service, spec).create()
        };
        server.send((self.configured()..2 * self.configured()).chain([0]).map(route));
    }

    /// The requests that export every Service.
    pub(super) fn exports(self) -> impl Iterator<Item = Request> {
        (0..self.services).map(move |service| {
            let path = format!("/apis/{MCS}/namespaces/{}/serviceexports", self.namespace_of(service));
            create(
                &path,
                &json!({"apiVersion": MCS, "kind": "ServiceExport", "metadata": {"name": format!("s{service}")}}),
            )
        })
    }

    /// How many Services have a route, a DestinationRule and a policy.
    pub(super) fn configured(self) -> usize {
        self.services / 5
    }

    /// Writes a [marker](Change::marker) into an object of a Service. The objects of `s0` affect every caller.
    pub(super) fn change(self, change: Change, service: usize, marker: &str) -> Request {
        let (kind, field) = match change {
            Change::Endpoint => (Kind { group: "discovery.k8s.io", name: "EndpointSlice" }, "/endpoints/0/addresses/0"),
            Change::Route => (ROUTE, "/spec/http/0/match/0/headers/x-track/exact"),
            Change::HttpRoute => (HTTP_ROUTE, "/spec/rules/0/matches/0/headers/0/value"),
            Change::Policy => (POLICY, "/spec/rules/0/when/0/values/0"),
        };
        let path = format!("{}/s{service}", kind.collection(&self.namespace_of(service)));
        let patch = json!([{"op": "replace", "path": field, "value": marker}]);
        ("PATCH", path, "application/json-patch+json", patch.to_string())
    }

    /// New, valid objects. Each has a mistake that only an analysis with the rest of the cluster can find.
    pub(super) fn objects_with_findings(self) -> impl Iterator<Item = Object> {
        (self.configured()..self.services)
            .flat_map(move |it| [self.rule(it, "missing"), self.route(it, "missing"), self.policy(it, "missing")])
    }

    fn namespace_of(self, service: usize) -> String {
        namespace(if service < CALLED { 0 } else { service % self.namespaces })
    }

    fn pod(self, pod: Pod) -> Value {
        let labels = json!({
            "app": format!("s{}", pod.service),
            "version": "v1",
            "role": if (1..CALLED).contains(&pod.service) { "caller" } else { "server" },
            "isthmus.dev/meshed": "true",
            "security.istio.io/tlsMode": "istio",
        });
        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": pod.name(), "namespace": self.namespace_of(pod.service), "labels": labels},
            "spec": {"serviceAccountName": "app", "containers": [{"name": "app", "image": "app"}]},
            "status": {"phase": "Running", "podIP": pod.address(), "conditions": [{"type": "Ready", "status": "True"}]},
        })
    }

    fn slice(self, service: usize) -> Value {
        let name = format!("s{service}");
        let namespace = self.namespace_of(service);
        let endpoint = |pod: Pod| {
            let target = json!({"kind": "Pod", "namespace": namespace, "name": pod.name()});
            json!({"addresses": [pod.address()], "conditions": {"ready": true}, "targetRef": target})
        };
        json!({
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {"name": name, "namespace": namespace, "labels": {"kubernetes.io/service-name": name}},
            "addressType": "IPv4",
            "ports": [{"name": "http", "port": 8080}],
            "endpoints": Pod::of_service(service).map(endpoint).collect::<Vec<_>>(),
        })
    }

    fn route(self, service: usize, subset: &str) -> Object {
        let host = format!("s{service}");
        let tracked = json!({
            "match": [{"headers": {"x-track": {"exact": "canary"}}}],
            "route": [{"destination": {"host": host, "subset": subset}}],
        });
        let others = json!({"route": [{"destination": {"host": host}}], "timeout": "5s"});
        self.object(ROUTE, service, json!({"hosts": [host], "http": [tracked, others]}))
    }

    fn rule(self, service: usize, version: &str) -> Object {
        let spec = json!({
            "host": format!("s{service}"),
            "trafficPolicy": {"connectionPool": {"tcp": {"maxConnections": 100}}},
            "subsets": [{"name": "v1", "labels": {"version": version}}],
        });
        self.object(RULE, service, spec)
    }

    fn policy(self, service: usize, version: &str) -> Object {
        let (label, value) = if service == 0 { ("role", "caller".to_owned()) } else { ("app", format!("s{service}")) };
        let rule = json!({
            "from": [{"source": {"namespaces": [NAMESPACE]}}],
            "to": [{"operation": {"methods": ["GET"], "paths": ["/api/*"]}}],
            "when": [{"key": "request.headers[x-track]", "values": ["canary"]}],
        });
        self.object(
            POLICY,
            service,
            json!({"selector": {"matchLabels": {label: value, "version": version}}, "rules": [rule]}),
        )
    }

    fn object(self, kind: Kind, service: usize, spec: Value) -> Object {
        Object { kind, namespace: self.namespace_of(service), name: format!("s{service}"), spec }
    }
}

fn namespace(number: usize) -> String {
    if number == 0 { NAMESPACE.to_owned() } else { format!("{NAMESPACE}-{number}") }
}

impl Pod {
    pub(super) fn callers() -> impl Iterator<Item = Self> {
        (1..CALLED).flat_map(Self::of_service)
    }

    fn of_service(service: usize) -> impl Iterator<Item = Self> {
        (0..REPLICAS).map(move |replica| Self { service, replica })
    }

    pub(super) fn name(self) -> String {
        format!("s{}-{}", self.service, self.replica)
    }

    pub(super) fn address(self) -> String {
        format!("10.{}.{}.{}", self.replica, self.service / 250, self.service % 250 + 1)
    }
}

impl Change {
    pub(super) const ALL: [Self; 3] = [Self::Endpoint, Self::Route, Self::Policy];
    /// A regular expression for all markers. The example `subscribers` knows their forms too.
    pub(super) const MARKERS: &str = r"10\.200\.[0-9]+\.[0-9]+|change-[0-9]{6}";

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Endpoint => "endpoint",
            Self::Route => "route",
            Self::Policy => "policy",
            Self::HttpRoute => "HTTPRoute",
        }
    }

    /// The value by which clients recognize the change with this number.
    pub(super) fn marker(self, number: usize) -> String {
        match self {
            Self::Endpoint => format!("10.200.{}.{}", number / 250, number % 250 + 1),
            Self::Route | Self::Policy | Self::HttpRoute => format!("change-{number:06}"),
        }
    }
}

impl Kind {
    fn collection(self, namespace: &str) -> String {
        format!("/apis/{}/v1/namespaces/{namespace}/{}", self.group, plural(self.name))
    }
}

impl Object {
    pub(super) fn create(&self) -> Request {
        create(&self.kind.collection(&self.namespace), &self.manifest())
    }

    /// What an API server sends to a validating webhook when `user` creates the object.
    pub(super) fn review(&self, user: &str) -> Request {
        let Kind { group, name: kind } = self.kind;
        let request = json!({
            "uid": "compare",
            "kind": {"group": group, "version": "v1", "kind": kind},
            "resource": {"group": group, "version": "v1", "resource": plural(kind)},
            "name": self.name,
            "namespace": self.namespace,
            "operation": "CREATE",
            "userInfo": {"username": user},
            "object": self.manifest(),
        });
        create(
            "/validate",
            &json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": request}),
        )
    }

    fn manifest(&self) -> Value {
        json!({
            "apiVersion": format!("{}/v1", self.kind.group),
            "kind": self.kind.name,
            "metadata": {"name": self.name, "namespace": self.namespace},
            "spec": self.spec,
        })
    }
}
