//! The sidecar's admin API: readiness, metrics, and its decisions.

use discovery::Client;
use mesh::request::PortScope;
use proxy::inbound::Inbound;
use proxy::outbound::Outbound;
use proxy::outbound::debug::{self, DebugRequest, to_json};
use serde_json::{Value, json};
use telemetry::{Admin, Query, Readiness, Registry};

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
    let inbound = inbound.clone();
    Admin::new(registry, readiness)
        .route("/debug/plain-text", move |_| std::future::ready(to_json(&inbound.plain_text_clients())))
        .route("/debug/explain", move |query| {
            let (client, outbound) = (explained.clone(), explaining.clone());
            async move { explain(&client, &outbound, scope, &query).await }
        })
        .route("/debug/authorize", move |query| {
            let client = authorized.clone();
            async move {
                let view = client.view().borrow().clone();
                match DebugRequest::from_query(&query, view.paths()) {
                    Ok(debug_request) => debug::describe_authorization(&view, &debug_request, scope),
                    Err(error) => debug::error_response(error, AUTHORIZE_HINT),
                }
            }
        })
        .route("/debug/view", move |_| {
            let client = viewed.clone();
            async move {
                let view = client.view().borrow().clone();
                json!({"age_ms": age(&client), "view": to_json(&*view)})
            }
        })
        .route("/debug/endpoints", move |_| {
            let outbound = endpoints.clone();
            async move { to_json(&outbound.endpoints()) }
        })
        .route("/debug/pools", move |_| {
            let outbound = pooled.clone();
            async move { to_json(&outbound.pools()) }
        })
}

/// The route of the workload's next request to a host. A request without method and path is a connection, unless the
/// port's protocol is HTTP: then it is `GET /`. With an SNI it is a TLS connection.
async fn explain(client: &Client, outbound: &Outbound, scope: PortScope, query: &Query) -> Value {
    let mut debug_request = match DebugRequest::from_query(query, client.view().borrow().paths()) {
        Ok(debug_request) => debug_request,
        Err(error) => return debug::error_response(error, EXPLAIN_HINT),
    };
    // Without capture clients send an absolute target, which takes precedence (RFC 9112, section 3.2.2).
    let host_ignored = matches!(scope, PortScope::Declared) && debug_request.request.headers.remove("host").is_some();
    let request = &debug_request.request;
    if request.host.is_empty() {
        return debug::error_response("host is required", EXPLAIN_HINT);
    }
    if debug_request.udp {
        let decision = outbound.explain_datagrams(request).await;
        return debug::describe_route(&debug_request, &decision, false, age(client));
    }
    let plain = outbound.decide(&request.host, request.port).await;
    let tls = request.sni.is_some() && !debug_request.http;
    let http = !tls && (debug_request.http || plain.protocol.is_http() || plain.service.is_none());
    let decision = match (tls, http) {
        (true, _) => outbound.explain_connection(request).await,
        (_, true) => outbound.explain(request).await,
        (false, false) => plain,
    };
    let mut answer = debug::describe_route(&debug_request, &decision, http, age(client));
    if let Some(because) = answer["because"].as_array_mut().filter(|_| host_ignored) {
        because.push(json!("this sidecar is an explicit proxy, which routes by the URL and ignores the Host header"));
    }
    answer["division"] = to_json(&outbound.division(&decision));
    answer
}

fn age(client: &Client) -> Option<u64> {
    client.age().map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX))
}
