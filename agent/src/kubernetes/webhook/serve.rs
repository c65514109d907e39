//! HTTPS for the API server, within limits.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use grpc_listener::{ClientAuth, Connection, ConnectionLimits, ListenerConfig};
use http::header::{ALLOW, CONTENT_TYPE};
use http::{HeaderValue, Method, Request, Response, StatusCode};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use identity::HandshakeLimits;
use injection::{NamespacePolicy, Options, VALIDATE_PATH};
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_stream::StreamExt as _;
use tokio_util::sync::CancellationToken;

use super::review::review;
use super::validator::Validator;
use crate::kubernetes::status::InForce;

/// Only API servers call, and each keeps a few connections.
const LIMITS: ConnectionLimits = ConnectionLimits {
    total: 512,
    per_source: 256,
    handshakes: HandshakeLimits { cpu_slots: 16, pending: 256, per_source: 128 },
};
/// Age after which a connection is closed following its next response.
const CONNECTION_AGE: Duration = Duration::from_secs(300);
/// Age after which a connection is closed immediately.
const CONNECTION_LIFETIME: Duration = Duration::from_secs(330);
/// How long a request may take to arrive: the API server waits for ten seconds.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a review in bytes. An API server accepts objects of up to 3 MiB.
const MAX_BODY: usize = 8 * 1024 * 1024;

/// The handlers for injection and validation requests.
#[derive(Debug)]
pub(super) struct Webhooks {
    pub(super) injection: Options,
    /// The source of the options that MeshConfig sets.
    pub(super) in_force: watch::Receiver<Option<Arc<InForce>>>,
    /// Where OpenShift records the users of a namespace.
    pub(super) namespaces: Option<Api<Namespace>>,
    pub(super) validator: Validator,
}

/// Serves until shutdown.
pub(super) async fn serve(
    listener: TcpListener,
    tls: Arc<tokio_rustls::rustls::ServerConfig>,
    webhooks: Arc<Webhooks>,
    shutdown: CancellationToken,
) {
    let config = ListenerConfig {
        name: "webhook",
        tls,
        client_auth: ClientAuth::Anonymous { lifetime: CONNECTION_LIFETIME },
        limits: LIMITS,
        refused: None,
        shutdown: shutdown.clone(),
    };
    let mut connections = grpc_listener::accept(listener, config);
    while let Some(connection) = connections.next().await {
        if let Ok(connection) = connection {
            telemetry::spawn(serve_connection(connection, Arc::clone(&webhooks), shutdown.clone()));
        }
    }
}

async fn serve_connection(connection: Connection, webhooks: Arc<Webhooks>, shutdown: CancellationToken) {
    let service = service_fn(|request| {
        let webhooks = Arc::clone(&webhooks);
        async move { Ok::<_, Infallible>(answer(request, &webhooks).await) }
    });
    let mut builder = http1::Builder::new();
    let builder = builder.timer(TokioTimer::new()).header_read_timeout(CONNECTION_AGE);
    let mut connection = std::pin::pin!(builder.serve_connection(TokioIo::new(connection), service));
    let served = tokio::select! {
        served = connection.as_mut() => served,
        _ = shutdown.run_until_cancelled(tokio::time::sleep(CONNECTION_AGE)) => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(error) = served {
        tracing::debug!(%error, "a connection to the webhook failed");
    }
}

async fn answer(request: Request<Incoming>, webhooks: &Webhooks) -> Response<Full<Bytes>> {
    let policy = NamespacePolicy::from_webhook_path(request.uri().path());
    if policy.is_none() && request.uri().path() != VALIDATE_PATH {
        return text(StatusCode::NOT_FOUND, "not found");
    }
    if request.method() != Method::POST {
        let mut response = text(StatusCode::METHOD_NOT_ALLOWED, "only POST is allowed");
        response.headers_mut().insert(ALLOW, HeaderValue::from_static("POST"));
        return response;
    }
    let body = Limited::new(request.into_body(), MAX_BODY).collect();
    let body = match tokio::time::timeout(REQUEST_TIMEOUT, body).await {
        Ok(Ok(body)) => body.to_bytes(),
        Ok(Err(error)) => return text(StatusCode::PAYLOAD_TOO_LARGE, &error.to_string()),
        Err(_) => return text(StatusCode::REQUEST_TIMEOUT, "timed out reading the request body"),
    };
    let reviewed = match policy {
        Some(policy) => {
            let in_force = webhooks.in_force.borrow().clone();
            let installed = &webhooks.injection;
            let options = in_force.map_or_else(|| installed.clone(), |it| it.proxy_options(installed));
            review(&body, policy, &options, webhooks.namespaces.as_ref()).await
        }
        None => webhooks.validator.review(body).await,
    };
    match reviewed.map(|review| serde_json::to_vec(&review)) {
        Ok(Ok(review)) => respond(StatusCode::OK, "application/json", review),
        Ok(Err(error)) => text(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string()),
        Err(error) => text(StatusCode::BAD_REQUEST, &error.to_string()),
    }
}

fn text(status: StatusCode, text: &str) -> Response<Full<Bytes>> {
    respond(status, "text/plain; charset=utf-8", format!("{text}\n").into_bytes())
}

fn respond(status: StatusCode, content_type: &'static str, body: Vec<u8>) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(Bytes::from(body)));
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}
