//! The end of a tunnel that was dialled opens the streams.

use std::sync::Arc;
use std::time::Duration;

use identity::{DUMMY_SERVER_NAME, PeerPolicy};
use proxy::transport::renewal::accept_tls;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::world::Trust;
use crate::TunnelSettings;
use crate::tunnel::opener::Opener;
use crate::tunnel::quic::{self, Exiting, SharedMinRtt, TransportOptions};
use crate::tunnel::stream::{ConnectionFlows, TunnelIo};
use crate::tunnel::{acceptor, tcp};

fn echo(mut io: TunnelIo) {
    tokio::spawn(async move {
        let mut bytes = Vec::new();
        io.read_to_end(&mut bytes).await.unwrap();
        io.write_all(&bytes).await.unwrap();
        io.shutdown().await.unwrap();
    });
}

async fn assert_echoes(opener: Opener) {
    let mut io = opener.open(&ConnectionFlows::new()).await.unwrap();
    io.write_all(b"reversed").await.unwrap();
    io.shutdown().await.unwrap();
    let mut echoed = String::new();
    io.read_to_string(&mut echoed).await.unwrap();
    assert_eq!(echoed, "reversed");
}

#[tokio::test]
async fn over_quic() {
    let trust = Trust::new();
    let options = TransportOptions {
        listen: ([127, 0, 0, 1], 0).into(),
        tunnel: TunnelSettings::default(),
        state_dir: None,
        min_rtt: SharedMinRtt::default(),
        exiting: Exiting::default(),
    };
    let (west, _) = quic::endpoint(&options, &trust.west_gateway()).unwrap();
    let domain = trust.west_gateway().svid().unwrap().id().trust_domain().clone();
    let config =
        quic::client_config(&trust.east_gateway(), &domain, &options.tunnel, &options.min_rtt, &options.exiting);
    let east = quic::client_endpoint(options.listen.ip(), &options.tunnel, &options.min_rtt).unwrap();
    let dialling = east.connect_with(config.unwrap(), west.local_addr().unwrap(), DUMMY_SERVER_NAME).unwrap();
    tokio::spawn(async { acceptor::over_quic(&dialling.await.unwrap(), &ConnectionFlows::new(), echo).await });
    assert_echoes(Opener::Quic(west.accept().await.unwrap().await.unwrap())).await;
}

#[tokio::test]
async fn over_tcp() {
    let trust = Trust::new();
    let east = trust.east_gateway();
    let west = trust.west_gateway();
    let domain = west.svid().unwrap().id().trust_domain().clone();
    let settings = TunnelSettings::default();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let (stream, _) = tcp::connect(address, &east, &domain, Arc::default()).await.unwrap();
        acceptor::over_tcp(stream, &settings, ConnectionFlows::new(), CancellationToken::new(), echo).await
    });
    let (socket, remote) = listener.accept().await.unwrap();
    let config = west.server_config(PeerPolicy::AnyKnown, &[api::TUNNEL_TCP_ALPN]).unwrap();
    let (stream, _) = accept_tls(&west, config, socket, Duration::from_secs(30)).await.unwrap();
    assert_echoes(Opener::over_tcp(stream, remote, Arc::default(), &settings).await.unwrap()).await;
}
