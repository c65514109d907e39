//! The options of `hubctl dashboard`.

use clap::{Args, ValueEnum};

#[derive(Debug, Args)]
pub(crate) struct Dashboard {
    /// Forward a port to this add-on instead of serving the console
    #[arg(value_enum)]
    pub(crate) addon: Option<Addon>,
    /// Local port; 0 picks a free one [default: the add-on's port, 20001 for the console, or a free port if that is
    /// taken]
    #[arg(short, long)]
    pub(crate) port: Option<u16>,
    /// Namespace of the add-on [default: isthmus-system, then istio-system]
    #[arg(short, long, requires = "addon")]
    pub(crate) namespace: Option<String>,
    /// Only print the address
    #[arg(long)]
    pub(crate) no_browser: bool,
}

/// A monitoring tool that runs in a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Addon {
    /// Prometheus
    Prometheus,
    /// Grafana
    Grafana,
    /// Jaeger
    Jaeger,
    /// Kiali, or the console if Kiali is not installed
    Kiali,
}
