//! `hubctl log-level`: shows or changes what running processes log.

use std::collections::BTreeSet;
use std::time::Duration;

use admin_api::live::{self, LOG_LEVEL_PATH, LogLevelChange, Problem};
use anyhow::Result;
use futures_util::{StreamExt as _, stream};
use hint::Hint;
use mesh::CollectTree as _;
use serde::Serialize;

use super::text::{self, escaped};
use crate::cli::live::{LogLevel, Selector};
use crate::context::Context;
use crate::installation::{Controlled, Installation};
use crate::output::{self, Table, note};

/// Number of processes asked concurrently.
const CONCURRENCY: usize = 16;

#[derive(Debug, Default, Serialize)]
struct Levels {
    processes: Vec<Row>,
    problems: Vec<Problem>,
}

#[derive(Debug, Serialize)]
struct Row {
    /// `<cluster>/<namespace>/<name>`.
    pod: String,
    #[serde(flatten)]
    level: live::LogLevel,
}

/// Exit code 1 if a selected process did not answer or rejected the level.
pub(crate) async fn run(context: &Context, options: LogLevel) -> Result<u8> {
    let installation = context.installation_for(options.workload.namespace.as_deref()).await?;
    let processes = select(&installation, &options.workload)?;
    let change = match options.level {
        Some(level) => LogLevelChange::Set { level, seconds: options.duration },
        None if options.reset => LogLevelChange::Reset,
        None => LogLevelChange::Get,
    };
    let asked = processes.iter().map(|process| process.call(LOG_LEVEL_PATH, &change));
    let answers: Vec<_> = stream::iter(asked).buffered(CONCURRENCY).collect().await;
    let mut levels = Levels::default();
    // A selector that names an unreadable cluster has failed already. A wildcard must not skip one silently.
    if options.workload.cluster.is_none() {
        text::report(&installation.unreadable);
        levels.problems.clone_from(&installation.unreadable);
    }
    for (process, answer) in processes.iter().zip(answers) {
        match answer {
            Ok(level) => levels.processes.push(Row { pod: process.full_name(), level }),
            Err(error) => {
                let message = format!("{}/{}: {error:#}", process.namespace, process.name);
                note(&escaped(&format!("error: {}/{message}", process.cluster)));
                levels.problems.push(Problem { cluster: process.cluster.clone(), message });
            }
        }
    }
    if context.output.is_document() || !levels.processes.is_empty() {
        output::print(context.output, &table(&levels.processes), &levels)?;
    }
    Ok(u8::from(!levels.problems.is_empty()))
}

fn select(installation: &Installation, selector: &Selector) -> Result<Vec<Controlled>> {
    selector.cluster.as_deref().map(|name| installation.cluster(name)).transpose()?;
    let mut processes = installation.controlled();
    processes
        .retain(|it| [&it.workload, &it.name].iter().any(|name| selector.matches(&it.cluster, &it.namespace, name)));
    if processes.is_empty() {
        return Err(Hint::error("no process matches", "`hubctl log-level <cluster>` lists the processes of a cluster"));
    }
    // The same name in several namespaces is more likely a coincidence than the intent.
    let namespaces: BTreeSet<&str> = processes.iter().map(|process| process.namespace.as_str()).collect_tree();
    if let (Some(name), None, 2..) = (&selector.name, &selector.namespace, namespaces.len()) {
        let hint = format!("use <cluster>/<namespace>/{name} with one of {}", Vec::from_iter(namespaces).join(", "));
        return Err(Hint::error(format!("several namespaces have {name:?}"), hint));
    }
    Ok(processes)
}

fn table(rows: &[Row]) -> Table {
    let mut table = Table::new(&["POD", "LEVEL", "RESETS IN"]);
    for Row { pod, level } in rows {
        let left =
            level.resets_in_seconds.map(|left| humantime::format_duration(Duration::from_secs(left)).to_string());
        table.row([escaped(pod), escaped(&level.level), left.unwrap_or_default()]);
    }
    table
}
