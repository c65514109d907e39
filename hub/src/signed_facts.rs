//! Decodes and verifies signed messages before they may enter the log.
//!
//! The hub need not be trusted: importers verify every signature themselves. It verifies them so that invalid data is
//! rejected on arrival, and so that it never accepts roots that the cluster's old root did not sign or hand over to.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::trust as pb;
use hub_client::SignedBundle;
use hub_state::{FactContent, Key, Operation, Role, SignedFact, Statement, Verb, authorize};
use identity::{SignedPayload, TrustBundle, verify_signed};
use mesh::model::{ClusterName, Namespace, ServiceName, TrustDomain};
use prost::Message as _;
use tonic::Status;

use crate::wire::invalid;

/// More roots than a rotation ever needs.
const ROOTS_MAX: usize = 8;
/// Groups per export, as the protobuf specifies.
const GROUPS_MAX: usize = 32;

/// A decoded signed message.
pub(crate) struct DecodedFact {
    pub(crate) fact: SignedFact,
    pub(crate) parts: SignedPayload,
    /// The roots, if it is a bundle.
    pub(crate) bundle: Option<TrustBundle>,
}

/// Decodes an encoded `trust.v1.Signed`.
pub(crate) fn decode(bytes: Vec<u8>) -> Result<DecodedFact, Status> {
    let signed = pb::Signed::decode(bytes.as_slice()).map_err(|_| invalid("the value is not a Signed message"))?;
    let (facts, bundle) = match signed.kind.as_str() {
        "bundle" => {
            let (facts, bundle) = decode_bundle(&signed.payload)?;
            (facts, Some(bundle))
        }
        "gateways" => (decode_gateways(&signed.payload)?, None),
        "export" => (decode_export(&signed.payload)?, None),
        _ => return Err(invalid("the signed kind is not bundle, gateways or export")),
    };
    let parts = SignedPayload {
        kind: signed.kind,
        payload: signed.payload,
        signature: signed.signature,
        signer: signed.signer,
    };
    Ok(DecodedFact { fact: SignedFact { bytes, content: facts }, parts, bundle })
}

/// The roots in a stored bundle.
pub(crate) fn stored_bundle(fact: &SignedFact) -> Option<TrustBundle> {
    decode(fact.bytes.clone()).ok()?.bundle
}

/// The operations of a transaction, authorised and with their signatures checked. `bundle_of` looks up the stored
/// bundle of a cluster on this node, which may be behind until `catch_up` has run.
pub(crate) async fn operations<T>(
    operations: Vec<api::hub::Operation>,
    role: &Role,
    bundle_of: impl Fn(&ClusterName) -> Option<Arc<TrustBundle>>,
    catch_up: impl Future<Output = Result<T, Status>>,
) -> Result<Vec<Operation>, Status> {
    let unverified = operations.into_iter().map(|it| Unverified::decode(it, role)).collect::<Result<Vec<_>, _>>()?;
    // A rejection is final, and so are new roots: neither may rest on an old bundle.
    let changes_roots = unverified.iter().filter_map(|it| it.put.as_ref()).any(|put| put.bundle.is_some());
    if changes_roots || verify(&unverified, &bundle_of).is_err() {
        catch_up.await?;
        verify(&unverified, &bundle_of)?;
    }
    let operation = |Unverified { key, put }| match put {
        Some(decoded) => Operation::Put { key, fact: decoded.fact },
        None => Operation::Delete { key },
    };
    Ok(unverified.into_iter().map(operation).collect())
}

/// An operation whose signature is not checked yet.
struct Unverified {
    key: Key,
    /// The fact to store; `None` deletes the key.
    put: Option<DecodedFact>,
}

impl Unverified {
    fn decode(operation: api::hub::Operation, role: &Role) -> Result<Self, Status> {
        use api::hub::operation::Operation as Wire;
        match operation.operation.ok_or_else(|| invalid("an operation is empty"))? {
            Wire::Put(put) => {
                let key = crate::wire::key(put.key)?;
                // Before the signature check, which would tell about another cluster's bundle.
                authorize(role, Verb::Put, &key).map_err(|refusal| crate::wire::refusal_status(&refusal))?;
                Ok(Self { key, put: Some(decode(put.value)?) })
            }
            Wire::Delete(key) => Ok(Self { key: crate::wire::key(Some(key))?, put: None }),
        }
    }
}

fn verify(
    operations: &[Unverified],
    bundle_of: impl Fn(&ClusterName) -> Option<Arc<TrustBundle>>,
) -> Result<(), Status> {
    // Put earlier in the same transaction; they count for what is not a bundle itself.
    let mut updated: BTreeMap<&ClusterName, &TrustBundle> = BTreeMap::new();
    for Unverified { key, put } in operations {
        let Some(decoded) = put else { continue };
        let cluster = &decoded.fact.content.cluster;
        let stored = bundle_of(cluster)
            .ok_or_else(|| Status::failed_precondition(format!("cluster {cluster} is not a member")))?;
        let by = |bundle: &TrustBundle| verify_signed(&decoded.parts, bundle).is_ok();
        let is_signed = match decoded.bundle {
            Some(_) => SignedBundle::decode(&decoded.fact.bytes).is_some_and(|bundle| bundle.follows(&stored)),
            None => by(&stored) || updated.get(cluster).is_some_and(|bundle| by(bundle)),
        };
        if !is_signed {
            return Err(invalid(format!("{key} is not signed by a root of cluster {cluster}")));
        }
        updated.extend(decoded.bundle.as_ref().map(|bundle| (cluster, bundle)));
    }
    Ok(())
}

fn decode_bundle(payload: &[u8]) -> Result<(FactContent, TrustBundle), Status> {
    let bundle = pb::Bundle::decode(payload).map_err(|_| invalid("the payload is not a Bundle"))?;
    if bundle.roots.len() > ROOTS_MAX {
        return Err(invalid(format!("a bundle can have at most {ROOTS_MAX} roots")));
    }
    let trust_domain = TrustDomain::new(bundle.trust_domain).map_err(invalid)?;
    let roots = bundle.roots.into_iter().map(Into::into).collect();
    let trusted = TrustBundle::new(trust_domain.clone(), bundle.serial, roots).map_err(invalid)?;
    let statement = Statement::Bundle { trust_domain };
    Ok((facts(bundle.cluster, bundle.serial, statement)?, trusted))
}

fn decode_gateways(payload: &[u8]) -> Result<FactContent, Status> {
    let gateways = pb::GatewaySet::decode(payload).map_err(|_| invalid("the payload is not a GatewaySet"))?;
    facts(gateways.cluster, gateways.serial, Statement::Gateways)
}

fn decode_export(payload: &[u8]) -> Result<FactContent, Status> {
    let export = pb::Export::decode(payload).map_err(|_| invalid("the payload is not an Export"))?;
    if export.groups.len() > GROUPS_MAX {
        return Err(invalid(format!("an export can have at most {GROUPS_MAX} groups")));
    }
    let namespace = Namespace::new(export.namespace).map_err(invalid)?;
    let service = ServiceName::new(namespace, export.name).map_err(invalid)?;
    let to_clusters = export.to_clusters.into_iter().map(ClusterName::new).collect::<Result<BTreeSet<_>, _>>();
    let statement = Statement::Export { service, to_clusters: to_clusters.map_err(invalid)? };
    facts(export.cluster, export.serial, statement)
}

fn facts(cluster: String, serial: u64, statement: Statement) -> Result<FactContent, Status> {
    Ok(FactContent { cluster: ClusterName::new(cluster).map_err(invalid)?, serial, statement })
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::time::SystemTime;

    use api::hub::{Kind, Put, operation};
    use identity::ClusterCa;

    use super::*;

    #[tokio::test]
    async fn a_node_that_lags_catches_up_before_it_refuses_a_fact_or_accepts_roots() {
        let west: ClusterName = "west".parse().unwrap();
        let generate = || ClusterCa::generate(&"west.demo".parse().unwrap(), SystemTime::now()).unwrap();
        let old = generate();
        let new = old.hand_over(generate(), SystemTime::now()).unwrap();
        let bundle = |ca: &ClusterCa| hub_client::sign_bundle(ca, &west, 9, vec![ca.root_der().to_vec()]).unwrap();
        let gateways = |ca: &ClusterCa| {
            let set = pb::GatewaySet { cluster: west.to_string(), ..Default::default() };
            let SignedPayload { kind, payload, signature, signer } = ca.sign("gateways", set.encode_to_vec()).unwrap();
            pb::Signed { kind, payload, signature, signer }
        };
        // The node knows the old root; the third column is what the leader knows.
        for (what, signed, committed, is_accepted, catches_up) in [
            ("an ordinary write", gateways(&old), &old, true, false),
            ("a fact of the new root", gateways(&new), &new, true, true),
            ("a stranger's fact", gateways(&generate()), &new, false, true),
            ("the retired root returns", bundle(&old), &new, false, true),
            ("a restored hub missed the rotation", bundle(&new), &old, true, true),
        ] {
            let kind = if signed.kind == "bundle" { Kind::Bundle } else { Kind::Gateways };
            let key = api::hub::Key { kind: kind.into(), cluster: west.to_string(), name: String::new() };
            let put = operation::Operation::Put(Put { key: Some(key), value: signed.encode_to_vec() });
            let caught_up = Cell::new(false);
            let bundle_of =
                |_: &ClusterName| (if caught_up.get() { committed } else { &old }).bundle(1).ok().map(Arc::new);
            let (sent, role) = (vec![api::hub::Operation { operation: Some(put) }], Role::Agent(west.clone()));
            let outcome = operations(sent, &role, bundle_of, async { Ok(caught_up.replace(true)) }).await;
            assert_eq!((outcome.is_ok(), caught_up.get()), (is_accepted, catches_up), "{what}");
        }
    }
}
