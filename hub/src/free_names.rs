//! Exports that must not join another member's service (`trust.v1.Export.needs_free_name`).
//!
//! The demand is part of the signed export, so the log has the same commands with and without it. The leader checks it
//! against the applied state, and puts such a transaction first in its entry. Of two members that ask for a name at the
//! same time, only one therefore gets it.

use api::trust::{Export, Signed};
use hub_state::{Action, Key, Operation, Refusal, SignedFact, State};
use mesh::model::{ClusterName, ServiceName};
use prost::Message as _;

/// A member's demand for a name that no other member exports.
pub(crate) struct NameDemand {
    pub(crate) cluster: ClusterName,
    pub(crate) service: ServiceName,
}

impl NameDemand {
    /// The demands in the exports of an action.
    pub(crate) fn all_of(action: &Action) -> Vec<Self> {
        let Action::Transact { operations, .. } = action.requested() else { return Vec::new() };

        let demand = |operation: &Operation| match operation {
            Operation::Put { key: Key::Export(cluster, service), fact } if needs_free_name(fact) => {
                Some(Self { cluster: cluster.clone(), service: service.clone() })
            }
            Operation::Put { .. } | Operation::Delete { .. } => None,
        };
        operations.iter().filter_map(demand).collect()
    }

    /// Rejects the demand if the name is in use. A member that has got the name keeps it when others join its service.
    pub(crate) fn check(&self, state: &State) -> Result<(), Refusal> {
        let stored = state.resources().get(&Key::Export(self.cluster.clone(), self.service.clone()));
        if stored.and_then(|it| it.value.signed()).is_some_and(needs_free_name) {
            return Ok(());
        }
        state.check_name_is_free(&self.cluster, &self.service)
    }
}

fn needs_free_name(export: &SignedFact) -> bool {
    let export = Signed::decode(export.bytes.as_slice()).and_then(|signed| Export::decode(signed.payload.as_slice()));
    export.is_ok_and(|export| export.needs_free_name)
}
