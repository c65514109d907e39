//! What runs in a namespace: applications, and the engines of a sidecar behind the real listeners of capture.

use std::net::IpAddr;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use dial::Dialer;
use mesh::model::Namespace;
use parking_lot::Mutex;
use proxy::inbound::{Application, Inbound, InboundConfig};
use proxy::io::listen::{Lifecycle, ListenerLimits};
use proxy::outbound::{Outbound, OutboundConfig};
use proxy::policy::enforcer::PolicyEnforcer;
use proxy::records::access::Recorder;
use proxy::records::metrics::Metrics;
use proxy::transport::resolve::SystemResolver;
use sidecar::{TransparentProxy, listen_on_all_addresses};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{oneshot, watch};

use super::ground::{TestHost, TestNetwork, enter};
use super::mesh_of::SidecarSetup;

type Records = Arc<Mutex<Vec<String>>>;

/// Longer than the interval of the keep-alive probes on captured connections.
pub(crate) const LATE_ANSWER_AFTER: Duration = Duration::from_secs(30);

/// The behavior of an application.
#[derive(Debug, Clone, Copy)]
enum AppBehavior {
    /// Returns the request, with the header that has the client's identity.
    Request,
    /// Sends one line first, and closes.
    Banner,
    /// Responds to each request with the address of its client.
    ClientAddress,
    /// Sends the address of its client as a line, and closes.
    ClientAddressLine,
    /// Sends one line, [`LATE_ANSWER_AFTER`] the end of its input.
    LateAnswer,
    /// A fixed response.
    Fixed(&'static str),
    /// A proxy that responds to CONNECT and then acts as the server.
    Proxy,
}

/// The applications of a pod, by port.
pub(crate) struct Apps(Vec<(u16, AppBehavior)>);

impl Apps {
    pub(crate) fn none() -> Self {
        Self(Vec::new())
    }

    pub(crate) fn server() -> Self {
        let request = AppBehavior::Request;
        let banner = AppBehavior::Banner;
        Self(vec![
            (9080, request),
            (7777, request),
            (7778, request),
            (3306, banner),
            (7000, banner),
            (7100, AppBehavior::ClientAddress),
            (7101, AppBehavior::ClientAddressLine),
            (7200, AppBehavior::LateAnswer),
            (15020, AppBehavior::Fixed("admin")),
        ])
    }

    pub(crate) fn outside() -> Self {
        Self(vec![
            (8080, AppBehavior::Request),
            (80, AppBehavior::Request),
            (2525, AppBehavior::Banner),
            (7200, AppBehavior::LateAnswer),
            (3128, AppBehavior::Proxy),
        ])
    }
}

/// Runs until it is dropped.
pub(crate) struct Pod {
    records: Records,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<std::thread::JoinHandle<()>>,
}

impl Pod {
    pub(crate) fn apps_only(network: &TestNetwork, host: TestHost, apps: Apps) -> Self {
        Self::start(network, host, apps, None)
    }

    pub(crate) fn with_sidecar(network: &TestNetwork, host: TestHost, apps: Apps, setup: SidecarSetup) -> Self {
        Self::start(network, host, apps, Some(setup))
    }

    fn start(network: &TestNetwork, host: TestHost, apps: Apps, setup: Option<SidecarSetup>) -> Self {
        let records = Records::default();
        let (stop, stopped) = oneshot::channel();
        let (ready, started) = mpsc::channel();
        let namespace = network.namespace(host);
        let written = records.clone();
        let thread = std::thread::spawn(move || {
            enter(&namespace);
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(async move {
                apps.0.into_iter().for_each(|(port, behavior)| serve(port, behavior));
                let keep = setup.map(|known| sidecar(host, known, written));
                ready.send(()).unwrap();
                let _stopped = stopped.await;
                drop(keep);
            });
        });
        started.recv().unwrap();
        Self { records, stop: Some(stop), thread: Some(thread) }
    }

    /// What its sidecar recorded: `authority cluster mtls=… error`.
    pub(crate) fn records(&self) -> Vec<String> {
        self.records.lock().clone()
    }

    /// The first record with this text, once it is written.
    pub(crate) fn record(&self, text: &str) -> String {
        let end = Instant::now() + Duration::from_secs(20);
        loop {
            let records = self.records();
            if let Some(record) = records.iter().find(|record| record.contains(text)) {
                return record.clone();
            }
            assert!(Instant::now() < end, "no record with {text:?}: {records:#?}");
            std::thread::yield_now();
        }
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        drop(self.stop.take());
        let panicked = self.thread.take().is_some_and(|thread| thread.join().is_err());
        assert!(!panicked || std::thread::panicking(), "a pod panicked");
    }
}

/// The engines of a sidecar, wired as its process wires them.
fn sidecar(host: TestHost, setup: SidecarSetup, records: Records) -> watch::Sender<Arc<mesh::model::View>> {
    let (keep, directory) = watch::channel(Arc::new(setup.view));
    let recorder = Recorder::new(Metrics::default(), move |record| {
        let error = record.error.clone().unwrap_or_default();
        let text = format!("{} {} mtls={} {error}", record.authority, record.upstream_cluster, record.mutual_tls);
        records.lock().push(text);
    });
    let life = Lifecycle::default();
    let dialer = Dialer::marked(1337);
    let outbound = Outbound::start(OutboundConfig {
        directory: Arc::new(directory.clone()),
        credentials: setup.credentials.clone(),
        resolver: Arc::new(SystemResolver),
        recorder: recorder.clone(),
        life: life.clone(),
        namespace: Namespace::new("default").unwrap(),
        dialer,
    });
    let address = IpAddr::from([10, 77, 0, host.number()]);
    let inbound = Inbound::start(InboundConfig {
        unmeshed_server: None,
        host_hops: std::collections::BTreeMap::new(),
        directory: Arc::new(directory),
        credentials: setup.credentials,
        recorder,
        life: life.clone(),
        limits: ListenerLimits::default(),
        ports: Vec::new(),
        application: Some(Application {
            address,
            reserved: [15001, 15006, 15008, 15020, 15021].into(),
            mode: setup.interception,
        }),
        policy_enforcer: PolicyEnforcer::new(outbound.own_calls(), Default::default()),
        dialer,
    });
    let transparent = TransparentProxy::new(outbound, inbound.clone(), life);
    for listener in listen_on_all_addresses(15001).unwrap() {
        let transparent = transparent.clone();
        tokio::spawn(async move { transparent.serve_outbound(listener).await });
    }
    for listener in listen_on_all_addresses(15006).unwrap() {
        let transparent = transparent.clone();
        tokio::spawn(async move { transparent.serve_inbound(listener).await });
    }
    for listener in listen_on_all_addresses(15008).unwrap() {
        let inbound = inbound.clone();
        tokio::spawn(async move { inbound.serve_mtls(listener).await });
    }
    keep
}

fn serve(port: u16, behavior: AppBehavior) {
    for listener in listen_on_all_addresses(port).unwrap() {
        tokio::spawn(accept(listener, behavior));
    }
}

async fn accept(listener: TcpListener, behavior: AppBehavior) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(async move {
            // A client may close at any time.
            let _gone = answer(stream, behavior).await;
        });
    }
}

async fn answer(mut stream: TcpStream, behavior: AppBehavior) -> std::io::Result<()> {
    match behavior {
        AppBehavior::Banner => {
            stream.write_all(b"banner\n").await?;
            stream.shutdown().await?;
            // Until the client has read it.
            stream.read_to_end(&mut Vec::new()).await.map(drop)
        }
        AppBehavior::Request => loop {
            let Some(head) = head(&mut stream).await? else { return Ok(()) };
            if head.to_ascii_lowercase().contains("upgrade: websocket") {
                stream.write_all(b"HTTP/1.1 101 Go on\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n").await?;
                let (mut read, mut write) = stream.split();
                return tokio::io::copy(&mut read, &mut write).await.map(drop);
            }
            respond(&mut stream, &head).await?;
        },
        AppBehavior::ClientAddress => {
            let client = stream.peer_addr()?.ip().to_string();
            while head(&mut stream).await?.is_some() {
                respond(&mut stream, &client).await?;
            }
            Ok(())
        }
        AppBehavior::ClientAddressLine => stream.write_all(format!("{}\n", stream.peer_addr()?.ip()).as_bytes()).await,
        AppBehavior::LateAnswer => {
            stream.read_to_end(&mut Vec::new()).await?;
            tokio::time::sleep(LATE_ANSWER_AFTER).await;
            stream.write_all(b"done").await
        }
        AppBehavior::Fixed(text) => {
            head(&mut stream).await?;
            respond(&mut stream, text).await
        }
        AppBehavior::Proxy => {
            let request = head(&mut stream).await?.unwrap_or_default();
            assert!(request.starts_with("CONNECT example.invalid:80 "), "{request}");
            stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
            head(&mut stream).await?;
            respond(&mut stream, "tunnelled").await
        }
    }
}

async fn head(stream: &mut TcpStream) -> std::io::Result<Option<String>> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        match stream.read_u8().await {
            Ok(byte) => head.push(byte),
            Err(_) if head.is_empty() => return Ok(None),
            Err(error) => return Err(error),
        }
    }
    Ok(Some(String::from_utf8_lossy(&head).into_owned()))
}

async fn respond(stream: &mut TcpStream, text: &str) -> std::io::Result<()> {
    let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", text.len());
    stream.write_all((head + text).as_bytes()).await
}
