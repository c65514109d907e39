//! The calls that an agent repeats for as long as it runs. They go over streams that stay open, so an unchanged request
//! and its answer have neither headers nor content.

use std::pin::Pin;
use std::task::{Context, Waker};

use api::hub::hub_certificates_client::HubCertificatesClient;
use api::hub::hub_client::HubClient;
use api::hub::hub_renewals_client::HubRenewalsClient;
use api::hub::hub_reports_client::HubReportsClient;
use api::hub::{RenewLeaseRequest, RenewLeaseResponse, SyncRootsRequest, SyncRootsResponse};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_stream::Stream as _;
use tokio_stream::wrappers::ReceiverStream;
use tonic::metadata::MetadataMap;
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status, Streaming};

use crate::previous::Previous;

/// The header of an answer by which a node offers the stream of that call.
pub const STREAMS_HEADER: &str = "isthmus-streams";

type Answered<T> = Result<Response<T>, Status>;

/// The request of a call that also exists as a stream.
pub(crate) trait Repeated: Clone + Default + PartialEq + Sized {
    type Answer: Clone + Default + PartialEq;

    /// Makes the single call.
    async fn call(channel: Channel, request: Request<Self>) -> Answered<Self::Answer>;

    /// Opens the stream.
    async fn open(channel: Channel, requests: Request<ReceiverStream<Self>>) -> Answered<Streaming<Self::Answer>>;
}

/// The streams to one node.
#[derive(Default)]
pub(crate) struct Streams {
    pub(crate) renewals: Slot<RenewLeaseRequest>,
    pub(crate) reports: Slot<SyncRootsRequest>,
}

/// Holds the stream of one call between two requests.
#[derive(Default)]
pub(crate) struct Slot<Q: Repeated>(Mutex<State<Q>>);

#[derive(Default)]
enum State<Q: Repeated> {
    /// The next request is a single call. Trying a stream first would cost a round trip at a node of 0.6.0.
    #[default]
    Unknown,
    /// The node's last answer had the [`STREAMS_HEADER`].
    Offered,
    Open(Box<Stream<Q>>),
}

struct Stream<Q: Repeated> {
    /// The headers with which it was opened. They count for every request.
    metadata: MetadataMap,
    requests: mpsc::Sender<Q>,
    answers: Streaming<Q::Answer>,
    last_request: Previous<Q>,
    last_answer: Previous<Q::Answer>,
}

impl<Q: Repeated> Slot<Q> {
    /// Sends a request to the node of this slot. A failure or a cancellation closes the stream, so a late answer is never
    /// taken for that of the next request.
    pub(crate) async fn call(&self, channel: Channel, request: Request<Q>) -> Answered<Q::Answer> {
        let state = std::mem::take(&mut *self.0.lock());
        let stream = match state {
            State::Unknown => None,
            State::Offered => Stream::open(channel.clone(), &request).await?.map(Box::new),
            State::Open(mut stream) => stream.try_send(&request).then_some(stream),
        };
        let Some(mut stream) = stream else { return self.call_singly(channel, request).await };

        let answer = stream.receive().await?;
        *self.0.lock() = State::Open(stream);
        Ok(Response::new(answer))
    }

    async fn call_singly(&self, channel: Channel, request: Request<Q>) -> Answered<Q::Answer> {
        let response = Q::call(channel, request).await?;
        if response.metadata().contains_key(STREAMS_HEADER) {
            *self.0.lock() = State::Offered;
        }
        Ok(response)
    }
}

impl<Q: Repeated> Stream<Q> {
    /// The first request goes out with the headers, so opening takes no round trip of its own. `None` if the node has
    /// been downgraded.
    async fn open(channel: Channel, first: &Request<Q>) -> Result<Option<Self>, Status> {
        let (requests, queue) = mpsc::channel(1);
        let mut last_request = Previous::default();
        requests.try_send(last_request.shorten(first.get_ref().clone())).map_err(|_| ended())?;

        let metadata = first.metadata().clone();
        let opening = Request::from_parts(metadata.clone(), first.extensions().clone(), ReceiverStream::new(queue));
        let answers = match Q::open(channel, opening).await {
            Err(status) if status.code() == Code::Unimplemented => return Ok(None),
            opened => opened?.into_inner(),
        };

        Ok(Some(Self { metadata, requests, answers, last_request, last_answer: Previous::default() }))
    }

    /// Sends a request, unless the stream has ended or the node would not read the request as it is meant.
    fn try_send(&mut self, request: &Request<Q>) -> bool {
        let is_open = Pin::new(&mut self.answers).poll_next(&mut Context::from_waker(Waker::noop())).is_pending();
        let fits = request.metadata().as_ref() == self.metadata.as_ref() && *request.get_ref() != Q::default();

        is_open && fits && self.requests.try_send(self.last_request.shorten(request.get_ref().clone())).is_ok()
    }

    async fn receive(&mut self) -> Result<Q::Answer, Status> {
        let answer = self.answers.message().await?.ok_or_else(ended)?;
        Ok(self.last_answer.restore(answer))
    }
}

fn ended() -> Status {
    Status::unavailable("the node has ended the stream")
}

impl Repeated for RenewLeaseRequest {
    type Answer = RenewLeaseResponse;

    async fn call(channel: Channel, request: Request<Self>) -> Answered<Self::Answer> {
        HubClient::new(channel).renew_lease(request).await
    }

    async fn open(channel: Channel, requests: Request<ReceiverStream<Self>>) -> Answered<Streaming<Self::Answer>> {
        HubRenewalsClient::new(channel).renew_lease(requests).await
    }
}

impl Repeated for SyncRootsRequest {
    type Answer = SyncRootsResponse;

    async fn call(channel: Channel, request: Request<Self>) -> Answered<Self::Answer> {
        HubCertificatesClient::new(channel).sync_roots(request).await
    }

    async fn open(channel: Channel, requests: Request<ReceiverStream<Self>>) -> Answered<Streaming<Self::Answer>> {
        HubReportsClient::new(channel).sync_roots(requests).await
    }
}
