//! The signed exports of this cluster: the serial counter and the last signed facts, on disk.

mod catch_up;
mod main_file;
mod store;

use std::cell::LazyCell;
use std::path::{Path, PathBuf};

use api::hub::{Key, Kind, Operation, Put, Resource, operation};
use api::trust::{Export, Gateway, GatewaySet, Signed};
use identity::{ClusterCa, IssueError, verify_signed};
use mesh::model::is_marker;
use mesh::model::{ClusterName, Connectivity, ServiceName};
use prost::Message;

use super::export_set::{ExportSet, SignedFact};
use super::refused::RefusedExports;
use super::{ExportChange, name_of};
use crate::config::GatewayConfig;
use crate::facts::HubMirror;
use crate::imports::{FactKind, signed_parts};
use crate::outdated::Outdated;
use crate::state::StateError;
pub(super) use catch_up::CatchUp;
use main_file::MainFile;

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

/// The most recently signed facts of this cluster.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct SignedExports {
    path: PathBuf,
    cluster: ClusterName,
    /// The last allocated serial.
    serial: u64,
    /// How many exports were withdrawn since the floor last rose.
    withdrawals: usize,
    exports: ExportSet,
    gateways: Option<SignedFact<GatewaySet>>,
    main_file: MainFile,
    pub(crate) refused: RefusedExports,
    /// The last attempt to store them has failed.
    pub(crate) is_unstored: bool,
}

impl SignedExports {
    /// The exports as signed.
    pub(crate) fn exports(&self) -> &ExportSet {
        &self.exports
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

    fn put_export(&mut self, name: ServiceName, fact: SignedFact<Export>) {
        self.main_file.note_export(&name, self.exports.get(&name), Some(&fact.value));
        self.exports.insert(name, fact);
    }

    /// Returns whether there was such an export.
    fn remove_export(&mut self, name: &ServiceName) -> bool {
        self.main_file.note_export(name, self.exports.get(name), None);
        self.exports.remove(name)
    }

    fn put_gateways(&mut self, fact: SignedFact<GatewaySet>) {
        self.main_file = MainFile::Outdated;
        self.gateways = Some(fact);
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
                    self.put_export(name, SignedFact { signed, value });
                }
                ExportChange::Withdraw(name) => self.withdrawals += usize::from(self.remove_export(&name)),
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
        self.put_gateways(SignedFact { signed, value });
        Ok(())
    }

    /// Signs everything under new serials. An instance that gets the cluster's name needs that, because another one may
    /// have used higher serials until then.
    pub(crate) fn renew_all(&mut self, ca: &ClusterCa, now_ms: u64) -> Result<(), IssueError> {
        self.sign_anew(ca, &Outdated::All, |_, _| true, now_ms)
    }

    /// Signs under new serials what importers would reject of the gateways and of the outdated exports: what an earlier
    /// CA has signed, and what is below the floor, as in state that is restored from a backup.
    pub(crate) fn renew_old(&mut self, ca: &ClusterCa, outdated: &Outdated, now_ms: u64) -> Result<(), IssueError> {
        let signer = identity::sha256(ca.root_der());
        let floor = self.export_floor();
        self.sign_anew(ca, outdated, |signed, serial| signed.signer != signer || serial < floor, now_ms)
    }

    /// `is_old` gets the signature and the serial of a fact.
    fn sign_anew(
        &mut self,
        ca: &ClusterCa,
        outdated: &Outdated,
        is_old: impl Fn(&Signed, u64) -> bool,
        now_ms: u64,
    ) -> Result<(), IssueError> {
        if let Some(old) = self.gateways.take_if(|entry| is_old(&entry.signed, entry.value.serial)) {
            self.advance_serial(now_ms);
            let value = GatewaySet { serial: self.serial, ..old.value };
            self.put_gateways(SignedFact { signed: sign(ca, FactKind::Gateways, value.encode_to_vec())?, value });
        }

        let old = self.exports.among(outdated).into_iter().filter(|(_, it)| is_old(&it.signed, it.value.serial));
        let changes =
            old.map(|(_, it)| ExportChange::Publish { export: it.value.clone(), only_counts: false }).collect();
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
        let in_use = self.exports.iter().flat_map(|(name, export)| at_hub(name).into_iter().chain([export.serial]));
        let floor = in_use.min().unwrap_or(self.serial + 1).max(self.export_floor());

        self.withdrawals = 0;
        self.gateways.iter_mut().for_each(|entry| entry.value.export_floor = floor);
        self.renew_all(ca, now_ms)
    }

    /// Adopts this cluster's facts in the hub that are missing here: after the state was lost, the counter continues
    /// above the highest serial that others have seen.
    pub(crate) fn adopt_from_hub(&mut self, ca: &ClusterCa, mirror: &HubMirror, outdated: &Outdated) {
        let gateways = mirror.get(Kind::Gateways, &self.cluster, "");
        let resources = gateways.into_iter().chain(self.exports_in(mirror, outdated));
        let found = Vec::from_iter(resources.filter_map(|resource| Signed::decode(resource.value.as_slice()).ok()));

        // Only what this CA signed raises the counter: the hub cannot. That is checked last, because it takes long.
        let bundle = LazyCell::new(|| ca.bundle(0).ok());
        let is_own = |signed: &Signed| bundle.iter().any(|it| verify_signed(&signed_parts(signed), it).is_ok());
        let mut highest = self.serial;
        for signed in found {
            if let (true, Ok(value)) = (signed.kind == "export", Export::decode(signed.payload.as_slice())) {
                let known = |name: &ServiceName| self.exports.get(name).map_or(self.serial, |it| it.serial);
                let Some(name) = name_of(&value).filter(|name| value.serial > known(name) && is_own(&signed)) else {
                    continue;
                };
                highest = highest.max(value.serial);
                self.put_export(name, SignedFact { signed, value });
            } else if let (true, Ok(value)) = (signed.kind == "gateways", GatewaySet::decode(signed.payload.as_slice()))
                // An instance that replaces another must keep that instance's floor, because importers have forgotten
                // the withdrawn exports below it.
                && (value.serial > self.gateways().map_or(self.serial, |it| it.serial) || value.export_floor > self.export_floor())
                && is_own(&signed)
            {
                highest = highest.max(value.serial);
                self.put_gateways(SignedFact { signed, value });
            }
        }
        self.serial = highest;
    }

    /// What the hub has of this cluster's outdated exports.
    fn exports_in<'a>(&self, mirror: &'a HubMirror, outdated: &Outdated) -> Vec<&'a Resource> {
        let names = match outdated {
            Outdated::All => Vec::from_iter(mirror.exports_of(&self.cluster).map(|(name, _)| name.to_owned())),
            Outdated::Services(services) => services.iter().map(ToString::to_string).collect(),
        };
        let of_services = names.iter().filter(|name| !is_marker(name));
        of_services.filter_map(|name| mirror.get(Kind::Export, &self.cluster, name)).collect()
    }

    /// The operations that bring the gateways and the outdated exports in sync: writes of what differs in the hub, and
    /// removals of what is not signed here.
    pub(crate) fn hub_operations(&self, mirror: &HubMirror, outdated: &Outdated) -> Vec<Operation> {
        let mut operations = Vec::new();
        if let Some(entry) = &self.gateways {
            operations.extend(self.put_if_different(Kind::Gateways, String::new(), &entry.signed, mirror));
        }
        for (name, entry) in self.exports.among(outdated) {
            operations.extend(self.put_if_different(Kind::Export, name.to_string(), &entry.signed, mirror));
        }
        for key in self.exports_in(mirror, outdated).into_iter().flat_map(|resource| &resource.key) {
            if !key.name.parse().is_ok_and(|name| self.exports.get(&name).is_some()) {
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

#[cfg(test)]
mod tests;
