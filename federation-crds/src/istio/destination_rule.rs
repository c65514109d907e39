//! DestinationRule (`networking.istio.io`): how clients talk to a host.

#![expect(
    missing_docs,
    reason = "the fields are those of https://istio.io/latest/docs/reference/config/networking/destination-rule/"
)]

use std::collections::BTreeMap;
use std::time::Duration;

use super::virtual_service::PortSelector;
use crate::message::{message, words};
use crate::parsed::Parsed;

message! {
    /// The specification of a DestinationRule.
    kube(group = "networking.istio.io", version = "v1", kind = "DestinationRule", shortname = "dr")
    struct DestinationRuleSpec {
        host: String,
        traffic_policy: Option<TrafficPolicy>,
        subsets: Vec<Subset>,
        export_to: Vec<String>,
        workload_selector: Option<WorkloadSelector>,
    }

    /// Selects the workloads that the object applies to.
    struct WorkloadSelector {
        match_labels: BTreeMap<String, String>,
    }

    /// A named subset of a host's endpoints.
    struct Subset {
        name: String,
        labels: BTreeMap<String, String>,
        traffic_policy: Option<TrafficPolicy>,
    }

    /// How clients connect to the endpoints.
    struct TrafficPolicy {
        load_balancer: Option<LoadBalancer>,
        connection_pool: Option<ConnectionPool>,
        outlier_detection: Option<OutlierDetection>,
        tls: Option<ClientTls>,
        port_level_settings: Vec<PortTrafficPolicy>,
        tunnel: Option<Tunnel>,
        proxy_protocol: Option<ProxyProtocol>,
        retry_budget: Option<RetryBudget>,
    }

    /// Traffic policy for a single port.
    struct PortTrafficPolicy {
        port: Option<PortSelector>,
        load_balancer: Option<LoadBalancer>,
        connection_pool: Option<ConnectionPool>,
        outlier_detection: Option<OutlierDetection>,
        tls: Option<ClientTls>,
    }

    /// Load balancing settings.
    struct LoadBalancer {
        simple: Option<SimpleBalancer>,
        consistent_hash: Option<ConsistentHash>,
        backend_utilization: Option<BackendUtilization>,
        locality_lb_setting: Option<LocalitySetting>,
        zone_aware_lb_setting: Option<ZoneAwareSetting>,
        warmup: Option<Warmup>,
        /// Deprecated: use `warmup.duration`.
        warmup_duration_secs: Option<Parsed<Duration>>,
    }

    /// Load balancing by the load that endpoints report.
    struct BackendUtilization {
        weight_stabilization_period: Option<String>,
        weight_expiration_period: Option<String>,
        weight_update_period: Option<String>,
        error_utilization_penalty_percent: i64,
        metric_names_for_computing_utilization: Vec<String>,
    }

    /// Load balancing by a consistent hash of the request.
    struct ConsistentHash {
        http_header_name: Option<String>,
        http_cookie: Option<HttpCookie>,
        use_source_ip: Option<bool>,
        http_query_parameter_name: Option<String>,
        ring_hash: Option<RingHash>,
        maglev: Option<Maglev>,
        /// Deprecated: use `ringHash.minimumRingSize`.
        minimum_ring_size: i64,
    }

    /// The cookie to use as the hash key.
    struct HttpCookie {
        name: String,
        path: String,
        ttl: Option<Parsed<Duration>>,
        attributes: Vec<CookieAttribute>,
    }

    /// An additional cookie attribute.
    struct CookieAttribute {
        name: String,
        value: String,
    }

    /// Ring hash (Ketama) settings.
    struct RingHash {
        minimum_ring_size: i64,
    }

    /// Maglev hash settings.
    struct Maglev {
        table_size: i64,
    }

    /// Locality load balancing settings.
    struct LocalitySetting {
        distribute: Vec<Distribute>,
        failover: Vec<Failover>,
        failover_priority: Vec<String>,
        enabled: Option<bool>,
    }

    /// Zone-aware balancing.
    struct ZoneAwareSetting {
        enabled: Option<bool>,
        failover: Vec<Failover>,
        failover_priority: Vec<String>,
        min_cluster_size: Option<i64>,
    }

    /// A fixed distribution of traffic across localities.
    struct Distribute {
        from: String,
        to: BTreeMap<String, i64>,
    }

    /// Failover from one region to another.
    struct Failover {
        from: String,
        to: String,
    }

    /// Slow start for new endpoints.
    struct Warmup {
        duration: Option<Parsed<Duration>>,
        minimum_percent: Option<f64>,
        aggression: Option<f64>,
    }

    /// Limits on connections and requests.
    struct ConnectionPool {
        tcp: Option<TcpPool>,
        http: Option<HttpPool>,
    }

    /// TCP connection settings and limits.
    struct TcpPool {
        max_connections: i64,
        connect_timeout: Option<Parsed<Duration>>,
        tcp_keepalive: Option<TcpKeepalive>,
        max_connection_duration: Option<Parsed<Duration>>,
        idle_timeout: Option<Parsed<Duration>>,
    }

    /// TCP keep-alive.
    struct TcpKeepalive {
        probes: i64,
        time: Option<Parsed<Duration>>,
        interval: Option<Parsed<Duration>>,
    }

    /// HTTP request settings and limits.
    struct HttpPool {
        http1_max_pending_requests: i64,
        http2_max_requests: i64,
        max_requests_per_connection: i64,
        max_retries: i64,
        idle_timeout: Option<Parsed<Duration>>,
        h2_upgrade_policy: UpgradePolicy,
        use_client_protocol: bool,
        max_concurrent_streams: i64,
        http2_keep_alive: Option<Http2KeepAlive>,
    }

    /// HTTP/2 pings.
    struct Http2KeepAlive {
        interval: Option<Parsed<Duration>>,
        timeout: Option<Parsed<Duration>>,
    }

    /// Ejection of failing endpoints.
    struct OutlierDetection {
        split_external_local_origin_errors: bool,
        consecutive_local_origin_failures: Option<i64>,
        consecutive_gateway_errors: Option<i64>,
        #[serde(rename = "consecutive5xxErrors")]
        consecutive_5xx_errors: Option<i64>,
        /// Deprecated: use `consecutive5xxErrors` or `consecutiveGatewayErrors`.
        consecutive_errors: i64,
        interval: Option<Parsed<Duration>>,
        base_ejection_time: Option<Parsed<Duration>>,
        max_ejection_percent: Option<i64>,
        min_health_percent: i64,
        failure_percentage_threshold: Option<i64>,
        outlier_detection_http_error_codes: Vec<i64>,
    }

    /// TLS settings for connections to the endpoints.
    struct ClientTls {
        mode: ClientTlsMode,
        client_certificate: String,
        private_key: String,
        ca_certificates: String,
        ca_crl: String,
        credential_name: String,
        ca_cert_credential_name: String,
        subject_alt_names: Vec<String>,
        sni: String,
        insecure_skip_verify: Option<bool>,
    }

    /// Tunnels connections through an HTTP proxy.
    struct Tunnel {
        protocol: String,
        target_host: String,
        target_port: i64,
    }

    /// HAProxy's PROXY protocol.
    struct ProxyProtocol {
        version: ProxyProtocolVersion,
    }

    /// Limit on concurrent retries.
    struct RetryBudget {
        percent: Option<f64>,
        min_retry_concurrency: i64,
        budget_interval: Option<Parsed<Duration>>,
    }
}

words! {
    /// A load balancing algorithm that uses no hash.
    enum SimpleBalancer {
        Unspecified = "UNSPECIFIED", LeastConn = "LEAST_CONN", Random = "RANDOM", Passthrough = "PASSTHROUGH",
        RoundRobin = "ROUND_ROBIN", LeastRequest = "LEAST_REQUEST",
    }

    /// Whether to upgrade HTTP/1.1 connections to HTTP/2.
    enum UpgradePolicy { Default = "DEFAULT", DoNotUpgrade = "DO_NOT_UPGRADE", Upgrade = "UPGRADE" }

    /// The TLS mode for connections to the destination.
    enum ClientTlsMode { Disable = "DISABLE", Simple = "SIMPLE", Mutual = "MUTUAL", IstioMutual = "ISTIO_MUTUAL" }

    /// Version of the PROXY protocol.
    enum ProxyProtocolVersion { V1 = "V1", V2 = "V2" }
}

impl DestinationRuleSpec {
    /// The policy of the host and those of its subsets, with the paths of their fields.
    pub fn policies(&self) -> impl Iterator<Item = (String, &TrafficPolicy)> {
        let own = self.traffic_policy.iter().map(|policy| ("spec.trafficPolicy".to_owned(), policy));
        own.chain(self.subsets.iter().enumerate().filter_map(|(index, subset)| {
            Some((format!("spec.subsets[{index}].trafficPolicy"), subset.traffic_policy.as_ref()?))
        }))
    }
}
