use std::time::Instant;

use super::*;
use crate::compile::leaving::KEPT_FOR;

/// [`MANIFESTS`] after `web-1` has moved to the Service `db`, at another port.
fn left() -> String {
    MANIFESTS.replace("service-name: web", "service-name: db").replace("http, port: 8080", "mysql, port: 3306")
}

fn deny(spec: &str) -> String {
    format!(
        "---\n{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: deny}}, \
         spec: {{action: DENY, rules: [{{}}], {spec}}}}}\n"
    )
}

/// Publishes manifests, and returns whether `west` may then use `web-1` for the Service `web`.
fn is_open(leaving: &mut LeavingPods, manifests: &str, now: Instant) -> bool {
    let mut fixture = ClusterFixture::new();
    fixture.manifests = federation_crds::parse_manifests(manifests, "test.yaml").unwrap();
    fixture.local = local::build(&Inventory::from_manifests(fixture.manifests.clone()), &fixture.mesh.trust_domain);
    let compiled = Compiler::new(fixture.sources(), &mut allocate).snapshot;
    let snapshot = leaving.keep_ports(compiled.clone(), &fixture.local, now);
    assert_eq!(snapshot.resources[&Kind::Service], compiled.resources[&Kind::Service], "clients do not see the pod");
    let message = api::discovery::Workload::decode(&snapshot.get(Kind::Workload, "default/web-1").unwrap().bytes[..]);
    let workload = Workload::try_from(&message.unwrap()).unwrap();
    workload.exported_port(80, false, &"west".parse().unwrap()).is_some_and(|port| port.number == 8080)
}

#[test]
fn a_pod_keeps_the_port_of_a_service_that_it_left_for_a_short_time() {
    let (mut leaving, start) = (LeavingPods::default(), Instant::now());
    assert!(is_open(&mut leaving, MANIFESTS, start));
    for (now, is_kept) in [(start, true), (start + KEPT_FOR / 2, true), (start + KEPT_FOR, false)] {
        assert_eq!(leaving.next_due().is_some_and(|due| due <= now), !is_kept);
        assert_eq!(is_open(&mut leaving, &left(), now), is_kept);
    }
    assert_eq!(leaving.next_due(), None);
}

#[test]
fn a_kept_port_closes_at_once_when_access_changes() {
    let export = "kind: ServiceExport\nmetadata: {name: web";
    let changes = [
        left().replace(export, "kind: ServiceExport\nmetadata: {name: db"),
        left().replace(export, &format!("{export}, annotations: {{isthmus.dev/export-to: north}}")),
        left().replace("port: 80}", "port: 81}"),
        left() + &deny(""),
    ];
    for changed in changes {
        let (mut leaving, now) = (LeavingPods::default(), Instant::now());
        let seen = [MANIFESTS, &left(), &changed].map(|manifests| is_open(&mut leaving, manifests, now));
        assert_eq!(seen, [true, true, false], "{changed}");
    }
}

#[test]
fn a_pod_that_leaves_a_policy_behind_keeps_no_port() {
    let (mut leaving, now) = (LeavingPods::default(), Instant::now());
    let policy = deny("targetRefs: [{kind: Service, name: web}]");
    let seen = [MANIFESTS.to_owned(), left()].map(|manifests| is_open(&mut leaving, &(manifests + &policy), now));
    assert_eq!(seen, [true, false]);
}
