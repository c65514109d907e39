//! Compiles objects, and routes requests with the result as a gateway would.

mod backend_rewrites;
mod certificates;
mod connections;
mod experimental;
mod external_auth;
mod host_precedence;
mod listener_certificates;
mod listener_sets;
mod restrictions;
mod route_limits;
mod routing;
mod service_parents;
mod status;
mod tls_options;

use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::{Host, MeshInfo, Service, View, Workload, WorkloadConfig, read_document};
use mesh::request::{EntryPoint, HttpRequest, RouteDecision, RouteOutcome, RouteRequest};

use crate::LocalCluster;
use crate::compile::compiled::Compiled;
use crate::inventory::{Inventory, Pod};
use crate::resolve::input::{ImportedService, Input};
use crate::resolve::local;

const POD: &str = "infra/edge-1";
const PLAIN: &str = "Gateway infra/edge {gatewayClassName: isthmus, listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]}";
const KEY_PAIR: &str = r#"{tls.crt: "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n", tls.key: "-----BEGIN PRIVATE KEY-----\nMIIB\n-----END PRIVATE KEY-----\n"}"#;

/// A cluster with the pod of the Gateway `infra/edge`, the Services `a`, `b` and `c` in `infra` and `shop`, and the import
/// `shop/far`.
struct Cluster {
    inventory: Inventory,
    local: LocalCluster,
    compiled: Compiled,
}

/// Each object is `<kind> <namespace>/<name> <spec>`. A route gets the Gateway as its parent, unless it names one.
fn manifest(object: &str) -> String {
    let [kind, key, spec] = object.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!("{object}") };
    let (namespace, name) = key.split_once('/').unwrap();
    let (api_version, kind, field) = match kind {
        "Service" => ("v1", kind, "spec"),
        "Secret" => ("v1", kind, "stringData"),
        "ConfigMap" => ("v1", kind, "data"),
        "Namespace" => {
            return format!("---\n{{apiVersion: v1, kind: Namespace, metadata: {{name: {name}, labels: {spec}}}}}\n");
        }
        "IstioGateway" => ("networking.istio.io/v1", "Gateway", "spec"),
        "VirtualService" => ("networking.istio.io/v1", kind, "spec"),
        "RateLimitPolicy" => ("isthmus.dev/v1alpha1", kind, "spec"),
        "AuthorizationPolicy" => ("security.istio.io/v1", kind, "spec"),
        _ => ("gateway.networking.k8s.io/v1", kind, "spec"),
    };
    let needs_parent = kind.ends_with("Route") && !spec.contains("parentRefs");
    let spec =
        spec.replacen('{', if needs_parent { "{parentRefs: [{name: edge, namespace: infra}], " } else { "{" }, 1);
    let namespace = if namespace.is_empty() { String::new() } else { format!(", namespace: {namespace}") };
    format!(
        "---\n{{apiVersion: {api_version}, kind: {kind}, metadata: {{name: {name}{namespace}}}, {field}: {spec}}}\n"
    )
}

impl Cluster {
    /// Also checks that the order of the objects does not matter.
    fn with(objects: &[&str]) -> Self {
        let services = ["infra/a", "infra/b", "infra/c", "shop/a", "shop/b", "shop/c"];
        let services = services.map(|key| manifest(&format!("Service {key} {{ports: [{{name: http, port: 80}}]}}")));
        let text = services.concat() + &objects.iter().map(|object| manifest(object)).collect::<String>();
        Self::of(federation_crds::parse_manifests(&text, "test.yaml").unwrap_or_else(|errors| panic!("{errors}")))
    }

    /// Adds an object that has bypassed admission.
    fn and_stored(self, object: &str) -> Self {
        let stored = federation_crds::read_manifests(&manifest(object), "test.yaml", federation_crds::Purpose::Run);
        Self::of([self.inventory.manifests, stored.manifests].concat())
    }

    fn of(manifests: Vec<federation_crds::Manifest>) -> Self {
        let labels =
            [(super::GATEWAY_NAME_LABEL, "edge"), ("app", "edge")].map(|(key, value)| (key.into(), value.into()));
        let pod = Pod { labels: Arc::new(labels.into()), meshed: true, ..Pod::default() };
        let mut inventory =
            Inventory { manifests, pods: [(POD.to_owned(), pod)].into_iter().collect(), ..Inventory::default() };
        let mesh_id = "demo".parse().unwrap();
        let cluster = "east".parse().unwrap();
        let trust_domain = "east.demo".parse().unwrap();
        let mesh = MeshInfo {
            mesh_id,
            cluster,
            trust_domain,
            roots: Vec::new(),
            bundle_serial: 1,
            evacuation: None,
            host_names: Default::default(),
            holder_epoch: mesh::model::HolderEpoch::Untracked,
        };
        let local = local::build(&inventory, &mesh.trust_domain);
        let imported =
            [("shop/far".parse().unwrap(), ImportedService { ports: [80].into(), ..ImportedService::default() })]
                .into();
        let compile =
            |manifests: &[_]| crate::compile(&Input { manifests, local: &local, mesh: &mesh, imported: &imported });
        let compiled = compile(&inventory.manifests);
        inventory.manifests.reverse();
        assert_eq!(compile(&inventory.manifests), compiled, "the order matters");
        Self { inventory, local, compiled }
    }

    /// The gateway's view, after its configuration has travelled as a document.
    fn view(&self) -> View {
        let config: WorkloadConfig = as_received(&self.compiled.workloads.get(POD).cloned().unwrap_or_default());
        let service = |(name, service): (&mesh::model::ServiceName, &crate::LocalService)| {
            let service = Service {
                name: name.clone(),
                global: false,
                headless: false,
                clusterset_addresses: Vec::new(),
                listeners: BTreeMap::new(),
                cluster_addresses: service.addresses.clone(),
                is_defined_locally: false,
                ports: service.ports.clone(),
                endpoints: Vec::new(),
                export: None,
                imports: BTreeMap::new(),
                config: Arc::new(as_received(&self.compiled.services.get(name).cloned().unwrap_or_default())),
            };
            (name.clone(), Arc::new(service))
        };
        let workload = Workload { config: config.into(), ..self.local.workloads[POD].clone() };
        View {
            services: self.local.services.iter().map(service).collect(),
            workload: Some(workload.into()),
            ..View::default()
        }
    }

    /// Routes `[METHOD ]<scheme>://<authority>/<path>[ <header>=<value>…]`, and describes where it goes.
    fn answer(&self, request: &str) -> String {
        self.answer_with(request, 0)
    }

    fn answer_with(&self, request: &str, entropy: u64) -> String {
        let mut words = request.split(' ').peekable();
        let method = words.next_if(|word| !word.contains("://")).unwrap_or("GET");
        let (scheme, rest) = words.next().unwrap().split_once("://").unwrap();
        let (authority, path_and_query) = rest.split_at(rest.find('/').unwrap());
        let header = |word: &str| {
            word.split_once('=').map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).unwrap()
        };
        let headers = words.map(header).collect();
        let http = HttpRequest { method, scheme, authority, path_and_query, headers: &headers };
        let host = Host::External(http.host().into_owned());
        let port = if scheme == "https" { 443 } else { 80 };
        let mut request = RouteRequest {
            http: Some(&http),
            entry_point: EntryPoint::Gateway(port),
            entropy,
            ..RouteRequest::to(&host, port)
        };
        let sni = http.host();
        request.connection.sni = (scheme == "https").then_some(&sni);
        describe(&mesh::request::route(&self.view(), &request), &http)
    }

    /// Where a connection or a UDP flow to a port of the gateway goes.
    fn connection(&self, port: u16, sni: Option<&str>, udp: bool) -> String {
        let host = Host::External(String::new());
        let mut request = RouteRequest { entry_point: EntryPoint::Gateway(port), ..RouteRequest::to(&host, port) };
        (request.connection.sni, request.connection.udp) = (sni, udp);
        mesh::request::route(&self.view(), &request).service.map_or("closed".to_owned(), |it| it.name().to_owned())
    }

    /// The names of the objects that have a finding with this code.
    fn with_finding(&self, code: crate::Code) -> Vec<&str> {
        self.compiled.findings.iter().filter(|it| it.code == code).map(|it| it.object.name.as_str()).collect()
    }

    /// `<type>=<reason>` of the conditions that report a problem.
    fn problems(conditions: &[super::Condition]) -> String {
        let is_problem = |it: &&super::Condition| {
            it.is_true == matches!(it.kind, "Conflicted" | "PartiallyInvalid" | "InsecureFrontendValidationMode")
        };
        conditions
            .iter()
            .filter(is_problem)
            .map(|it| format!("{}={}", it.kind, it.reason))
            .collect::<Vec<_>>()
            .join(" ")
    }

    fn route(&self, name: &str) -> String {
        let (_, status) = self.compiled.gateway_api.routes.iter().find(|(key, _)| key.name == name).expect(name);
        status.parents.iter().map(|parent| Self::problems(&parent.conditions)).collect::<Vec<_>>().join("; ")
    }

    fn gateway(&self) -> &super::GatewayStatus {
        self.compiled.gateway_api.gateways.iter().find(|(key, _)| key.name == "edge").unwrap().1
    }

    fn listeners(&self) -> Vec<String> {
        self.gateway().listeners.iter().map(|listener| Self::problems(&listener.conditions)).collect()
    }
}

fn as_received<T: serde::Serialize + serde::de::DeserializeOwned>(config: &T) -> T {
    let (config, unknown) = read_document(&serde_json::to_vec(config).unwrap()).unwrap();
    assert_eq!(unknown, [""; 0]);
    config
}

fn describe(decision: &RouteDecision, http: &HttpRequest<'_>) -> String {
    let edits = mesh::request::rewrite(decision, http);
    match (&decision.outcome, &decision.service) {
        (RouteOutcome::Redirect { status, location }, _) => format!("{status} {location}"),
        (RouteOutcome::Direct, _) => "500".to_owned(),
        (_, None) => "404".to_owned(),
        _ if decision.reasons.contains(&mesh::model::Reason::NoRoute) => "404".to_owned(),
        (_, Some(service)) => [service.name().to_owned()]
            .into_iter()
            .chain(edits.authority)
            .chain(edits.path_and_query)
            .collect::<Vec<_>>()
            .join(" "),
    }
}

#[test]
fn the_supported_features_are_sorted() {
    assert!(super::SUPPORTED_FEATURES.is_sorted());
}
