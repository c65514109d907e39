//! The one cryptography provider, and the few primitives that are used directly.

use std::sync::{Arc, LazyLock};

use aws_lc_rs::{digest, rand};
use rcgen::KeyPair;
use rustls::SupportedCipherSuite;
use rustls::crypto::{CryptoProvider, KeyProvider, WebPkiSupportedAlgorithms, ring};
use rustls::sign::{Signer, SigningKey};
use rustls_pki_types::PrivateKeyDer;

static RING_SUITES: [SupportedCipherSuite; 2] =
    [ring::cipher_suite::TLS13_AES_128_GCM_SHA256, ring::cipher_suite::TLS13_AES_256_GCM_SHA384];

static PROVIDER: LazyLock<Arc<CryptoProvider>> = LazyLock::new(|| {
    let mut provider = rustls::crypto::aws_lc_rs::default_provider();
    if is_ring_faster() {
        for suite in &mut provider.cipher_suites {
            *suite = RING_SUITES.into_iter().find(|of_ring| of_ring.suite() == suite.suite()).unwrap_or(*suite);
        }
    }
    // As BoringSSL in Envoy: ten rounds for each block instead of fourteen.
    provider.cipher_suites.sort_by_key(|suite| suite.suite() != rustls::CipherSuite::TLS13_AES_128_GCM_SHA256);
    Arc::new(provider)
});

/// Whether the CPU has vector AES but no AVX-512, as AMD's Zen 3 and Intel's desktop cores. ring's AES-GCM uses vector AES
/// there, and takes about half the time of aws-lc's, which does so only with AVX-512.
fn is_ring_faster() -> bool {
    #[cfg(target_arch = "x86_64")]
    return is_x86_feature_detected!("vaes")
        && is_x86_feature_detected!("vpclmulqdq")
        && !is_x86_feature_detected!("avx512vl");
    #[cfg(not(target_arch = "x86_64"))]
    false
}

/// The cryptography provider that every configuration of this crate uses: aws-lc-rs with its default, post-quantum
/// preferring, key exchanges, and AES-128-GCM as the first choice of TLS 1.3. On some CPUs the AES suites of TLS 1.3
/// are ring's.
pub fn provider() -> Arc<CryptoProvider> {
    Arc::clone(&PROVIDER)
}

/// Makes [`provider`] the default of the process, for libraries that take no provider as an argument. Calling it again,
/// or after somebody else installed one, changes nothing.
///
/// With the default, rustls does not compare a key with its certificate, because that check rejects certificates of X.509
/// version 1. Use [`crate::load_key_pair`] to compare them.
pub fn install_crypto() {
    // An error only says that a provider is there already, which is what was asked for.
    let _ = CryptoProvider { key_provider: &OpaqueKeys, ..CryptoProvider::clone(&PROVIDER) }.install_default();
}

/// A key provider whose keys do not reveal their public key, so that rustls cannot compare them with a certificate.
#[derive(Debug)]
struct OpaqueKeys;

#[derive(Debug)]
struct OpaqueKey(Arc<dyn SigningKey>);

impl KeyProvider for OpaqueKeys {
    fn load_private_key(&self, key: PrivateKeyDer<'static>) -> Result<Arc<dyn SigningKey>, rustls::Error> {
        Ok(Arc::new(OpaqueKey(PROVIDER.key_provider.load_private_key(key)?)))
    }
}

impl SigningKey for OpaqueKey {
    fn choose_scheme(&self, offered: &[rustls::SignatureScheme]) -> Option<Box<dyn Signer>> {
        self.0.choose_scheme(offered)
    }

    fn algorithm(&self) -> rustls::SignatureAlgorithm {
        self.0.algorithm()
    }
}

/// The signature algorithms accepted in certificates and handshakes.
pub(crate) fn algorithms() -> &'static WebPkiSupportedAlgorithms {
    &PROVIDER.signature_verification_algorithms
}

/// What every verifier does alike: handshakes are signed with the algorithms of the provider.
macro_rules! verify_signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            certificate: &rustls_pki_types::CertificateDer<'_>,
            signed: &rustls::DigitallySignedStruct,
        ) -> Result<rustls::client::danger::HandshakeSignatureValid, rustls::Error> {
            rustls::crypto::verify_tls12_signature(message, certificate, signed, $crate::crypto::algorithms())
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            certificate: &rustls_pki_types::CertificateDer<'_>,
            signed: &rustls::DigitallySignedStruct,
        ) -> Result<rustls::client::danger::HandshakeSignatureValid, rustls::Error> {
            rustls::crypto::verify_tls13_signature(message, certificate, signed, $crate::crypto::algorithms())
        }

        fn supported_verify_schemes(&self) -> Vec<rustls::SignatureScheme> {
            $crate::crypto::algorithms().supported_schemes()
        }
    };
}
pub(crate) use verify_signatures;

/// A new ECDSA P-256 key, which every certificate and signature of the mesh uses. rcgen's own default is another curve.
pub(crate) fn generate_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

/// SHA-256 of some bytes.
pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    let mut out = [0; 32];
    out.copy_from_slice(digest::digest(&digest::SHA256, bytes).as_ref());
    out
}

/// Fills an array from the system's random number generator.
pub fn random<const N: usize>() -> Result<[u8; N], RandomError> {
    let mut out = [0; N];
    rand::fill(&mut out).map_err(|_| RandomError)?;
    Ok(out)
}

/// The system gave no random bytes.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the system's random number generator failed")]
pub struct RandomError;

/// Lower-case hexadecimal digits.
pub fn hex(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let mut out = String::with_capacity(bytes.len() * 2);
    for byte in bytes {
        out.push(char::from(DIGITS[usize::from(byte >> 4)]));
        out.push(char::from(DIGITS[usize::from(byte & 15)]));
    }
    out
}
