//! The flags of the installing commands, as patches to the values. A new setting gets a key in the values, and no flag.

use std::collections::BTreeMap;

use anyhow::Result;
use serde_json::json;

use super::{GatewayOptions, InstallHub, InstallProfile, JoinCluster};
use crate::kubernetes::manifests::Gateways;
use crate::kubernetes::values::Patch;

impl JoinCluster {
    /// `--secrets-in` adds to the installed list, so it is not part of the patch.
    pub(crate) fn patch(&self) -> Result<Patch> {
        let GatewayOptions { service_type, port, addresses, annotations, splice_with, .. } = &self.gateways;
        let is_for_services = service_type.is_some() || port.is_some() || addresses.len() + annotations.len() > 0;
        if self.gateways.outbound_only == Some(true) && is_for_services {
            return Err(Gateways::outbound_only_error());
        }

        Ok(Patch::of_flags(json!({
            "image": self.install.image,
            "imagePullSecrets": self.install.platform.image_pull_secrets,
            "noDns": self.no_dns,
            "relays": self.gateways.relays,
            "relayFor": self.gateways.relay_for,
            "gateways": {
                "replicas": self.gateways.replicas,
                "outboundOnly": self.gateways.outbound_only,
                "serviceType": service_type,
                "port": port,
                "addresses": addresses,
                "annotations": BTreeMap::from_iter(annotations.clone()),
                "idleTimeoutSeconds": self.gateways.idle_timeout_seconds,
                "spliceWith": splice_with,
                "sidecarLanes": self.gateways.sidecar_lanes,
            },
        })))
    }
}

impl InstallHub {
    pub(crate) fn patch(&self) -> Patch {
        Patch::of_flags(json!({
            "meshId": self.mesh_id,
            "image": self.install.image,
            "serviceType": self.service_type,
            "storageClass": self.storage_class,
            "imagePullSecrets": self.install.platform.image_pull_secrets,
        }))
    }
}

impl InstallProfile {
    pub(crate) fn patch(&self) -> Patch {
        Patch::of_flags(json!({
            "image": self.image,
            "imagePullSecrets": self.platform.image_pull_secrets,
            "hubAddresses": self.hub_addresses,
            "managedGateways": self.managed_gateways,
            "managedGatewaysIn": self.managed_gateways_in,
        }))
    }
}
