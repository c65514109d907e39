use std::sync::Arc;

use super::super::tests::language;
use super::*;
use crate::fixture::{cluster, service};
use crate::model::{ClusterMode, ClusterTraffic};

/// A gateway in east. West also runs `api`, and the cluster `data` has only a database.
const MESH: &str = "
server gw 80 http *
server gw 5432 tcp *
server gw 443 tcp * tls=passthrough
service api v1 v2 ports=9080 export
import west api v1
service db ports=9080
import data db v1
service ledger v1 ports=9080 export
service admin v1 ports=9080
service broken v1? ports=9080 export
dr api v1 v2
vs site gateways=gw
";

fn view(rules: &str) -> View {
    language::view(&format!("{MESH}{rules}"))
}

fn visitors(view: &View, unreachable: &[&str]) -> Visitors {
    GatewayBackends::of(view).visitors(view, |it| Some(!unreachable.contains(&it.as_str())))
}

fn edit<'a>(view: &'a mut View, name: &str) -> &'a mut RemoteCluster {
    Arc::make_mut(view.clusters.get_mut(&cluster(name)).unwrap())
}

fn stay_for(name: &str) -> Visitors {
    Visitors::Stay(WhyVisitorsStay::Backend(service(name)))
}

fn stay_without(name: &str) -> Visitors {
    Visitors::Stay(WhyVisitorsStay::Cluster(cluster(name)))
}

#[test]
fn only_a_cluster_that_runs_the_backends_takes_the_visitors() {
    for rule in ["-> api", "-> api v1", "tcp port=5432 -> api", "tls sni=site -> api"] {
        let mut view = view(rule);
        assert_eq!(visitors(&view, &[]), Visitors::Leave, "{rule}");
        assert_eq!(visitors(&view, &["data"]), Visitors::Leave, "{rule}");
        assert_eq!(visitors(&view, &["west"]), stay_for("api"), "{rule}");

        edit(&mut view, "west").share_percent = 0;
        assert_eq!(visitors(&view.clone(), &[]), stay_for("api"), "{rule}: both sites are evacuated");
    }
}

#[test]
fn visitors_stay_if_a_live_cluster_has_no_pods_for_a_route() {
    assert_eq!(visitors(&view("-> api v2"), &[]), stay_for("api"));
    assert_eq!(visitors(&view("path^=/a -> ledger\n-> api"), &[]), stay_for("ledger"));

    let mut emptied = view("-> api");
    let api = Arc::make_mut(emptied.services.get_mut(&service("api")).unwrap());
    api.imports.get_mut(&cluster("west")).unwrap().groups[0].healthy = 0;
    assert_eq!(visitors(&emptied, &[]), stay_for("api"));
}

#[test]
fn a_backend_that_nobody_can_serve_keeps_no_visitors_of_other_routes() {
    assert_eq!(visitors(&view("path^=/a -> broken\npath^=/b -> absent\n-> api"), &[]), Visitors::Leave);
    assert_eq!(visitors(&view("-> broken"), &[]), stay_for("broken"));
}

#[test]
fn an_unexported_backend_goes_with_the_exported_ones() {
    let view = view("path^=/admin -> admin\n-> api");
    assert_eq!(visitors(&view, &["data"]), Visitors::Leave);
    assert_eq!(visitors(&view, &["west"]), stay_for("api"));
}

#[test]
fn the_exports_count_even_if_a_policy_keeps_calls_local() {
    let mut view = view("-> api");
    let api = Arc::make_mut(view.services.get_mut(&service("api")).unwrap());
    let rules = ClusterTraffic { mode: ClusterMode::LocalOnly, ..ClusterTraffic::default() };
    Arc::make_mut(&mut api.config).clusters = Some(Arc::new(rules));

    assert_eq!(visitors(&view, &[]), Visitors::Leave);
    assert_eq!(visitors(&view, &["west"]), stay_for("api"));
}

#[test]
fn without_a_common_backend_every_cluster_must_be_available() {
    for rules in ["", "-> redirect scheme=https", "-> admin", "path^=/db -> db\n-> admin"] {
        let view = view(rules);
        assert_eq!(visitors(&view, &[]), Visitors::LeaveUnverified, "{rules}");
        assert_eq!(visitors(&view, &["west"]), stay_without("west"), "{rules}");
    }
}

#[test]
fn a_laptop_that_is_switched_off_keeps_no_visitors() {
    let mut view = view("-> admin");
    edit(&mut view, "data").peering.reach = Reach::Reverse;
    assert_eq!(visitors(&view, &["data"]), Visitors::LeaveUnverified);

    view.clusters.remove(&cluster("west"));
    assert_eq!(visitors(&view.clone(), &["data"]), stay_without("data"));
}

#[test]
fn paths_decide_and_the_lease_only_where_no_gateway_reports() {
    let by_path = |view: &View| {
        [Some(true), None, Some(false)]
            .map(|path| GatewayBackends::of(view).visitors(view, |_| path) == Visitors::Leave)
    };
    let mut view = view("-> api");
    assert_eq!(by_path(&view.clone()), [true, true, false]);

    edit(&mut view, "west").stale_since_ms = Some(1);
    assert_eq!(by_path(&view), [true, false, false]);
}

#[test]
fn a_check_does_not_grow_with_the_routes_and_missing_services_are_named() {
    let services = (0..1000).map(|n| format!("service s{n} v1 ports=9080 export\nimport west s{n} v1\n"));
    let rules = (0..1000).map(|n| format!("path=/{n} -> s{n}\n"));
    let config = format!("{}{MESH}{}-> absent", String::from_iter(services), String::from_iter(rules));
    let backends = GatewayBackends::of(&language::view(&config));

    assert_eq!(backends.shared.len(), 1);
    assert_eq!(backends.services().count(), 1001);
    assert!(backends.services().any(|it| *it == service("absent")));
}
