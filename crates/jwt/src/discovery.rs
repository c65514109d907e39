//! Where an issuer publishes its keys (OpenID Connect Discovery 1.0).

use serde_json::Value;

/// The URL of an issuer's configuration.
pub fn discovery_url(issuer: &str) -> String {
    format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'))
}

/// What an issuer's configuration says.
#[derive(Debug)]
pub struct Discovered {
    /// The issuer's own spelling of its name, which can differ from the expected one in a trailing slash.
    pub issuer: String,
    /// The URL of its keys.
    pub keys_url: String,
}

/// Reads an issuer's configuration, which must be that issuer's (OpenID Connect Discovery 1.0 §4.3).
pub fn discover(document: &[u8], issuer: &str) -> Result<Discovered, String> {
    let configuration: Value =
        serde_json::from_slice(document).map_err(|_| "the issuer's openid-configuration is not valid JSON")?;
    let text = |name: &str| configuration.get(name).and_then(Value::as_str);

    let own = text("issuer").ok_or("the issuer's openid-configuration has no issuer")?;
    if own.trim_end_matches('/') != issuer.trim_end_matches('/') {
        return Err(format!("the openid-configuration belongs to a different issuer, {own:?}"));
    }

    let keys_url = text("jwks_uri").ok_or("the issuer's openid-configuration has no jwks_uri")?;
    Ok(Discovered { issuer: own.to_owned(), keys_url: keys_url.to_owned() })
}

/// The keys' URL in an issuer's configuration; see [`discover`].
pub fn keys_url(document: &[u8], issuer: &str) -> Result<String, String> {
    discover(document, issuer).map(|discovered| discovered.keys_url)
}
