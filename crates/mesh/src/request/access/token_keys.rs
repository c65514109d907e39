//! Which JSON Web Keys (RFC 7517) can verify tokens, and which of their members are secret.

use serde_json::Value;

/// A kind of key. Each algorithm works with exactly one kind, so a public key is never used as a shared secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyType {
    /// An RSA public key.
    Rsa,
    /// A point on the curve P-256.
    P256,
    /// A point on the curve P-384.
    P384,
    /// A point on the curve P-521.
    P521,
    /// An Ed25519 public key.
    Ed25519,
    /// A shared secret for HMAC.
    Secret,
}

/// The base64 characters of a modulus of 2048 bits, less those that its first byte may share with a leading zero.
const MODULUS_MIN: usize = 340;

impl KeyType {
    /// The kind of key that an algorithm needs; `None` if the algorithm is not accepted, such as `none`.
    pub fn of_algorithm(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" | "RS384" | "RS512" | "PS256" | "PS384" | "PS512" => Self::Rsa,
            "ES256" => Self::P256,
            "ES384" => Self::P384,
            "ES512" => Self::P521,
            "EdDSA" => Self::Ed25519,
            "HS256" | "HS384" | "HS512" => Self::Secret,
            _ => return None,
        })
    }

    /// The kind of a key, or why it cannot verify any token. The reason never quotes key material.
    pub fn of_key(key: &Value) -> Result<Self, String> {
        let text = |name: &str| key.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
        if text("use") == Some("enc") {
            return Err("its `use` is encryption".to_owned());
        }
        let of_algorithm = text("alg").and_then(Self::of_algorithm);
        let (key_type, members): (Self, &[&str]) = match (text("kty").unwrap_or_default(), text("crv"), of_algorithm) {
            ("RSA", ..) => (Self::Rsa, &["n", "e"]),
            // Like Envoy, take a missing curve from the algorithm, or else assume P-256.
            ("EC", Some("P-384"), _) | ("EC", None, Some(Self::P384)) => (Self::P384, &["x", "y"]),
            ("EC", Some("P-521"), _) | ("EC", None, Some(Self::P521)) => (Self::P521, &["x", "y"]),
            ("EC", Some("P-256") | None, _) => (Self::P256, &["x", "y"]),
            ("OKP", Some("Ed25519"), _) => (Self::Ed25519, &["x"]),
            ("oct", ..) => (Self::Secret, &["k"]),
            ("EC" | "OKP", curve, _) => {
                return Err(format!("the curve {:?} is not supported", curve.unwrap_or_default()));
            }
            (other, ..) => return Err(format!("the key type {other:?} is not supported")),
        };
        if let Some(algorithm) = text("alg").filter(|_| of_algorithm != Some(key_type)) {
            return Err(format!("the algorithm {algorithm:?} is not supported with this key type"));
        }
        let is_base64 = |text: &str| {
            let digits = text.trim_end_matches('=');
            digits.len() % 4 != 1 && digits.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_+/".contains(&byte))
        };
        if let Some(member) = members.iter().find(|member| !text(member).is_some_and(is_base64)) {
            return Err(format!("`{member}` is missing or is not base64url"));
        }
        if key_type == Self::Rsa && text("n").is_some_and(|modulus| modulus.trim_start_matches('A').len() < MODULUS_MIN)
        {
            return Err("RSA keys shorter than 2048 bits are not supported".to_owned());
        }
        Ok(key_type)
    }
}

/// The members of a key that anybody may see. All others may be a shared secret, or a private key pasted by mistake.
const PUBLIC_MEMBERS: [&str; 13] =
    ["kty", "kid", "alg", "use", "key_ops", "crv", "n", "e", "x", "y", "x5c", "x5t", "x5t#S256"];

/// A key set for display, in which the values of all members that are not public are `[redacted]`.
pub fn without_secret_keys(key_set: &str) -> String {
    let set: Value = serde_json::from_str(key_set).unwrap_or_default();
    let redacted = |key: &Value| -> Value {
        let shown = |(name, value): (&String, &Value)| {
            (name.clone(), if PUBLIC_MEMBERS.contains(&name.as_str()) { value.clone() } else { "[redacted]".into() })
        };
        key.as_object().into_iter().flatten().map(shown).collect()
    };
    let keys: Vec<Value> = set["keys"].as_array().into_iter().flatten().map(redacted).collect();
    serde_json::json!({ "keys": keys }).to_string()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_key_has_a_type_or_a_reason() {
        let rsa = |length| json!({"kty": "RSA", "e": "AQAB", "n": "x".repeat(length)});
        for (key, expected) in [
            (rsa(342), Ok(KeyType::Rsa)),
            (rsa(171), Err("shorter than 2048 bits")),
            (json!({"kty": "oct", "k": "YQ==", "alg": "HS384"}), Ok(KeyType::Secret)),
            (json!({"kty": "oct", "k": ""}), Err("`k` is missing")),
            (json!({"kty": "oct", "k": "not encoded!"}), Err("`k` is missing or is not base64url")),
            (json!({"kty": "oct", "k": "YQ", "alg": "RS256"}), Err("the algorithm \"RS256\"")),
            (json!({"kty": "EC", "alg": "ES384", "x": "YQ", "y": "YQ"}), Ok(KeyType::P384)),
            (json!({"kty": "EC", "crv": "secp256k1"}), Err("the curve")),
            (json!({"kty": "AKP"}), Err("the key type")),
            (json!({"kty": "RSA", "use": "enc"}), Err("encryption")),
        ] {
            match (KeyType::of_key(&key), expected) {
                (Err(reason), Err(expected)) => assert!(reason.contains(expected), "{key}: {reason}"),
                (found, expected) => assert_eq!(found.ok(), expected.ok(), "{key}"),
            }
        }
    }

    #[test]
    fn only_public_members_are_shown() {
        let set =
            r#"{"keys": [{"kty": "oct", "\u006b": "hush"}, {"n": "public", "d": "hush"}, "hush"], "note": "hush"}"#;
        let shown: Value = serde_json::from_str(&without_secret_keys(set)).unwrap();
        assert_eq!(shown, json!({"keys": [{"kty": "oct", "k": "[redacted]"}, {"n": "public", "d": "[redacted]"}, {}]}));
        assert_eq!(without_secret_keys("hush"), r#"{"keys":[]}"#);
    }
}
