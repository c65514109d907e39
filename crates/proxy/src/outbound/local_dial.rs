//! Connections to the sidecars of pods in the local cluster.

use std::net::SocketAddr;
use std::time::Duration;

use mesh::model::Endpoint;
use mesh::request::RouteDecision;

use super::Engine;
use super::target_key::TargetKey;
use crate::doubts::Subject;
use crate::error::UpstreamError;
use crate::http2::{IsRemoved, Settings, Watchdog};
use crate::transport::pool::local::{self, LocalKey};
use crate::transport::pool::peer::PeerConnection;

/// A pod with a sidecar.
#[derive(Clone, Copy)]
pub(crate) struct LocalPod<'a> {
    pub(crate) name: &'a str,
    /// Where its application listens.
    pub(crate) address: SocketAddr,
    pub(crate) key: &'a LocalKey,
}

impl Engine {
    /// Connects to the sidecar of a pod. The dial may outlive its call.
    pub(crate) fn dial_local(
        &self,
        decision: &RouteDecision,
        pod: LocalPod<'_>,
        settings: Settings,
    ) -> impl Future<Output = Result<PeerConnection, UpstreamError>> + Send + use<> {
        let subject = Subject::Proxy(pod.key.address);
        let doubts = self.doubts().clone();
        let watchdog = Some(Watchdog::local(doubts.clone(), subject.clone()));
        let settings = Settings { is_removed: self.is_endpoint_removed(decision, pod.key), watchdog, ..settings };

        let dialer = self.config.dialer;
        let credentials = self.config.credentials.clone();
        let keep_alive = decision.policy.pool.keep_alive;
        let timeout = decision.connect_timeout;
        let health = self.health.clone();
        let target = TargetKey::Local(pod.address);
        let key = pod.key.clone();
        let endpoint = pod.name.to_owned();

        async move {
            // A missing certificate says nothing about the pod.
            local::wait_for_identity(&credentials).await?;

            let name = key.address.to_string();
            let dial = local::connect(dialer, &credentials, (&key, &name), timeout, keep_alive.as_ref(), settings);
            let on_silence = |_: &_| health.record_unreachable(&target);
            let mut connection = doubts.watch_dial(subject, Duration::ZERO, dial, on_silence).await?;
            connection.endpoint = endpoint;
            Ok(connection)
        }
    }

    /// Whether the service of a decision no longer lists the pod of a sidecar. A view may drop a whole service that is not in
    /// use, so its absence says nothing.
    fn is_endpoint_removed(&self, decision: &RouteDecision, key: &LocalKey) -> IsRemoved {
        let (directory, service, ip) = (self.config.directory.clone(), decision.service.clone(), key.address.ip());
        IsRemoved::new(move || {
            let view = directory.view();
            let is_pod = |endpoint: &Endpoint| endpoint.address == ip || endpoint.other_addresses.contains(&ip);
            let service = service.as_ref().and_then(|name| view.services.get(name));
            service.is_some_and(|service| !service.endpoints.iter().any(is_pod))
        })
    }
}
