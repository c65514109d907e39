//! `isthmus-wan run`.

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use ipnet::IpNet;
use tokio::net::UnixListener;
use tokio::signal::unix::{SignalKind, signal};
use wan::{DeviceSpec, Emulator, LinkSpec, Namespace, parse_change, serve};

/// The environment variable with the log filter, as in every process of Isthmus.
const LOG_VARIABLE: &str = "ISTHMUS_LOG";

#[derive(Debug, Args)]
pub(super) struct Run {
    /// The left namespace: a name of `ip netns`, a path such as /proc/PID/ns/net, or `current`.
    #[arg(long)]
    left: Namespace,
    /// The right namespace.
    #[arg(long)]
    right: Namespace,
    /// Name of the device in the left namespace.
    #[arg(long, default_value = "wan0")]
    left_device: String,
    /// Name of the device in the right namespace.
    #[arg(long, default_value = "wan0")]
    right_device: String,
    /// Address of the left device with its prefix, such as 10.9.0.1/30; may be repeated.
    #[arg(long)]
    left_address: Vec<IpNet>,
    /// Address of the right device with its prefix.
    #[arg(long)]
    right_address: Vec<IpNet>,
    /// Additional prefix that the left namespace routes through the link; may be repeated.
    #[arg(long)]
    left_route: Vec<IpNet>,
    /// Additional prefix that the right namespace routes through the link.
    #[arg(long)]
    right_route: Vec<IpNet>,
    /// IP MTU of both devices, in bytes.
    #[arg(long, default_value_t = 1500, value_parser = clap::value_parser!(u16).range(552..))]
    mtu: u16,
    /// Path of the control socket for `set`, `show` and `rebind`; created as soon as the link is up.
    #[arg(long)]
    control: PathBuf,
    /// Seed for reproducible random decisions; if omitted, a random seed is chosen and logged.
    #[arg(long)]
    seed: Option<u64>,
    /// Initial conditions, in the syntax of `isthmus-wan set`; may be repeated.
    #[arg(long, value_name = "WORDS")]
    set: Vec<String>,
    /// Initial conditions as JSON, with the fields `both`, `left-to-right`, `right-to-left` and `nat`.
    #[arg(long, value_name = "JSON")]
    spec: Option<String>,
}

impl Run {
    pub(super) fn execute(&self) -> anyhow::Result<()> {
        let filter = std::env::var(LOG_VARIABLE).unwrap_or_else(|_| "info".to_owned());
        tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).with_ansi(false).init();
        let link = self.link()?;
        let seed = self.seed.unwrap_or_else(rand::random);
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_all().build().context("cannot start a runtime")?;
        runtime.block_on(self.link_up(link, seed))
    }

    fn link(&self) -> anyhow::Result<LinkSpec> {
        let mut link: LinkSpec = match &self.spec {
            Some(json) => LinkSpec::default().changed(&serde_json::from_str(json).context(
                "--spec is not a valid JSON object\nhint: write it like '{\"both\": {\"delay\": \"40ms\"}}'",
            )?)?,
            None => LinkSpec::default(),
        };
        for words in &self.set {
            link = link.changed(&parse_change(words.split_whitespace())?)?;
        }
        Ok(link)
    }

    async fn link_up(&self, link: LinkSpec, seed: u64) -> anyhow::Result<()> {
        // Before anything is created, so that a signal never leaves something behind.
        let mut terminate = signal(SignalKind::terminate()).context("cannot listen for SIGTERM")?;
        let mut interrupt = signal(SignalKind::interrupt()).context("cannot listen for SIGINT")?;
        let mut emulator = Emulator::start(&self.left_end(), &self.right_end(), link, seed)?;
        let handle = emulator.handle();
        let socket = Socket::bind(&self.control)?;
        tracing::info!(seed, left = %self.left, right = %self.right, control = %self.control.display(), "ready");
        tokio::select! {
            _ = terminate.recv() => tracing::info!("SIGTERM: shutting down the link"),
            _ = interrupt.recv() => tracing::info!("SIGINT: shutting down the link"),
            ended = emulator.ended() => ended.context("a device is gone\nhint: was its namespace deleted?")?,
            served = serve(socket.listener, handle) => served.context("the control socket failed")?,
        }
        Ok(())
    }

    fn left_end(&self) -> DeviceSpec {
        DeviceSpec {
            namespace: self.left.clone(),
            name: self.left_device.clone(),
            addresses: self.left_address.clone(),
            routes: self.left_route.clone(),
            mtu: self.mtu,
        }
    }

    fn right_end(&self) -> DeviceSpec {
        DeviceSpec {
            namespace: self.right.clone(),
            name: self.right_device.clone(),
            addresses: self.right_address.clone(),
            routes: self.right_route.clone(),
            mtu: self.mtu,
        }
    }
}

/// The control socket; dropping it removes its file.
struct Socket {
    listener: UnixListener,
    _file: Removed,
}

struct Removed(PathBuf);

impl Socket {
    fn bind(path: &Path) -> anyhow::Result<Self> {
        let context = || {
            format!("cannot listen at {}\nhint: choose another --control, in a directory that exists", path.display())
        };
        if std::os::unix::net::UnixStream::connect(path).is_ok() {
            anyhow::bail!("a link already listens at {}\nhint: choose another --control", path.display());
        }
        // A killed process leaves its socket; anything else there makes `bind` fail.
        if std::fs::symlink_metadata(path).is_ok_and(|found| is_socket(&found)) {
            std::fs::remove_file(path).with_context(context)?;
        }
        let listener = UnixListener::bind(path).with_context(context)?;
        Ok(Self { listener, _file: Removed(path.to_owned()) })
    }
}

fn is_socket(found: &std::fs::Metadata) -> bool {
    std::os::unix::fs::FileTypeExt::is_socket(&found.file_type())
}

impl Drop for Removed {
    fn drop(&mut self) {
        // The file may be removed already.
        let _ = std::fs::remove_file(&self.0);
    }
}
