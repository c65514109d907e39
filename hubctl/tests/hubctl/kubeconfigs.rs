//! Kubeconfigs as users have them. `hubctl` talks to a server that records the credentials of requests.

use std::path::Path;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::sign::SingleCertAndKey;

/// A directory with a server's certificate and key, as `server.crt` and `server.key`.
struct Home(tempfile::TempDir);

impl Home {
    fn new() -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        home.write("server.crt", &issued.cert.pem());
        home.write("server.key", &issued.signing_key.serialize_pem());
        home
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.0.path().join(name), text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    /// The content of a file as `base64` prints it.
    fn wrapped(&self, name: &str) -> String {
        let encoded = STANDARD.encode(self.read(name));
        encoded.as_bytes().chunks(76).map(|line| format!("{}\n", str::from_utf8(line).unwrap())).collect()
    }

    /// Serves TLS and plain text on one port. Returns `host:port`, and the head of the latest request.
    async fn serve(&self) -> (String, watch::Receiver<String>) {
        let pair = identity::load_key_pair(self.read("server.crt").as_bytes(), self.read("server.key").as_bytes());
        let config = ServerConfig::builder_with_provider(identity::provider()).with_safe_default_protocol_versions();
        let resolver = Arc::new(SingleCertAndKey::from(pair.unwrap()));
        let tls = TlsAcceptor::from(Arc::new(config.unwrap().with_no_client_auth().with_cert_resolver(resolver)));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (seen, head) = watch::channel(String::new());

        tokio::spawn(async move {
            const TLS_HANDSHAKE: u8 = 22;
            while let Ok((stream, _)) = listener.accept().await {
                let mut first = [0];
                let _ = stream.peek(&mut first).await;
                if first != [TLS_HANDSHAKE] {
                    deny(stream, "http", &seen).await;
                } else if let Ok(stream) = tls.accept(stream).await {
                    deny(stream, "https", &seen).await;
                }
            }
        });
        (address, head)
    }

    /// Runs `hubctl preflight` with this cluster and user, and returns its standard error. `KUBECONFIG` also lists a
    /// file that does not exist.
    async fn run(&self, cluster: &Value, user: &Value) -> String {
        let config = json!({
            "clusters": [{"name": "east", "cluster": cluster}],
            "users": [{"name": "jane", "user": user}],
            "contexts": [{"name": "east", "context": {"cluster": "east", "user": "jane"}}],
        });
        self.write("kubeconfig", &config.to_string());

        let home: &Path = self.0.path();
        let output = tokio::process::Command::new(env!("CARGO_BIN_EXE_hubctl"))
            .args(["preflight", "--context", "east"])
            .env_clear()
            .env("HOME", home)
            .env("KUBECONFIG", std::env::join_paths([home.join("missing"), home.join("kubeconfig")]).unwrap())
            .output();
        String::from_utf8_lossy(&output.await.unwrap().stderr).into_owned()
    }
}

async fn deny(mut stream: impl AsyncRead + AsyncWrite + Unpin, scheme: &str, seen: &watch::Sender<String>) {
    let mut head = format!("{scheme} ");
    while !head.ends_with("\r\n\r\n") {
        let Ok(byte) = stream.read_u8().await else { return };
        head.push(byte.into());
    }
    seen.send_replace(head);
    let _ = stream.write_all(b"HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").await;
    let _ = stream.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn what_kubectl_reads_reaches_the_server() {
    let home = Home::new();
    home.write("token", "\u{feff}of-file\r\n");
    home.write("both.pem", &format!("\u{feff}{}{}", home.read("server.crt"), home.read("server.key")));
    let [roots, key] = ["server.crt", "server.key"].map(|name| home.wrapped(name));
    let verified = json!({"server": "https://ADDRESS", "certificate-authority": "server.crt"});
    let cases = [
        (verified.clone(), json!({"tokenFile": "token"}), "https", Some("of-file")),
        (verified.clone(), json!({"tokenFile": "token", "token": "old"}), "https", Some("of-file")),
        (verified.clone(), json!({"tokenFile": "missing", "token": "inline\n"}), "https", Some("inline")),
        (verified.clone(), json!({"token": "", "client-certificate": "", "client-key-data": ""}), "https", None),
        (verified.clone(), json!({"client-certificate-data": roots, "client-key-data": key}), "https", None),
        (verified, json!({"client-certificate": "both.pem", "client-key": "both.pem"}), "https", None),
        (json!({"server": "https://ADDRESS", "certificate-authority-data": roots}), json!({}), "https", None),
        (json!({"server": "ADDRESS", "certificate-authority": "both.pem"}), json!({"token": "a"}), "https", Some("a")),
        (json!({"server": "ADDRESS"}), json!({"token": "never-in-plain-text"}), "http", None),
    ];

    for (mut cluster, user, scheme, token) in cases {
        let (address, head) = home.serve().await;
        cluster["server"] = cluster["server"].as_str().unwrap().replace("ADDRESS", &address).into();
        let said = home.run(&cluster, &user).await;

        let head = head.borrow().clone();
        let sent = head.lines().find_map(|line| line.strip_prefix("authorization: Bearer "));
        assert_eq!((head.split(' ').next(), sent), (Some(scheme), token), "{cluster} {user}: {said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_error_names_what_is_wrong() {
    let home = Home::new();
    home.write("other.key", &rcgen::KeyPair::generate().unwrap().serialize_pem());
    home.write("two-lines", "secret\nsecret");
    let server = format!("https://{}", home.serve().await.0);
    let verified = json!({"server": server, "certificate-authority": "server.crt"});
    let pair = |key: &str| json!({"client-certificate": "server.crt", "client-key": key});
    let plugin = json!({"exec": {"command": "cloud-login", "installHint": "install cloud-login"}});

    for (cluster, user, expected) in [
        (&verified, plugin, ["the exec plugin \"cloud-login\"", "hint: install cloud-login"]),
        (&verified, pair("other.key"), ["other.key", "does not belong to its certificate"]),
        (&verified, pair("server.crt"), ["client-key ", "contains no private key"]),
        (&verified, pair("missing.key"), ["cannot read client-key ", "missing.key"]),
        (&verified, json!({"tokenFile": "two-lines"}), ["tokenFile ", "one line"]),
        (&verified, json!({"token": "secret\nsecret"}), ["token: ", "one line"]),
        (&json!({"server": server, "certificate-authority-data": "*"}), json!({}), ["authority-data", "not base64"]),
        (&json!({"server": "/api"}), json!({}), ["server: invalid URL", "hint: "]),
        (&json!({"server": ""}), json!({}), ["server: it is missing", "hint: "]),
    ] {
        let said = home.run(cluster, &user).await;
        assert!(expected.iter().all(|part| said.contains(part)) && !said.contains("secret"), "{user}: {said}");
    }
}
