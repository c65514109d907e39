//! `hubctl top`: the rows of `stat`, busiest first, again and again.

use std::io::IsTerminal as _;
use std::time::{Duration, Instant};

use admin_api::live::Rates;
use anyhow::Result;
use terminal_size::{Height, Width};

use super::columns::columns;
use super::grid::{self, Role};
use super::summary::{Row, Summary, summarize};
use super::text::{self, emit};
use crate::cli::live::{Grouping, Order, Top};
use crate::context::Context;
use crate::live;

/// How often the agents are looked up again: on Kubernetes, their pods get replaced.
const REDISCOVERY: Duration = Duration::from_secs(30);
/// The most problems on the screen.
const PROBLEMS_SHOWN: usize = 3;

/// It changes no mode of the terminal, so it can be interrupted at any time and leaves its last view on the screen.
pub(crate) async fn run(context: &Context, options: Top) -> Result<u8> {
    let is_terminal = std::io::stdout().is_terminal();
    let can_redraw = is_terminal
        && std::env::var_os("TERM").is_none_or(|name| name != "dumb")
        && anstyle_query::windows::enable_ansi_colors().unwrap_or(true);
    let (mut installation, mut discovered) = (context.installation().await?, Instant::now());
    let mut code = 0;
    for update in 0..options.count.unwrap_or(if is_terminal { u64::MAX } else { 1 }) {
        if update > 0 {
            tokio::time::sleep(Duration::from_secs(options.interval)).await;
        }
        if discovered.elapsed() > REDISCOVERY {
            (installation, discovered) = (context.current_installation().await.unwrap_or(installation), Instant::now());
        }
        let measured = live::measure(&installation, Duration::from_secs(options.window)).await;
        let mut summary = summarize(measured, options.by, &options.filter);
        summary.rows.sort_by(|a, b| weight(options.sort, b).total_cmp(&weight(options.sort, a)));
        code = u8::from(!summary.problems.is_empty());
        let shown = match terminal_size::terminal_size_of(std::io::stdout()).filter(|_| can_redraw) {
            _ if context.output.is_document() => text::streamed(context.output, &summary)?,
            Some((Width(width), Height(height))) => {
                redraw(&screen((options.by, options.sort), &summary, width.into(), height.into()))
            }
            None => {
                text::report(&summary.problems);
                format!(
                    "{}{}",
                    if update > 0 { "\n" } else { "" },
                    grid::table(&columns(options.by, &summary.rows)).render()
                )
            }
        };
        if !emit(&shown)? {
            break;
        }
    }
    Ok(code)
}

fn weight(order: Order, Row { rates, other_end, .. }: &Row) -> f64 {
    let errors = |rates: &Rates| rates.failures as f64 + rates.denied as f64;
    match order {
        Order::Rate => rates.requests_per_second,
        Order::Errors => errors(rates).max(other_end.as_ref().map_or(0.0, errors)).max(rates.retried as f64),
        Order::Latency => rates.p99_ms.unwrap_or_default(),
        Order::Bytes => rates.request_bytes_per_second + rates.response_bytes_per_second,
    }
}

/// The columns that show why rows are in this order.
fn titles_of(order: Order) -> &'static [&'static str] {
    match order {
        Order::Rate => &[],
        Order::Errors => &["DENIED", "FAILED"],
        Order::Latency => &["P99"],
        Order::Bytes => &["IN", "OUT"],
    }
}

/// The lines of a terminal of this size, without its last line, which the cursor needs.
fn screen((by, order): (Grouping, Order), summary: &Summary, width: usize, height: usize) -> Vec<String> {
    let problems = summary.problems.iter().take(PROBLEMS_SHOWN).map(text::warning);
    let rows = &summary.rows[..summary.rows.len().min(height.saturating_sub(4 + problems.len()))];
    // Not `sum`, which is -0.0 for no rows.
    let rate = summary.rows.iter().filter(|row| !row.extra).fold(0.0, |rate, row| rate + row.rates.requests_per_second);
    let title = format!(
        "{rate:.1} requests/s in the last {}s; {} of {} rows; press Ctrl-C to exit",
        summary.window_seconds,
        rows.len(),
        summary.rows.len()
    );
    let mut columns = columns(by, rows);
    columns.iter_mut().filter(|it| titles_of(order).contains(&it.title)).for_each(|it| it.role = Role::Essential);
    grid::fit(&mut columns, width.saturating_sub(1));
    let table = grid::table(&columns).render_within(None);
    let lines = [title].into_iter().chain(problems).chain([String::new()]).chain(table.lines().map(str::to_owned));
    lines.map(|line| line.chars().take(width.saturating_sub(1)).collect()).collect()
}

/// Overwrites the screen line by line, because clearing it first would flicker.
fn redraw(lines: &[String]) -> String {
    format!("\x1b[H{}\x1b[K\n\x1b[J", lines.join("\x1b[K\n"))
}

#[cfg(test)]
mod tests {
    use admin_api::live::{Counts, EdgeKey, Observer, Peer, Problem, Protocol};

    use super::*;
    use crate::cli::live::TrafficFilter;
    use crate::live::{Measured, Report};

    fn summary(by: Grouping, edges: impl Iterator<Item = EdgeKey>) -> Summary {
        let report = |edge| Report { edge, counts: Counts { requests: 10, ..Counts::default() }, seconds: 10 };
        let mut measured = Measured::default();
        measured.reports.extend(edges.map(report));
        summarize(measured, by, &TrafficFilter::default())
    }

    #[test]
    fn the_view_fits_the_terminal_and_has_no_control_characters() {
        let edges = (0..100).map(|number| EdgeKey { service: format!("\x1b[2J{number}"), ..EdgeKey::default() });
        let mut summary = summary(Grouping::Service, edges);
        summary.problems.push(Problem { cluster: "west".to_owned(), message: "no\nanswer".to_owned() });
        let lines = screen((Grouping::Service, Order::Rate), &summary, 60, 24);
        assert_eq!(lines.len(), 23);
        assert!(lines[0].starts_with("100.0 requests/s") && lines[0].contains("19 of 100 rows"), "{}", lines[0]);
        assert!(lines.iter().all(|line| line.len() < 60 && !line.contains(char::is_control)), "{lines:?}");
    }

    #[test]
    fn denials_and_what_retries_hide_are_shown_at_80_columns() {
        let peer = |name: &str| Peer { cluster: "east".into(), namespace: "default".into(), workload: name.into() };
        let report = |observer, to, protocol, counts| {
            let edge = EdgeKey { observer, source: peer("web"), destination: peer(to), protocol, ..EdgeKey::default() };
            Report { edge: EdgeKey { mtls: true, service: format!("default/{to}"), ..edge }, counts, seconds: 10 }
        };
        let mut measured = Measured::default();
        measured.reports.extend([
            report(Observer::Client, "api", Protocol::Http, Counts { requests: 10, retried: 15, ..Counts::default() }),
            report(Observer::Server, "api", Protocol::Http, Counts { requests: 25, failures: 15, ..Counts::default() }),
            report(Observer::Client, "db", Protocol::Tcp, Counts { connections: 7, denied: 7, ..Counts::default() }),
        ]);
        let summary = summarize(measured, Grouping::Edge, &TrafficFilter::default());
        let lines = screen((Grouping::Edge, Order::Rate), &summary, 80, 24);
        assert!(lines[2].contains("DENIED") && lines[3].contains("server: 40.00%"), "{lines:#?}");
    }

    #[test]
    fn requests_that_reached_no_workload_are_shown_with_their_services() {
        let edges = ["shop/api", "shop/db"].map(|service| EdgeKey { service: service.into(), ..EdgeKey::default() });
        let lines = screen((Grouping::Workload, Order::Rate), &summary(Grouping::Workload, edges.into_iter()), 80, 24);
        assert!(lines[3].ends_with("for shop/api shop/db"), "{lines:#?}");
    }

    #[test]
    fn figures_and_protocols_are_shown_at_80_columns_however_long_the_names_are() {
        for name in ["checkout-service".to_owned(), "x".repeat(253)] {
            let peer = Peer { cluster: "east".into(), namespace: "online-shop".into(), workload: name.clone() };
            let edge = EdgeKey { source: peer.clone(), destination: peer, service: name, ..EdgeKey::default() };
            let edges = [Protocol::Http, Protocol::Grpc].map(|protocol| EdgeKey { protocol, ..edge.clone() });
            let summary = summary(Grouping::Edge, edges.into_iter());
            for (order, title) in [(Order::Rate, "P95"), (Order::Errors, "FAILED"), (Order::Bytes, "OUT")] {
                let lines = screen((Grouping::Edge, order), &summary, 80, 24);
                assert!(
                    lines[2].ends_with(title) && lines[3].contains("100%") && lines[4].contains("grpc"),
                    "{lines:#?}"
                );
            }
        }
    }
}
