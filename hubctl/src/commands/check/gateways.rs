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
    let row = |GatewayHealth { name, severity, detail }| {
        let verdict = match severity {
            None => Verdict::Ok,
            Some(Severity::Error) => Verdict::Fail,
            Some(_) => Verdict::Warn,
        };
        Check::judged(format!("{}: {name}", cluster.name), ready((verdict, detail)))
    };
    let read = tokio::time::timeout(READ_TIMEOUT, installation.manifests_of(cluster)).await;
    match read.unwrap_or_else(|late| Err(late.into())) {
        Ok(manifests) => gateway_health::of_cluster(&manifests).into_iter().map(row).collect(),
        // An installation file needs no manifests unless it has ingress or egress gateways.
        Err(_) if cluster.edges.is_empty() && installation.client(cluster).is_none() => Vec::new(),
        Err(error) => {
            vec![Check::optional(format!("{}: Gateways", cluster.name), ready(Err(format!("not checked: {error:#}"))))]
        }
    }
}
