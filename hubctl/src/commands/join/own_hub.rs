//! Reads from the hub that a cluster joins, with the operator's credential. A join needs only a token, so the operator
//! may have no credential for that hub.

use std::collections::BTreeMap;
use std::time::Duration;

use hub_client::SignedBundle;

use crate::commands::mesh;
use crate::context::Context;

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the trust bundles of all members by name, or `None` if the operator cannot read from the hub.
pub(super) async fn bundles(context: &Context) -> Option<BTreeMap<String, SignedBundle>> {
    mesh::bundles(&context.hub_for_changes().await.ok()?.with_deadline(TIMEOUT)).await.ok()
}
