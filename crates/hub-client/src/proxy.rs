//! HTTP proxies between a client and the hub, from `HTTPS_PROXY` and `NO_PROXY`. TLS runs through the tunnel, so the proxy
//! reads nothing.

use std::io;
use std::net::IpAddr;
use std::sync::LazyLock;

use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use tokio::net::TcpStream;
use tonic::transport::Uri;
use tower::ServiceExt as _;

static FROM_ENVIRONMENT: LazyLock<Matcher> = LazyLock::new(|| {
    let variable = |name: &str| {
        [name.to_owned(), name.to_lowercase()].iter().find_map(|it| std::env::var(it).ok().filter(|it| !it.is_empty()))
    };
    matcher(&variable("HTTPS_PROXY").unwrap_or_default(), &variable("NO_PROXY").unwrap_or_default())
});

fn matcher(proxy: &str, exceptions: &str) -> Matcher {
    // The library knows `.example.com` but not `*.example.com`, and applies `*` to names only.
    let exceptions = exceptions.split(',').map(|entry| match entry.trim() {
        "*" => "*,0.0.0.0/0,::/0",
        entry => entry.trim_start_matches('*'),
    });
    Matcher::builder().https(proxy).no(exceptions.collect::<Vec<_>>().join(",")).build()
}

/// The proxy that the environment names for a server. As in `kubectl`, no server on loopback has one.
pub fn proxy_for(server: &Uri) -> Option<Intercept> {
    select(&FROM_ENVIRONMENT, server)
}

fn select(matcher: &Matcher, server: &Uri) -> Option<Intercept> {
    let host = server.host()?.trim_matches(['[', ']']);
    let is_loopback = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    matcher.intercept(server).filter(|_| !is_loopback)
}

/// The way to one server through a proxy.
#[derive(Clone)]
pub(crate) struct ProxyRoute {
    proxy: Intercept,
    server: Uri,
}

impl ProxyRoute {
    /// `None` if `host:port` has no proxy, or one that does not speak plain HTTP.
    pub(crate) fn to(address: &str) -> Option<Self> {
        let server = format!("https://{address}").parse().ok()?;
        let proxy = proxy_for(&server).filter(|proxy| proxy.uri().scheme_str() == Some("http"))?;
        Some(Self { proxy, server })
    }

    /// Opens a tunnel with CONNECT.
    pub(crate) async fn connect(self) -> io::Result<TcpStream> {
        let mut tunnel = Tunnel::new(self.proxy.uri().clone(), HttpConnector::new());
        if let Some(credentials) = self.proxy.basic_auth() {
            tunnel = tunnel.with_auth(credentials.clone());
        }
        let failed = |error| io::Error::other(format!("the proxy {}: {error}", self.proxy.uri()));
        Ok(tunnel.oneshot(self.server).await.map_err(failed)?.into_inner())
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;
    use crate::connection::dial_through;

    #[test]
    fn loopback_and_exceptions_have_no_proxy() {
        let has_proxy = |exceptions, server: &str| {
            select(&matcher("proxy.example:3128", exceptions), &format!("https://{server}").parse().unwrap()).is_some()
        };
        assert!(has_proxy(",other.example,", "hub.example:7443") && has_proxy("10.0.0.0/8", "192.0.2.1:7443"));
        for (exceptions, server) in [
            ("", "127.0.0.2:1"),
            ("", "[::1]:1"),
            ("", "localhost:1"),
            ("a, *.example", "hub.example:1"),
            ("10.0.0.0/8", "10.1.2.3:1"),
            ("*", "10.1.2.3:1"),
        ] {
            assert!(!has_proxy(exceptions, server), "{exceptions} {server}");
        }
    }

    /// A proxy that gives this response, if any, and then echoes the request.
    async fn route(response: Option<&'static str>) -> ProxyRoute {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://user:secret@{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            let ((mut stream, _), mut request) = (listener.accept().await.unwrap(), Vec::new());
            while !request.ends_with(b"\r\n\r\n") {
                stream.read_buf(&mut request).await.unwrap();
            }
            stream.write_all(response.unwrap_or_default().as_bytes()).await.unwrap();
            if stream.read_u8().await.is_ok() {
                stream.write_all(&request).await.unwrap();
            }
        });
        let server = "https://hub.example:7443".parse().unwrap();
        ProxyRoute { proxy: select(&matcher(&url, ""), &server).unwrap(), server }
    }

    #[tokio::test]
    async fn the_proxy_comes_first_and_a_direct_connection_second() {
        let hub = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = hub.local_addr().unwrap();
        let dial = async |response| dial_through(&address.to_string(), Some(route(response).await)).await.unwrap();

        let (mut tunnel, mut seen) = (dial(Some("HTTP/1.1 200 OK\r\n\r\n")).await, String::new());
        tunnel.write_u8(0).await.unwrap();
        tunnel.read_to_string(&mut seen).await.unwrap();
        assert!(seen.starts_with("CONNECT hub.example:7443 ") && seen.contains("dXNlcjpzZWNyZXQ="), "{seen}");

        for response in [Some("HTTP/1.1 403 Forbidden\r\n\r\n"), None] {
            assert_eq!(dial(response).await.peer_addr().unwrap(), address);
        }
    }
}
