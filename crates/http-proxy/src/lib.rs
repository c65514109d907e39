//! Connects through the HTTP proxy in `HTTPS_PROXY`, except to the hosts in `NO_PROXY`. The proxy resolves the server's name.
//!
//! **Invariant:** no message contains the proxy's password, or any text that the proxy has sent.

mod rejections;

use std::io;
use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Instant;

use http::{StatusCode, Uri};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use parking_lot::{Mutex, MutexGuard};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use rejections::Rejections;

/// The most bytes in the head of the proxy's response.
const HEAD_MAX: usize = 16 * 1024;
/// What is escaped in `user:password`. Escapes that are there already keep their meaning.
const USER_INFO: &AsciiSet = &NON_ALPHANUMERIC.remove(b':').remove(b'%');

/// The variables that select a proxy.
pub const VARIABLES: [&str; 2] = ["HTTPS_PROXY", "NO_PROXY"];

/// The value of one of [`VARIABLES`], in either case.
pub fn variable(name: &str) -> Option<String> {
    [name.to_owned(), name.to_lowercase()].iter().find_map(|it| std::env::var(it).ok().filter(|it| !it.is_empty()))
}

/// The way to one server through a proxy.
#[derive(Clone)]
pub struct ProxyRoute {
    /// `None` if its URL is invalid.
    proxy: Option<Intercept>,
    server: String,
}

impl ProxyRoute {
    /// The route to `host:port`, if the environment names a proxy for it.
    pub fn to(server: &str) -> Option<Self> {
        static VALUES: LazyLock<[Option<String>; 2]> = LazyLock::new(|| VARIABLES.map(variable));
        let [url, exceptions] = &*VALUES;
        Self::new(url.as_deref()?, exceptions.as_deref().unwrap_or_default(), server)
    }

    /// `None` if the server is among the `exceptions`. As in `kubectl`, every server on loopback is.
    pub fn new(url: &str, exceptions: &str, server: &str) -> Option<Self> {
        let uri: Uri = format!("https://{server}").parse().ok()?;
        let host = uri.host()?.trim_matches(['[', ']']);
        if host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback()) {
            return None;
        }
        // The library knows `.example.com` but not `*.example.com`, and applies `*` to names only.
        let exceptions = exceptions.split(',').filter_map(|entry| at_port(entry.trim(), uri.port_u16()));
        let exceptions = exceptions.map(|entry| match entry {
            "*" => "*,0.0.0.0/0,::/0",
            entry => entry.trim_start_matches('*'),
        });
        // It also treats an invalid URL like an exception, so the two are matched separately.
        Matcher::builder()
            .https("proxy.invalid")
            .no(Vec::from_iter(exceptions).join(","))
            .build_lossy()
            .intercept(&uri)?;
        let proxy = Matcher::builder().https(escape_user_info(url.trim())).build_lossy().intercept(&uri);
        // Without its host, a URL has the password where the port belongs.
        let has_valid_port = |uri: &Uri| uri.port().is_some() || uri.authority().map(|it| it.as_str()) == uri.host();
        Some(Self { proxy: proxy.filter(|it| has_valid_port(it.uri())), server: uri.authority()?.to_string() })
    }

    /// Whether the proxy's URL can be parsed.
    pub fn is_valid(&self) -> bool {
        self.proxy.is_some()
    }

    /// Opens a tunnel with CONNECT, for a protocol in which the client speaks first.
    pub async fn connect(&self) -> io::Result<TcpStream> {
        let Some(proxy) = self.proxy.as_ref().filter(|proxy| proxy.uri().scheme_str() == Some("http")) else {
            return Err(io::Error::other("HTTPS_PROXY is invalid; hint: use the form http://user:password@host:port"));
        };
        let server = &self.server;
        let address = self.proxy_address();
        let refusal = |status| {
            io::Error::other(format!("the proxy {address} answered {status} for {server}; hint: {}", hint(status)))
        };
        let route = format!("{address} {server}");
        if rejections().is_paused(&route, Instant::now()) {
            return Err(refusal(StatusCode::PROXY_AUTHENTICATION_REQUIRED));
        }
        let answer = self.request(proxy).await;
        let (stream, status) =
            answer.map_err(|error| io::Error::other(format!("the proxy {address} failed: {error}")))?;
        rejections().record(&route, status == StatusCode::PROXY_AUTHENTICATION_REQUIRED, Instant::now());
        if status.is_success() { Ok(stream) } else { Err(refusal(status)) }
    }

    /// What to add to the error of a handshake with something other than the server.
    pub fn interception_hint(&self) -> String {
        format!(
            "the proxy {} may be decrypting TLS; hint: exempt {} from TLS inspection",
            self.proxy_address(),
            self.server
        )
    }

    fn proxy_address(&self) -> String {
        let address = |uri: &Uri| format!("{}:{}", uri.host().unwrap_or_default(), uri.port_u16().unwrap_or(80));
        self.proxy.as_ref().map(|proxy| address(proxy.uri())).unwrap_or_default()
    }

    async fn request(&self, proxy: &Intercept) -> io::Result<(TcpStream, StatusCode)> {
        let mut stream = TcpStream::connect(self.proxy_address()).await?;
        stream.set_nodelay(true)?;
        let mut request = format!("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\n", self.server).into_bytes();
        if let Some(credentials) = proxy.basic_auth() {
            request.extend([b"Proxy-Authorization: ", credentials.as_bytes(), b"\r\n"].concat());
        }
        request.extend(b"\r\n");
        stream.write_all(&request).await?;
        let mut head = Vec::with_capacity(HEAD_MAX);
        while head.len() < HEAD_MAX && stream.read_buf(&mut head).await? > 0 {
            if let Some(status) = status_of(&head)? {
                return Ok((stream, status));
            }
        }
        Err(io::Error::other("its response is incomplete or too long"))
    }
}

/// The host of an entry of `NO_PROXY`, unless the entry names another port.
fn at_port(entry: &str, port: Option<u16>) -> Option<&str> {
    match entry.rsplit_once(':').filter(|(host, _)| host.ends_with(']') || !host.contains(':')) {
        Some((host, named)) => (named.parse().ok() == port).then(|| host.trim_matches(['[', ']'])),
        None => Some(entry.trim_matches(['[', ']'])),
    }
}

fn rejections() -> MutexGuard<'static, Rejections> {
    static ALL: Mutex<Rejections> = Mutex::new(Rejections::new());
    ALL.lock()
}

/// A password with `/`, `#` or `@` would otherwise be read as the host, and so appear in messages and DNS queries.
fn escape_user_info(url: &str) -> String {
    let Some((before, host)) = url.rsplit_once('@') else { return url.to_owned() };
    let (scheme, user_info) = before.split_once("://").unwrap_or(("http", before));
    format!("{scheme}://{}@{host}", utf8_percent_encode(user_info, USER_INFO))
}

/// `None` until the head of the final response is complete.
fn status_of(mut heads: &[u8]) -> io::Result<Option<StatusCode>> {
    loop {
        let mut headers = [httparse::EMPTY_HEADER; 128];
        let mut response = httparse::Response::new(&mut headers);
        let httparse::Status::Complete(length) = response.parse(heads).map_err(io::Error::other)? else {
            return Ok(None);
        };
        let status = StatusCode::from_u16(response.code.unwrap_or_default()).map_err(io::Error::other)?;
        if !status.is_informational() {
            return Ok(Some(status));
        }
        heads = &heads[length..];
    }
}

fn hint(status: StatusCode) -> &'static str {
    match status {
        StatusCode::PROXY_AUTHENTICATION_REQUIRED => {
            "check the user name and password in HTTPS_PROXY, and that the proxy offers Basic authentication"
        }
        StatusCode::FORBIDDEN => "allow CONNECT to this host and port, or list the host in NO_PROXY",
        _ => "check that the proxy can resolve and reach this address",
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[test]
    fn loopback_and_exceptions_have_no_proxy() {
        let has_proxy = |exceptions, server| ProxyRoute::new("proxy.example:3128", exceptions, server).is_some();
        assert!(has_proxy(",other.example,", "hub.example:7443") && has_proxy("10.0.0.0/8", "192.0.2.1:7443"));
        assert!(has_proxy("hub.example:443", "hub.example:7443"));
        for (exceptions, server) in [
            ("", "127.0.0.2:1"),
            ("", "[::1]:1"),
            ("", "localhost:1"),
            ("a, *.example", "hub.example:1"),
            ("10.0.0.0/8", "10.1.2.3:1"),
            ("*", "10.1.2.3:1"),
            ("hub.example:443", "hub.example:443"),
            ("[2001:db8::1]:443", "[2001:db8::1]:443"),
            ("2001:db8::/32", "[2001:db8::1]:443"),
            ("", "hub.example\r\nInjected:1"),
        ] {
            assert!(!has_proxy(exceptions, server), "{exceptions} {server}");
        }
    }

    /// The request that a proxy gets, and the error after its response.
    async fn exchange(password: &str, response: &str) -> (String, Option<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://user:{password}@{}\n", listener.local_addr().unwrap());
        let route = ProxyRoute::new(&url, "", "hub.example:443").unwrap();
        let serve = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                stream.read_buf(&mut request).await.unwrap();
            }
            stream.write_all(response.as_bytes()).await.unwrap();
            String::from_utf8(request).unwrap()
        };
        tokio::join!(serve, async { route.connect().await.err().map(|error| error.to_string()) })
    }

    #[tokio::test]
    async fn a_password_works_with_and_without_escapes() {
        for password in ["a/b@c#d:e", "a%2Fb%40c%23d%3Ae"] {
            let (request, error) = exchange(password, "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.0 200 OK\r\n\r\n").await;
            assert!(
                request.starts_with("CONNECT hub.example:443 ") && request.contains("dXNlcjphL2JAYyNkOmU="),
                "{request}"
            );
            assert_eq!(error, None);
        }
    }

    #[tokio::test]
    async fn errors_name_the_cause_and_never_the_password() {
        for (response, expected) in [
            ("HTTP/1.1 403 secret\r\n\r\nsecret", "answered 403 Forbidden for hub.example:443"),
            ("HTTP/1.1 407 No\r\n\r\n", "answered 407 Proxy Authentication Required"),
            ("HTTP/1.1 200 OK\r\n", "incomplete"),
            ("SSH-2.0 secret\r\n", "invalid HTTP version"),
        ] {
            let error = exchange("secret/1", response).await.1.unwrap();
            assert!(error.contains(expected) && !error.contains("secret"), "{error}");
        }
        for url in ["http://user:secret", "socks5://user:secret@localhost:1", "http://user:secret@a b"] {
            let error = ProxyRoute::new(url, "", "hub.example:443").unwrap().connect().await.unwrap_err().to_string();
            assert!(error.starts_with("HTTPS_PROXY is invalid") && !error.contains("secret"), "{error}");
        }
    }
}
