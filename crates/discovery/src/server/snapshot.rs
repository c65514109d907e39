//! The resources of a server at one revision, and their visibility.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use mesh::model::{SpiffeId, View, Workload, WorkloadConfig};
use prost::Message;

use super::encoded::EncodedResource;
use super::shared_limits::SharedLimits;
use crate::kind::Kind;
use crate::types::{NodeId, Role};

/// Everything that an agent serves, at one revision. A clone shares all of the large maps that it does not change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Snapshot {
    /// Grows with every change; also after a restart of the agent.
    pub revision: u64,
    /// Resources by kind and name.
    pub resources: BTreeMap<Kind, OrdMap<String, Arc<EncodedResource>>>,
    /// The identity that the sidecar of a workload needs to see that workload.
    pub owners: OrdMap<String, SpiffeId>,
    /// Services that are exported or imported: all that gateways get.
    pub shared_services: OrdSet<String>,
    /// Of each secret the workloads whose configuration names it; nobody else sees it.
    pub secret_readers: BTreeMap<String, BTreeSet<String>>,
    /// Of each entry the namespaces that see it; one that is missing here is seen by all.
    pub entry_readers: BTreeMap<String, BTreeSet<String>>,
    /// Of each kind, the names of which a client keeps the version that it has. One that has none gets this one.
    /// `<namespace>/` stands for all names of a namespace, and the empty name for all.
    pub held: BTreeMap<Kind, BTreeSet<String>>,
    /// The shared rate limits in the configuration of workloads.
    pub shared_limits: SharedLimits,
}

impl Snapshot {
    /// Whether a resource is [held](Self::held).
    pub fn is_held(&self, kind: Kind, name: &str) -> bool {
        let namespace = name.split_inclusive('/').next().unwrap_or_default();
        self.held.get(&kind).is_some_and(|held| ["", namespace, name].iter().any(|element| held.contains(*element)))
    }

    /// The resources of one kind.
    pub fn of_kind(&self, kind: Kind) -> impl Iterator<Item = (&String, &Arc<EncodedResource>)> {
        self.resources.get(&kind).into_iter().flat_map(|resources| resources.iter())
    }

    /// What a proxy would know that has all resources of these kinds. Like a proxy, it leaves out invalid ones.
    pub fn view(&self, kinds: &[Kind]) -> View {
        let mut view = View { revision: self.revision, ..View::default() };
        for kind in kinds {
            for (name, resource) in self.of_kind(*kind) {
                let _invalid = (kind.declaration().put)(&mut view, name, &resource.bytes);
            }
        }
        view
    }

    /// The workloads of gateways that have routes.
    pub fn gateways(&self) -> impl Iterator<Item = &Workload> {
        self.of_kind(Kind::Workload).filter_map(|(_, it)| Some(&it.routes()?.workload))
    }

    /// One resource.
    pub fn get(&self, kind: Kind, name: &str) -> Option<&Arc<EncodedResource>> {
        self.resources.get(&kind)?.get(name)
    }

    /// Adds or replaces a resource.
    pub fn insert(&mut self, kind: Kind, name: String, message: &impl Message) {
        let bytes = message.encode_to_vec();
        if self.get(kind, &name).is_none_or(|known| known.routes.is_some() || known.bytes != bytes) {
            self.resources.entry(kind).or_default().insert(name, Arc::new(EncodedResource::new(kind, bytes)));
        }
    }

    /// Adds or replaces a workload. Of a gateway's routes, it encodes only those that changed.
    pub fn insert_workload(&mut self, name: String, workload: &Workload) {
        let known = self.get(Kind::Workload, &name);
        let resource = EncodedResource::of_workload(workload.clone(), known.map(Arc::as_ref));
        if known.is_none_or(|known| **known != resource) {
            self.resources.entry(Kind::Workload).or_default().insert(name, Arc::new(resource));
        }
    }

    /// Gives a sidecar's workload another configuration. Returns `false` if that takes [`Self::insert_workload`].
    pub fn reconfigure_workload(&mut self, name: &str, config: &Arc<WorkloadConfig>) -> bool {
        let Some(next) = self.get(Kind::Workload, name).and_then(|known| known.with_config(config)) else {
            return false;
        };
        self.resources.entry(Kind::Workload).or_default().insert(name.to_owned(), Arc::new(next));
        true
    }

    /// Removes a resource, if it is there.
    pub fn remove(&mut self, kind: Kind, name: &str) {
        let Some(resources) = self.resources.get_mut(&kind).filter(|all| all.contains_key(name)) else { return };
        resources.remove(name);
        if resources.is_empty() {
            self.resources.remove(&kind);
        }
    }

    /// Sets or removes the [owner](Self::owners) of a workload.
    pub fn set_owner(&mut self, workload: &str, owner: Option<SpiffeId>) {
        if self.owners.get(workload) != owner.as_ref() {
            match owner {
                Some(owner) => self.owners.insert(workload.to_owned(), owner),
                None => self.owners.remove(workload),
            };
        }
    }
}

/// A client of the server: its TLS identity and its claimed node id. Only made by [`Peer::admit`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    /// Authenticated by TLS.
    pub identity: SpiffeId,
    /// Allowed for the identity.
    pub node: NodeId,
}

/// Why a client's claimed role is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AdmissionError {
    /// A system role without the system identity.
    #[error("{identity} may not be a {role}; hint: register the workload with the account isthmus-system/{role}")]
    Role {
        /// The client's TLS identity.
        identity: SpiffeId,
        /// The claimed role.
        role: &'static str,
    },
    /// A sidecar that names a workload of another namespace.
    #[error("{identity} may not be the sidecar of {workload}: that workload is in another namespace")]
    Namespace {
        /// The client's TLS identity.
        identity: SpiffeId,
        /// The workload that it claims.
        workload: String,
    },
}

impl Peer {
    /// Checks a claimed role against the TLS identity: gateways and DNS shims are system accounts, a sidecar belongs
    /// to its workload's namespace (its account is compared when the workload is served).
    pub fn admit(identity: SpiffeId, node: NodeId) -> Result<Self, AdmissionError> {
        match node.role.system_account() {
            Some(account) if !identity.is_system(account) => {
                Err(AdmissionError::Role { identity, role: node.role.as_str() })
            }
            None if node.workload.split('/').next() != Some(identity.namespace().as_str()) => {
                Err(AdmissionError::Namespace { identity, workload: node.workload })
            }
            _ => Ok(Self { identity, node }),
        }
    }

    /// Whether a resource is visible: the role must allow its kind; workloads see only themselves, by their own
    /// account, gateways only services that clusters share, and secrets are only for the workloads that need them.
    pub fn may_see(&self, snapshot: &Snapshot, kind: Kind, name: &str) -> bool {
        if !kind.is_wildcard_for(self.node.role) && !kind.is_on_demand_for(self.node.role) {
            return false;
        }
        match (kind, self.node.role) {
            (Kind::Workload, _) => self.node.workload == name && snapshot.owners.get(name) == Some(&self.identity),
            (Kind::Service, Role::Gateway) => snapshot.shared_services.contains(name),
            (Kind::Secret, _) => {
                // Secrets of Gateways are for `edge~<workload>`: a sidecar that a selector also matches runs no
                // Gateway.
                let reads = |readers: &BTreeSet<String>| {
                    readers.contains(&self.node.workload) || readers.contains(&self.node.to_string())
                };
                snapshot.owners.get(&self.node.workload) == Some(&self.identity)
                    && snapshot.secret_readers.get(name).is_some_and(reads)
            }
            (Kind::Entry, _) => snapshot
                .entry_readers
                .get(name)
                .is_none_or(|readers| readers.contains(self.identity.namespace().as_str())),
            _ => true,
        }
    }
}
