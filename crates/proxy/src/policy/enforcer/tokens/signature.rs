//! Signature algorithms of tokens, and the public keys for them (RFC 7518).

use aws_lc_rs::signature::{ECDSA_P521_SHA512_FIXED, UnparsedPublicKey};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::DecodingKey;
use jsonwebtoken::jwk::Jwk;
use serde_json::Value;

/// The bytes of one coordinate on P-521.
const P521_COORDINATE: usize = 66;

/// A kind of key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyType {
    Rsa,
    P256,
    P384,
    P521,
    Ed25519,
}

impl KeyType {
    /// That of an algorithm, if it is accepted: no `none`, and no shared secrets.
    pub(super) fn of_algorithm(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" | "RS384" | "RS512" | "PS256" | "PS384" | "PS512" => Self::Rsa,
            "ES256" => Self::P256,
            "ES384" => Self::P384,
            "ES512" => Self::P521,
            "EdDSA" => Self::Ed25519,
            _ => return None,
        })
    }
}

/// A key that verifies signatures.
pub(super) enum PublicKey {
    Common(KeyType, DecodingKey),
    /// The uncompressed point; `jsonwebtoken` does not have this curve.
    P521(Vec<u8>),
}

impl PublicKey {
    /// `None` for a key of another kind, or a broken one.
    pub(super) fn from_jwk(jwk: &Value) -> Option<Self> {
        let text = |name: &str| jwk.get(name).and_then(Value::as_str);
        // Some issuers leave out leading zeros.
        let coordinate = |name| {
            let bytes = URL_SAFE_NO_PAD.decode(text(name)?).ok()?;
            Some([vec![0; P521_COORDINATE.checked_sub(bytes.len())?], bytes].concat())
        };
        let key_type = match (text("kty")?, text("crv")) {
            ("RSA", _) => KeyType::Rsa,
            ("EC", Some("P-256")) => KeyType::P256,
            ("EC", Some("P-384")) => KeyType::P384,
            ("EC", Some("P-521")) => return Some(Self::P521([vec![4], coordinate("x")?, coordinate("y")?].concat())),
            ("OKP", Some("Ed25519")) => KeyType::Ed25519,
            _ => return None,
        };
        let jwk: Jwk = serde_json::from_value(jwk.clone()).ok()?;
        Some(Self::Common(key_type, DecodingKey::from_jwk(&jwk).ok()?))
    }

    pub(super) fn key_type(&self) -> KeyType {
        match self {
            Self::Common(key_type, _) => *key_type,
            Self::P521(_) => KeyType::P521,
        }
    }

    /// `algorithm` is one for this kind of key, and `signature` is still encoded.
    pub(super) fn verifies(&self, algorithm: &str, message: &[u8], signature: &str) -> bool {
        match self {
            Self::Common(_, key) => algorithm.parse().is_ok_and(|algorithm| {
                jsonwebtoken::crypto::verify(signature, message, key, algorithm).unwrap_or(false)
            }),
            Self::P521(point) => URL_SAFE_NO_PAD.decode(signature).is_ok_and(|signature| {
                UnparsedPublicKey::new(&ECDSA_P521_SHA512_FIXED, point).verify(message, &signature).is_ok()
            }),
        }
    }
}
