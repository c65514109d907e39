//! Which services a task has to look at again, so that one change does not visit all of them. Pure.

use std::collections::BTreeSet;

use imbl::OrdMap;
use mesh::model::ServiceName;

/// The services whose objects, exports or imports may differ from what they should be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Outdated {
    All,
    Services(BTreeSet<ServiceName>),
}

impl Outdated {
    pub(crate) const NOTHING: Self = Self::Services(BTreeSet::new());

    /// Adds services. `None` stands for something that may concern any of them.
    pub(crate) fn extend(&mut self, services: impl IntoIterator<Item = Option<ServiceName>>) {
        for service in services {
            match (&mut *self, service) {
                (Self::Services(known), Some(service)) => drop(known.insert(service)),
                _ => *self = Self::All,
            }
        }
    }

    /// The entries of a map that are outdated, in the order of their names.
    pub(crate) fn among<'a, V>(&self, map: &'a OrdMap<ServiceName, V>) -> Vec<(&'a ServiceName, &'a V)> {
        match self {
            Self::All => map.iter().collect(),
            Self::Services(services) => services.iter().filter_map(|name| map.get_key_value(name)).collect(),
        }
    }

    pub(crate) fn contains(&self, namespace: &str, name: &str) -> bool {
        match self {
            Self::All => true,
            Self::Services(services) => format!("{namespace}/{name}").parse().is_ok_and(|it| services.contains(&it)),
        }
    }
}
