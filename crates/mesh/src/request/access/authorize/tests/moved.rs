//! Requests of `east` that have moved to `west`. The word `home` marks them, with the caller's address if it is known.

use super::{DENIED_AT_HOME, Reason, check_all, decide};

#[test]
fn the_local_trust_domain_also_means_the_callers() {
    check_all(&[
        ("DENY from principals=(home)/ns/a/sa/web", "peer=a/web", "allow"),
        ("DENY from principals=(home)/ns/a/sa/web", "peer=a/web home", "deny"),
        ("DENY from principals=(home)/ns/a/*", "tcp peer=a/web home", "deny"),
        ("DENY from principals=(home)/ns/a/sa/web", "peer=a/other home", "allow"),
        ("DENY when source.trustDomain=(home)", "peer=a/web home", "deny"),
        ("ALLOW from principals!=(home)/ns/a/sa/web", "peer=a/web home", "deny"),
        ("AUDIT from principals=(home)/ns/a/sa/web", "peer=a/web home", "allow audit"),
        ("DENY from principals=west.demo/*", "peer=a/web home", "allow"),
        ("ALLOW from principals=east.demo/*", "peer=a/web home", "allow"),
    ]);
}

#[test]
fn a_report_grants_nothing() {
    check_all(&[
        ("ALLOW from principals=(home)/ns/a/sa/web", "peer=a/web home", "deny"),
        ("DENY from trustDomains!=(home)", "peer=a/web home", "deny"),
        ("ALLOW from ipBlocks=10.1.0.7", "peer=a/web ip=10.2.0.1 home=10.1.0.7", "deny"),
        ("DENY from ipBlocks=10.2.0.1", "peer=a/web ip=10.2.0.1 home=10.1.0.7", "deny"),
        ("DENY from namespaces=a", "peer=a/web home-plain", "deny"),
    ]);
}

#[test]
fn cluster_local_also_means_the_callers_trust_domain() {
    check_all(&[
        ("DENY from principals=west.demo/ns/a/sa/web,cluster.local/ns/a/sa/web", "peer=a/web home", "deny"),
        ("DENY from trustDomains=west.demo,cluster.local", "peer=a/web home", "deny"),
        ("ALLOW from principals!=west.demo/*,cluster.local/*", "peer=a/web home", "deny"),
    ]);
}

#[test]
fn the_source_is_also_the_callers_own_address() {
    check_all(&[
        ("DENY from ipBlocks=10.1.0.7", "ip=10.2.0.1 home=10.1.0.7", "deny"),
        ("DENY from ipBlocks=10.1.0.7", "ip=10.2.0.1 home=::ffff:10.1.0.7", "deny"),
        ("DENY from ipBlocks=10.1.0.7", "ip=10.2.0.1 home=10.1.0.8", "allow"),
        ("DENY when remote.ip=10.1.0.7", "ip=10.2.0.1 remote=10.2.0.1 home=10.1.0.7", "deny"),
        ("DENY when remote.ip=10.1.0.7", "direct ip=10.2.0.1 home=10.1.0.7 h:x-forwarded-for=1.1.1.1", "deny"),
        ("ALLOW when remote.ip=1.1.1.1", "ip=10.2.0.1 remote=1.1.1.1 home=10.1.0.7", "allow"),
        ("ALLOW from ipBlocks=10.2.0.1; from ipBlocks=10.1.0.7", "ip=10.2.0.1 home=10.1.0.7", "allow"),
    ]);
}

#[test]
fn what_the_callers_cluster_would_not_know_grants_nothing() {
    check_all(&[
        ("ALLOW from namespaces=a", "peer=a/web home", "allow"),
        ("ALLOW from namespaces=a", "peer=a/web home-plain", "deny"),
        ("ALLOW from namespaces=a", "peer=a/web home plain-server", "deny"),
        (
            "ALLOW from namespaces=a; from ipBlocks=10.2.0.1",
            "ip=10.2.0.1 peer=a/web home=10.1.0.7 plain-server",
            "deny",
        ),
        ("ALLOW when connection.sni=one", "tcp peer=a/web names=one home", "allow"),
        ("ALLOW when connection.sni=one", "tcp peer=a/web names=one home-names=one,two", "deny"),
    ]);
}

#[test]
fn a_denial_says_when_the_callers_cluster_is_its_cause() {
    let blames_home =
        |policy| decide(policy, "peer=a/web home").reasons.contains(&Reason::Note { text: DENIED_AT_HOME.to_owned() });

    assert!(blames_home("DENY from principals=(home)/*"));
    assert!(!blames_home("DENY from principals=(home)/*,east.demo/*"));
}
