//! RequestAuthentication: finds and verifies the tokens of a request, and forwards them as the rules say.
//!
//! Every token that a rule extracts must be valid for a rule of its issuer; a request without one is allowed, without
//! claims, unless a rule requires its token.
//! Responses follow Envoy's `jwt_authn`: texts, statuses and the leeway of a minute.

mod extract;
mod keys;
mod signature;
mod verify;

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::{HeaderName, HeaderValue, Request, StatusCode};
use mesh::model::TokenRule;
use mesh::request::Claims;
use serde_json::Value;

pub(super) use keys::{Fetch, KeyStore};

use extract::{ExtractedToken, strip};
use keys::KeySet;
use verify::Token;

/// Why a token is not accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TokenError {
    /// The response text.
    pub(super) text: String,
    /// 401, or 403 for a token with another audience.
    pub(super) status: StatusCode,
}

impl TokenError {
    fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), status: StatusCode::UNAUTHORIZED }
    }

    fn audience() -> Self {
        Self { text: "Audiences in Jwt are not allowed".into(), status: StatusCode::FORBIDDEN }
    }
}

/// A token that was accepted.
#[derive(Debug)]
pub(super) struct VerifiedToken {
    /// The token's claims.
    pub(super) claims: Claims,
    /// The rule that accepted it.
    pub(super) rule: Arc<TokenRule>,
}

/// Verifies the tokens of a request and changes its headers as the tokens' rules say. `now` is in Unix seconds.
pub(super) async fn authenticate<B>(
    store: &KeyStore,
    rules: &[Arc<TokenRule>],
    request: &mut Request<B>,
    now: u64,
) -> Result<Option<VerifiedToken>, TokenError> {
    let candidates = extract::extract_tokens(rules, request);
    // Only the proxy may set these, whether there is a token or not.
    for name in rules.iter().flat_map(|rule| claim_headers(rule)) {
        request.headers_mut().remove(name);
    }
    let mut accepted: Option<VerifiedToken> = None;
    let mut missing: Vec<&Arc<TokenRule>> = rules.iter().filter(|rule| rule.required).collect();
    for candidate in candidates {
        let (token, rule) = accept(store, &candidate, now).await?;
        // One token may satisfy several rules of its issuer.
        for other in &candidate.rules {
            let wanted = other.required && other.issuer == token.issuer;
            if wanted && (Arc::ptr_eq(other, rule) || check(store, other, &token, now).await.is_ok()) {
                missing.retain(|required| !Arc::ptr_eq(required, other));
            }
        }
        forward_claims(rule, &token, request);
        if !rule.forward {
            strip(&candidate, request);
        }
        if accepted.is_none() {
            let claims = split_list_claims(&token, rule);
            accepted = Some(VerifiedToken { claims, rule: rule.clone() });
        }
    }
    if missing.is_empty() { Ok(accepted) } else { Err(TokenError::new("Jwt is missing")) }
}

/// The first rule that accepts the token; the error is the last rule's.
async fn accept<'a>(
    store: &KeyStore,
    candidate: &ExtractedToken<'a>,
    now: u64,
) -> Result<(Token, &'a Arc<TokenRule>), TokenError> {
    let token = Token::parse(&candidate.text)?;
    let mut error = TokenError::new("Jwt issuer is not configured");
    for rule in &candidate.rules {
        if rule.issuer != token.issuer {
            continue;
        }
        match check(store, rule, &token, now).await {
            Ok(()) => return Ok((token, rule)),
            Err(why) => error = why,
        }
    }
    Err(error)
}

async fn check(store: &KeyStore, rule: &TokenRule, token: &Token, now: u64) -> Result<(), TokenError> {
    token.check_time(now)?;
    token.check_audience(&rule.audiences)?;
    let keys = store.keys(rule, token.key_id.as_deref()).await.map_err(TokenError::new)?;
    token.check_signature(&keys)
}

/// Headers that a rule sets.
fn claim_headers(rule: &TokenRule) -> impl Iterator<Item = &str> {
    let claims = rule.claims_to_headers.iter().map(|(header, _)| header.as_str());
    rule.payload_to_header.as_deref().into_iter().chain(claims)
}

fn forward_claims<B>(rule: &TokenRule, token: &Token, request: &mut Request<B>) {
    let mut add = |name: &str, value: &str| {
        if let (Ok(name), Ok(value)) = (name.parse::<HeaderName>(), HeaderValue::from_bytes(value.as_bytes())) {
            request.headers_mut().append(name, value);
        }
    };
    if let Some(header) = &rule.payload_to_header {
        add(header, &URL_SAFE_NO_PAD.encode(&token.payload_text));
    }
    for (header, claim) in &rule.claims_to_headers {
        if let Some(value) = scalar_claim(&token.payload, claim) {
            add(header, &value);
        }
    }
}

/// A claim that is a text, a number or a flag; nested by `.`, unless a claim has that very name.
fn scalar_claim(payload: &serde_json::Map<String, Value>, name: &str) -> Option<String> {
    let mut parts = name.split('.');
    let nested = || {
        let first = payload.get(parts.next()?)?;
        parts.try_fold(first, |value, part| value.get(part))
    };
    match payload.get(name).or_else(nested)? {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Bool(flag) => Some(flag.to_string()),
        _ => None,
    }
}

/// Claims whose text is a list separated by spaces, in addition to those that a rule names.
const SPACE_DELIMITED_CLAIMS: [&str; 2] = ["scope", "permission"];

fn split_list_claims(token: &Token, rule: &TokenRule) -> Claims {
    let mut all = token.payload.clone();
    for name in SPACE_DELIMITED_CLAIMS.into_iter().chain(rule.space_delimited_claims.iter().map(String::as_str)) {
        if let Some(value) = all.get_mut(name)
            && let Some(text) = value.as_str()
        {
            *value = text.split_whitespace().map(|word| Value::String(word.to_owned())).collect();
        }
    }
    Claims { all }
}

/// Whether a key of the set signed the token and it is valid at `now`, for any audience. For tests that bring their own
/// bytes; `PolicyEnforcer` verifies those of requests.
pub fn is_valid_token(token: &str, keys: &[u8], now: u64) -> bool {
    let (Ok(token), Ok(keys)) = (Token::parse(token), KeySet::parse(keys)) else { return false };
    token.check_time(now).and_then(|()| token.check_audience(&[])).and_then(|()| token.check_signature(&keys)).is_ok()
}

#[cfg(test)]
mod tests;
