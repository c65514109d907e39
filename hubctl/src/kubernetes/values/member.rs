//! The values of a member cluster.

use std::collections::BTreeMap;

use anyhow::Result;
use hint::Hint;
use injection::Revision;
use mesh::model::Namespace;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::hub::PodMonitorValues;
use super::{Document, Installer, Patch, merge, typed};
use crate::kubernetes::gateway_address;
use crate::kubernetes::manifests::{Gateways, JoinSecret, Member, ServiceType};
use crate::kubernetes::profile::{DNS_LABEL, Profile};
use crate::kubernetes::settings::{MemberSettings, Workloads};

/// A member cluster.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterValues {
    /// Cluster name, which must match the join token. It cannot be changed.
    #[schemars(pattern(DNS_LABEL))]
    cluster: String,
    /// Isthmus container image.
    image: String,
    /// How the cluster joins: with `hub` and `caHash` if the hub lists it, with a `token` too, or with only a `credential`.
    join: Option<JoinValues>,
    /// The east-west gateways.
    gateways: Gateways,
    /// Namespaces in which the agent may read Secrets referenced by Gateways and DestinationRules.
    #[schemars(with = "Vec<String>", inner(pattern(DNS_LABEL)))]
    secrets_in: Vec<Namespace>,
    /// Leave the cluster's DNS configuration alone. Pods without a sidecar then cannot resolve `clusterset.local`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    no_dns: bool,
    /// Images of additional revisions, by revision name: `{canary: isthmus:0.7.0}`.
    #[schemars(with = "BTreeMap<String, String>")]
    #[schemars(extend("propertyNames" = {"pattern": "^[a-z0-9]([-a-z0-9]{0,30}[a-z0-9])?$", "not": {"const": "default"}}))]
    revisions: BTreeMap<Revision, String>,
    /// Install alongside Istio, leaving its injection labels and CRDs to Istio. Detected automatically, except by
    /// `helm template` and tools that use it.
    beside_istio: bool,
    /// Whether to install and upgrade CRDs. CRDs installed by others are not changed, and no CRD is ever deleted.
    crds: bool,
    /// Whether the CRDs of Istio's kinds reject unknown fields. By default, each CRD does unless that would change a
    /// stored object. `helm template` cannot read stored objects, so with it no CRD is strict by default.
    pub(in crate::kubernetes) strict_crds: Option<bool>,
    /// PodMonitors of the Prometheus Operator, for the pods of this chart and for all sidecars and gateways.
    pod_monitor: PodMonitorValues,
    #[serde(flatten)]
    profile: Profile,
    #[serde(flatten)]
    settings: MemberSettings,
}

#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct JoinValues {
    /// Addresses of the hub's join listeners, as `host:port`.
    #[schemars(default, with = "Vec<String>", length(min = 1))]
    hub: Option<Vec<String>>,
    /// Single-use join token, for a cluster that the hub does not list. Omit it once the cluster is a member.
    #[schemars(default, with = "String")]
    token: Option<String>,
    /// Hash of the hub's root certificate, `sha256:…`.
    #[schemars(default, with = "String")]
    ca_hash: Option<String>,
    /// Text of a credential for sites, as with `--set-file join.credential=FILE`. Omit it once the cluster is a member.
    credential: Option<String>,
    /// Trust domain, if the token was created for one other than `<cluster>.<mesh>`.
    trust_domain: Option<String>,
}

/// Never prints the token's secret.
impl std::fmt::Debug for JoinValues {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("JoinValues").field("hub", &self.hub).finish_non_exhaustive()
    }
}

/// A part of the values that `--reset-values` can return to its defaults.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    /// What the flags of `join-cluster` set.
    Gateways,
    /// What an IstioOperator sets.
    Profile,
    /// All other keys, except the image.
    Settings,
}

impl Document for ClusterValues {
    const ALTERNATIVES: &[&[&str]] = &[&["managedGateways", "managedGatewaysIn"], &["hubProxy", "hubProxySecret"]];
    const FIXED: &[(&str, &str)] =
        &[("cluster", "a member cannot be renamed; check that the file is for this cluster")];
    const OF_HELM: &[&str] = &["revisions", "besideIstio", "crds", "strictCrds", "podMonitor"];

    fn check_flattened(values: &Value) -> Result<()> {
        typed::<Profile>(values)?;
        typed::<Workloads>(values)?;
        typed::<MemberSettings>(values).map(drop)
    }
}

impl ClusterValues {
    /// The values that the operator has chosen for a member.
    pub(crate) fn of(member: &Member) -> Self {
        let Member { cluster, image, gateways, profile, revisions, beside_istio, settings, no_dns, secrets_in, .. } =
            member.clone();

        Self {
            cluster: cluster.to_string(),
            image,
            join: None,
            gateways,
            secrets_in,
            no_dns,
            revisions,
            beside_istio,
            crds: true,
            strict_crds: None,
            pod_monitor: PodMonitorValues::default(),
            profile,
            settings,
        }
    }

    /// A member with these values, and with what `base` has beside its values.
    pub(crate) fn member(&self, base: &Member) -> Member {
        let Self { image, gateways, secrets_in, no_dns, revisions, beside_istio, profile, settings, .. } = self.clone();
        Member { image, gateways, profile, revisions, beside_istio, settings, no_dns, secrets_in, ..base.clone() }
    }

    /// The values for the chart, which knows no defaults of platforms. `member` has been made from these values.
    pub(crate) fn for_helm(self, member: &Member, join: Option<JoinSecret>) -> Self {
        let join = join.map(|join| JoinValues {
            hub: Some(join.hub),
            token: Some(join.token),
            ca_hash: Some(join.ca_hash),
            credential: None,
            trust_domain: join.trust_domain.map(|domain| domain.to_string()),
        });

        let Self { crds, strict_crds, pod_monitor, .. } = self;
        Self { join, crds, strict_crds, pod_monitor, settings: member.effective_settings(), ..Self::of(member) }
    }

    /// These values with some parts as in `defaults`.
    pub(crate) fn reset(mut self, defaults: &Self, parts: &[Part]) -> Self {
        for part in parts {
            match part {
                Part::Gateways => (self.gateways, self.no_dns) = (defaults.gateways.clone(), defaults.no_dns),
                Part::Profile => self.profile = defaults.profile.clone(),
                Part::Settings => self.settings = defaults.settings.clone(),
            }
        }
        self
    }

    /// Applies the patches, and completes the settings of the gateways that follow from others.
    pub(crate) fn patched(&self, defaults: &Self, patches: &[Patch], installer: Installer) -> Result<Self> {
        let mut values = merge(defaults, self, patches, installer)?;
        let is_named = |key: &str| patches.iter().any(|patch| patch.names(&format!("/gateways/{key}")));

        // The ports in addresses belong to one type of Service.
        let gateways = &mut values.gateways;
        if gateways.service_type != self.gateways.service_type {
            gateways.addresses.retain(|_| is_named("addresses"));
            gateways.port = gateways.port.filter(|_| is_named("port"));
        }
        gateways.splice_with.retain(|_| !gateways.outbound_only || is_named("spliceWith"));

        check(gateways)?;
        gateways.addresses = gateway_address::of(gateways)?;
        Ok(Self { join: None, ..values })
    }
}

fn check(gateways: &Gateways) -> Result<()> {
    let out_of_range =
        |key: &str, range: &str| Err(Hint::error(format!("gateways.{key}: out of range"), format!("use {range}")));
    if !(1..=64).contains(&gateways.replicas) {
        return out_of_range("replicas", "1 to 64");
    }
    if gateways.idle_timeout_seconds.is_some_and(|seconds| !(5..=120).contains(&seconds)) {
        return out_of_range("idleTimeoutSeconds", "5 to 120");
    }
    if gateways.port == Some(0) {
        return out_of_range("port", "1 to 65535");
    }
    if let Err(error) = settings::gateway::SplicedClusters::parse(&gateways.splice_with) {
        return Err(Hint::error(format!("gateways.spliceWith: {error}"), settings::gateway::SPLICE_HINT));
    }

    if gateways.outbound_only && !gateways.splice_with.is_empty() {
        return Err(Gateways::outbound_only_error());
    }
    if gateways.port.is_some() && gateways.service_type != ServiceType::LoadBalancer {
        let hint =
            "add --gateway-service-type load-balancer, or put the port of your own load balancer in --gateway-address";
        return Err(Hint::error("--gateway-port (gateways.port) has no effect on node ports", hint));
    }
    Ok(())
}
