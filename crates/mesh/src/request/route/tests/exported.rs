//! The weights and the listed pods of other clusters' exports.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::language;
use super::test_request::TestRequest;
use crate::fixture::{cluster, service};
use crate::model::{ClusterTier, ClusterTraffic, ClusterWeight, ExportedRoute, HashKey, Import, Split, View};
use crate::request::{Load, RouteDecision, RouteOutcome, Target, pick, retarget};

const REQUESTS: u64 = 4000;

fn edit(view: &View, from: &str, change: impl FnOnce(&mut Import)) -> View {
    let mut view = view.clone();
    change(Arc::make_mut(&mut view.services[&service("app")]).imports.get_mut(&cluster(from)).unwrap());
    view
}

/// Gives the versions from `v1` on these weights.
fn weighted(view: &View, from: &str, weights: &[u32]) -> View {
    let split = |(number, weight): (u8, &u32)| {
        let name = format!("v{number}");
        Split { labels: [("version".into(), name.clone())].into(), name, weight: *weight, is_remainder: false }
    };
    let splits = (1..).zip(weights).map(split).collect();
    edit(view, from, |import| import.routes = vec![ExportedRoute { ports: [80].into(), splits, ..Default::default() }])
}

/// Lists the pods, and exports hashing by the header `user`.
fn hashed(view: &View, from: &str) -> View {
    edit(view, from, |import| {
        for group in &mut import.groups {
            group.hashed_pods =
                (0..group.healthy).map(|pod| format!("{}-{pod}", group.key.labels["version"])).collect();
        }
        import.routes.resize(1, ExportedRoute { ports: [80].into(), ..Default::default() });
        import.routes[0].hash_key = Some(HashKey::Header("user".into()));
    })
}

fn decide(view: &View, user: u64, entropy: u64) -> RouteDecision {
    TestRequest::parse(&format!("GET app.default.svc.clusterset.local/ user={user} #{entropy}")).decide(view).0
}

fn name(target: &Target) -> String {
    let Target::Remote { cluster, group, pod, .. } = target else { return "local".into() };
    format!("{cluster}/{}", pod.as_ref().unwrap_or(&group.labels["version"]))
}

/// The target of each user, if those whose names contain `failed` have been tried.
fn picks(view: &View, round: u64, failed: Option<&str>) -> Vec<String> {
    let load = |target: &Target| Load { tried: failed.is_some_and(|it| name(target).contains(it)), ..Load::default() };
    let one = |user: u64| {
        let entropy = crate::request::balance::hash::hash_of("entropy", round * REQUESTS + user);
        pick(&decide(view, user, entropy), &load, entropy).map_or("none".into(), |pick| name(&pick.target))
    };
    (0..REQUESTS).map(one).collect()
}

#[track_caller]
fn assert_percent(view: &View, failed: Option<&str>, expected: &[(&str, u64)]) {
    let mut counts = BTreeMap::<String, u64>::new();
    picks(view, 0, failed).into_iter().for_each(|name| *counts.entry(name).or_default() += 1);
    let is_near = |(name, percent): &(&str, u64)| {
        counts.get(*name).is_some_and(|count| count.abs_diff(percent * REQUESTS / 100) < REQUESTS / 50)
    };
    assert!(counts.len() == expected.len() && expected.iter().all(is_near), "{counts:?}");
}

#[test]
fn each_exporter_divides_its_own_share() {
    let view = language::view("client default\nservice app\nimport west app v1*9 v2\nimport north app v1*5 v2*5");
    let view = weighted(&weighted(&view, "west", &[50, 50]), "north", &[90, 10]);
    assert_percent(&view, None, &[("west/v1", 25), ("west/v2", 25), ("north/v1", 45), ("north/v2", 5)]);
}

#[test]
fn no_failure_leads_to_a_version_without_weight() {
    let view = language::view("client default\nservice app\nimport west app v1 v2 v3 v9");
    assert_percent(&weighted(&view, "west", &[1, 1, 0]), Some("v2"), &[("west/v1", 100)]);
    assert_percent(&weighted(&view, "west", &[1, 0]), Some("v1"), &[("west/v1", 100)]);
    assert_percent(&weighted(&view, "west", &[1, 0, 0, 1]), None, &[("west/v1", 100)]);
    assert_percent(&weighted(&view, "west", &[0, 0, 0, 1]), None, &[("none", 100)]);
}

#[test]
fn a_subset_of_the_client_wins() {
    let view = language::view(
        "client default\nservice app\nimport west app v1 v2\ndr app v1 v2\nvs app\n  -> app v1 80, app v2 20",
    );
    assert_percent(&weighted(&view, "west", &[100, 0]), None, &[("west/v1", 80), ("west/v2", 20)]);
}

#[test]
fn only_the_sessions_of_a_pod_that_leaves_move() {
    let view = hashed(&language::view("client default\nservice app\nimport west app v1*10"), "west");
    let before = picks(&view, 0, None);
    assert_eq!(BTreeSet::from_iter(&before).len(), 10);
    let fewer = edit(&view, "west", |import| {
        import.groups[0].healthy -= 1;
        import.groups[0].hashed_pods.remove(3);
    });
    let after = picks(&fewer, 1, None);
    assert!(before.iter().zip(&after).all(|(before, after)| (before != after) == (before == "west/v1-3")));
    assert_eq!(picks(&view, 2, Some("v1-3")), after, "a stale list gives the same pods");
    assert_percent(&view, Some("v1-"), &[("west/v1", 100)]);
}

#[test]
fn a_session_keeps_its_cluster_and_its_version_and_shares_their_tables() {
    let mut view = language::view("client default\nservice app\nimport west app v1*2 v2\nimport north app v1*2");
    let clusters = ["west", "north"].map(|name| ClusterWeight { cluster: cluster(name), weight: Some(1) }).into();
    let rules = ClusterTraffic { tiers: vec![ClusterTier { clusters }], ..ClusterTraffic::default() };
    Arc::make_mut(&mut Arc::make_mut(&mut view.services[&service("app")]).config).clusters = Some(rules.into());
    let view = hashed(&hashed(&weighted(&view, "west", &[1, 1]), "west"), "north");
    assert_eq!(picks(&view, 0, None), picks(&view, 1, None));
    assert_eq!(BTreeSet::from_iter(picks(&view, 0, None)).len(), 5);
    let first = decide(&view, 1, 1);
    let again = retarget(&view, &first, 2).unwrap();
    let [RouteOutcome::Forward { tiers }, RouteOutcome::Forward { tiers: others }] = [first.outcome, again.outcome]
    else {
        panic!("no targets")
    };
    assert!(Arc::ptr_eq(&tiers, &others));
}

#[test]
fn an_exporter_does_not_choose_the_balancer_of_other_pods() {
    for others in ["service app v1", "service app\nimport north app v1"] {
        let view = language::view(&format!("client default\n{others}\nimport west app v1"));
        assert_eq!(decide(&hashed(&view, "west"), 1, 1).affinity, None, "{others}");
    }
}

#[test]
fn the_weight_of_a_destination_outside_the_service_goes_to_no_canary() {
    let view = weighted(&language::view("client default\nservice app\nimport west app v1 v2 v3"), "west", &[5, 0]);
    let remainder = Split { weight: 95, is_remainder: true, ..Split::default() };
    let view = edit(&view, "west", |import| import.routes[0].splits.push(remainder));
    assert_percent(&view, None, &[("west/v1", 5), ("west/v3", 95)]);
}

#[test]
fn a_rollout_that_fails_over_follows_the_weights_of_the_other_cluster() {
    let with = |pods: &str, rule: &str| {
        let hashes = "subset=stable:rollouts-pod-template-hash:a,canary:rollouts-pod-template-hash:b";
        language::view(&format!(
            "client default\nservice app export {pods}\nservice old\nservice new\nimport west app v1 v2\n\
             dr app v1 v2 {hashes}\nvs app\n  -> {rule}"
        ))
    };
    let hashes = "app stable 90, app canary 10";
    for rule in [hashes, "app v1 10, app v2 90", "old 90, new 10"] {
        for pods in ["", "v1? v2?"] {
            assert_percent(&weighted(&with(pods, rule), "west", &[100, 0]), None, &[("west/v1", 100)]);
            assert_percent(&weighted(&with(pods, rule), "west", &[70, 30]), None, &[("west/v1", 70), ("west/v2", 30)]);
        }
    }
    assert_percent(&with("", hashes), None, &[("west/v1", 50), ("west/v2", 50)]);

    assert_percent(&weighted(&with("v2", "old 90, new 10"), "west", &[100, 0]), None, &[("west/v1", 100)]);
    let aborted = weighted(&with("v1", "app v1 80, app v2 20"), "west", &[100, 0]);
    assert_percent(&aborted, None, &[("local", 80), ("west/v1", 20)]);

    let pinned = with("v2?", "app v2");
    assert_percent(&weighted(&pinned, "west", &[100, 0]), None, &[("west/v2", 100)]);
    let canary_elsewhere = with("v1", "app v1 80, app v2 20");
    assert_percent(&weighted(&canary_elsewhere, "west", &[80, 20]), None, &[("local", 80), ("west/v2", 20)]);
}
