//! Adds the verdicts of authorizers and policies to the decision on a request.

use http::Request;
use mesh::model::{ExternalAuthorizer, InboundPolicy, Reason};
use mesh::request::Claims;

use super::authorizer::Verdict;
use super::downstream::{DownstreamInfo, with_access_request};
use super::outcome::{Admission, PolicyEvaluation};
use super::refusal_reason::RefusalReason;
use crate::http::body::Body;

impl PolicyEvaluation {
    /// Edits or rejects a request as its authorizer decided.
    pub(super) fn follow_verdict(
        &mut self,
        authorizer: &ExternalAuthorizer,
        verdict: Verdict,
        request: &mut Request<Body>,
    ) -> Result<(), RefusalReason> {
        self.reasons.push(Reason::Note { text: describe_verdict(&authorizer.name, &verdict) });
        match verdict {
            Verdict::Allowed(edits) => {
                self.is_edited = true;
                edits.apply(request).map_err(|why| {
                    self.reasons.push(Reason::Note { text: why.to_owned() });
                    RefusalReason::AuthorizerFailed(authorizer.status_on_error)
                })?;
                self.response.extend(edits.response);
                Ok(())
            }
            Verdict::Denied(written) => Err(RefusalReason::DeniedByAuthorizer(written)),
            Verdict::Failed(_) if authorizer.fail_open => Ok(()),
            Verdict::Failed(_) | Verdict::Invalid(_) => {
                Err(RefusalReason::AuthorizerFailed(authorizer.status_on_error))
            }
        }
    }

    /// Applies the AUDIT, DENY and ALLOW policies.
    pub(super) fn authorize(
        &mut self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        request: &Request<Body>,
        claims: Option<&Claims>,
    ) -> Result<(), RefusalReason> {
        let decision = with_access_request(downstream, Some(request), claims, |access| {
            mesh::request::authorize_locally(policy, access)
        });
        self.reasons.extend(decision.reasons);
        self.audit = decision.audit;
        decision.outcome.map_err(RefusalReason::Policy)
    }

    pub(super) fn admit(self) -> Admission {
        let Self { is_edited, claims, reasons, audit, uncounted, response } = self;
        Admission { is_edited, response_headers: response, claims, reasons, audit, uncounted }
    }
}

pub(super) fn describe_verdict(name: &str, verdict: &Verdict) -> String {
    match verdict {
        Verdict::Allowed(_) => format!("{name} allowed it"),
        Verdict::Denied(response) => format!("{name} denied it with {}", response.status.as_u16()),
        Verdict::Failed(why) | Verdict::Invalid(why) => format!("{name} failed: {why}"),
    }
}
