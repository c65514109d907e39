//! Secrets with TLS material, and the workloads that may read them.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::{Kind, Manifest, Secret};

use crate::compile::compiled::{Compiled, SharedSecret};
use crate::finding::{Code, codes};
use crate::inventory::Configuration;
use crate::object;
use crate::resolve::secrets::{ResolvedSecret, Secrets};
use crate::resolve::stage::Stage;
use crate::resolve::store::Store;

/// The expected content of a Secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CredentialKind {
    /// A certificate and its key.
    KeyPair,
    /// Roots.
    Roots,
}

/// The node id of a gateway workload in discovery, as the reader of its Secrets. A sidecar that matches the Gateway's
/// selector, too, gets none of them: as in Istio, only gateways run Gateways.
pub(crate) fn gateway_node_id(workload: &str) -> String {
    format!("edge~{workload}")
}

/// Lets a proxy read a Secret, if there is one. `reader` is `<namespace>/<pod>`, or the node id of a gateway.
pub(crate) fn share_secret(found: &ResolvedSecret<'_>, reader: &str, compiled: &mut Compiled) {
    let Some(secret) = found.secret else { return };
    let new = || SharedSecret { secret: Arc::new(material(&found.key, secret)), readers: BTreeSet::new() };
    compiled.secrets.entry(found.key.clone()).or_insert_with(new).readers.insert(reader.to_owned());
}

/// Like [`share_secret`], for material that is put together from several objects. No Secret may be able to have its name.
pub(crate) fn share_material(secret: &Arc<mesh::model::Secret>, reader: &str, compiled: &mut Compiled) {
    let new = || SharedSecret { secret: Arc::clone(secret), readers: BTreeSet::new() };
    compiled.secrets.entry(secret.name.clone()).or_insert_with(new).readers.insert(reader.to_owned());
}

/// Like [`share_secret`], but returns what is wrong with the Secret.
pub(crate) fn share_checked_secret(
    found: &ResolvedSecret<'_>,
    reader: &str,
    kind: CredentialKind,
    compiled: &mut Compiled,
) -> Option<(Code, String)> {
    let key = &found.key;
    share_secret(found, reader, compiled);
    let Some(SharedSecret { secret, .. }) = compiled.secrets.get(key) else {
        return Some((codes::REFERENCED_RESOURCE_NOT_FOUND, format!("Secret {key} not found")));
    };
    check_secret(secret, kind).map(|wrong| (codes::INVALID_CREDENTIAL, format!("Secret {key} {wrong}")))
}

/// What is wrong with the content of a Secret.
pub(crate) fn check_secret(secret: &mesh::model::Secret, kind: CredentialKind) -> Option<String> {
    match kind {
        CredentialKind::KeyPair => {
            let certificate = check_pem("tls.crt", &secret.certificate, pem_blocks::certificates);
            certificate.or_else(|| check_pem("tls.key", &secret.private_key, pem_blocks::private_key))
        }
        CredentialKind::Roots => check_pem("ca.crt", &secret.ca, pem_blocks::certificates),
    }
}

/// Checks the presence and the PEM structure of a value.
fn check_pem<T>(name: &str, value: &[u8], rule: impl Fn(&[u8]) -> Result<T, pem_blocks::Error>) -> Option<String> {
    if value.is_empty() {
        return Some(format!("has no {name}"));
    }
    rule(value).err().map(|why| format!("has a {name} that {}", why.with_hint()))
}

/// The TLS material of the Secret `<namespace>/<name>`.
pub fn read_secret(manifests: &Configuration, key: &str) -> Option<mesh::model::Secret> {
    let (namespace, name) = key.split_once('/')?;
    let Manifest::Secret(secret) = manifests.get(&object::key(Kind::Secret, namespace, name))? else { return None };
    Some(material(key, secret))
}

/// The same as [`read_secret`]. Thousands of fields can name one large Secret, and they all share the result.
pub(crate) fn shared_material(store: &Store, key: &String) -> Option<Arc<mesh::model::Secret>> {
    Arc::unwrap_or_clone(store.memo(Stage::Names, key, |store, key| {
        let (namespace, name) = key.split_once('/')?;
        Some(Arc::new(material(key, Secrets { store }.named(namespace, name).secret?)))
    }))
}

/// Material with a name of its own, the roots of one Secret, and the key pair of another.
pub(crate) fn combined_material(store: &Store, keys: &(String, String, Option<String>)) -> Arc<mesh::model::Secret> {
    store.memo(Stage::Objects, keys, |store, (name, roots, pair)| {
        let [roots, pair] = [Some(roots), pair.as_ref()]
            .map(|key| shared_material(store, key?))
            .map(|it| Arc::unwrap_or_clone(it.unwrap_or_default()));
        mesh::model::Secret { name: name.clone(), ca: roots.ca, crl: roots.crl, ..pair }
    })
}

/// Kubernetes' names (`tls.crt` …) or Istio's generic ones (`cert` …).
pub(crate) fn material(key: &str, secret: &Secret) -> mesh::model::Secret {
    let first = |names: [&str; 2]| names.into_iter().find_map(|name| value(secret, name)).unwrap_or_default();

    // Proxies must not get the CA's private key.
    let ca = pem_blocks::without_keys(first(["ca.crt", "cacert"]));
    let crl = first(["ca.crl", "crl"]);

    mesh::model::Secret {
        name: key.to_owned(),
        certificate: first(["tls.crt", "cert"]),
        private_key: first(["tls.key", "key"]),
        ca,
        crl,
    }
}

/// `stringData` wins over `data`, as when an apiserver stores it.
fn value(secret: &Secret, name: &str) -> Option<Vec<u8>> {
    let text = secret.string_data.as_ref().and_then(|values| values.get(name)).map(|text| text.clone().into_bytes());
    let value = text.or_else(|| Some(secret.data.as_ref()?.get(name)?.0.clone()));
    value.filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_of_roots_loses_its_key_and_keeps_its_revocation_list() {
        let block = |label: &str| format!("-----BEGIN {label}-----\nMAA=\n-----END {label}-----\n");
        let [root, list] = ["CERTIFICATE", "X509 CRL"].map(block);

        for key in ["PRIVATE KEY", "ENCRYPTED PRIVATE KEY", "EC PRIVATE KEY"].map(block) {
            let string_data = Some([("ca.crt".to_owned(), format!("{key}{root}{list}"))].into());
            let shared = material("shop/roots", &Secret { string_data, ..Secret::default() });
            assert_eq!(String::from_utf8(shared.ca).unwrap(), format!("{root}{list}"));
        }
    }
}
