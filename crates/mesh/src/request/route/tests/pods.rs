//! Single pods of headless services, of remote clusters too.

use std::sync::Arc;

use crate::fixture::{Mesh, cluster, identity, service};
use crate::model::{Denial, GroupKey, Host, ImportPod, Labels, NODE_LABEL, Namespace, Service, View, Workload};
use crate::request::{ClientChoice, HttpRequest, RouteDecision, RouteOutcome, RouteRequest, Target, retarget, route};

/// `db` is headless: two pods here, two in west.
fn view() -> View {
    let mut view = Mesh::east().local("db", 2).import("db", "west", 2).view();
    let mut db = view.services[&service("db")].as_ref().clone();
    db.headless = true;
    let group = Arc::new(GroupKey { service_account: "db".into(), ..GroupKey::default() });
    let pod = |number: u8, hostname: Option<&str>| ImportPod {
        name: format!("db-{number}"),
        hostname: hostname.map(str::to_owned),
        addresses: vec![[242, 0, 0, number].into()],
        group: group.clone(),
    };
    db.imports.get_mut(&cluster("west")).unwrap().pods = vec![pod(1, Some("first")), pod(2, None)];
    view.services.insert(service("db"), Arc::new(db));
    view
}

fn shown(target: &Target) -> String {
    match target {
        Target::Local { endpoint, .. } => endpoint.clone(),
        Target::Hostname { host, .. } => host.clone(),
        Target::Remote { cluster, pod, expected, .. } => {
            assert_eq!(*expected, [identity("west.demo", "db")].into());
            format!("{cluster}/{}", pod.as_deref().unwrap_or("any"))
        }
    }
}

fn check(view: &View, host: &str, expected: &str) {
    let named = Host::parse(host, &Namespace::new("default").unwrap());
    let decision = route(view, &RouteRequest::to(&named, 9080));
    assert_eq!(targets_of(&decision), expected, "{host}: {:?}", decision.reasons);
}

fn targets_of(decision: &RouteDecision) -> String {
    match &decision.outcome {
        RouteOutcome::Forward { tiers } => {
            let tier = |tier: &crate::request::Tier| tier.targets.iter().map(shown).collect::<Vec<_>>().join(" ");
            tiers.iter().map(tier).collect::<Vec<_>>().join(", ")
        }
        RouteOutcome::Passthrough => "pass".into(),
        _ => "refused".into(),
    }
}

/// The decision for an HTTP request with this `Host`, on a connection to this address.
fn request(view: &View, host: &str, dialled: &str) -> RouteDecision {
    let named = Host::parse(host, &Namespace::new("default").unwrap());
    let headers = http::HeaderMap::new();
    let http = HttpRequest { method: "GET", scheme: "http", authority: host, path_and_query: "/", headers: &headers };
    let mut request = RouteRequest { http: Some(&http), ..RouteRequest::to(&named, 9080) };
    request.connection.destination_ip = dialled.parse().ok();
    route(view, &request)
}

#[test]
fn a_request_that_names_the_service_prefers_the_dialled_pod_and_can_leave_it() {
    let view = view();
    for (host, dialled, first, later) in [
        ("db.default.svc.clusterset.local", "242.0.0.1", "west/db-1", Some("db-1 db-2, west/any")),
        ("db.default.svc.cluster.local", "127.0.0.21", "db-1", Some("db-1 db-2")),
        ("first.west.db.default.svc.clusterset.local", "242.0.0.1", "west/db-1", None),
        ("242.0.0.1", "242.0.0.1", "west/db-1", None),
    ] {
        let decision = request(&view, host, dialled);
        assert_eq!(targets_of(&decision), first, "{host}");
        assert_eq!(retarget(&view, &decision, 1).as_ref().map(targets_of).as_deref(), later, "{host}");
        assert_eq!(decision.client_choice == Some(ClientChoice::Pod), later.is_none(), "{host}");
    }
}

#[test]
fn an_unready_pod_keeps_only_the_requests_that_name_it_or_have_no_other_pod() {
    let with_unready = |count: usize| {
        let mut view = view();
        let mut db = view.services[&service("db")].as_ref().clone();
        db.endpoints.iter_mut().take(count).for_each(|endpoint| endpoint.ready = false);
        view.services.insert(service("db"), Arc::new(db));
        view
    };

    for (unready, host, expected) in [
        (1, "db.default.svc.cluster.local", "db-2"),
        (1, "db-1.db.default.svc.cluster.local", "db-1"),
        (2, "db.default.svc.clusterset.local", "west/any"),
        (2, "db.default.svc.cluster.local", "db-1"),
    ] {
        assert_eq!(targets_of(&request(&with_unready(unready), host, "127.0.0.21")), expected, "{unready}: {host}");
    }
}

#[test]
fn a_pod_is_reached_by_its_name_and_by_its_address() {
    let view = view();
    let cases = [
        ("first.west.db.default.svc.clusterset.local", "west/db-1"),
        ("db-2.west.db.default.svc.clusterset.local", "west/db-2"),
        ("242-0-0-2.west.db.default.svc.clusterset.local", "west/db-2"),
        ("db-1.west.db.default.svc.clusterset.local", "refused"),
        ("db-9.west.db.default.svc.clusterset.local", "refused"),
        ("first.north.db.default.svc.clusterset.local", "refused"),
        ("db-1.east.db.default.svc.clusterset.local", "db-1"),
        ("127-0-0-22.east.db.default.svc.clusterset.local", "db-2"),
        ("db-2.db.default.svc.cluster.local", "db-2"),
        ("first.db.default.svc.cluster.local", "pass"),
        ("242.0.0.1", "west/db-1"),
        ("127.0.0.21", "db-1"),
        ("242.0.0.9", "refused"),
        ("192.0.2.9", "pass"),
        ("db.default.svc.clusterset.local", "db-1 db-2, west/any"),
    ];
    for (host, expected) in cases {
        check(&view, host, expected);
    }
}

#[test]
fn without_gateways_or_trust_a_pod_of_another_cluster_is_not_reached() {
    let mut without = view();
    without.gateways.clear();
    check(&without, "first.west.db.default.svc.clusterset.local", "refused");
    let mut without = view();
    without.clusters.clear();
    check(&without, "first.west.db.default.svc.clusterset.local", "refused");
}

#[test]
fn a_service_that_is_not_shared_has_no_pods_in_the_clusterset() {
    let view = Mesh::east().private("db", 2).view();
    check(&view, "db-1.east.db.default.svc.clusterset.local", "refused");
}

#[test]
fn a_probe_goes_only_to_the_cluster_that_it_names() {
    let view = Mesh::east().local("db", 2).import("db", "west", 2).import("db", "north", 0).view();
    check(&view, "_probe.west.db.default.svc.clusterset.local", "west/any");
    for (name, expected) in
        [("north", Denial::NoEndpoint), ("south", Denial::NotExported), ("east", Denial::NotExported)]
    {
        let host = Host::probe(service("db"), cluster(name));
        assert_eq!(route(&view, &RouteRequest::to(&host, 9080)).denial(), Some(expected), "{name}");
    }
    let (view, host) =
        (View { gateways: Default::default(), ..view.clone() }, Host::probe(service("db"), cluster("west")));
    assert_eq!(route(&view, &RouteRequest::to(&host, 9080)).denial(), Some(Denial::ClusterUnreachable));
}

/// [`view`] with a change to `db`, for a client with these labels.
fn changed(labels: &Labels, change: impl FnOnce(&mut Service)) -> View {
    let mut view = view();
    let mut db = view.services[&service("db")].as_ref().clone();
    change(&mut db);
    view.services.insert(service("db"), Arc::new(db));
    let client = super::language::view("client default").workload.unwrap();
    view.workload = Some(Arc::new(Workload { labels: labels.clone().into(), ..Workload::clone(&client) }));
    view
}

#[test]
fn a_pod_is_reached_by_its_hostname_in_its_own_cluster() {
    let view = changed(&Labels::new(), |db| db.endpoints[1].hostname = Some("db-1".into()));
    check(&view, "db-1.east.db.default.svc.clusterset.local", "db-2");
    check(&view, "db-1.db.default.svc.cluster.local", "db-2");
}

#[test]
fn a_pod_of_another_cluster_is_reached_at_its_target_port() {
    let view = changed(&Labels::new(), |db| {
        db.imports.get_mut(&cluster("west")).unwrap().target_ports = [(7000, 9080)].into();
    });
    for host in ["first.west.db.default.svc.clusterset.local", "242.0.0.1"] {
        let host = Host::parse(host, &Namespace::new("default").unwrap());
        for (dialled, expected) in [(7000, Some(9080)), (9080, Some(9080)), (7001, None)] {
            let decision = route(&view, &RouteRequest::to(&host, dialled));
            assert_eq!(decision.denial().is_none().then_some(decision.port), expected, "{host:?} {dialled}");
        }
    }
}

#[test]
fn a_node_local_service_is_served_only_from_the_clients_node() {
    let on = |node: &str| Labels::from([(NODE_LABEL.to_owned(), node.to_owned())]);
    for (client, expected) in [(on("b"), "db-2"), (on("c"), "refused"), (Labels::new(), "db-1 db-2")] {
        let view = changed(&client, |db| {
            (db.headless, Arc::make_mut(&mut db.config).node_local) = (false, true);
            db.endpoints[0].labels = on("a").into();
            db.endpoints[1].labels = on("b").into();
        });
        check(&view, "db.default", expected);
        check(&view, "127.0.0.21", "db-1");
    }
}
