//! The objects of a cluster with many routes, as requests to its API server.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};

use super::api_server::{DEFINITIONS, Request, create, definition_without_schema, plural};
use super::report::repository;

/// The label by which both kinds of Gateway select their pod.
pub(crate) const LABEL: &str = "gateway.networking.k8s.io/gateway-name";
/// The port of every Gateway.
pub(crate) const PORT: u16 = 8080;
/// The response header with the version of the route.
pub(crate) const VERSION: &str = "x-version";
const NAMESPACE: &str = "istio-system";

/// The API in which Gateways and routes are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Api {
    Kubernetes,
    Istio,
}

/// A route for the host `<name>.test`.
pub(crate) struct Route<'a> {
    pub(crate) name: &'a str,
    pub(crate) gateway: &'a str,
    /// The number of its Service.
    pub(crate) backend: usize,
    /// If it is set, the route adds it to responses.
    pub(crate) version: Option<usize>,
}

/// Downloads the Gateway API's module, and returns the directory of its standard CRDs.
pub(crate) fn download_crds() -> PathBuf {
    let mut go = Command::new("go");
    go.args(["mod", "download", "-json", "sigs.k8s.io/gateway-api"]);
    let output = go.current_dir(repository().join("multicluster-tests/gateway-conformance")).output();
    let module: Value = serde_json::from_slice(&output.expect("go runs").stdout).expect("JSON");
    PathBuf::from(module["Dir"].as_str().unwrap_or_else(|| panic!("{module}"))).join("config/crd/standard")
}

/// A Service, and an EndpointSlice with one address.
pub(crate) fn service(number: usize, at: SocketAddr) -> [Request; 2] {
    let name = format!("s{number}");
    let service = json!({"metadata": {"name": name}, "spec": {"ports": [{"name": "http", "port": 80}]}});
    let slice = json!({
        "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
        "addressType": "IPv4",
        "ports": [{"name": "http", "port": at.port()}],
        "endpoints": [{"addresses": [at.ip().to_string()]}],
    });
    [
        create(&format!("/api/v1/namespaces/{NAMESPACE}/services"), &service),
        create(&format!("/apis/discovery.k8s.io/v1/namespaces/{NAMESPACE}/endpointslices"), &slice),
    ]
}

impl Api {
    pub(crate) fn kind(self) -> &'static str {
        if self == Self::Istio { "VirtualService" } else { "HTTPRoute" }
    }

    /// The CRDs and the namespace.
    pub(crate) fn prerequisites(self) -> Vec<Request> {
        let namespace = create("/api/v1/namespaces", &json!({"metadata": {"name": NAMESPACE}}));
        self.definitions().into_iter().chain([namespace]).collect()
    }

    pub(crate) fn definitions(self) -> Vec<Request> {
        let upstream = |plural: &str| {
            let file = download_crds().join(format!("{}_{plural}.yaml", self.group()));
            serde_saphyr::from_str(&std::fs::read_to_string(file).expect("a CRD")).expect("YAML")
        };
        let definitions: Vec<Value> = match self {
            Self::Kubernetes => ["gatewayclasses", "gateways", "httproutes"].map(upstream).into(),
            Self::Istio => {
                ["Gateway", "VirtualService"].map(|kind| definition_without_schema(self.group(), kind)).into()
            }
        };
        definitions.iter().map(|it| create(DEFINITIONS, it)).collect()
    }

    pub(crate) fn gateway(self, name: &str) -> Request {
        let spec = match self {
            Self::Kubernetes => {
                json!({"gatewayClassName": "isthmus", "listeners": [{"name": "http", "port": PORT, "protocol": "HTTP"}]})
            }
            Self::Istio => {
                let server = json!({"port": {"number": PORT, "name": "http", "protocol": "HTTP"}, "hosts": ["*"]});
                json!({"selector": {LABEL: name}, "servers": [server]})
            }
        };
        self.apply("Gateway", name, &spec)
    }

    /// Creates or replaces a route.
    pub(crate) fn route(self, Route { name, gateway, backend, version }: &Route<'_>) -> Request {
        let (hosts, backend) = ([format!("{name}.test")], format!("s{backend}"));
        let mut rule = match self {
            Self::Kubernetes => json!({"backendRefs": [{"name": backend, "port": 80}]}),
            Self::Istio => json!({"match": [{"uri": {"prefix": "/"}}], "route": [{"destination": {"host": backend}}]}),
        };
        match (self, version.map(|it| it.to_string())) {
            (_, None) => {}
            (Self::Kubernetes, Some(value)) => {
                let set = json!({"set": [{"name": VERSION, "value": value}]});
                rule["filters"] = json!([{"type": "ResponseHeaderModifier", "responseHeaderModifier": set}]);
            }
            (Self::Istio, Some(value)) => rule["headers"] = json!({"response": {"set": {VERSION: value}}}),
        }
        let spec = match self {
            Self::Kubernetes => json!({"parentRefs": [{"name": gateway}], "hostnames": hosts, "rules": [rule]}),
            Self::Istio => json!({"gateways": [gateway], "hosts": hosts, "http": [rule]}),
        };
        self.apply(self.kind(), name, &spec)
    }

    fn apply(self, kind: &str, name: &str, spec: &Value) -> Request {
        let (group, plural) = (self.group(), plural(kind));
        let object =
            json!({"apiVersion": format!("{group}/v1"), "kind": kind, "metadata": {"name": name}, "spec": spec});
        let path = format!("/apis/{group}/v1/namespaces/{NAMESPACE}/{plural}/{name}?fieldManager=compare");
        ("PATCH", path, "application/apply-patch+yaml", object.to_string())
    }

    fn group(self) -> &'static str {
        if self == Self::Istio { "networking.istio.io" } else { "gateway.networking.k8s.io" }
    }
}
