use super::*;
use crate::fixture::{cluster, decide, three_clusters};
use crate::model::{ClusterTier, ClusterTraffic, ClusterWeight};

fn round_trip(cluster: &ClusterName) -> Option<Duration> {
    Some(Duration::from_millis(if cluster.as_str() == "west" { 20 } else { 100 }))
}

/// The initials of the clusters that a request visits if every pod declines it.
fn visited(decision: &RouteDecision) -> String {
    let facts = DetourFacts { load: &|_| Load::default(), round_trip: &round_trip, elapsed: Duration::ZERO };
    let mut detour = Detour::default();
    let mut initials = String::new();
    while let Some(Pick { tier, target }) = detour.next(decision, &facts, &7.into()) {
        initials.push_str(&target.cluster().map_or("east", ClusterName::as_str)[..1]);
        detour.record(tier, &target);
    }
    initials
}

#[test]
fn a_declined_request_follows_distance_tiers_weights_drains_and_its_timeout() {
    let listed = |weights: &[(&str, Option<u32>)]| {
        let clusters = weights.iter().map(|(name, weight)| ClusterWeight { cluster: cluster(name), weight: *weight });
        let tiers = vec![ClusterTier { clusters: clusters.collect() }];
        three_clusters().clusters("api", ClusterTraffic { tiers, ..ClusterTraffic::default() })
    };
    for (mesh, expected) in [
        (three_clusters(), "eewwnn"),
        (listed(&[("north", None)]), "eennww"),
        (listed(&[("north", Some(1_000_000)), ("west", Some(1))]), "eennww"),
        (three_clusters().draining("west", 0), "eenn"),
        (three_clusters().evacuated(0), "wwnn"),
        (three_clusters().not_ready("api"), "wwnn"),
    ] {
        assert_eq!(visited(&decide(mesh)), expected);
    }
    let hurried = RouteDecision { timeout: Some(Duration::from_millis(150)), ..decide(three_clusters()) };
    assert_eq!(visited(&hurried), "eeww");
}

#[test]
fn a_detour_leaves_the_application_its_usual_time() {
    let millis = Duration::from_millis;
    let decision = RouteDecision { timeout: Some(millis(1000)), ..decide(three_clusters()) };
    let spare = |usual, elapsed| {
        let mut detour = Detour::default();
        detour.record_usual_latency(millis(usual));
        detour.spare_time(&decision, millis(elapsed)).unwrap().as_millis()
    };

    assert_eq!([spare(0, 0), spare(700, 0), spare(700, 100), spare(900, 0)], [500, 125, 25, 0]);
}

#[test]
fn calm_times_save_up_little_of_the_cap() {
    let mut budget = SpillBudget::default();
    (0..100_000).for_each(|_| budget.earn(20));
    let spilled = (0..1000).filter(|_| {
        budget.earn(20);
        budget.has_room().then(|| budget.spend()).is_some()
    });
    assert_eq!(spilled.count(), 209);
}
