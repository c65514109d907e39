//! Loads the rules into the current network namespace with the first backend that works.

use std::fs::File;
use std::process::Command;

use capture_options::{Backend, Options};

use super::iptables::{Family, Tables};
use super::program::run;
use super::{nft, routes};

/// Where legacy iptables takes a lock.
const LOCK_FILE: &str = "/run/xtables.lock";

/// Why the rules were not changed.
#[derive(Debug, thiserror::Error)]
pub enum CaptureError {
    /// No backend works.
    #[error(
        "the capture rules were rejected, nothing was changed:{failures}\nhint: capture needs `nft` or iptables, \
         CAP_NET_ADMIN in this network namespace (iptables-legacy also CAP_NET_RAW), and a kernel with NAT (for UDP \
         also TPROXY; for interceptionMode TPROXY also conntrack zones)"
    )]
    Rejected {
        /// A line for each backend that was tried.
        failures: String,
    },
    /// Marked packets cannot be routed to the sidecar.
    #[error(
        "cannot add the route to the sidecar for marked packets, nothing was changed: {output}\nhint: this needs \
         `ip` from iproute2 and CAP_NET_ADMIN in this network namespace; only `capture.udp: true` and \
         interceptionMode TPROXY need this route"
    )]
    Route {
        /// The output of `ip`, or why it could not be run.
        output: String,
    },
}

/// The rules as the chosen backend reads them; without a choice, those for `nft`.
pub fn print(options: &Options) -> String {
    let options = &with_global_addresses(options);
    if options.backend.is_none_or(|backend| backend == Backend::Nftables) {
        return nft::ruleset(options);
    }
    let rules = |family| Tables::default().transition_to(&Tables::of(options, family));
    format!("# iptables-restore --noflush\n{}# ip6tables-restore --noflush\n{}", rules(Family::V4), rules(Family::V6))
}

/// Replaces the rules, and returns the backend that did it. The route of marked packets comes first: it has no effect
/// before the rules mark them.
pub fn apply(options: &Options) -> Result<Backend, CaptureError> {
    if options.udp || options.client_addresses {
        routes::route_marked_packets().map_err(|output| CaptureError::Route { output })?;
    }
    let mut failures = String::new();
    for backend in Backend::ALL.into_iter().filter(|backend| options.backend.is_none_or(|only| only == *backend)) {
        if let Err(output) = replace_with_fallback(backend, options) {
            failures.push_str(&format!("\n  {}: {output}", backend.as_str()));
            continue;
        }
        for other in Backend::ALL.into_iter().filter(|other| *other != backend) {
            // Fails for a backend that does not work here, and therefore has no rules.
            let _ = replace(other, None);
        }
        routes::route_source_addresses();
        return Ok(backend);
    }
    Err(CaptureError::Rejected { failures })
}

/// Removes the rules of every backend. It is an error only if none of them works.
pub fn remove() -> Result<(), CaptureError> {
    let failure = |backend: Backend| replace(backend, None).err().map(|why| format!("\n  {}: {why}", backend.as_str()));
    if let Some(failures) = Backend::ALL.map(failure).into_iter().collect() {
        return Err(CaptureError::Rejected { failures });
    }
    routes::remove();
    Ok(())
}

fn with_global_addresses(options: &Options) -> Options {
    Options { global_addresses: true, ..options.clone() }
}

/// Replaces the rules, including the rules for global addresses. If that fails, tries again without the rules for
/// global addresses.
///
/// A pod must start even on a kernel without source NAT, because few applications need the global addresses of clients.
fn replace_with_fallback(backend: Backend, options: &Options) -> Result<(), String> {
    let Err(output) = replace(backend, Some(&with_global_addresses(options))) else { return Ok(()) };
    replace(backend, Some(options))?;
    tracing::warn!(output, "the application sees loopback addresses for clients with a global address");
    Ok(())
}

/// Without options it removes the rules.
fn replace(backend: Backend, options: Option<&Options>) -> Result<(), String> {
    match backend {
        Backend::Nftables => {
            run(Command::new("nft").args(["-f", "-"]), &options.map_or_else(nft::removal, nft::ruleset)).map(drop)
        }
        Backend::IptablesNft => replace_iptables("nft", options),
        Backend::IptablesLegacy => replace_iptables("legacy", options),
    }
}

/// Each family and table is a transaction of its own, so a failure puts the earlier rules back.
fn replace_iptables(variant: &'static str, options: Option<&Options>) -> Result<(), String> {
    let mut changed = Vec::new();
    for family in [Family::V4, Family::V6] {
        let iptables = Iptables { variant, family };
        let outcome = iptables.save().and_then(|before| {
            changed.push((iptables, before));
            iptables.set(&options.map(|options| Tables::of(options, family)).unwrap_or_default())
        });
        match outcome {
            // Kernels that lack NAT for IPv6 are common where pods have no such address.
            Err(_) if family == Family::V6 && !has_ipv6_address() => {}
            Err(output) => {
                changed.iter().for_each(|(iptables, before)| drop(iptables.set(before)));
                return Err(output);
            }
            Ok(()) => {}
        }
    }
    Ok(())
}

/// The programs of one variant of iptables for one family.
#[derive(Clone, Copy)]
struct Iptables {
    variant: &'static str,
    family: Family,
}

impl Iptables {
    fn save(self) -> Result<Tables, String> {
        run(&mut self.command("save"), "").map(|saved| Tables::parse(&saved))
    }

    fn set(self, wanted: &Tables) -> Result<(), String> {
        let present = self.save()?;
        if present.is_empty() && wanted.is_empty() {
            return Ok(());
        }
        run(self.command("restore").args(["--noflush", "--wait", "30"]), &present.transition_to(wanted)).map(drop)
    }

    fn command(self, verb: &str) -> Command {
        let name = if self.family == Family::V4 { "iptables" } else { "ip6tables" };
        let mut command = Command::new(format!("{name}-{}-{verb}", self.variant));
        // A container has a read-only root, and nobody else changes the rules of its pod meanwhile.
        if self.variant == "legacy"
            && verb == "restore"
            && File::options().append(true).create(true).open(LOCK_FILE).is_err()
        {
            command.env("XTABLES_LOCKFILE", "/dev/null");
        }
        command
    }
}

/// Whether the namespace has a global IPv6 address, from which connections could bypass the sidecar.
fn has_ipv6_address() -> bool {
    let addresses = std::fs::read_to_string("/proc/self/net/if_inet6").unwrap_or_default();
    addresses.lines().any(|line| line.split_whitespace().nth(3) == Some("00"))
}
