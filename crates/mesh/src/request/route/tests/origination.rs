//! A client's rule that originates TLS, for a service that the gateways of another cluster serve.

use std::sync::Arc;

use super::language;
use super::test_request::TestRequest;
use crate::fixture::{cluster, service};
use crate::request::RouteOutcome;

const ENTRY: &str = "entry db.example.com dns ports=80,443";

/// Whether a call reaches `west`, whose gateways serve `app` and originate TLS at `tls_ports`. `db.example.com` is a name of `app`.
fn is_forwarded(config: &str, tls_ports: &[u16]) -> bool {
    let mut view = language::view(&format!("client default\nservice app\nimport west app v1\n{config}"));
    Arc::make_mut(view.mesh.as_mut().unwrap()).host_names.insert("db.example.com".into(), service("app"));
    let import = Arc::make_mut(&mut view.services[&service("app")]).imports.get_mut(&cluster("west")).unwrap();
    import.groups[0].meshed = false;
    import.tls_ports.extend(tls_ports);

    let decision = TestRequest::parse("GET db.example.com/").decide(&view).0;
    let is_forwarded = matches!(decision.outcome, RouteOutcome::Forward { .. });
    let has_hint =
        decision.reasons.iter().any(|it| it.to_string().contains("hint: apply the rule in that cluster too"));
    assert_ne!(is_forwarded, has_hint, "{decision:?}");
    is_forwarded
}

#[test]
fn a_call_that_a_rule_encrypts_goes_only_to_gateways_that_encrypt_it_too() {
    for rule in ["dr app tls=simple".to_owned(), format!("{ENTRY}\ndr db.example.com tls=simple")] {
        assert_eq!([&[][..], &[443], &[80]].map(|ports| is_forwarded(&rule, ports)), [false, false, true], "{rule}");
    }
}

#[test]
fn an_entry_without_ports_does_not_hide_the_rule_of_a_wildcard() {
    let wildcard = "entry *.example.com dns ports=80\ndr *.example.com tls=simple";
    assert!(!is_forwarded(&format!("{wildcard}\nentry db.example.com none portless"), &[]));
    assert!(is_forwarded(&format!("{wildcard}\n{ENTRY}"), &[]));
}

#[test]
fn other_rules_require_nothing_of_the_last_hop() {
    for config in [
        "",
        ENTRY,
        "dr app tls=mutual",
        "dr app in=shop private tls=simple",
        "entry other.example.com dns ports=80\ndr other.example.com tls=simple",
    ] {
        assert!(is_forwarded(config, &[]), "{config}");
    }
}
