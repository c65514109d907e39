//! Secrets with TLS material. All other Secrets belong to users and may have any content.

use k8s_openapi::api::core::v1::Secret;
use pem_blocks::{Error, certificates, private_key, revocation_lists};

use crate::error::FieldErrors;

/// The type whose keys an apiserver requires.
const TLS_TYPE: &str = "kubernetes.io/tls";

const CHAIN: &str =
    "provide PEM certificates with the server's certificate first, in the format that openssl x509 -in <file> prints";
const KEY: &str = "provide one unencrypted PEM private key, in the format that openssl pkey -in <file> prints";
const ROOTS: &str = "provide PEM CA certificates, in the format that openssl x509 -in <file> prints";
const LISTS: &str = "provide PEM revocation lists, in the format that openssl crl -in <file> prints";

pub(super) fn check(secret: &Secret, errors: &mut FieldErrors) {
    if secret.type_.as_deref() != Some(TLS_TYPE) {
        return;
    }
    for (name, hint) in [("tls.crt", CHAIN), ("tls.key", KEY)] {
        if value(secret, name).is_none() {
            errors.add(format!("data[{name:?}]"), format!("is required when the type is {TLS_TYPE}"), hint);
        }
    }
    check_values(secret, errors, |error| !is_admission_rule(error));
}

/// Checks the admission rules. A stored Secret that breaks one is reported where it is used, and takes no other object
/// of its file out of effect.
pub(super) fn check_admission(secret: &Secret, errors: &mut FieldErrors) {
    if secret.type_.as_deref() == Some(TLS_TYPE) {
        check_values(secret, errors, is_admission_rule);
    }
}

fn is_admission_rule(error: &Error) -> bool {
    matches!(error, Error::TrustSettings | Error::NoBegin(_))
}

fn check_values(secret: &Secret, errors: &mut FieldErrors, is_reported: fn(&Error) -> bool) {
    let optional = |name| value(secret, name).filter(|value| !value.is_empty());
    let faults = [
        ("tls.crt", CHAIN, value(secret, "tls.crt").and_then(|file| certificates(&file).err())),
        ("tls.key", KEY, value(secret, "tls.key").and_then(|file| private_key(&file).err())),
        ("ca.crt", ROOTS, optional("ca.crt").and_then(|file| certificates(&file).err())),
        ("ca.crl", LISTS, optional("ca.crl").and_then(|file| revocation_lists(&file).err())),
    ];

    for (name, hint, fault) in faults {
        if let Some(error) = fault.filter(is_reported) {
            errors.add(format!("data[{name:?}]"), error.to_string(), error.hint().unwrap_or(hint));
        }
    }
}

/// `stringData` wins over `data`, as when an apiserver stores it.
fn value(secret: &Secret, name: &str) -> Option<Vec<u8>> {
    let text = secret.string_data.as_ref().and_then(|values| values.get(name)).map(|text| text.clone().into_bytes());
    text.or_else(|| Some(secret.data.as_ref()?.get(name)?.0.clone()))
}
