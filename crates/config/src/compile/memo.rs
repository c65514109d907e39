//! What was compiled from an object, for as long as the object stays the same.

use std::collections::HashMap;
use std::fmt;

use federation_crds::Manifest;

/// Values by the address of their object. It holds each object, so that no other object can get the address.
pub(crate) struct Memo<V> {
    previous: HashMap<usize, (Manifest, V)>,
    current: HashMap<usize, (Manifest, V)>,
}

impl<V> Memo<V> {
    /// Takes out the value that the previous compilation kept for this object.
    pub(crate) fn take(&mut self, manifest: &Manifest) -> Option<V> {
        self.previous.remove(&address(manifest)).map(|(_, value)| value)
    }

    /// Keeps a value for the next compilation.
    pub(crate) fn keep(&mut self, manifest: &Manifest, value: V) {
        self.current.insert(address(manifest), (manifest.clone(), value));
    }

    /// Ends a compilation, and forgets the objects that it did not have.
    pub(crate) fn finish(&mut self) {
        self.previous.clear();
        std::mem::swap(&mut self.previous, &mut self.current);
    }
}

impl<V> Default for Memo<V> {
    fn default() -> Self {
        Self { previous: HashMap::new(), current: HashMap::new() }
    }
}

impl<V> fmt::Debug for Memo<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Memo({} objects)", self.previous.len())
    }
}

/// The clones of a manifest share their object.
fn address(manifest: &Manifest) -> usize {
    std::ptr::from_ref(manifest.metadata()).addr()
}
