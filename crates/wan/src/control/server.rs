//! The server side.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::Semaphore;

use super::{ControlResponse, LINE_MAX, LOG_HINT, Request};
use crate::emulator::Handle;
use crate::spec::Problem;

/// Clients at a time; others wait.
const CLIENTS_MAX: usize = 16;
/// An idle client is disconnected after this time.
const IDLE: Duration = Duration::from_secs(60);

/// Serves clients until the listener fails or the future is dropped.
///
/// # Errors
/// The error of the listener.
pub async fn serve(listener: UnixListener, handle: Handle) -> io::Result<()> {
    let permits = Arc::new(Semaphore::new(CLIENTS_MAX));
    loop {
        let permit = permits.clone().acquire_owned().await.map_err(io::Error::other)?;
        let (stream, _) = listener.accept().await?;
        let handle = handle.clone();
        tokio::spawn(async move {
            if let Err(error) = serve_client(stream, handle).await {
                tracing::debug!(%error, "a control socket client disconnected");
            }
            drop(permit);
        });
    }
}

async fn serve_client(mut stream: UnixStream, handle: Handle) -> io::Result<()> {
    let (reader, mut writer) = stream.split();
    let mut reader = BufReader::new(reader);
    loop {
        let mut line = String::new();
        let limited = (&mut reader).take(LINE_MAX as u64);
        if tokio::time::timeout(IDLE, read_line(limited, &mut line)).await.map_err(io::Error::other)?? == 0 {
            return Ok(());
        }
        let answer = answer(&line, handle.clone()).await;
        let mut bytes = serde_json::to_vec(&answer)?;
        bytes.push(b'\n');
        tokio::time::timeout(IDLE, writer.write_all(&bytes)).await.map_err(io::Error::other)??;
        if !line.ends_with('\n') {
            return Ok(());
        }
    }
}

async fn read_line(mut reader: impl tokio::io::AsyncBufRead + Unpin, line: &mut String) -> io::Result<usize> {
    reader.read_line(line).await
}

async fn answer(line: &str, handle: Handle) -> ControlResponse {
    let refused = |message: String, hint: &str| ControlResponse::Refused {
        problems: vec![Problem::new("(request)", message, hint)],
    };

    match serde_json::from_str::<Request>(line) {
        Ok(request) => {
            let executed = tokio::task::spawn_blocking(move || request.execute(&handle)).await;
            executed.unwrap_or_else(|error| refused(error.to_string(), LOG_HINT))
        }
        Err(error) => {
            let form = r#"write one line such as {"command": "set", "change": {"both": {"delay": "40ms"}}}"#;
            refused(format!("invalid request: {error}"), form)
        }
    }
}
