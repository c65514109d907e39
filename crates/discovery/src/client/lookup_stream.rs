//! Sends the lookups of pods to one agent over one stream, because a call for each costs both ends more CPU (ADR 48).
//!
//! **Guarantee:** a response is only taken for the request that it answers. A lookup that is abandoned takes its stream with it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use api::client_pods::client_pods_client::ClientPodsClient;
use api::client_pods::{LookUpRequest, LookUpResponse};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Code, Status, Streaming};

/// The lookups on one connection to an agent.
pub(super) struct LookupStream {
    channel: Channel,
    /// Whether the agent is of 0.6.0, and needs a call for each lookup.
    lacks_streams: AtomicBool,
    /// The stream, while no lookup uses it. Never held across an await.
    idle: Mutex<Option<Open>>,
}

struct Open {
    requests: mpsc::Sender<LookUpRequest>,
    responses: Streaming<LookUpResponse>,
}

impl LookupStream {
    pub(super) fn new(channel: Channel) -> Arc<Self> {
        Arc::new(Self { channel, lacks_streams: AtomicBool::new(false), idle: Mutex::default() })
    }

    pub(super) async fn look_up(&self, request: LookUpRequest) -> Result<LookUpResponse, Status> {
        let idle = self.idle.lock().take();
        if let Some(mut open) = idle
            && open.requests.send(request.clone()).await.is_ok()
            && let Ok(Some(response)) = open.responses.message().await
        {
            *self.idle.lock() = Some(open);
            return Ok(response);
        }

        if !self.lacks_streams.load(Ordering::Relaxed) {
            match self.open(request.clone()).await {
                Err(status) if status.code() == Code::Unimplemented => {
                    self.lacks_streams.store(true, Ordering::Relaxed)
                }
                outcome => return outcome,
            }
        }
        Ok(ClientPodsClient::new(self.channel.clone()).look_up(request).await?.into_inner())
    }

    async fn open(&self, first: LookUpRequest) -> Result<LookUpResponse, Status> {
        let (requests, later) = mpsc::channel(1);
        let all = tokio_stream::once(first).chain(ReceiverStream::new(later));

        let mut responses = ClientPodsClient::new(self.channel.clone()).look_up_each(all).await?.into_inner();
        let response = responses.message().await?.ok_or_else(|| Status::unavailable("the agent is shutting down"))?;

        *self.idle.lock() = Some(Open { requests, responses });
        Ok(response)
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::atomic::AtomicUsize;
    use std::time::Duration;

    use api::client_pods::Answer;
    use api::client_pods::client_pods_server::{ClientPods, ClientPodsServer};
    use hyper_util::rt::TokioIo;
    use tokio::time::{sleep, timeout};
    use tonic::codegen::BoxStream;
    use tonic::transport::{Endpoint, Server};
    use tonic::{Request, Response};

    use super::*;

    /// Names each pod after its address. It answers `slow` after a second, and ends a stream after `last`.
    struct Agent {
        takes_streams: bool,
        calls: Arc<AtomicUsize>,
    }

    #[tonic::async_trait]
    impl ClientPods for Agent {
        type LookUpEachStream = BoxStream<LookUpResponse>;

        async fn look_up(&self, request: Request<LookUpRequest>) -> Result<Response<LookUpResponse>, Status> {
            self.calls.fetch_add(1, Ordering::Relaxed);
            respond(request.get_ref().addresses.concat()).await.map(Response::new)
        }

        async fn look_up_each(
            &self,
            request: Request<Streaming<LookUpRequest>>,
        ) -> Result<Response<Self::LookUpEachStream>, Status> {
            self.calls.fetch_add(1, Ordering::Relaxed);
            if !self.takes_streams {
                return Err(Status::unimplemented(""));
            }

            let mut has_ended = false;
            let pods = request.into_inner().map(|request| request.unwrap_or_default().addresses.concat());
            let pods = pods.take_while(move |pod| !std::mem::replace(&mut has_ended, pod == "last"));
            Ok(Response::new(Box::pin(pods.then(respond))))
        }
    }

    async fn respond(pod: String) -> Result<LookUpResponse, Status> {
        if pod == "slow" {
            sleep(Duration::from_secs(1)).await;
        }
        Ok(LookUpResponse { answers: vec![Answer { pod, ..Answer::default() }], lost_contact: None })
    }

    /// Returns the lookups at a new agent, and its count of calls.
    async fn start(takes_streams: bool) -> (Arc<LookupStream>, Arc<AtomicUsize>) {
        let (client, server) = tokio::io::duplex(4096);
        let calls = Arc::default();
        let agent = ClientPodsServer::new(Agent { takes_streams, calls: Arc::clone(&calls) });
        let incoming = tokio_stream::once(Ok::<_, Infallible>(server)).chain(tokio_stream::pending());
        telemetry::spawn(Server::builder().add_service(agent).serve_with_incoming(incoming));

        let mut client = Some(TokioIo::new(client));
        let connect = tower::service_fn(move |_| std::future::ready(client.take().ok_or("closed")));
        let channel = Endpoint::from_static("http://agent").connect_with_connector(connect).await.unwrap();
        (LookupStream::new(channel), calls)
    }

    async fn ask(lookups: &LookupStream, address: &str) -> Option<String> {
        let request = LookUpRequest { addresses: vec![address.to_owned()] };
        let response = timeout(Duration::from_millis(100), lookups.look_up(request)).await.ok()?;
        Some(response.unwrap().answers.remove(0).pod)
    }

    #[tokio::test(start_paused = true)]
    async fn lookups_share_a_stream_only_with_an_agent_that_takes_one() {
        for (takes_streams, expected) in [(true, 1), (false, 101)] {
            let (lookups, calls) = start(takes_streams).await;
            for address in (0..100).map(|number| number.to_string()) {
                assert_eq!(ask(&lookups, &address).await, Some(address));
            }
            assert_eq!(calls.load(Ordering::Relaxed), expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_late_answer_or_the_end_of_a_stream_changes_no_later_answer() {
        let (lookups, _) = start(true).await;

        for address in ["a", "b", "slow", "c", "last", "d", "e"] {
            assert_eq!(ask(&lookups, address).await.as_deref(), Some(address).filter(|it| *it != "slow"));
        }
    }
}
