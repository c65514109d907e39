//! `hubctl stat`: the recent traffic, added up by workload, service, cluster or edge.

use std::time::Duration;

use anyhow::Result;

use super::columns::columns;
use super::summary::summarize;
use super::{grid, text};
use crate::cli::live::Stat;
use crate::context::Context;
use crate::live;
use crate::output::{self, note};

/// Exit code 1 if a part of the mesh did not answer.
pub(crate) async fn run(context: &Context, options: Stat) -> Result<u8> {
    let installation = context.installation().await?;
    let measured = live::measure(&installation, Duration::from_secs(options.window)).await;
    let summary = summarize(measured, options.by, &options.filter);
    let mut columns = columns(options.by, &summary.rows);
    let width = output::terminal_width().filter(|_| !context.output.is_document());
    let hidden = width.map(|width| grid::fit(&mut columns, width.into())).unwrap_or_default();
    output::print(context.output, &grid::table(&columns), &summary)?;
    if summary.rows.is_empty() && summary.problems.is_empty() {
        note(&format!(
            "no matching traffic in the last {}s\nhint: proxies report every 5s; try again, or use a longer --window",
            summary.window_seconds
        ));
    } else if !hidden.is_empty() {
        note(&format!("{} columns do not fit the terminal; pipe the output to `less -S` to see them", hidden.len()));
    }
    Ok(text::report(&summary.problems))
}
