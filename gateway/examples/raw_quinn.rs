//! One download over quinn and nothing else, as a yardstick for `cargo compare fast`. It has the gateway's cipher and stream
//! window, one thread, and copies no byte.
//!
//! `raw_quinn serve ADDRESS CERTIFICATE KEY`, and `raw_quinn download ADDRESS ROOT NAME`, which runs until it is ended and
//! prints the bytes so far every 100 ms.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use bytes::Bytes;
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn::rustls::pki_types::pem::PemObject;
use quinn::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use quinn::{Endpoint, TransportConfig, rustls};

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    match &std::env::args().collect::<Vec<_>>()[1..] {
        [verb, address, certificate, key] if verb == "serve" => serve(address.parse()?, certificate, key).await,
        [verb, address, root, name] if verb == "download" => download(address.parse()?, root, name).await,
        _ => anyhow::bail!("usage: raw_quinn serve ADDRESS CERTIFICATE KEY | download ADDRESS ROOT NAME"),
    }
}

async fn serve(address: SocketAddr, certificate: &str, key: &str) -> anyhow::Result<()> {
    static CHUNK: [u8; 1 << 18] = [0; _];
    let (chain, key) = (vec![CertificateDer::from_pem_file(certificate)?], PrivateKeyDer::from_pem_file(key)?);
    let tls = rustls::ServerConfig::builder_with_provider(identity::provider())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(chain, key)?;
    let endpoint =
        Endpoint::server(quinn::ServerConfig::with_crypto(Arc::new(QuicServerConfig::try_from(tls)?)), address)?;
    let mut stream = endpoint.accept().await.context("no client")?.await?.open_uni().await?;
    loop {
        stream.write_chunk(Bytes::from_static(&CHUNK)).await?;
    }
}

async fn download(address: SocketAddr, root: &str, name: &str) -> anyhow::Result<()> {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(root)?)?;
    let tls = rustls::ClientConfig::builder_with_provider(identity::provider())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let (mut config, mut transport) =
        (quinn::ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls)?)), TransportConfig::default());
    transport.stream_receive_window((4_u32 << 20).into());
    config.transport_config(Arc::new(transport));
    let socket = std::net::UdpSocket::bind("0.0.0.0:0")?;
    socket2::SockRef::from(&socket).set_recv_buffer_size(4 << 20)?;
    let endpoint = Endpoint::new(quinn::EndpointConfig::default(), None, socket, Arc::new(quinn::TokioRuntime))?;
    let mut stream = endpoint.connect_with(config, address, name)?.await?.accept_uni().await?;
    let (mut chunks, mut bytes, mut printed) = ([const { Bytes::new() }; 64], 0, Instant::now());
    while let Some(count) = stream.read_chunks(&mut chunks).await? {
        bytes += chunks[..count].iter().map(Bytes::len).sum::<usize>();
        if printed.elapsed() >= Duration::from_millis(100) {
            println!("{bytes}");
            printed = Instant::now();
        }
    }
    Ok(())
}
