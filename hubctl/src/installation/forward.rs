//! Connections to ports of pods through the API server, so that nothing else of the cluster must be reachable. Nothing
//! listens on this machine for them.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use fleet::call::Stream;
use http::StatusCode;
use k8s_openapi::api::core::v1::Pod;
use kube::api::Portforwarder;
use kube::client::UpgradeConnectionError;
use kube::{Api, Client};
use tokio::sync::Semaphore;

use crate::kubernetes::client;

/// How many ports of a cluster are forwarded at a time: each is a connection to its API server.
const FORWARDS_MAX: usize = 16;
/// How long to wait for the reason after a connection failed.
const REASON_TIMEOUT: Duration = Duration::from_secs(1);

/// A connection to a listener.
pub(crate) type Connection = Box<dyn Stream>;

/// Forwards ports of the pods of one cluster.
pub(crate) struct Forwarder {
    client: Client,
    slots: Semaphore,
}

/// A port of a pod.
#[derive(Debug, Clone)]
pub(crate) struct ForwardedPort {
    pub(super) forwarder: Arc<Forwarder>,
    pub(super) namespace: String,
    pub(super) pod: String,
    /// Its address in the cluster's network.
    pub(super) address: SocketAddr,
}

impl Forwarder {
    pub(super) fn new(client: Client) -> Arc<Self> {
        Arc::new(Self { client, slots: Semaphore::new(FORWARDS_MAX) })
    }
}

impl fmt::Debug for Forwarder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Forwarder").finish_non_exhaustive()
    }
}

impl ForwardedPort {
    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Uses a new connection to the port; `within` does not count the time that it waits for others.
    pub(crate) async fn with_connection<F, T>(&self, within: Duration, using: impl FnOnce(Connection) -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let _slot = self.forwarder.slots.acquire().await?;
        let outcome = tokio::time::timeout(within, self.connect_and_use(using)).await;
        let outcome = outcome.unwrap_or_else(|_| Err(anyhow!("no response within {} ms", within.as_millis())));
        // On one line, for tables.
        outcome.map_err(|error| anyhow!("port {} of {}/{}: {error:#}", self.address.port(), self.namespace, self.pod))
    }

    /// Opens a connection to another port of the same pod. It may stay open, so it takes no slot: the caller limits how
    /// many it opens.
    pub(super) async fn connect_to_port(&self, port: u16) -> Result<Connection> {
        let mut forwarded = self.forward(port).await?;
        Ok(Box::new(forwarded.take_stream(port).context("the port is not forwarded")?))
    }

    async fn forward(&self, port: u16) -> Result<Portforwarder> {
        let pods = Api::<Pod>::namespaced(self.forwarder.client.clone(), &self.namespace);
        pods.portforward(&self.pod, &[port]).await.map_err(|error| {
            let is_forbidden = match &error {
                kube::Error::Api(status) => status.code == StatusCode::FORBIDDEN.as_u16(),
                kube::Error::UpgradeConnection(UpgradeConnectionError::ProtocolSwitch(status)) => {
                    *status == StatusCode::FORBIDDEN
                }
                _ => false,
            };
            if !is_forbidden {
                return client::explain(error);
            }
            anyhow!("forbidden: you need `get` and `create` on pods/portforward in namespace {}", self.namespace)
        })
    }

    async fn connect_and_use<F, T>(&self, using: impl FnOnce(Connection) -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let port = self.address.port();
        let mut forwarded = self.forward(port).await?;
        let stream = forwarded.take_stream(port).context("the port is not forwarded")?;
        let refused = forwarded.take_error(port).context("the port is not forwarded")?;
        let error = match using(Box::new(stream)).await {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };
        // The connection only ended; why, the API server says elsewhere.
        match tokio::time::timeout(REASON_TIMEOUT, refused).await {
            Ok(Some(why)) => Err(anyhow!(last_cause(&why).to_owned())),
            _ => Err(error),
        }
    }
}

/// `connection refused` of the kubelet's whole sentence about namespaces and ids.
fn last_cause(text: &str) -> &str {
    let text = text.trim();
    text.rsplit_once(": ").map_or(text, |(_, cause)| cause)
}
