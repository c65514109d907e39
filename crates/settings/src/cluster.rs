//! The section `config` of a member cluster, in values files and fleet files.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::agent::Agent;
use crate::dns::Dns;
use crate::gateway::{EastWestGateway, EdgeGateway};
use crate::invalid_field::InvalidField;
use crate::overrides::Overrides;

/// Keys for the configuration files of a cluster's components.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct ClusterConfig {
    /// Keys of the agent's configuration file.
    #[serde(skip_serializing_if = "Overrides::is_empty")]
    pub agent: Overrides<Agent>,
    /// Keys of the east-west gateways' configuration file.
    #[serde(skip_serializing_if = "Overrides::is_empty")]
    pub gateway: Overrides<EastWestGateway>,
    /// Keys of the configuration file of installed ingress and egress gateways.
    #[serde(skip_serializing_if = "Overrides::is_empty")]
    pub edge_gateway: Overrides<EdgeGateway>,
    /// Keys of the DNS shim's configuration file.
    #[serde(skip_serializing_if = "Overrides::is_empty")]
    pub dns: Overrides<Dns>,
}

impl ClusterConfig {
    /// Whether nothing is set.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Rejects what a component would reject.
    pub fn check(&self) -> Result<(), InvalidField> {
        self.agent.check().map_err(|it| it.below("config.agent"))?;
        self.gateway.check().map_err(|it| it.below("config.gateway"))?;
        self.edge_gateway.check().map_err(|it| it.below("config.edgeGateway"))?;
        self.dns.check().map_err(|it| it.below("config.dns"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> ClusterConfig {
        serde_saphyr::from_str(text).unwrap()
    }

    #[test]
    fn a_mistake_is_rejected_with_its_key() {
        for (text, expected) in [
            ("gateway: {tunnel: {connections: 9}}", "config.gateway.tunnel.connections: 9 is out of range"),
            ("gateway: {tunnel: {ackEvery: 4}}", "config.gateway.tunnel.ackEvery: unknown field"),
            ("gateway: {tunnel: {fallback: 3}}", "config.gateway.tunnel.fallback: invalid type"),
            ("gateway: {listen: {}}", "config.gateway.listen: it cannot be set here"),
            ("edgeGateway: {tunnel: {}}", "config.edgeGateway.tunnel: it cannot be set here"),
            ("edgeGateway: {drain_seconds: 3601}", "config.edgeGateway.drain_seconds: "),
            ("agent: {group_labels: ['a b']}", "config.agent.group_labels: invalid label key"),
            ("agent: {svid_ttl_seconds: null}", "config.agent.svid_ttl_seconds: it has no value"),
            ("dns: {cache: {min_ttl_seconds: 4000}}", "config.dns.cache.min_ttl_seconds: "),
            ("dns: {forward: [here]}", "config.dns.forward[0]: "),
        ] {
            let error = read(text).check().expect_err(text).to_string();
            assert!(error.starts_with(expected) && error.contains("\nhint: "), "{error}");
        }
    }

    #[test]
    fn settings_are_merged_with_those_of_the_installer_and_checked_together() {
        let installed = "name: 7\ndrain_seconds: 20\ntunnel: {splice_with: [west]}\n";
        let applied = |text| read(text).gateway.apply_to_text(installed);
        assert_eq!(applied("{}").unwrap(), installed);
        assert_eq!(
            applied("gateway: {tunnel: {batches: false}, drain_seconds: 0}").unwrap(),
            "name: 7\ndrain_seconds: 0\ntunnel: {\"batches\":false,\"splice_with\":[\"west\"]}\n"
        );
        assert_eq!(applied("gateway: {tunnel: {fallback: false}}").unwrap_err().field, "tunnel.splice_with");
    }
}
