use crate::compile::interim::Previous;
use identity::revocation_list::{Entry, Subject};

use super::*;

const NEW_OBJECTS: &str = "---
{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: new}, spec: {}}
---
{apiVersion: v1, kind: Service, metadata: {name: new}, spec: {ports: [{port: 80}]}}
";

/// A compiler of [`MANIFESTS`], and sources with other manifests.
fn compiling(manifests: &str) -> (Previous, Sources) {
    let mut fixture = ClusterFixture::new();
    let compiler = Compiler::new(fixture.sources(), &mut allocate);
    fixture.manifests = federation_crds::parse_manifests(&format!("{manifests}{NEW_OBJECTS}"), "new.yaml").unwrap();
    fixture.local = local::build(&Inventory::from_manifests(fixture.manifests.clone()), &fixture.mesh.trust_domain);
    (compiler.to_previous(), fixture.sources())
}

#[test]
fn no_part_of_the_new_configuration_is_in_an_interim_snapshot() {
    let (compiler, newest) = compiling(MANIFESTS);
    assert_eq!(compiler.interim(&newest), compiler.snapshot);
}

#[test]
fn endpoints_and_roots_do_not_wait_for_a_compilation() {
    let (compiler, mut newest) = compiling(&MANIFESTS.replace("127.1.1.1", "127.1.1.9"));
    newest.mesh.roots.push(vec![2]);
    let (interim, whole) = (compiler.interim(&newest), Compiler::new(newest, &mut allocate).snapshot);
    assert_eq!(service(&interim, "default/web").unwrap().endpoints[0].address.to_string(), "127.1.1.9");
    assert_eq!(interim.resources[&Kind::Mesh], whole.resources[&Kind::Mesh]);
    assert_ne!(interim.resources[&Kind::Mesh], compiler.snapshot.resources[&Kind::Mesh]);
}

#[test]
fn a_revocation_does_not_wait_for_a_compilation() {
    let (compiler, mut newest) = compiling(MANIFESTS);
    let subject = Subject::Workload("spiffe://east.demo/ns/default/sa/web".parse().unwrap());
    let entry = Entry { subject, revoked_at_ms: 0, reason: String::new() };
    Arc::make_mut(&mut newest.trust).revoked.entries.insert(entry.subject.key(), entry);
    newest.revocations = newest.trust.revocations(&newest.accepted);
    let (interim, whole) = (compiler.interim(&newest), Compiler::new(newest, &mut allocate).snapshot);
    assert_eq!(interim.resources[&Kind::Revocations], whole.resources[&Kind::Revocations]);
    assert_eq!(service(&interim, "default/web").unwrap().endpoints, []);
}
