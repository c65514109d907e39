//! The ports of the gateways on which unmeshed clients reach service ports.
//!
//! [`PortAssignments`] is pure; [`PortAllocator`] keeps it on disk, so that a port means the same after a restart.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use mesh::CollectTree as _;
use mesh::model::ServiceName;
use serde::{Deserialize, Serialize};

use crate::leadership::Leadership;
use crate::shares::Shares;
use crate::state::{self, StateError};

/// The ports of gateways for unmeshed clients.
pub const LISTENER_PORTS: RangeInclusive<u16> = 20_000..=27_999;
/// How long a released port is not reused, in seconds: clients may still have it in their tables.
pub const PORT_REUSE_DELAY: u64 = 24 * 3600;

/// A service and its port.
pub type ServicePortKey = (ServiceName, u16);

/// One port that is or was allocated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct PortAssignment {
    service: String,
    service_port: u16,
    port: u16,
    /// Unix seconds of its release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    released_at: Option<u64>,
}

/// The allocated ports. **Invariant:** no two are the same, and none is reused before [`PORT_REUSE_DELAY`] has passed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PortAssignments {
    #[serde(rename = "held")]
    assignments: Vec<PortAssignment>,
}

impl PortAssignments {
    /// Allocates a port for every wanted key, the previous one if it is still reserved, and frees those that are not
    /// wanted and past their reuse delay. Returns the wanted keys without a port, because all are taken or their namespace has its
    /// share, released ports included. `now` is in
    /// Unix seconds; a clock that goes back only extends the delay.
    pub fn assign(&mut self, wanted: &BTreeSet<ServicePortKey>, now: u64) -> Vec<ServicePortKey> {
        let by_name = |(service, port): &ServicePortKey| (service.to_string(), *port);
        let names: BTreeSet<(String, u16)> = wanted.iter().map(by_name).collect_tree();
        for held in &mut self.assignments {
            let is_wanted = names.contains(&(held.service.clone(), held.service_port));
            held.released_at = if is_wanted { None } else { Some(held.released_at.unwrap_or(now)) };
        }
        self.assignments.retain(|held| held.released_at.is_none_or(|at| now.saturating_sub(at) < PORT_REUSE_DELAY));
        let have: BTreeSet<(String, u16)> =
            self.assignments.iter().map(|held| (held.service.clone(), held.service_port)).collect_tree();
        let taken: BTreeSet<u16> = self.assignments.iter().map(|held| held.port).collect_tree();
        let mut free = LISTENER_PORTS.filter(|port| !taken.contains(port));
        let mut shares = Shares::new(LISTENER_PORTS.len() as u64);
        self.assignments.iter().for_each(|held| shares.add(held.service.split('/').next().unwrap_or_default(), 1));
        let mut without = Vec::new();
        for key in wanted.iter().filter(|key| !have.contains(&by_name(key))) {
            let (service, service_port) = by_name(key);
            let namespace = key.0.namespace().as_str();
            match shares.exceeded(namespace, 1).is_none().then(|| free.next()).flatten() {
                Some(port) => {
                    shares.add(namespace, 1);
                    self.assignments.push(PortAssignment { service, service_port, port, released_at: None });
                }
                None => without.push(key.clone()),
            }
        }
        without
    }

    /// The ports in use.
    pub fn in_use(&self) -> BTreeMap<ServicePortKey, u16> {
        let used = self.assignments.iter().filter(|held| held.released_at.is_none());
        used.filter_map(|held| Some(((held.service.parse().ok()?, held.service_port), held.port))).collect_tree()
    }
}

/// The ports on disk.
#[derive(Debug)]
pub(crate) struct PortAllocator {
    path: PathBuf,
    ports: PortAssignments,
    leadership: Leadership,
    /// The last allocation was left to another agent, or could not be stored.
    is_pending: bool,
}

impl PortAllocator {
    pub(crate) fn load(path: &Path) -> Result<Self, StateError> {
        let ports = state::read(path)?.unwrap_or_default();
        Ok(Self { path: path.to_owned(), ports, leadership: Leadership::sole(), is_pending: false })
    }

    /// For one of several agents: it allocates while it leads, and else uses the leader's ports.
    pub(crate) fn shared(self, leadership: Leadership) -> Self {
        Self { leadership, ..self }
    }

    /// Whether [`Self::allocate`] may return something else for the same keys.
    pub(crate) fn is_outdated(&self) -> bool {
        (self.is_pending && self.leadership.leads()) || self.leadership.has_news(&self.path)
    }

    /// Allocates ports and writes them before they are published. What cannot be written is not allocated. Blocking if
    /// something changed.
    pub(crate) fn allocate(&mut self, wanted: &BTreeSet<ServicePortKey>, now: u64) -> BTreeMap<ServicePortKey, u16> {
        if let Err(error) = self.reserve(wanted, now) {
            tracing::warn!(error = &error as &dyn std::error::Error, "failed to save the ports for unmeshed clients");
        }
        let mut used = self.ports.in_use();
        used.retain(|key, _| wanted.contains(key));
        used
    }

    fn reserve(&mut self, wanted: &BTreeSet<ServicePortKey>, now: u64) -> Result<(), StateError> {
        let leads = self.leadership.leads();
        self.is_pending = true;
        if self.leadership.take_news(&self.path) {
            self.ports = state::read(&self.path)?.unwrap_or_default();
        }
        if !leads {
            return Ok(());
        }
        let mut next = self.ports.clone();
        for without in next.assign(wanted, now).chunk_by(|one, other| one.0.namespace() == other.0.namespace()) {
            let [(service, port), others @ ..] = without else { continue };
            let message = "this namespace has no ports left for unmeshed clients; hint: allow unmeshed clients for fewer \
                 services";
            tracing::error!(%service, port, more = others.len(), "{message}");
        }
        if next != self.ports {
            state::write(&self.path, &next)?;
            self.ports = next;
        }
        self.is_pending = false;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(names: &[&str]) -> BTreeSet<ServicePortKey> {
        names.iter().map(|name| (format!("default/{name}").parse().expect("a name"), 80)).collect()
    }

    fn port(ports: &PortAssignments, name: &str) -> Option<u16> {
        let key = keys(&[name]).pop_first().expect("one");
        ports.in_use().get(&key).copied()
    }

    #[test]
    fn a_port_stays_and_is_given_to_another_only_after_a_day() {
        let mut ports = PortAssignments::default();
        assert!(ports.assign(&keys(&["a", "b"]), 0).is_empty());
        let (a, b) = (port(&ports, "a"), port(&ports, "b"));
        assert_eq!((a, b), (Some(20_000), Some(20_001)));
        /// Name, at which second, wanted, the ports of c and of a.
        type Step = (&'static str, u64, &'static [&'static str], [Option<u16>; 2]);
        let steps: [Step; 6] = [
            ("a goes", 10, &["b"], [None, None]),
            ("c comes and does not get it", 20, &["b", "c"], [Some(20_002), None]),
            ("a returns to its own", 30, &["a", "b", "c"], [Some(20_002), a]),
            ("a goes again", 40, &["b", "c"], [Some(20_002), None]),
            ("nobody may have it yet", 40 + PORT_REUSE_DELAY - 1, &["b", "c", "d"], [Some(20_002), None]),
            (
                "a comes after a day, and so does e",
                40 + PORT_REUSE_DELAY,
                &["a", "b", "c", "d", "e"],
                [Some(20_002), Some(20_000)],
            ),
        ];
        for (name, now, wanted, [of_c, of_a]) in steps {
            assert!(ports.assign(&keys(wanted), now).is_empty(), "{name}");
            assert_eq!((port(&ports, "c"), port(&ports, "a"), port(&ports, "b")), (of_c, of_a, b), "{name}");
        }
        assert_eq!((port(&ports, "d"), port(&ports, "e")), (Some(20_003), Some(20_004)));
    }

    #[test]
    fn a_port_is_reused_after_the_delay() {
        let mut ports = PortAssignments::default();
        ports.assign(&keys(&["a"]), 0);
        ports.assign(&keys(&[]), 5);
        ports.assign(&keys(&["b"]), 5 + PORT_REUSE_DELAY);
        assert_eq!(port(&ports, "b"), Some(20_000));
    }

    fn many(namespace: &str, ports: RangeInclusive<u16>) -> BTreeSet<ServicePortKey> {
        ports.map(|port| (format!("{namespace}/a").parse().expect("a name"), port)).collect()
    }

    #[test]
    fn no_port_is_allocated_beyond_the_range() {
        let mut ports = PortAssignments::default();
        let all: BTreeSet<_> = ["b", "c", "d", "e", "f"].iter().flat_map(|it| many(it, 1..=8_000)).collect();
        ports.assign(&all, 0);
        let distinct: BTreeSet<u16> = ports.in_use().into_values().collect();
        assert_eq!((distinct.len(), distinct.first(), distinct.last()), (8_000, Some(&20_000), Some(&27_999)));
        // Those that have one keep it, whoever else comes first in the order.
        let before = ports.in_use();
        assert_eq!(ports.assign(&(&all | &many("a", 1..=1)), 1).len(), 32_001);
        assert_eq!(ports.in_use(), before);
    }

    #[test]
    fn one_namespace_cannot_use_up_the_range_even_by_changing_its_ports() {
        let mut ports = PortAssignments::default();
        assert_eq!(ports.assign(&many("greedy", 1..=9_000), 0).len(), 1_800);
        assert_eq!(ports.assign(&many("greedy", 10_001..=19_000), 1).len(), 9_000);
        assert_eq!(ports.assign(&many("shop", 1..=700), 2), []);
    }

    #[test]
    fn ports_survive_a_restart() {
        let directory = tempfile::tempdir().expect("directory");
        let path = directory.path().join("listeners.json");
        let first = PortAllocator::load(&path).expect("empty").allocate(&keys(&["b"]), 0);
        let again = PortAllocator::load(&path).expect("written").allocate(&keys(&["a", "b"]), 1);
        let b = keys(&["b"]).pop_first().expect("one");
        assert_eq!(first[&b], again[&b]);
    }
}
