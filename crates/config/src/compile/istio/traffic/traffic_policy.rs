//! `trafficPolicy`: levels are merged as in Istio (`MergeSubsetTrafficPolicy`), then compiled.

mod client_tls;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use federation_crds::OptionalField as _;
use federation_crds::istio::destination_rule as crd;
use mesh::CollectTree as _;
use mesh::model::{
    ClientTls, ConnectionPool, OutlierDetection, PortPolicies, RetryBudget, TrafficPolicy, TunnelSettings,
};

use super::balancer;
use super::objects::Notes;
use super::pool::{UpstreamKind, count, pool};
use crate::finding::codes;
use crate::mesh_config::MeshConfig;

pub(super) use client_tls::SecretResolver;

/// A part of a policy and its path.
#[derive(Clone)]
struct WithPath<'a, T>(&'a T, String);

fn part<'a, T>(value: &'a Option<T>, path: &str, field: &str) -> Option<WithPath<'a, T>> {
    value.as_ref().map(|value| WithPath(value, format!("{path}.{field}")))
}

/// The effective policy of one port: each part comes from the innermost level that has it.
#[derive(Clone, Default)]
struct EffectivePolicy<'a> {
    load_balancer: Option<WithPath<'a, crd::LoadBalancer>>,
    connection_pool: Option<WithPath<'a, crd::ConnectionPool>>,
    outlier_detection: Option<WithPath<'a, crd::OutlierDetection>>,
    tls: Option<WithPath<'a, crd::ClientTls>>,
    tunnel: Option<WithPath<'a, crd::Tunnel>>,
    proxy_protocol: Option<WithPath<'a, crd::ProxyProtocol>>,
    retry_budget: Option<WithPath<'a, crd::RetryBudget>>,
}

/// A policy and its path, such as `spec.subsets[0].trafficPolicy`.
pub(super) type PolicyLevel<'a> = (&'a crd::TrafficPolicy, String);

/// The policies of a destination (one level) or a subset (the destination's, then its own).
pub(super) fn policies(
    levels: &[PolicyLevel<'_>],
    secrets: &mut SecretResolver<'_>,
    notes: &mut Notes<'_>,
) -> PortPolicies {
    let ports: BTreeSet<u16> = levels
        .iter()
        .flat_map(|(policy, _)| &policy.port_level_settings)
        .filter_map(|settings| u16::try_from(settings.port.as_ref()?.number).ok())
        .collect_tree();
    let mut of_port = |port: Option<u16>| {
        let effective = levels.iter().fold(EffectivePolicy::default(), |outer, level| outer.overridden_by(level, port));
        Arc::new(effective.compile(secrets, notes))
    };
    PortPolicies {
        any: of_port(None),
        ports: ports.into_iter().map(|port| (port, of_port(Some(port)))).collect_tree::<BTreeMap<_, _>>(),
    }
}

/// The policies for a Service with `trafficDistribution`: a `localityLbSetting` of a rule takes precedence over it, one of
/// MeshConfig does not (istiod's `GetLocalityLbSetting`).
pub(super) fn nearest_first(policies: &PortPolicies, levels: &[PolicyLevel<'_>]) -> PortPolicies {
    let of_port = |port: Option<u16>, policy: &Arc<TrafficPolicy>| {
        let effective = levels.iter().fold(EffectivePolicy::default(), |outer, level| outer.overridden_by(level, port));
        match effective.load_balancer.is_some_and(|WithPath(it, _)| it.locality_lb_setting.is_some()) {
            true => Arc::clone(policy),
            false => Arc::new(TrafficPolicy { locality: balancer::nearest(), ..TrafficPolicy::clone(policy) }),
        }
    };
    PortPolicies {
        any: of_port(None, &policies.any),
        ports: policies.ports.iter().map(|(port, policy)| (*port, of_port(Some(*port), policy))).collect_tree(),
    }
}

impl<'a> EffectivePolicy<'a> {
    fn overridden_by(mut self, (policy, path): &PolicyLevel<'a>, port: Option<u16>) -> Self {
        self.load_balancer = part(&policy.load_balancer, path, "loadBalancer").or(self.load_balancer);
        self.connection_pool = part(&policy.connection_pool, path, "connectionPool").or(self.connection_pool);
        self.outlier_detection = part(&policy.outlier_detection, path, "outlierDetection").or(self.outlier_detection);
        self.tls = part(&policy.tls, path, "tls").or(self.tls);
        self.tunnel = part(&policy.tunnel, path, "tunnel").or(self.tunnel);
        self.proxy_protocol = part(&policy.proxy_protocol, path, "proxyProtocol").or(self.proxy_protocol);
        self.retry_budget = part(&policy.retry_budget, path, "retryBudget").or(self.retry_budget);
        let settings = policy.port_level_settings.iter().enumerate().find(|(_, settings)| {
            port.is_some() && settings.port.as_ref().and_then(|it| u16::try_from(it.number).ok()) == port
        });
        if let Some((index, settings)) = settings {
            // A port does not inherit these four: absent ones have their defaults.
            let path = &format!("{path}.portLevelSettings[{index}]");
            self.load_balancer = part(&settings.load_balancer, path, "loadBalancer");
            self.connection_pool = part(&settings.connection_pool, path, "connectionPool");
            self.outlier_detection = part(&settings.outlier_detection, path, "outlierDetection");
            self.tls = part(&settings.tls, path, "tls");
        }
        self
    }

    fn compile(self, secrets: &mut SecretResolver<'_>, notes: &mut Notes<'_>) -> TrafficPolicy {
        let ejects = self.outlier_detection.is_some();
        let balancing = self.load_balancer.as_ref();
        let path = balancing.map_or("", |WithPath(_, path)| path.as_str());
        let of_mesh = default_tls(secrets.mesh_config);
        let upstream = secrets.upstream;
        self.note_ineffective(upstream, notes);
        let mut pool =
            self.connection_pool.map(|WithPath(it, path)| pool(it, &path, upstream, notes)).unwrap_or_default();
        if !pool.use_client_protocol {
            pool.upgrade_to_http2 = pool.upgrade_to_http2.or(default_pool(secrets.mesh_config).upgrade_to_http2);
        }
        let server_identities = self.tls.as_ref().map(|it| client_tls::server_identities(it.0, secrets.mesh_config));
        TrafficPolicy {
            server_identities: server_identities.unwrap_or_default(),
            balancer: balancing.map(|WithPath(it, path)| balancer::balancer(it, path, notes)).unwrap_or_default(),
            locality: balancer::locality(
                balancing.map(|WithPath(it, _)| *it),
                secrets.mesh_config.locality.as_ref(),
                ejects,
                path,
                notes,
            ),
            warmup: balancing.and_then(|WithPath(it, path)| balancer::warmup(it, path, notes)),
            pool,
            outlier: self.outlier_detection.map(|WithPath(it, path)| outlier(it, &path, notes)),
            mesh_sni: self.tls.as_ref().and_then(|WithPath(it, _)| client_tls::mesh_sni(it)),
            tls: self
                .tls
                .map(|WithPath(it, path)| client_tls::client_tls(it, &path, secrets, notes))
                .unwrap_or(of_mesh),
            retry_budget: self.retry_budget.map(|WithPath(it, _)| retry_budget(it)),
            proxy_protocol: self.proxy_protocol.map(|WithPath(it, _)| match it.version {
                crd::ProxyProtocolVersion::V1 => 1,
                crd::ProxyProtocolVersion::V2 => 2,
            }),
            tunnel: self.tunnel.and_then(|WithPath(it, _)| tunnel(it)),
        }
    }
}

impl EffectivePolicy<'_> {
    /// Reports fields without effect on connections between sidecars.
    fn note_ineffective(&self, upstream: UpstreamKind, notes: &mut Notes<'_>) {
        let paths = [self.tunnel.as_ref().map(|it| &it.1), self.proxy_protocol.as_ref().map(|it| &it.1)];
        for path in paths.into_iter().flatten().filter(|_| upstream == UpstreamKind::Meshed) {
            let hint = "the field applies only to endpoints without a sidecar";
            notes.add(codes::WITHOUT_EFFECT, path, "has no effect between sidecars", hint);
        }
    }
}

/// The policy of destinations without a rule; `None` if MeshConfig has the defaults.
pub(super) fn of_mesh(mesh_config: &MeshConfig) -> Option<TrafficPolicy> {
    let policy = TrafficPolicy {
        tls: default_tls(mesh_config),
        pool: default_pool(mesh_config),
        locality: balancer::of_setting(mesh_config.locality.as_ref(), false),
        ..TrafficPolicy::default()
    };
    (policy != TrafficPolicy::default()).then_some(policy)
}

/// The policy of a Service with `trafficDistribution` and without a rule.
pub(super) fn of_service(mesh_config: &MeshConfig) -> TrafficPolicy {
    let tls = default_tls(mesh_config);
    let locality = balancer::nearest();
    TrafficPolicy { tls, locality, pool: default_pool(mesh_config), ..TrafficPolicy::default() }
}

/// The policy of ServiceEntries without a rule; `None` if MeshConfig has the defaults.
pub(super) fn of_entries(mesh_config: &MeshConfig) -> Option<TrafficPolicy> {
    mesh_config.upgrade_to_http2.then(|| TrafficPolicy { pool: default_pool(mesh_config), ..TrafficPolicy::default() })
}

fn default_pool(mesh_config: &MeshConfig) -> ConnectionPool {
    ConnectionPool { upgrade_to_http2: mesh_config.upgrade_to_http2.then_some(true), ..ConnectionPool::default() }
}

/// The TLS mode if no rule configures TLS.
fn default_tls(mesh_config: &MeshConfig) -> ClientTls {
    if mesh_config.auto_mtls { ClientTls::Auto } else { ClientTls::Disable }
}

fn outlier(spec: &crd::OutlierDetection, path: &str, notes: &mut Notes<'_>) -> OutlierDetection {
    let default = OutlierDetection::default();
    if spec.failure_percentage_threshold.is_some() {
        notes.add(
            codes::WITHOUT_EFFECT,
            format!("{path}.failurePercentageThreshold"),
            "is not implemented",
            "use consecutive5xxErrors instead",
        );
    }
    if spec.consecutive_errors != 0 {
        let hint = "use consecutiveGatewayErrors or consecutive5xxErrors instead";
        notes.add(codes::DEPRECATED, format!("{path}.consecutiveErrors"), "is deprecated", hint);
    }
    // Zero disables the detector, an absent count means its default.
    let detector = |found: Option<i64>, default: Option<u32>| found.map_or(default, count);
    let old = Some(spec.consecutive_errors).filter(|errors| *errors != 0);
    OutlierDetection {
        consecutive_5xx: detector(spec.consecutive_5xx_errors, default.consecutive_5xx),
        consecutive_gateway: detector(spec.consecutive_gateway_errors.or(old), default.consecutive_gateway),
        consecutive_local_origin: detector(spec.consecutive_local_origin_failures, default.consecutive_local_origin),
        split_local_origin: spec.split_external_local_origin_errors,
        interval: spec.interval.value().unwrap_or(default.interval),
        base_ejection_time: spec.base_ejection_time.value().unwrap_or(default.base_ejection_time),
        max_ejection_percent: spec.max_ejection_percent.and_then(count).unwrap_or(default.max_ejection_percent),
        min_health_percent: u32::try_from(spec.min_health_percent).unwrap_or(default.min_health_percent),
        error_codes: spec.outlier_detection_http_error_codes.iter().filter_map(|it| u16::try_from(*it).ok()).collect(),
    }
}

fn retry_budget(spec: &crd::RetryBudget) -> RetryBudget {
    RetryBudget {
        percent: spec.percent.unwrap_or(20.0),
        min_concurrency: count(spec.min_retry_concurrency).unwrap_or(3),
        interval: spec.budget_interval.value().unwrap_or(Duration::ZERO),
    }
}

fn tunnel(spec: &crd::Tunnel) -> Option<TunnelSettings> {
    let port = u16::try_from(spec.target_port).ok()?;
    Some(TunnelSettings { post: spec.protocol == "POST", host: spec.target_host.clone(), port })
}
