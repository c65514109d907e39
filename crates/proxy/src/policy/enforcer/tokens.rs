//! RequestAuthentication: finds and verifies the tokens of a request, and forwards them as the rules say.
//!
//! Every token that a rule extracts must be valid for a rule of its issuer; a request without one is allowed, without
//! claims, unless a rule requires its token.
//! Responses follow Envoy's `jwt_authn`: texts, statuses and the leeway of a minute.

mod claim_headers;
mod extract;
mod keys;
mod signatures;

use std::sync::Arc;

use http::header::{ACCESS_CONTROL_REQUEST_METHOD, ORIGIN};
use http::{Method, Request, StatusCode};
use jwt::{KeySet, Token};
use mesh::model::TokenRule;
use mesh::request::Claims;
use serde_json::Value;

pub(super) use claim_headers::remove_claim_headers;
pub(super) use keys::{Fetch, KeyStore};

use extract::{ExtractedToken, strip};
use signatures::ParsedToken;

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

    pub(super) fn missing() -> Self {
        Self::new("Jwt is missing")
    }
}

impl From<jwt::TokenError> for TokenError {
    fn from(error: jwt::TokenError) -> Self {
        let status = match error {
            jwt::TokenError::Invalid(_) => StatusCode::UNAUTHORIZED,
            jwt::TokenError::Audience => StatusCode::FORBIDDEN,
        };
        Self { text: error.to_string(), status }
    }
}

/// A token that was accepted.
#[derive(Debug)]
pub(super) struct VerifiedToken {
    /// The token's claims.
    pub(super) claims: Arc<Claims>,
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
    remove_claim_headers(rules, request.headers_mut());
    let mut accepted: Option<VerifiedToken> = None;
    let mut missing: Vec<&Arc<TokenRule>> = rules.iter().filter(|rule| rule.required).collect();
    for candidate in candidates {
        let (parsed, rule) = accept(store, &candidate, now).await?;
        let token = &parsed.token;
        // One token may satisfy several rules of its issuer.
        for other in &candidate.rules {
            let wanted = other.required && other.applies_to(&token.issuer);
            if wanted && (Arc::ptr_eq(other, rule) || check(store, other, &candidate.text, &parsed, now).await.is_ok())
            {
                missing.retain(|required| !Arc::ptr_eq(required, other));
            }
        }
        claim_headers::add(rule, &token.payload, token.encoded_payload(), request.headers_mut());
        if !rule.forward {
            strip(&candidate, request);
        }
        if accepted.is_none() {
            accepted = Some(VerifiedToken { claims: claims(&parsed, rule), rule: rule.clone() });
        }
    }
    if missing.is_empty() || is_cors_preflight(request) { Ok(accepted) } else { Err(TokenError::missing()) }
}

/// Browsers send no credentials with a preflight, so requiring a token would block every cross-origin request.
fn is_cors_preflight<B>(request: &Request<B>) -> bool {
    let has = |name| request.headers().get(name).is_some_and(|value| !value.is_empty());
    request.method() == Method::OPTIONS && has(ORIGIN) && has(ACCESS_CONTROL_REQUEST_METHOD)
}

/// The first rule that accepts the token, where rules that name its issuer come first. The error is that of the
/// last such rule, or else of the last rule without an issuer.
async fn accept<'a>(
    store: &KeyStore,
    candidate: &ExtractedToken<'a>,
    now: u64,
) -> Result<(ParsedToken, &'a Arc<TokenRule>), TokenError> {
    let parsed = store.signatures().parse(&candidate.text)?;
    let token = &parsed.token;
    let mut error = TokenError::new("Jwt issuer is not configured");
    let mut rules: Vec<_> = candidate.rules.iter().copied().filter(|rule| rule.applies_to(&token.issuer)).collect();
    rules.sort_by_key(|rule| rule.issuer.is_empty());
    let is_named = rules.first().is_some_and(|rule| !rule.issuer.is_empty());
    for rule in rules {
        match check(store, rule, &candidate.text, &parsed, now).await {
            Ok(()) => return Ok((parsed, rule)),
            Err(_) if is_named && rule.issuer.is_empty() => {}
            Err(why) => error = why,
        }
    }
    Err(error)
}

async fn check(
    store: &KeyStore,
    rule: &TokenRule,
    text: &str,
    parsed: &ParsedToken,
    now: u64,
) -> Result<(), TokenError> {
    let token = &parsed.token;
    token.check_time(now)?;
    token.check_audience(&rule.audiences)?;
    let keys = store.keys(rule, token.key_id.as_deref()).await.map_err(TokenError::new)?;
    Ok(store.signatures().check(text, parsed, &keys)?)
}

/// Claims whose text is a list separated by spaces, in addition to those that a rule names.
const SPACE_DELIMITED_CLAIMS: [&str; 2] = ["scope", "permission"];

/// The claims as a rule reads them. The requests with one token share them, unless the rule names lists of its own.
fn claims(parsed: &ParsedToken, rule: &TokenRule) -> Arc<Claims> {
    let split = || Arc::new(split_list_claims(&parsed.token, rule));
    if rule.space_delimited_claims.is_empty() { Arc::clone(parsed.usual_claims.get_or_init(split)) } else { split() }
}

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
