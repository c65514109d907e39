//! The cluster's own bundle endpoint. It is open while MeshConfig asks for it, to anybody: a bundle is public.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use admin_api::agent::BundleEndpoint;
use anyhow::{Context as _, Result};
use bytes::Bytes;
use config::mesh_config::{MeshConfig, OwnEndpoint};
use grpc_listener::{ClientAuth, Connection, ConnectionLimits, ListenerConfig};
use http::header::{ALLOW, CONTENT_TYPE};
use http::{Method, Request, Response, StatusCode};
use http_body_util::Full;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use identity::{Credentials, HandshakeLimits, bundle_endpoint, spiffe_bundle};
use mesh::model::Secret;
use serde_json::Value;
use tokio::sync::watch;
use tokio_stream::StreamExt as _;
use tokio_util::sync::CancellationToken;

use crate::source::Content;

const LIMITS: ConnectionLimits = ConnectionLimits {
    total: 256,
    per_source: 32,
    handshakes: HandshakeLimits { cpu_slots: 4, pending: 128, per_source: 32 },
};
/// A connection is for one request.
const CONNECTION_LIFETIME: Duration = Duration::from_secs(10);
/// The pause after the listener could not be opened.
const RETRY_DELAY: Duration = Duration::from_secs(30);

/// The task that serves it.
pub(super) struct Endpoint {
    pub(super) ip: IpAddr,
    pub(super) credentials: Credentials,
    /// Status shown in `/debug/federation`; `None` while there is no endpoint.
    pub(super) status: watch::Sender<Option<BundleEndpoint>>,
}

/// Listener settings. Any change reopens the listener.
#[derive(PartialEq)]
struct Settings {
    own: OwnEndpoint,
    credential: Option<Secret>,
}

impl Settings {
    fn of(content: &Content) -> Option<Self> {
        let manifests = &content.inventory.manifests;
        let config = MeshConfig::clone(manifests.settings());
        let own = config.federation.endpoint?;
        let key = own.credential_name.as_ref().map(|name| format!("{}/{name}", config.root_namespace));
        Some(Self { own, credential: key.and_then(|key| config::read_secret(manifests, &key)) })
    }
}

impl Endpoint {
    pub(super) async fn run(self, mut content: watch::Receiver<Arc<Content>>) {
        loop {
            let settings = Settings::of(&content.borrow_and_update());
            tokio::select! {
                () = self.keep_open(settings.as_ref()) => {}
                changed = content.wait_for(|content| Settings::of(content) != settings) => if changed.is_err() { return },
            }
        }
    }

    /// Never returns.
    async fn keep_open(&self, settings: Option<&Settings>) {
        self.status.send_replace(None);
        let Some(settings) = settings else { return std::future::pending().await };
        loop {
            if let Err(error) = self.serve(settings).await {
                let error = format!("isthmus.bundleEndpoint.{error:#}");
                tracing::error!(error, "the bundle endpoint is closed");
                self.status.send_replace(Some(BundleEndpoint { error: Some(error), ..BundleEndpoint::default() }));
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    async fn serve(&self, settings: &Settings) -> Result<()> {
        let (profile, tls) = if settings.own.credential_name.is_some() {
            let missing = "credentialName: Secret not found; hint: create the Secret in the root namespace";
            let secret = settings.credential.as_ref().context(missing)?;
            let pair = identity::load_key_pair(&secret.certificate, &secret.private_key).context("credentialName")?;
            ("https_web", bundle_endpoint::web_server(pair)?)
        } else {
            ("https_spiffe", bundle_endpoint::spiffe_server(&self.credentials)?)
        };
        let address = SocketAddr::new(self.ip, settings.own.port.get());
        let listener = telemetry::listen(address).await;
        let listener = listener.with_context(|| format!("port: cannot listen on {address}"))?;
        self.status.send_replace(Some(BundleEndpoint {
            address: Some(address),
            profile: Some(profile.to_owned()),
            error: None,
        }));
        let shutdown = CancellationToken::new();
        let _close = shutdown.clone().drop_guard();
        let client_auth = ClientAuth::Anonymous { lifetime: CONNECTION_LIFETIME };
        let config = ListenerConfig { name: "bundle", tls, client_auth, limits: LIMITS, refused: None, shutdown };
        let mut connections = grpc_listener::accept(listener, config).filter_map(Result::ok);
        while let Some(connection) = connections.next().await {
            telemetry::spawn(serve_connection(connection, self.credentials.clone()));
        }
        Ok(())
    }
}

/// The cluster's current roots in the SPIFFE bundle format.
pub(super) fn own_bundle(credentials: &Credentials) -> Option<Value> {
    spiffe_bundle::document(credentials.bundles().get(credentials.svid()?.id().trust_domain())?).ok()
}

async fn serve_connection(connection: Connection, credentials: Credentials) {
    let service = service_fn(|request| std::future::ready(answer(&request, &credentials)));
    let serving = http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(connection), service);
    if let Err(error) = serving.await {
        tracing::debug!(%error, "a connection to the bundle endpoint failed");
    }
}

fn answer<B>(request: &Request<B>, credentials: &Credentials) -> http::Result<Response<Full<Bytes>>> {
    let status = |status| Response::builder().status(status);
    if request.uri().path() != "/" {
        return status(StatusCode::NOT_FOUND).body(Full::default());
    }
    if request.method() != Method::GET {
        return status(StatusCode::METHOD_NOT_ALLOWED).header(ALLOW, "GET").body(Full::default());
    }
    match own_bundle(credentials) {
        Some(bundle) => status(StatusCode::OK).header(CONTENT_TYPE, "application/json").body(bundle.to_string().into()),
        None => status(StatusCode::SERVICE_UNAVAILABLE).body(Full::default()),
    }
}
