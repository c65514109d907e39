//! The parts of MeshConfig that have an effect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::istio::destination_rule::LocalitySetting;
use federation_crds::istio::virtual_service::HttpRetry;
use mesh::model::{ExternalAuthorizer, PathNormalization, UnknownHosts};

use super::entry_visibility::EntryVisibility;
use super::external_hosts::ExternalHosts;
use super::federation::Federation;
use super::location::ROOT_NAMESPACE;
use super::scoping::{ExportDefaults, NamespaceSelector};
use super::telemetry_settings::MeshTelemetry;

/// The parts of MeshConfig that have an effect.
#[derive(Debug, Clone, PartialEq)]
pub struct MeshConfig {
    /// Objects in this namespace apply to the whole mesh.
    pub root_namespace: String,
    /// `trustDomain`, unless it is `cluster.local`.
    pub istio_trust_domain: Option<String>,
    /// Aliases of the local trust domain in principals.
    pub trust_domain_aliases: Vec<String>,
    /// `outboundTrafficPolicy.mode`.
    pub unknown_hosts: UnknownHosts,
    /// `extensionProviders` that authorize, by name.
    pub authorizers: BTreeMap<String, Arc<ExternalAuthorizer>>,
    /// `enableAutoMtls`: clients use mTLS to endpoints with a sidecar unless a DestinationRule configures TLS.
    pub auto_mtls: bool,
    /// `h2UpgradePolicy: UPGRADE`: the default of the same field in DestinationRules.
    pub upgrade_to_http2: bool,
    /// `localityLbSetting`, for destinations whose rules have none; `None` = locality failover without exceptions.
    pub locality: Option<LocalitySetting>,
    /// `defaultConfig.gatewayTopology.numTrustedProxies`: trusted hops in front of gateways.
    pub trusted_hops: u32,
    /// `defaultConfig.gatewayTopology.proxyProtocol` is set: all gateways expect the PROXY protocol.
    pub proxy_protocol: bool,
    /// `defaultConfig.terminationDrainDuration`.
    pub drain: Option<std::time::Duration>,
    /// `pathNormalization.normalization`.
    pub paths: PathNormalization,
    /// `defaultHttpRetryPolicy`.
    pub default_retry: Option<HttpRetry>,
    /// `isthmus.mirrorHost` is `unchanged`.
    pub mirrors_keep_host: bool,
    /// `isthmus.trustedProxyNamespaces`: sidecars believe what their workloads report about clients.
    pub trusted_proxy_namespaces: BTreeSet<String>,
    /// `isthmus.unmeshedClients`: allowed where no ClusterTrafficPolicy says.
    pub unmeshed_clients: bool,
    /// `isthmus.unmeshedClientsWithoutApiServer` is `remember`, the default.
    pub remembers_pods: bool,
    /// `isthmus.unmeshedServers`: allowed where the ServiceExport does not say.
    pub unmeshed_servers: bool,
    /// `isthmus.externalHosts`: the hosts that each namespace may export.
    pub external_hosts: ExternalHosts,
    /// `isthmus.clustersetEndpoints` is `exported`, the default.
    pub exported_only: bool,
    /// `isthmus.network`: clusters with the same name here reach each other's pods at their own addresses.
    pub network: Option<String>,
    /// `isthmus.clusterDomain`: overrides the domain that the agent detects.
    pub cluster_domain: Option<String>,
    /// `isthmus.accessLogKeys` is `istio`.
    pub istio_access_log: bool,
    /// Whether Gateways of Istio's GatewayClass are served too (`isthmus.istioGatewayClass`).
    pub serves_istio_class: bool,
    /// `enablePrometheusMerge`: injection points the scrape annotations of pods to their sidecars.
    pub merge_metrics: bool,
    /// Access logs, tracing and their providers.
    pub telemetry: MeshTelemetry,
    /// `defaultServiceExportTo`, `defaultVirtualServiceExportTo` and `defaultDestinationRuleExportTo`.
    pub export_defaults: ExportDefaults,
    /// `discoverySelectors`: a namespace must match one. Without any, every namespace is part of the mesh.
    pub discovery_selectors: Vec<NamespaceSelector>,
    /// `serviceEntryVisibility`, if it applies to sidecars.
    pub entry_visibility: Option<EntryVisibility>,
    /// Trust domains outside the mesh.
    pub federation: Federation,
}

impl Default for MeshConfig {
    fn default() -> Self {
        Self {
            root_namespace: ROOT_NAMESPACE.to_owned(),
            istio_trust_domain: None,
            trust_domain_aliases: Vec::new(),
            unknown_hosts: UnknownHosts::Allow,
            authorizers: BTreeMap::new(),
            auto_mtls: true,
            upgrade_to_http2: false,
            locality: None,
            trusted_hops: 0,
            proxy_protocol: false,
            drain: None,
            paths: PathNormalization::default(),
            default_retry: None,
            mirrors_keep_host: false,
            trusted_proxy_namespaces: BTreeSet::new(),
            unmeshed_clients: false,
            remembers_pods: true,
            unmeshed_servers: false,
            external_hosts: ExternalHosts::new(),
            exported_only: true,
            network: None,
            cluster_domain: None,
            istio_access_log: false,
            serves_istio_class: false,
            merge_metrics: true,
            telemetry: MeshTelemetry::default(),
            export_defaults: ExportDefaults::default(),
            discovery_selectors: Vec::new(),
            entry_visibility: None,
            federation: Federation::default(),
        }
    }
}
