//! How the namespaces of a cluster share something that is limited. Pure.
//!
//! A namespace may grow until it has nine tenths of what the others leave. Fixed parts would waste most of a limit in a
//! cluster with one large team, and this way one namespace never uses it up. What a namespace has is never taken away.

use imbl::OrdMap;

/// Something that is limited, and who uses how much of it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Shares {
    limit: u64,
    total: u64,
    by_namespace: OrdMap<String, u64>,
}

impl Shares {
    pub(crate) fn new(limit: u64) -> Self {
        Self { limit, ..Self::default() }
    }

    /// The same use under another limit.
    pub(crate) fn limited_to(&self, limit: u64) -> Self {
        Self { limit, ..self.clone() }
    }

    pub(crate) fn add(&mut self, namespace: &str, amount: u64) {
        self.total = self.total.saturating_add(amount);
        let own = self.by_namespace.entry(namespace.to_owned()).or_default();
        *own = own.saturating_add(amount);
    }

    /// Reverses [`Self::add`].
    pub(crate) fn remove(&mut self, namespace: &str, amount: u64) {
        self.total = self.total.saturating_sub(amount);
        let left = self.by_namespace.remove(namespace).unwrap_or(0).saturating_sub(amount);
        self.by_namespace.extend((left > 0).then(|| (namespace.to_owned(), left)));
    }

    /// Counts what belongs to no namespace, given how much is used altogether.
    pub(crate) fn raise_total(&mut self, total: u64) {
        self.total = self.total.max(total);
    }

    /// The share of a namespace, if `more` would exceed it. `None` also if there is too little to share at all: the limit
    /// itself is the caller's to enforce.
    pub(crate) fn exceeded(&self, namespace: &str, more: u64) -> Option<u64> {
        let own = self.by_namespace.get(namespace).copied().unwrap_or(0);
        let available = self.limit.saturating_sub(self.total - own);
        let share = available.saturating_sub((available / 10).max(1));
        (more > 0 && available > 3 && own.saturating_add(more) > share).then_some(share)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_greedy_namespace_leaves_room_for_the_next() {
        let mut shares = Shares::new(2000);
        let taken = ["a", "b", "c"].map(|namespace| {
            let mut taken = 0;
            while shares.exceeded(namespace, 1).is_none() {
                shares.add(namespace, 1);
                taken += 1;
            }
            taken
        });
        assert_eq!(taken, [1800, 180, 18]);
        assert_eq!((shares.exceeded("a", 0), shares.exceeded("a", 1)), (None, Some(1622)));
    }
}
