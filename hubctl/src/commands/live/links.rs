//! `hubctl links`: the health and the traffic of each pair of clusters.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin_api::live::{Link, LinkState, LinkTransport, Path, Splicing};
use anyhow::Result;

use super::text::{self, bytes, bytes_per_second, escaped, milliseconds, percent};
use crate::cli::live::Links;
use crate::context::Context;
use crate::live;
use crate::output::{self, Table, note};

/// The most services in a row of the table.
const SERVICES_SHOWN: usize = 3;

/// Exit code 1 if a part of the mesh did not answer.
pub(crate) async fn run(context: &Context, options: Links) -> Result<u8> {
    let installation = context.installation().await?;
    let mut found = live::links(&installation, Duration::from_secs(options.window)).await;
    if let Some(cluster) = &options.cluster {
        found.links.retain(|link| link.from == *cluster || link.to == *cluster);
        if found.links.is_empty() {
            installation.cluster(cluster)?;
        }
    }
    let table = if options.paths { paths(&found.links) } else { links(&found.links) };
    output::print(context.output, &table, &found)?;
    if found.links.is_empty() && found.problems.is_empty() {
        note("no links\nhint: gateways connect to the clusters that they import services from; see `hubctl services`");
    }
    for link in found.links.iter().filter(|link| link.splicing == Splicing::Suggested) {
        note(&format!(
            "the link from {} to {} is short, clean and busy, so splicing would make it faster and save CPU\n\
             hint: set tunnel.splice_with on the gateways of both clusters, if an observer of the link may tell busy flows apart",
            escaped(&link.from),
            escaped(&link.to)
        ));
    }
    note_unreachable_services(&found.links);
    found.links.iter().filter(|link| link.state == LinkState::Degraded).for_each(note_bad_paths);
    for link in found.links.iter().filter(|link| link.state == LinkState::Down) {
        if let Some(error) = link.paths.iter().find_map(|path| path.last_error.as_ref()) {
            note(&escaped(&format!("the link from {} to {} is down: {error}", link.from, link.to)));
        }
    }
    Ok(text::report(&found.problems))
}

/// Names the gateways of the paths that make a link degraded.
fn note_bad_paths(link: &Link) {
    let note_those = |is_bad: fn(&Path) -> bool, what: &str, hint: &str| {
        let name = |it: &Path| format!("{}/{} -> {}/{}", link.from, it.gateway, link.to, it.remote_gateway);
        let names: Vec<_> = link.paths.iter().filter(|it| is_bad(it)).map(name).collect();
        if !names.is_empty() {
            note(&format!("{what} on {}\nhint: {hint}", escaped(&names.join(", "))));
        }
    };
    note_those(|path| path.lossy, "heavy packet loss", "unless the link is full, check the nodes of these gateways");
    note_those(|path| path.state == LinkState::Down, "no connection", "`hubctl check` shows the last error");
}

/// Names each gateway that cannot reach its pods once, however many paths lead to it.
fn note_unreachable_services(links: &[Link]) {
    let mut by_gateway: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    for link in links {
        for path in link.paths.iter().filter(|path| !path.unreachable_services.is_empty()) {
            let services = by_gateway.entry(format!("{}/{}", link.to, path.remote_gateway)).or_default();
            services.extend(path.unreachable_services.iter().map(String::as_str));
        }
    }
    for (gateway, services) in by_gateway {
        note(&format!(
            "{} cannot reach the pods of {}\nhint: check the node and the NetworkPolicies of that gateway",
            escaped(&gateway),
            escaped(&Vec::from_iter(services).join(", "))
        ));
    }
}

fn links(links: &[Link]) -> Table {
    let mut table = Table::new(&[
        "FROM",
        "TO",
        "STATE",
        "PATHS",
        "TRANSPORT",
        "RTT",
        "LOSS",
        "SENT",
        "RECEIVED",
        "DIALLED BY",
        "SERVICES",
    ]);
    for link in links {
        let up = link.paths.iter().filter(|path| path.state == LinkState::Up).count();
        let mut services: Vec<_> = link.services.iter().take(SERVICES_SHOWN).map(|it| escaped(&it.service)).collect();
        if link.services.len() > SERVICES_SHOWN {
            services.push(format!("{} more", link.services.len() - SERVICES_SHOWN));
        }
        table.row([
            escaped(&link.from),
            escaped(&link.to),
            state(link.state),
            format!("{up}/{}", link.paths.len()),
            transport(link.transport, link.splicing),
            milliseconds(link.rtt_ms),
            percent(link.loss_share),
            bytes_per_second(link.sent_bytes_per_second),
            bytes_per_second(link.received_bytes_per_second),
            link.paths.first().map(|path| dialler(link, path)).unwrap_or_default(),
            services.join(", "),
        ]);
    }
    table
}

fn paths(links: &[Link]) -> Table {
    let mut table = Table::new(&["FROM", "TO", "STATE", "TRANSPORT", "RTT", "LOSS", "MTU", "WINDOW", "DIALLED BY"]);
    for (link, path) in links.iter().flat_map(|link| link.paths.iter().map(move |path| (link, path))) {
        table.row([
            escaped(&format!("{}/{}", link.from, path.gateway)),
            escaped(&format!("{}/{}", link.to, path.remote_gateway)),
            state(path.state),
            transport(path.transport, path.splicing),
            milliseconds(path.rtt_ms),
            percent(path.loss_share),
            path.mtu.map(|mtu| mtu.to_string()).unwrap_or_default(),
            path.congestion_window_bytes.map(|window| bytes(window as f64)).unwrap_or_default(),
            dialler(link, path),
        ]);
    }
    table
}

fn dialler(link: &Link, path: &Path) -> String {
    match path.relays.is_empty() {
        true => escaped(if path.reverse { &link.to } else { &link.from }),
        false => escaped(&format!("both, via {}", path.relays.join(" or "))),
    }
}

fn state(state: LinkState) -> String {
    format!("{state:?}").to_lowercase()
}

fn transport(transport: Option<LinkTransport>, splicing: Splicing) -> String {
    let lanes = if splicing == Splicing::On { "+lanes" } else { "" };
    transport.map(|transport| format!("{transport:?}{lanes}").to_lowercase()).unwrap_or_default()
}
