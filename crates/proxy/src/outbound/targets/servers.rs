//! What records say about the server of a request or flow.

use std::sync::Arc;

use mesh::model::{Labels, SpiffeId, View};
use mesh::request::{RouteDecision, Target};

use crate::records::access::{self, GatewayPath, Party, Server, WorkloadMetadata};
use crate::transport::pool::peer::PeerConnection;

/// The label of a server without a sidecar, for access records.
fn unmeshed_server_label(target: &Target, via: Option<&GatewayPath>) -> Option<Arc<str>> {
    let Target::Remote { cluster, unmeshed: true, .. } = target else { return None };
    let gateway = via.map(|via| via.gateway.as_str()).unwrap_or_default();
    Some(access::unmeshed(&format!("{cluster}/{gateway}")))
}

/// What is known about the server at the other end of a connection to a sidecar.
pub(crate) fn server_over(
    view: &Arc<View>,
    decision: &RouteDecision,
    target: &Target,
    connection: &PeerConnection,
    upstream: impl FnOnce() -> String,
) -> Arc<Server> {
    connection
        .server
        .get(view, &decision.service, || Arc::new(connected_server(view, decision, target, connection, upstream())))
}

/// Like [`server_over`], without the cache.
pub(crate) fn connected_server(
    view: &View,
    decision: &RouteDecision,
    target: &Target,
    connection: &PeerConnection,
    upstream: String,
) -> Server {
    let identity = connection.peer.as_ref().map(|peer| &peer.id);
    Server {
        party: server_party(view, decision, target, &connection.endpoint, identity),
        upstream: upstream.into(),
        via: connection.via.clone(),
        mutual_tls: identity.is_some(),
        unmeshed: unmeshed_server_label(target, connection.via.as_deref()),
        is_unreached: false,
    }
}

/// What is known about a server to which no connection could be made.
pub(crate) fn unreached_server(view: &View, decision: &RouteDecision, target: &Target) -> Server {
    let (pod, upstream) = match target {
        Target::Local { endpoint, address, .. } => (endpoint.as_str(), address.to_string()),
        Target::Hostname { host, port, .. } => (host.as_str(), format!("{host}:{port}")),
        Target::Remote { pod, .. } => (pod.as_deref().unwrap_or_default(), String::new()),
    };
    let mut workload = (*server_party(view, decision, target, pod, None)).clone();
    if let Some(cluster) = target.cluster() {
        workload.cluster = cluster.to_string();
    }
    Server { party: workload.into(), upstream: upstream.into(), is_unreached: true, ..Server::default() }
}

/// The server, by the labels of a target and an authenticated identity.
pub(crate) fn server_party(
    view: &View,
    decision: &RouteDecision,
    target: &Target,
    pod: &str,
    identity: Option<&SpiffeId>,
) -> Party {
    let service = decision.service.as_ref().and_then(|name| view.services.get(name));
    let labels = match target {
        Target::Local { endpoint, .. } => service
            .and_then(|service| service.endpoints.iter().find(|known| known.name == *endpoint))
            .map(|known| &*known.labels),
        Target::Hostname { .. } => None,
        Target::Remote { group, .. } => Some(&group.labels),
    };
    let WorkloadMetadata { namespace, identity, cluster, .. } = match identity {
        Some(identity) => WorkloadMetadata::of_peer(view, identity),
        None => WorkloadMetadata {
            namespace: decision.service.as_ref().map(|service| service.namespace().to_string()).unwrap_or_default(),
            ..WorkloadMetadata::local(None, view.cluster(), None)
        },
    };
    WorkloadMetadata { namespace, identity, cluster, ..WorkloadMetadata::of_pod(pod, labels.unwrap_or(&Labels::new())) }
        .into()
}
