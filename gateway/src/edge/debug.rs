//! The debug pages of an edge gateway.

use std::future::ready;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use admin_api::edge::GetListeners;
use admin_api::proxy::{Explain, Explanation, GetEndpoints, GetPools, GetStreams, GetView, ProxyView, RequestQuery};
use admin_api::{Failure, Raw};
use mesh::model::{Listener, ServerTlsMode};
use mesh::request::{EXTERNAL_ADDRESS, client_scheme, remote_ip};
use proxy::outbound::debug::{self, DebugRequest};
use proxy::outbound::{PolicyVerdict, RequestContext};
use proxy::records::redact::without_credentials;
use telemetry::Admin;

use super::Edge;
use super::servers::{listener, select_server};

const EXPLAIN_HINT: &str =
    "/debug/explain?host=shop.example.com&port=443; more: method=, path=, headers= (one `name: value` a line), claims=";

impl Edge {
    /// Adds the debug pages and the health path.
    pub(crate) fn admin(self: &Arc<Self>, admin: Admin) -> Admin {
        let [listed, viewed, ranked, pooled] = [self.clone(), self.clone(), self.clone(), self.clone()];
        let explaining = self.clone();
        let checked = self.clone();
        let streaming = self.clone();
        admin
            .with_serving(move || {
                let outbound = checked.outbound.clone();
                async move { outbound.turns_visitors_away().await }
            })
            .document(move |GetStreams| ready(streaming.outbound.streams()))
            .document(move |Explain(query)| {
                let edge = explaining.clone();
                async move { edge.explain(&query).await.into() }
            })
            .document(move |GetListeners| ready(listed.rows()))
            .document(move |GetView| {
                ready(ProxyView { age_ms: None, view: (&without_credentials(&viewed.view())).into() })
            })
            .document(move |GetEndpoints| ready(ranked.outbound.endpoints()))
            .document(move |GetPools| ready(pooled.outbound.pools()))
    }

    /// Explains a request of a client at a port: the gateway's own policies, then the routes. The client's address is
    /// taken from `x-forwarded-for`; without that header, rules about addresses do not match.
    async fn explain(&self, query: &RequestQuery) -> Result<Explanation, Failure> {
        let view = self.view();
        let mut described =
            DebugRequest::from_query(query, view.paths()).map_err(|error| Failure::new(error, EXPLAIN_HINT))?;
        let port = described.request.port;
        let Some(workload) = view.workload.clone() else {
            return Err(Failure::new("the gateway has not received its configuration yet", ""));
        };
        let of_udp = || workload.config.gateway.as_ref()?.udp_listener(port);
        let Some(listener) = (if described.udp { of_udp() } else { listener(&view, port) }) else {
            let transport = if described.udp { "UDP " } else { "" };
            return Err(Failure::new(
                format!("no Gateway opens {transport}port {port}"),
                "use a port of a Gateway, such as 443",
            ));
        };
        let protocol = ClientProtocol::for_host(listener, &described.request.host)
            .map_err(|error| Failure::new(error, "add the host to a server of a Gateway"))?;
        let hops = workload.config.inbound.trusted_hops;
        let scheme = protocol.scheme.map(|own| client_scheme(&described.request.headers, own, hops));
        described.hops = hops.max(1);
        described.request.sni = protocol.tls.then(|| described.request.host.clone());
        let client = remote_ip(&described.request.headers, Ipv4Addr::UNSPECIFIED.into(), described.hops);
        described.request.headers.insert(EXTERNAL_ADDRESS, proxy::http::headers::address_value(client));
        let request_context = RequestContext {
            port,
            source: SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)),
            remote_ip: None,
            destination_ip: None,
            sni: protocol.tls.then(|| Arc::from(described.request.host.as_str())),
            scheme: scheme.unwrap_or("http"),
            connection_scheme: protocol.scheme.unwrap_or("http"),
            peer: None,
            certificate: None,
            policy_verdict: PolicyVerdict::default(),
            claims: None,
            udp: described.udp,
        };
        let http = protocol.scheme.is_some();
        let decision = self.outbound.explain_at_gateway(&described.request, request_context, http).await;
        let limits = decision.rule.as_ref().and_then(|rule| rule.limits.as_deref());
        let admission = Raw::new(&debug::describe_policy(&view, &workload, &described, port, scheme, limits));
        Ok(Explanation {
            admission: Some(admission),
            ..debug::describe_route(&self.outbound, &described, &decision, http, None).await
        })
    }
}

/// The protocol of a client at a port, by the host that it names.
struct ClientProtocol {
    tls: bool,
    /// The scheme of requests, if the server parses HTTP.
    scheme: Option<&'static str>,
}

impl ClientProtocol {
    fn for_host(listener: &Listener, host: &str) -> Result<Self, String> {
        if listener.servers.iter().all(|server| server.tls.is_none()) {
            let http = listener.servers.first().is_some_and(|server| server.protocol.is_http());
            return Ok(Self { tls: false, scheme: http.then_some("http") });
        }
        let server = select_server(listener, Some(host)).ok_or_else(|| {
            format!("no server on port {} matches the host {host}: TLS handshakes are rejected", listener.port)
        })?;
        let passed = [ServerTlsMode::Passthrough, ServerTlsMode::AutoPassthrough];
        let ended = server.tls.as_ref().is_some_and(|tls| !passed.contains(&tls.mode));
        Ok(Self { tls: true, scheme: (ended && server.protocol.is_http()).then_some("https") })
    }
}
