//! Streams over TLS between an agent and a proxy, of which one is older than the other supports.

use std::time::SystemTime;

use api::xds::Node;
use api::xds::aggregated_discovery_service_server::AggregatedDiscoveryServiceServer;
use identity::ClusterCa;
use mesh::model::{SpiffeId, TrustDomain};
use tokio::net::TcpListener;
use tonic::Code;

use super::*;
use crate::kind::Kind;
use crate::server::{ConnectedClients, Server, Snapshot, accept_mtls};
use crate::types::{LEVEL, LEVEL_HEADER};

const NODE: &str = "gateway~isthmus-system/gateway-1";

/// A discovery server, and the credentials of one of its gateways.
struct Agent {
    address: String,
    gateway: Credentials,
    clients: ConnectedClients,
    _snapshots: watch::Sender<Option<Arc<Snapshot>>>,
}

fn trust_domain() -> TrustDomain {
    TrustDomain::new("east.demo").unwrap()
}

impl Agent {
    async fn announcing(level: u32) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let ca = ClusterCa::create(&directory.path().join("ca"), &trust_domain()).unwrap();
        let [agent, gateway] = ["agent", "gateway"].map(|account| {
            let id = SpiffeId::system(trust_domain(), account).unwrap();
            let svid = ca.issue_with_new_key(&id, Duration::from_secs(3600), SystemTime::now()).unwrap();
            Credentials::fixed(svid, TrustBundles::from(ca.bundle(1).unwrap()))
        });

        let snapshots = watch::Sender::new(Some(Arc::new(Snapshot::default())));
        let server = Server::new(snapshots.subscribe());
        let clients = server.clients();
        let announce = tower::util::MapResponseLayer::new(move |mut response: tonic::codegen::http::Response<_>| {
            response.headers_mut().insert(LEVEL_HEADER, level.into());
            response
        });

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let tls = agent.server_config(PeerPolicy::System { account: "gateway", trust_domain: None }, ALPN).unwrap();
        let incoming = accept_mtls(listener, tls, agent, CancellationToken::new());
        let service = AggregatedDiscoveryServiceServer::new(server);
        telemetry::spawn(
            tonic::transport::Server::builder().layer(announce).add_service(service).serve_with_incoming(incoming),
        );

        Self { address, gateway, clients, _snapshots: snapshots }
    }

    /// The first response to a gateway that announces this level, or none.
    async fn answer_to(&self, level: Option<u32>) -> Result<Option<DeltaDiscoveryResponse>, tonic::Status> {
        let policy = PeerPolicy::System { account: "agent", trust_domain: None };
        let tls = self.gateway.client_config(policy, ALPN).unwrap();
        let channel =
            connect::connect(dial::Dialer::unmarked(), &self.address, tls, &self.gateway, None).await.unwrap();

        let (requests, outgoing) = mpsc::unbounded_channel();
        let node = Some(Node { id: NODE.to_owned() });
        let type_url = Kind::Mesh.type_url().to_owned();
        requests.send(DeltaDiscoveryRequest { node, type_url, ..DeltaDiscoveryRequest::default() }).unwrap();
        let mut request = tonic::Request::new(UnboundedReceiverStream::new(outgoing));
        if let Some(level) = level {
            request.metadata_mut().insert(LEVEL_HEADER, level.into());
        }

        let mut client = AggregatedDiscoveryServiceClient::new(channel);
        let mut responses = client.delta_aggregated_resources(request).await?.into_inner();
        responses.message().await
    }
}

#[tokio::test]
async fn an_agent_rejects_and_lists_an_outdated_proxy() {
    let agent = Agent::announcing(LEVEL).await;
    assert!(agent.answer_to(Some(DISCOVERY_LEVEL_MIN)).await.unwrap().is_some());
    assert!(agent.clients.outdated().is_empty());

    for level in [None, Some(DISCOVERY_LEVEL_MIN - 1)] {
        let status = agent.answer_to(level).await.unwrap_err();
        assert_eq!(status.code(), Code::FailedPrecondition);
        assert!(status.message().contains("older than 0.6.0") && status.message().contains("hint:"), "{status}");
        assert_eq!(agent.clients.outdated(), [NODE]);
    }
}

#[tokio::test]
async fn a_proxy_does_not_follow_an_outdated_agent() {
    let open = async |level| {
        let agent = Agent::announcing(level).await;
        let address = Some(agent.address.clone());
        open_stream(dial::Dialer::unmarked(), address, agent.gateway.clone(), trust_domain(), Arc::default())
            .await
            .err()
    };

    assert!(open(DISCOVERY_LEVEL_MIN).await.is_none());
    assert!(matches!(open(DISCOVERY_LEVEL_MIN - 1).await, Some(StreamEnd::OutdatedAgent)));
}
