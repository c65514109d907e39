//! Connections to ports of pods through the API server, so that nothing else of the cluster must be reachable. Nothing
//! listens on this machine for them.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use http::StatusCode;
use k8s_openapi::api::core::v1::Pod;
use kube::api::Portforwarder;
use kube::client::UpgradeConnectionError;
use kube::{Api, Client};
use probe::call::Stream;
use tokio::sync::Semaphore;
use tokio::time::timeout;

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
    /// Whether the pod passed the kubelet's probes when it was listed.
    pub(super) is_pod_ready: bool,
}

/// Why a forwarded port gave no answer.
#[derive(Debug)]
pub(crate) struct ForwardError {
    pub(crate) cause: ForwardCause,
    is_pod_ready: bool,
    message: String,
}

/// How far a forwarded connection got.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ForwardCause {
    /// The API server or the kubelet did not open it.
    NotOpened,
    /// It stalled or broke, on the way or in the pod.
    NoAnswer,
    /// Nothing listens on the pod's port.
    Refused,
}

impl ForwardError {
    /// Whether nothing shows that the pod is at fault.
    pub(crate) fn is_inconclusive(&self) -> bool {
        self.is_pod_ready && self.cause != ForwardCause::Refused
    }
}

impl fmt::Display for ForwardError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for ForwardError {}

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

    /// Uses a new connection to the port; `within` applies to opening it and again to using it, and does not count the
    /// time that it waits for others. Fails with a [`ForwardError`].
    pub(crate) async fn with_connection<F, T>(&self, within: Duration, using: impl FnOnce(Connection) -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let _slot = self.forwarder.slots.acquire().await?;
        let (port, silent) = (self.address.port(), format!("no response within {} ms", within.as_millis()));
        let mut forwarded = match timeout(within, self.forward(port)).await {
            Ok(forwarded) => forwarded.map_err(|error| self.error(ForwardCause::NotOpened, &format!("{error:#}")))?,
            Err(_) => return Err(self.error(ForwardCause::NotOpened, &format!("the API server gave {silent}"))),
        };
        let stream = forwarded.take_stream(port).context("the port is not forwarded")?;
        let reason = forwarded.take_error(port).context("the port is not forwarded")?;
        let (seen, reason_timeout) = match timeout(within, using(Box::new(stream))).await {
            Ok(Ok(value)) => return Ok(value),
            Ok(Err(error)) => (format!("{error:#}"), REASON_TIMEOUT),
            Err(_) => (silent, Duration::ZERO),
        };
        // The connection only ended; why, the kubelet says elsewhere, and only in words.
        Err(match timeout(reason_timeout, reason).await {
            Ok(Some(why)) if why.to_lowercase().contains("connection refused") => {
                self.error(ForwardCause::Refused, last_cause(&why))
            }
            Ok(Some(why)) => self.error(ForwardCause::NoAnswer, last_cause(&why)),
            _ => self.error(ForwardCause::NoAnswer, &seen),
        })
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

    fn error(&self, cause: ForwardCause, why: &str) -> anyhow::Error {
        // On one line, for tables.
        let message = format!("port {} of {}/{}: {why}", self.address.port(), self.namespace, self.pod);
        ForwardError { cause, is_pod_ready: self.is_pod_ready, message }.into()
    }
}

/// `connection refused` of the kubelet's whole sentence about namespaces and ids.
fn last_cause(text: &str) -> &str {
    let text = text.trim();
    text.rsplit_once(": ").map_or(text, |(_, cause)| cause)
}
