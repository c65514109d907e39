//! The leases of all members.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use api::hub::{Kind, Lease, ReadRequest, Resource};
use hub_client::HubClient;
use prost::Message as _;

/// By member.
#[derive(Debug, Default)]
pub(in crate::commands) struct Leases(BTreeMap<String, Lease>);

impl Leases {
    pub(in crate::commands) async fn read(client: &HubClient) -> Result<Self> {
        let request = ReadRequest { kind: Kind::Lease.into(), cluster: String::new(), stale: false };
        Self::among(&client.read(request).await?.resources)
    }

    pub(super) fn among(resources: &[Resource]) -> Result<Self> {
        let mut leases = BTreeMap::new();
        for resource in resources {
            let Some(key) = resource.key.as_ref().filter(|key| key.kind() == Kind::Lease) else { continue };
            let lease = Lease::decode(resource.value.as_slice()).context("the hub's Lease is malformed")?;
            leases.insert(key.cluster.clone(), lease);
        }
        Ok(Self(leases))
    }

    pub(super) fn get(&self, cluster: &str) -> Option<&Lease> {
        self.0.get(cluster)
    }

    /// A cluster that is no member has no valid lease.
    pub(in crate::commands) fn is_valid(&self, cluster: &str) -> bool {
        self.get(cluster).is_some_and(|lease| lease.live)
    }
}
