//! The clients that the agent rejects for their version. They have no stream, so `hubctl check` finds them here.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::types::NodeId;

/// How long a client is listed after its last attempt. A running client tries again every few seconds.
const LISTED_FOR: Duration = Duration::from_secs(60);
/// The most clients that are listed.
const CLIENTS_MAX: usize = 1000;
/// The most characters that are kept of a node id, which the client chooses. Kubernetes names fit.
const NODE_CHARS_MAX: usize = 400;

/// The time of each client's last attempt, by node id.
#[derive(Debug, Default)]
pub(super) struct OutdatedClients(BTreeMap<String, Instant>);

impl OutdatedClients {
    /// Records an attempt, and returns whether it added the client to the list. Only such attempts are worth logging.
    pub(super) fn record(&mut self, node: &NodeId, now: Instant) -> bool {
        self.0.retain(|_, last_attempt| is_listed(*last_attempt, now));

        let node: String = node.to_string().chars().take(NODE_CHARS_MAX).collect();
        let has_room = self.0.len() < CLIENTS_MAX || self.0.contains_key(&node);
        has_room && self.0.insert(node, now).is_none()
    }

    /// The node ids of the clients that have tried lately.
    pub(super) fn list(&self, now: Instant) -> Vec<String> {
        self.0.iter().filter(|(_, last_attempt)| is_listed(**last_attempt, now)).map(|(node, _)| node.clone()).collect()
    }
}

fn is_listed(last_attempt: Instant, now: Instant) -> bool {
    now.saturating_duration_since(last_attempt) < LISTED_FOR
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sidecar(name: impl std::fmt::Display) -> NodeId {
        format!("sidecar~default/{name}").parse().unwrap()
    }

    #[test]
    fn a_client_is_added_once_and_listed_until_it_stops_trying() {
        let mut clients = OutdatedClients::default();
        let start = Instant::now();
        assert!(clients.record(&sidecar("web"), start));
        assert!(!clients.record(&sidecar("web"), start + LISTED_FOR / 2));

        assert_eq!(clients.list(start + LISTED_FOR), ["sidecar~default/web"]);
        assert!(clients.list(start + 2 * LISTED_FOR).is_empty());
        assert!(clients.record(&sidecar("web"), start + 2 * LISTED_FOR));
    }

    #[test]
    fn the_list_and_its_names_are_bounded() {
        let mut clients = OutdatedClients::default();
        let start = Instant::now();
        let added = (0..CLIENTS_MAX + 5).filter(|number| clients.record(&sidecar(number), start)).count();
        assert_eq!((added, clients.list(start).len()), (CLIENTS_MAX, CLIENTS_MAX));

        let later = start + LISTED_FOR;
        assert!(clients.record(&sidecar("x".repeat(100_000)), later));
        assert_eq!(Vec::from_iter(clients.list(later).iter().map(String::len)), [NODE_CHARS_MAX]);
    }
}
