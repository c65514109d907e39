//! The SPIFFE bundle format: a JWK set with one key for each root (SPIFFE Trust Domain and Bundle, section 4).

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use rustls_pki_types::CertificateDer;
use serde::Deserialize;
use serde_json::{Value, json};
use x509_parser::public_key::PublicKey;

use crate::bundle::TrustBundle;
use crate::{files, leaf};

/// How often others should fetch a cluster's bundle.
pub const REFRESH_HINT: Duration = Duration::from_secs(300);
/// The largest document, in bytes.
pub const MAX_BYTES: usize = 256 * 1024;
/// Every sidecar gets all roots, and may try each in a handshake.
const MAX_ROOTS: usize = 64;
/// The `use` of the keys that validate X.509-SVIDs.
const X509_SVID: &str = "x509-svid";
/// The algorithm of Ed25519 keys (RFC 8410).
const ED25519: &str = "1.3.101.112";

/// What a bundle says about X.509-SVIDs. It does not name its trust domain.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SpiffeBundle {
    /// None at all means that no SVID of the trust domain is valid.
    pub roots: Vec<CertificateDer<'static>>,
    /// `spiffe_sequence`: grows with every change.
    pub sequence: Option<u64>,
    /// `spiffe_refresh_hint`.
    pub refresh_hint: Option<Duration>,
}

/// Why a bundle cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum SpiffeBundleError {
    /// It is beyond the limits.
    #[error("the bundle has more than {MAX_BYTES} bytes or {MAX_ROOTS} roots")]
    TooLarge,
    /// It is not a JWK set.
    #[error("it is not a SPIFFE bundle: {0}")]
    Json(serde_json::Error),
    /// It is not PEM.
    #[error("it is neither a SPIFFE bundle nor certificates in PEM: it {}", .0.with_hint())]
    Pem(pem_blocks::Error),
    /// A key has not exactly one certificate.
    #[error("keys[{0}].x5c must contain exactly one base64-encoded certificate")]
    Certificate(usize),
    /// A root has a key that no JWK describes.
    #[error("root {0} has an unsupported key type: expected RSA, P-256, P-384, P-521 or Ed25519")]
    KeyType(usize),
}

#[derive(Deserialize)]
struct Document {
    keys: Vec<Value>,
    spiffe_sequence: Option<u64>,
    spiffe_refresh_hint: Option<u64>,
}

impl SpiffeBundle {
    /// Reads a document. Keys for JWT-SVIDs and for unknown uses are ignored, as the standard requires.
    pub fn parse(bytes: &[u8]) -> Result<Self, SpiffeBundleError> {
        if bytes.len() > MAX_BYTES {
            return Err(SpiffeBundleError::TooLarge);
        }
        let document: Document = serde_json::from_slice(bytes).map_err(SpiffeBundleError::Json)?;
        let keys = document.keys.iter().enumerate().filter(|(_, key)| key["use"] == X509_SVID);
        let roots = keys.map(|(index, key)| certificate(key).ok_or(SpiffeBundleError::Certificate(index)));
        let refresh_hint = document.spiffe_refresh_hint.map(Duration::from_secs);
        Self { roots: roots.collect::<Result<_, _>>()?, sequence: document.spiffe_sequence, refresh_hint }.bounded()
    }

    /// Reads what an operator pasted: a document, or certificates in PEM.
    pub fn parse_document_or_pem(text: &str) -> Result<Self, SpiffeBundleError> {
        if text.trim_start().starts_with('{') {
            return Self::parse(text.as_bytes());
        }
        let roots = files::certs_from_pem(text).map_err(|error| SpiffeBundleError::Pem(error.why))?;
        Self { roots, ..Self::default() }.bounded()
    }

    fn bounded(self) -> Result<Self, SpiffeBundleError> {
        if self.roots.len() > MAX_ROOTS { Err(SpiffeBundleError::TooLarge) } else { Ok(self) }
    }
}

/// The document of a cluster's bundle.
pub fn document(bundle: &TrustBundle) -> Result<Value, SpiffeBundleError> {
    let keys =
        bundle.roots().iter().enumerate().map(|(index, root)| jwk(root).ok_or(SpiffeBundleError::KeyType(index)));
    let keys = keys.collect::<Result<Vec<_>, _>>()?;
    Ok(json!({"keys": keys, "spiffe_sequence": bundle.serial(), "spiffe_refresh_hint": REFRESH_HINT.as_secs()}))
}

fn certificate(key: &Value) -> Option<CertificateDer<'static>> {
    let [only] = key["x5c"].as_array()?.as_slice() else { return None };
    STANDARD.decode(only.as_str()?).ok().map(CertificateDer::from)
}

fn jwk(root: &CertificateDer<'_>) -> Option<Value> {
    let certificate = leaf::parse(root).ok()?;
    let public = certificate.public_key();
    let mut key = match public.parsed().ok()? {
        PublicKey::RSA(rsa) => json!({"kty": "RSA", "n": unsigned(rsa.modulus), "e": unsigned(rsa.exponent)}),
        PublicKey::EC(point) => elliptic(point.data())?,
        _ if public.algorithm.algorithm.to_id_string() == ED25519 => {
            json!({"kty": "OKP", "crv": "Ed25519", "x": URL_SAFE_NO_PAD.encode(&public.subject_public_key.data)})
        }
        _ => return None,
    };
    key["use"] = json!(X509_SVID);
    key["x5c"] = json!([STANDARD.encode(root)]);
    Some(key)
}

/// An uncompressed point: 4, then both coordinates.
fn elliptic(point: &[u8]) -> Option<Value> {
    let coordinates = point.strip_prefix(&[4])?;
    let curve = match coordinates.len() {
        64 => "P-256",
        96 => "P-384",
        132 => "P-521",
        _ => return None,
    };
    let (x, y) = coordinates.split_at(coordinates.len() / 2);
    Some(json!({"kty": "EC", "crv": curve, "x": URL_SAFE_NO_PAD.encode(x), "y": URL_SAFE_NO_PAD.encode(y)}))
}

/// DER puts a zero before a number whose first bit is set; JWK does not.
fn unsigned(number: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(number.strip_prefix(&[0]).unwrap_or(number))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::domain;

    /// Written by go-spiffe 2.5.0: roots with keys of all five types, then a key for JWTs.
    const OF_GO_SPIFFE: &str = include_str!("spiffe_bundle/go-spiffe.json");

    #[test]
    fn a_bundle_of_go_spiffe_is_read_and_written_alike() {
        let read = SpiffeBundle::parse_document_or_pem(OF_GO_SPIFFE).unwrap();
        assert_eq!((read.roots.len(), read.sequence, read.refresh_hint), (5, Some(7), Some(REFRESH_HINT)));
        let mut expected: Value = serde_json::from_str(OF_GO_SPIFFE).unwrap();
        expected["keys"].as_array_mut().unwrap().pop();
        assert_eq!(document(&TrustBundle::new(domain("example.org"), 7, read.roots).unwrap()).unwrap(), expected);
    }

    #[test]
    fn what_is_no_bundle_is_refused() {
        let error = |text: &str| SpiffeBundle::parse_document_or_pem(text).unwrap_err().to_string();
        assert!(error("{}").contains("missing field `keys`"));
        assert!(error("<html>").contains("neither"));
        assert!(error(r#"{"keys": [7, {"use": "x509-svid", "x5c": ["AA==", "AA=="]}]}"#).contains("keys[1].x5c"));
        let many = vec![json!({"use": X509_SVID, "x5c": ["AA=="]}); MAX_ROOTS + 1];
        assert!(error(&json!({"keys": many}).to_string()).contains("more than"));
    }
}
