//! The accepted facts on disk: `data_dir/state/imports.json`, which `facts::stored` writes together with its updates.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use api::trust::{Bundle, Export, GatewaySet, Signed};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, ScopeRecord, ServiceName};
use prost::Message;
use serde::{Deserialize, Serialize};

use super::accept::parse_bundle;
use super::{AcceptedFact, AcceptedFacts, AcceptedMember};
use crate::state::{self, StateError};

#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredImports {
    members: BTreeMap<ClusterName, StoredMember>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    retired: BTreeMap<ClusterName, BTreeSet<String>>,
}

#[derive(Debug, Serialize, Deserialize)]
struct StoredMember {
    bundle: StoredFact,
    #[serde(default)]
    gateways: Option<StoredFact>,
    #[serde(default)]
    exports: BTreeMap<ServiceName, StoredFact>,
    /// The serials of withdrawn exports. Versions up to 0.5.0 stored withdrawn exports in `exports`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    withdrawn: BTreeMap<ServiceName, u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    scope: Option<ScopeRecord>,
}

/// A signed fact as it is stored.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct StoredFact {
    /// Base64 of the `Signed`.
    signed: String,
    present: bool,
}

/// Loads the accepted facts; none if there is no file.
pub(crate) fn load(path: &Path) -> Result<AcceptedFacts, StateError> {
    let stored: StoredImports = state::read(path)?.unwrap_or_default();
    let mut accepted = AcceptedFacts { retired: stored.retired, ..AcceptedFacts::default() };
    for (cluster, stored) in stored.members {
        let member = restore(stored).map_err(|why| state::damaged(path, &why))?;
        accepted.members.insert(cluster, Arc::new(member));
    }

    super::withdrawn::forget(&mut accepted);
    Ok(accepted)
}

/// Saves the accepted facts.
pub(crate) fn save(path: &Path, accepted: &AcceptedFacts) -> Result<(), StateError> {
    let member = |member: &AcceptedMember| {
        let exports = |is_present| member.exports.iter().filter(move |(_, fact)| fact.present == is_present);
        StoredMember {
            scope: member.scope.clone(),
            bundle: to_stored(&member.bundle),
            gateways: member.gateways.as_ref().map(to_stored),
            exports: exports(true).map(|(name, fact)| (name.clone(), to_stored(fact))).collect_tree(),
            withdrawn: exports(false).map(|(name, fact)| (name.clone(), fact.value.serial)).collect_tree(),
        }
    };

    let members = accepted.members.iter().map(|(cluster, it)| (cluster.clone(), member(it))).collect_tree();
    state::write(path, &StoredImports { members, retired: accepted.retired.clone() })
}

pub(crate) fn to_stored<T>(fact: &AcceptedFact<T>) -> StoredFact {
    StoredFact { signed: STANDARD.encode(fact.signed.encode_to_vec()), present: fact.present }
}

fn restore(stored: StoredMember) -> Result<AcceptedMember, String> {
    let bundle: AcceptedFact<Bundle> = fact(stored.bundle)?;
    let trust = parse_bundle(&bundle.value).map_err(|reason| reason.to_string())?;
    let gateways: Option<AcceptedFact<GatewaySet>> = stored.gateways.map(fact).transpose()?;

    let withdrawn = stored.withdrawn.into_iter().map(|(name, serial)| (name, AcceptedFact::withdrawn(serial)));
    let mut exports: OrdMap<ServiceName, Arc<AcceptedFact<Export>>> = withdrawn.collect();
    for (name, stored) in stored.exports {
        let fact: AcceptedFact<Export> = fact(stored)?;
        exports.insert(name, if fact.present { Arc::new(fact) } else { AcceptedFact::withdrawn(fact.value.serial) });
    }

    Ok(AcceptedMember { bundle, trust, gateways, exports, scope: stored.scope })
}

/// Reverses [`to_stored`].
pub(crate) fn fact<T: Message + Default>(stored: StoredFact) -> Result<AcceptedFact<T>, String> {
    let bytes = STANDARD.decode(stored.signed).map_err(|error| error.to_string())?;
    let signed = Signed::decode(bytes.as_slice()).map_err(|error| error.to_string())?;
    let value = T::decode(signed.payload.as_slice()).map_err(|error| error.to_string())?;
    Ok(AcceptedFact { signed, value, present: stored.present })
}
