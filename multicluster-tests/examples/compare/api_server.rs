//! A real Kubernetes API server on its etcd, without nodes or controllers.

use std::net::SocketAddr;
use std::process::Command;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use multicluster_tests::{Certificates, ExternalServer, Scenario, eventually, require_tool};
use serde_json::{Value, json};

pub(crate) const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const TOKEN: &str = "measurement";

/// A request: method, path, content type and body.
pub(crate) type Request = (&'static str, String, &'static str, String);

/// The request that creates an object.
pub(crate) fn create(path: &str, object: &Value) -> Request {
    ("POST", path.to_owned(), "application/json", object.to_string())
}

/// A CRD that accepts any fields.
pub(crate) fn definition_without_schema(group: &str, kind: &str) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let version =
        json!({"name": "v1", "served": true, "storage": true, "schema": schema, "subresources": {"status": {}}});
    json!({
        "metadata": {"name": format!("{}.{group}", plural(kind))},
        "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural(kind)}, "versions": [version]},
    })
}

/// The name of a kind in paths.
pub(crate) fn plural(kind: &str) -> String {
    format!("{}s", kind.to_lowercase().replace("policy", "policie"))
}

/// An open connection, for requests that are timed: starting curl and its handshake would take as long as a write.
pub(crate) struct Connection(kube::Client);

impl Connection {
    /// Connects with the first request, and does not verify the webhook's certificate.
    pub(crate) fn to_webhook(address: SocketAddr) -> Self {
        let mut config = kube::Config::new(format!("https://{address}").parse().expect("a URL"));
        config.accept_invalid_certs = true;
        Self(config.try_into().expect("a client"))
    }

    /// Sends a request, which must succeed, and returns the body of the response.
    pub(crate) async fn send(&self, (method, path, content_type, body): Request) -> String {
        let request = http::Request::builder().method(method).uri(&path).header("content-type", content_type);
        let response = self.0.request_text(request.body(body.into_bytes()).expect("a request")).await;
        response.unwrap_or_else(|error| panic!("{method} {path}: {error}"))
    }
}

/// It ends with this value.
pub(crate) struct ApiServer<'a> {
    scenario: &'a Scenario,
    address: SocketAddr,
    etcd: SocketAddr,
    _servers: [ExternalServer; 2],
}

impl<'a> ApiServer<'a> {
    pub(crate) async fn start(scenario: &'a Scenario) -> Self {
        let [clients, peers, address] = [2379, 2380, 6443].map(|port| scenario.unused_address(1, port));
        let file = |name| scenario.test_file(name).display().to_string();
        let etcd = format!(
            "etcd --data-dir={} --listen-client-urls=http://{clients} --advertise-client-urls=http://{clients} \
             --listen-peer-urls=http://{peers}",
            file("etcd")
        );
        let etcd = ExternalServer::start(scenario, "etcd", &etcd.split(' ').collect::<Vec<_>>(), clients).await;
        let certificates = Certificates::new(&["accounts=accounts.example"]);
        let ([certificate, key], ip) =
            (["accounts.crt", "accounts.key"].map(|name| certificates.file(name)), address.ip());
        let tokens = scenario.write_test_file("tokens", &format!("{TOKEN},admin,1,system:masters\n"));
        let server = format!(
            "{} --etcd-servers=http://{clients} --bind-address={ip} --advertise-address={ip} --endpoint-reconciler-type=none \
             --cert-dir={} --token-auth-file={tokens} --service-cluster-ip-range=10.96.0.0/16 \
             --disable-admission-plugins=ServiceAccount --service-account-issuer=https://accounts.example \
             --service-account-key-file={certificate} --service-account-signing-key-file={key}",
            require_tool("kube-apiserver").display(),
            file("api-server")
        );
        let server =
            ExternalServer::start(scenario, "api-server", &server.split(' ').collect::<Vec<_>>(), address).await;
        let started = Self { scenario, address, etcd: clients, _servers: [server, etcd] };
        started.until_serves("/readyz").await;
        started
    }

    /// Waits until a request for a path succeeds.
    pub(crate) async fn until_serves(&self, path: &str) {
        eventually(&format!("the API server serves {path}"), Duration::from_secs(90), async || {
            self.try_send([("GET", path.to_owned(), "text/plain", String::new())])
        })
        .await;
    }

    /// The path of a kubeconfig with all rights.
    pub(crate) fn kubeconfig(&self) -> String {
        let config = json!({
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "own",
            "contexts": [{"name": "own", "context": {"cluster": "own", "user": "own"}}],
            "clusters": [{"name": "own", "cluster": {"server": format!("https://{}", self.address), "insecure-skip-tls-verify": true}}],
            "users": [{"name": "own", "user": {"token": TOKEN}}],
        });
        self.scenario.write_test_file("kubeconfig", &config.to_string())
    }

    pub(crate) async fn connect(&self) -> Connection {
        identity::install_crypto();
        let file = kube::config::Kubeconfig::read_from(self.kubeconfig()).expect("a kubeconfig");
        let mut config = kube::Config::from_custom_kubeconfig(file, &Default::default()).await.expect("a context");
        config.proxy_url = None;
        let connection = Connection(config.try_into().expect("a client"));
        connection.send(("GET", "/readyz".to_owned(), "text/plain", String::new())).await;
        connection
    }

    /// Sends requests, some at a time; all must succeed.
    pub(crate) fn send(&self, requests: impl IntoIterator<Item = Request>) {
        self.try_send(requests).unwrap_or_else(|error| panic!("the API server: {error}"));
    }

    /// Sends one request, and returns the response.
    pub(crate) fn ask(&self, request: Request) -> Value {
        self.send([request]);
        serde_json::from_slice(&std::fs::read(self.scenario.test_file("response")).expect("a response")).expect("JSON")
    }

    /// Writes objects of built-in kinds directly to etcd. Through the API, each pod would take two slow requests.
    pub(crate) fn store(&self, objects: impl Iterator<Item = Value>) {
        let put = |mut object: Value| {
            let text = |pointer| object.pointer(pointer).and_then(Value::as_str).expect("a complete object");
            let namespace = text("/metadata/namespace");
            let name = text("/metadata/name");
            let key = format!("/registry/{}/{namespace}/{name}", plural(text("/kind")));
            object["metadata"]["uid"] = format!("{:032x}", rand::random::<u128>()).into();
            object["metadata"]["creationTimestamp"] = "2025-01-01T00:00:00Z".into();
            json!({"requestPut": {"key": STANDARD.encode(key), "value": STANDARD.encode(object.to_string())}})
        };
        let puts: Vec<_> = objects.map(put).collect();
        // etcd allows 128 operations in a transaction.
        let transactions = puts.chunks(128).map(|puts| create("/v3/kv/txn", &json!({"success": puts})));
        self.try_send_to(&format!("http://{}", self.etcd), "", transactions)
            .unwrap_or_else(|error| panic!("etcd: {error}"));
    }

    fn try_send(&self, requests: impl IntoIterator<Item = Request>) -> Result<(), String> {
        self.try_send_to(&format!("https://{}", self.address), &format!("oauth2-bearer = {TOKEN}"), requests)
    }

    /// `options` are lines of curl's configuration.
    fn try_send_to(
        &self,
        origin: &str,
        options: &str,
        requests: impl IntoIterator<Item = Request>,
    ) -> Result<(), String> {
        let section = |(number, (method, path, content_type, body)): (usize, Request)| {
            // curl limits the length of a line to 100 KiB, and some CRDs are larger.
            let data = match body.len() < 50_000 {
                true => format!("data-raw = {}", json!(body)),
                false => format!("data-binary = @{}", self.scenario.write_test_file(&format!("body-{number}"), &body)),
            };
            format!(
                "url = {origin}{path}\nrequest = {method}\ninsecure\nnoproxy = *\n{options}\n\
                 header = \"content-type: {content_type}\"\n{data}\noutput = {}\nwrite-out = \"%{{http_code}} %{{url}}\\n\"\n",
                self.scenario.test_file("response").display()
            )
        };
        let sections: Vec<_> = requests.into_iter().enumerate().map(section).collect();
        let file = self.scenario.write_test_file("requests", &sections.join("next\n"));
        let output = Command::new("curl")
            .args(["--no-progress-meter", "--parallel", "--parallel-max", "8", "--config", &file])
            .output();
        let output = output.expect("curl runs");
        let statuses = String::from_utf8_lossy(&output.stdout);
        if statuses.lines().filter(|line| line.starts_with('2')).count() == sections.len() {
            return Ok(());
        }
        let failed = statuses.lines().find(|line| !line.starts_with('2')).unwrap_or_default();
        Err(format!("{failed} {}", String::from_utf8_lossy(&output.stderr)))
    }
}
