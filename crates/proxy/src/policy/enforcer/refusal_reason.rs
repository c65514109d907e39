//! Why a request is rejected, and the response to its client.

use std::borrow::Cow;

use http::{Request, StatusCode};
use mesh::model::{Denial, Reason};

use super::authorizer::{BodyPrefixError, DeniedResponse};
use super::downstream::DownstreamInfo;
use super::outcome::{PolicyEvaluation, Refusal};
use super::responses::{authorizer_response, invalid_token_response, refusal_response};
use super::tokens::TokenError;
use crate::error::flag;
use crate::http::headers;

/// The client aborted its request while it was read.
const CLIENT: &str = flag::DOWNSTREAM_CONNECTION_TERMINATION;

/// Why a request can be rejected.
pub(super) enum RefusalReason {
    /// A token is not valid.
    InvalidToken(TokenError),
    /// A policy denies it.
    Policy(Denial),
    /// An authorizer denies it.
    DeniedByAuthorizer(Box<DeniedResponse>),
    /// An authorizer failed; the status that was configured for that.
    AuthorizerFailed(u16),
    /// The body cannot be sent to an authorizer.
    BodyUnavailable(BodyPrefixError),
    /// The body is larger than a policy allows.
    TooLarge,
    /// A rate limit is exceeded.
    RateLimited,
}

impl RefusalReason {
    pub(super) fn into_refusal<B>(
        self,
        mut evaluation: PolicyEvaluation,
        request: &Request<B>,
        downstream: &DownstreamInfo,
        grpc: bool,
    ) -> Refusal {
        let plain = |status, denial, text: &str, flag| (refusal_response(status, text, grpc), denial, flag);
        let details = self.details(&evaluation.reasons);
        let mut note = |text: String| evaluation.reasons.push(Reason::Note { text });
        let (mut response, denial, flag) = match self {
            Self::InvalidToken(error) => {
                note(error.text.clone());
                (invalid_token_response(&error, &url(request, downstream), grpc), Denial::TokenInvalid, flag::NONE)
            }
            Self::Policy(denial) => plain(StatusCode::FORBIDDEN, denial, "RBAC: access denied", flag::NONE),
            Self::DeniedByAuthorizer(answer) => (
                authorizer_response(answer.status, answer.headers, answer.body, grpc),
                Denial::Policy,
                flag::UNAUTHORIZED_EXTERNAL_SERVICE,
            ),
            Self::AuthorizerFailed(status) => {
                let status = StatusCode::from_u16(status).unwrap_or(StatusCode::FORBIDDEN);
                plain(status, Denial::Policy, "", flag::UNAUTHORIZED_EXTERNAL_SERVICE)
            }
            Self::BodyUnavailable(BodyPrefixError::TooLarge) => {
                note("the body is longer than an authorizer accepts".into());
                plain(
                    StatusCode::PAYLOAD_TOO_LARGE,
                    Denial::Policy,
                    "Payload Too Large",
                    flag::UNAUTHORIZED_EXTERNAL_SERVICE,
                )
            }
            Self::BodyUnavailable(BodyPrefixError::Broken(why)) => {
                note(format!("the body is incomplete: {why}"));
                let response = refusal_response(StatusCode::BAD_REQUEST, "the body is incomplete", grpc);
                (response, Denial::Policy, CLIENT)
            }
            Self::TooLarge => {
                plain(StatusCode::PAYLOAD_TOO_LARGE, Denial::PayloadTooLarge, "Payload Too Large", flag::NONE)
            }
            Self::RateLimited => {
                plain(StatusCode::TOO_MANY_REQUESTS, Denial::RateLimited, "local_rate_limited", flag::RATE_LIMITED)
            }
        };
        // An authorizer may have renewed the session, and the old cookie may no longer be valid.
        evaluation.response.apply(response.headers_mut());
        Refusal { response, denial, flag, details, reasons: evaluation.reasons, audit: evaluation.audit }
    }

    /// Envoy's `response_code_details`.
    fn details(&self, reasons: &[Reason]) -> Cow<'static, str> {
        Cow::Borrowed(match self {
            Self::Policy(Denial::Unidentified) => Denial::Unidentified.as_str(),
            Self::Policy(_) => {
                return Cow::Owned(format!("rbac_access_denied_matched_policy[{}]", matched_rule(reasons)));
            }
            Self::InvalidToken(_) => "jwt_authn_access_denied",
            Self::DeniedByAuthorizer(_) => "ext_authz_denied",
            Self::AuthorizerFailed(_) => "ext_authz_error",
            Self::BodyUnavailable(BodyPrefixError::TooLarge) | Self::TooLarge => "request_payload_too_large",
            Self::BodyUnavailable(BodyPrefixError::Broken(_)) => "downstream_remote_disconnect",
            Self::RateLimited => "local_rate_limited",
        })
    }
}

/// The rule that denies, named as Istio names it in Envoy; `none`: no rule of an ALLOW policy matches.
fn matched_rule(reasons: &[Reason]) -> String {
    let unmatched = reasons.iter().any(|reason| matches!(reason, Reason::NoRule { .. }));
    let rule = reasons.iter().rev().find_map(|reason| match reason {
        Reason::Rule { origin } => Some(origin),
        _ => None,
    });
    match rule.filter(|_| !unmatched) {
        Some(origin) => {
            let index: String = origin.path.chars().filter(char::is_ascii_digit).collect();
            format!("ns[{}]-policy[{}]-rule[{index}]", origin.object.namespace, origin.object.name)
        }
        None => "none".to_owned(),
    }
}

/// The requested URL without its query, which may hold the token.
fn url<B>(request: &Request<B>, downstream: &DownstreamInfo) -> String {
    let authority = headers::authority(request).map(|authority| authority.to_string()).unwrap_or_default();
    format!("{}://{authority}{}", downstream.scheme, request.uri().path())
}
