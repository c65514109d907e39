//! `caCertCredentialName` of a DestinationRule.

use mesh::model::{ClientTls, TlsMaterial};

use super::*;
use crate::SharedSecret;

const ROOTS: &str = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n";

fn cluster(tls: &str) -> Inventory {
    let spec =
        format!("host: bank, workloadSelector: {{matchLabels: {{app: web}}}}, trafficPolicy: {{tls: {{{tls}}}}}");
    let objects = [
        object("Service", "shop/bank", "spec: {ports: [{name: http, port: 80}]}"),
        object("DestinationRule", "shop/bank", &format!("spec: {{{spec}}}")),
        object("Secret", "shop/client", "stringData: {cert: certificate, key: key, cacert: other-roots}"),
        object("Secret", "shop/roots", &format!("stringData: {{ca.crt: {ROOTS:?}, key: key-of-the-ca}}")),
        object("Secret", "shop/empty", "stringData: {}"),
        object("Secret", "istio-system/foreign", &format!("stringData: {{ca.crt: {ROOTS:?}}}")),
    ];
    inventory(&objects, &[pod("shop/web", &["app=web"], true), pod("shop/other", &[], true)])
}

/// The material that the rule requires, if any proxy gets it.
fn material(found: &Compiled) -> Option<&SharedSecret> {
    let policy = &found.services[&"shop/bank".parse().unwrap()].destinations[0].policy.any;
    let ClientTls::Originate(tls) = &policy.tls else { panic!("{policy:?}") };
    let TlsMaterial::Secret(name) = &tls.material else { panic!("{tls:?}") };
    assert!(!tls.insecure_skip_verify);
    found.secrets.get(name)
}

#[test]
fn the_roots_come_from_their_own_secret() {
    for (tls, key) in [
        ("mode: MUTUAL, credentialName: client", "key"),
        ("mode: SIMPLE", ""),
        ("mode: SIMPLE, insecureSkipVerify: true", ""),
    ] {
        let cluster = cluster(&format!("{tls}, caCertCredentialName: roots"));
        assert!(wanted(&cluster).iter().any(|key| key.name == "roots"));
        let found = compiled(&cluster);
        let SharedSecret { secret, readers } = material(&found).expect(tls);
        assert_eq!([&secret.ca[..], &secret.private_key[..]], [ROOTS.as_bytes(), key.as_bytes()]);
        assert_eq!(Vec::from_iter(readers), ["shop/web"]);
    }
}

#[test]
fn no_other_roots_replace_unusable_ones() {
    for (tls, code) in [
        ("mode: MUTUAL, credentialName: client, caCertCredentialName: missing", "IST0101"),
        ("mode: MUTUAL, credentialName: client, caCertCredentialName: foreign", "IST0101"),
        ("mode: SIMPLE, caCertCredentialName: empty", "IST0161"),
        ("mode: SIMPLE, caCertificates: /ca.pem, caCertCredentialName: roots", "IST0161"),
    ] {
        let found = compiled(&cluster(tls));
        assert!(material(&found).is_none(), "{tls}");
        let findings: Vec<_> = found.findings.iter().map(|it| (it.code.0, it.path.as_str())).collect();
        assert_eq!(findings, [(code, "spec.trafficPolicy.tls.caCertCredentialName")], "{tls}");
    }
}
