//! One agent among those of its cluster: it follows their state, and leads while it holds the Lease.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::SystemTime;

use discovery::server::BucketHolder;
use kube::Client;
use telemetry::Shutdown;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::lease::{self, Health, LeaseRole, Standing};
use super::state::StateSecrets;
use crate::leadership::{Leadership, until, while_leading};

/// The tasks run as long as this lives.
pub(crate) struct AgentReplica {
    /// True while it holds the Lease and has all that the previous holder stored.
    pub(crate) leads: watch::Receiver<bool>,
    pub(crate) leadership: Leadership,
    pub(crate) bucket_holder: watch::Receiver<BucketHolder>,
    /// Since when the API server does not answer.
    pub(crate) away_since: watch::Receiver<Option<SystemTime>>,
    /// Decides whether it should lead.
    pub(crate) health: watch::Sender<Health>,
    _tasks: [AbortOnDropHandle<()>; 2],
}

impl AgentReplica {
    /// Starts the replica in the pod `name`, which serves discovery at `address`. It releases the Lease when the agent drains.
    pub(crate) fn start(
        client: Client,
        name: String,
        address: Option<SocketAddr>,
        role: LeaseRole,
        secrets: &Arc<StateSecrets>,
        shutdown: &Shutdown,
    ) -> Self {
        let Standing { holds, bucket_holder, away_since, health } = lease::start(client, name, address, role, shutdown);
        let (leads_tx, leads) = watch::channel(false);
        let followed = Arc::clone(secrets);
        let tasks = [
            telemetry::spawn(async move { followed.follow().await }),
            telemetry::spawn(lead(holds, Arc::clone(secrets), leads_tx)),
        ];
        let leadership = Leadership::new(leads.clone(), secrets.versions());
        Self { leads, leadership, bucket_holder, away_since, health, _tasks: tasks.map(AbortOnDropHandle::new) }
    }
}

async fn lead(mut holds: watch::Receiver<bool>, secrets: Arc<StateSecrets>, leads: watch::Sender<bool>) {
    loop {
        while_leading(holds.clone(), || secrets.take_over()).await;
        leads.send_replace(true);
        until(&mut holds, false).await;
        leads.send_replace(false);
    }
}

#[cfg(test)]
mod tests;
