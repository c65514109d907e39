use mesh::model::{Secret, TlsMaterial};

use super::*;
use crate::analyze::of_running_cluster;
use crate::finding::codes;

fn with_references(references: &str) -> Cluster {
    let listener = format!("{{name: https, port: 443, protocol: HTTPS, tls: {{certificateRefs: [{references}]}}}}");
    Cluster::with(&[
        &format!("Gateway infra/edge {{gatewayClassName: isthmus, listeners: [{listener}]}}"),
        &format!("Secret infra/site {KEY_PAIR}"),
        &format!("Secret infra/old {KEY_PAIR}"),
        &format!("Secret shop/site {KEY_PAIR}"),
        "Secret infra/empty {}",
        "HTTPRoute infra/r {rules: [{backendRefs: [{name: a, port: 80}]}]}",
    ])
}

fn reject_old(secret: &Secret) -> Result<(), String> {
    if secret.name == "infra/old" { Err("expired".to_owned()) } else { Ok(()) }
}

#[test]
fn a_listener_serves_with_the_certificates_that_it_has() {
    for (other, reason) in [
        ("{name: not-issued-yet}", "InvalidCertificateRef"),
        ("{name: empty}", "InvalidCertificateRef"),
        ("{name: site, kind: Pod}", "InvalidCertificateRef"),
        ("{name: site, namespace: shop}", "RefNotPermitted"),
    ] {
        let cluster = with_references(&format!("{other}, {{name: site}}, {other}"));
        assert_eq!(cluster.answer("https://shop.test/"), "a", "{other}");
        assert_eq!(cluster.listeners(), [format!("ResolvedRefs={reason}")]);
        assert_eq!(cluster.compiled.findings.len(), 2, "{other}");
        let server = cluster.compiled.workloads[POD].gateway.as_ref().unwrap().servers().next().unwrap();
        assert_eq!(server.tls.as_ref().unwrap().certificates, [TlsMaterial::Secret("infra/site".to_owned())]);
        assert_eq!(Vec::from_iter(cluster.compiled.secrets.keys()), ["infra/site"]);
    }
}

#[test]
fn a_rejected_certificate_is_in_the_status() {
    assert_eq!(with_references("{name: site}").compiled.gateway_api.with_rejected_certificates(reject_old), None);
    for (references, conditions) in [
        ("{name: site}, {name: old}", "ResolvedRefs=InvalidCertificateRef"),
        ("{name: old}", "ResolvedRefs=InvalidCertificateRef Programmed=Invalid"),
    ] {
        let mut cluster = with_references(references);
        cluster.compiled.gateway_api =
            cluster.compiled.gateway_api.with_rejected_certificates(reject_old).unwrap().into();
        assert_eq!(cluster.listeners(), [conditions]);
        assert_eq!(Cluster::problems(&cluster.gateway().conditions), "ResolvedRefs=ListenersNotResolved");
    }
}

#[test]
fn a_rejected_certificate_is_a_finding() {
    let Cluster { inventory, local, .. } = with_references("{name: gone}, {name: site}, {name: old}");
    let mesh = MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "east".parse().unwrap(),
        trust_domain: "east.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let input = Input { manifests: &inventory.manifests, local: &local, mesh: &mesh, imported: &BTreeMap::new() };
    let findings = of_running_cluster(&input, reject_old).into_iter().filter(|it| it.code == codes::INVALID_CREDENTIAL);
    let texts: Vec<_> = findings.map(|it| format!("{}: {}", it.path, it.message)).collect();
    assert_eq!(texts, ["spec.listeners[0].tls.certificateRefs[2]: Secret infra/old: expired"]);
}
