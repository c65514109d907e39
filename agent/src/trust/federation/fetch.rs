//! The client of bundle endpoints.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use bytes::Bytes;
use config::mesh_config::{BundleEndpoint, EndpointProfile};
use http::header::{CONNECTION, HOST, LOCATION};
use http::{Request, Response, StatusCode, Uri};
use http_body_util::{BodyExt as _, Empty, Limited};
use identity::spiffe_bundle::MAX_BYTES;
use identity::{TrustBundle, bundle_endpoint, files};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

/// Timeout for a complete fetch.
const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_REDIRECTS: usize = 3;

/// The document of an endpoint, or the reason for operators. `of_server` authenticates a server of `https_spiffe`.
pub(super) async fn fetch(endpoint: BundleEndpoint, of_server: Option<TrustBundle>) -> Result<String, String> {
    let fetched = async { follow_redirects(endpoint.url.parse()?, client(&endpoint.profile, of_server).await?).await };
    let fetched =
        tokio::time::timeout(TIMEOUT, fetched).await.unwrap_or_else(|_| bail!("no response within {TIMEOUT:?}"));
    fetched.map_err(|error| format!("{}: {error:#}", endpoint.url))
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

/// Every server on the way is authenticated by the same profile.
async fn follow_redirects(mut url: Uri, tls: Arc<ClientConfig>) -> Result<String> {
    for _ in 0..=MAX_REDIRECTS {
        let response = Box::pin(get(&url, Arc::clone(&tls))).await?;
        match response.headers().get(LOCATION).filter(|_| response.status().is_redirection()) {
            Some(location) => url = redirected(&url, str::from_utf8(location.as_bytes())?)?,
            None if response.status() == StatusCode::OK => return Ok(String::from_utf8(response.into_body().into())?),
            None => bail!("the endpoint returned {}", response.status()),
        }
    }
    bail!("the endpoint redirected more than {MAX_REDIRECTS} times")
}

fn redirected(from: &Uri, location: &str) -> Result<Uri> {
    let to: Uri = match from.authority().filter(|_| location.starts_with('/')) {
        Some(authority) => format!("https://{authority}{location}").parse()?,
        None => location.parse()?,
    };
    ensure!(to.scheme_str() == Some("https"), "the endpoint redirected to a URL that is not https");
    Ok(to)
}

async fn get(url: &Uri, tls: Arc<ClientConfig>) -> Result<Response<Bytes>> {
    let authority = url.authority().context("the URL has no host")?;
    let host = authority.host().trim_matches(['[', ']']);
    let stream = TcpStream::connect((host, authority.port_u16().unwrap_or(443))).await?;
    let stream = TlsConnector::from(tls).connect(ServerName::try_from(host.to_owned())?, stream).await?;
    let request = Request::get(url.path_and_query().map_or("/", |target| target.as_str()));
    let request = request.header(HOST, authority.as_str()).header(CONNECTION, "close").body(Empty::<Bytes>::new())?;
    let (head, body) = http1_client::send(stream, request).await?.into_parts();
    let body = Limited::new(body, MAX_BYTES).collect().await;
    let body = body.map_err(|error| anyhow!("cannot read the response (limit {MAX_BYTES} bytes): {error}"))?;
    Ok(Response::from_parts(head, body.to_bytes()))
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use identity::{ClusterCa, Credentials, TrustBundles};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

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
        redirected(&Uri::from_static("https://a.test/"), "http://a.test/").unwrap_err();
    }
}
