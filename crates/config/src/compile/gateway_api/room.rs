//! How much configuration each namespace may attach to a parent, so that none can crowd out the others.

use std::collections::BTreeMap;

/// The most bytes that one namespace may attach to a Gateway. A rule counts once for each listener and host.
pub(super) const NAMESPACE_BYTES_MAX: usize = 4 << 20;

/// Sizes in a proxy's configuration, in bytes.
pub(super) struct Room<'a> {
    for_each: usize,
    /// What each namespace gets even if others have taken the rest.
    assured: usize,
    left: usize,
    used: BTreeMap<&'a str, usize>,
}

impl<'a> Room<'a> {
    /// The configuration of a proxy must fit into one message of 16 MiB.
    pub(super) fn of_gateway() -> Self {
        Self { for_each: NAMESPACE_BYTES_MAX, assured: 0, left: 12 << 20, used: BTreeMap::new() }
    }

    /// For the restrictions of routes that a Gateway does not accept.
    pub(super) fn of_closed_routes() -> Self {
        Self { for_each: 128 << 10, assured: 2 << 10, left: 1 << 20, used: BTreeMap::new() }
    }

    /// Every client of a service gets all of its routes, so the limits are lower.
    pub(super) fn of_service() -> Self {
        Self { for_each: 512 << 10, assured: 0, left: 2 << 20, used: BTreeMap::new() }
    }

    /// Takes the bytes if there is room for all of them.
    pub(super) fn take(&mut self, namespace: &'a str, bytes: usize) -> bool {
        let used = self.used.entry(namespace).or_default();
        let fits = *used + bytes <= self.for_each && (bytes <= self.left || *used + bytes <= self.assured);
        if fits {
            (*used, self.left) = (*used + bytes, self.left.saturating_sub(bytes));
        }
        fits
    }
}
