//! One JSON Web Token (RFC 7519), signed (RFC 7515).

use base64::Engine;
use base64::alphabet::URL_SAFE;
use base64::engine::{DecodePaddingMode, GeneralPurpose, general_purpose};
use mesh::request::KeyType;
use serde_json::{Map, Value};

use crate::key_set::KeySet;

/// Why a token is rejected. The messages match Envoy's, which the clients of the proxies already know.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// The token is malformed, not valid at this time, or not signed by one of the keys.
    #[error("{0}")]
    Invalid(String),
    /// The token is meant for another audience.
    #[error("Audiences in Jwt are not allowed")]
    Audience,
}

impl TokenError {
    fn new(text: impl Into<String>) -> Self {
        Self::Invalid(text.into())
    }
}

/// A parsed token; nothing in it is trusted before its signature is verified.
#[derive(Debug)]
pub struct Token {
    /// The claim `iss`; empty if there is none.
    pub issuer: String,
    /// The header's `kid`.
    pub key_id: Option<String>,
    /// All claims.
    pub payload: Map<String, Value>,
    algorithm: String,
    /// Header and payload, still encoded.
    signed: String,
    signature: Vec<u8>,
}

/// RFC 7515 forbids padding, but some issuers add it, such as AWS's load balancers.
const ENCODING: GeneralPurpose =
    GeneralPurpose::new(&URL_SAFE, general_purpose::NO_PAD.with_decode_padding_mode(DecodePaddingMode::Indifferent));
/// Clocks may differ by this many seconds.
const LEEWAY: u64 = 60;
/// Longer tokens are rejected: headers are limited anyway.
const TOKEN_MAX: usize = 32 * 1024;

impl Token {
    /// Reads the compact form, and checks the types of the registered claims.
    pub fn parse(text: &str) -> Result<Self, TokenError> {
        let wrong = |why: &str| TokenError::new(why);
        let form = "Jwt is not in the form of Header.Payload.Signature with two dots and 3 sections";
        let (signed, signature) = text.rsplit_once('.').ok_or_else(|| wrong(form))?;
        let (header, payload) = signed.split_once('.').ok_or_else(|| wrong(form))?;
        if payload.contains('.') || signature.is_empty() || text.len() > TOKEN_MAX {
            return Err(wrong(form));
        }
        let header = ENCODING.decode(header).map_err(|_| wrong("Jwt header is an invalid Base64url encoded"))?;
        let header: Map<String, Value> =
            serde_json::from_slice(&header).map_err(|_| wrong("Jwt header is an invalid JSON"))?;
        let name = header.get("alg").and_then(Value::as_str);
        let name = name.ok_or_else(|| wrong("Jwt header [alg] field is required and must be a string"))?;
        KeyType::of_algorithm(name).ok_or_else(|| wrong("Jwt header [alg] is not supported"))?;
        let algorithm = name.to_owned();
        // RFC 7515 §4.1.11: unsupported critical extensions are an error.
        if header.contains_key("crit") {
            return Err(wrong("Jwt header [crit] is not supported"));
        }
        let key_id = match header.get("kid") {
            None => None,
            Some(Value::String(id)) => Some(id.clone()).filter(|id| !id.is_empty()),
            Some(_) => return Err(wrong("Jwt header [kid] field is not a string")),
        };
        let payload_text =
            ENCODING.decode(payload).map_err(|_| wrong("Jwt payload is an invalid Base64url encoded"))?;
        let payload: Map<String, Value> =
            serde_json::from_slice(&payload_text).map_err(|_| wrong("Jwt payload is an invalid JSON"))?;
        check_claim_types(&payload)?;
        let signature =
            ENCODING.decode(signature).map_err(|_| wrong("Jwt signature is an invalid Base64url encoded"))?;
        let issuer = payload.get("iss").and_then(Value::as_str).unwrap_or_default().to_owned();
        Ok(Self { issuer, key_id, payload, algorithm, signed: signed.to_owned(), signature })
    }

    /// The payload as it was signed.
    pub fn encoded_payload(&self) -> &str {
        self.signed.split_once('.').map_or("", |(_, payload)| payload)
    }

    /// Checks `nbf` and `exp`, if the token has them. `now` is in Unix seconds.
    pub fn check_time(&self, now: u64) -> Result<(), TokenError> {
        let now = now as f64;
        let leeway = LEEWAY as f64;
        if self.seconds("nbf").is_some_and(|not_before| now + leeway < not_before) {
            return Err(TokenError::new("Jwt not yet valid"));
        }
        if self.seconds("exp").is_some_and(|expires| now > expires + leeway) {
            return Err(TokenError::new("Jwt is expired"));
        }
        Ok(())
    }

    fn seconds(&self, name: &str) -> Option<f64> {
        self.payload.get(name)?.as_f64()
    }

    /// Accepts a token for one of these audiences, or any token if the list is empty.
    pub fn check_audience(&self, allowed: &[String]) -> Result<(), TokenError> {
        let named = match self.payload.get("aud") {
            Some(Value::String(audience)) => vec![audience.as_str()],
            Some(Value::Array(audiences)) => audiences.iter().filter_map(Value::as_str).collect(),
            _ => Vec::new(),
        };
        let fits =
            |audience: &&str| allowed.iter().any(|allowed| normalize_audience(allowed) == normalize_audience(audience));
        if allowed.is_empty() || named.iter().any(fits) { Ok(()) } else { Err(TokenError::Audience) }
    }

    /// Accepts a token that one of the keys has signed.
    pub fn check_signature(&self, keys: &KeySet) -> Result<(), TokenError> {
        let candidates: Vec<_> = keys.candidates(self.key_id.as_deref(), &self.algorithm).collect();
        if candidates.is_empty() {
            return Err(TokenError::new("Jwks doesn't have key to match kid or alg from Jwt"));
        }
        let message = self.signed.as_bytes();
        let verified = candidates.into_iter().any(|key| key.verifies(&self.algorithm, message, &self.signature));
        if verified { Ok(()) } else { Err(TokenError::new("Jwt verification fails")) }
    }
}

/// Rejects registered claims (RFC 7519 §4.1) of the wrong type, as Envoy does. Some issuers send a numeric `sub`, so it may
/// have any type.
fn check_claim_types(payload: &Map<String, Value>) -> Result<(), TokenError> {
    let is_list_of_strings = |value: &Value| value.as_array().is_some_and(|all| all.iter().all(Value::is_string));
    for name in ["iss", "iat", "nbf", "exp", "jti", "aud"] {
        let Some(value) = payload.get(name) else { continue };
        let expected = match (name, value.as_f64()) {
            ("iss" | "jti", _) if !value.is_string() => "a string",
            ("aud", _) if !value.is_string() && !is_list_of_strings(value) => "a string or string list",
            ("iat" | "nbf" | "exp", None) => "an integer",
            ("iat" | "nbf" | "exp", Some(seconds)) if !(0.0..u64::MAX as f64).contains(&seconds) => {
                "a positive 64 bit integer"
            }
            _ => continue,
        };
        return Err(TokenError::new(format!("Jwt payload [{name}] field is not {expected}")));
    }
    Ok(())
}

/// Envoy compares audiences without their scheme and the slash at their end.
fn normalize_audience(audience: &str) -> &str {
    let rest = audience.strip_prefix("https://").or_else(|| audience.strip_prefix("http://")).unwrap_or(audience);
    rest.strip_suffix('/').unwrap_or(rest)
}
