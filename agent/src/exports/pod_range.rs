//! Asks the hub for the cluster's range of global pod addresses, once an export needs one (ADR 50).

use std::time::Duration;

use hub_client::{HubClient, HubError};
use tokio::time::Instant;

use super::signed_exports::SignedExports;
use crate::facts::HubMirror;

/// Delay before the next request after the hub has rejected one. The agent must poll, because nothing announces that
/// the hub was upgraded, or that its feature level was raised.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// The state of the cluster's request for a range of global pod addresses.
#[derive(Default)]
pub(super) struct RangeClaim {
    refused_at: Option<Instant>,
}

impl RangeClaim {
    /// Asks the hub for a range if an export needs one and the cluster has none. Returns true if there was nothing to
    /// ask for.
    ///
    /// Call it before the exports are written, so that importers never see a position without its range.
    pub(super) async fn ensure(
        &mut self,
        client: &HubClient,
        signed: &SignedExports,
        mirror: &HubMirror,
    ) -> Result<bool, HubError> {
        let lacks_range = || mirror.member(signed.cluster()).is_some_and(|member| member.pod_range.is_none());
        if signed.exports().global_positions().is_empty() || !lacks_range() {
            return Ok(true);
        }
        if self.refused_at.is_some_and(|at| at.elapsed() < RETRY_INTERVAL) {
            return Ok(false);
        }

        match client.claim_pod_range(signed.cluster().as_str()).await {
            Ok(_) => self.refused_at = None,
            Err(HubError::Refused { message, .. }) => {
                if self.refused_at.replace(Instant::now()).is_none() {
                    tracing::warn!(reason = message, "the hub gives this cluster no range for global pod addresses");
                }
            }
            Err(error) => return Err(error),
        }
        Ok(false)
    }
}
