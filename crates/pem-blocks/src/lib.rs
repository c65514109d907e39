//! Reads certificates, keys and revocation lists from the PEM files (RFC 7468) that users bring, with `rustls_pki_types`. Pure.
//!
//! As in OpenSSL and Go, a reader takes the blocks of the kind that it needs and skips everything else, so one file can hold
//! a key, its chain and DH parameters.
//!
//! **Invariants:**
//!
//! * Validation and the code that loads a file both use this crate, so they see the same blocks.
//! * A certificate or revocation list that is not commented out is either returned or an error.

mod error;
mod sections;

use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer};

pub use error::Error;
use sections::{PemText, Section};

const KEY_LABELS: [&str; 3] = ["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY"];
const TRUSTED_CERTIFICATE: &str = "TRUSTED CERTIFICATE";

/// Returns all certificates, in their order. Fails if there is none.
pub fn certificates(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, Error> {
    let text = PemText::new(file)?;
    if text.count_ends(TRUSTED_CERTIFICATE) > 0 || text.sections().any(|it| it.label == Some(TRUSTED_CERTIFICATE)) {
        return Err(Error::TrustSettings);
    }
    text.decode_all("CERTIFICATE", "certificate")
}

/// Returns the first private key that is not encrypted.
pub fn private_key(file: &[u8]) -> Result<PrivateKeyDer<'static>, Error> {
    let text = PemText::new(file)?;
    let is_usable = |it: &Section<'_>| it.label.is_some_and(|label| KEY_LABELS.contains(&label)) && !it.is_encrypted();

    if let Some(key) = text.sections().find(is_usable) {
        return key.decode();
    }
    let has_encrypted_key = text.sections().any(|section| section.is_encrypted());
    Err(if has_encrypted_key { Error::Encrypted } else { text.absence("private key") })
}

/// Returns all revocation lists. Fails if there is none.
pub fn revocation_lists(file: &[u8]) -> Result<Vec<CertificateRevocationListDer<'static>>, Error> {
    PemText::new(file)?.decode_all("X509 CRL", "revocation list")
}

/// Removes the private keys from a file. An invalid file stays invalid, and a file that has content never becomes empty.
pub fn without_keys(file: Vec<u8>) -> Vec<u8> {
    // Keys cannot be located in a binary file, so nothing of it is kept.
    let Ok(text) = PemText::new(&file) else { return vec![0] };
    if !text.sections().any(|section| section.is_key()) {
        return file;
    }

    let rest: String = text.sections().map(|section| public_part(&section)).collect();
    if rest.contains("-----BEGIN ") {
        return rest.into_bytes();
    }
    // An empty block lets readers still report what the file had in place of a certificate.
    b"-----BEGIN PRIVATE KEY-----\n-----END PRIVATE KEY-----\n".to_vec()
}

/// The whole section, or for a key only the lines after its END line.
fn public_part<'a>(section: &Section<'a>) -> &'a str {
    if !section.is_key() {
        return section.text;
    }
    let after_end = section.text.split_once("-----END ").and_then(|(_, end)| end.split_once('\n'));
    after_end.map_or("", |(_, rest)| rest)
}

#[cfg(test)]
mod tests;
