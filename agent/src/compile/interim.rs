//! What proxies get while the configuration is being compiled: the previous configuration, with the newest revocations,
//! roots, gateways and endpoints. None of those may wait for the objects of a namespace.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::{Configured, ImportedService, LocalCluster, LocalService};
use discovery::server::Snapshot;
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, changed_shared_keys};

use super::sources::{Inputs, Sources};
use super::{Compiler, services, topology, trust};
use crate::listeners::ServicePortKey;
use crate::source::Content;

/// The result of a compilation, for the time of the next one.
pub(crate) struct Previous {
    sources: Sources,
    imported: OrdMap<ServiceName, ImportedService>,
    configured: Configured,
    listeners: BTreeMap<ServicePortKey, u16>,
    pub(super) snapshot: Snapshot,
}

impl Compiler {
    pub(crate) fn to_previous(&self) -> Previous {
        Previous {
            sources: self.sources.clone(),
            imported: self.imported(),
            configured: self.config.configured().clone(),
            listeners: self.listeners.clone(),
            snapshot: self.snapshot.clone(),
        }
    }
}

impl Previous {
    /// The snapshot with whatever of `newest` needs no compilation of the users' objects, at revision 0.
    ///
    /// Services and workloads neither come nor go. A new pod gets its policies, and becomes ready, only afterwards.
    pub(crate) fn interim(&self, newest: &Sources) -> Snapshot {
        let mut local = LocalCluster::clone(&self.sources.content.local);
        let mut changed = take_endpoints(&mut local, &newest.content.local);
        changed.extend(self.changed_by_facts(newest));
        changed.retain(|name| local.services.contains_key(name) || self.imported.contains_key(name));
        let content = Content {
            local: Arc::new(local),
            gateways: newest.content.gateways.clone(),
            ..Content::clone(&self.sources.content)
        };
        let sources = &Sources { content: Arc::new(content), ..newest.clone() };
        let inputs = Inputs { sources, configured: &self.configured, listeners: &self.listeners };
        let mut snapshot = self.snapshot.clone();
        topology::put(&mut snapshot, &inputs);
        trust::put(&mut snapshot, sources);
        for (name, service) in services::compile(&inputs, &changed).filter(|(_, it)| it.is_some()) {
            services::put(&mut snapshot, &inputs, name, service.as_ref());
        }
        snapshot
    }

    /// The services whose servers were revoked, or whose exports in other clusters changed. It may name more.
    fn changed_by_facts(&self, newest: &Sources) -> BTreeSet<ServiceName> {
        let before = &self.sources.accepted;
        if self.sources.revocations != newest.revocations || !before.members.keys().eq(newest.accepted.members.keys()) {
            return self.sources.content.local.services.keys().chain(self.imported.keys()).cloned().collect_tree();
        }
        newest.accepted.changed_exports(before).into_iter().cloned().collect_tree()
    }
}

/// Takes the endpoints of each service whose ports are unchanged, and returns the names of those services.
fn take_endpoints(local: &mut LocalCluster, newest: &LocalCluster) -> BTreeSet<ServiceName> {
    let before = local.services.clone();
    let mut taken = BTreeSet::new();
    for name in changed_shared_keys(&before, &newest.services) {
        let Some((old, new)) = before.get(name).zip(newest.services.get(name)) else { continue };
        if old.ports == new.ports {
            local.services.insert(name.clone(), LocalService { endpoints: new.endpoints.clone(), ..old.clone() });
            taken.insert(name.clone());
        }
    }
    taken
}
