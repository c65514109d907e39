//! One lazy channel per address, shared by everything that talks to that node.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use api::hub::hub_peer_client::HubPeerClient;
use api::hub::{Blob, SnapshotChunk, snapshot_chunk::Part};
use hyper_util::rt::TokioIo;
use identity::{Credentials, ExpiringStream, PeerPolicy, TlsConfigError};
use mesh::model::TrustDomain;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::ClientConfig;
use tonic::Status;
use tonic::transport::{Channel, Endpoint, Uri};

use super::envelope::is_from_other_node;
use super::transport::{MESSAGE_MAX, PeerMessage, Transport};

const SNAPSHOT_CHUNK: usize = 256 * 1024;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const KEEP_ALIVE: Duration = Duration::from_secs(2);
/// A ping queues behind the data in the socket: up to a flow-control window of 1 MiB, 4 s at 2 Mbit/s.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(5);

type Client = HubPeerClient<Channel>;

/// Channels to the other nodes.
pub(crate) struct PeerChannels {
    config: Arc<ClientConfig>,
    credentials: Credentials,
    channels: Mutex<BTreeMap<String, Client>>,
}

impl PeerChannels {
    pub(crate) fn new(credentials: Credentials, hub: TrustDomain) -> Result<Self, TlsConfigError> {
        let peers = PeerPolicy::System { account: "hub", trust_domain: Some(hub) };
        let config = credentials.client_config(peers, &[b"h2"])?;
        Ok(Self { config, credentials, channels: Mutex::default() })
    }

    /// A client for the node at `address`; it connects on first use, and again after a lost connection.
    fn client(&self, address: &str) -> Result<Client, Status> {
        let mut channels = self.channels.lock();
        if let Some(client) = channels.get(address) {
            return Ok(client.clone());
        }
        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|_| Status::unavailable(format!("{address} is not a valid address")))?
            .http2_keep_alive_interval(KEEP_ALIVE)
            .keep_alive_timeout(KEEP_ALIVE_TIMEOUT)
            .keep_alive_while_idle(true);
        let (config, credentials, target) = (Arc::clone(&self.config), self.credentials.clone(), address.to_owned());
        let connector =
            tower::service_fn(move |_: Uri| connect(Arc::clone(&config), credentials.clone(), target.clone()));
        let channel = endpoint.connect_with_connector_lazy(connector);
        let client =
            HubPeerClient::new(channel).max_decoding_message_size(MESSAGE_MAX).max_encoding_message_size(MESSAGE_MAX);
        channels.insert(address.to_owned(), client.clone());
        Ok(client)
    }
}

#[tonic::async_trait]
impl Transport for PeerChannels {
    async fn call(&self, address: &str, message: PeerMessage) -> Result<Vec<u8>, Status> {
        let mut client = self.client(address)?;
        let answer = match message {
            PeerMessage::Append(data) => client.append(Blob { data }).await,
            PeerMessage::Vote(data) => client.vote(Blob { data }).await,
            PeerMessage::Forward(data) => client.forward(Blob { data }).await,
            PeerMessage::InstallSnapshot { header, body } => {
                client.install_snapshot(tokio_stream::iter(chunks(header, &body))).await
            }
        };
        // The next call connects, and resolves the name, again: on Kubernetes a pod soon gets the address that another had.
        if answer.as_ref().is_err_and(is_from_other_node) {
            self.channels.lock().remove(address);
        }
        Ok(answer?.into_inner().data)
    }
}

fn chunks(header: Vec<u8>, body: &[u8]) -> Vec<SnapshotChunk> {
    let data = body.chunks(SNAPSHOT_CHUNK).map(|chunk| Part::Data(chunk.to_vec()));
    let parts = std::iter::once(Part::Header(header)).chain(data).chain([Part::Checksum(crc32fast::hash(body))]);
    parts.map(|part| SnapshotChunk { part: Some(part) }).collect()
}

/// Connects; the connection closes when its peer is no longer trusted.
async fn connect(
    config: Arc<ClientConfig>,
    credentials: Credentials,
    target: String,
) -> io::Result<TokioIo<ExpiringStream<TlsStream<TcpStream>>>> {
    let tcp = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(&target)).await??;
    tcp.set_nodelay(true)?;
    let (stream, peer) = identity::connect_tls(config, tcp, CONNECT_TIMEOUT).await.map_err(io::Error::other)?;
    Ok(TokioIo::new(ExpiringStream::while_trusted(stream, credentials, peer)))
}
