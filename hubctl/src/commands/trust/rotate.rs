//! `hubctl trust rotate`. It only asks and watches: the agent does the work, also after this command has ended.

use std::path::Path;
use std::time::{Duration, Instant, SystemTime};

use anyhow::Result;
use hint::Hint;
use hub_client::ca_rotation::{Options, Phase, Request, Status};
use identity::ProvidedCa;

use super::ca_store::CaStore;
use super::select;
use super::status::{self, CLUSTER_HINT};
use crate::cli::RotateCa;
use crate::context::Context;
use crate::output::note;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// An agent that runs answers within a second, and a new leader takes over within 15.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(45);

pub(super) async fn run(context: &Context, options: RotateCa) -> Result<u8> {
    let store = CaStore::open(&select::one(context, &options.own).await?).await?;
    let before = store.status().await?;
    let request = request(&options, &before);
    if let Some(directory) = &options.ca {
        store.provide(read_ca(directory, &before)?).await?;
    } else if request.generate && store.has_provided().await? {
        let hint = "pass the next CA with --ca or renew it in cacerts; remove cacerts to get a generated root";
        return Err(Hint::error(format!("{} takes its CA from cacerts", before.cluster), hint));
    }
    store.request(&request).await?;
    status::print(context, &follow(&store, &request, &before, &options).await?)?;
    Ok(0)
}

/// A rotation that is under way keeps the options that are not given.
fn request(given: &RotateCa, status: &Status) -> Request {
    let current = status.rotation.as_ref().map(|it| it.options).unwrap_or_default();
    Request {
        replace: status.rotation.as_ref().map_or(&status.fingerprint, |it| &it.from).clone(),
        generate: given.ca.is_none() && status.rotation.is_none(),
        options: Options {
            overlap_seconds: given.overlap.unwrap_or(current.overlap_seconds),
            force: given.force || current.force,
        },
    }
}

fn read_ca(directory: &Path, status: &Status) -> Result<ProvidedCa> {
    let missing = || {
        Hint::error(format!("--ca: {} does not exist", directory.display()), "pass the directory that contains the CA")
    };
    let files = ProvidedCa::read(directory)?.ok_or_else(missing)?;
    let ca = files.check(&status.trust_domain, SystemTime::now());
    let ca = ca.map_err(|unfit| Hint::error(format!("--ca: {}: {}", unfit.file, unfit.why), unfit.hint))?;
    match &status.rotation {
        Some(rotation) if rotation.to == ca.fingerprint() => Ok(files),
        Some(rotation) if rotation.phase != Phase::Announcing => Err(Hint::error(
            "--ca: another rotation is in progress",
            "run `hubctl trust rotate` to wait for it to finish",
        )),
        _ if status.fingerprint == ca.fingerprint() => {
            Err(Hint::error(format!("--ca: {} already uses this CA", status.cluster), "pass a different CA"))
        }
        _ => Ok(files),
    }
}

/// Prints the progress until there is nothing more to wait for.
async fn follow(store: &CaStore, request: &Request, before: &Status, options: &RotateCa) -> Result<Status> {
    let (began, timeout) = (Instant::now(), Duration::from_secs(options.timeout));
    let mut shown = String::new();
    loop {
        let status = store.status().await?;
        match status.rotation.as_ref().filter(|it| it.from == request.replace) {
            None if status.fingerprint != request.replace => return Ok(status),
            Some(progress) if progress.options == request.options || !shown.is_empty() => {
                if options.no_wait {
                    return Ok(status);
                }
                let line = status::describe(progress);
                if line != shown {
                    note(&line);
                    shown = line;
                }
                if began.elapsed() > timeout {
                    let hint = if status::waits_for_cluster(&status) { CLUSTER_HINT } else { "run this command again" };
                    return Err(Hint::error(
                        format!("the rotation has not finished yet, and continues: {shown}"),
                        hint,
                    ));
                }
            }
            _ if began.elapsed() > timeout.min(ANSWER_TIMEOUT)
                || (status.problem.is_some() && status.problem != before.problem) =>
            {
                let silent = || {
                    Hint::error(
                        "the agent has not started the requested rotation",
                        "check that the agent is running; the request remains pending",
                    )
                };
                return Err(status.problem.map_or_else(silent, anyhow::Error::msg));
            }
            _ => {}
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
