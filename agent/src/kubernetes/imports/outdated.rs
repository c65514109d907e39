//! Which imports have to be compared with the API server again, so that one change does not visit all of them. Pure.

use std::collections::BTreeSet;

use mesh::model::ServiceName;

/// The services whose objects may differ from what they should be.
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

    pub(crate) fn contains(&self, namespace: &str, name: &str) -> bool {
        match self {
            Self::All => true,
            Self::Services(services) => format!("{namespace}/{name}").parse().is_ok_and(|it| services.contains(&it)),
        }
    }
}
