//! Explains a call from a pod without a sidecar, for which an east-west gateway acts as the client's proxy.

use admin_api::gateway::{ClientExplanation, ExplainClient};
use admin_api::proxy::RequestQuery;
use anyhow::Result;
use hint::Hint;
use mesh::model::CLUSTER_ZONE;
use serde_json::{Value, json};

use crate::commands::proxy::ADMIN_TIMEOUT;
use crate::installation::{Process, UnmeshedPod};

/// A gateway's explanation of a call from an unmeshed client in its cluster.
pub(super) struct GatewayVerdict<'a> {
    pub(super) gateway: &'a Process,
    pub(super) answer: ClientExplanation,
}

/// Asks the gateways of the pod's cluster to explain the request, and returns the first explanation.
pub(super) async fn ask_gateway<'a>(pod: &UnmeshedPod<'a>, request: &RequestQuery) -> Result<GatewayVerdict<'a>> {
    if request.udp {
        return Err(Hint::error("gateways forward no UDP for pods without a sidecar", "give the pod a sidecar"));
    }
    let request = RequestQuery { host: qualified(&request.host, &pod.namespace), ..request.clone() };
    let query = ExplainClient { source: Some(pod.address), request };

    let mut last_error = "the cluster has no gateway".to_owned();
    for gateway in &pod.cluster.gateways {
        match gateway.admin.get_document(&query, ADMIN_TIMEOUT).await.map(admin_api::Answer::into_result) {
            Ok(Ok(answer)) if answer.bypasses_gateways => return Err(bypass_error(pod, &query.request.host)),
            Ok(Ok(answer)) => return Ok(GatewayVerdict { gateway, answer }),
            Ok(Err(failure)) => last_error = failure.error,
            Err(error) => last_error = format!("{error:#}"),
        }
    }
    let message = format!("{} has no sidecar, and no gateway returned an explanation: {last_error}", pod.name);
    Err(Hint::error(message, "run `hubctl check`"))
}

fn bypass_error(pod: &UnmeshedPod<'_>, host: &str) -> anyhow::Error {
    Hint::error(
        format!("{} has no sidecar, and its call to {host} does not pass a gateway", pod.name),
        "to reach another cluster, allow unmeshed clients in a ClusterTrafficPolicy, and call the clusterset name of an \
         imported service or a global Service without ready local pods",
    )
}

/// Completes a short name as the pod's resolver would. The gateway would otherwise complete it with its own namespace.
fn qualified(host: &str, namespace: &str) -> String {
    match host.split('.').collect::<Vec<_>>()[..] {
        [_] => format!("{host}.{namespace}.svc.{CLUSTER_ZONE}"),
        [_, _] => format!("{host}.svc.{CLUSTER_ZONE}"),
        [_, _, "svc"] => format!("{host}.{CLUSTER_ZONE}"),
        _ => host.to_owned(),
    }
}

/// The client's side of an explanation.
pub(super) struct UnmeshedClient {
    /// The client's pod, as `<namespace>/<name>`.
    pod: String,
    address: String,
    /// The gateway that explained the call, as `<cluster>/<name>`.
    gateway: String,
    identity: Option<String>,
    unidentified: Option<String>,
    denied: Option<String>,
}

impl UnmeshedClient {
    pub(super) fn new(pod: &UnmeshedPod<'_>, GatewayVerdict { gateway, answer }: &GatewayVerdict<'_>) -> Self {
        Self {
            pod: format!("{}/{}", pod.namespace, pod.name),
            address: pod.address.to_string(),
            gateway: format!("{}/{}", pod.cluster.name, gateway.name),
            identity: answer.identity.clone(),
            unidentified: answer.unidentified.clone(),
            denied: answer.denied.clone(),
        }
    }

    pub(super) fn document(&self) -> Value {
        let Self { pod, address, gateway, identity, unidentified, denied } = self;
        json!({
            "pod": pod, "address": address, "gateway": gateway, "claimedIdentity": identity,
            "unidentified": unidentified, "denied": denied,
        })
    }

    pub(super) fn render(&self) -> String {
        let Self { pod, address, gateway, identity, unidentified, denied } = self;
        let verdict = denied.as_ref().map_or("allows it".to_owned(), |why| format!("denies: {why}"));
        let known = match identity {
            Some(identity) => format!("identified by its address as {identity}"),
            None => format!("not identified: {}", unidentified.as_deref().unwrap_or_default()),
        };
        format!(
            "client    {pod} at {address} has no sidecar: the first hop, to the gateway, is plain text\n\
             gateway   {gateway} {verdict}\n  - the client is {known}\n"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_names_are_in_the_namespace_of_the_pod() {
        for host in ["db", "db.shop", "db.shop.svc", "db.shop.svc.cluster.local"] {
            assert_eq!(qualified(host, "shop"), "db.shop.svc.cluster.local");
        }
        assert_eq!(qualified("db.example.com", "shop"), "db.example.com");
    }
}
