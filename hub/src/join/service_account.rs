//! Whether a Kubernetes token proves that a listed cluster's agent wants to join with one particular CA (ADR 51).

use jwt::{KeySet, Token};
use serde_json::Value;

/// The service account of agents, as Kubernetes names it.
const SUBJECT: &str = "system:serviceaccount:isthmus-system:agent";

/// What the hub requires of a token.
pub(super) struct Expected<'a> {
    pub(super) issuer: &'a str,
    /// The audience, which names the mesh, the cluster and the CA.
    pub(super) audience: &'a str,
    /// The issuer's keys; `None` if they could not be fetched.
    pub(super) keys: Option<&'a KeySet>,
    /// The current time, in Unix seconds.
    pub(super) now: u64,
}

/// Why a token is refused. The texts quote nothing from the token, and nothing from the entry.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Rejection {
    #[error("the service account token is malformed: {0}\nhint: let the agent request the token")]
    Malformed(jwt::TokenError),
    #[error(
        "the token's issuer is not the one that the hub lists for this name\nhint: compare `hubctl hub joins` with `kubectl \
         get --raw /.well-known/openid-configuration`"
    )]
    Issuer,
    #[error("the token does not belong to {SUBJECT}\nhint: install the chart in the namespace isthmus-system")]
    Subject,
    #[error("the token is not for this mesh, cluster and CA\nhint: let the agent request the token")]
    Audience,
    #[error("the token has expired, has no expiry, or is not valid yet\nhint: compare the clocks of cluster and hub")]
    Time,
    #[error("the hub does not have the issuer's keys\nhint: `hubctl hub joins` shows why")]
    NoKeys,
    #[error(
        "none of the issuer's keys has signed the token\nhint: if the entry has `keys`, compare them with `kubectl get --raw \
         /openid/v1/jwks`; otherwise the hub learns new keys within 15 minutes"
    )]
    Signature,
}

impl Rejection {
    /// Returns a stable identifier of the reason, for logs.
    pub(super) fn code(&self) -> &'static str {
        match self {
            Self::Malformed(_) => "malformed",
            Self::Issuer => "wrong-issuer",
            Self::Subject => "wrong-subject",
            Self::Audience => "wrong-audience",
            Self::Time => "token-expired",
            Self::NoKeys => "no-keys",
            Self::Signature => "wrong-signature",
        }
    }
}

/// Verifies a service account token against `expected`. The signature is checked last, because that check costs most.
pub(super) fn verify(text: &str, expected: &Expected<'_>) -> Result<(), Rejection> {
    let token = Token::parse(text).map_err(Rejection::Malformed)?;

    if token.issuer != expected.issuer {
        return Err(Rejection::Issuer);
    }
    if token.payload.get("sub").and_then(Value::as_str) != Some(SUBJECT) {
        return Err(Rejection::Subject);
    }
    token.check_audience(&[expected.audience.to_owned()]).map_err(|_| Rejection::Audience)?;
    if !token.payload.contains_key("exp") || token.check_time(expected.now).is_err() {
        return Err(Rejection::Time);
    }

    token.check_signature(expected.keys.ok_or(Rejection::NoKeys)?).map_err(|_| Rejection::Signature)
}
