//! Finds certificates, keys and revocation lists in the PEM files (RFC 7468) that users bring. Pure.
//!
//! As in OpenSSL and Go, a reader takes the blocks of the kind that it needs and skips everything else, so one file can hold
//! a key, its chain and DH parameters. The content of a block is not decoded.
//!
//! **Invariant:** validation and the code that loads a file both use this crate, so they see the same blocks.

mod block;
mod error;
mod scan;

pub use block::Block;
pub use error::Error;
use scan::{Found, scan};

/// The label of OpenSSL's format in which trust settings follow the certificate.
pub const TRUSTED_CERTIFICATE: &str = "TRUSTED CERTIFICATE";

/// Returns all certificates, in their order. Fails if there is none.
pub fn certificates(text: &[u8]) -> Result<Vec<Block>, Error> {
    let labels = ["CERTIFICATE", "X509 CERTIFICATE", TRUSTED_CERTIFICATE];
    select(text, "certificate", &labels)?.into_iter().map(Found::into_block).collect()
}

/// The first private key that is not encrypted.
pub fn private_key(text: &[u8]) -> Result<Block, Error> {
    let labels = ["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", scan::ENCRYPTED_KEY];
    let mut keys = select(text, "private key", &labels)?.into_iter().map(Found::into_block);
    keys.find(|key| *key != Err(Error::Encrypted)).unwrap_or(Err(Error::Encrypted))
}

/// Returns all revocation lists. Fails if there is none.
pub fn revocation_lists(text: &[u8]) -> Result<Vec<Block>, Error> {
    select(text, "revocation list", &["X509 CRL"])?.into_iter().map(Found::into_block).collect()
}

/// Returns the blocks that have one of `labels`. Fails if there is none; `wanted` names the kind in that error.
fn select(text: &[u8], wanted: &'static str, labels: &[&str]) -> Result<Vec<Found>, Error> {
    let all = scan(&String::from_utf8_lossy(text));
    if all.is_empty() {
        return Err(if str::from_utf8(text).is_ok() { Error::NoBlock } else { Error::Binary });
    }

    let (selected, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|it| labels.contains(&it.label.as_str()));
    if selected.is_empty() {
        let mut found: Vec<_> = others.into_iter().map(|it| it.label).collect();
        found.dedup();
        return Err(Error::OtherBlocks { wanted, found: found.join(", ") });
    }
    Ok(selected)
}

#[cfg(test)]
mod tests;
