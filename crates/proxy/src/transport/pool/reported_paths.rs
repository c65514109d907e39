//! What the local gateways report about their usable paths: the state of each path, and the clusters to which all paths
//! are near or clean.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use api::tunnel::PathEvent;
use foldhash::fast::RandomState;
use mesh::model::ClusterName;
use mesh::request::GatewayReport;
use mesh::transport::{BestPath, Grade};
use parking_lot::{Mutex, MutexGuard};

use crate::doubts::{Doubt, DoubtTable, Subject};

/// The paths that take new flows, of all gateways and by cluster; clones share them.
#[derive(Clone, Default)]
pub(super) struct ClusterLinks(Arc<Mutex<HashMap<String, Vec<ReportedLink>, RandomState>>>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct ReportedLink {
    grade: Grade,
    round_trip_ms: Option<u32>,
    in_doubt: bool,
}

impl ReportedLink {
    /// `None` if the path gets no new flows.
    fn of(path: &PathEvent) -> Option<Self> {
        (!path.superseded).then(|| Self {
            grade: grade_of(path),
            round_trip_ms: path.round_trip_ms,
            in_doubt: path.in_doubt,
        })
    }
}

fn grade_of(path: &PathEvent) -> Grade {
    match path {
        PathEvent { lossy: true, .. } => Grade::Bad,
        PathEvent { near: true, .. } => Grade::Near,
        PathEvent { clean: true, .. } => Grade::Clean,
        PathEvent { .. } => Grade::Lossy,
    }
}

impl ClusterLinks {
    /// Returns the grade of the worst path to a cluster, because a gateway may put a flow on any of its paths.
    pub(super) fn grade(&self, cluster: &str) -> Grade {
        self.links().get(cluster).into_iter().flatten().map(|it| it.grade).max().unwrap_or(Grade::Lossy)
    }

    pub(super) fn round_trip(&self, cluster: &str) -> Option<Duration> {
        let least = self.links().get(cluster)?.iter().filter_map(|it| it.round_trip_ms).min()?;
        Some(Duration::from_millis(least.into()))
    }

    pub(super) fn has_path(&self, cluster: &str) -> bool {
        self.links().contains_key(cluster)
    }

    pub(super) fn has_sound_path(&self, cluster: &str) -> bool {
        self.links().get(cluster).is_some_and(|links| links.iter().any(|it| !it.in_doubt))
    }

    fn add(&self, path: &PathEvent) {
        if let Some(link) = ReportedLink::of(path) {
            self.links().entry(path.cluster.clone()).or_default().push(link);
        }
    }

    fn remove(&self, path: &PathEvent) {
        let mut clusters = self.links();
        let Some(links) = clusters.get_mut(&path.cluster) else { return };
        if let Some(index) = links.iter().position(|it| Some(*it) == ReportedLink::of(path)) {
            links.swap_remove(index);
        }
        if links.is_empty() {
            clusters.remove(&path.cluster);
        }
    }

    fn links(&self) -> MutexGuard<'_, HashMap<String, Vec<ReportedLink>, RandomState>> {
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

    /// What the gateway reports about a cluster. A gateway that has reported nothing is worth a try.
    pub(super) fn on(&self, cluster: &str) -> GatewayReport {
        let reports = self.reports();
        let offer = |path: &PathEvent| match grade_of(path) {
            _ if path.in_doubt => BestPath::InDoubt,
            Grade::Bad => BestPath::Lossy,
            Grade::Near | Grade::Clean | Grade::Lossy => BestPath::Good,
        };
        let best = reports.usable.values().filter(|it| it.cluster == cluster).map(offer).min();
        let best_path = best.unwrap_or(if reports.has_reported { BestPath::Down } else { BestPath::Good });

        // The report of a path arrives sooner than the next list of lost clusters.
        let is_lost = best.is_none() && reports.lost.iter().any(|name| name == cluster);
        GatewayReport { best_path, is_lost: (!reports.has_ended).then_some(is_lost) }
    }

    /// The clusters of the gateway's last list.
    pub(super) fn named_as_lost(&self) -> Vec<ClusterName> {
        self.reports().lost.iter().filter_map(|name| ClusterName::new(name).ok()).collect()
    }

    fn reports(&self) -> MutexGuard<'_, Reports> {
        self.0.lock()
    }
}

/// The usable paths that one connection to a gateway has reported. They count for their clusters until it is dropped.
pub(super) struct UsablePaths {
    clusters: ClusterLinks,
    pub(super) reported: ReportedPaths,
    doubts: DoubtTable,
    /// By the id of their path.
    held_doubts: BTreeMap<String, Doubt>,
}

impl UsablePaths {
    pub(super) fn new(clusters: ClusterLinks, doubts: DoubtTable) -> Self {
        Self { clusters, reported: ReportedPaths::default(), doubts, held_doubts: BTreeMap::new() }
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

        let doubted_path = (event.usable && event.in_doubt).then(|| event.path.clone());
        let _ended_doubt = self.held_doubts.remove(&event.path);

        reports.has_reported = true;
        let before = if event.usable {
            self.clusters.add(&event);
            reports.usable.insert(event.path.clone(), event)
        } else {
            reports.usable.remove(&event.path)
        };
        before.inspect(|path| self.clusters.remove(path));
        drop(reports);

        self.held_doubts.extend(doubted_path.map(|path| (path.clone(), self.doubts.raise(Subject::Path(path)))));
        self.doubts.announce();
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
        let mut paths = UsablePaths::new(ClusterLinks::default(), DoubtTable::default());
        assert_eq!(paths.reported.on("west").best_path, BestPath::Good);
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
            assert_eq!(paths.reported.on("west").best_path, best);
        }
        assert_eq!([false, true].map(|was_lossy| paths.reported.is_spoilt("a", was_lossy)), [true, false]);
    }

    impl ClusterLinks {
        fn contains(&self, cluster: &str) -> bool {
            self.grade(cluster) == Grade::Near
        }
    }

    #[test]
    fn a_cluster_is_clean_while_all_its_paths_are_clean_or_near() {
        let clusters = ClusterLinks::default();
        let mut paths = UsablePaths::new(clusters.clone(), DoubtTable::default());

        for (path, near, clean, expected) in [
            ("a", true, false, Grade::Near),
            ("b", false, true, Grade::Clean),
            ("b", false, false, Grade::Lossy),
            ("b", false, true, Grade::Clean),
        ] {
            let cluster = "west".into();
            paths.update(PathEvent { path: path.into(), cluster, usable: true, near, clean, ..PathEvent::default() });
            assert_eq!(clusters.grade("west"), expected);
        }
    }

    #[test]
    fn a_cluster_is_near_while_all_its_usable_paths_are() {
        let clusters = ClusterLinks::default();
        let event = |path: &str, usable, near| PathEvent {
            path: path.into(),
            cluster: "west".into(),
            usable,
            near,
            ..PathEvent::default()
        };
        let [mut one, mut other] = [(); 2].map(|()| UsablePaths::new(clusters.clone(), DoubtTable::default()));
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
        assert!(clusters.links().is_empty());
    }
}
