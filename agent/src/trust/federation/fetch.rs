//! The client of bundle endpoints.

use std::sync::Arc;

use anyhow::{Context as _, Result};
use config::mesh_config::{BundleEndpoint, EndpointProfile};
use identity::spiffe_bundle::MAX_BYTES;
use identity::{TrustBundle, bundle_endpoint, files};
use tokio_rustls::rustls::ClientConfig;

/// The document of an endpoint, or the reason for operators. `of_server` authenticates a server of `https_spiffe`.
pub(super) async fn fetch(endpoint: BundleEndpoint, of_server: Option<TrustBundle>) -> Result<String, String> {
    let fetched = async {
        let tls = client(&endpoint.profile, of_server).await?;
        https_document::get(&endpoint.url, tls, MAX_BYTES).await.map(|document| document.text)
    };
    fetched.await.map_err(|error| format!("{}: {error:#}", endpoint.url))
}

async fn client(profile: &EndpointProfile, of_server: Option<TrustBundle>) -> Result<Arc<ClientConfig>> {
    Ok(match profile {
        EndpointProfile::HttpsSpiffe { endpoint_id } => {
            let bundle =
                of_server.context("no roots are known for endpointSPIFFEID; hint: federate with its trust domain")?;
            bundle_endpoint::spiffe_client(endpoint_id, bundle)?
        }
        EndpointProfile::HttpsWeb { ca_bundle: Some(pem) } => {
            bundle_endpoint::web_client(files::certs_from_pem(pem).context("caBundle")?)?
        }
        EndpointProfile::HttpsWeb { ca_bundle: None } => bundle_endpoint::web_client(
            tokio::task::spawn_blocking(rustls_native_certs::load_native_certs).await?.certs,
        )?,
    })
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use identity::{ClusterCa, Credentials, TrustBundles};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(10);
    const SERVER: &str = "spiffe://a.org/ns/spire/sa/server";

    /// Fetches from a server that gives these answers, one for each connection.
    async fn fetch_from(answers: &[&str]) -> Result<String, String> {
        let directory = tempfile::tempdir().unwrap();
        let ca = ClusterCa::create(directory.path(), &"a.org".parse().unwrap()).unwrap();
        let svid = ca.issue_with_new_key(&SERVER.parse().unwrap(), TIMEOUT * 60, SystemTime::now()).unwrap();
        let tls = bundle_endpoint::spiffe_server(&Credentials::fixed(svid, TrustBundles::new())).unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let serve = async {
            for answer in answers {
                let stream = listener.accept().await.unwrap().0;
                let mut stream = identity::accept_tls_without_client_cert(tls.clone(), stream, TIMEOUT).await.unwrap();
                assert_ne!(stream.read(&mut [0; 1024]).await.unwrap(), 0);
                // The client may have had enough.
                let _ = stream.write_all(format!("HTTP/1.1 {answer}").as_bytes()).await;
                let _ = stream.shutdown().await;
            }
        };
        let profile = EndpointProfile::HttpsSpiffe { endpoint_id: SERVER.into() };
        tokio::join!(Box::pin(serve), fetch(BundleEndpoint { url, profile }, ca.bundle(1).ok())).1
    }

    #[tokio::test]
    async fn an_endpoint_is_followed_within_limits() {
        let moved = "302 Found\r\nlocation: /next\r\n\r\n";
        assert_eq!(fetch_from(&[moved, "200 OK\r\n\r\n{}"]).await.unwrap(), "{}");
        assert!(fetch_from(&[moved; 4]).await.unwrap_err().contains("more than 3 times"));
        assert!(fetch_from(&["500 Oops\r\n\r\n{}"]).await.unwrap_err().contains("returned 500"));
        let large = format!("200 OK\r\n\r\n{}", " ".repeat(MAX_BYTES + 1));
        assert!(fetch_from(&[&large]).await.unwrap_err().contains("limit exceeded"));
        let downgrade = "302 Found\r\nlocation: http://a.test/\r\ncontent-length: 0\r\n\r\n";
        assert!(fetch_from(&[downgrade]).await.unwrap_err().contains("not https"));
    }
}
