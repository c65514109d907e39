//! The watch channels between the agent's tasks. Senders are grouped by the tasks that take them.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::{FindingSet, LocalCluster};
use discovery::server::Snapshot;
use hub_client::{HubClient, OwnInstance};
use tokio::sync::watch;

use super::restored::RestoredState;
use crate::exports::ExportedConfigs;
use crate::exports::signed_exports::SignedExports;
use crate::facts::{HubMirror, RemoteFacts};
use crate::kubernetes::status::InForce;
use crate::source::{Content, ContentSenders, Files};
use crate::trust::peer_trust::PeerTrust;

/// The receiving ends. Each task clones the receivers that it reads.
pub(super) struct Receivers {
    /// The files of the manifest directory.
    pub(super) files: watch::Receiver<Arc<Files>>,
    /// The cluster's objects, from the directory or from Kubernetes.
    pub(super) content: watch::Receiver<Arc<Content>>,
    /// The cluster's own services and workloads.
    pub(super) local: watch::Receiver<Arc<LocalCluster>>,
    /// Federated trust bundles and revocations.
    pub(super) trust: watch::Receiver<Arc<PeerTrust>>,
    /// The verified facts of other clusters.
    pub(super) facts: watch::Receiver<Arc<RemoteFacts>>,
    /// The exports that this cluster has signed.
    pub(super) signed_exports: watch::Receiver<Arc<SignedExports>>,
    /// Whether this instance has the cluster's name.
    pub(super) own: watch::Receiver<OwnInstance>,
    /// The hub's state, before verification.
    pub(super) mirror: watch::Receiver<Option<Arc<HubMirror>>>,
    /// The newest configuration for proxies.
    pub(super) snapshots: watch::Receiver<Option<Arc<Snapshot>>>,
    /// The problems that the last compilation found.
    pub(super) findings: watch::Receiver<FindingSet>,
    /// What the newest snapshot was compiled from, for object status and the webhooks.
    pub(super) compiled: watch::Receiver<Option<Arc<InForce>>>,
    /// The compiled routes and DestinationRules of the exported services.
    pub(super) exported_configs: watch::Receiver<ExportedConfigs>,
    /// The digests of the manifest files that are in effect.
    pub(super) in_force: watch::Receiver<Arc<BTreeMap<String, String>>>,
}

/// The sending ends. Each field moves into the tasks that write it, so a channel closes when its writers exit.
pub(super) struct Senders {
    /// For the task that reads the manifest directory. On Kubernetes it is unused, and stays open until the agent exits.
    pub(super) files: watch::Sender<Arc<Files>>,
    /// For the task that follows the cluster's objects.
    pub(super) content: ContentSenders,
    /// For revocations and federation.
    pub(super) trust: watch::Sender<Arc<PeerTrust>>,
    /// For the task that compiles snapshots.
    pub(super) publisher: PublisherSenders,
    /// For the tasks that talk to the hub.
    pub(super) hub: HubSenders,
}

/// The outputs of a compilation. [`Receivers`] describes each channel.
pub(super) struct PublisherSenders {
    pub(super) snapshots: watch::Sender<Option<Arc<Snapshot>>>,
    pub(super) findings: watch::Sender<FindingSet>,
    pub(super) compiled: watch::Sender<Option<Arc<InForce>>>,
    pub(super) exported_configs: watch::Sender<ExportedConfigs>,
    pub(super) in_force: watch::Sender<Arc<BTreeMap<String, String>>>,
}

/// The outputs of the tasks that talk to the hub.
pub(super) struct HubSenders {
    pub(super) own: watch::Sender<OwnInstance>,
    /// The client for the hub's API, while this instance may write there.
    pub(super) client: watch::Sender<Option<HubClient>>,
    /// The agent's copy of the hub's state, before verification.
    pub(super) mirror: watch::Sender<Option<Arc<HubMirror>>>,
    /// The verified facts of other clusters.
    pub(super) facts: watch::Sender<Arc<RemoteFacts>>,
    /// The exports that this cluster has signed.
    pub(super) signed_exports: watch::Sender<Arc<SignedExports>>,
}

/// Creates the channels, with the restored state as their first values.
pub(super) fn open(restored: RestoredState, own: OwnInstance) -> (Senders, Receivers) {
    let senders = Senders {
        files: watch::Sender::new(Arc::new(restored.files)),
        content: ContentSenders {
            local: watch::Sender::new(Arc::clone(&restored.content.local)),
            content: watch::Sender::new(Arc::new(restored.content)),
        },
        trust: watch::Sender::new(Arc::default()),
        publisher: PublisherSenders {
            snapshots: watch::Sender::new(None),
            findings: watch::Sender::default(),
            compiled: watch::Sender::new(None),
            exported_configs: watch::Sender::default(),
            in_force: watch::Sender::new(Arc::default()),
        },
        hub: HubSenders {
            own: watch::Sender::new(own),
            client: watch::Sender::new(None),
            mirror: watch::Sender::new(None),
            facts: watch::Sender::new(Arc::new(restored.facts)),
            signed_exports: watch::Sender::new(Arc::new(restored.signed_exports)),
        },
    };
    let receivers = Receivers {
        files: senders.files.subscribe(),
        content: senders.content.content.subscribe(),
        local: senders.content.local.subscribe(),
        trust: senders.trust.subscribe(),
        own: senders.hub.own.subscribe(),
        mirror: senders.hub.mirror.subscribe(),
        facts: senders.hub.facts.subscribe(),
        signed_exports: senders.hub.signed_exports.subscribe(),
        snapshots: senders.publisher.snapshots.subscribe(),
        findings: senders.publisher.findings.subscribe(),
        compiled: senders.publisher.compiled.subscribe(),
        exported_configs: senders.publisher.exported_configs.subscribe(),
        in_force: senders.publisher.in_force.subscribe(),
    };
    (senders, receivers)
}
