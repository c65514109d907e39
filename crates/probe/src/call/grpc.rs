//! gRPC to the echo server inside a CONNECT tunnel. The URL's path chooses the method; Unary by default.

use std::net::SocketAddr;
use std::str::FromStr;

use anyhow::{Context, Result};
use hint::Hint;
use hyper_util::rt::TokioIo;
use tokio_stream::StreamExt;
use tonic::metadata::MetadataMap;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Status};

use super::request::{Call, Reply, Stream};
use super::tunnel::{ConnectError, connect_over};
use crate::echo::pb::echo_client::EchoClient;
use crate::echo::pb::{EchoRequest, EchoResponse};

pub(super) async fn send(call: &Call, stream: impl Stream) -> Result<Reply> {
    let channel = channel(call, stream).await?;
    let mut client = EchoClient::new(channel);
    let message = EchoRequest { message: String::from_utf8_lossy(&call.body).into_owned(), count: 3 };
    let metadata = MetadataMap::from_headers(call.headers.clone());
    let request = |message| Request::from_parts(metadata.clone(), Default::default(), message);
    let method = call.url.path().rsplit('/').next().unwrap_or_default();
    let answer = match method {
        "" | "Unary" => client.unary(request(message)).await.map(|response| {
            let (metadata, message, _) = response.into_parts();
            (metadata, vec![message])
        }),
        "ServerStream" => streamed(client.server_stream(request(message)).await).await,
        "BidiStream" => {
            let messages = tokio_stream::iter(vec![message.clone(), message.clone(), message]);
            let request = Request::from_parts(metadata.clone(), Default::default(), messages);
            streamed(client.bidi_stream(request).await).await
        }
        other => {
            let hint = "use /isthmus.echo.v1.Echo/Unary, …/ServerStream or …/BidiStream";
            return Err(Hint::error(format!("the echo server has no gRPC method {other:?}"), hint));
        }
    };
    Ok(reply(answer))
}

type Messages = Result<(MetadataMap, Vec<EchoResponse>), Status>;

async fn streamed(response: Result<tonic::Response<tonic::Streaming<EchoResponse>>, Status>) -> Messages {
    let (metadata, mut stream, _) = response?.into_parts();
    let mut messages = Vec::new();
    while let Some(message) = stream.next().await {
        messages.push(message?);
    }
    Ok((metadata, messages))
}

fn reply(answer: Messages) -> Reply {
    let (status, headers, messages) = match answer {
        Ok((metadata, messages)) => ((Code::Ok as i32, String::new()), metadata, messages),
        Err(status) => ((status.code() as i32, status.message().to_owned()), status.metadata().clone(), Vec::new()),
    };
    let line = |message: EchoResponse| {
        let answer = serde_json::Value::from_str(&message.answer_json).unwrap_or_default();
        let line = serde_json::json!({"message": message.message, "index": message.index, "answer": answer});
        format!("{line}\n")
    };
    Reply {
        status: Some(http::StatusCode::OK),
        grpc_status: Some(status),
        headers: headers.into_headers(),
        body: messages.into_iter().map(line).collect::<String>().into(),
        trailers: http::HeaderMap::new(),
    }
}

/// A gRPC channel to `call.url` over one connection to the sidecar.
async fn channel(call: &Call, stream: impl Stream) -> Result<Channel> {
    let (host, port) = call.authority()?;
    let endpoint =
        Endpoint::from_shared(format!("http://{host}:{port}")).context("the URL is not a valid gRPC target")?;
    let tunnel = connect_over(stream, call.proxy, &host, port).await?;
    let connector = Connector { tunnel: Some(tunnel), proxy: call.proxy };
    endpoint.connect_with_connector(connector).await.with_context(|| format!("{} does not support gRPC", call.url))
}

/// Hands out its tunnel once: a call needs no second connection.
struct Connector<T> {
    tunnel: Option<T>,
    proxy: SocketAddr,
}

impl<T> tonic::codegen::Service<http::Uri> for Connector<T> {
    type Response = TokioIo<T>;
    type Error = ConnectError;
    type Future = std::future::Ready<Result<TokioIo<T>, ConnectError>>;

    fn poll_ready(&mut self, _: &mut std::task::Context<'_>) -> std::task::Poll<Result<(), Self::Error>> {
        std::task::Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: http::Uri) -> Self::Future {
        let ended = || ConnectError::Broken { proxy: self.proxy, source: std::io::ErrorKind::ConnectionReset.into() };
        std::future::ready(self.tunnel.take().map(TokioIo::new).ok_or_else(ended))
    }
}
