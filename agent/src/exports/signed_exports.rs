//! The signed exports of this cluster: the serial counter and the last signed facts, on disk.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use api::hub::{Key, Kind, Operation, Put, operation};
use api::trust::{Export, Gateway, GatewaySet, Signed};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use identity::{ClusterCa, IssueError, verify_signed};
use mesh::CollectTree as _;
use mesh::model::is_marker;
use mesh::model::{ClusterName, Connectivity, ServiceName};
use prost::Message;
use serde::{Deserialize, Serialize};

use super::refused::RefusedExports;
use super::{ExportChange, name_of};
use crate::config::GatewayConfig;
use crate::facts::HubMirror;
use crate::imports::{FactKind, check_export};
use crate::state::{self, StateError};

/// Number of withdrawals after which the export floor rises. If the cluster has more exports than this, their number
/// applies instead. The floor is the serial below which importers may forget withdrawn exports.
pub(crate) const WITHDRAWALS_PER_FLOOR: usize = 256;

/// Why signed exports cannot be updated.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SignedExportsError {
    #[error("cannot store the signed exports")]
    State(#[from] StateError),
    #[error("cannot sign a signed fact")]
    Sign(#[from] IssueError),
}

/// A fact of this cluster.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct SignedFact<T> {
    pub(crate) signed: Signed,
    pub(crate) value: T,
}

/// The most recently signed facts of this cluster.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct SignedExports {
    path: PathBuf,
    cluster: ClusterName,
    /// The last allocated serial.
    serial: u64,
    /// How many exports were withdrawn since the floor last rose.
    withdrawals: usize,
    exports: BTreeMap<ServiceName, SignedFact<Export>>,
    gateways: Option<SignedFact<GatewaySet>>,
    pub(crate) refused: RefusedExports,
    /// The last attempt to store them has failed.
    pub(crate) is_unstored: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredExports {
    serial: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    withdrawals: Option<NonZeroUsize>,
    gateways: Option<String>,
    exports: BTreeMap<ServiceName, String>,
}

impl SignedExports {
    /// Loads the signed exports of a cluster; empty if there are none.
    pub(crate) fn load(path: &Path, cluster: ClusterName) -> Result<Self, StateError> {
        let stored: StoredExports = state::read(path)?.unwrap_or_default();
        let mut exports = BTreeMap::new();
        for (name, text) in stored.exports {
            exports.insert(name, decode_signed_fact(&text).map_err(|why| state::damaged(path, &why))?);
        }
        let gateways = stored.gateways.map(|text| decode_signed_fact(&text)).transpose();
        let gateways = gateways.map_err(|why| state::damaged(path, &why))?;
        let refused = state::read(&RefusedExports::path(path))?.unwrap_or_default();
        Ok(Self {
            path: path.to_owned(),
            cluster,
            serial: stored.serial,
            withdrawals: stored.withdrawals.map_or(0, NonZeroUsize::get),
            exports,
            gateways,
            refused,
            is_unstored: false,
        })
    }

    /// The exports as signed, for planning.
    pub(crate) fn exports(&self) -> BTreeMap<ServiceName, Export> {
        self.exports.iter().map(|(name, entry)| (name.clone(), entry.value.clone())).collect_tree()
    }

    /// The positions of global pod addresses, by hostname, of the exports that have any.
    pub(crate) fn global_positions(&self) -> BTreeMap<ServiceName, BTreeMap<String, u32>> {
        let with_positions = self.exports.iter().filter(|(_, entry)| !entry.value.global_positions.is_empty());
        with_positions.map(|(name, entry)| (name.clone(), entry.value.global_positions.clone())).collect_tree()
    }

    /// One export as signed.
    pub(crate) fn export(&self, name: &ServiceName) -> Option<&Export> {
        self.exports.get(name).map(|entry| &entry.value)
    }

    /// The exports that were signed or withdrawn since an earlier version.
    pub(crate) fn changed_since<'a>(&'a self, before: &'a Self) -> Vec<&'a ServiceName> {
        mesh::model::changed_keys(&before.exports, &self.exports)
    }

    /// The exports that every importer would reject, and why.
    pub(crate) fn beyond_limits(&self) -> BTreeMap<ServiceName, String> {
        let broken = self.exports.iter().filter_map(|(name, entry)| Some((name, check_export(&entry.value).err()?)));
        broken
            .map(|(name, why)| {
                (
                    name.clone(),
                    format!(
                        "other clusters would reject the export because {why}; hint: reduce the size of the export"
                    ),
                )
            })
            .collect_tree()
    }

    /// The file that they are stored in.
    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The signing cluster.
    pub(crate) fn cluster(&self) -> &ClusterName {
        &self.cluster
    }

    /// The gateways as signed.
    pub(crate) fn gateways(&self) -> Option<&GatewaySet> {
        self.gateways.as_ref().map(|entry| &entry.value)
    }

    /// A serial is at least the time in Unix milliseconds. So a cluster that lost its state but not its CA signs above all that
    /// importers remember, which includes withdrawn exports that the hub no longer has.
    fn advance_serial(&mut self, now_ms: u64) {
        self.serial = now_ms.max(self.serial + 1);
    }

    /// Applies changes: signs new exports under new serials. Save before publishing them.
    pub(crate) fn apply_changes(
        &mut self,
        ca: &ClusterCa,
        changes: Vec<ExportChange>,
        now_ms: u64,
    ) -> Result<(), IssueError> {
        for step in changes {
            match step {
                ExportChange::Publish { export, .. } => {
                    let Some(name) = name_of(&export) else { continue };
                    self.advance_serial(now_ms);
                    let value = Export { serial: self.serial, ..export };
                    let signed = sign(ca, FactKind::Export, value.encode_to_vec())?;
                    self.exports.insert(name, SignedFact { signed, value });
                }
                ExportChange::Withdraw(name) => self.withdrawals += usize::from(self.exports.remove(&name).is_some()),
            }
        }
        Ok(())
    }

    /// Signs the gateways and the revoked identities if they changed.
    pub(crate) fn set_gateways(
        &mut self,
        ca: &ClusterCa,
        gateways: &[GatewayConfig],
        connectivity: &Connectivity,
        revoked_ids: Vec<String>,
        now_ms: u64,
    ) -> Result<(), IssueError> {
        let announced = self.gateways.iter().flat_map(|entry| &entry.value.revoked_ids);
        for id in announced.filter(|id| !revoked_ids.contains(id)) {
            tracing::warn!(
                id,
                "an identity was removed from the revocation list; hint: if the list was lost, revoke the identity \
                 again with `hubctl trust revoke`"
            );
        }
        let serial = self.gateways().map_or(0, |set| set.serial);
        let value = GatewaySet {
            cluster: self.cluster.to_string(),
            serial,
            revoked_ids,
            export_floor: self.export_floor(),
            ..gateway_set(gateways, connectivity)
        };
        if self.gateways() == Some(&value) {
            return Ok(());
        }
        self.advance_serial(now_ms);
        let value = GatewaySet { serial: self.serial, ..value };
        let signed = sign(ca, FactKind::Gateways, value.encode_to_vec())?;
        self.gateways = Some(SignedFact { signed, value });
        Ok(())
    }

    /// Signs what an earlier CA has signed under new serials, or everything. An instance that gets the cluster's name
    /// needs that, because another one may have used higher serials until then.
    pub(crate) fn sign_anew(&mut self, ca: &ClusterCa, renews_all: bool, now_ms: u64) -> Result<(), IssueError> {
        let signer = identity::sha256(ca.root_der());
        if let Some(old) = self.gateways.take_if(|entry| renews_all || entry.signed.signer != signer) {
            self.advance_serial(now_ms);
            let value = GatewaySet { serial: self.serial, ..old.value };
            self.gateways = Some(SignedFact { signed: sign(ca, FactKind::Gateways, value.encode_to_vec())?, value });
        }

        // State that is restored from a backup can have exports below a floor that was signed later.
        let is_old =
            |entry: &&SignedFact<Export>| entry.signed.signer != signer || entry.value.serial < self.export_floor();
        let old = self.exports.values().filter(|entry| renews_all || is_old(entry));
        let changes =
            old.map(|entry| ExportChange::Publish { export: entry.value.clone(), only_counts: false }).collect();
        self.apply_changes(ca, changes, now_ms)
    }

    fn export_floor(&self) -> u64 {
        self.gateways().map_or(0, |set| set.export_floor)
    }

    /// Raises the export floor if enough exports have been withdrawn. The floor tells importers below which serial they
    /// may forget withdrawn exports.
    ///
    /// The floor is the lowest serial in use, so importers reject nothing that the hub has. All exports are then signed
    /// again, so that an export that never changes does not hold the next floor down.
    pub(crate) fn raise_floor_if_due(
        &mut self,
        ca: &ClusterCa,
        mirror: Option<&HubMirror>,
        now_ms: u64,
    ) -> Result<(), IssueError> {
        if self.withdrawals < WITHDRAWALS_PER_FLOOR.max(self.exports.len()) {
            return Ok(());
        }

        // The hub keeps the earlier version of an export whose update it rejects.
        let at_hub = |name: &ServiceName| {
            let resource = mirror?.get(Kind::Export, &self.cluster, &name.to_string())?;
            Some(Export::decode(Signed::decode(resource.value.as_slice()).ok()?.payload.as_slice()).ok()?.serial)
        };
        let in_use = self.exports.iter().flat_map(|(name, entry)| at_hub(name).into_iter().chain([entry.value.serial]));
        let floor = in_use.min().unwrap_or(self.serial + 1).max(self.export_floor());

        self.withdrawals = 0;
        self.gateways.iter_mut().for_each(|entry| entry.value.export_floor = floor);
        self.sign_anew(ca, true, now_ms)
    }

    /// Adopts this cluster's facts in the hub that are missing here: after the state was lost, the counter continues
    /// above the highest serial that others have seen.
    pub(crate) fn adopt_from_hub(&mut self, ca: &ClusterCa, mirror: &HubMirror) {
        let Ok(bundle) = ca.bundle(0) else { return };
        let own = |key: &Key| key.cluster == self.cluster.as_str() && !is_marker(&key.name);
        let mut found: Vec<Signed> = Vec::new();
        for kind in [Kind::Gateways, Kind::Export] {
            let values = mirror.of_kind(kind).filter(|(key, _)| own(key));
            found.extend(values.filter_map(|(_, resource)| Signed::decode(resource.value.as_slice()).ok()));
        }

        // Only what this CA signed raises the counter: the hub cannot. That is checked last, because it takes long.
        let is_own = |signed: &Signed| verify_signed(&crate::imports::signed_parts(signed), &bundle).is_ok();
        for signed in found {
            if let (true, Ok(value)) = (signed.kind == "export", Export::decode(signed.payload.as_slice())) {
                let known = |name: &ServiceName| self.exports.get(name).map_or(self.serial, |it| it.value.serial);
                let Some(name) = name_of(&value).filter(|name| value.serial > known(name) && is_own(&signed)) else {
                    continue;
                };
                self.exports.insert(name, SignedFact { signed, value });
            } else if let (true, Ok(value)) = (signed.kind == "gateways", GatewaySet::decode(signed.payload.as_slice()))
                // An instance that replaces another must keep that instance's floor, because importers have forgotten
                // the withdrawn exports below it.
                && (value.serial > self.gateways().map_or(self.serial, |it| it.serial) || value.export_floor > self.export_floor())
                && is_own(&signed)
            {
                self.gateways = Some(SignedFact { signed, value });
            }
        }

        let highest = self.exports.values().map(|entry| entry.value.serial).max().unwrap_or_default();
        let gateways = self.gateways.as_ref().map(|entry| entry.value.serial).unwrap_or_default();
        self.serial = self.serial.max(highest).max(gateways);
    }

    /// The operations that bring the hub in sync: writes of what differs, removals of what is not signed here.
    pub(crate) fn hub_operations(&self, mirror: &HubMirror) -> Vec<Operation> {
        let mut operations = Vec::new();
        if let Some(entry) = &self.gateways {
            operations.extend(self.put_if_different(Kind::Gateways, String::new(), &entry.signed, mirror));
        }
        for (name, entry) in &self.exports {
            operations.extend(self.put_if_different(Kind::Export, name.to_string(), &entry.signed, mirror));
        }
        for (key, _) in mirror.of_kind(Kind::Export) {
            let known = key.name.parse().is_ok_and(|name: ServiceName| self.exports.contains_key(&name));
            if key.cluster == self.cluster.as_str() && !known && !is_marker(&key.name) {
                operations.push(Operation { operation: Some(operation::Operation::Delete(key.clone())) });
            }
        }
        operations
    }

    fn put_if_different(&self, kind: Kind, name: String, signed: &Signed, mirror: &HubMirror) -> Option<Operation> {
        let key = Key { kind: kind.into(), cluster: self.cluster.to_string(), name };
        let published = mirror.resources.get(&(key.kind, key.cluster.clone(), key.name.clone()));
        let published = published.and_then(|resource| Signed::decode(resource.value.as_slice()).ok());
        if published.is_some_and(|published| published.payload == signed.payload) {
            return None;
        }
        let put = Put { key: Some(key), value: signed.encode_to_vec() };
        Some(Operation { operation: Some(operation::Operation::Put(put)) })
    }

    /// Writes the state to disk. Blocking.
    pub(crate) fn save(&self) -> Result<(), StateError> {
        let text = |signed: &Signed| STANDARD.encode(signed.encode_to_vec());
        let stored = StoredExports {
            serial: self.serial,
            withdrawals: NonZeroUsize::new(self.withdrawals),
            gateways: self.gateways.as_ref().map(|entry| text(&entry.signed)),
            exports: self.exports.iter().map(|(name, entry)| (name.clone(), text(&entry.signed))).collect_tree(),
        };
        state::write(&self.path, &stored)
    }

    /// Writes the state to disk and returns it. If another agent of the cluster has signed meanwhile, nothing is written:
    /// the result is what that one signed, with higher serials. Blocking.
    ///
    /// Facts that cannot be written are used too, because they may revoke an identity or withdraw an export. After a restart,
    /// the clock and the hub keep their serials from being used again.
    pub(crate) fn save_or_reload(self) -> Result<Self, StateError> {
        match self.save() {
            Ok(()) => Ok(Self { is_unstored: false, ..self }),
            Err(error) if error.is_superseded() => Self::load(&self.path, self.cluster),
            Err(error) => {
                if !self.is_unstored {
                    tracing::error!(error = &error as &dyn std::error::Error, "cannot store the signed exports");
                }
                Ok(Self { is_unstored: true, ..self })
            }
        }
    }
}

fn gateway_set(gateways: &[GatewayConfig], connectivity: &Connectivity) -> GatewaySet {
    let Connectivity { outbound_only, accepts_reverse, .. } = *connectivity;
    let gateway = |it: &GatewayConfig| Gateway {
        name: it.name.clone(),
        quic_address: it.quic.clone(),
        tcp_address: it.tcp.clone().unwrap_or_default(),
    };
    GatewaySet {
        // While a cluster stops being outbound-only, its old pods have no address.
        gateways: gateways.iter().filter(|it| !outbound_only && !it.quic.is_empty()).map(gateway).collect(),
        outbound_gateways: gateways.iter().filter(|_| outbound_only).map(|it| it.name.clone()).collect(),
        outbound_only,
        accepts_reverse,
        relays: connectivity.relays.iter().map(ToString::to_string).collect(),
        relay_for: connectivity.relay_for.iter().cloned().collect(),
        ..GatewaySet::default()
    }
}

/// Signs a fact with the cluster's CA.
pub(crate) fn sign(ca: &ClusterCa, kind: FactKind, payload: Vec<u8>) -> Result<Signed, IssueError> {
    let parts = ca.sign(kind.as_str(), payload)?;
    Ok(Signed { kind: parts.kind, payload: parts.payload, signature: parts.signature, signer: parts.signer })
}

fn decode_signed_fact<T: Message + Default>(text: &str) -> Result<SignedFact<T>, String> {
    let bytes = STANDARD.decode(text).map_err(|error| error.to_string())?;
    let signed = Signed::decode(bytes.as_slice()).map_err(|error| error.to_string())?;
    let value = T::decode(signed.payload.as_slice()).map_err(|error| error.to_string())?;
    Ok(SignedFact { signed, value })
}

#[cfg(test)]
mod tests {
    use api::hub::{Resource, WatchResponse};
    use mesh::model::TrustDomain;

    use super::*;

    fn export(name: &str) -> ExportChange {
        let export =
            Export { cluster: "east".into(), namespace: "default".into(), name: name.into(), ..Export::default() };
        ExportChange::Publish { export, only_counts: false }
    }

    /// The hub's content after the operations.
    fn mirror_of(operations: Vec<Operation>) -> HubMirror {
        let mut message = WatchResponse { revision: 5, snapshot: true, ..WatchResponse::default() };
        for operation in operations {
            if let Some(operation::Operation::Put(put)) = operation.operation {
                message.put.push(Resource { key: put.key, revision: 5, value: put.value });
            }
        }
        let mut mirror = HubMirror::default();
        mirror.handle_message(message);
        mirror
    }

    #[test]
    fn serials_grow_over_restarts_and_after_lost_state() {
        let directory = tempfile::tempdir().expect("directory");
        let trust_domain = TrustDomain::new("east.demo").expect("valid");
        let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).expect("a CA");
        let path = directory.path().join("exports.json");
        let east = ClusterName::new("east").expect("valid");
        let mut signed_exports = SignedExports::load(&path, east.clone()).expect("no state yet");
        signed_exports.apply_changes(&ca, vec![export("a"), export("b")], 0).expect("signed");
        signed_exports.set_gateways(&ca, &[], &Connectivity::default(), Vec::new(), 0).expect("signed");
        signed_exports.save().expect("saved");
        assert_eq!(signed_exports.exports().values().map(|export| export.serial).collect::<Vec<_>>(), [1, 2]);

        let mut restarted = SignedExports::load(&path, east.clone()).expect("the same state");
        assert_eq!(restarted, signed_exports);
        restarted
            .apply_changes(&ca, vec![ExportChange::Withdraw("default/a".parse().expect("valid")), export("b")], 0)
            .expect("signed");
        assert_eq!(restarted.exports().values().map(|export| export.serial).collect::<Vec<_>>(), [4]);

        let hub = mirror_of(restarted.hub_operations(&HubMirror::default()));
        assert!(restarted.hub_operations(&hub).is_empty(), "the hub is in sync");
        let mut lost = SignedExports::load(&directory.path().join("other.json"), east).expect("no state yet");
        lost.adopt_from_hub(&ca, &hub);
        assert_eq!(lost.exports(), restarted.exports());
        lost.apply_changes(&ca, vec![export("b")], 0).expect("signed");
        assert_eq!(lost.exports().values().map(|export| export.serial).collect::<Vec<_>>(), [5]);
    }

    #[test]
    fn a_restored_hub_gets_what_changed_since_its_backup() {
        let directory = tempfile::tempdir().expect("directory");
        let ca = ClusterCa::create(&directory.path().join("ca"), &"east.demo".parse().expect("valid")).expect("a CA");
        let mut signed =
            SignedExports::load(&directory.path().join("x.json"), "east".parse().expect("valid")).expect("empty");
        signed.apply_changes(&ca, vec![export("changed"), export("same"), export("gone")], 0).expect("signed");
        let backup = mirror_of(signed.hub_operations(&HubMirror::default()));
        let gone = ExportChange::Withdraw("default/gone".parse().expect("valid"));
        signed.apply_changes(&ca, vec![export("changed"), export("new"), gone], 0).expect("signed");
        let before = signed.clone();
        signed.adopt_from_hub(&ca, &backup);
        assert_eq!(signed, before, "nothing of the backup is adopted");
        let sent = signed.hub_operations(&backup).into_iter().map(|it| match it.operation.expect("one") {
            operation::Operation::Put(put) => format!("put {}", put.key.expect("a key").name),
            operation::Operation::Delete(key) => format!("delete {}", key.name),
        });
        assert_eq!(sent.collect::<Vec<_>>(), ["put default/changed", "put default/new", "delete default/gone"]);
    }

    #[test]
    fn the_hub_cannot_raise_the_counter() {
        let directory = tempfile::tempdir().expect("directory");
        let trust_domain = TrustDomain::new("east.demo").expect("valid");
        let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain).expect("a CA");
        let other = ClusterCa::create(&directory.path().join("other"), &trust_domain).expect("a CA");
        let east = ClusterName::new("east").expect("valid");
        let mut forger = SignedExports::load(&directory.path().join("x.json"), east.clone()).expect("empty");
        forger.serial = u64::MAX - 1;
        forger.apply_changes(&other, vec![export("a")], 0).expect("signed");
        let mut signed_exports = SignedExports::load(&directory.path().join("y.json"), east).expect("empty");
        let hub = mirror_of(forger.hub_operations(&HubMirror::default()));
        signed_exports.adopt_from_hub(&ca, &hub);
        assert_eq!(signed_exports.serial, 0);
        assert_eq!(signed_exports.hub_operations(&hub).len(), 1, "the forged export is removed");
    }

    #[test]
    fn a_cluster_with_only_its_ca_signs_above_what_the_hub_has_forgotten() {
        let directory = tempfile::tempdir().expect("directory");
        let ca = ClusterCa::create(&directory.path().join("ca"), &"east.demo".parse().expect("valid")).expect("a CA");
        let last_serial = |changes: usize, now_ms| {
            let path = directory.path().join("lost.json");
            let mut signed = SignedExports::load(&path, "east".parse().expect("valid")).expect("empty");
            signed.apply_changes(&ca, vec![export("a"); changes], now_ms).expect("signed");
            signed.exports().pop_first().expect("one").1.serial
        };
        assert!(last_serial(1, 61_000) > last_serial(50, 1_000));
    }
}
