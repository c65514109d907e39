//! Which of two hubs with the same root a client follows, when one was restored or recovered from the other (ADR 47).
//!
//! **Guarantee:** a client that has moved to a later history never accepts an answer from the one that it has left.

/// The maximum number of earlier histories that a client remembers. Each one takes a restore of the hub while the
/// client runs.
const LEFT_MAX: usize = 16;

/// The histories that a client has seen.
#[derive(Debug, Default)]
pub(crate) struct Succession {
    current: Vec<u8>,
    /// The highest revision of the current history.
    revision: u64,
    left: Vec<Vec<u8>>,
}

/// Which history an answer comes from, relative to the history that the client follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    Current,
    /// A different history, which the client follows from now on.
    Successor,
    Predecessor,
}

impl Succession {
    /// Records the history and revision of an answer, and returns where the answer comes from. An answer without a
    /// history is taken as current, because a hub at the initial feature level has none.
    ///
    /// The client returns to a history that it has left if that history is the later one, because it may have met the
    /// two in reverse order.
    pub(crate) fn observe(&mut self, history_id: &[u8], revision: u64) -> Origin {
        if history_id.is_empty() {
            return Origin::Current;
        }
        if self.current.is_empty() || self.current == history_id {
            self.current = history_id.to_vec();
            self.revision = self.revision.max(revision);
            return Origin::Current;
        }
        if revision < self.revision && self.left.iter().any(|left| left == history_id) {
            return Origin::Predecessor;
        }

        self.left.insert(0, std::mem::replace(&mut self.current, history_id.to_vec()));
        self.left.truncate(LEFT_MAX);
        self.revision = revision;
        Origin::Successor
    }
}

#[cfg(test)]
mod tests {
    use super::Origin::*;
    use super::*;

    fn origins<const N: usize>(answers: [(&str, u64); N]) -> [Origin; N] {
        let mut succession = Succession::default();
        answers.map(|(history, revision)| succession.observe(history.as_bytes(), revision))
    }

    #[test]
    fn a_hub_that_was_left_is_not_followed_again() {
        let seen = origins([("old", 7), ("new", 900), ("old", 8), ("", 8), ("new", 899), ("old", 9)]);
        assert_eq!(seen, [Current, Successor, Predecessor, Current, Current, Predecessor]);
    }

    #[test]
    fn no_order_and_no_wrong_clock_keeps_a_client_from_the_new_hub() {
        assert_eq!(origins([("new", 900), ("old", 7), ("new", 900)]), [Current, Successor, Successor]);
        assert_eq!(origins([("old", 900), ("new", 800)]), [Current, Successor]);
    }
}
