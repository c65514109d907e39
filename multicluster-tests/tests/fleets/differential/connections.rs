//! An HTTP/1.1 client that uses its connection in ways that curl does not.
//!
//! | `connection` | The client |
//! |---|---|
//! | `slow` | Pauses in the middle of the body, for `pauseMs` |
//! | `aborted` | Closes in the middle of the body, and then repeats the request on a new connection |
//! | `reused` | Sends a slow request, and repeats it on the same connection unless the response announces a close |

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::table;

type Connection = BufReader<TcpStream>;

/// Returns the last response.
pub(super) async fn send(proxy: SocketAddr, request: &Value) -> io::Result<String> {
    if request["preamble"].is_string() {
        return send_bytes(proxy, request).await;
    }
    let connect = async || TcpStream::connect(proxy).await.map(BufReader::new);
    let (text, mut connection) = (text_of(request), connect().await?);
    let (start, rest) = text.as_bytes().split_at(text.len() - table::text(request, "body").len() / 2);
    connection.write_all(start).await?;
    // The pause is the client's behavior: any outcome of the race with the proxy must be correct.
    tokio::time::sleep(Duration::from_millis(request["pauseMs"].as_u64().unwrap_or(30))).await;
    let is_closed = match table::text(request, "connection") {
        "slow" => return finish(&mut connection, rest).await,
        "reused" => finish(&mut connection, rest).await?.contains("\r\nconnection: close\r\n"),
        "aborted" => {
            // When the proxy closes or resets its side, it has drawn its conclusions.
            let _reset = (connection.shutdown().await, connection.read_to_end(&mut Vec::new()).await);
            true
        }
        other => panic!("connection: unknown value {other:?}"),
    };
    if is_closed {
        connection = connect().await?;
    }
    finish(&mut connection, text.as_bytes()).await
}

/// Sends the `preamble` and the request, with one byte for each character.
async fn send_bytes(proxy: SocketAddr, request: &Value) -> io::Result<String> {
    let text = format!("{}{}", table::text(request, "preamble"), text_of(request));
    let bytes: Vec<u8> = text.chars().map(|character| character.try_into().expect("at most U+00FF")).collect();
    let mut connection = BufReader::new(TcpStream::connect(proxy).await?);
    // Whether a close arrives as a reset depends on what the proxy had read.
    finish(&mut connection, &bytes).await.map_err(|_| io::Error::other("closed without a response"))
}

fn text_of(request: &Value) -> String {
    let method = request["method"].as_str().unwrap_or("GET");
    let body = request["body"].as_str().unwrap_or_default();
    let path = request["path"].as_str().unwrap_or("/");
    let headers =
        table::list(request, "headers").iter().flat_map(|header| [header.as_str().expect("a header"), "\r\n"]);
    let headers: String = headers.collect();
    format!("{method} {path} HTTP/1.1\r\nhost: shop.test\r\n{headers}content-length: {}\r\n\r\n{body}", body.len())
}

/// Sends the rest of a request, and reads a response that has a length or no body.
async fn finish(connection: &mut Connection, rest: &[u8]) -> io::Result<String> {
    connection.write_all(rest).await?;
    let mut response = String::new();
    while !response.ends_with("\r\n\r\n") {
        if connection.read_line(&mut response).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    let length = response.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    connection.take(length.unwrap_or(0)).read_to_string(&mut response).await?;
    Ok(response)
}
