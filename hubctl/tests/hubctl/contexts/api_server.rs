//! An API server with some objects, as far as `hubctl` uses one to find pods and to reach their ports. What is behind the
//! ports is real.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;

use futures_util::{SinkExt as _, StreamExt as _};
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode, header};
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::Role;

/// A stand-in for the Kubernetes API server.
#[derive(Debug, Default)]
pub(crate) struct ApiServer {
    /// By the path of their list without a namespace, such as `/api/v1/pods`.
    pub(crate) objects: BTreeMap<&'static str, Vec<Value>>,
    /// Other responses by their path, such as `/apis`.
    pub(crate) documents: BTreeMap<&'static str, Value>,
    /// What listens at a port of a pod.
    pub(crate) ports: BTreeMap<(String, u16), SocketAddr>,
}

impl ApiServer {
    /// Serves until the test ends. Returns its URL.
    pub(crate) async fn start(self) -> String {
        self.start_allowing(|_| true).await
    }

    /// Like `start`, but for a user who may only request some paths.
    pub(crate) async fn start_allowing(self, is_allowed: fn(&str) -> bool) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let server = Arc::new(self);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let server = Arc::clone(&server);
                let service = service_fn(move |request| {
                    let server = Arc::clone(&server);
                    async move { Ok::<_, Infallible>(server.answer(request, is_allowed)) }
                });
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service).with_upgrades());
            }
        });
        url
    }

    fn answer(&self, mut request: Request<Incoming>, is_allowed: fn(&str) -> bool) -> Response<Full<Bytes>> {
        let (path, query) = (request.uri().path().to_owned(), request.uri().query().unwrap_or_default().to_owned());
        if !is_allowed(&path) {
            return respond(StatusCode::FORBIDDEN, &json!({"kind": "Status", "code": 403, "message": path}));
        }
        if let Some(pod) = path.strip_suffix("/portforward").and_then(|path| path.rsplit('/').next()) {
            let port = parameter(&query, "ports").and_then(|port| port.parse().ok()).expect("a port");
            let target = self.ports.get(&(pod.to_owned(), port)).copied();
            tokio::spawn(forward(hyper::upgrade::on(&mut request), port, target));
            return switch_protocols(request.headers());
        }
        if let Some(document) = self.documents.get(path.as_str()) {
            return respond(StatusCode::OK, document);
        }
        let (list, namespace) = without_namespace(&path);
        let Some(objects) = self.objects.get(list.as_str()) else {
            return respond(StatusCode::NOT_FOUND, &json!({"kind": "Status", "code": 404, "message": path}));
        };
        let selector = parameter(&query, "labelSelector").unwrap_or_default();
        let selected = |object: &&Value| {
            let label = selector.split_once('=');
            label.is_none_or(|(key, value)| object["metadata"]["labels"][key] == value)
                && namespace.as_ref().is_none_or(|namespace| object["metadata"]["namespace"] == *namespace)
        };
        let items: Vec<&Value> = objects.iter().filter(selected).collect();
        let number = |name| parameter(&query, name).map(|text| text.parse::<usize>().expect("a number"));
        let start = number("continue").unwrap_or(0);
        let end = number("limit").map_or(items.len(), |limit| items.len().min(start + limit));
        let next = (end < items.len()).then(|| end.to_string());
        respond(StatusCode::OK, &json!({"metadata": {"continue": next}, "items": items[start..end]}))
    }
}

/// `/api/v1/namespaces/default/pods` as `/api/v1/pods` and `default`.
fn without_namespace(path: &str) -> (String, Option<String>) {
    let parts = path.split_once("/namespaces/").and_then(|(api, rest)| Some((api, rest.split_once('/')?)));
    match parts {
        Some((api, (namespace, kind))) => (format!("{api}/{kind}"), Some(namespace.to_owned())),
        None => (path.to_owned(), None),
    }
}

fn parameter(query: &str, name: &str) -> Option<String> {
    let value = query.split('&').filter_map(|pair| pair.split_once('=')).find(|(key, _)| *key == name)?.1;
    Some(value.replace("%2F", "/").replace("%3D", "="))
}

fn respond(status: StatusCode, body: &Value) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::from(body.to_string()));
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

fn switch_protocols(headers: &HeaderMap) -> Response<Full<Bytes>> {
    let accept = derive_accept_key(headers[header::SEC_WEBSOCKET_KEY].as_bytes());
    Response::builder()
        .status(StatusCode::SWITCHING_PROTOCOLS)
        .header(header::CONNECTION, "Upgrade")
        .header(header::UPGRADE, "websocket")
        .header(header::SEC_WEBSOCKET_ACCEPT, accept)
        .header(header::SEC_WEBSOCKET_PROTOCOL, "v4.channel.k8s.io")
        .body(Full::default())
        .expect("a response")
}

/// Channel 0 has the bytes, channel 1 the reason for which there are none. Both begin with the port.
async fn forward(upgrade: OnUpgrade, port: u16, target: Option<SocketAddr>) {
    let upgraded = TokioIo::new(upgrade.await.expect("an upgrade"));
    let (mut sink, mut source) = WebSocketStream::from_raw_socket(upgraded, Role::Server, None).await.split();
    let frame = |channel: u8, bytes: &[u8]| Message::binary([&[channel], bytes].concat());
    for channel in [0, 1] {
        sink.send(frame(channel, &port.to_le_bytes())).await.expect("sent");
    }
    let Some(target) = target else {
        let why =
            format!("error forwarding port {port} to pod 0123, uid : dial tcp4 127.0.0.1:{port}: connection refused");
        sink.send(frame(1, why.as_bytes())).await.expect("sent");
        return sink.close().await.expect("closed");
    };
    let (mut reading, mut writing) = TcpStream::connect(target).await.expect("connected").into_split();
    let to_client = async {
        let mut buffer = vec![0; 4096];
        while let Ok(read @ 1..) = reading.read(&mut buffer).await {
            if sink.send(frame(0, &buffer[..read])).await.is_err() {
                break;
            }
        }
        let _ = sink.close().await;
    };
    let to_pod = async {
        while let Some(Ok(Message::Binary(bytes))) = source.next().await {
            writing.write_all(&bytes[1..]).await.expect("written");
        }
    };
    tokio::select! {
        () = to_client => {}
        () = to_pod => {}
    }
}
