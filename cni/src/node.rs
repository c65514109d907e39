//! The node agent: keeps the plugin installed, and answers it.

use std::fs::{File, Permissions};
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, Client};
use telemetry::{Admin, Readiness, Registry, Shutdown};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};

use crate::plugin::{NewPod, SOCKET, TIMEOUT};
use crate::{capture, conflist, install, repair};

/// Where the pod has the node's directories of plugins and of networks.
const BIN_DIR: &str = "/host/bin";
const CONF_DIR: &str = "/host/net.d";
/// Interval between checks of the CNI configuration, which the network's own agent may rewrite at any time.
const INTERVAL: Duration = Duration::from_secs(2);
/// Maximum size of the plugin's request line, in bytes.
const REQUEST_MAX: u64 = 4096;

#[derive(Debug, clap::Parser)]
#[command(
    name = "isthmus-cni",
    version,
    about = "Set up traffic capture for the pods on one node; deployed by `hubctl install`"
)]
pub(crate) struct Arguments {
    /// Name of the Kubernetes node.
    #[arg(long)]
    node: String,
    /// Path of the CNI plugin directory on the node. Mount it at /host/bin, and the CNI configuration directory at
    /// /host/net.d.
    #[arg(long, value_name = "DIR")]
    bin_dir: PathBuf,
    /// `ip:port` for health checks and metrics.
    #[arg(long, default_value = "[::]:15020")]
    admin: SocketAddr,
}

/// Runs until it is signalled to stop, then removes the plugin from the node's configuration.
pub(crate) async fn run(arguments: Arguments) -> Result<()> {
    let shutdown = Shutdown::on_signals().context("cannot install signal handlers")?;
    let client =
        apiserver::infer().await.context("cannot find the Kubernetes API server\nhint: run this binary in a pod")?;
    std::fs::write(capture::CONFIG_FILE, injection::SIDECAR_CONFIG).context(capture::CONFIG_FILE)?;
    copy_plugin(&arguments.bin_dir)?;
    let listener = listen().context(SOCKET)?;
    let admin = telemetry::listen(arguments.admin).await.context("--admin")?;
    telemetry::spawn(Admin::new(Registry::new("cni"), Readiness::new()).serve(admin, shutdown.clone()));
    let work = async {
        tokio::join!(
            keep_configured(&arguments.bin_dir),
            serve(listener, &client),
            repair::run(client.clone(), &arguments.node)
        )
    };
    shutdown.draining().run_until_cancelled(Box::pin(work)).await;
    conflist::remove(Path::new(CONF_DIR))
}

fn listen() -> std::io::Result<UnixListener> {
    // Remove the socket left by the previous pod.
    let _ = std::fs::remove_file(SOCKET);
    let listener = UnixListener::bind(SOCKET)?;
    std::fs::set_permissions(SOCKET, Permissions::from_mode(0o600))?;
    Ok(listener)
}

fn copy_plugin(bin_dir: &Path) -> Result<()> {
    install::install(Path::new(BIN_DIR), bin_dir).context("the plugin cannot be copied to the node")
}

/// An entry without its program would keep every pod of the node from starting.
fn configure(bin_dir: &Path) -> Result<Option<PathBuf>> {
    if !install::is_installed(Path::new(BIN_DIR))
        && let Err(error) = copy_plugin(bin_dir)
    {
        return conflist::remove(Path::new(CONF_DIR)).and(Err(error));
    }
    conflist::add(Path::new(CONF_DIR), Path::new(BIN_DIR))
}

async fn keep_configured(bin_dir: &Path) {
    let mut said = String::new();
    loop {
        match configure(bin_dir).map_err(|error| format!("{error:#}")) {
            Ok(None) => {}
            Ok(Some(file)) => tracing::info!(file = %file.display(), "added the plugin to the CNI configuration"),
            Err(error) if error == said => {}
            Err(error) => {
                tracing::warn!(error, "the plugin is not in use");
                said = error;
            }
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn serve(listener: UnixListener, client: &Client) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            tokio::time::sleep(INTERVAL).await;
            continue;
        };
        let answering = Box::pin(tokio::time::timeout(TIMEOUT, answer(stream, client.clone())));
        telemetry::spawn(async move {
            if let Err(error) = answering.await.unwrap_or_else(|late| Err(late.into())) {
                tracing::warn!(error = format!("{error:#}"), "cannot set up capture for a new pod");
            }
        });
    }
}

async fn answer(mut stream: UnixStream, client: Client) -> Result<()> {
    let plugin = stream.peer_cred()?.pid().context("cannot identify the plugin's process")?;
    let mut line = String::new();
    BufReader::new((&mut stream).take(REQUEST_MAX)).read_line(&mut line).await?;
    let NewPod { namespace, name, uid, descriptor } = serde_json::from_str(&line)?;
    let network = File::open(format!("/proc/{plugin}/fd/{descriptor}")).context("the pod's network namespace")?;
    let pod = Api::<Pod>::namespaced(client, &namespace).get(&name).await?;
    // Init containers before ours would have no network until the sidecar runs; such a pod is captured when it waits.
    if capture::validation_index(&pod) == Some(0) && (uid.is_none() || uid == pod.metadata.uid) {
        capture::apply(&pod, network).await.with_context(|| format!("{namespace}/{name}"))?;
        tracing::info!(namespace, pod = name, "captured a new pod");
    }
    Ok(())
}
