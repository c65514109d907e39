"""The listeners and clusters of an Envoy that runs as Istio's ingress gateway."""

import envoy_routes
import envoy_security
from envoy_fields import http_filter, typed
from services import FRAGILE, GRPC, HTTP2, PORTS, TLS


def socket(address, port):
    return {"socket_address": {"address": address, "port_value": port}}


def clusters(address, certificates):
    return [cluster(name, socket(address, port)) | origination(name, certificates) for name, port in PORTS.items()]


def origination(name, certificates):
    if name not in TLS:
        return {}
    names = [{"san_type": "DNS", "matcher": {"exact": TLS[name]}}]
    validation = {"trusted_ca": {"filename": f"{certificates}/ca.crt"}, "match_typed_subject_alt_names": names}
    context = {"sni": TLS[name], "common_tls_context": {"validation_context": validation}}
    config = typed("transport_sockets.tls.v3.UpstreamTlsContext", context)
    return {"transport_socket": {"name": "tls", "typed_config": config}}


def cluster(name, address):
    protocol = "http2_protocol_options" if name in GRPC + HTTP2 else "http_protocol_options"
    options = typed("upstreams.http.v3.HttpProtocolOptions", {"explicit_http_config": {protocol: {}}})
    endpoints = [{"lb_endpoints": [{"endpoint": {"address": address}}]}]
    outliers = {"outlier_detection": {"consecutive_5xx": 1, "max_ejection_percent": 100}} if name == FRAGILE else {}
    return outliers | {
        "name": f"{name}.test",
        "common_lb_config": {"healthy_panic_threshold": {"value": 0}},
        "load_assignment": {"cluster_name": f"{name}.test", "endpoints": endpoints},
        "typed_extension_protocol_options": {"envoy.extensions.upstreams.http.v3.HttpProtocolOptions": options},
    }


def listeners(scenario, address, certificates, fetch_keys):
    """Ports 8080 and 8443 of the scenario's address, where the Gateway has ports 80 and 443."""
    routes = envoy_routes.routes(scenario["http"])
    hosts = [{"name": "*", "domains": ["*"], "routes": routes, "include_request_attempt_count": True}]
    hosts[0]["require_tls"] = "ALL" if scenario["httpsRedirect"] else "NONE"
    of_routes = [http_filter(*names, {}) for names in [("fault", "HTTPFault"), ("cors", "Cors"), ("router", "Router")]]
    manager = {
        "stat_prefix": "gateway",
        "use_remote_address": True,
        "xff_num_trusted_hops": scenario["numTrustedProxies"],
        # By default, a client on a busy machine has only one second to read an early response.
        "delayed_close_timeout": "60s",
        "normalize_path": True,
        "forward_client_cert_details": "SANITIZE_SET",
        "set_current_client_cert_details": {"subject": True, "cert": True, "uri": True, "dns": True},
        "upgrade_configs": [{"upgrade_type": "websocket"}],
        "route_config": {"virtual_hosts": hosts},
        "http_filters": [*envoy_security.filters(scenario, fetch_keys), *of_routes],
    }
    manager = typed("filters.network.http_connection_manager.v3.HttpConnectionManager", manager)
    chain = {"filters": [{"name": "http", "typed_config": manager}]}
    inspector = {"name": "sni", "typed_config": typed("filters.listener.tls_inspector.v3.TlsInspector", {})}
    header = {"name": "proxy", "typed_config": typed("filters.listener.proxy_protocol.v3.ProxyProtocol", {})}
    first = [header] if scenario["proxyProtocol"] else []
    secured = chain | {"transport_socket": mutual_tls(certificates)}
    return [
        {"address": socket(address, 8080), "filter_chains": [chain], "listener_filters": first},
        {"address": socket(address, 8443), "filter_chains": [secured], "listener_filters": [*first, inspector]},
    ]


def mutual_tls(certificates):
    file = lambda name: {"filename": f"{certificates}/{name}"}
    context = {
        "tls_certificates": [{"certificate_chain": file("shop.crt"), "private_key": file("shop.key")}],
        "validation_context": {"trusted_ca": file("ca.crt")},
        "alpn_protocols": ["h2", "http/1.1"],
    }
    context = {"common_tls_context": context, "require_client_certificate": True}
    return {"name": "tls", "typed_config": typed("transport_sockets.tls.v3.DownstreamTlsContext", context)}
