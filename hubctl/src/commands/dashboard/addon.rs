//! Finds the pod of an add-on and forwards a local port to it through the API server.

use std::fmt;

use anyhow::{Context as _, Result};
use futures_util::future::join_all;
use hint::Hint;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use kube::{Api, Client, ResourceExt as _};
use mesh::model::{Namespace, SYSTEM_NAMESPACE};
use tokio::net::{TcpListener, TcpStream};

use crate::cli::Addon;
use crate::installation::Installation;
use crate::kubernetes::client::explain;
use crate::output::note;

/// Where add-ons are by default: ours, then Istio's.
const NAMESPACES: [&str; 2] = [SYSTEM_NAMESPACE, "istio-system"];
/// The labels that name an add-on in current and in older manifests.
const LABELS: [&str; 2] = ["app.kubernetes.io/name", "app"];

/// An add-on that runs.
#[derive(Clone)]
pub(super) struct Found {
    addon: Addon,
    cluster: String,
    namespace: String,
    pods: Api<Pod>,
}

fn name_and_port(addon: Addon) -> (&'static str, u16) {
    match addon {
        Addon::Prometheus => ("prometheus", 9090),
        Addon::Grafana => ("grafana", 3000),
        Addon::Jaeger => ("jaeger", 16686),
        Addon::Kiali => ("kiali", 20001),
    }
}

fn namespaces(requested: Option<&str>) -> Vec<&str> {
    requested.map_or(NAMESPACES.to_vec(), |namespace| vec![namespace])
}

/// The add-on in the first cluster that has it.
pub(super) async fn find(installation: &Installation, addon: Addon, namespace: Option<&str>) -> Result<Option<Found>> {
    namespace.map(Namespace::new).transpose().context("--namespace")?;
    let candidate = |cluster: &str, client: &Client, namespace: &str| Found {
        addon,
        cluster: cluster.to_owned(),
        namespace: namespace.to_owned(),
        pods: Api::namespaced(client.clone(), namespace),
    };
    let mut candidates = Vec::new();
    for cluster in &installation.clusters {
        let Some(client) = installation.client(cluster) else { continue };
        candidates.extend(namespaces(namespace).into_iter().map(|it| candidate(&cluster.name, client, it)));
    }
    let pods = join_all(candidates.iter().map(Found::pod)).await;
    for (candidate, pod) in candidates.into_iter().zip(pods) {
        match pod {
            Ok(Some(_)) => return Ok(Some(candidate)),
            Ok(None) => {}
            Err(error) => note(&format!("warning: cannot look for {candidate}: {error:#}")),
        }
    }
    Ok(None)
}

/// The error for an add-on that was not found.
pub(super) fn missing(installation: &Installation, addon: Addon, namespace: Option<&str>) -> anyhow::Error {
    let (name, _) = name_and_port(addon);
    if installation.clusters.iter().all(|cluster| installation.client(cluster).is_none()) {
        let hint = "run `hubctl dashboard` for the console, or select a Kubernetes cluster with --context";
        return Hint::error(format!("{name} is an add-on for Kubernetes, and this mesh does not run there"), hint);
    }
    Hint::error(
        format!("no pod of {name} is running in {}", namespaces(namespace).join(" or ")),
        format!("run `kubectl apply -f deploy/addons/{name}.yaml`, or name its namespace with --namespace"),
    )
}

impl Found {
    pub(super) fn port(&self) -> u16 {
        name_and_port(self.addon).1
    }

    /// Forwards every connection. The pod is looked up each time, so that it may be replaced.
    pub(super) async fn forward(self, listener: TcpListener) -> Result<()> {
        loop {
            let (stream, _) = listener.accept().await.context("cannot accept a connection")?;
            let found = self.clone();
            tokio::spawn(async move {
                if let Err(error) = Box::pin(found.relay(stream)).await {
                    note(&format!("warning: cannot forward to {found}: {error:#}"));
                }
            });
        }
    }

    async fn relay(&self, mut local: TcpStream) -> Result<()> {
        let pod = self.pod().await?.context("no pod is running")?;
        let mut forwarded = self.pods.portforward(&pod, &[self.port()]).await.map_err(explain)?;
        let mut remote = forwarded.take_stream(self.port()).context("the port is not forwarded")?;
        // Browsers reset idle connections, which is not worth a warning.
        let _ = tokio::io::copy_bidirectional(&mut local, &mut remote).await;
        Ok(())
    }

    async fn pod(&self) -> Result<Option<String>> {
        for label in LABELS {
            let selector = ListParams::default().labels(&format!("{label}={}", name_and_port(self.addon).0));
            if let Some(pod) = choose(&self.pods.list(&selector).await.map_err(explain)?.items, self.port()) {
                return Ok(Some(pod.name_any()));
            }
        }
        Ok(None)
    }
}

impl fmt::Display for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {}/{}", name_and_port(self.addon).0, self.cluster, self.namespace)
    }
}

/// A running pod, preferably one that declares the port: charts give all their components the same name.
fn choose(pods: &[Pod], port: u16) -> Option<&Pod> {
    let is_running = |pod: &&Pod| {
        let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
        phase == Some("Running") && pod.metadata.deletion_timestamp.is_none()
    };
    let lacks_port = |pod: &&Pod| {
        let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
        !containers.flat_map(|it| it.ports.iter().flatten()).any(|it| it.container_port == i32::from(port))
    };
    pods.iter().filter(is_running).min_by_key(lacks_port)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_running_pod_with_the_port_is_preferred() {
        let pod = |(name, phase, port): (&str, &str, u16)| {
            let spec = json!({"containers": [{"name": "main", "ports": [{"containerPort": port}]}]});
            serde_json::from_value(json!({"metadata": {"name": name}, "spec": spec, "status": {"phase": phase}}))
        };
        let pods = [("new", "Pending", 9090), ("exporter", "Running", 9100), ("server", "Running", 9090)];
        let pods: [Pod; 3] = pods.map(|it| pod(it).unwrap());
        let chosen = |count: usize| choose(&pods[..count], 9090).map(|pod| pod.name_any());
        assert_eq!([1, 2, 3].map(chosen), [None, Some("exporter".to_owned()), Some("server".to_owned())]);
    }
}
