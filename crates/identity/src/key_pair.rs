//! Certificates and keys that users bring, as the Secrets of gateways have them.

use std::time::{SystemTime, UNIX_EPOCH};

use rustls::sign::CertifiedKey;
use rustls_pki_types::CertificateDer;
use x509_parser::prelude::{FromDer, X509Certificate};

use crate::crypto::provider;

/// Why a certificate and a key cannot be presented.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum KeyPairError {
    /// The chain is empty, or not PEM.
    #[error("it has no certificate chain in PEM (tls.crt)")]
    NoChain,
    /// The key is missing, or not PEM.
    #[error("it has no private key in PEM (tls.key)")]
    NoKey,
    /// A file has an unusable block.
    #[error("its {file} {}", why.with_hint())]
    Pem {
        /// `tls.crt` or `tls.key`.
        file: &'static str,
        /// What is wrong with the file.
        why: pem_blocks::Error,
    },
    /// The key is malformed, too short or of an unknown kind.
    #[error("its private key is not usable: {0}")]
    UnusableKey(rustls::Error),
    /// The first certificate is malformed.
    #[error("its certificate is not X.509")]
    NotX509,
    /// The first certificate is for another key.
    #[error("its private key does not belong to its certificate")]
    OtherKey,
    /// The first certificate was valid until this time.
    #[error("its certificate expired on {0}")]
    Expired(String),
    /// The first certificate is valid from this time.
    #[error("its certificate is not valid before {0}")]
    NotYetValid(String),
}

impl KeyPairError {
    /// The error for a file, which is `absent` if the file has no block of the wanted kind.
    fn of_pem(file: &'static str, why: pem_blocks::Error, absent: Self) -> Self {
        if why.is_absence() { absent } else { Self::Pem { file, why } }
    }
}

/// A chain and its key, from PEM. rustls' own check that they match rejects X.509 version 1, which `openssl x509 -req`
/// makes of a request without extensions; a server may present such a certificate.
pub fn load_key_pair(chain: &[u8], key: &[u8]) -> Result<CertifiedKey, KeyPairError> {
    let chain =
        pem_blocks::certificates(chain).map_err(|why| KeyPairError::of_pem("tls.crt", why, KeyPairError::NoChain))?;
    let certified = leaf(&chain)?.public_key().raw.to_vec();
    let key = pem_blocks::private_key(key).map_err(|why| KeyPairError::of_pem("tls.key", why, KeyPairError::NoKey))?;
    let key = provider().key_provider.load_private_key(key).map_err(KeyPairError::UnusableKey)?;
    if key.public_key().is_none_or(|public| public.as_ref() != certified) {
        return Err(KeyPairError::OtherKey);
    }
    Ok(CertifiedKey::new(chain, key))
}

/// Checks that [`load_key_pair`] succeeds, and that peers would take the certificate for valid at a time.
pub fn check_key_pair(chain: &[u8], key: &[u8], now: SystemTime) -> Result<(), KeyPairError> {
    let pair = load_key_pair(chain, key)?;
    let validity = leaf(&pair.cert)?.validity().clone();
    let now = i64::try_from(now.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()).unwrap_or(i64::MAX);
    if now > validity.not_after.timestamp() {
        return Err(KeyPairError::Expired(validity.not_after.to_string()));
    }
    if now < validity.not_before.timestamp() {
        return Err(KeyPairError::NotYetValid(validity.not_before.to_string()));
    }
    Ok(())
}

fn leaf<'a>(chain: &'a [CertificateDer<'_>]) -> Result<X509Certificate<'a>, KeyPairError> {
    let first = chain.first().ok_or(KeyPairError::NoChain)?;
    X509Certificate::from_der(first).map(|(_, leaf)| leaf).map_err(|_| KeyPairError::NotX509)
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, date_time_ymd};

    use super::*;
    use crate::crypto::generate_key;

    #[test]
    fn one_file_can_hold_the_key_the_chain_and_parameters() {
        let key = generate_key().unwrap();
        let certificate = CertificateParams::default().self_signed(&key).unwrap();
        let parameters = crate::files::pem("DH PARAMETERS", b"parameters");
        let file = format!("\u{feff}{}{}{parameters}", certificate.pem(), key.serialize_pem()).replace('\n', "\r\n");
        assert_eq!(load_key_pair(file.as_bytes(), file.as_bytes()).unwrap().cert, [certificate.der().clone()]);
    }

    #[test]
    fn a_certificate_needs_its_own_key_and_its_time() {
        let (own, other) = (generate_key().unwrap(), generate_key().unwrap());
        let mut params = CertificateParams::default();
        (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(2022, 1, 1));
        let chain = params.self_signed(&own).unwrap().pem();
        let check = |key: &rcgen::KeyPair, year| {
            check_key_pair(chain.as_bytes(), key.serialize_pem().as_bytes(), date_time_ymd(year, 1, 1).into())
        };
        assert_eq!(check(&own, 2021), Ok(()));
        assert_eq!(check(&other, 2021), Err(KeyPairError::OtherKey));
        assert!(matches!(check(&own, 2023), Err(KeyPairError::Expired(when)) if when.contains("2022")));
        assert!(matches!(check(&own, 2019), Err(KeyPairError::NotYetValid(_))));
    }
}
