//! Processes that somebody started by hand as an installation: a file says where they listen, and they say the rest.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use admin_api::agent::GetMembership;
use admin_api::view::View;
use admin_api::{gateway, proxy};
use anyhow::Result;
use hint::Hint;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use probe::http::GetError;
use serde::Deserialize;

use super::listener::Listener;
use super::model::{Cluster, EdgeGateway, Pod, Process, Sidecar};
use crate::output::note;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The directories that the agents read, by the names of their clusters.
pub(super) type Directories = BTreeMap<String, PathBuf>;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    clusters: Vec<ClusterEntry>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ClusterEntry {
    name: ClusterName,
    agent: SocketAddr,
    manifests: Option<PathBuf>,
    #[serde(default)]
    proxies: Vec<ProxyEntry>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ProxyEntry {
    role: Role,
    /// `<namespace>/<name>`, as in its credential.
    workload: String,
    admin: SocketAddr,
    /// Where a DNS shim answers, or a sidecar is an explicit proxy.
    listen: Option<SocketAddr>,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Role {
    Gateway,
    Ingress,
    Egress,
    Dns,
    Sidecar,
}

/// The clusters of a file. Their meshes and trust domains are left empty.
pub(super) async fn clusters(path: &Path) -> Result<(Vec<Cluster>, Directories)> {
    let text = crate::manifests::read_one(path)?.text;
    let file: File = serde_saphyr::from_str(&text).map_err(|error| {
        Hint::error(format!("{}: {}", path.display(), error.without_snippet()), "docs/operations/hub.md has an example")
    })?;
    let beside = path.parent().unwrap_or(path);
    let directory = |entry: &ClusterEntry| Some((entry.name.to_string(), beside.join(entry.manifests.as_ref()?)));
    let directories = file.clusters.iter().filter_map(directory).collect_tree();

    let clusters = futures_util::future::join_all(file.clusters.iter().map(cluster));
    let (clusters, ()) = tokio::join!(clusters, warn_of_denials(&file));
    Ok((clusters, directories))
}

/// Asks a cluster's processes which mesh they are in.
pub(super) async fn identify(cluster: &mut Cluster) {
    let membership = cluster.agent.get_document(&GetMembership, REQUEST_TIMEOUT);
    let (identity, membership) = tokio::join!(super::kubernetes::identity(cluster), membership);

    let identity = identity.unwrap_or_default();
    cluster.mesh_id = identity.mesh_id;
    cluster.trust_domain = identity.trust_domain;
    cluster.hub_roots = membership.map(|it| it.hub_roots).unwrap_or_default();
}

/// Reports the processes that deny their debug pages to this machine. Commands would show them as unreachable or empty.
async fn warn_of_denials(file: &File) {
    let of_proxies = file.clusters.iter().flat_map(|cluster| &cluster.proxies).map(|proxy| proxy.admin);
    let listeners = file.clusters.iter().map(|cluster| cluster.agent).chain(of_proxies);
    let requests = listeners.map(|admin| probe::http::get_json(admin, "/debug", REQUEST_TIMEOUT));

    for response in futures_util::future::join_all(requests).await {
        if let Err(GetError::Denied { address, failure }) = response {
            let hint = "add that address to listen.debug_from in the configuration file of the process, and restart it";
            note(&hint::join(&format!("warning: {address}: {}", failure.error), hint));
        }
    }
}

async fn cluster(entry: &ClusterEntry) -> Cluster {
    let mut cluster = Cluster {
        name: entry.name.to_string(),
        mesh_id: String::new(),
        hub_roots: [].into(),
        trust_domain: String::new(),
        agent: Listener::Socket(entry.agent),
        agents: vec![Process { name: "agent".to_owned(), node: String::new(), admin: Listener::Socket(entry.agent) }],
        gateways: Vec::new(),
        edges: Vec::new(),
        dns: Vec::new(),
        resolver: Listener::Absent("the file has no DNS shim".to_owned()),
        pods: Vec::new(),
        namespaces: [].into(),
    };
    let views = entry.proxies.iter().map(view);
    for (proxy, view) in entry.proxies.iter().zip(futures_util::future::join_all(views).await) {
        add(&mut cluster, proxy, &view);
    }
    cluster
}

/// Empty if the proxy does not answer: the caller reports that if it needs the answer.
async fn view(entry: &ProxyEntry) -> View {
    let admin = Listener::Socket(entry.admin);
    let view = match entry.role {
        Role::Gateway => admin.get_document(&gateway::GetView, REQUEST_TIMEOUT).await,
        Role::Sidecar | Role::Ingress | Role::Egress => {
            admin.get_document(&proxy::GetView, REQUEST_TIMEOUT).await.map(|page| page.view)
        }
        Role::Dns => return View::default(),
    };
    view.unwrap_or_default().read().unwrap_or_default()
}

fn add(cluster: &mut Cluster, proxy: &ProxyEntry, view: &View) {
    let usual = if matches!(proxy.role, Role::Gateway | Role::Dns) { SYSTEM_NAMESPACE } else { "default" };
    let (namespace, name) = proxy.workload.split_once('/').unwrap_or((usual, &proxy.workload));
    let admin = Listener::Socket(proxy.admin);
    let listen = proxy.listen.map_or_else(|| Listener::Absent(format!("{name} has no `listen`")), Listener::Socket);
    let process =
        |role| Process { name: name.to_owned(), node: format!("{role}~{namespace}/{name}"), admin: admin.clone() };
    let account = view.workload.as_ref().map_or("default", |workload| &workload.service_account);
    let edge = |role| EdgeGateway {
        process: process("edge"),
        workload: name.to_owned(),
        role,
        namespace: namespace.to_owned(),
        service_account: account.to_owned(),
    };
    // Gateways know all services that are exported or imported.
    let namespaces = view.services.iter().filter_map(|(service, _)| Some(service.split_once('/')?.0));
    cluster.namespaces.extend(namespaces.chain([namespace]).map(str::to_owned));
    match proxy.role {
        Role::Gateway => cluster.gateways.push(process("gateway")),
        Role::Ingress => cluster.edges.push(edge("ingress")),
        Role::Egress => cluster.edges.push(edge("egress")),
        Role::Dns => {
            cluster.dns.push(process("dns"));
            cluster.resolver = listen;
        }
        Role::Sidecar => cluster.pods.push(Pod {
            name: name.to_owned(),
            workload: name.to_owned(),
            namespace: namespace.to_owned(),
            service_account: account.to_owned(),
            labels: view.workload.as_ref().map(|workload| workload.labels.clone()).unwrap_or_default(),
            sidecar: Some(Sidecar { admin, outbound: listen, is_starting: false }),
        }),
    }
}

/// The names of the pods behind an exported service, as the first gateway that answers knows them.
pub(super) async fn pods_behind(cluster: &Cluster, service: &str) -> Vec<String> {
    for process in &cluster.gateways {
        let view = process.admin.get_document(&gateway::GetView, REQUEST_TIMEOUT).await.unwrap_or_default();
        if let Some(found) = view.read().unwrap_or_default().services.get(service) {
            return found.endpoints.iter().map(|endpoint| endpoint.name.clone()).collect();
        }
    }
    Vec::new()
}
