//! A cluster tells one that rotates that all its proxies have the bundle. It does so by an export without ports that is
//! addressed to that cluster alone: the hub cannot forge it and shows it to no third. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use api::hub::{Kind, Operation, operation};
use api::trust::{Export, Signed};
use hub_client::ca_rotation::{Blocker, acknowledgement_name, is_acknowledgement};
use hub_client::next_serial;
use identity::{ClusterCa, IssueError, verify_signed};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use prost::Message as _;

use super::own_facts::OwnFacts;
use super::proxies::Rotating;
use crate::exports::signed_exports::sign;
use crate::facts::{HubFacts, HubMirror};
use crate::imports::{AcceptedFacts, FactKind, signed_parts};

/// The annotation with the serial of the bundle.
const SERIAL: &str = "isthmus.dev/bundle-serial";

/// An acknowledgement at the hub, not verified.
struct Acknowledgement {
    signed: Signed,
    export: Export,
}

impl Acknowledgement {
    fn find(mirror: &HubMirror, from: &ClusterName, to: &ClusterName) -> Option<Self> {
        let resource = mirror.resources.get(&(Kind::Export.into(), from.to_string(), key_name(to)))?;
        let signed =
            Signed::decode(resource.value.as_slice()).ok().filter(|it| it.kind == FactKind::Export.as_str())?;
        let export = Export::decode(signed.payload.as_slice()).ok()?;
        let is_filed_right = export.cluster == from.as_str()
            && export.namespace == SYSTEM_NAMESPACE
            && export.name == acknowledgement_name(to);
        is_filed_right.then_some(Self { signed, export })
    }

    fn is_for(&self, serial: u64) -> bool {
        self.export.annotations.get(SERIAL) == Some(&serial.to_string())
    }
}

/// Acknowledges the bundles that are `delivered`, and removes what was said to clusters that are not `rotating`.
pub(super) fn operations(
    own: OwnFacts<'_>,
    ca: &ClusterCa,
    rotating: &Rotating,
    delivered: &Rotating,
    now: SystemTime,
) -> Result<Vec<Operation>, IssueError> {
    let wanted: BTreeSet<String> = rotating.keys().map(key_name).collect_tree();
    let of_system = own.mirror.of_cluster(Kind::Export, own.cluster, SYSTEM_NAMESPACE);
    let over = of_system.filter(|(key, _)| is_acknowledgement(&key.name) && !wanted.contains(&key.name));
    let mut operations: Vec<_> =
        over.map(|(key, _)| Operation { operation: Some(operation::Operation::Delete(key.clone())) }).collect();
    for (to, &serial) in delivered {
        let sent = Acknowledgement::find(own.mirror, own.cluster, to);
        if sent.as_ref().is_some_and(|it| it.is_for(serial) && it.signed.signer == identity::sha256(ca.root_der())) {
            continue;
        }
        let export = Export {
            cluster: own.cluster.to_string(),
            serial: next_serial(sent.map_or(0, |it| it.export.serial), now),
            namespace: SYSTEM_NAMESPACE.to_owned(),
            name: acknowledgement_name(to),
            to_clusters: vec![to.to_string()],
            annotations: [(SERIAL.to_owned(), serial.to_string())].into(),
            ..Export::default()
        };
        operations.push(own.put(Kind::Export, key_name(to), &sign(ca, FactKind::Export, export.encode_to_vec())?));
    }
    Ok(operations)
}

/// The serial that each cluster has acknowledged, so that no signature is verified twice.
#[derive(Default)]
pub(super) struct Received(BTreeMap<ClusterName, u64>);

impl Received {
    /// The clusters that this one deals with and that have not acknowledged its bundle.
    pub(super) fn missing(
        &mut self,
        own: OwnFacts<'_>,
        serial: u64,
        peers: &AcceptedFacts,
        hub_facts: &HubFacts,
    ) -> Vec<Blocker> {
        self.0.retain(|_, acknowledged| *acknowledged == serial);
        let mut missing = Vec::new();
        for (cluster, member) in peers.members.iter().filter(|(_, member)| member.bundle.present) {
            let holds = |it: Acknowledgement| {
                it.is_for(serial) && verify_signed(&signed_parts(&it.signed), &member.trust).is_ok()
            };
            if self.0.contains_key(cluster)
                || Acknowledgement::find(own.mirror, cluster, own.cluster).is_some_and(holds)
            {
                self.0.insert(cluster.clone(), serial);
            } else if hub_facts.stale.contains_key(cluster) {
                missing.push(Blocker::StaleCluster(cluster.clone()));
            } else {
                missing.push(Blocker::Cluster(cluster.clone()));
            }
        }
        missing
    }
}

fn key_name(to: &ClusterName) -> String {
    format!("{SYSTEM_NAMESPACE}/{}", acknowledgement_name(to))
}
