//! The signed exports by name, with what a round needs to know of all of them. Pure.

use std::sync::Arc;

use api::trust::{Export, Signed};
use imbl::OrdMap;
use mesh::model::{ServiceName, changed_shared_keys};
use prost::Message as _;

use super::GlobalPositions;
use crate::imports::check_export;
use crate::outdated::Outdated;
use crate::shares::Shares;

/// Bytes of the signature, the signer and the name that an export is stored with, rounded up.
const STORED_OVERHEAD: usize = 256;

/// A fact of this cluster.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct SignedFact<T> {
    pub(crate) signed: Signed,
    pub(crate) value: T,
}

/// Clones share what they do not change.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ExportSet {
    facts: OrdMap<ServiceName, Arc<SignedFact<Export>>>,
    global_positions: GlobalPositions,
    beyond_limits: OrdMap<ServiceName, String>,
    stored_bytes: Shares,
}

impl ExportSet {
    /// Adds or replaces an export.
    pub(super) fn insert(&mut self, name: ServiceName, fact: SignedFact<Export>) {
        self.remove(&name);

        let export = &fact.value;
        if !export.global_positions.is_empty() {
            self.global_positions.insert(name.clone(), export.global_positions.clone());
        }
        if let Err(why) = check_export(export) {
            let hint = "hint: reduce the size of the export";
            let reason = format!("other clusters would reject the export because {why}; {hint}");
            self.beyond_limits.insert(name.clone(), reason);
        }
        self.stored_bytes.add(&export.namespace, stored_size(export));
        self.facts.insert(name, Arc::new(fact));
    }

    /// Returns whether there was such an export.
    pub(super) fn remove(&mut self, name: &ServiceName) -> bool {
        let Some(fact) = self.facts.remove(name) else { return false };
        self.global_positions.remove(name);
        self.beyond_limits.remove(name);
        self.stored_bytes.remove(&fact.value.namespace, stored_size(&fact.value));
        true
    }

    pub(crate) fn get(&self, name: &ServiceName) -> Option<&Export> {
        self.fact(name).map(|fact| &fact.value)
    }

    pub(super) fn fact(&self, name: &ServiceName) -> Option<&SignedFact<Export>> {
        self.facts.get(name).map(Arc::as_ref)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&ServiceName, &Export)> {
        self.facts.iter().map(|(name, fact)| (name, &fact.value))
    }

    pub(super) fn len(&self) -> usize {
        self.facts.len()
    }

    /// The exports of the outdated services.
    pub(super) fn among(&self, outdated: &Outdated) -> Vec<(&ServiceName, &Arc<SignedFact<Export>>)> {
        outdated.among(&self.facts)
    }

    /// The exports that were signed or withdrawn since an earlier version.
    pub(crate) fn changed_since<'a>(&'a self, before: &'a Self) -> Vec<&'a ServiceName> {
        changed_shared_keys(&before.facts, &self.facts)
    }

    /// It has only the exports with any position.
    pub(crate) fn global_positions(&self) -> &GlobalPositions {
        &self.global_positions
    }

    /// The exports that every importer would reject, and why.
    pub(super) fn beyond_limits(&self) -> &OrdMap<ServiceName, String> {
        &self.beyond_limits
    }

    /// The space that the exports of each namespace take in the agent's state.
    pub(super) fn stored_bytes(&self) -> &Shares {
        &self.stored_bytes
    }
}

/// The bytes that an export takes in the agent's state.
pub(super) fn stored_size(export: &Export) -> u64 {
    (export.encoded_len() + STORED_OVERHEAD) as u64
}
