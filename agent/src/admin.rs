//! The agent's output under `/debug`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use config::{Finding, LocalCluster};
use discovery::Kind;
use discovery::server::{ConnectedClients, Snapshot};
use mesh::model::{LocalGateway, Service, virtual_ports};
use prost::Message;
use serde_json::{Value, json};
use telemetry::{Admin, Readiness, Registry};
use tokio::sync::watch;

use crate::exports::conditions::{conditions, invalid};
use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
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
    pub(crate) files: watch::Receiver<Arc<Files>>,
    pub(crate) local: watch::Receiver<Arc<LocalCluster>>,
    pub(crate) findings: watch::Receiver<Arc<Vec<Finding>>>,
    pub(crate) in_force: watch::Receiver<Arc<BTreeMap<String, String>>>,
    pub(crate) compiled: watch::Receiver<Option<Arc<InForce>>>,
    pub(crate) signed_exports: watch::Receiver<Arc<SignedExports>>,
    pub(crate) facts: watch::Receiver<Arc<RemoteFacts>>,
    pub(crate) snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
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
    let served = state.snapshots.clone();
    let (source, exports, imports, clients, addresses, snapshot) =
        (state.clone(), state.clone(), state.clone(), state.clone(), state.clone(), state.clone());
    Admin::new(registry, readiness)
        .route("/debug/mesh", move |_| ready(state.mesh()))
        .route("/debug/source", move |_| ready(source.source()))
        .route("/debug/exports", move |_| ready(exports.exports()))
        .route("/debug/imports", move |_| ready(imports.imports()))
        .route("/debug/clients", move |_| ready(clients.clients()))
        .route("/debug/addresses", move |_| ready(addresses.addresses()))
        .route("/debug/snapshot", move |_| ready(snapshot.snapshot()))
        .route("/debug/revocations", move |_| ready(revocations::describe(&trust.borrow(), served.borrow().as_deref())))
        .route("/debug/federation", move |_| ready(federation.describe()))
}

fn ready(value: Value) -> std::future::Ready<Value> {
    std::future::ready(value)
}

impl DebugState {
    /// Which cluster of which mesh this is; null before the first snapshot.
    fn mesh(&self) -> Value {
        let snapshot = self.snapshots.borrow().clone();
        let entry = snapshot.iter().flat_map(|snapshot| snapshot.of_kind(Kind::Mesh)).next();
        let mesh = entry.and_then(|(_, entry)| api::discovery::Mesh::decode(entry.bytes.as_slice()).ok());
        mesh.map_or(
            Value::Null,
            |mesh| json!({"mesh_id": mesh.mesh_id, "cluster": mesh.cluster, "trust_domain": mesh.trust_domain}),
        )
    }

    fn source(&self) -> Value {
        let (files, local) = (self.files.borrow(), self.local.borrow());
        let services: Vec<Value> = local
            .services
            .iter()
            .map(|(name, service)| {
                let ready = service.endpoints.iter().filter(|endpoint| endpoint.ready).count();
                json!({
                    "service": name.to_string(),
                    "endpoints": service.endpoints.len(),
                    "ready": ready,
                    "exported": service.export.is_some(),
                })
            })
            .collect();
        let objects = self.objects.as_ref().map(|objects| Arc::clone(&objects.borrow()));
        let status = objects.as_ref().map_or_else(|| files.status(), |objects| objects.status.clone());
        let lost_since = objects.and_then(|objects| objects.lost_since?.duration_since(SystemTime::UNIX_EPOCH).ok());
        json!({
            "files": status,
            "leader": self.leadership.leads(),
            "lost_since_ms": lost_since.map(|since| since.as_millis() as u64),
            "duplicates": files.duplicates(),
            "lost": self.lost(),
            "problems": local.problems,
            "in_force": &**self.in_force.borrow(),
            "generations": self.generations(),
            "findings": self.findings.borrow().as_slice(),
            "services": services,
            "workloads": local.workloads.keys().collect::<Vec<_>>(),
        })
    }

    fn lost(&self) -> Vec<Value> {
        let compiled = self.compiled.borrow().clone().unwrap_or_default();
        let lost = compiled.inventory.lost.iter();
        lost.map(|lost| json!({"object": lost.object.as_ref().map(ToString::to_string), "error": lost.error})).collect()
    }

    /// On Kubernetes, `metadata.generation` of each object that the newest snapshot was compiled from; 0 if its kind has none.
    fn generations(&self) -> BTreeMap<String, i64> {
        let compiled = self.compiled.borrow().clone().filter(|_| self.objects.is_some());
        let manifests = compiled.iter().flat_map(|compiled| &compiled.inventory.manifests);
        manifests.map(|manifest| (manifest.key().to_string(), manifest.metadata().generation.unwrap_or(0))).collect()
    }

    fn exports(&self) -> Value {
        let signed_exports = self.signed_exports.borrow();
        let facts = self.facts.borrow();
        let export = |(name, export): (&mesh::model::ServiceName, &api::trust::Export)| {
            let groups = export.groups.iter().map(group);
            json!({
                "service": format!("{}/{}", export.namespace, export.name),
                "serial": export.serial,
                "to_clusters": export.to_clusters,
                "ports": export.ports.iter().map(|port| port.number).collect::<Vec<_>>(),
                "protocols": protocols(&export.ports),
                "groups": groups.collect::<Vec<_>>(),
                "headless": export.headless,
                "session_affinity_seconds": export.session_affinity_seconds,
                "labels": export.labels,
                "annotations": export.annotations,
                "conditions": conditions(&signed_exports, name, export, &facts.accepted),
            })
        };
        let gateways =
            signed_exports.gateways().map(|set| json!({"serial": set.serial, "gateways": gateways(&set.gateways)}));
        let local = self.local.borrow();
        let refused = local.invalid_exports.iter();
        let refused = refused.map(|(name, why)| json!({"service": name.to_string(), "conditions": invalid(*why)}));
        let exports: Vec<Value> = signed_exports.exports().iter().map(export).chain(refused).collect();
        json!({"exports": exports, "gateways": gateways})
    }

    fn imports(&self) -> Value {
        let facts = self.facts.borrow();
        let members: Vec<Value> = facts
            .accepted
            .members
            .iter()
            .map(|(cluster, member)| {
                let exports = member.exports.iter().map(|(name, fact)| {
                    json!({
                        "service": name.to_string(),
                        "serial": fact.value.serial,
                        "present": fact.present,
                        "protocols": protocols(&fact.value.ports),
                        "groups": fact.value.groups.iter().map(group).collect::<Vec<_>>(),
                    })
                });
                let roots = member.trust.roots().iter().map(|root| identity::root_hash(root));
                json!({
                    "cluster": cluster.to_string(),
                    "trust_domain": member.trust.trust_domain().to_string(),
                    "bundle": {
                        "serial": member.bundle.value.serial,
                        "present": member.bundle.present,
                        "roots": roots.collect::<Vec<_>>(),
                    },
                    "gateways": member.gateways.as_ref().map(|fact| json!({
                        "serial": fact.value.serial,
                        "present": fact.present,
                        "gateways": gateways(&fact.value.gateways),
                    })),
                    "exports": exports.collect::<Vec<_>>(),
                    "stale_since_ms": facts.hub_facts.stale.get(cluster),
                    "share_percent": facts.hub_facts.draining.get(cluster).map_or(100, |drain| drain.share_percent),
                })
            })
            .collect();
        let refused = facts.refused.iter().map(|refused| {
            json!({
                "kind": refused.refusal.kind.as_str(),
                "cluster": refused.refusal.cluster,
                "name": refused.refusal.name,
                "reason": refused.refusal.reason.as_str(),
                "message": refused.refusal.to_string(),
                "revision": refused.revision,
            })
        });
        let addresses = &facts.hub_facts.addresses;
        json!({
            "hub_revision": facts.hub_revision,
            "clusters": members,
            "refused": refused.collect::<Vec<_>>(),
            "addresses": addresses,
            "awaited": facts.history.awaited,
        })
    }

    fn clients(&self) -> Value {
        let clients = self.clients.list();
        let client = |client: &discovery::server::ClientState| {
            let progress = client.progress.iter().map(|(kind, progress)| {
                let value = json!({
                    "acked_revision": progress.acked_revision,
                    "resources": progress.resources,
                    "refused": progress.refused,
                    "not_understood": progress.not_understood,
                });
                (kind.to_string(), value)
            });
            let acked = client.progress.values().map(|progress| progress.acked_revision).min();
            json!({
                "node": client.node,
                "identity": client.identity,
                "level": client.level,
                "acked_revision": acked,
                "kinds": progress.collect::<serde_json::Map<_, _>>(),
            })
        };
        json!({"level": discovery::types::LEVEL, "clients": clients.iter().map(client).collect::<Vec<_>>()})
    }

    /// What kube-proxy would have: the endpoints behind service addresses, for unmeshed pods.
    fn addresses(&self) -> Value {
        let Some(snapshot) = self.snapshots.borrow().clone() else { return json!({"revision": null, "ports": []}) };
        let gateways = snapshot.of_kind(Kind::LocalGateway).filter_map(|(_, entry)| {
            let gateway = api::discovery::LocalGateway::decode(entry.bytes.as_slice()).ok()?;
            Some(LocalGateway::try_from(&gateway).ok()?.hbone_address.ip())
        });
        let gateways = gateways.collect();
        let services = snapshot.of_kind(Kind::Service).filter_map(|(_, entry)| {
            let service = api::discovery::Service::decode(entry.bytes.as_slice()).ok()?;
            Service::try_from(&service).ok()
        });
        let ports: Vec<_> = services.flat_map(|service| virtual_ports(&service, &gateways)).collect();
        json!({"revision": snapshot.revision, "ports": ports})
    }

    fn snapshot(&self) -> Value {
        let Some(snapshot) = self.snapshots.borrow().clone() else { return json!({"revision": null}) };
        let kinds = Kind::ALL.map(|kind| {
            let versions = snapshot.of_kind(kind).map(|(name, entry)| (name.clone(), json!(entry.version)));
            (kind.to_string(), Value::Object(versions.collect()))
        });
        json!({
            "revision": snapshot.revision,
            "resources": kinds.into_iter().collect::<serde_json::Map<_, _>>(),
            "shared": snapshot.shared_services,
        })
    }
}

/// `<port>/<protocol>` of each port: TCP and UDP can have the same number.
fn protocols(ports: &[api::trust::Port]) -> Vec<String> {
    ports.iter().map(|port| format!("{}/{}", port.number, port.protocol)).collect()
}

fn group(group: &api::trust::Group) -> Value {
    json!({
        "service_account": group.service_account,
        "labels": group.labels,
        "locality": group.locality,
        "meshed": group.meshed,
        "healthy": group.healthy,
    })
}

fn gateways(gateways: &[api::trust::Gateway]) -> Vec<Value> {
    gateways.iter().map(|gateway| json!({"name": gateway.name, "quic": gateway.quic_address})).collect()
}
