//! Certificates and keys that Gateways, ListenerSets and DestinationRules present.

use std::sync::Arc;

use federation_crds::{Manifest, ManifestKey, credentials};
use incremental::Table;
use mesh::model::Secret;

use crate::compile::gateway_api::presented_certificates;
use crate::compile::secrets::shared_material;
use crate::finding::{Finding, codes};
use crate::finding_set::FindingSet;
use crate::object::{finding, reference_of};
use crate::resolve::Resolved;
use crate::resolve::gateways::Gateways;
use crate::resolve::secrets::places;

/// A field that names a certificate and its key.
#[derive(PartialEq)]
pub(super) struct KeyPair {
    object: ManifestKey,
    path: String,
    secret: Arc<Secret>,
}

/// No computation can check them, because that takes a clock.
pub(super) const KEY_PAIRS: Table<(), KeyPair> = Table::declare();

pub(super) fn note(resolved: &Resolved<'_>, pairs: Vec<KeyPair>) {
    pairs.into_iter().for_each(|pair| KEY_PAIRS.write(&resolved.graph, &(), pair));
}

/// Those of one of Istio's objects.
pub(super) fn of_object(resolved: &Resolved<'_>, object: &Manifest) -> Vec<KeyPair> {
    let mut pairs = Vec::new();
    for credential in credentials(object).iter().filter(|it| it.is_key_pair) {
        let gateways = Gateways::of(resolved);
        let namespaces = places(object, &gateways, &resolved.mesh_config.root_namespace);
        let named = namespaces.iter().map(|namespace| resolved.secrets.get(namespace, credential.name));
        // The pods of a Gateway may be unknown. Its Secret is then looked for in the usual places.
        let usual = namespaces.is_empty().then(|| resolved.secrets.of_rule(object.namespace(), credential.name));
        let secrets = named.chain(usual).filter_map(|it| shared_material(resolved, &it.key));
        pairs.extend(secrets.map(|secret| KeyPair { object: object.key(), path: credential.path.clone(), secret }));
    }
    pairs
}

pub(super) fn of_gateway_api(resolved: &Resolved<'_>) -> Vec<KeyPair> {
    let all = presented_certificates(resolved).into_iter();
    all.map(|it| KeyPair { object: it.owner, path: it.path, secret: it.secret }).collect()
}

/// The findings for the pairs that `check` rejects. Compilation has reported what is not even PEM, which `known` has.
pub(super) fn rejected(
    pairs: &[Arc<KeyPair>],
    mut check: impl FnMut(&Secret) -> Result<(), String>,
    known: &FindingSet,
) -> Vec<Finding> {
    let found = pairs.iter().filter_map(|pair| {
        let why = check(&pair.secret).err()?;
        let message = format!("Secret {}: {why}", pair.secret.name);
        let found = finding(&reference_of(pair.object.clone()), &pair.path, codes::INVALID_CREDENTIAL, message);
        Some(found.hint("put a valid certificate and its matching key in the Secret"))
    });
    found.filter(|new| !known.of(new.object.clone()).any(|old| old.code == new.code && old.path == new.path)).collect()
}
