//! The hub shows two clusters to each other only if one exports something to the other. An outbound-only cluster therefore
//! has an export without ports for its relays. It grants nothing: the agreement is in the signed gateway sets. Pure.

use std::collections::BTreeSet;

use api::hub::{Key, Kind, Operation, Put, operation};
use api::trust::{Export, Signed};
use identity::{ClusterCa, IssueError};
use mesh::model::RELAY_REQUEST;
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use prost::Message as _;

use super::signed_exports::sign;
use crate::facts::HubMirror;
use crate::imports::FactKind;

/// The operation that brings the hub in sync, if one is needed.
pub(super) fn operation(
    (cluster, ca): (&ClusterName, &ClusterCa),
    relays: &BTreeSet<ClusterName>,
    mirror: &HubMirror,
    now_ms: u64,
) -> Result<Option<Operation>, IssueError> {
    let name = format!("{SYSTEM_NAMESPACE}/{RELAY_REQUEST}");
    let published = mirror.get(Kind::Export, cluster, &name);
    let key = Key { kind: Kind::Export.into(), cluster: cluster.to_string(), name };
    if relays.is_empty() {
        return Ok(published.map(|_| Operation { operation: Some(operation::Operation::Delete(key)) }));
    }
    let signed = published.and_then(|it| Signed::decode(it.value.as_slice()).ok()).unwrap_or_default();
    let previous = Export::decode(signed.payload.as_slice()).unwrap_or_default();
    let to_clusters: Vec<_> = relays.iter().map(ToString::to_string).collect();
    if previous.to_clusters == to_clusters && signed.signer == identity::sha256(ca.root_der()) {
        return Ok(None);
    }
    let export = Export {
        cluster: cluster.to_string(),
        serial: now_ms.max(previous.serial.saturating_add(1)),
        namespace: SYSTEM_NAMESPACE.to_owned(),
        name: RELAY_REQUEST.to_owned(),
        to_clusters,
        ..Export::default()
    };
    let value = sign(ca, FactKind::Export, export.encode_to_vec())?.encode_to_vec();
    Ok(Some(Operation { operation: Some(operation::Operation::Put(Put { key: Some(key), value })) }))
}
