//! Istio's annotation `proxy.istio.io/config`.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::names::ISTIO_PROXY_CONFIG;
use crate::refusal::Refusal;

/// What the annotation says.
#[derive(Debug)]
pub(crate) struct ProxyConfig {
    /// The application starts when the sidecar is ready. The default here, unlike in Istio.
    pub(crate) hold_application: bool,
    /// `proxyMetadata.ISTIO_META_DNS_CAPTURE`.
    pub(crate) capture_dns: Option<bool>,
    /// One for each member that has no effect.
    pub(crate) warnings: Vec<String>,
}

impl ProxyConfig {
    pub(crate) fn read(annotations: &BTreeMap<String, String>) -> Result<Self, Refusal> {
        let mut config = Self { hold_application: true, capture_dns: None, warnings: Vec::new() };
        let Some(text) = annotations.get(ISTIO_PROXY_CONFIG) else { return Ok(config) };
        let members: Option<BTreeMap<String, Value>> = serde_saphyr::from_str(text)
            .map_err(|error| Refusal::ProxyConfig { why: error.without_snippet().to_string() })?;
        for (name, mut value) in members.into_iter().flatten().filter(|(_, value)| !value.is_null()) {
            if let Some(variables) = value.as_object_mut().filter(|_| name == "proxyMetadata") {
                let setting = variables.shift_remove("ISTIO_META_DNS_CAPTURE");
                config.capture_dns = setting.map(|setting| setting != "false" && setting != false);
                if variables.is_empty() {
                    continue;
                }
            }
            if matches!(name.as_str(), "holdApplicationUntilProxyStarts" | "hold_application_until_proxy_starts") {
                let no_boolean =
                    || Refusal::ProxyConfig { why: format!("{name}: invalid value {value}: expected true or false") };
                config.hold_application = value.as_bool().ok_or_else(no_boolean)?;
            } else if !crate::drain::FIELDS.contains(&name.as_str()) {
                config.warnings.push(format!("metadata.annotations[{ISTIO_PROXY_CONFIG}]: {name} has no effect"));
            }
        }
        Ok(config)
    }
}
