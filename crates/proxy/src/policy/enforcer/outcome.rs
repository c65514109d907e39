//! What the enforcer has decided on a request or a connection.

use std::borrow::Cow;
use std::sync::Arc;

use http::Response;
use mesh::model::{Denial, Reason};
use mesh::request::{ApplicableRateLimit, Claims};

use super::edits::ResponseHeaders;
use crate::http::body::Body;
use crate::records::access::OpenRecord;

/// A request that is allowed.
pub struct Admission {
    /// Whether an authorizer or a token rule may have edited the request.
    pub is_edited: bool,
    /// Header changes for the response to the client.
    pub response_headers: ResponseHeaders,
    /// The claims of a verified token.
    pub claims: Option<Arc<Claims>>,
    /// The reasons of the decision; part of the access log.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
    /// The rate limits that an ingress or egress gateway has yet to count.
    pub uncounted: Vec<ApplicableRateLimit>,
}

/// A request that is rejected.
pub struct Refusal {
    /// The response to the client, headers complete.
    pub response: Response<Body>,
    /// The reason for the denial.
    pub denial: Denial,
    /// The response flag of the access log.
    pub flag: &'static str,
    /// `response_code_details` of the access log.
    pub details: Cow<'static, str>,
    /// The reasons of the decision.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
}

impl Refusal {
    /// Records the rejection and returns its response.
    pub fn respond(self, mut record: OpenRecord) -> Response<Body> {
        let Self { response, denial, flag, details, reasons, audit } = self;
        record.update(|record| {
            record.flags = flag;
            record.response_code_details = details;
            record.error = Some(denial.to_string());
            record.retriable = denial.is_retriable();
            record.reasons.extend(reasons);
            record.audit = audit;
        });
        record.local_reply(response)
    }
}

/// A connection that is allowed.
#[derive(Debug, Clone, PartialEq)]
pub struct ConnectionAdmission {
    /// The reasons of the decision.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
}

/// A connection that is rejected.
#[derive(Debug, Clone, PartialEq)]
pub struct ConnectionRefusal {
    /// The reason for the denial.
    pub denial: Denial,
    /// The response flag of the access log.
    pub flag: &'static str,
    /// The reasons of the decision.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
}

/// The decision on a request so far.
#[derive(Default)]
pub(super) struct PolicyEvaluation {
    pub(super) is_edited: bool,
    pub(super) claims: Option<Arc<Claims>>,
    pub(super) reasons: Vec<Reason>,
    pub(super) audit: bool,
    pub(super) uncounted: Vec<ApplicableRateLimit>,
    pub(super) response: ResponseHeaders,
}
