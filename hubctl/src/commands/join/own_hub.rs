//! Reads from the hub that a cluster joins, with the operator's credential. A join needs only a token, so the operator
//! may have no credential for that hub.

use std::collections::BTreeMap;
use std::time::Duration;

use api::hub::{Kind, ReadRequest, Resource};
use hub_client::SignedBundle;
use identity::{files, root_hash};
use mesh::CollectTree as _;

use crate::context::Context;

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the trust bundles of all members by name, or `None` if the operator cannot read from the hub whose root has
/// the hash `ca_hash`.
pub(super) async fn bundles(context: &Context, ca_hash: &str) -> Option<BTreeMap<String, SignedBundle>> {
    let credential = context.read_operator().ok()?;
    let roots = files::certs_from_pem(&credential.hub_roots_pem).ok()?;
    roots.iter().find(|root| root_hash(root).eq_ignore_ascii_case(ca_hash))?;

    let request = ReadRequest { kind: Kind::Bundle.into(), cluster: String::new(), stale: false };
    let read = credential.client().ok()?.with_deadline(TIMEOUT).read(request).await.ok()?;
    let named = |it: Resource| Some((it.key?.cluster, SignedBundle::decode(&it.value)?));
    Some(read.resources.into_iter().filter_map(named).collect_tree())
}
