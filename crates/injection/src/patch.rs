//! Builds JSON patches that only add to lists and maps, whatever else these contain.

use json_patch::jsonptr::PointerBuf;
use json_patch::{AddOperation, Patch, PatchOperation, RemoveOperation};
use serde_json::{Map, Value};

/// What is added to a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Injection {
    /// For the pod as JSON. It must have `metadata`.
    pub patch: Patch,
    /// Warnings for the pod's owner.
    pub warnings: Vec<String>,
}

/// The operations so far.
#[derive(Debug, Default)]
pub(crate) struct PatchBuilder(Vec<PatchOperation>);

impl PatchBuilder {
    /// Sets a member.
    pub(crate) fn set(&mut self, path: &[&str], value: Value) {
        self.0.push(PatchOperation::Add(AddOperation { path: PointerBuf::from_tokens(path.iter().copied()), value }));
    }

    /// Removes a member that is there.
    pub(crate) fn remove(&mut self, path: &[&str]) {
        self.0.push(PatchOperation::Remove(RemoveOperation { path: PointerBuf::from_tokens(path.iter().copied()) }));
    }

    /// Adds members to a map, which is made if it `is_empty`: then it may be absent.
    pub(crate) fn extend_map(&mut self, path: &[&str], is_empty: bool, members: Map<String, Value>) {
        if is_empty {
            return self.set(path, members.into());
        }
        for (name, value) in members {
            self.set(&[path, &[&name]].concat(), value);
        }
    }

    /// Adds elements at the end of a list, which is made if it `is_empty`.
    pub(crate) fn append(&mut self, path: &[&str], is_empty: bool, elements: Vec<Value>) {
        if is_empty {
            return self.set(path, elements.into());
        }
        for value in elements {
            self.set(&[path, &["-"]].concat(), value);
        }
    }

    /// Adds elements at the beginning of a list, in their order; it is made if it `is_empty`.
    pub(crate) fn prepend(&mut self, path: &[&str], is_empty: bool, elements: Vec<Value>) {
        if is_empty {
            return self.set(path, elements.into());
        }
        for (index, value) in elements.into_iter().enumerate() {
            self.set(&[path, &[&index.to_string()]].concat(), value);
        }
    }

    /// Returns the JSON patch with all operations so far.
    pub(crate) fn finish(self) -> Patch {
        Patch(self.0)
    }
}
