//! Unsupported kinds of Istio and related projects, and what to use instead. They are rejected, so that users do not assume
//! that they have an effect.

/// Group, kinds, and the hint.
const UNSUPPORTED_KINDS: &[(&str, &[&str], &str)] = &[
    (
        "",
        &["Endpoints"],
        "Isthmus does not mirror it to EndpointSlices; create an EndpointSlice (discovery.k8s.io/v1) with the \
         label kubernetes.io/service-name, or a ServiceEntry for hosts outside the cluster",
    ),
    (
        "networking.istio.io",
        &["EnvoyFilter"],
        "it patches Envoy, which Isthmus does not use. Use a RateLimitPolicy for rate limits; a \
         ResponsePolicy for compression and for response headers of a whole gateway; an \
         AuthorizationPolicy with action CUSTOM and an extension provider for external authorization; a \
         VirtualService for headers, retries, timeouts, faults, CORS and direct responses; a DestinationRule \
         for connection limits and TLS; and gatewayTopology in MeshConfig for trusted proxies",
    ),
    (
        "extensions.istio.io",
        &["WasmPlugin", "TrafficExtension"],
        "the proxies cannot load plugins. Use an AuthorizationPolicy with action CUSTOM to call your own \
         service, a RateLimitPolicy for limits, or a VirtualService for headers",
    ),
    (
        "networking.istio.io",
        &["ProxyConfig"],
        "the proxies are configured by flags and environment variables; set numTrustedProxies in MeshConfig's \
         defaultConfig.gatewayTopology",
    ),
    (
        "networking.istio.io",
        &["WorkloadGroup"],
        "workloads do not register themselves; create a WorkloadEntry for each workload, and select them with a \
         ServiceEntry",
    ),
    (
        "install.istio.io",
        &["IstioOperator"],
        "pass it to `hubctl install -f`, or put its meshConfig under the key mesh of the ConfigMap istio in \
         istio-system",
    ),
    (
        "sailoperator.io",
        &["Istio", "IstioRevision", "IstioCNI", "ZTunnel"],
        "it installs Istio and does not apply to Isthmus",
    ),
    ("networking.k8s.io", &["Ingress", "IngressClass"], "use a Gateway with an HTTPRoute or a VirtualService"),
    (
        "networking.k8s.io",
        &["NetworkPolicy"],
        "packet filtering is done by the cluster's network plugin; to control connections and requests, use an \
         AuthorizationPolicy (security.istio.io/v1)",
    ),
    (
        "config.istio.io",
        &["rule", "handler", "instance", "QuotaSpec", "QuotaSpecBinding", "HTTPAPISpec", "HTTPAPISpecBinding"],
        "Istio has also removed Mixer; use a RateLimitPolicy or an AuthorizationPolicy",
    ),
    (
        "rbac.istio.io",
        &["ServiceRole", "ServiceRoleBinding", "ClusterRbacConfig", "RbacConfig"],
        "Istio has also removed this kind; use an AuthorizationPolicy (security.istio.io/v1)",
    ),
    (
        "authentication.istio.io",
        &["Policy", "MeshPolicy"],
        "Istio has also removed this kind; use a PeerAuthentication and a RequestAuthentication \
         (security.istio.io/v1)",
    ),
];

/// What to use instead of an unsupported kind.
pub fn advice(api_version: &str, kind: &str) -> Option<&'static str> {
    let group = api_version.rsplit_once('/').map_or("", |(group, _)| group);
    let found = UNSUPPORTED_KINDS.iter().find(|(of, kinds, _)| *of == group && kinds.contains(&kind));
    found.map(|(_, _, advice)| *advice)
}
