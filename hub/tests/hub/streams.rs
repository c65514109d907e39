//! The calls that an agent repeats over one stream.

use api::hub as pb;
use api::hub::hub_client::HubClient as SingleCalls;
use api::hub::hub_renewals_client::HubRenewalsClient;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status, Streaming};

use crate::access::channel;
use crate::support::{Cluster, HOUR, Hub, Setup};

struct Renewals {
    requests: mpsc::Sender<pb::RenewLeaseRequest>,
    answers: Streaming<pb::RenewLeaseResponse>,
}

impl Renewals {
    async fn open(hub: &Hub, cluster: &Cluster) -> Self {
        let (requests, queue) = mpsc::channel(1);
        let mut client = HubRenewalsClient::new(channel(&hub.api(1), &cluster.credentials));
        Self { requests, answers: client.renew_lease(ReceiverStream::new(queue)).await.unwrap().into_inner() }
    }

    async fn ask(&mut self, request: pb::RenewLeaseRequest) -> Result<pb::RenewLeaseResponse, Status> {
        self.requests.send(request).await.unwrap();
        self.answers.message().await.map(Option::unwrap)
    }
}

fn renewal() -> pb::RenewLeaseRequest {
    pb::RenewLeaseRequest { min_version: api::PROTOCOL_MIN, max_version: api::PROTOCOL_MAX, claim: None }
}

async fn one_node() -> Hub {
    Hub::start(Setup { nodes: 1, lease_ttl: HOUR, ..Setup::default() }).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unchanged_renewal_is_empty_in_both_directions_and_is_authorized_again() {
    let hub = one_node().await;
    let east = hub.join("east").await;
    let mut renewals = Renewals::open(&hub, &east).await;

    let first = renewals.ask(renewal()).await.unwrap();
    let mut as_released = SingleCalls::new(channel(&hub.api(1), &east.credentials));
    let single = as_released.renew_lease(renewal()).await.unwrap();
    assert!(single.metadata().contains_key(hub_client::STREAMS_HEADER));
    assert_eq!(single.into_inner(), first);
    assert_eq!(renewals.ask(Default::default()).await.unwrap(), Default::default());

    let revision = east.write("1", vec![east.export("default/web", 1, &[])]).await.unwrap();
    assert_eq!(renewals.ask(Default::default()).await.unwrap().revision, revision);

    for remove in [false, true] {
        let request = pb::LeaveClusterRequest { cluster: "east".to_owned(), force: true, remove };
        hub.client.leave_cluster(request).await.unwrap();
    }
    assert_eq!(renewals.ask(Default::default()).await.unwrap_err().code(), Code::PermissionDenied);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn empty_messages_cannot_keep_a_node_busy() {
    let hub = one_node().await;
    let mut renewals = Renewals::open(&hub, &hub.join("east").await).await;

    let began = std::time::Instant::now();
    renewals.ask(renewal()).await.unwrap();
    for _ in 0..10 {
        renewals.ask(Default::default()).await.unwrap();
    }
    assert!(began.elapsed().as_secs() >= 1, "{:?}", began.elapsed());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopping_node_ends_its_streams_and_the_client_opens_others() {
    let mut hub = one_node().await;
    let east = hub.join("east").await;
    let first = east.client.renew_lease().await.unwrap();
    // The stream opens, and then carries an empty message.
    for _ in 0..2 {
        assert_eq!(east.client.renew_lease().await.unwrap(), first);
    }
    let mut renewals = Renewals::open(&hub, &east).await;

    hub.stop(1).await;
    assert_eq!(renewals.answers.message().await.unwrap(), None);

    hub.restart(1).await;
    assert_eq!(east.client.renew_lease().await.unwrap().ttl_ms, first.ttl_ms);
}
