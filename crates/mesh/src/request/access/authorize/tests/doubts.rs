//! Forged headers, certificates of partners, and other facts that must not grant access.

use super::check_all;

#[test]
fn a_forged_address_grants_nothing_and_evades_nothing() {
    check_all(&[
        ("ALLOW from remoteIpBlocks=1.1.1.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "deny"),
        ("ALLOW from remoteIpBlocks=10.0.0.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "deny"),
        (
            "ALLOW when remote.ip=10.0.0.1; when remote.ip=1.1.1.1",
            "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1",
            "allow",
        ),
        ("ALLOW from ipBlocks=10.0.0.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "allow"),
        ("ALLOW from remoteIpBlocks=10.0.0.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1,x", "allow"),
        ("DENY from remoteIpBlocks=10.0.0.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "deny"),
        ("DENY from remoteIpBlocks=1.1.1.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "deny"),
        ("DENY from remoteIpBlocks!=1.1.1.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "deny"),
        ("DENY from remoteIpBlocks=2.2.2.2", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "allow"),
        ("ALLOW when header:x-forwarded-for=1.1.1.1", "direct ip=10.0.0.1 h:x-forwarded-for=1.1.1.1", "deny"),
        ("ALLOW when header:x-envoy-external-address=a", "h:x-envoy-external-address=a", "allow"),
        ("ALLOW when header:x-envoy-external-address=a", "direct h:x-envoy-external-address=a", "deny"),
        ("DENY when header:x-envoy-external-address!=a", "direct h:x-envoy-external-address=a", "deny"),
        ("DENY when header:x-envoy-external-address=*", "direct h:x-envoy-external-address=a", "deny"),
        ("ALLOW when header::scheme=https", "direct h:x-forwarded-proto=https", "deny"),
    ]);
}

#[test]
fn a_partner_meets_every_restriction() {
    check_all(&[
        ("DENY from principals=*", "cert", "deny"),
        ("DENY from namespaces=*", "cert", "allow"),
        ("DENY from principals=*/sa/web", "tcp cert=partner.test/ns/shop/sa/web", "deny"),
        ("DENY from principals=a.test/two", "cert=a.test/one,a.test/two", "deny"),
        ("DENY when source.namespace=shop", "cert=partner.test/ns/shop/sa/web", "deny"),
        ("DENY from serviceAccounts=shop/web", "cert=partner.test/ns/shop/sa/web", "deny"),
        ("DENY from namespaces=team", "cert=partner.test/ns/shop/sa/web", "allow"),
        ("ALLOW from trustDomains!=partner.test", "cert=partner.test/ns/shop/sa/web", "deny"),
    ]);
}

#[test]
fn a_partner_gains_access_only_by_its_own_trust_domain() {
    check_all(&[
        ("ALLOW from principals=partner.test/ns/shop/sa/web", "cert=partner.test/ns/shop/sa/web", "allow"),
        ("ALLOW from trustDomains=partner.test", "cert=partner.test/ns/shop/sa/web", "allow"),
        ("DENY from principals!=partner.test/*", "cert=partner.test/ns/shop/sa/web", "allow"),
        ("ALLOW from principals=partner.test/*", "imitation cert=partner.test/ns/shop/sa/web", "deny"),
        ("ALLOW from principals=*,*/sa/web", "cert=partner.test/ns/shop/sa/web", "deny"),
        ("ALLOW from namespaces=shop", "cert=partner.test/ns/shop/sa/web", "deny"),
        ("DENY from namespaces!=shop", "cert=partner.test/ns/shop/sa/web", "deny"),
        ("ALLOW from principals=east.demo/*", "cert=partner.test/a,east.demo/ns/shop/sa/web", "deny"),
    ]);
}

#[test]
fn an_identity_that_istio_would_not_know_only_restricts() {
    check_all(&[
        ("ALLOW from namespaces=shop", "plain-server peer=shop/web", "deny"),
        ("DENY from namespaces!=shop", "plain-server peer=shop/web", "deny"),
        ("DENY from namespaces=shop", "plain-server peer=shop/web", "deny"),
        ("DENY from namespaces=team", "plain-server peer=shop/web", "allow"),
    ]);
}

#[test]
fn every_possible_sni_must_be_allowed() {
    check_all(&[
        ("ALLOW when connection.sni=a,b", "names=a,b", "allow"),
        ("ALLOW when connection.sni=a", "names=a,b", "deny"),
        ("ALLOW when connection.sni!=a", "names", "deny"),
        ("DENY when connection.sni=b", "tcp names=a,b", "deny"),
        ("DENY when connection.sni=c", "names=a,b", "allow"),
        ("DENY when connection.sni=c", "names", "deny"),
    ]);
}
