//! The command line.

use std::path::PathBuf;

use clap::{Parser, ValueEnum};

use crate::distance::{DEFAULT_LINKS, Link};

/// Measures Isthmus beside Envoy in network namespaces of this machine; needs root. Prints tables, and writes them as
/// Markdown, JSON and SVG.
///
/// It builds the programs for release, unless ISTHMUS_TEST_PROGRAMS names a directory that has them.
#[derive(Parser, Clone)]
#[command(name = "cargo compare")]
pub(crate) struct Arguments {
    /// What to measure.
    #[arg(default_values = ["pair", "wan"])]
    pub(crate) parts: Vec<Part>,
    /// How often each case runs.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) rounds: u32,
    /// How long one run takes.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) seconds: u64,
    /// Worker threads of every proxy.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=64))]
    pub(crate) workers: u8,
    /// Only the cases whose name, as in the first column, contains one of these texts.
    #[arg(long, value_name = "TEXT")]
    only: Vec<String>,
    /// Rates of the WAN.
    #[arg(long, default_values = ["20mbit", "100mbit"])]
    pub(crate) rate: Vec<String>,
    /// Its loss in each direction.
    #[arg(long, default_values = ["0%", "1%"])]
    pub(crate) loss: Vec<String>,
    /// Further conditions of the WAN, such as `reorder=1%` or `jitter=2ms`.
    #[arg(long, value_name = "KEY=VALUE", conflicts_with = "write_docs")]
    pub(crate) condition: Vec<String>,
    /// For `distance`: a round trip, and optionally a loss and a rate, such as `80ms,1%,100mbit`; each is a case.
    #[arg(long, default_values = DEFAULT_LINKS)]
    pub(crate) link: Vec<Link>,
    /// For `distance`: how long the callers are idle before their last request.
    #[arg(long, value_name = "SECONDS", default_value_t = 45)]
    pub(crate) idle: u64,
    /// A section `tunnel` with which the gateways are restarted, such as `{congestion: cubic}`; each is a case.
    #[arg(long, value_name = "YAML")]
    pub(crate) tunnel: Vec<String>,
    /// On the WAN, nothing but one download.
    #[arg(long, conflicts_with = "write_docs")]
    pub(crate) bulk_only: bool,
    /// Keep a profile of the proxies for each case of the first round, for `perf report`. It slows them down.
    #[arg(long)]
    pub(crate) profile: bool,
    /// Build only the sidecar and the gateway, optimised and incrementally, and take the other programs from the dev
    /// build. For `pair`, `wan`, `distance`, `databases`, `unmeshed`, `zones`, `long`, `ingress`, `incidents`, `stalls` and
    /// `instructions`; the figures are not for publication.
    #[arg(long, conflicts_with = "write_docs")]
    pub(crate) quick: bool,
    /// Build the sidecar and the gateway as they are published, with link-time and profile-guided optimisation.
    #[arg(long, conflicts_with_all = ["quick", "check"])]
    pub(crate) published: bool,
    /// For `ingress`: let the kernel choose the CPUs. By default the proxy has its own, and clients and server share another.
    #[arg(long, conflicts_with = "write_docs")]
    pub(crate) unpinned: bool,
    /// For `instructions`: fail if a count exceeds the published one by more than 3%.
    #[arg(long, conflicts_with_all = ["write_docs", "quick"])]
    pub(crate) check: bool,
    /// For `agent`: the path of Istio's `pilot-discovery`, which is then measured on the same API server.
    #[arg(long, value_name = "PATH")]
    pub(crate) istiod: Option<PathBuf>,
    /// For `agent`: the number of Services in the smaller layouts. The larger layouts have ten times as many.
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u16).range(125..=5000))]
    pub(crate) services: u16,
    /// Where results and profiles go [default: target/compare].
    #[arg(long, value_name = "DIR")]
    output: Option<PathBuf>,
    /// Also replace the tables in docs/benchmarks.md, and the files in docs/benchmarks.
    #[arg(long, conflicts_with_all = ["only", "profile"])]
    pub(crate) write_docs: bool,
}

/// One measurement, on a fleet of its own.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Part {
    /// Two sidecars in one cluster.
    Pair,
    /// Two clusters with 80 ms between them: gateways, beside Envoy's SNI passthrough.
    Wan,
    /// Two clusters, 2 to 240 ms apart: responses and uploads of all sizes, beside Envoy over CUBIC and over BBR.
    Distance,
    /// Pools of connections to PostgreSQL and Redis, WebSockets and gRPC streams, between clusters 2 to 80 ms apart.
    Databases,
    /// Two clusters without delay or limit, beside quinn alone too.
    Fast,
    /// Calls between two pods without sidecars in those clusters, beside two Envoys with mutual TLS.
    Unmeshed,
    /// One download between them, with 1 ms between the client's sidecar and its gateway.
    Zones,
    /// One download between them over a link of 250 ms and 1 Gbit/s.
    Long,
    /// The DNS shim, beside unbound and a bare loop on hickory.
    Dns,
    /// The agent on an API server: the cost of a change, compared with istiod, and the load of 1,000 clients.
    Agent,
    /// One event in a mesh with 2,000 exports, beside one with 20, and the wake-ups of idle processes.
    Cost,
    /// An ingress gateway that terminates TLS, beside nginx and HAProxy too.
    Ingress,
    /// A gateway with thousands of routes, and its agent on an API server.
    Routes,
    /// Rate limits that 3 and 10 ingress gateways share.
    Limits,
    /// Overloaded, slow and failing pods beside an idle cluster, with Envoy's load-aware policy too. A run takes at least 30 s.
    Incidents,
    /// Links, gateways and pods that fall silent, beside Envoy with and without health checks. A run takes at least 12 s.
    Stalls,
    /// An outbound-only cluster beside a reachable one, a machine member, and one gateway with 200 idle sites.
    Sites,
    /// Instructions and allocations of a proxy for one request, by callgrind; little depends on the machine's load.
    Instructions,
}

impl Part {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Pair => "pair",
            Self::Wan => "wan",
            Self::Distance => "distance",
            Self::Databases => "databases",
            Self::Fast => "fast",
            Self::Unmeshed => "unmeshed",
            Self::Zones => "zones",
            Self::Long => "long",
            Self::Dns => "dns",
            Self::Agent => "agent",
            Self::Cost => "cost",
            Self::Ingress => "ingress",
            Self::Routes => "routes",
            Self::Limits => "limits",
            Self::Incidents => "incidents",
            Self::Stalls => "stalls",
            Self::Sites => "sites",
            Self::Instructions => "instructions",
        }
    }

    /// Whether the sidecar and the gateway are the only programs of this workspace whose speed the part reports.
    pub(crate) fn measures_only_proxies(self) -> bool {
        matches!(
            self,
            Self::Pair
                | Self::Wan
                | Self::Distance
                | Self::Databases
                | Self::Unmeshed
                | Self::Zones
                | Self::Long
                | Self::Ingress
                | Self::Incidents
                | Self::Stalls
                | Self::Instructions
        )
    }

    pub(crate) fn runs_on_loopback(self) -> bool {
        matches!(self, Self::Agent | Self::Cost | Self::Ingress | Self::Routes | Self::Incidents | Self::Limits)
    }

    /// The page that shows the part's tables, relative to the repository.
    pub(crate) fn page(self) -> &'static str {
        if self == Self::Instructions { "docs/development/benchmarks.md" } else { "docs/benchmarks.md" }
    }
}

impl Arguments {
    pub(crate) fn lasting_at_least(&self, seconds: u64) -> Self {
        Self { seconds: self.seconds.max(seconds), ..self.clone() }
    }

    pub(crate) fn lasting(&self, seconds: u64) -> Self {
        Self { seconds, ..self.clone() }
    }

    /// Returns these arguments without `--only`, to run every case of a group that `--only` has selected as a whole.
    pub(crate) fn without_filter(&self) -> Self {
        Self { only: Vec::new(), ..self.clone() }
    }

    pub(crate) fn wants(&self, case: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|text| case.contains(text))
    }

    /// The training for the stored profile runs as root on a machine that makes releases, so it must not start Envoy's wheel.
    pub(crate) fn needs_peers(&self) -> bool {
        let is_trained = |part: &Part| matches!(part, Part::Pair | Part::Fast | Part::Ingress | Part::Unmeshed);
        self.only != ["Isthmus"] || !self.parts.iter().all(is_trained)
    }

    pub(crate) fn output(&self) -> PathBuf {
        self.output.clone().unwrap_or_else(|| crate::programs::target().join("compare"))
    }
}
