//! The calls that an agent repeats, over streams that stay open. Each request is passed to the single call, which also
//! authorizes it.

use std::sync::Arc;
use std::time::Duration;

use api::hub as pb;
use api::hub::hub_certificates_server::HubCertificates as _;
use api::hub::hub_renewals_server::HubRenewals;
use api::hub::hub_reports_server::HubReports;
use api::hub::hub_server::Hub as _;
use futures_util::stream::try_unfold;
use hub_client::Previous;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status, Streaming};

use crate::api::HubService;
use crate::trust::CertificateService;

/// The least time between a request and its repetition. An empty message costs its sender nothing, but the node as much as
/// the request that it stands for.
const REPEAT_INTERVAL: Duration = Duration::from_millis(100);

type Answered<T> = Result<Response<T>, Status>;

/// `HubRenewals` of one node.
pub(crate) struct RenewalService(pub(crate) Arc<HubService>);

/// `HubReports` of one node.
pub(crate) struct ReportService {
    pub(crate) certificates: Arc<CertificateService>,
    pub(crate) draining: CancellationToken,
}

#[tonic::async_trait]
impl HubRenewals for RenewalService {
    type RenewLeaseStream = BoxStream<pb::RenewLeaseResponse>;

    async fn renew_lease(
        &self,
        requests: Request<Streaming<pb::RenewLeaseRequest>>,
    ) -> Answered<Self::RenewLeaseStream> {
        let hub = Arc::clone(&self.0);
        let call = move |request| async move { hub.renew_lease(request).await };
        Ok(answer_each(requests, self.0.draining.clone(), call))
    }
}

#[tonic::async_trait]
impl HubReports for ReportService {
    type SyncRootsStream = BoxStream<pb::SyncRootsResponse>;

    async fn sync_roots(&self, requests: Request<Streaming<pb::SyncRootsRequest>>) -> Answered<Self::SyncRootsStream> {
        let certificates = Arc::clone(&self.certificates);
        let call = move |request| async move { certificates.sync_roots(request).await };
        Ok(answer_each(requests, self.draining.clone(), call))
    }
}

/// One open stream.
struct Exchange<Q, A> {
    requests: Request<Streaming<Q>>,
    draining: CancellationToken,
    last_request: Previous<Q>,
    may_repeat_at: Instant,
    last_answer: Previous<A>,
}

/// Answers requests one at a time, until one fails, the client ends the stream or the node stops.
fn answer_each<Q, A, F>(
    requests: Request<Streaming<Q>>,
    draining: CancellationToken,
    call: impl FnOnce(Request<Q>) -> F + Clone + Send + 'static,
) -> Response<BoxStream<A>>
where
    Q: Clone + Default + PartialEq + Send + 'static,
    A: Clone + Default + PartialEq + Send + 'static,
    F: Future<Output = Answered<A>> + Send + 'static,
{
    let exchange = Exchange {
        requests,
        draining,
        last_request: Previous::default(),
        may_repeat_at: Instant::now(),
        last_answer: Previous::default(),
    };
    let answers = try_unfold(exchange, move |mut exchange| {
        let call = call.clone();
        async move {
            let Some(request) = exchange.next_request().await? else { return Ok(None) };
            let answer = call(request).await?.into_inner();
            Ok(Some((exchange.last_answer.shorten(answer), exchange)))
        }
    });
    Response::new(Box::pin(answers))
}

impl<Q: Clone + Default + PartialEq, A> Exchange<Q, A> {
    /// The next request, with the headers and the client's identity from the opening of the stream.
    async fn next_request(&mut self) -> Result<Option<Request<Q>>, Status> {
        let received = self.draining.run_until_cancelled(self.requests.get_mut().message()).await;
        let Some(received) = received.transpose()?.flatten() else { return Ok(None) };

        if received == Q::default() && Instant::now() < self.may_repeat_at {
            sleep_until(self.may_repeat_at).await;
        }
        self.may_repeat_at = Instant::now() + REPEAT_INTERVAL;

        let message = self.last_request.restore(received);
        Ok(Some(Request::from_parts(self.requests.metadata().clone(), self.requests.extensions().clone(), message)))
    }
}
