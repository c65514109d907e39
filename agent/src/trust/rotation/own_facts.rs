//! What the hub has of this cluster, compared with the authority. Pure.

use api::hub::{Key, Kind, Operation, Put, Resource, operation};
use api::trust::Signed;
use hub_client::ca_rotation::{Blocker, is_acknowledgement};
use hub_client::{SignedBundle, sign_bundle};
use identity::{ClusterCa, IssueError, TrustBundle};
use mesh::model::ClusterName;
use prost::Message as _;

use crate::facts::HubMirror;
use crate::trust::authority::Authority;

/// The resources of one cluster at the hub.
#[derive(Clone, Copy)]
pub(super) struct OwnFacts<'a> {
    pub(super) mirror: &'a HubMirror,
    pub(super) cluster: &'a ClusterName,
}

impl<'a> OwnFacts<'a> {
    pub(super) fn of_kind(self, kind: Kind) -> impl Iterator<Item = (&'a Key, &'a Resource)> {
        self.mirror.of_cluster(kind, self.cluster, "")
    }

    /// The bundle, if the CA that issues has signed it: the hub must not choose the serial.
    pub(super) fn verified_bundle(self, authority: &Authority) -> Option<TrustBundle> {
        let bundle = self.bundle()?;
        let is_expected = authority.bundle().is_ok_and(|own| own == bundle.trust);
        (is_expected || bundle.endorsers().first() == Some(&authority.ca.fingerprint())).then_some(bundle.trust)
    }

    /// Puts the bundle if the hub has an older one, as after a step or a restore, or none.
    pub(super) fn bundle_operation(self, authority: &Authority) -> Result<Option<Operation>, IssueError> {
        let is_member = self.of_kind(Kind::Cluster).next().is_some();
        if !is_member || self.bundle().is_some_and(|bundle| bundle.trust.serial() >= authority.serial) {
            return Ok(None);
        }
        let signed = sign_bundle(&authority.ca, self.cluster, authority.serial, authority.roots())?;
        Ok(Some(self.put(Kind::Bundle, String::new(), &signed)))
    }

    /// A fact that nobody could verify without the old root.
    pub(super) fn outdated_fact(self, ca: &ClusterCa) -> Option<Blocker> {
        let facts = self.of_kind(Kind::Gateways).chain(self.of_kind(Kind::Export));
        let signer = identity::sha256(ca.root_der());
        let is_outdated =
            |resource: &Resource| Signed::decode(resource.value.as_slice()).is_ok_and(|it| it.signer != signer);
        let (key, _) = facts.filter(|(key, _)| !is_acknowledgement(&key.name)).find(|(_, it)| is_outdated(it))?;
        Some(Blocker::Fact(if key.name.is_empty() { "the gateways".to_owned() } else { key.name.clone() }))
    }

    pub(super) fn put(self, kind: Kind, name: String, signed: &Signed) -> Operation {
        let key = Key { kind: kind.into(), cluster: self.cluster.to_string(), name };
        Operation { operation: Some(operation::Operation::Put(Put { key: Some(key), value: signed.encode_to_vec() })) }
    }

    fn bundle(self) -> Option<SignedBundle> {
        SignedBundle::decode(&self.of_kind(Kind::Bundle).next()?.1.value)
    }
}
