//! The projections that all watches and reads of a node share. They follow the replica under a lock of their own, so
//! that no reader delays a write.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hub_state::{Audience, Change, HistoryId, Projections, Resources, Viewer};
use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::storage::Replica;

/// The memory for past changes, from which watches resume.
const PAST_BYTES_MAX: usize = 32 * 1024 * 1024;

/// What readers see, all of one moment.
pub(crate) struct Published {
    pub(crate) projections: Projections,
    pub(crate) history_id: Option<HistoryId>,
}

/// Clones are the same feed.
#[derive(Clone)]
pub(crate) struct Feed {
    replica: Replica,
    published: Arc<RwLock<Published>>,
    signals: Arc<Mutex<BTreeMap<Viewer, watch::Sender<()>>>>,
}

/// The changes that the feed has not processed yet.
enum Backlog {
    Changes(Vec<Change>),
    /// The changes are not known, as after a snapshot was installed.
    Everything(Resources),
}

impl Feed {
    /// Follows the replica until `ended`.
    pub(crate) fn start(replica: Replica, ended: CancellationToken) -> Self {
        let (resources, revision, history_id) =
            replica.read(|state| (state.resources().clone(), state.revision(), state.history_id()));
        let published = Published { projections: Projections::new(resources, revision, PAST_BYTES_MAX), history_id };
        let feed = Self { replica, published: Arc::new(RwLock::new(published)), signals: Arc::default() };
        telemetry::spawn(ended.run_until_cancelled_owned(feed.clone().follow()));
        feed
    }

    pub(crate) fn read<T>(&self, f: impl FnOnce(&Published) -> T) -> T {
        f(&self.published.read())
    }

    /// Signals when there may be news for the viewer.
    pub(super) fn subscribe(&self, viewer: Viewer) -> watch::Receiver<()> {
        let mut signals = self.signals.lock();
        if !signals.contains_key(&viewer) {
            signals.retain(|_, signal| !signal.is_closed());
        }
        signals.entry(viewer).or_default().subscribe()
    }

    /// Takes over all that the replica has applied.
    pub(crate) fn catch_up(&self) {
        let applied = self.replica.read(|state| state.revision());
        if self.read(|published| published.projections.revision()) != applied {
            self.wake(self.advance());
        }
    }

    fn advance(&self) -> BTreeSet<Audience> {
        let mut published = self.published.write();
        let (backlog, revision, history_id) = self.replica.read_with_history(|state, history| {
            let changes = history.changes_after(published.projections.revision());
            let backlog = changes.map_or_else(|| Backlog::Everything(state.resources().clone()), Backlog::Changes);
            (backlog, state.revision(), state.history_id())
        });
        published.history_id = history_id;
        match backlog {
            Backlog::Changes(changes) => published.projections.advance(changes, revision),
            Backlog::Everything(resources) => {
                published.projections = Projections::new(resources, revision, PAST_BYTES_MAX);
                BTreeSet::from([Audience::Everyone])
            }
        }
    }

    async fn follow(self) {
        let mut position = self.replica.position();
        let mut nodes = BTreeMap::new();
        position.mark_changed();
        while position.changed().await.is_ok() {
            self.catch_up();
            if std::mem::replace(&mut nodes, self.replica.nodes()) != nodes {
                self.wake([Audience::Everyone]);
            }
        }
    }

    /// Wakes the watches of these members, and those of operators.
    fn wake(&self, concerned: impl IntoIterator<Item = Audience>) {
        let mut signals = self.signals.lock();
        let mut viewers = vec![Viewer::Operator];
        for audience in concerned {
            match audience {
                Audience::Everyone => return signals.retain(|_, signal| signal.send(()).is_ok()),
                Audience::Member(cluster) => viewers.push(Viewer::Cluster(cluster)),
            }
        }
        viewers.iter().filter_map(|viewer| signals.get(viewer)).for_each(|signal| signal.send_replace(()));
    }
}
