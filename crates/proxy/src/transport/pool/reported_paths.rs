//! What the local gateways report about their usable paths: the state of each path, and the clusters to which all paths
//! are near or clean.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use api::tunnel::PathEvent;
use foldhash::fast::RandomState;
use mesh::model::ClusterName;
use mesh::transport::BestPath;
use parking_lot::{Mutex, MutexGuard};

/// Counts the usable paths to each cluster; clones share the counts.
#[derive(Clone, Default)]
pub(super) struct NearClusters(Arc<Mutex<HashMap<String, PathCounts, RandomState>>>);

#[derive(Default)]
struct PathCounts {
    usable: usize,
    near: usize,
    clean: usize,
    round_trips_ms: Vec<u32>,
}

/// The quality of the paths to a cluster, which decides what traffic may share an inner connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkQuality {
    /// The paths are short and lose few packets. Requests and TCP flows share connections.
    Near,
    /// The paths lose almost no packets. Requests share connections, and so do brief TCP flows.
    Clean,
    /// The paths are not good enough for sharing. This value also applies before a gateway has reported on the paths,
    /// and if a gateway allows no sharing.
    Lossy,
}

impl NearClusters {
    /// Returns the quality of the worst path to a cluster, because a gateway may put a flow on any of its paths.
    pub(super) fn quality(&self, cluster: &str) -> LinkQuality {
        match self.counts().get(cluster) {
            Some(paths) if paths.near == paths.usable => LinkQuality::Near,
            Some(paths) if paths.clean == paths.usable => LinkQuality::Clean,
            Some(_) | None => LinkQuality::Lossy,
        }
    }

    pub(super) fn round_trip(&self, cluster: &str) -> Option<Duration> {
        self.counts().get(cluster)?.round_trips_ms.iter().min().map(|ms| Duration::from_millis((*ms).into()))
    }

    fn add(&self, path: &PathEvent) {
        if path.superseded {
            return;
        }
        let mut clusters = self.counts();
        let paths = clusters.entry(path.cluster.clone()).or_default();
        paths.usable += 1;
        paths.round_trips_ms.extend(path.round_trip_ms);
        paths.near += usize::from(path.near);
        paths.clean += usize::from(path.near || path.clean);
    }

    fn remove(&self, path: &PathEvent) {
        let mut clusters = self.counts();
        let Some(paths) = clusters.get_mut(&path.cluster).filter(|_| !path.superseded) else { return };
        paths.usable -= 1;
        paths.near -= usize::from(path.near);
        paths.clean -= usize::from(path.near || path.clean);
        if let Some(index) = paths.round_trips_ms.iter().position(|it| Some(*it) == path.round_trip_ms) {
            paths.round_trips_ms.swap_remove(index);
        }
        if paths.usable == 0 {
            clusters.remove(&path.cluster);
        }
    }

    fn counts(&self) -> MutexGuard<'_, HashMap<String, PathCounts, RandomState>> {
        self.0.lock()
    }
}

/// The usable paths of one gateway by their ids; clones share them.
#[derive(Clone, Default)]
pub(super) struct ReportedPaths(Arc<Mutex<Reports>>);

#[derive(Default)]
struct Reports {
    usable: BTreeMap<String, PathEvent>,
    has_reported: bool,
    lost: Vec<String>,
    /// Whether the reports have ended because the gateway is silent or gone. The gateway would then not report the
    /// return of a cluster.
    has_ended: bool,
}

impl ReportedPaths {
    /// Whether a new connection would get a better path. One that got a lossy path had no choice.
    pub(super) fn is_spoilt(&self, path: &str, was_lossy: bool) -> bool {
        self.reports().usable.get(path).is_some_and(|it| it.superseded || (it.lossy && !was_lossy))
    }

    pub(super) fn is_lossy(&self, path: &str) -> bool {
        self.reports().usable.get(path).is_some_and(|it| it.lossy)
    }

    /// The best path to a cluster. A gateway that has reported nothing is worth a try.
    pub(super) fn best(&self, cluster: &str) -> BestPath {
        let reports = self.reports();
        match reports.usable.values().filter(|it| it.cluster == cluster).map(|it| it.lossy).min() {
            Some(true) => BestPath::Lossy,
            None if reports.has_reported => BestPath::Down,
            Some(false) | None => BestPath::Good,
        }
    }

    /// Returns the clusters that the gateway reports as lost, or `None` if the gateway's reports have ended.
    ///
    /// A cluster with a usable path is left out, because the report of that path arrives sooner than the next list of
    /// lost clusters.
    pub(super) fn lost(&self) -> Option<BTreeSet<ClusterName>> {
        let reports = self.reports();
        let has_no_path = |name: &&String| reports.usable.values().all(|path| path.cluster != **name);
        let lost = reports.lost.iter().filter(has_no_path).filter_map(|name| ClusterName::new(name).ok());
        (!reports.has_ended).then(|| lost.collect())
    }

    fn reports(&self) -> MutexGuard<'_, Reports> {
        self.0.lock()
    }
}

/// The usable paths that one connection to a gateway has reported. They count for their clusters until it is dropped.
pub(super) struct UsablePaths {
    clusters: NearClusters,
    pub(super) reported: ReportedPaths,
}

impl UsablePaths {
    pub(super) fn new(clusters: NearClusters) -> Self {
        Self { clusters, reported: ReportedPaths::default() }
    }

    pub(super) fn update(&mut self, event: PathEvent) {
        if event.withdrawn.is_some() {
            return;
        }
        let mut reports = self.reported.reports();
        if let Some(lost) = event.lost {
            reports.lost = lost.names;
            return;
        }

        reports.has_reported = true;
        let before = if event.usable {
            self.clusters.add(&event);
            reports.usable.insert(event.path.clone(), event)
        } else {
            reports.usable.remove(&event.path)
        };
        before.inspect(|path| self.clusters.remove(path));
    }

    pub(super) fn to_vec(&self) -> Vec<PathEvent> {
        self.reported.reports().usable.values().cloned().collect()
    }
}

impl Drop for UsablePaths {
    fn drop(&mut self) {
        let mut reports = self.reported.reports();
        reports.usable.values().for_each(|path| self.clusters.remove(path));
        reports.has_ended = true;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gateway_is_as_good_as_its_best_path_and_loss_moves_a_connection_once() {
        let mut paths = UsablePaths::new(NearClusters::default());
        assert_eq!(paths.reported.best("west"), BestPath::Good);
        for (path, usable, lossy, best) in [
            ("a", false, false, BestPath::Down),
            ("a", true, true, BestPath::Lossy),
            ("b", true, false, BestPath::Good),
        ] {
            paths.update(PathEvent {
                path: path.into(),
                cluster: "west".into(),
                usable,
                lossy,
                ..PathEvent::default()
            });
            assert_eq!(paths.reported.best("west"), best);
        }
        assert_eq!([false, true].map(|was_lossy| paths.reported.is_spoilt("a", was_lossy)), [true, false]);
    }

    impl NearClusters {
        fn contains(&self, cluster: &str) -> bool {
            self.quality(cluster) == LinkQuality::Near
        }
    }

    #[test]
    fn a_cluster_is_clean_while_all_its_paths_are_clean_or_near() {
        let clusters = NearClusters::default();
        let mut paths = UsablePaths::new(clusters.clone());

        for (path, near, clean, expected) in [
            ("a", true, false, LinkQuality::Near),
            ("b", false, true, LinkQuality::Clean),
            ("b", false, false, LinkQuality::Lossy),
            ("b", false, true, LinkQuality::Clean),
        ] {
            let cluster = "west".into();
            paths.update(PathEvent { path: path.into(), cluster, usable: true, near, clean, ..PathEvent::default() });
            assert_eq!(clusters.quality("west"), expected);
        }
    }

    #[test]
    fn a_cluster_is_near_while_all_its_usable_paths_are() {
        let clusters = NearClusters::default();
        let event = |path: &str, usable, near| PathEvent {
            path: path.into(),
            cluster: "west".into(),
            usable,
            near,
            ..PathEvent::default()
        };
        let [mut one, mut other] = [(); 2].map(|()| UsablePaths::new(clusters.clone()));
        assert!(!clusters.contains("west"));
        for (path, usable, near, expected) in [
            ("a", true, true, true),
            ("b", true, false, false),
            ("b", true, true, true),
            ("a", true, false, false),
            ("a", false, false, true),
        ] {
            one.update(event(path, usable, near));
            assert_eq!(
                (clusters.contains("west"), clusters.contains("north")),
                (expected, false),
                "{path} {usable} {near}"
            );
        }
        other.update(event("b", true, false));
        assert!(!clusters.contains("west"), "another gateway has a lossy path");
        other.update(PathEvent { superseded: true, ..event("b", true, false) });
        assert!(clusters.contains("west") && other.reported.is_spoilt("b", false), "that path gets no more flows");
        other.update(event("b", true, false));
        drop(other);
        assert!(clusters.contains("west"));
        drop(one);
        assert!(clusters.counts().is_empty());
    }
}
