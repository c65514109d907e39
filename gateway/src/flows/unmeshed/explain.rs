//! What the gateway would do for an unmeshed client or server, for `hubctl explain`. Nothing is sent or counted.

use admin_api::Failure;
use admin_api::gateway::{AuthorizeUnmeshed, ClientExplanation, ExplainClient};
use admin_api::proxy::Authorization;
use mesh::model::{CLUSTER_ZONE, Reason, Service, View};
use mesh::request::{PortScope, admit_unmeshed_client};
use proxy::outbound::debug::{DebugRequest, describe_authorization, describe_route};
use proxy::records::access::ClientClaim;

use super::clients::ListenerContext;

const CLIENT_HINT: &str =
    "pass source, host and port, as in ?source=10.1.0.7&host=db.shop.svc.clusterset.local&port=5432";
const SERVER_HINT: &str = "pass pod and port, as in ?pod=shop/db-0&port=5432";

/// Explains a connection of an unmeshed client: which pod has its address, whether the gateway would forward it, and
/// where to.
pub(crate) async fn client(context: &ListenerContext, query: ExplainClient) -> Result<ClientExplanation, Failure> {
    let ExplainClient { source, request } = query;
    let source = source.ok_or_else(|| Failure::new("source is required and must be an IP address", CLIENT_HINT))?;
    let request = DebugRequest::from_query(&request, Default::default()).map_err(|it| Failure::new(it, CLIENT_HINT))?;

    let client = context.identifier.if_known(source).await;
    let decision = context.outbound.decide(&request.request.host, request.request.port).await;

    let route = describe_route(&context.outbound, &request, &decision, false, None).await;
    let view = context.views.borrow().clone();
    let admitted = decision.service.as_ref().ok_or(Reason::UnknownService);
    let admitted = admitted.and_then(|service| admit_unmeshed_client(&view, service, decision.port, &client));
    let service = decision.service.as_ref().and_then(|name| view.services.get(name));
    Ok(ClientExplanation {
        bypasses_gateways: service
            .is_none_or(|service| bypasses_gateways(service, &request.request.host, decision.port)),
        identity: client.as_ref().ok().map(|pod| pod.identity.to_string()),
        claim: client.as_ref().ok().map(|pod| ClientClaim::of_pod(pod).to_string()),
        unidentified: client.err().map(|why| why.to_string()),
        denied: admitted.err().map(|reason| reason.to_string()),
        route,
    })
}

/// Whether kube-proxy handles a connection to a service without the gateways, as [`mesh::model::virtual_ports`] describes.
fn bypasses_gateways(service: &Service, host: &str, port: u16) -> bool {
    if host.trim_end_matches('.').ends_with(CLUSTER_ZONE) {
        return service.failover_listener(port).is_none();
    }
    !service.listeners.contains_key(&port) && service.clusterset_endpoints().iter().any(|endpoint| endpoint.ready)
}

/// The verdict of the policies of an unmeshed pod that the gateway serves.
pub(crate) fn server(view: &View, query: &AuthorizeUnmeshed) -> Result<Authorization, Failure> {
    let unknown = || Failure::new(format!("the gateway serves no pod {:?}", query.pod), SERVER_HINT);
    let view = view.unmeshed_workloads.get(&query.pod).ok_or_else(unknown)?.view(view);

    let request = DebugRequest::from_query(&query.request, view.paths()).map_err(|it| Failure::new(it, SERVER_HINT))?;
    describe_authorization(&view, &request, PortScope::Declared)
}
