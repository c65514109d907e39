//! Requests and flows whose view changes, and addresses that outlive their export.

use std::net::IpAddr;
use std::sync::Arc;

use crate::fixture::{Mesh, cluster, service};
use crate::model::{Denial, Host, Service, View};
use crate::request::{RouteDecision, RouteOutcome, RouteRequest, Target, must_reroute, retarget, route};

fn decide(view: &View, host: &Host) -> RouteDecision {
    route(view, &RouteRequest::to(host, 9080))
}

fn reviews(mesh: Mesh) -> RouteDecision {
    decide(&mesh.view(), &Host::Clusterset(service("reviews")))
}

fn targets(decision: &RouteDecision) -> Vec<&Target> {
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return Vec::new() };
    tiers.iter().flat_map(|tier| &tier.targets).collect()
}

#[test]
fn a_flow_moves_only_if_its_own_target_is_gone_or_outranked() {
    let local = |pods| Mesh::east().local("reviews", pods);
    let remote = |healthy| Mesh::east().import("reviews", "north", 1).import("reviews", "west", healthy);
    // Each flow has the last target: the second pod, or west.
    let cases = [
        ("a pod is added", local(2), local(3), false),
        ("its pod is removed", local(2), local(1), true),
        ("its pod is not ready", local(2), local(2).not_ready("reviews"), true),
        ("its group shrinks", remote(3), remote(1), false),
        ("its group is empty", remote(3), remote(0), true),
        ("another cluster is drained", remote(1), remote(1).draining("north", 0), false),
        ("its cluster is drained", remote(1), remote(1).draining("west", 0), true),
        ("a local pod returns", remote(1), remote(1).local("reviews", 1), true),
        ("it had spilled over", remote(1).local("reviews", 1), remote(2).local("reviews", 1), false),
        ("the export is withdrawn", remote(1), Mesh::east(), true),
    ];
    for (name, before, after, expected) in cases {
        let before = reviews(before);
        assert_eq!(must_reroute(&before, &reviews(after), targets(&before).pop()), expected, "{name}");
    }
}

#[test]
fn a_flow_that_is_passed_through_moves_when_the_mesh_learns_its_address() {
    let pod = Host::Address([127, 0, 0, 21].into());
    let [unknown, known] = [Mesh::east(), Mesh::east().local("reviews", 1)].map(|mesh| decide(&mesh.view(), &pod));
    assert!(!must_reroute(&unknown, &unknown, None) && must_reroute(&unknown, &known, None));
}

#[test]
fn a_retry_gets_newer_targets_within_the_scope_that_its_client_named() {
    let before = Mesh::east().local("reviews", 1).view();
    let after = Mesh::east().local("reviews", 2).import("reviews", "west", 1).view();
    let clusters = |host: Host| {
        let newer = retarget(&after, &decide(&before, &host), 0)?;
        Some(targets(&newer).into_iter().map(|target| target.cluster().cloned()).collect::<Vec<_>>())
    };
    assert_eq!(clusters(Host::Cluster(service("reviews"))), Some(vec![None, None]));
    assert_eq!(clusters(Host::Clusterset(service("reviews"))), Some(vec![None, None, Some(cluster("west"))]));
    assert_eq!(clusters(Host::Address([127, 0, 0, 21].into())), None, "the client chose this pod");
}

#[test]
fn an_address_of_the_clusterset_ranges_is_not_passed_through() {
    let cases = [
        ("243.0.0.1", "10.0.0.1", true),
        ("242.0.0.1", "10.0.0.1", true),
        ("::ffff:243.0.0.1", "10.0.0.1", true),
        ("fd49:5354:484d::1", "fd00::1", true),
        ("fd49:5354:484d::1:0:1", "fd00::1", true),
        ("244.0.0.1", "10.0.0.1", false),
        ("242.0.0.1", "242.0.0.2", false),
    ];
    for ((address, client, is_rejected), udp) in cases.into_iter().flat_map(|case| [(case, false), (case, true)]) {
        let address: IpAddr = address.parse().unwrap();
        for host in [Host::Address(address), Host::External("www.example.com".into())] {
            let mut request = RouteRequest::to(&host, 9080);
            let connection = &mut request.connection;
            (connection.destination_ip, connection.source_ip, connection.udp) =
                (Some(address), client.parse().ok(), udp);
            let denial = route(&Mesh::east().view(), &request).denial();
            assert_eq!(denial, is_rejected.then_some(Denial::NotExported), "{address} as {host:?} from {client}");
        }
    }
}

#[test]
fn a_cluster_ip_that_was_a_clusterset_address_is_rejected_until_a_service_gets_it() {
    let address = IpAddr::from([10, 96, 0, 7]);
    let with = |mesh: Mesh, change: &dyn Fn(&mut Service)| {
        let mut view = mesh.view();
        change(Arc::make_mut(view.services.get_mut(&service("reviews")).unwrap()));
        view
    };
    let imported = with(Mesh::east().import("reviews", "west", 1), &|it| it.clusterset_addresses = vec![address]);
    let reused = with(Mesh::east().private("reviews", 1), &|it| it.cluster_addresses = vec![address]);
    for (mut view, expected) in [(Mesh::east().view(), Some(Denial::NotExported)), (reused, None)] {
        view.withdrawn_addresses.note(&imported.services, &view.services);
        assert_eq!(decide(&view, &Host::Address(address)).denial(), expected);
    }
}
