use super::*;

fn allows(policies: &str, peer: &str) -> bool {
    let trust_domain: TrustDomain = "example.org".parse().unwrap();
    let bundle = Arc::new(FederatedBundle { trust_domain: trust_domain.clone(), roots: Vec::new() });
    let view = View { federated: [(trust_domain, bundle)].into(), ..View::default() };
    let authorization = policies.lines().enumerate().map(|(number, line)| Arc::new(policy(number, line))).collect();
    let policy = InboundPolicy { authorization, ..InboundPolicy::default() };
    let request = Request::read(&format!("peer={peer}"));
    request.with(|request| authorize(&policy_for_peer(&view, &policy, request.peer), request)).outcome.is_ok()
}

#[test]
fn rules_for_members_admit_no_federated_peer() {
    for policies in [
        "",
        "ALLOW to methods=GET",
        "ALLOW from namespaces=default",
        "ALLOW from principals=*",
        "ALLOW from principals=e*",
        "ALLOW from principals=*/sa/web,example.org/ns/default/sa/other",
        "ALLOW(dry) from principals=example.org/*",
    ] {
        assert!(allows(policies, "east.demo/default/web"), "{policies}");
        assert!(!allows(policies, "example.org/default/web"), "{policies}");
    }
}

#[test]
fn a_rule_that_names_a_federated_peer_applies_as_any_other() {
    let peer = "example.org/default/web";
    assert!(allows("ALLOW from principals=example.org/ns/default/sa/web", peer));
    assert!(allows("ALLOW from principals=example.org/*", peer));
    assert!(!allows("ALLOW from principals=example.org/* to methods=POST", peer));
    assert!(!allows("ALLOW from principals=example.org/*\nDENY from namespaces=default", peer));
}
