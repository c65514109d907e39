//! `isthmus-sidecar capture apply|print|wait|remove`.

use std::io::Write as _;
use std::path::PathBuf;

use anyhow::{Context as _, bail};
use clap::{Args, Subcommand};
use proxy::inbound::InterceptionMode;
use sidecar::capture::{self, Backend, Options, Setting};
use sidecar::{Config, DnsCapture};

/// What to do with the ruleset.
#[derive(Debug, Subcommand)]
pub(crate) enum Verb {
    /// Apply the ruleset to the current network namespace, replacing any previous ruleset.
    Apply(CaptureArguments),
    /// Print the ruleset in the format that `nft -f -` reads, or `iptables-restore` with such a --backend.
    Print(CaptureArguments),
    /// Wait until another process has applied the ruleset with --validation. Needs no privileges.
    Wait(CaptureArguments),
    /// Remove the ruleset from the current network namespace.
    Remove {
        /// Ignored; accepted so that all subcommands can be called with the same --config.
        #[arg(long)]
        config: Option<PathBuf>,
    },
}

/// Select the traffic to capture. Flags take precedence over annotations.
#[derive(Debug, Args)]
pub(crate) struct CaptureArguments {
    /// Path of the sidecar's configuration file, which must have a `capture` section.
    #[arg(long)]
    config: PathBuf,
    /// Read the pod's annotations from this file: a YAML map, or a downward API volume file.
    #[arg(long)]
    annotations: Option<PathBuf>,
    /// Capture these destinations: comma-separated CIDR ranges, * for all (the default), or empty for none.
    #[arg(long)]
    include_outbound_ip_ranges: Option<String>,
    /// Do not capture these destinations (comma-separated CIDR ranges).
    #[arg(long)]
    exclude_outbound_ip_ranges: Option<String>,
    /// Capture these application ports: comma-separated, * for all (the default), or empty for none.
    #[arg(long)]
    include_inbound_ports: Option<String>,
    /// Do not capture these application ports.
    #[arg(long)]
    exclude_inbound_ports: Option<String>,
    /// Capture these destination ports, even outside the included IP ranges.
    #[arg(long)]
    include_outbound_ports: Option<String>,
    /// Do not capture these destination ports.
    #[arg(long)]
    exclude_outbound_ports: Option<String>,
    /// Do not capture traffic on these interfaces.
    #[arg(long)]
    exclude_interfaces: Option<String>,
    /// Treat traffic that arrives on these virtual machine interfaces as outbound.
    #[arg(long)]
    kubevirt_interfaces: Option<String>,
    /// Do not capture connections from these user IDs.
    #[arg(long)]
    proxy_uid: Option<String>,
    /// Do not capture connections from these group IDs.
    #[arg(long)]
    proxy_gid: Option<String>,
    /// Capture UDP, like `capture.udp: true`. Unless the file sets `dns`, queries to the system's name server are not
    /// captured.
    #[arg(long)]
    capture_udp: bool,
    /// Redirect queries to the name servers of /etc/resolv.conf to a sidecar that runs with the same flag.
    #[arg(long, value_name = "SHIM", env = "ISTHMUS_CAPTURE_DNS")]
    capture_dns: Option<String>,
    /// How to load the rules: nftables, iptables-nft, iptables-legacy, or auto for the first that works (the default).
    #[arg(long)]
    backend: Option<String>,
    /// Override `capture.interception_mode`: REDIRECT or TPROXY.
    #[arg(long, value_name = "MODE")]
    interception_mode: Option<InterceptionMode>,
    /// Add the rule that lets `capture wait` detect the ruleset.
    #[arg(long)]
    validation: bool,
}

impl CaptureArguments {
    fn flags(&self) -> [(&'static str, Setting, &Option<String>); 11] {
        [
            ("--include-outbound-ip-ranges", Setting::IncludeOutboundIpRanges, &self.include_outbound_ip_ranges),
            ("--exclude-outbound-ip-ranges", Setting::ExcludeOutboundIpRanges, &self.exclude_outbound_ip_ranges),
            ("--include-inbound-ports", Setting::IncludeInboundPorts, &self.include_inbound_ports),
            ("--exclude-inbound-ports", Setting::ExcludeInboundPorts, &self.exclude_inbound_ports),
            ("--include-outbound-ports", Setting::IncludeOutboundPorts, &self.include_outbound_ports),
            ("--exclude-outbound-ports", Setting::ExcludeOutboundPorts, &self.exclude_outbound_ports),
            ("--exclude-interfaces", Setting::ExcludeInterfaces, &self.exclude_interfaces),
            ("--kubevirt-interfaces", Setting::VirtualInterfaces, &self.kubevirt_interfaces),
            ("--backend", Setting::Backend, &self.backend),
            ("--proxy-uid", Setting::ProxyUid, &self.proxy_uid),
            ("--proxy-gid", Setting::ProxyGid, &self.proxy_gid),
        ]
    }

    fn options(&self) -> anyhow::Result<Options> {
        let mut config = Config::load(&self.config)?;
        if self.capture_udp {
            capture_udp(&mut config)?;
        }
        set_interception_mode(&mut config, self.interception_mode)?;
        let Some(mut options) = config.capture_options() else {
            bail!(
                "{} has no section `capture`\nhint: add `capture: {{}}`, which uses Istio's ports by default",
                self.config.display()
            );
        };
        options.validation = self.validation;
        if self.capture_udp && options.resolver.is_none() {
            options.resolver = capture::name_server_addresses(&resolv_conf()).next();
        }
        if self.capture_dns.as_ref().is_some_and(|shim| !shim.is_empty()) {
            options.name_servers = capture::name_servers(&resolv_conf());
        }
        if let Some(path) = &self.annotations {
            let text = std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
            options.annotate(&capture::read_annotations(&text)?)?;
        }
        for (flag, setting, value) in self.flags() {
            if let Some(value) = value {
                options.set(setting, flag, value)?;
            }
        }
        if options.mark.is_none() && options.proxy_uids.is_empty() && options.proxy_gids.is_empty() {
            bail!(
                "the sidecar's own connections would be captured too\nhint: remove `capture.mark: 0`, or pass \
                 --proxy-uid"
            );
        }
        if options.client_addresses && options.mark == Some(capture::UDP_MARK) {
            bail!(
                "capture.mark: interceptionMode TPROXY uses the mark {}\nhint: choose another mark",
                capture::UDP_MARK
            );
        }
        Ok(options)
    }
}

/// What the flag `--capture-udp` does to the configuration.
pub(crate) fn capture_udp(config: &mut Config) -> anyhow::Result<()> {
    match &mut config.capture {
        None => bail!("--capture-udp needs a section `capture` in the file\nhint: add `capture: {{}}`"),
        Some(section) if section.mark == Some(capture::UDP_MARK) => {
            bail!("capture.mark: {} is reserved for captured datagrams\nhint: choose another mark", capture::UDP_MARK)
        }
        Some(section) => section.udp = true,
    }
    Ok(())
}

/// Applies the flag `--interception-mode` to the configuration.
pub(crate) fn set_interception_mode(config: &mut Config, mode: Option<InterceptionMode>) -> anyhow::Result<()> {
    let Some(mode) = mode else { return Ok(()) };
    let missing = "--interception-mode needs a section `capture` in the file\nhint: add `capture: {}`";
    config.capture.as_mut().context(missing)?.mode = mode;
    Ok(())
}

/// Applies the flag `--capture-dns` to the configuration. An empty value turns it off.
pub(crate) fn capture_dns(config: &mut Config, shim: Option<String>) {
    let shim = shim.filter(|shim| !shim.is_empty());
    config.dns_capture = shim.map(|shim| DnsCapture { shim, name_servers: capture::name_servers(&resolv_conf()) });
}

fn resolv_conf() -> String {
    std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default()
}

/// Runs one of the verbs.
pub(crate) fn capture(verb: &Verb) -> anyhow::Result<()> {
    match verb {
        Verb::Apply(arguments) => {
            let backend = capture::apply(&arguments.options()?)?;
            if backend != Backend::Nftables {
                writeln!(std::io::stderr(), "the capture rules were applied with {}", backend.as_str())?;
            }
        }
        Verb::Print(arguments) => std::io::stdout().write_all(capture::print(&arguments.options()?).as_bytes())?,
        Verb::Wait(arguments) => {
            // A mistake in the annotations is said here, in the pod: the node cannot apply them either.
            let options = arguments.options()?;
            telemetry::init_logging("sidecar");
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let waited = runtime.block_on(capture::wait_until_applied(&options));
            waited
                .context("cannot listen on capture.outbound_port\nhint: run this command before the sidecar starts")?;
        }
        Verb::Remove { config: _ } => capture::remove()?,
    }
    Ok(())
}
