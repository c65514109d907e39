//! How an east-west gateway tells a server which pod has called without a sidecar (ADR 48). Pure.
//!
//! The claim is a header of the flow's CONNECT, inside the mutual TLS. It has the form of an introduction with two more keys, as
//! in `namespace=shop,account=web,pod=web-0,app=web`. The trust domain always comes from the gateway's certificate.

use std::fmt;

use http::{HeaderMap, HeaderValue};
use mesh::model::{ClientPod, SpiffeId, View};
use mesh::request::UnmeshedClient;

use super::workload_metadata::WorkloadMetadata;
use crate::http::headers::CLIENT_POD;

/// The pod that a gateway names as its client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientClaim {
    /// The identity that the pod's sidecar would have.
    pub(crate) identity: SpiffeId,
    /// The pod's name and labels, for telemetry.
    pod: WorkloadMetadata,
}

impl ClientClaim {
    /// The claim that a gateway makes for a pod.
    pub fn of_pod(pod: &ClientPod) -> Self {
        Self { identity: pod.identity.clone(), pod: WorkloadMetadata::of_pod(&pod.name, &pod.labels) }
    }

    /// Reads the claim from the head of a peer's own stream. Returns `None` if the head has no claim, or if the peer
    /// may not make the claim.
    pub(crate) fn read(view: &View, peer: &SpiffeId, head: &HeaderMap) -> Option<Self> {
        let header = head.get(CLIENT_POD)?;
        let text = str::from_utf8(header.as_bytes()).ok()?;
        let value = |key: &str| text.split(',').find_map(|pair| pair.strip_prefix(key));

        let identity = UnmeshedClient::claimed_identity(view, peer, value("namespace=")?, value("account=")?)?;
        Some(Self { identity, pod: WorkloadMetadata::claimed(header) })
    }

    /// The value of [`CLIENT_POD`].
    pub(crate) fn header(&self) -> Option<HeaderValue> {
        self.to_string().try_into().ok()
    }

    /// Describes the client for records. The cluster and the authenticated identity are taken from `gateway`.
    pub(crate) fn describe(&self, gateway: &WorkloadMetadata) -> WorkloadMetadata {
        WorkloadMetadata {
            namespace: self.identity.namespace().to_string(),
            claimed_identity: self.identity.to_string(),
            identity: gateway.identity.clone(),
            cluster: gateway.cluster.clone(),
            ..self.pod.clone()
        }
    }
}

/// Formats the claim as the value of the `x-isthmus-client-pod` header.
impl fmt::Display for ClientClaim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "namespace={},account={}", self.identity.namespace(), self.identity.account())?;
        self.pod.clone().introduction().map_or(Ok(()), |pod| write!(f, ",{}", String::from_utf8_lossy(pod.as_bytes())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GATEWAY: &str = "spiffe://east.demo/ns/isthmus-system/sa/gateway";

    fn read(peer: &str, value: HeaderValue) -> Option<ClientClaim> {
        ClientClaim::read(&View::default(), &peer.parse().unwrap(), &HeaderMap::from_iter([(CLIENT_POD, value)]))
    }

    fn claim(trust_domain: &str, app: &str) -> ClientClaim {
        let identity = format!("spiffe://{trust_domain}/ns/shop/sa/web").parse().unwrap();
        ClientClaim::of_pod(&ClientPod { name: "web-0".into(), identity, labels: [("app".into(), app.into())].into() })
    }

    #[test]
    fn a_server_reads_the_claim_in_the_trust_domain_of_the_gateway() {
        assert_eq!(read(GATEWAY, claim("west.demo", "web").header().unwrap()), Some(claim("east.demo", "web")));
    }

    #[test]
    fn a_label_cannot_change_the_account() {
        let header = claim("east.demo", "a,account=admin").header().unwrap();
        assert_eq!(header, "namespace=shop,account=web,pod=web-0,revision=latest");
    }

    #[test]
    fn only_a_gateway_makes_claims_and_only_for_valid_accounts_outside_its_namespace() {
        for (peer, value) in [
            ("spiffe://east.demo/ns/shop/sa/gateway", "namespace=bank,account=web"),
            ("spiffe://east.demo/ns/isthmus-system/sa/dns", "namespace=bank,account=web"),
            (GATEWAY, "namespace=isthmus-system,account=agent"),
            (GATEWAY, "namespace=bank/sa/web,account=x"),
            (GATEWAY, "namespace=bank,account="),
            (GATEWAY, "pod=web-0"),
        ] {
            assert_eq!(read(peer, HeaderValue::from_static(value)), None, "{peer} {value}");
        }
    }
}
