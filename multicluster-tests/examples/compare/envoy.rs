//! Envoy configurations: sidecars of a client and of servers, and a gateway with SNI passthrough, as Istio deploys them.

use std::net::{Ipv4Addr, SocketAddr};

use multicluster_tests::Certificates;
use serde_json::{Value, json};

/// One way through two Envoys to a server.
#[derive(Clone, Copy)]
pub(crate) struct Hop {
    pub(crate) name: &'static str,
    /// Where the client's Envoy listens. The server's has this port plus [`SERVER_OFFSET`].
    pub(crate) client_port: u16,
    app_port: u16,
    /// Between the two, and to the application; `None`: they relay bytes.
    http2: Option<[bool; 2]>,
    /// Both write an access log, and the server's checks a policy.
    is_guarded: bool,
    /// The server's requires a token.
    is_authenticated: bool,
    /// Both report a span of every request.
    is_traced: bool,
    /// The relayed connections are streams of HTTP/2, as between our sidecars.
    is_tunnelled: bool,
    /// Both let requests upgrade to WebSockets.
    has_websockets: bool,
}

pub(crate) const HTTP1: Hop = Hop {
    name: "Envoy",
    client_port: 8001,
    app_port: 9080,
    http2: Some([false; 2]),
    is_guarded: false,
    is_authenticated: false,
    is_traced: false,
    is_tunnelled: false,
    has_websockets: false,
};
pub(crate) const HTTP1_OVER_HTTP2: Hop =
    Hop { name: "Envoy over HTTP/2", client_port: 8002, http2: Some([true, false]), ..HTTP1 };
pub(crate) const GUARDED: Hop = Hop { client_port: 8003, is_guarded: true, ..HTTP1 };
pub(crate) const GUARDED_OVER_HTTP2: Hop = Hop { client_port: 8004, is_guarded: true, ..HTTP1_OVER_HTTP2 };
pub(crate) const HTTP2: Hop = Hop { client_port: 8005, app_port: 9081, http2: Some([true; 2]), ..HTTP1 };
pub(crate) const GRPC: Hop = Hop { client_port: 8006, app_port: 9082, ..HTTP2 };
pub(crate) const TCP: Hop = Hop { client_port: 8007, app_port: 9000, http2: None, ..HTTP1 };
pub(crate) const TRACED: Hop = Hop { client_port: 8008, is_traced: true, ..HTTP1 };
pub(crate) const TRACED_OVER_HTTP2: Hop = Hop { client_port: 8009, is_traced: true, ..HTTP1_OVER_HTTP2 };
pub(crate) const TCP_OVER_HTTP2: Hop = Hop { name: "Envoy over HTTP/2", client_port: 8010, is_tunnelled: true, ..TCP };
pub(crate) const AUTHENTICATED: Hop = Hop { client_port: 8011, is_authenticated: true, ..HTTP1 };
pub(crate) const AUTHENTICATED_OVER_HTTP2: Hop = Hop { client_port: 8012, is_authenticated: true, ..HTTP1_OVER_HTTP2 };
const HOPS: [Hop; 12] = [
    HTTP1,
    HTTP1_OVER_HTTP2,
    GUARDED,
    GUARDED_OVER_HTTP2,
    HTTP2,
    GRPC,
    TCP,
    TRACED,
    TRACED_OVER_HTTP2,
    TCP_OVER_HTTP2,
    AUTHENTICATED,
    AUTHENTICATED_OVER_HTTP2,
];

/// The hops that also lead to the server of the other cluster.
const FAR_HOPS: [Hop; 5] = [HTTP1, HTTP1_OVER_HTTP2, GRPC, TCP, TCP_OVER_HTTP2];

/// Where the client's Envoy takes HTTP/1.1 requests for the server of the other cluster.
pub(crate) const FAR_PORT: u16 = HTTP1.far_port();
const SERVER_OFFSET: u16 = 7100;
/// One of the ports at which a server's Envoy terminates mTLS.
pub(crate) const SERVER: u16 = HTTP1.client_port + SERVER_OFFSET;
/// The port of Envoy's east-west gateway.
pub(crate) const GATEWAY: u16 = 15443;

impl Hop {
    /// The same way, from another port of the client's Envoy to another port of the application.
    pub(crate) const fn between(self, client_port: u16, app_port: u16) -> Self {
        Self { client_port, app_port, ..self }
    }

    pub(crate) const fn with_websockets(self) -> Self {
        Self { has_websockets: true, ..self }
    }

    /// Where the client's Envoy listens for the server of the other cluster.
    pub(crate) const fn far_port(&self) -> u16 {
        self.client_port + 100
    }

    /// In Istio's form. The gateway finds the hop's listener at the server by it.
    fn sni(&self) -> String {
        format!("outbound_.{}_._.far.default.svc.cluster.local", self.client_port)
    }
}

pub(crate) fn typed(name: &str, mut config: Value) -> Value {
    config["@type"] = format!("type.googleapis.com/envoy.extensions.{name}").into();
    config
}

pub(crate) fn address(of: SocketAddr) -> Value {
    json!({"socket_address": {"address": of.ip().to_string(), "port_value": of.port()}})
}

pub(crate) fn tls(certificates: &Certificates) -> Value {
    let file = |name: &str| json!({"filename": certificates.file(name)});
    json!({
        "tls_params": {"tls_minimum_protocol_version": "TLSv1_3", "tls_maximum_protocol_version": "TLSv1_3"},
        "tls_certificates": [{"certificate_chain": file("envoy.crt"), "private_key": file("envoy.key")}],
        "validation_context": {"trusted_ca": file("ca.crt")},
    })
}

pub(crate) fn cluster(name: &str, at: SocketAddr, transport: Option<Value>) -> Value {
    let mut cluster = json!({
        "name": name,
        "type": "STATIC",
        "circuit_breakers": {"thresholds": [{"max_connections": 100_000, "max_pending_requests": 100_000, "max_requests": 100_000}]},
        "load_assignment": {"cluster_name": name, "endpoints": [{"lb_endpoints": [{"endpoint": {"address": address(at)}}]}]},
    });
    if let Some(context) = transport {
        cluster["transport_socket"] = json!({"name": "envoy.transport_sockets.tls", "typed_config": context});
    }
    cluster
}

/// Makes a cluster use HTTP/2, if `http2`.
fn speaking(http2: bool, mut cluster: Value) -> Value {
    if http2 {
        let options = typed(
            "upstreams.http.v3.HttpProtocolOptions",
            json!({"explicit_http_config": {"http2_protocol_options": {}}}),
        );
        cluster["typed_extension_protocol_options"] =
            json!({"envoy.extensions.upstreams.http.v3.HttpProtocolOptions": options});
    }
    cluster
}

fn upstream(certificates: &Certificates, hop: &Hop) -> Option<Value> {
    Some(typed(
        "transport_sockets.tls.v3.UpstreamTlsContext",
        json!({"common_tls_context": tls(certificates), "sni": hop.sni()}),
    ))
}

pub(crate) fn http(cluster: &str) -> Value {
    let route = json!({"match": {"prefix": "/"}, "route": {"cluster": cluster, "timeout": "0s"}});
    let manager = json!({
        "stat_prefix": "http",
        // As in Istio. The timer would cost instructions.
        "stream_idle_timeout": "0s",
        "route_config": {"virtual_hosts": [{"name": "all", "domains": ["*"], "routes": [route]}]},
        "http_filters": [{"name": "router", "typed_config": typed("filters.http.router.v3.Router", json!({}))}],
    });
    let config = typed("filters.network.http_connection_manager.v3.HttpConnectionManager", manager);
    json!({"name": "http", "typed_config": config})
}

/// The filter of a hop at one of its ends.
fn filter(hop: &Hop, cluster: &str, is_server: bool) -> Value {
    if hop.is_tunnelled {
        return if is_server { accept_connect(cluster) } else { send_connect(cluster) };
    }
    let mut filter = if hop.http2.is_some() { http(cluster) } else { tcp(cluster) };
    if hop.is_guarded {
        let log = typed("access_loggers.stream.v3.StdoutAccessLog", json!({}));
        filter["typed_config"]["access_log"] = json!([{"name": "log", "typed_config": log}]);
    }
    if hop.has_websockets {
        filter["typed_config"]["upgrade_configs"] = json!([{"upgrade_type": "websocket"}]);
        filter["typed_config"]["http2_protocol_options"] = json!({"allow_connect": true});
    }
    if hop.is_traced {
        let config = json!({
            "@type": "type.googleapis.com/envoy.config.trace.v3.OpenTelemetryConfig",
            "service_name": "compare",
            "http_service": {"http_uri": {"uri": "http://collector/v1/traces", "cluster": "collector", "timeout": "10s"}},
        });
        let provider = json!({"name": "envoy.tracers.opentelemetry", "typed_config": config});
        filter["typed_config"]["tracing"] = json!({"random_sampling": {"value": 100}, "provider": provider});
    }
    if hop.is_guarded && is_server {
        let get = json!({"header": {"name": ":method", "string_match": {"exact": "GET"}}});
        let policy = json!({
            "principals": [{"authenticated": {"principal_name": {"exact": "envoy.example"}}}],
            "permissions": [{"and_rules": {"rules": [get, {"url_path": {"path": {"prefix": "/"}}}]}}],
        });
        let rbac =
            typed("filters.http.rbac.v3.RBAC", json!({"rules": {"action": "ALLOW", "policies": {"web": policy}}}));
        let filters = filter["typed_config"]["http_filters"].as_array_mut().expect("the router");
        filters.insert(0, json!({"name": "rbac", "typed_config": rbac}));
    }
    if hop.is_authenticated && is_server {
        let filters = filter["typed_config"]["http_filters"].as_array_mut().expect("the router");
        filters.insert(0, super::tokens::envoy_filter());
    }
    filter
}

pub(crate) fn tcp(cluster: &str) -> Value {
    let config = typed("filters.network.tcp_proxy.v3.TcpProxy", json!({"stat_prefix": "tcp", "cluster": cluster}));
    json!({"name": "tcp", "typed_config": config})
}

fn send_connect(cluster: &str) -> Value {
    let mut filter = tcp(cluster);
    filter["typed_config"]["tunneling_config"] = json!({"hostname": "server:9000"});
    filter
}

fn accept_connect(cluster: &str) -> Value {
    let mut filter = http(cluster);
    let manager = &mut filter["typed_config"];
    manager["http2_protocol_options"] = json!({"allow_connect": true});
    manager["upgrade_configs"] = json!([{"upgrade_type": "CONNECT"}]);
    let route = &mut manager["route_config"]["virtual_hosts"][0]["routes"][0];
    route["match"] = json!({"connect_matcher": {}});
    route["route"]["upgrade_configs"] = json!([{"upgrade_type": "CONNECT", "connect_config": {}}]);
    filter
}

pub(crate) fn listener(name: &str, at: SocketAddr, filter: Value, downstream: Option<Value>) -> Value {
    let mut chain = json!({"filters": [filter]});
    if let Some(context) = downstream {
        chain["transport_socket"] = json!({"name": "envoy.transport_sockets.tls", "typed_config": context});
    }
    json!({"name": name, "address": address(at), "filter_chains": [chain]})
}

pub(crate) fn everywhere(port: u16) -> SocketAddr {
    (Ipv4Addr::UNSPECIFIED, port).into()
}

pub(crate) fn local(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

/// The client's. Here and below, `more` are further hops to the other cluster.
pub(crate) fn client(
    certificates: &Certificates,
    near: Ipv4Addr,
    gateway: Ipv4Addr,
    collector: SocketAddr,
    more: &[Hop],
) -> Value {
    let (mut listeners, mut clusters) = (Vec::new(), vec![cluster("collector", collector, None)]);
    let nearby = HOPS.iter().map(|hop| (hop, hop.client_port, (near, hop.client_port + SERVER_OFFSET)));
    for (hop, port, next) in
        nearby.chain(FAR_HOPS.iter().chain(more).map(|hop| (hop, hop.far_port(), (gateway, GATEWAY))))
    {
        let name = port.to_string();
        listeners.push(listener(&name, local(port), filter(hop, &name, false), None));
        clusters.push(speaking(
            hop.is_tunnelled || hop.http2.is_some_and(|[between, _]| between),
            cluster(&name, next.into(), upstream(certificates, hop)),
        ));
    }
    json!({"listeners": listeners, "clusters": clusters})
}

/// A server's.
pub(crate) fn server(certificates: &Certificates, collector: SocketAddr, more: &[Hop]) -> Value {
    let context = json!({"common_tls_context": tls(certificates), "require_client_certificate": true});
    let downstream = typed("transport_sockets.tls.v3.DownstreamTlsContext", context);
    let (mut listeners, mut clusters) = (Vec::new(), vec![cluster("collector", collector, None)]);
    for hop in HOPS.iter().chain(more) {
        let (name, own) = (hop.client_port.to_string(), everywhere(hop.client_port + SERVER_OFFSET));
        listeners.push(listener(&name, own, filter(hop, &name, true), Some(downstream.clone())));
        clusters.push(speaking(hop.http2.is_some_and(|[_, to_app]| to_app), cluster(&name, local(hop.app_port), None)));
    }
    json!({"listeners": listeners, "clusters": clusters})
}

/// An ingress gateway's: it terminates TLS at the first address, and sends HTTP/1.1 to the second.
pub(crate) fn ingress(certificates: &Certificates, [own, backend]: [SocketAddr; 2], has_access_log: bool) -> Value {
    let mut context = tls(certificates);
    context["alpn_protocols"] = json!(["h2", "http/1.1"]);
    context.as_object_mut().expect("a map").remove("validation_context");
    let downstream = typed("transport_sockets.tls.v3.DownstreamTlsContext", json!({"common_tls_context": context}));
    let mut manager = filter(&Hop { is_guarded: has_access_log, ..HTTP1 }, "backend", false);
    // It then sets x-forwarded-for, as our gateway does.
    manager["typed_config"]["use_remote_address"] = true.into();
    json!({"listeners": [listener("ingress", own, manager, Some(downstream))], "clusters": [cluster("backend", backend, None)]})
}

/// The gateway's.
pub(crate) fn gateway(far: Ipv4Addr, more: &[Hop]) -> Value {
    let hops = || FAR_HOPS.iter().chain(more);
    let passing = by_sni(everywhere(GATEWAY), &Vec::from_iter(hops().map(Hop::sni)));
    let clusters =
        Vec::from_iter(hops().map(|hop| cluster(&hop.sni(), (far, hop.client_port + SERVER_OFFSET).into(), None)));
    json!({"listeners": [passing], "clusters": clusters})
}

/// A listener that reads only the SNI, and passes each connection to the cluster of that name.
pub(crate) fn by_sni(at: SocketAddr, names: &[String]) -> Value {
    let inspector = typed("filters.listener.tls_inspector.v3.TlsInspector", json!({}));
    let chain = |name: &String| json!({"filter_chain_match": {"server_names": [name]}, "filters": [tcp(name)]});
    json!({
        "name": "sni",
        "address": address(at),
        "listener_filters": [{"name": "envoy.filters.listener.tls_inspector", "typed_config": inspector}],
        "filter_chains": Vec::from_iter(names.iter().map(chain)),
    })
}
