//! Keeps the addresses of exported hosts current (ADR 49).
//!
//! Each host has a task of its own, so a name server that stalls for one name delays no other. The queries are bounded
//! by the hosts that the operator has allowed. [`answer`] decides what a response means, and [`query`] does the I/O.

mod answer;
mod query;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::LocalCluster;
use config::local::{HostAnswer, HostAnswers};
use mesh::CollectTree as _;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

/// Resolves the hosts that `local` exports, and publishes the answers, until the channel `local` is closed.
pub(crate) async fn run(mut local: watch::Receiver<Arc<LocalCluster>>, answers: watch::Sender<Arc<HostAnswers>>) {
    let mut tasks: BTreeMap<String, DropGuard> = BTreeMap::new();
    loop {
        let hosts: BTreeSet<String> =
            local.borrow_and_update().exported_hosts.values().map(|host| host.name.clone()).collect_tree();

        tasks.retain(|host, _| hosts.contains(host));
        answers.send_if_modified(|all| {
            let is_outdated = all.keys().any(|host| !hosts.contains(host));
            if is_outdated {
                Arc::make_mut(all).retain(|host, _| hosts.contains(host));
            }
            is_outdated
        });

        for host in hosts {
            tasks.entry(host).or_insert_with_key(|host| {
                let stop = CancellationToken::new();
                telemetry::spawn(stop.clone().run_until_cancelled_owned(follow(host.clone(), answers.clone())));
                stop.drop_guard()
            });
        }

        if local.changed().await.is_err() {
            return;
        }
    }
}

/// Resolves one host again whenever its answer expires.
async fn follow(host: String, answers: watch::Sender<Arc<HostAnswers>>) {
    let mut known = HostAnswer::default();
    loop {
        let asked_at = Instant::now();
        let next = answer::next(&known, Box::pin(query::both_families(&host)).await);
        log_change(&host, &known, &next.answer);
        known = next.answer;

        answers.send_if_modified(|all| {
            let is_new = all.get(&host) != Some(&known);
            if is_new {
                Arc::make_mut(all).insert(host.clone(), known.clone());
            }
            is_new
        });
        tokio::time::sleep_until(asked_at + next.valid_for).await;
    }
}

fn log_change(host: &str, before: &HostAnswer, after: &HostAnswer) {
    match (&before.failure, &after.failure) {
        (None, Some(error)) => tracing::warn!(host, error, "cannot resolve an exported host"),
        (Some(_), None) => tracing::info!(host, "an exported host resolves again"),
        _ => {}
    }
    if before.addresses != after.addresses {
        tracing::debug!(host, addresses = ?after.addresses, "the addresses of an exported host changed");
    }
}
