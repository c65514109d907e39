//! What agents do to a store: one connection each, a watch, a lease, and the agent's delays after a failure.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use backoff::Backoff;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::clusters::{self, Audience, Change};
use crate::store::{Client, Digest, Mirror, TIMEOUT};

const LEASE_TTL: Duration = Duration::from_secs(10);
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(200), Duration::from_secs(5));

/// The agents of all clusters, by cluster.
pub(crate) struct Agents {
    all: Vec<Agent>,
    running: DropGuard,
}

struct Agent {
    client: Arc<dyn Client>,
    progress: watch::Receiver<Progress>,
    task: JoinHandle<Mirror>,
}

#[derive(Debug, Default)]
struct Progress {
    /// `None` before the first message of the watch.
    digest: Option<Digest>,
    has_lease: bool,
    last_error: Option<String>,
}

/// What was written, to compare the agents with.
#[derive(Default)]
pub(crate) struct Written(HashMap<Audience, Mirror>);

impl Written {
    pub(crate) fn record(&mut self, change: &Change) {
        self.0.entry(change.export.audience).or_default().set(change.export, change.value.as_deref());
    }

    fn visible_to(&self, cluster: usize) -> Digest {
        let audiences = [Audience::group_of(cluster), Audience::Everybody];
        audiences.iter().filter_map(|audience| self.0.get(audience)).map(Mirror::digest).sum()
    }
}

impl Agents {
    /// All at once.
    pub(crate) fn connect(clients: Vec<Arc<dyn Client>>, mirrors: impl IntoIterator<Item = Mirror>) -> Self {
        let stop = CancellationToken::new();
        let start = |(client, mirror): (Arc<dyn Client>, Mirror)| {
            let (sender, progress) = watch::channel(Progress::default());
            Agent { task: tokio::spawn(run(client.clone(), mirror, sender, stop.child_token())), client, progress }
        };
        Self { all: clients.into_iter().zip(mirrors).map(start).collect(), running: stop.drop_guard() }
    }

    pub(crate) fn client(&self, cluster: usize) -> Arc<dyn Client> {
        self.all[cluster].client.clone()
    }

    /// Waits until every agent has renewed its lease and holds exactly the values that are exported to it.
    pub(crate) async fn caught_up(&mut self, written: &Written) -> Result<()> {
        let end = Instant::now() + TIMEOUT;
        for (cluster, agent) in self.all.iter_mut().enumerate() {
            let expected = written.visible_to(cluster);
            let complete = agent.progress.wait_for(|now| now.has_lease && now.digest == Some(expected));
            if !matches!(tokio::time::timeout_at(end.into(), complete).await, Ok(Ok(_))) {
                bail!("{} should have digest {expected}: {:?}", clusters::name(cluster), *agent.progress.borrow());
            }
        }
        Ok(())
    }

    /// Closes all connections, and returns what the agents know.
    pub(crate) async fn disconnect(self) -> Result<Vec<Mirror>> {
        drop(self.running);
        let mut mirrors = Vec::new();
        for agent in self.all {
            mirrors.push(agent.task.await?);
        }
        Ok(mirrors)
    }
}

async fn run(
    client: Arc<dyn Client>,
    mut mirror: Mirror,
    progress: watch::Sender<Progress>,
    stop: CancellationToken,
) -> Mirror {
    tokio::select! {
        () = stop.cancelled() => {}
        () = keep_watching(client.as_ref(), &mut mirror, &progress) => {}
        () = keep_lease(client.as_ref(), &progress) => {}
    }
    mirror
}

async fn keep_watching(client: &dyn Client, mirror: &mut Mirror, progress: &watch::Sender<Progress>) {
    let mut backoff = BACKOFF;
    let report = |digest| progress.send_modify(|now| now.digest = Some(digest));
    while let Err(error) = client.watch(mirror, &report).await {
        back_off(&error, &mut backoff, progress).await;
    }
}

async fn keep_lease(client: &dyn Client, progress: &watch::Sender<Progress>) {
    loop {
        let mut backoff = BACKOFF;
        while let Err(error) = client.renew_lease().await {
            back_off(&error, &mut backoff, progress).await;
        }
        progress.send_modify(|now| now.has_lease = true);
        tokio::time::sleep(LEASE_TTL / 3).await;
    }
}

async fn back_off(error: &anyhow::Error, backoff: &mut Backoff, progress: &watch::Sender<Progress>) {
    progress.send_modify(|now| now.last_error = Some(format!("{error:#}")));
    let delay = backoff.next_delay(&mut rand::rng());
    tokio::time::sleep(delay).await;
}
