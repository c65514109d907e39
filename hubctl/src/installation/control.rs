//! Requests to the control listeners of processes, which listen only on their own loopback address.

use std::net::SocketAddr;
use std::time::Duration;

use admin_api::live::{ControlAddress, GetControl, INSTANCE_HEADER};
use admin_api::{Failure, Route as _};
use anyhow::{Context as _, Result, anyhow, bail, ensure};
use http::{Request, StatusCode};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::{Bytes, Incoming};
use mesh::model::SYSTEM_NAMESPACE;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::net::TcpStream;

use super::fleet::Fleet;
use super::forward::Connection;
use super::model::Process;
use super::{Backend, Cluster, Installation, Listener};

/// How long a process may take to answer.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The largest answer that is a single document, in bytes.
const DOCUMENT_MAX: usize = 64 * 1024;
const ELSEWHERE: &str = "it listens only on loopback, so run hubctl on the host of the process";

/// What a process is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// A sidecar, or an ingress or egress gateway.
    Proxy,
    /// An east-west gateway.
    Gateway,
    /// An agent or a DNS shim.
    Other,
}

/// A process with a control listener.
#[derive(Debug, Clone)]
pub(crate) struct Controlled {
    pub(crate) cluster: String,
    pub(crate) namespace: String,
    /// The name of its pod.
    pub(crate) name: String,
    /// What it belongs to, such as a Deployment. For our own components: `agent`, `gateway` or `dns`.
    pub(crate) workload: String,
    pub(crate) role: Role,
    admin: Listener,
    /// Set in a fleet, where the process may have its own network namespace.
    fleet: Option<Fleet>,
}

impl Installation {
    /// Every process of every cluster.
    pub(crate) fn controlled(&self) -> Vec<Controlled> {
        let fleet = match &self.backend {
            Backend::Fleet(fleet) => Some(fleet),
            Backend::Kubernetes(_) | Backend::Hosts(_) => None,
        };
        self.clusters.iter().flat_map(|cluster| processes(cluster, fleet)).collect()
    }
}

fn processes(cluster: &Cluster, fleet: Option<&Fleet>) -> Vec<Controlled> {
    let process = |[namespace, name, workload]: [&str; 3], role, admin: &Listener| Controlled {
        cluster: cluster.name.clone(),
        namespace: namespace.to_owned(),
        name: name.to_owned(),
        workload: workload.to_owned(),
        role,
        admin: admin.clone(),
        fleet: fleet.cloned(),
    };
    let system = |workload, role| move |it: &Process| process([SYSTEM_NAMESPACE, &it.name, workload], role, &it.admin);
    let edges = cluster.edges.iter();
    let started = cluster.meshed().filter(|(_, sidecar)| !sidecar.is_starting);
    edges
        .map(|it| process([&it.namespace, &it.process.name, &it.workload], Role::Proxy, &it.process.admin))
        .chain(started.map(|(pod, it)| process([&pod.namespace, &pod.name, &pod.workload], Role::Proxy, &it.admin)))
        .chain(cluster.gateways.iter().map(system("gateway", Role::Gateway)))
        .chain(cluster.agents.iter().map(system("agent", Role::Other)))
        .chain(cluster.dns.iter().map(system("dns", Role::Other)))
        .collect()
}

impl Controlled {
    /// `<cluster>/<namespace>/<name>`.
    pub(crate) fn full_name(&self) -> String {
        format!("{}/{}/{}", self.cluster, self.namespace, self.name)
    }

    /// Sends a request whose answer is one document.
    pub(crate) async fn call<T: DeserializeOwned>(&self, path: &str, request: &(impl Serialize + Sync)) -> Result<T> {
        read(self.post(path, request).await?).await
    }

    /// Sends a request, and returns the body of a successful response. Dropping it closes the connection.
    pub(crate) async fn post(&self, path: &str, request: &(impl Serialize + Sync)) -> Result<Incoming> {
        let ControlAddress { address, instance } = self.locate().await?;
        let request = Request::post(path)
            .header("host", address.to_string())
            .header(INSTANCE_HEADER, instance)
            .body(Full::<Bytes>::from(serde_json::to_vec(request)?))?;
        let exchange = Box::pin(async { anyhow::Ok(http1_client::send(self.connect(address).await?, request).await?) });
        let response =
            tokio::time::timeout(TIMEOUT, exchange).await.context("its control listener did not respond")??;
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            StatusCode::MISDIRECTED_REQUEST => bail!("another process listens at {address}; {ELSEWHERE}"),
            status => Err(anyhow!(read(response.into_body()).await.map_or(status.to_string(), |it: Failure| it.error))),
        }
    }

    async fn locate(&self) -> Result<ControlAddress> {
        let (status, body) = Box::pin(self.admin.get(GetControl::PATH, TIMEOUT)).await?;
        ensure!(status != StatusCode::NOT_FOUND, "its version has no control listener; upgrade it");

        let json = probe::http::parse_json(self.admin.address(), GetControl::PATH, (status, body))?;
        let control: Option<ControlAddress> = serde_json::from_value(json).context("invalid control address")?;
        let control = control.context("it could not open its control listener; see its log")?;
        ensure!(control.address.ip().is_loopback(), "its control address {} is not on loopback", control.address);
        Ok(control)
    }

    async fn connect(&self, address: SocketAddr) -> Result<Connection> {
        if let Listener::Forwarded(admin) = &self.admin {
            return admin.connect_to_port(address.port()).await;
        }
        let socket = self.fleet.as_ref().map(|fleet| fleet.socket_beside(self.admin.address().ip())).transpose()?;
        let stream = match socket.flatten() {
            Some(socket) => socket.connect(address).await?,
            None => TcpStream::connect(address)
                .await
                .with_context(|| format!("cannot connect to {address}; {ELSEWHERE}"))?,
        };
        Ok(Box::new(stream))
    }
}

async fn read<T: DeserializeOwned>(body: Incoming) -> Result<T> {
    let body = tokio::time::timeout(TIMEOUT, Limited::new(body, DOCUMENT_MAX).collect()).await?;
    Ok(serde_json::from_slice(&body.map_err(|error| anyhow!(error))?.to_bytes())?)
}
