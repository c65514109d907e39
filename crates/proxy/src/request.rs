//! The start of every HTTP request, at sidecars in both directions and at gateways.
//!
//! [`start`] checks the head, removes the headers that its sender may not set, and opens the request's one record. All that
//! follows, policies included, counts towards the record's duration, and a request that is dropped is logged as cancelled.

use http::uri::Authority;
use http::{Request, Response};
use mesh::request::{HeadRefusal, HeadRules};

use crate::http::body::Body;
use crate::http::{headers, reply};
use crate::records::access::{OpenRecord, Record, Recorder, Reporter};
use crate::records::metrics::HeadSizes;

/// Who sent a request, which decides the headers that it may set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sender {
    /// A proxy of the same trust domain. It may assert its client's identity in `x-forwarded-client-cert`.
    TrustedProxy,
    /// A workload, or a proxy that may not assert an identity. It may set the request id and `x-envoy-*` headers.
    Workload,
    /// A client of a gateway from outside the mesh. Its request id could be that of another request, and is replaced.
    Outside,
}

/// How a listener treats the requests of one connection.
#[derive(Debug, Clone, Copy)]
pub struct Entry {
    /// Which end of the hop the listener reports as.
    pub reporter: Reporter,
    /// Limits and normalization of heads.
    pub rules: HeadRules,
    /// Who sends the requests.
    pub sender: Sender,
}

/// A request whose head may be forwarded.
pub struct StartedRequest {
    /// The request, with a request id.
    pub request: Request<Body>,
    /// The host that it is for.
    pub authority: Authority,
    /// The request's access-log record.
    pub record: OpenRecord,
}

impl StartedRequest {
    /// Checks a head that policies have edited, which may include its host.
    pub(crate) fn admit_again(&mut self, rules: HeadRules) -> Result<(), HeadRefusal> {
        self.authority = headers::admit(&mut self.request, rules)?;
        headers::strip_internal(self.request.headers_mut());
        self.record.update(|record| {
            self.authority.as_str().clone_into(&mut record.authority);
            headers::ensure_request_id(self.request.headers_mut()).clone_into(&mut record.request_id);
        });
        Ok(())
    }
}

/// Starts a request, or returns the response that rejects it, which is logged.
///
/// `dialled` is the host for a request that need not name one. `describe` adds what the listener knows about the connection
/// to the record.
pub fn start(
    mut request: Request<Body>,
    entry: Entry,
    recorder: &Recorder,
    dialled: impl FnOnce() -> Option<String>,
    describe: impl FnOnce(&mut Record),
) -> Result<StartedRequest, Box<Response<Body>>> {
    let head_size = HeadSizes::of_request(&request);
    headers::default_host(&mut request, dialled);
    // Before any header is trusted or added: `connection` must not name headers that a proxy sets.
    let admitted = headers::admit(&mut request, entry.rules);
    let mut record = Record::begin_request(entry.reporter, admitted.as_ref().map_or("", Authority::as_str));
    record.set_request(&request);
    describe(&mut record);
    let fields = request.headers_mut();
    match entry.sender {
        Sender::TrustedProxy => headers::strip_internal(fields),
        Sender::Workload => headers::strip_trusted_headers(fields),
        Sender::Outside => headers::strip_for_outside_client(fields),
    }
    record.request_id.push_str(headers::ensure_request_id(fields));
    record.keep_request(&request);
    let mut record = recorder.open(record);
    record.count_request_head(head_size);
    match admitted {
        Ok(authority) => Ok(StartedRequest { request, authority, record }),
        Err(refusal) => {
            Err(Box::new(record.refuse_head(refusal, request.version(), reply::is_grpc(request.headers()))))
        }
    }
}
