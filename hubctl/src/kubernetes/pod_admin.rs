//! The admin pages of single pods, through the API server.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use admin_api::{Raw, Route};
use anyhow::{Context as _, Result};
use futures_util::future::join_all;
use hyper::StatusCode;
use hyper::body::Bytes;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};
use mesh::model::SYSTEM_NAMESPACE;

use super::client::explain;
use super::manifests::NAME_LABEL;

pub(crate) const ADMIN_PORT: u16 = 15020;
/// The admin listener, as a forwarded port reaches it.
const ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), ADMIN_PORT);
const TIMEOUT: Duration = Duration::from_secs(15);

/// The ready pods with these labels, of one namespace or of all.
pub(crate) async fn ready_pods(client: &Client, namespace: Option<&str>, labels: &str) -> Result<Vec<Pod>> {
    let api = namespace.map_or_else(|| Api::<Pod>::all(client.clone()), |name| Api::namespaced(client.clone(), name));
    let mut pods = api.list(&ListParams::default().labels(labels)).await.map_err(explain)?.items;
    pods.retain(|pod| {
        let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
        pod.metadata.deletion_timestamp.is_none() && conditions.any(|it| it.type_ == "Ready" && it.status == "True")
    });
    Ok(pods)
}

/// The documents of the ready agents that answer.
pub(crate) async fn ask_agents<R: Route>(client: &Client, route: &R) -> Vec<R::Document> {
    let labels = format!("{NAME_LABEL}=isthmus-agent");
    let agents = ready_pods(client, Some(SYSTEM_NAMESPACE), &labels).await.unwrap_or_default();
    join_all(agents.iter().map(|agent| get(client, agent, route))).await.into_iter().flatten().collect()
}

/// The document of a route.
pub(crate) async fn get<R: Route>(client: &Client, pod: &Pod, route: &R) -> Result<R::Document> {
    let path = &route.target();
    let json = probe::http::parse_json(ADDRESS, path, get_page(client, pod, path).await?)?;
    Ok(probe::http::read_document::<R>(ADDRESS, &Raw::from_json(json))?)
}

/// Requests a path through a forwarded port. The API server's proxy is no local client, so it gets no debug pages.
pub(crate) async fn get_page(client: &Client, pod: &Pod, path: &str) -> Result<(StatusCode, Bytes)> {
    let name = pod.name_any();
    let pods = Api::<Pod>::namespaced(client.clone(), &pod.namespace().unwrap_or_default());
    let get = async {
        let mut forwarded = pods.portforward(&name, &[ADMIN_PORT]).await.map_err(explain)?;
        let stream = forwarded.take_stream(ADMIN_PORT).context("the port is not forwarded")?;
        anyhow::Ok(probe::http::get_over(stream, ADDRESS, path).await?)
    };
    let response = tokio::time::timeout(TIMEOUT, get).await.unwrap_or_else(|late| Err(late.into()));
    response.with_context(|| format!("the pod {name} cannot be asked"))
}
