//! The record of a request in flight.

use std::sync::Arc;

use http::header::CONTENT_LENGTH;
use http::{HeaderMap, HeaderValue, Method, Response, StatusCode, Version};
use http_body::Body as _;
use mesh::model::{Denial, View};
use mesh::request::{Blame, Culprit, Failure, FailureFacts, HeadRefusal, UploadFailure};

use super::grpc_messages::MessageCount;
use super::{AttemptedServer, ClosedBy, Record, Recorder};
use crate::error::{UpstreamError, flag};
use crate::http::body::{self, Body, BodyEnd, BodyOutcome, TrackedBody, UploadWatch};
use crate::http::{headers, reply};
use crate::http2::WAN_STREAM_WINDOW;
use crate::overload::{Cost, Direction, OverShare, SHED, Share, Shares, Source};
use crate::records::live::{Activity, Listing};
use crate::records::metrics::HeadSizes;
use crate::records::trace::OpenSpan;

type Received = Box<dyn Fn() -> u64 + Send>;

/// The record of a request in flight. If dropped before [`OpenRecord::finish`], it reports that the client went away.
pub struct OpenRecord {
    /// `None` only once it was passed to the recorder.
    record: Option<Box<Record>>,
    recorder: Recorder,
    received: Option<Received>,
    attempted: AttemptedServer,
    upload: UploadWatch,
    /// Set once the request is admitted.
    share: Option<Share>,
    /// Of a gRPC request and its response, until their series are known.
    messages: Option<[MessageCount; 2]>,
    /// Only the metrics count heads. The record's byte counts are those of the bodies.
    heads: HeadSizes,
    /// When the request last carried data. Set for a request that is or will be listed as open.
    activity: Option<Activity>,
    /// Keeps the request in the list of open requests; `None` until the request is listed.
    listing: Option<Listing>,
}

impl OpenRecord {
    pub(super) fn new(record: Box<Record>, recorder: Recorder) -> Self {
        let messages = (record.protocol == "grpc").then(Default::default);
        Self {
            record: Some(record),
            recorder,
            activity: messages.as_ref().map(|_| Activity::default()),
            listing: None,
            messages,
            received: None,
            attempted: AttemptedServer::default(),
            upload: UploadWatch::default(),
            share: None,
            heads: HeadSizes::default(),
        }
    }

    /// Changes the record.
    pub fn update(&mut self, change: impl FnOnce(&mut Record)) {
        if let Some(record) = &mut self.record {
            change(record);
        }
    }

    /// Charges the request to its source for as long as the record is open. After an error, use [`Self::refuse_overload`].
    pub fn admit(&mut self, shares: &Shares, share: Share, source: Source) -> Result<(), OverShare> {
        shares.admit(self.share.insert(share), source, Cost::FLOW)
    }

    /// Responds to a request whose source is over its share. The source's name goes only into the record.
    pub fn refuse_overload(mut self, error: &OverShare, grpc: bool) -> Response<Body> {
        self.update(|record| record.set_overloaded(error.to_string()));
        let mut response = reply::denied(StatusCode::SERVICE_UNAVAILABLE, Denial::Overloaded, SHED, grpc);
        response.headers_mut().insert(headers::OVERLOADED, HeaderValue::from_static("true"));
        self.local_reply(response)
    }

    /// The request's share, which continues as the share of its tunnel.
    pub(crate) fn share(&self) -> Share {
        self.share.clone().unwrap_or_default()
    }

    /// The share with which the request was admitted.
    pub(crate) fn admitted_share(&self) -> Option<&Share> {
        self.share.as_ref()
    }

    /// Notes that the request crosses clusters, where the window for this direction is larger.
    pub(crate) fn set_across_clusters(&self, received: Direction) {
        self.share.as_ref().inspect(|share| share.set_window(received, WAN_STREAM_WINDOW));
    }

    /// Adds the request to its trace if tracing is on, and sets its trace headers for the next hop.
    pub fn join_trace(&mut self, view: &Arc<View>, headers: &mut HeaderMap, scheme: &'static str) {
        if let (Some(tracer), Some(record)) = (&self.recorder.tracer, &mut self.record) {
            tracer.start(record, view, headers, scheme);
        }
    }

    /// The request's span, if it is sampled.
    pub(crate) fn span(&self) -> Option<&OpenSpan> {
        self.record.as_ref()?.span.as_deref()
    }

    /// Where each attempt notes its server.
    pub(crate) fn attempted(&self) -> &AttemptedServer {
        &self.attempted
    }

    /// Watches the request's body as it is forwarded, after all checks and translations.
    pub(crate) fn watch_upload(&mut self, body: Body) -> Body {
        let (body, upload) = UploadWatch::wrap(body, self.share.as_ref());
        self.upload = upload;
        body
    }

    pub(crate) fn upload(&self) -> &UploadWatch {
        &self.upload
    }

    /// Attributes a failure, given the current state of the request's body.
    pub(crate) fn blame(&self, facts: FailureFacts) -> Blame {
        mesh::request::blame(&FailureFacts { upload: self.upload.state(), ..facts })
    }

    /// Names the server of the latest attempt, unless a server has responded.
    pub(crate) fn blame_attempted_server(&mut self) {
        if let Some(record) = self.record.as_mut().filter(|record| record.status == 0) {
            self.attempted.blame(record);
        }
    }

    /// Sets how to read the number of bytes from the client when the request ends.
    pub fn count_received(&mut self, received: impl Fn() -> u64 + Send + 'static) {
        self.received = Some(Box::new(received));
    }

    /// Counts the size of the request's head, in bytes.
    pub(crate) fn count_request_head(&mut self, size: u32) {
        self.heads.request = size;
    }

    /// Counts the size of the head that the client gets.
    pub(crate) fn count_response_head(&mut self, status: StatusCode, headers: &HeaderMap) {
        self.heads.response = HeadSizes::of_response(status, headers);
    }

    /// Counts the messages of the request's body, if it is gRPC.
    pub(crate) fn count_request_messages(&self, body: Body) -> Body {
        match self.messages.as_ref().zip(self.activity.as_ref()) {
            Some(([request, _], activity)) => activity.watch(request.wrap(body)),
            None => body,
        }
    }

    /// Lists the request among the open streams until it ends. The record must name the server by now.
    pub(crate) fn list_as_stream(&mut self) -> &Activity {
        let activity = self.list();
        activity.note();
        activity
    }

    /// Lists the request as open until it ends, without marking it as a stream. The record must name the server by now.
    pub(crate) fn list(&mut self) -> &Activity {
        let activity = self.activity.get_or_insert_default();
        if let (None, Some(record)) = (&self.listing, &self.record) {
            self.listing = Some(self.recorder.live.stream_opened(record, activity));
        }
        activity
    }

    /// Counts the gRPC messages of the response, and lists a response of unknown length as a stream. The record must name the
    /// server by now.
    pub(crate) fn count_response_messages(&mut self, mut body: Body) -> Body {
        if !body.is_end_stream() && body.size_hint().exact().is_none() {
            body = self.list_as_stream().watch(body);
        }

        let Some([_, response]) = &self.messages else { return body };
        let body = response.wrap(body);
        self.report_messages();
        body
    }

    fn report_messages(&mut self) {
        if let (Some(counts), Some(record)) = (self.messages.take(), &self.record) {
            for (count, series) in counts.into_iter().zip(self.recorder.metrics.grpc_messages(record)) {
                if let Some(series) = series {
                    count.report_to(series);
                }
            }
        }
    }

    /// Records a response that this proxy made itself. The record is finished when the response has been sent.
    pub fn local_reply(mut self, mut response: Response<Body>) -> Response<Body> {
        // HTTP/2 would send the body, and HTTP/1 would drop it as if the client had left.
        if self.record.as_ref().is_some_and(|record| record.method == Some(Method::HEAD))
            && let Some(length @ 1..) = std::mem::take(response.body_mut()).size_hint().exact()
        {
            response.headers_mut().insert(CONTENT_LENGTH, length.into());
        }
        self.count_response_head(response.status(), response.headers());
        self.update(|record| {
            record.status = response.status().as_u16();
            record.keep_response_headers(response.headers());
            record.grpc_status = body::grpc_status(response.headers());
            record.closed_by = ClosedBy::Us;
        });
        response.map(|body| TrackedBody::wrap(body, move |ending| self.finish(&ending)))
    }

    /// Records the local reply to a failure. A client that has left is recorded without a status, as in Envoy.
    pub(crate) fn failure_reply(mut self, response: Response<Body>, blame: &Blame) -> Response<Body> {
        if blame.upload == Some(UploadFailure::Aborted) {
            return response;
        }
        let is_refused = blame.failure == Failure::Refused && !blame.may_be_processed;
        self.update(|record| record.retriable = blame.is_unreachable || is_refused);
        self.local_reply(response)
    }

    /// Records a failure for which the client gets a network error. The record therefore has no status.
    pub(crate) fn reset(mut self) {
        self.update(|record| {
            record.retriable = true;
            record.closed_by = ClosedBy::Us;
        });
        self.submit();
    }

    /// Responds to a request whose head is rejected, and records the reason.
    pub(crate) fn refuse_head(mut self, refusal: HeadRefusal, version: Version, grpc: bool) -> Response<Body> {
        self.update(|record| record.set_protocol_error(refusal.status().as_u16(), refusal.as_str()));
        self.local_reply(reply::for_refused_head(refusal, version, grpc))
    }

    /// Reports nothing, because the request counts where it is served.
    pub(crate) fn discard(mut self) {
        if let Some(record) = self.record.take() {
            record.recycle();
        }
    }

    /// The response was forwarded completely, or failed.
    pub fn finish(mut self, ending: &BodyEnd) {
        self.update(|record| {
            record.bytes_sent = ending.bytes;
            record.grpc_status = ending.grpc_status.clone().or(record.grpc_status.take());
        });
        match &ending.outcome {
            BodyOutcome::Complete => {}
            BodyOutcome::Broken(failure, error) => self.set_incomplete(*failure, Some(error)),
            BodyOutcome::Abandoned => self.set_incomplete(Failure::Cancelled, None),
        }
        self.submit();
    }

    /// Records why the client did not get a whole response.
    fn set_incomplete(&mut self, failure: Failure, error: Option<&str>) {
        if self.share.as_ref().is_some_and(Share::is_shed) {
            return self.update(|record| record.set_overloaded(SHED.to_owned()));
        }
        let blame = self.blame(failure.into());
        let cause = blame.upload.map(UpstreamError::of_upload);
        let (flag, closed_by) = match (&cause, blame.culprit) {
            (Some(cause), _) => (cause.flag, ClosedBy::Downstream),
            (None, Culprit::Client) => (flag::DOWNSTREAM_CONNECTION_TERMINATION, ClosedBy::Downstream),
            (None, _) if failure == Failure::Timeout => (flag::UPSTREAM_REQUEST_TIMEOUT, ClosedBy::Us),
            (None, _) => (flag::UPSTREAM_CONNECTION_TERMINATION, ClosedBy::Upstream),
        };
        self.update(|record| {
            record.set_response_flag(flag);
            record.closed_by = closed_by;
            record.has_failed_upload = cause.is_some();
            record.error = cause.map(|cause| cause.message).or(error.map(str::to_owned)).or(record.error.take());
        });
    }

    fn submit(&mut self) {
        self.report_messages();
        if let Some(mut record) = self.record.take() {
            self.attempted.note_retried(&mut record);
            if let Some(received) = &self.received {
                record.bytes_received = received();
            }
            self.recorder.request_finished(&mut record, self.heads);
            record.recycle();
        }
    }
}

impl Drop for OpenRecord {
    fn drop(&mut self) {
        if self.record.is_some() {
            self.blame_attempted_server();
            self.set_incomplete(Failure::Cancelled, None);
            self.submit();
        }
    }
}
