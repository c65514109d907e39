//! `hubctl drain --wait`: watches the live traffic until none reaches the cluster's applications.

use std::time::{Duration, Instant};

use admin_api::agent::GetEvacuation;
use admin_api::live::REPORT_SECONDS;
use futures_util::future::join_all;

use super::callers::{callers, calls_between, denied_elsewhere, rows};
use super::open;
use super::remains::Remains;
use super::times::{ANSWER_TIMEOUT, WINDOW};
use crate::cli::Drain;
use crate::context::Context;
use crate::installation::{Cluster, Installation};
use crate::live;
use crate::output::note;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

pub(super) async fn until_idle(installation: &Installation, name: &str, options: &Drain) -> Remains {
    let Ok(cluster) = installation.cluster(name) else {
        return Remains { problems: vec!["its agents cannot be reached".to_owned()], ..Remains::default() };
    };

    let began = Instant::now();
    let mut last_line = String::new();
    loop {
        let (mut remains, own_share) =
            tokio::join!(Box::pin(recent_traffic(installation, cluster, options.all)), confirmed_share(cluster));
        let elapsed = began.elapsed().as_secs();
        if options.drill.is_some_and(|drill| elapsed >= drill) {
            return Remains { is_drill_over: true, ..remains };
        }

        let share = if options.all { own_share } else { Some(mesh::model::drain_share(0, options.over, elapsed)) };
        let state = match share {
            Some(share) => format!("{name} has {share} % of its share"),
            None => format!("the agents of {name} have not confirmed the evacuation"),
        };
        remains.problems.extend((share != Some(0)).then(|| state.clone()));

        // A caller that has just started does not appear in any report yet, so wait for one reporting interval.
        let is_idle = |remains: &Remains| remains.is_idle() && elapsed > REPORT_SECONDS;
        let is_late = elapsed >= options.over.saturating_add(options.timeout).max(WINDOW.as_secs());
        // Listing the streams takes a request to every proxy, so do it only when no other traffic remains or the time
        // is up.
        if is_idle(&remains) || is_late {
            let streams = open::streams(cluster, options.all).await;
            remains.add_streams(streams.found);
            remains.incomplete.extend(streams.gap);
        }

        let line = format!("{state}; {}", remains.traffic());
        if line != last_line {
            note(&line);
            last_line = line;
        }

        if is_idle(&remains) || is_late {
            let connections = open::connections(cluster, options.all).await;
            remains.open_connections = connections.found;
            remains.incomplete.extend(connections.gap);
            return remains;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The calls that the cluster has served in the last [`WINDOW`], and with `all` also those that it has relayed.
async fn recent_traffic(installation: &Installation, cluster: &Cluster, all: bool) -> Remains {
    let measured = live::measure(installation, WINDOW).await;
    let problems = measured.problems.iter().filter(|it| it.cluster == cluster.name).map(|it| it.message.clone());
    let remains =
        Remains { callers: callers(&measured, &cluster.name, all), problems: problems.collect(), ..Remains::default() };
    if !all {
        return remains;
    }

    // A tunnel stays open for minutes after its last flow, so only the calls show whether it is in use.
    let tunnels = open::relayed_tunnels(installation, cluster).await;
    let dependent = tunnels.found.iter().filter(|it| it.has_other_relay != Some(true));
    Remains {
        denied_elsewhere: denied_elsewhere(&measured, &cluster.name),
        relayed_calls: dependent.flat_map(|it| rows(calls_between(&measured, &it.from, &it.to))).collect(),
        relayed_tunnels: tunnels.found,
        incomplete: tunnels.gap.into_iter().collect(),
        ..remains
    }
}

/// The highest share that any agent of the cluster gives its proxies. `None` if one does not know of an evacuation.
async fn confirmed_share(cluster: &Cluster) -> Option<u32> {
    let shares =
        join_all(cluster.agents.iter().map(|agent| agent.admin.get_document(&GetEvacuation, ANSWER_TIMEOUT))).await;
    shares.into_iter().map(|share| share.ok().flatten()).collect::<Option<Vec<u32>>>()?.into_iter().max()
}

pub(super) async fn is_confirmed_soon(context: &Context, name: &str) -> bool {
    let confirmed = async {
        let installation = context.installation().await?;
        while confirmed_share(installation.cluster(name)?).await.is_none() {
            tokio::time::sleep(POLL_INTERVAL / 10).await;
        }
        anyhow::Ok(())
    };
    tokio::time::timeout(2 * ANSWER_TIMEOUT, Box::pin(confirmed)).await.is_ok_and(|it| it.is_ok())
}
