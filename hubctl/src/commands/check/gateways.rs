//! The Gateways of a cluster: their pods, listeners and certificates.

use std::future::ready;
use std::time::Duration;

use config::Severity;

use super::probe::{Check, Verdict};
use crate::gateway_health::{self, GatewayHealth};
use crate::installation::{Cluster, Installation};

/// For reading all objects of a cluster.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) async fn checks(installation: &Installation, cluster: &Cluster) -> Vec<Check> {
    // A ListenerSet has a row only together with its Gateway.
    if !installation.may_have_kind(cluster, "Gateway") {
        return Vec::new();
    }

    let row = |GatewayHealth { name, severity, detail }| {
        let verdict = match severity {
            None => Verdict::Ok,
            Some(Severity::Error) => Verdict::Fail,
            Some(_) => Verdict::Warn,
        };
        Check::judged(format!("{}: {name}", cluster.name), ready((verdict, detail)))
    };
    let read = tokio::time::timeout(READ_TIMEOUT, Box::pin(health(installation, cluster))).await;
    let all =
        read.unwrap_or_else(|late| Err(late.into())).unwrap_or_else(|error| vec![GatewayHealth::unchecked(&error)]);
    all.into_iter().map(row).collect()
}

async fn health(installation: &Installation, cluster: &Cluster) -> anyhow::Result<Vec<GatewayHealth>> {
    if let Some(client) = installation.client(cluster) {
        return gateway_health::on_kubernetes(client).await;
    }
    match installation.manifests_of(cluster).await {
        // An installation file needs no manifests unless it has ingress or egress gateways.
        Err(_) if cluster.edges.is_empty() => Ok(Vec::new()),
        read => Ok(gateway_health::of_cluster(&read?)),
    }
}
