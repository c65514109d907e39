//! The values from which the agent's tasks are built.

use std::sync::Arc;

use identity::{Credentials, Svid};
use mesh::model::{MeshId, TrustDomain};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::channels::{self, Receivers, Senders};
use super::error::RunError;
use super::restored::{Allocators, RestoredState, load_ca, mesh_id};
use crate::config::Config;
use crate::kubernetes::start::Cluster;
use crate::leadership::Leadership;
use crate::metrics::Metrics;
use crate::trust::authority::{Authority, LiveAuthority, store};
use crate::trust::own_svid;

/// What the tasks share. It holds no sender, so it keeps no channel open.
pub(super) struct Wiring<'a> {
    pub(super) config: &'a Config,
    /// The Kubernetes cluster; `None` if the agent reads a directory.
    pub(super) cluster: Option<&'a Cluster>,
    pub(super) mesh_id: MeshId,
    /// The trust domain of the cluster's CA.
    pub(super) trust_domain: TrustDomain,
    pub(super) authority: LiveAuthority,
    /// The agent's own SVID.
    pub(super) svid: watch::Receiver<Option<Arc<Svid>>>,
    pub(super) receivers: Receivers,
    pub(super) leadership: Leadership,
    pub(super) metrics: Metrics,
    /// Cancelled when the agent begins to shut down.
    pub(super) stop: CancellationToken,
}

/// What has a single owner, and is handed to the tasks as they start.
pub(super) struct Owned {
    /// For the task that rotates the CA.
    pub(super) authority: watch::Sender<Arc<Authority>>,
    /// The agent's own credentials, without the revocation list.
    pub(super) credentials: Credentials,
    pub(super) senders: Senders,
    pub(super) allocators: Allocators,
}

impl<'a> Wiring<'a> {
    /// Loads the CA and the stored state, starts to renew the agent's own SVID, and creates the channels.
    pub(super) fn load(
        config: &'a Config,
        cluster: Option<&'a Cluster>,
        metrics: Metrics,
        stop: CancellationToken,
    ) -> Result<(Self, Owned), RunError> {
        let leadership = cluster.map_or_else(Leadership::sole, Cluster::leadership);
        let mesh_id = mesh_id(config)?;
        let (authority_tx, authority) =
            watch::channel(Arc::new(store::restore(&config.data_dir, load_ca(config, &mesh_id)?)?));
        let ca = Arc::clone(&authority.borrow().ca);
        let restored = RestoredState::load(config, &ca)?;
        let allocators = Allocators::load(config)?;
        let credentials = own_svid::credentials(&authority, config.svid_ttl, &stop).map_err(RunError::Own)?;
        let svid = credentials.watch_svid();
        let instance = cluster.map_or_else(|| hub_client::instance_in_directory(&config.data_dir), Cluster::instance);
        let own = crate::instance::load(instance, &config.data_dir)?;
        let (senders, receivers) = channels::open(restored, own);
        let trust_domain = ca.trust_domain().clone();
        let wiring =
            Self { config, cluster, mesh_id, trust_domain, authority, svid, receivers, leadership, metrics, stop };
        Ok((wiring, Owned { authority: authority_tx, credentials, senders, allocators }))
    }
}
