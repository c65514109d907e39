//! The keys of one issuer.

use std::fmt;

use serde_json::Value;

use crate::signature::VerifyingKey;

/// The maximum number of keys in a set: a token without a key id is tried with all of them.
const KEYS_MAX: usize = 100;

/// A JSON Web Key Set (RFC 7517), reduced to keys that can verify.
pub struct KeySet(Vec<Key>);

struct Key {
    id: Option<String>,
    /// The only algorithm that the key is for, if it names one.
    algorithm: Option<String>,
    key: VerifyingKey,
}

impl KeySet {
    /// Parses a key set; keys of other kinds are skipped.
    pub fn parse(document: &[u8]) -> Result<Self, String> {
        let set: Value = serde_json::from_slice(document).map_err(|_| "Jwks is an invalid JSON")?;
        let keys = set.get("keys").and_then(Value::as_array).ok_or("Jwks does not have [keys] field")?;
        let keys: Vec<Key> = keys.iter().filter_map(Key::read).take(KEYS_MAX).collect();
        if keys.is_empty() { Err("Jwks doesn't have any valid public key".into()) } else { Ok(Self(keys)) }
    }

    /// Whether one of the keys is a shared secret, with which everybody who can read the set can sign.
    pub fn has_secret(&self) -> bool {
        self.0.iter().any(|key| matches!(key.key, VerifyingKey::Secret(_)))
    }

    /// Returns the keys that may have signed a token with this key ID and algorithm.
    pub(crate) fn candidates(&self, id: Option<&str>, algorithm: &str) -> impl Iterator<Item = &VerifyingKey> {
        let fits = move |key: &&Key| {
            id.is_none_or(|id| key.id.as_deref().is_none_or(|own| own == id))
                && key.algorithm.as_ref().is_none_or(|own| own == algorithm)
        };
        self.0.iter().filter(fits).map(|key| &key.key)
    }

    /// Whether the set may contain the key with this ID. A missing ID, in the token or in a key, matches any.
    pub fn may_contain(&self, id: Option<&str>) -> bool {
        id.is_none_or(|id| self.0.iter().any(|key| key.id.as_deref().is_none_or(|own| own == id)))
    }
}

/// Prints only the key IDs, because the keys may be secrets.
impl fmt::Debug for KeySet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|key| &key.id)).finish()
    }
}

impl Key {
    fn read(value: &Value) -> Option<Self> {
        let text = |name: &str| value.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
        let key = VerifyingKey::from_jwk(value)?;
        Some(Self { id: text("kid").map(Into::into), algorithm: text("alg").map(Into::into), key })
    }
}
