//! The agent's output under `/debug`.

mod access;
mod dependence;
mod facts;
mod restrictions;

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use admin_api::agent::{
    Addresses, Client, Clients, GetAddresses, GetClients, GetDependence, GetEvacuation, GetExports, GetFederation,
    GetImports, GetMembership, GetMesh, GetRevocations, GetSnapshot, GetSource, LocalService, LostObject, Membership,
    Progress, Source,
};
use admin_api::view::MeshIdentity;
use config::{Finding, FindingSet, LocalCluster, Severity};
use discovery::Kind;
use discovery::server::{ConnectedClients, Snapshot};
use hub_client::OwnInstance;
use mesh::CollectTree as _;
use mesh::model::{LocalGateway, Service, virtual_ports};
use prost::Message;
use telemetry::{Admin, Readiness, Registry};
use tokio::sync::watch;

use crate::config::Acceptance;
use crate::exports::signed_exports::SignedExports;
use crate::facts::{HubMirror, RemoteFacts};
use crate::kubernetes::status::InForce;
use crate::kubernetes::watch::Objects;
use crate::leadership::Leadership;
use crate::source::Files;
use crate::trust::federation::Federation;
use crate::trust::peer_trust::PeerTrust;
use crate::trust::revocations;

/// The state that `/debug` shows.
#[derive(Clone)]
pub(crate) struct DebugState {
    pub(crate) data_dir: PathBuf,
    pub(crate) acceptance: Acceptance,
    pub(crate) files: watch::Receiver<Arc<Files>>,
    pub(crate) local: watch::Receiver<Arc<LocalCluster>>,
    pub(crate) findings: watch::Receiver<FindingSet>,
    pub(crate) in_force: watch::Receiver<Arc<BTreeMap<String, String>>>,
    pub(crate) compiled: watch::Receiver<Option<Arc<InForce>>>,
    pub(crate) signed_exports: watch::Receiver<Arc<SignedExports>>,
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    pub(crate) snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    pub(crate) own: watch::Receiver<OwnInstance>,
    pub(crate) mirror: watch::Receiver<Option<Arc<HubMirror>>>,
    pub(crate) clients: ConnectedClients,
    /// The objects of a Kubernetes cluster; `None` if a directory is the source.
    pub(crate) objects: Option<watch::Receiver<Arc<Objects>>>,
    pub(crate) leadership: Leadership,
}

/// The admin interface of an agent.
pub(crate) fn admin(
    registry: Registry,
    readiness: Readiness,
    state: DebugState,
    trust: watch::Receiver<Arc<PeerTrust>>,
    federation: Federation,
) -> Admin {
    let [served, evacuated, analyzed] = [(); 3].map(|()| state.snapshots.clone());
    let compiled = state.compiled.clone();
    let member = state.clone();
    let turn = Arc::new(tokio::sync::Mutex::new(()));
    let (source, exports, imports, clients, addresses, snapshot) =
        (state.clone(), state.clone(), state.clone(), state.clone(), state.clone(), state.clone());
    Admin::new(registry, readiness)
        .document(move |GetMesh| ready(state.mesh()))
        .document(move |GetMembership| ready(member.membership()))
        .document(move |GetEvacuation| {
            ready(evacuated.borrow().as_ref().and_then(|it| it.view(&[Kind::Mesh]).evacuation()))
        })
        .document(move |GetDependence { cluster }| {
            let snapshot = analyzed.borrow().clone();
            let compiled = compiled.borrow().clone();
            let turn = Arc::clone(&turn).lock_owned();
            async move {
                // One at a time, because each decodes all services.
                let turn = turn.await;
                let describe = move || {
                    let _turn = turn;
                    dependence::describe(&*snapshot?, &compiled?.inventory, &cluster)
                };
                tokio::task::spawn_blocking(describe).await.ok()?
            }
        })
        .document(move |GetSource| ready(source.source()))
        .document(move |GetExports| ready(exports.exports()))
        .document(move |GetImports| ready(facts::imports(&imports.facts.borrow(), imports.acceptance)))
        .document(move |GetClients| ready(clients.clients()))
        .document(move |GetAddresses| ready(addresses.addresses()))
        .document(move |GetSnapshot| ready(snapshot.snapshot()))
        .document(move |GetRevocations| ready(revocations::describe(&trust.borrow(), served.borrow().as_deref())))
        .document(move |GetFederation| ready(federation.describe()))
}

impl DebugState {
    /// Which cluster of which mesh this is; `None` before the first snapshot.
    fn mesh(&self) -> Option<MeshIdentity> {
        let snapshot = self.snapshots.borrow().clone()?;
        let (_, entry) = snapshot.of_kind(Kind::Mesh).next()?;
        let mesh = api::discovery::Mesh::decode(entry.bytes.as_slice()).ok()?;
        Some(MeshIdentity { mesh_id: mesh.mesh_id, cluster: mesh.cluster, trust_domain: mesh.trust_domain })
    }

    fn membership(&self) -> Membership {
        let own = self.own.borrow().clone();
        let cluster = self.signed_exports.borrow().cluster().clone();
        let record = self.mirror.borrow().as_ref().and_then(|mirror| mirror.member(&cluster)).unwrap_or_default();
        let listed = record.fenced.iter().find(|it| it.instance.as_ref().is_some_and(|it| it.id == own.instance.id));
        let facts = Arc::clone(&self.facts.borrow());
        let scopes = facts.accepted.members.iter().filter_map(|(name, it)| Some((name.clone(), it.scope.clone()?)));
        Membership {
            scopes_in_effect: scopes.chain(record.scope_record().map(|it| (cluster, it))).collect_tree(),
            witness: listed.and_then(|it| it.witness.clone()),
            is_contested: false,
            is_holder_stalled: false,
            instance: own.instance.id,
            standing: crate::instance::describe(own.standing),
            holder: record.holder.as_ref().map(ToString::to_string),
            copies: record.copies().map(ToString::to_string).collect(),
            scope: record.restriction(),
            hub_roots: self.hub_roots().unwrap_or_default(),
            hub_error: own.hub_error,
        }
    }

    fn hub_roots(&self) -> Option<BTreeSet<String>> {
        let bundle = hub_client::MemberFile::load(&self.data_dir).ok()?.hub_bundle().ok()?;
        Some(bundle.roots().iter().map(|root| identity::root_hash(root)).collect_tree())
    }

    fn source(&self) -> Source {
        let (files, local) = (self.files.borrow(), self.local.borrow());
        let services = local.services.iter().map(|(name, service)| LocalService {
            service: name.to_string(),
            endpoints: service.endpoints.len(),
            ready: service.endpoints.iter().filter(|endpoint| endpoint.ready).count(),
            exported: service.export.is_some(),
            ports: service.ports.iter().map(|port| format!("{}/{}", port.number, port.protocol.as_str())).collect(),
        });
        let objects = self.objects.as_ref().map(|objects| Arc::clone(&objects.borrow()));
        let status = objects.as_ref().map_or_else(|| files.status(), |objects| objects.status.clone());
        let lost_since = objects.and_then(|objects| objects.lost_since?.duration_since(SystemTime::UNIX_EPOCH).ok());
        Source {
            files: status,
            leader: self.leadership.leads(),
            lost_since_ms: lost_since.map(|since| since.as_millis() as u64),
            duplicates: files.duplicates(),
            lost: self.lost(),
            unstored: crate::state::failures::below(&self.data_dir),
            problems: local.problems.clone(),
            in_force: BTreeMap::clone(&self.in_force.borrow()),
            generations: self.generations(),
            gateways_grant_as_istio: Some(true),
            findings: self.findings.borrow().iter().map(finding).collect(),
            services: services.collect(),
            workloads: local.workloads.keys().cloned().collect(),
        }
    }

    fn lost(&self) -> Vec<LostObject> {
        let compiled = self.compiled.borrow().clone().unwrap_or_default();
        let lost = compiled.inventory.lost.iter();
        lost.map(|lost| LostObject { object: lost.object.as_ref().map(ToString::to_string), error: lost.error.clone() })
            .collect()
    }

    /// On Kubernetes, `metadata.generation` of each object that the newest snapshot was compiled from; 0 if its kind has none.
    fn generations(&self) -> BTreeMap<String, i64> {
        let compiled = self.compiled.borrow().clone().filter(|_| self.objects.is_some());
        let manifests = compiled.iter().flat_map(|compiled| compiled.inventory.all_manifests());
        manifests
            .map(|manifest| (manifest.key().to_string(), manifest.metadata().generation.unwrap_or(0)))
            .collect_tree()
    }

    fn exports(&self) -> admin_api::agent::Exports {
        facts::exports(&self.signed_exports.borrow(), &self.facts.borrow(), &self.local.borrow())
    }

    fn clients(&self) -> Clients {
        Clients {
            level: Some(discovery::types::LEVEL),
            clients: self.clients.list().iter().map(client).collect(),
            outdated: self.clients.outdated(),
        }
    }

    /// What kube-proxy would have: the endpoints behind service addresses, for unmeshed pods.
    fn addresses(&self) -> Addresses {
        let Some(snapshot) = self.snapshots.borrow().clone() else { return Addresses::default() };
        let gateways = snapshot.of_kind(Kind::LocalGateway).filter_map(|(_, entry)| {
            let gateway = api::discovery::LocalGateway::decode(entry.bytes.as_slice()).ok()?;
            Some(LocalGateway::try_from(&gateway).ok()?.hbone_address.ip())
        });
        let gateways = gateways.collect_tree();
        let services = snapshot.of_kind(Kind::Service).filter_map(|(_, entry)| {
            let service = api::discovery::Service::decode(entry.bytes.as_slice()).ok()?;
            Service::try_from(&service).ok()
        });
        let ports = services.flat_map(|service| virtual_ports(&service, &gateways)).map(Into::into).collect();
        Addresses { revision: Some(snapshot.revision), ports }
    }

    fn snapshot(&self) -> admin_api::agent::Snapshot {
        let Some(snapshot) = self.snapshots.borrow().clone() else { return admin_api::agent::Snapshot::default() };
        let kinds = Kind::ALL.map(|kind| {
            (kind, snapshot.of_kind(kind).map(|(name, entry)| (name.clone(), entry.version.clone())).collect_tree())
        });
        admin_api::agent::Snapshot {
            revision: Some(snapshot.revision),
            resources: Some(kinds.into_iter().collect()),
            shared: Some(snapshot.shared_services.iter().cloned().collect()),
        }
    }
}

fn finding(finding: &Finding) -> admin_api::agent::Finding {
    let Finding { object, path, code, severity, message, hint } = finding.clone();
    let severity = match severity {
        Severity::Info => "info",
        Severity::Warning => "warning",
        Severity::Error => "error",
    };
    admin_api::agent::Finding { object, path, code: code.to_string(), severity: severity.to_owned(), message, hint }
}

fn client(client: &discovery::server::ClientState) -> Client {
    let kinds = client.progress.iter().map(|(kind, progress)| {
        let progress = Progress {
            acked_revision: progress.acked_revision,
            resources: progress.resources,
            refused: progress.refused.clone(),
            not_understood: progress.not_understood.clone(),
        };
        (kind, progress)
    });
    Client {
        node: client.node.clone(),
        identity: client.identity.clone(),
        level: Some(client.level),
        acked_revision: client.progress.values().map(|progress| progress.acked_revision).min(),
        kinds: kinds.collect(),
    }
}
