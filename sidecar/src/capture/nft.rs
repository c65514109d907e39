//! Passes rulesets to the kernel, through `nft`, and the routes that they need, through `ip`.

use std::io::{self, Write as _};
use std::process::{Command, Stdio};

use capture_options::Options;
use dial::PLACEHOLDER_V6;

use super::ruleset::{UDP_MARK, removal, ruleset};

/// Why a ruleset was not applied.
#[derive(Debug, thiserror::Error)]
pub enum NftError {
    /// There is no `nft`.
    #[error("cannot run nft\nhint: install nftables; `isthmus-sidecar capture print` shows the ruleset")]
    Missing(#[source] io::Error),
    /// Writing to `nft` or reading its output failed.
    #[error("nft did not read the ruleset")]
    Io(#[source] io::Error),
    /// The kernel or `nft` rejected; nothing was changed.
    #[error(
        "nft rejected the ruleset, nothing was changed: {output}\nhint: capture needs CAP_NET_ADMIN in this \
         network namespace, and a kernel with nf_tables and NAT (for UDP also TPROXY; for interceptionMode \
         TPROXY also fib and conntrack zones)"
    )]
    Refused {
        /// The output of `nft`.
        output: String,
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

/// Applies the ruleset in the current network namespace, in one transaction. The route of marked packets to the
/// sidecar comes first: it has no effect before the ruleset marks them.
pub fn apply(options: &Options) -> Result<(), NftError> {
    if options.udp || options.client_addresses {
        route_marked_packets("-4").map_err(|output| NftError::Route { output })?;
        if let Err(output) = route_marked_packets("-6") {
            tracing::warn!(output, "marked IPv6 packets are not routed to the sidecar");
        }
    }
    nft(&ruleset(options))?;
    if let Err(output) = placeholder_route("replace") {
        tracing::warn!(output, "the application sees its own address for IPv6 clients, and not {PLACEHOLDER_V6}");
    }
    Ok(())
}

/// Removes it from the current network namespace, if it is there.
pub fn remove() -> Result<(), NftError> {
    nft(&removal())?;
    // Fails if there is no route.
    let _ = placeholder_route("delete");
    for family in ["-4", "-6"] {
        // Fails if there is no rule, or no `ip`: without `ip` none was made.
        let mark = UDP_MARK.to_string();
        let _ = ip(&[family, "rule", "delete", "fwmark", &mark, "lookup", &mark]);
        let _ = ip(&[family, "route", "flush", "table", &mark]);
    }
    Ok(())
}

/// Changes the route for responses to the sidecar's IPv6 source address. Istio assigns that address to the loopback interface,
/// where applications find it among their own addresses: PostgreSQL's `samehost` then matches every client.
fn placeholder_route(verb: &str) -> Result<(), String> {
    ip(&["-6", "route", verb, "local", &PLACEHOLDER_V6.to_string(), "dev", "lo"])
}

/// Routes marked packets of a family to the loopback interface, whatever their destination.
fn route_marked_packets(family: &str) -> Result<(), String> {
    let mark = UDP_MARK.to_string();
    ip(&[family, "route", "replace", "local", "default", "dev", "lo", "table", &mark])?;
    match ip(&[family, "rule", "add", "fwmark", &mark, "lookup", &mark]) {
        // The rule exists already.
        Err(output) if output.contains("File exists") => Ok(()),
        done => done,
    }
}

fn ip(words: &[&str]) -> Result<(), String> {
    let output = Command::new("ip").args(words).stdin(Stdio::null()).output().map_err(|error| error.to_string())?;
    if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()) }
}

fn nft(text: &str) -> Result<(), NftError> {
    let mut child = Command::new("nft")
        .args(["-f", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(NftError::Missing)?;
    let written = child.stdin.take().map_or(Ok(()), |mut stdin| stdin.write_all(text.as_bytes()));
    let output = child.wait_with_output().map_err(NftError::Io)?;
    if !output.status.success() {
        return Err(NftError::Refused { output: String::from_utf8_lossy(&output.stderr).trim().to_owned() });
    }
    written.map_err(NftError::Io)
}
