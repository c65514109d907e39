//! Clients of istiod that subscribe and acknowledge over delta xDS as a sidecar does, but apply nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Write;
use std::net::SocketAddr;
use std::path::Path;

use api::xds::{DeltaDiscoveryResponse, Resource};
use http::uri::PathAndQuery;
use regex::bytes::Regex;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_stream::wrappers::UnboundedReceiverStream;

use super::cluster::{CALLED, Change, NAMESPACE, Pod};

const METHOD: &str = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";
const CLUSTERS: &str = "type.googleapis.com/envoy.config.cluster.v3.Cluster";
const ENDPOINTS: &str = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment";
const LISTENERS: &str = "type.googleapis.com/envoy.config.listener.v3.Listener";
const ROUTES: &str = "type.googleapis.com/envoy.config.route.v3.RouteConfiguration";

/// Unlike the request in `api::xds`, it has the node's metadata, without which istiod does not find the pod.
#[derive(prost::Message)]
struct DeltaDiscoveryRequest {
    #[prost(message, optional, tag = "1")]
    node: Option<Node>,
    #[prost(string, tag = "2")]
    type_url: String,
    #[prost(string, repeated, tag = "3")]
    resource_names_subscribe: Vec<String>,
    #[prost(string, tag = "6")]
    response_nonce: String,
}

#[derive(Clone, prost::Message)]
struct Node {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(message, optional, tag = "3")]
    metadata: Option<Struct>,
}

/// A `google.protobuf.Struct` of strings.
#[derive(Clone, prost::Message)]
struct Struct {
    #[prost(btree_map = "string, message", tag = "1")]
    fields: BTreeMap<String, Value>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct Value {
    #[prost(string, tag = "3")]
    text: String,
}

struct Client {
    node: Node,
    requests: mpsc::UnboundedSender<DeltaDiscoveryRequest>,
    responses: tonic::Streaming<DeltaDiscoveryResponse>,
}

/// Returns when all clients have their configuration. They write `arrivals` as the example `subscribers` does.
pub(super) async fn subscribe(istiod: SocketAddr, clients: usize, arrivals: &Path) -> JoinSet<()> {
    let markers = Regex::new(Change::MARKERS).expect("a regular expression");
    let mut tasks = JoinSet::new();
    for pod in Pod::callers().take(clients) {
        let mut client = Client::connect(istiod, pod).await;
        let clusters = client.receive_type(CLUSTERS).await.into_iter().map(|cluster| cluster.name);
        let outbound: Vec<_> = clusters.filter(|name| name.starts_with("outbound|")).collect();
        let hosts: BTreeSet<_> = outbound.iter().filter_map(|name| name.rsplit('|').next()).collect();
        assert_eq!(hosts.len(), CALLED, "istiod does not apply the Sidecar to {}", pod.name());
        for (type_url, names) in [(ENDPOINTS, outbound), (LISTENERS, Vec::new()), (ROUTES, vec!["80".to_owned()])] {
            client.requests.send(subscription(&client.node, type_url, names)).expect("the stream is open");
            assert!(!client.receive_type(type_url).await.is_empty(), "istiod sent no {type_url}");
        }
        let file = File::options().create(true).append(true).open(arrivals).expect("a file");
        tasks.spawn(client.report(markers.clone(), file));
    }
    tasks
}

impl Client {
    /// Connects and subscribes to all clusters.
    async fn connect(istiod: SocketAddr, pod: Pod) -> Self {
        let id = format!("sidecar~{}~{}.{NAMESPACE}~{NAMESPACE}.svc.cluster.local", pod.address(), pod.name());
        let fields = [("CLUSTER_ID", "Kubernetes"), ("NAMESPACE", NAMESPACE), ("SERVICE_ACCOUNT", "app")];
        let fields = fields.map(|(key, text)| (key.to_owned(), Value { text: text.to_owned() })).into();
        let node = Node { id, metadata: Some(Struct { fields }) };
        let (requests, queued) = mpsc::unbounded_channel();
        requests.send(subscription(&node, CLUSTERS, Vec::new())).expect("the channel is open");
        let endpoint = tonic::transport::Endpoint::from_shared(format!("http://{istiod}")).expect("a URL");
        let mut service = tonic::client::Grpc::new(endpoint.connect().await.expect("istiod listens"));
        service.ready().await.expect("the channel is ready");
        let stream = tonic::Request::new(UnboundedReceiverStream::new(queued));
        let responses =
            service.streaming(stream, PathAndQuery::from_static(METHOD), tonic_prost::ProstCodec::default()).await;
        Self { node, requests, responses: responses.expect("istiod accepts the stream").into_inner() }
    }

    async fn receive_type(&mut self, wanted: &str) -> Vec<Resource> {
        loop {
            let (type_url, resources) = self.receive().await.expect("istiod responds");
            if type_url == wanted {
                return resources;
            }
        }
    }

    /// Acknowledges the next response, and returns its type and its resources.
    async fn receive(&mut self) -> Option<(String, Vec<Resource>)> {
        let response = self.responses.message().await.ok()??;
        let type_url = response.type_url.clone();
        self.requests
            .send(DeltaDiscoveryRequest { type_url, response_nonce: response.nonce, ..Default::default() })
            .ok()?;
        Some((response.type_url, response.resources))
    }

    async fn report(mut self, markers: Regex, mut arrivals: File) {
        let mut seen = BTreeSet::new();
        while let Some((_, resources)) = self.receive().await {
            for found in resources.iter().flat_map(|it| &it.resource).flat_map(|it| markers.find_iter(&it.value)) {
                let marker = String::from_utf8_lossy(found.as_bytes());
                if seen.insert(marker.to_string()) {
                    // One write for the whole line, because all clients append to this file.
                    let line = format!("{marker} {}\n", super::micros());
                    arrivals.write_all(line.as_bytes()).expect("written");
                }
            }
        }
    }
}

fn subscription(node: &Node, type_url: &str, resource_names_subscribe: Vec<String>) -> DeltaDiscoveryRequest {
    let node = Some(node.clone());
    let type_url = type_url.to_owned();
    DeltaDiscoveryRequest { node, type_url, resource_names_subscribe, ..Default::default() }
}
