//! The sidecar's admin API: readiness, metrics, and its decisions.

use std::future::ready;

use admin_api::Failure;
use admin_api::proxy::{Explain, Explanation, GetEndpoints, GetPools, GetStreams, GetView, ProxyView, RequestQuery};
use admin_api::sidecar::{Authorize, GetPlainText};
use discovery::Client;
use mesh::request::PortScope;
use proxy::inbound::Inbound;
use proxy::outbound::Outbound;
use proxy::outbound::debug::{self, DebugRequest};
use proxy::records::redact::without_credentials;
use telemetry::{Admin, Readiness, Registry};

const EXPLAIN_HINT: &str = "/debug/explain?host=reviews.default&port=9080; more: method=, path=, headers= (one `name: value` a line), sni=, transport=udp";
const AUTHORIZE_HINT: &str = "/debug/authorize?port=9080&peer=spiffe://…; more: host=, method=, path=, headers=, transport=udp, claims= (a JSON object)";

/// The admin API of a sidecar.
pub(crate) fn admin_api(
    client: &Client,
    (inbound, outbound): (&Inbound, &Outbound),
    scope: PortScope,
    registry: Registry,
    readiness: Readiness,
) -> Admin {
    let (explained, explaining) = (client.clone(), outbound.clone());
    let (authorized, viewed) = (client.clone(), client.clone());
    let (pooled, endpoints) = (outbound.clone(), outbound.clone());
    let streaming = outbound.clone();
    let inbound = inbound.clone();
    Admin::new(registry, readiness)
        .document(move |GetPlainText| ready(inbound.plain_text_clients()))
        .document(move |GetStreams| ready(streaming.streams()))
        .document(move |Explain(query)| {
            let (client, outbound) = (explained.clone(), explaining.clone());
            async move { explain(&client, &outbound, scope, &query).await.into() }
        })
        .document(move |Authorize(query)| {
            let view = authorized.view().borrow().clone();
            let request = DebugRequest::from_query(&query, view.paths());
            let request = request.map_err(|error| Failure::new(error, AUTHORIZE_HINT));
            ready(request.and_then(|request| debug::describe_authorization(&view, &request, scope)).into())
        })
        .document(move |GetView| {
            let view = viewed.view().borrow().clone();
            ready(ProxyView { age_ms: Some(age(&viewed)), view: (&without_credentials(&view)).into() })
        })
        .document(move |GetEndpoints| ready(endpoints.endpoints()))
        .document(move |GetPools| ready(pooled.pools()))
}

/// The route of the workload's next request to a host. A request without method and path is a connection, unless the
/// port's protocol is HTTP: then it is `GET /`. With an SNI it is a TLS connection.
async fn explain(
    client: &Client,
    outbound: &Outbound,
    scope: PortScope,
    query: &RequestQuery,
) -> Result<Explanation, Failure> {
    let paths = client.view().borrow().paths();
    let mut debug_request =
        DebugRequest::from_query(query, paths).map_err(|error| Failure::new(error, EXPLAIN_HINT))?;
    // Without capture clients send an absolute target, which takes precedence (RFC 9112, section 3.2.2).
    let host_ignored = matches!(scope, PortScope::Declared) && debug_request.request.headers.remove("host").is_some();
    let request = &debug_request.request;
    if request.host.is_empty() {
        return Err(Failure::new("host is required", EXPLAIN_HINT));
    }
    if debug_request.udp {
        let decision = outbound.explain_datagrams(request).await;
        return Ok(debug::describe_route(outbound, &debug_request, &decision, false, age(client)).await);
    }
    let plain = outbound.decide(&request.host, request.port).await;
    let tls = request.sni.is_some() && !debug_request.http;
    let http = !tls && (debug_request.http || plain.protocol.is_http() || plain.service.is_none());
    let decision = match (tls, http) {
        (true, _) => outbound.explain_connection(request).await,
        (_, true) => outbound.explain(request).await,
        (false, false) => plain,
    };
    let mut answer = debug::describe_route(outbound, &debug_request, &decision, http, age(client)).await;
    if host_ignored {
        let why = "this sidecar is an explicit proxy, which routes by the URL and ignores the Host header";
        answer.because.push(why.to_owned());
    }
    Ok(Explanation { division: Some(outbound.division(&decision)), ..answer })
}

fn age(client: &Client) -> Option<u64> {
    client.age().map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX))
}
