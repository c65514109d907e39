//! Whether a gateway expects the PROXY protocol: `gatewayTopology.proxyProtocol`, in MeshConfig or on its pod.

use mesh::model::ObjectRef;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::compile::compiled::Compiled;
use crate::finding::codes;
use crate::inventory::PROXY_CONFIG_ANNOTATION;
use crate::resolve::Resolved;
use crate::{object, typed_field};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ProxyConfig {
    #[serde(default, alias = "gateway_topology")]
    gateway_topology: Option<Topology>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Topology {
    #[serde(default, alias = "proxy_protocol")]
    proxy_protocol: Option<Map<String, Value>>,
}

/// An annotation that cannot be read is reported on the Gateways that the pod runs, because findings name no pods.
pub(crate) fn expects_proxy_protocol(
    resolved: &Resolved<'_>,
    pod: &str,
    (gateway, path): (&ObjectRef, &str),
    compiled: &mut Compiled,
) -> bool {
    let annotation = resolved.pods().get(pod).and_then(|pod| pod.proxy_config.as_deref());
    let on_pod = annotation.map_or(Ok(false), is_enabled_by).unwrap_or_else(|error| {
        let message = format!("the annotation {PROXY_CONFIG_ANNOTATION} of pod {pod} is ignored: {error}");
        let finding = object::finding(gateway, path, codes::WITHOUT_EFFECT, &message);
        compiled.findings.push(finding.hint("to enable the PROXY protocol, set gatewayTopology: {proxyProtocol: {}}"));
        false
    });
    on_pod || resolved.mesh_config.proxy_protocol
}

fn is_enabled_by(annotation: &str) -> Result<bool, String> {
    let value: Option<Value> =
        serde_saphyr::from_str(annotation).map_err(|error| error.without_snippet().to_string())?;
    let config: Option<ProxyConfig> =
        typed_field::deserialize("", &value.unwrap_or_default()).map_err(|error| error.to_string())?;
    Ok(config.and_then(|config| config.gateway_topology?.proxy_protocol).is_some())
}
