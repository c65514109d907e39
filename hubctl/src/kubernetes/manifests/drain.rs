//! The configuration file of an installed gateway, and the grace period that its drain time needs.

use std::time::Duration;

use anyhow::{Result, anyhow};
use federation_crds::istio::parse_duration;
use serde_json::Value;
use settings::{Component, Overrides};

use crate::kubernetes::profile::{PodOptions, Profile};
use crate::kubernetes::settings::explain_field;

/// How long open connections may continue by default while a gateway terminates.
pub(super) const DRAIN_SECONDS: u32 = 20;
/// The time between the end of the drain and SIGKILL.
const EXIT_SECONDS: i64 = 10;
const KEY: &str = "drain_seconds";

pub(super) struct GatewayConfig {
    pub(super) text: String,
    pub(super) grace_seconds: i64,
}

impl GatewayConfig {
    /// The drain time comes from the annotation of the pods, the overrides or MeshConfig, in this order.
    pub(super) fn new<C: Component>(
        text: &str,
        mut overrides: Overrides<C>,
        pods: &PodOptions,
        profile: &Profile,
    ) -> Result<Self> {
        let of_mesh = profile.mesh_config.get("defaultConfig").and_then(|it| it["terminationDrainDuration"].as_str());
        let of_overrides = overrides.get(KEY).and_then(Value::as_u64).map(Duration::from_secs);
        let default = of_overrides.or_else(|| parse_duration(of_mesh?).ok());
        let annotation = pods.annotations.get(injection::ISTIO_PROXY_CONFIG).map(String::as_str);
        let seconds = injection::drain_seconds(annotation, default).map_err(|why| anyhow!(why))?;
        if let Some(seconds) = seconds {
            overrides.set(KEY, seconds);
        }
        Ok(Self {
            text: overrides.apply_to_text(text).map_err(explain_field)?,
            grace_seconds: i64::from(seconds.unwrap_or(DRAIN_SECONDS)) + EXIT_SECONDS,
        })
    }
}
