//! The labels by which a pod says that it is a gateway.

use mesh::model::Labels;

/// The label that identifies Istio's own gateways: `ingressgateway`, `egressgateway`.
pub(crate) const GATEWAY_LABEL: &str = "istio";
/// The label of the ingress and egress gateways that `hubctl` and the chart install.
pub const GATEWAY_ROLE_LABEL: &str = "gateway.isthmus.dev/role";

pub(super) fn is_labelled_as_gateway(labels: &Labels) -> bool {
    let names_role = |value: &String| ["gateway", "ingress", "egress"].iter().any(|role| value.contains(role));
    labels.contains_key(GATEWAY_ROLE_LABEL) || labels.get(GATEWAY_LABEL).is_some_and(names_role)
}
