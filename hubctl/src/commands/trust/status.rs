//! `hubctl trust status`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Result;
use futures_util::future::join_all;
use hub_client::ca_rotation::{Blocker, Phase, Progress, Status};

use super::ca_store::CaStore;
use super::select;
use crate::cli::OwnCluster;
use crate::context::Context;
use crate::failure::describe as describe_error;
use crate::output::{self, note};

/// What to do about a cluster that does not acknowledge.
pub(super) const CLUSTER_HINT: &str = "a cluster does not acknowledge the new root if it is unreachable, has not \
                                       accepted this cluster, or has lagging proxies \
                                       (run `hubctl trust status` there); `hubctl trust rotate --force` continues \
                                       without it";
const WARN_BEFORE: Duration = Duration::from_secs(30 * 24 * 3600);
/// Names in one line; `-o json` has the rest.
const MAX_NAMED: usize = 8;

pub(super) async fn run(context: &Context, own: &OwnCluster) -> Result<u8> {
    if let OwnCluster { cluster: None, context: None, data: None } = own {
        return of_all(context).await;
    }
    let status = CaStore::open(&select::one(context, own).await?).await?.status().await?;
    print(context, &status)?;
    Ok(u8::from(status.problem.is_some()))
}

/// A cluster that cannot be read does not hide the others.
async fn of_all(context: &Context) -> Result<u8> {
    let clusters = select::all(context)?;
    let read = join_all(clusters.iter().map(|(_, place)| async { CaStore::open(place).await?.status().await })).await;
    let mut statuses = Vec::new();
    for ((name, _), status) in clusters.iter().zip(read) {
        match status {
            Ok(status) => statuses.push(status),
            Err(error) => note(&describe_error(&error.context(name.clone()))),
        }
    }
    if context.output.is_document() {
        output::document(context.output, &statuses)?;
    } else {
        for (index, status) in statuses.iter().enumerate() {
            output::text(if index == 0 { "" } else { "\n" })?;
            print(context, status)?;
        }
    }
    Ok(u8::from(statuses.len() < clusters.len() || statuses.iter().any(|status| status.problem.is_some())))
}

pub(super) fn print(context: &Context, status: &Status) -> Result<()> {
    if context.output.is_document() {
        return output::document(context.output, status);
    }
    let mut lines = vec![
        format!("cluster   {} ({})", status.cluster, status.trust_domain),
        format!("CA        {} ({})", status.fingerprint, if status.provided { "provided" } else { "generated" }),
        format!("ends      {}", date(status.expires_at)),
        format!("rotation  {}", status.rotation.as_ref().map_or("none".to_owned(), describe)),
    ];
    lines.extend(status.rotation.iter().map(|it| format!("from      {}\nto        {}", it.from, it.to)));
    let others = status.unacknowledged.iter();
    lines.extend(
        others.map(|(cluster, blockers)| format!("the rotation of {cluster} waits here for {}", list(blockers))),
    );
    lines.extend(status.problem.clone());
    output::text(&(lines.join("\n") + "\n"))?;
    if waits_for_cluster(status) {
        note(&format!("hint: {CLUSTER_HINT}"));
    }
    if time(status.expires_at) < SystemTime::now() + WARN_BEFORE {
        note(
            "warning: the CA expires in less than 30 days\nhint: run `hubctl trust rotate`, or renew the CA in \
             cacerts",
        );
    }
    Ok(())
}

pub(super) fn waits_for_cluster(status: &Status) -> bool {
    let mut blockers = status.rotation.iter().filter(|it| !it.options.force).flat_map(|it| &it.waiting_for);
    blockers.any(|blocker| matches!(blocker, Blocker::Cluster(_) | Blocker::StaleCluster(_)))
}

/// The progress in one line.
pub(super) fn describe(progress: &Progress) -> String {
    let step = match progress.phase {
        Phase::Announcing => "1/4 announcing the new root",
        Phase::Reissuing => "2/4 reissuing certificates and facts",
        Phase::Draining => "3/4 draining old connections",
        Phase::Retiring => "4/4 retiring the old root",
    };
    let mut parts = vec![step.to_owned()];
    if !progress.waiting_for.is_empty() {
        let verb = if progress.options.force { "forced, not acknowledged by" } else { "waiting for" };
        parts.push(format!("{verb} {}", list(&progress.waiting_for)));
    }
    parts.extend(progress.overlap_ends_at.map(|end| format!("overlap until {}", date(end))));
    parts.join("; ")
}

fn list(blockers: &[Blocker]) -> String {
    let more = (blockers.len() > MAX_NAMED).then(|| "and more".to_owned());
    blockers.iter().take(MAX_NAMED).map(ToString::to_string).chain(more).collect::<Vec<_>>().join(", ")
}

fn date(unix: u64) -> humantime::Rfc3339Timestamp {
    humantime::format_rfc3339_seconds(time(unix))
}

fn time(unix: u64) -> SystemTime {
    const END_OF_9999: u64 = 253_402_300_799;
    UNIX_EPOCH + Duration::from_secs(unix.min(END_OF_9999))
}
