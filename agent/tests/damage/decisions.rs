//! A small cluster, and the requests that its proxies allow.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use agent::source::{Content, Files};
use config::{Compiled, Input, LocalCluster, LocalService};
use mesh::model::{
    Group, GroupKey, HolderEpoch, Host, Import, LocalGateway, MeshInfo, RemoteCluster, RemoteGateway, Service,
    ServiceName, SpiffeId, View, Workload,
};
use mesh::request::{
    AccessRequest, HttpRequest, InboundPeer, PortScope, RouteOutcome, RouteRequest, Target, applicable_rate_limits,
    authorize, authorize_inbound, body_limit, route,
};
use serde_json::json;

const NAMESPACES: [&str; 3] = ["shop", "blog", "default"];
const APPS: [&str; 2] = ["pay", "web"];
const OTHER_CLUSTERS: [&str; 2] = ["west", "north"];
const PORT: u16 = 8080;

pub(crate) type Allowed = BTreeSet<Request>;

/// A request that a proxy allows.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Request {
    /// The namespaces whose objects may decide about it.
    pub(crate) namespaces: [&'static str; 2],
    description: String,
}

/// Each namespace has each application, as a Service with one pod.
pub(crate) fn cluster() -> String {
    let pods = NAMESPACES.into_iter().flat_map(|namespace| APPS.map(|app| (namespace, app)));
    let objects = pods.zip(1..).flat_map(|((namespace, app), number)| {
        let annotations = json!({"isthmus.dev/meshed": "true", "isthmus.dev/pod-labels": format!("app={app}")});
        let labels = json!({"kubernetes.io/service-name": app});
        let ports = json!([{"name": "http", "port": PORT}]);
        [
            json!({
                "apiVersion": "v1", "kind": "Service",
                "metadata": {"name": app, "namespace": namespace}, "spec": {"ports": ports},
            }),
            json!({
                "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4", "ports": ports,
                "metadata": {"name": app, "namespace": namespace, "labels": labels, "annotations": annotations},
                "endpoints": [{"addresses": [format!("10.0.0.{number}")], "targetRef": {"kind": "Pod", "name": app}}],
            }),
        ]
    });
    objects.map(|object| format!("---\n{object}\n")).collect()
}

/// Compiles what is in effect, and asks each proxy about its inbound and outbound requests.
pub(crate) fn allowed(files: &Files) -> Allowed {
    let mesh = mesh_info();
    let content = Content::of(files, &mesh.trust_domain);
    let manifests = content.inventory.to_inventory().manifests;
    let input = Input { manifests: &manifests, local: &content.local, mesh: &mesh, imported: &BTreeMap::new() };
    let compiled = config::compile(&input);

    let mut allowed = Allowed::new();
    for namespace in NAMESPACES {
        for pod in APPS.map(|app| format!("{namespace}/{app}")) {
            let view = view(&content.local, &compiled, &pod);
            let request =
                |(other, what)| Request { namespaces: [namespace, other], description: format!("{pod} {what}") };
            allowed
                .extend(inbound(&view).into_iter().map(|what| (namespace, what)).chain(outbound(&view)).map(request));
        }
    }
    allowed
}

/// No request has a token, and no external authorizer allows anything.
fn inbound(view: &View) -> Vec<String> {
    let policy = &view.workload.as_ref().unwrap().config.inbound;
    let identity = |namespace| format!("spiffe://east.demo/ns/{namespace}/sa/web").parse::<SpiffeId>().unwrap();
    let headers = &http::HeaderMap::new();

    let mut allowed = Vec::new();
    for peer in [None, Some(identity("shop")), Some(identity("blog"))].iter().map(Option::as_ref) {
        let transport = peer.map_or(InboundPeer::Plain, InboundPeer::Mutual);
        let is_connected = authorize_inbound(view, transport, PORT, PortScope::All).outcome.is_ok();
        for (method, path_and_query) in [("GET", "/"), ("GET", "/admin"), ("POST", "/cart")] {
            let http = HttpRequest { method, scheme: "http", authority: "any", path_and_query, headers };
            let request = AccessRequest { peer, port: PORT, http: Some(&http), ..AccessRequest::default() };
            let decision = authorize(policy, &request);
            let needs_more = !decision.external_authorizers.is_empty() || policy.tokens.iter().any(|it| it.required);
            if !is_connected || decision.outcome.is_err() || needs_more {
                continue;
            }

            let what = format!("serves {method} {path_and_query} for {:?}", peer.map(ToString::to_string));
            let limits = applicable_rate_limits(&policy.rate_limits, &request);
            let fits = |count: &u32| limits.iter().all(|it| it.limit.requests >= *count);
            allowed.extend([1, 10, 1000].into_iter().filter(fits).map(|count| format!("{what}, {count} at once")));
            allowed.extend(body_limit(policy).is_none().then(|| format!("{what}, with a large body")));
        }
    }
    allowed
}

/// Where requests can go, with the namespace of each service.
fn outbound(view: &View) -> Vec<(&'static str, String)> {
    let services = NAMESPACES.into_iter().flat_map(|namespace| {
        APPS.map(|app| (namespace, Host::Clusterset(format!("{namespace}/{app}").parse().unwrap())))
    });

    let mut allowed = Vec::new();
    for (namespace, host) in services.chain([("", Host::External("example.com".into()))]) {
        let places = match route(view, &RouteRequest::to(&host, PORT)).outcome {
            RouteOutcome::Forward { tiers } => tiers.iter().flat_map(|tier| tier.targets.iter().map(place)).collect(),
            RouteOutcome::Passthrough => vec!["outside the mesh".to_owned()],
            _ => Vec::new(),
        };
        allowed.extend(places.into_iter().map(|place| (namespace, format!("reaches {host:?} {place}"))));
    }
    allowed
}

fn place(target: &Target) -> String {
    match target {
        Target::Remote { cluster, .. } => format!("in {cluster}"),
        _ => "in its own cluster".to_owned(),
    }
}

fn mesh_info() -> MeshInfo {
    MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "east".parse().unwrap(),
        trust_domain: "east.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: HolderEpoch::Untracked,
    }
}

/// The view of a pod in a mesh whose other clusters export every Service too.
fn view(local: &LocalCluster, compiled: &Compiled, pod: &str) -> View {
    let gateway = LocalGateway {
        name: "gateway-1".into(),
        hbone_address: "10.0.1.1:15008".parse().unwrap(),
        identity: SpiffeId::system(mesh_info().trust_domain, "gateway").unwrap(),
    };
    let config = compiled.workloads.get(pod).cloned().unwrap_or_default().into();
    View {
        mesh: Some(mesh_info().into()),
        gateways: [("gateway-1".into(), Arc::new(gateway))].into(),
        clusters: OTHER_CLUSTERS.into_iter().map(|name| (name.parse().unwrap(), remote_cluster(name))).collect(),
        services: local.services.iter().map(|(name, it)| (name.clone(), service(name, it, compiled))).collect(),
        workload: Some(Workload { config, ..local.workloads[pod].clone() }.into()),
        ..View::default()
    }
}

fn remote_cluster(name: &str) -> Arc<RemoteCluster> {
    let gateway = RemoteGateway { name: "gateway-1".into(), quic_address: "10.1.0.1:15443".into(), tcp_address: None };
    Arc::new(RemoteCluster {
        name: name.parse().unwrap(),
        trust_domain: format!("{name}.demo").parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        gateways: vec![gateway],
        imported: true,
        stale_since_ms: None,
        share_percent: 100,
        scope: None,
        peering: Default::default(),
    })
}

fn service(name: &ServiceName, local: &LocalService, compiled: &Compiled) -> Arc<Service> {
    let key = GroupKey { service_account: "default".into(), ..GroupKey::default() };
    let import = Import {
        serial: 1,
        tls_ports: Default::default(),
        ports: local.ports.clone(),
        groups: vec![Group { key: key.into(), meshed: true, healthy: 1, hashed_pods: Vec::new() }],
        pods: Vec::new(),
        target_ports: BTreeMap::new(),
        routes: Vec::new(),
    };
    Arc::new(Service {
        name: name.clone(),
        ports: local.ports.clone(),
        endpoints: local.endpoints.clone(),
        cluster_addresses: local.addresses.clone(),
        is_defined_locally: true,
        config: compiled.services.get(name).cloned().unwrap_or_default().into(),
        global: false,
        headless: false,
        export: Some(mesh::model::ExportPolicy::Everyone),
        clusterset_addresses: Vec::new(),
        imports: OTHER_CLUSTERS.into_iter().map(|cluster| (cluster.parse().unwrap(), import.clone())).collect(),
        listeners: BTreeMap::new(),
    })
}
