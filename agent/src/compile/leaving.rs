//! Pods that have just left a Service keep its ports for a short time, because their clients learn of the change later
//! than their own sidecars do. Clients and gateways no longer see such a pod, so it gets only what is already on its way.
//!
//! **Invariant:** a kept port grants nothing that the Service does not grant now. Its export is read from the current
//! Service, and it closes as soon as other access policies select the pod than when it left.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use api::discovery as wire;
use config::{LocalCluster, LocalService};
use discovery::Kind;
use discovery::server::{EncodedResource, Snapshot};
use mesh::CollectTree as _;
use mesh::model::{ServiceName, Workload, WorkloadPort, changed_shared_keys};
use prost::Message;

use super::services::export_policy;

/// Clients in other clusters stop using a pod within 2 seconds. The rest is for slow agents and links.
pub(super) const KEPT_FOR: Duration = Duration::from_secs(10);

/// The pods that have recently left a Service.
#[derive(Debug, Default)]
pub(crate) struct LeavingPods {
    /// The previous snapshot as it was compiled, without kept ports.
    compiled: Snapshot,
    /// By `<namespace>/<name>`.
    pods: BTreeMap<String, LeavingPod>,
}

#[derive(Debug)]
struct LeavingPod {
    /// The workload as it is compiled now.
    workload: Workload,
    left: BTreeMap<ServiceName, Departure>,
}

#[derive(Debug)]
struct Departure {
    /// The ports at which the pod served the Service.
    ports: Vec<WorkloadPort>,
    until: Instant,
}

impl LeavingPods {
    /// When [`Self::keep_ports`] has a port to close, even if nothing else changes.
    pub(crate) fn next_due(&self) -> Option<Instant> {
        self.pods.values().flat_map(|pod| pod.left.values()).map(|departure| departure.until).min()
    }

    /// Adds the kept ports to the next compiled snapshot.
    pub(crate) fn keep_ports(&mut self, mut snapshot: Snapshot, local: &LocalCluster, now: Instant) -> Snapshot {
        let previous = std::mem::replace(&mut self.compiled, snapshot.clone());
        let [before, after] =
            [&previous, &snapshot].map(|it| it.resources.get(&Kind::Workload).cloned().unwrap_or_default());
        for key in changed_shared_keys(&before, &after) {
            let left = self.pods.remove(key).map(|pod| pod.left).unwrap_or_default();
            let versions = before.get(key).zip(after.get(key));
            let pod = versions.and_then(|(before, after)| LeavingPod::after_change(before, after, left, now));
            self.pods.extend(pod.map(|pod| (key.clone(), pod)));
        }
        self.pods.retain(|_, pod| {
            pod.left.retain(|name, departure| now < departure.until && local.services.contains_key(name));
            !pod.left.is_empty()
        });
        for (key, pod) in &self.pods {
            let mut workload = pod.workload.clone();
            for (name, departure) in &pod.left {
                let Some(service) = local.services.get(name) else { continue };
                departure.ports.iter().for_each(|former| keep_port(&mut workload.ports, former, name, service));
            }
            snapshot.insert_workload(key.clone(), &workload);
        }
        snapshot
    }
}

impl LeavingPod {
    /// Updates the Services that a pod has `left`, given two versions of its resource. `None` if it keeps nothing.
    fn after_change(
        before: &EncodedResource,
        after: &EncodedResource,
        mut left: BTreeMap<ServiceName, Departure>,
        now: Instant,
    ) -> Option<Self> {
        let decode = |bytes: &[u8]| wire::Workload::decode(bytes).ok();
        let old = before.outline();
        let new = after.outline();
        // One policy can change every workload of a cluster, and parsing all their configurations would take long.
        if left.is_empty() && (old == new || decode(old)?.ports == decode(new)?.ports) {
            return None;
        }
        let (before, workload) = (decode(&before.bytes)?, decode(after.whole())?);
        let (before, workload) = (Workload::try_from(&before).ok()?, Workload::try_from(&workload).ok()?);
        for name in services(&before) {
            let ports = before.ports.iter().filter(|port| port.services.contains(name)).cloned().collect();
            left.insert(name.clone(), Departure { ports, until: now + KEPT_FOR });
        }
        let still_served = services(&workload);
        left.retain(|name, _| !still_served.contains(name));
        is_guarded_alike(&before, &workload).then_some(Self { workload, left })
    }
}

fn services(workload: &Workload) -> BTreeSet<&ServiceName> {
    workload.ports.iter().flat_map(|port| &port.services).collect_tree()
}

/// Whether the same access policies select both versions of a pod. A pod that loses a label can lose a DENY policy with it.
fn is_guarded_alike(before: &Workload, after: &Workload) -> bool {
    let [before, after] = [before, after].map(|workload| {
        let inbound = &workload.config.inbound;
        let policies: Vec<_> = inbound.authorization.iter().map(|policy| &policy.origin).collect();
        (&workload.service_account, workload.mtls, &inbound.mtls, &inbound.port_mtls, &inbound.tokens, policies)
    });
    before == after
}

/// Adds what a Service still offers of a port at which the pod served it. A port that is added comes last, so that it
/// never takes a service port away from a Service that the pod has joined.
fn keep_port(ports: &mut Vec<WorkloadPort>, former: &WorkloadPort, name: &ServiceName, service: &LocalService) {
    let udp = former.protocol.is_udp();
    let offered = service.ports.iter().filter(|port| port.protocol.is_udp() == udp).map(|port| port.number);
    for number in offered.filter(|number| former.service_ports.contains(number)) {
        let known = ports.iter().position(|port| port.number == former.number && port.protocol.is_udp() == udp);
        let index = known.unwrap_or_else(|| {
            let (service_ports, exports, services) = Default::default();
            ports.push(WorkloadPort { service_ports, exports, services, identifies_clients: None, ..former.clone() });
            ports.len() - 1
        });
        let port = &mut ports[index];
        port.service_ports.insert(number);
        port.services.insert(name.clone());
        if let Some(policy) = export_policy(service).filter(|_| former.exports.contains_key(&number)) {
            super::workloads::note_identifying_export(port, service, &policy);
            port.exports.entry(number).and_modify(|other| *other = other.or(&policy)).or_insert(policy);
        }
    }
}
