//! The calls of a proxy in `default` for itself, among the objects of other namespaces.

use super::language::{namespace, view};
use super::test_request::{TestRequest, outcome};
use crate::model::{CallTarget, ClientTls, Host, UrlServer};
use crate::request::{CallPurpose, OwnCall, RouteRequest, route_call};

/// The targets of a call, and its TLS. The authority of the request is that of a client, as in an authorizer's check.
fn call(config: &str, url: &str, target: Option<CallTarget>, owner: Option<&str>) -> String {
    let (view, UrlServer { host: name, port, https, absolute }) = (view(config), UrlServer::of(url).unwrap());
    let purpose = owner.map_or(CallPurpose::Provider, |owner| CallPurpose::Keys {
        owner,
        https,
        root: Some("istio-system"),
        absolute,
    });
    let call = OwnCall { name: &name, target: target.as_ref(), purpose };
    let host = &call.host(Host::parse(&name, &namespace("default")));
    let decide = |request: &RouteRequest<'_>| route_call(&view, &call, &RouteRequest { host, port, ..*request });
    let decision = TestRequest::parse("GET client.example/").with_request(&view, decide);
    let tls = match &decision.policy.tls {
        ClientTls::Originate(tls) => format!(" tls={}", tls.sni.as_deref().unwrap_or_default()),
        _ => String::new(),
    };
    format!("{}{tls}", outcome(&decision).trim())
}

fn service(name: &str) -> Option<CallTarget> {
    Some(CallTarget::Service(Host::parse(name, &namespace("default"))))
}

fn entry(of: &str, host: &str) -> Option<CallTarget> {
    Some(CallTarget::Entry { namespace: namespace(of), host: host.to_owned() })
}

const OUTSIDE: Option<CallTarget> = Some(CallTarget::Outside);
const OWN: Option<&str> = Some("default");

#[test]
fn no_virtual_service_or_sidecar_redirects_a_call() {
    let config = "sidecar hosts=./nothing unknown=through:other
        service login v1
        service other v2
        vs login in=shop
          -> other";
    for (target, owner) in [(service("login"), OWN), (None, OWN), (service("login"), None)] {
        assert_eq!(call(config, "http://login/", target, owner), "login:80 v1-1");
    }
    assert_eq!(call(config, "http://login.example/", OUTSIDE, OWN), "login.example:80");
}

#[test]
fn only_the_service_entry_that_the_agent_chose_answers_a_call() {
    let config = "entry authz.corp.example dns in=blog hosts=blog.example
        entry *.example dns in=blog hosts=blog.example
        entry gone.default.svc.cluster.local dns in=blog hosts=blog.example
        entry *.corp.example dns in=security hosts=security.example
        alias sso login.corp.example ports=80";
    let (url, gone) = ("http://authz.corp.example/", "http://gone.default.svc.cluster.local/");
    assert_eq!(
        call(config, url, entry("security", "authz.corp.example"), None),
        "*.corp.example:80 security.example:80"
    );
    assert_eq!(call(config, url, OUTSIDE, None), "refuse no-endpoint");
    assert_eq!(call(config, url, None, None), "refuse no-endpoint");
    assert_eq!(call(config, url, entry("deleted", "authz.corp.example"), None), "refuse no-endpoint");
    assert_eq!(call(config, gone, service("gone"), None), "refuse no-endpoint");
    // Keys come from the address in DNS instead.
    for target in [OUTSIDE, None] {
        assert_eq!(call(config, url, target, OWN), "authz.corp.example:80");
    }
    assert_eq!(call(config, gone, service("gone"), OWN), "gone.default.svc.cluster.local:80");
    assert_eq!(call(config, "http://sso/", service("sso"), OWN), "sso:80 login.corp.example:80");
    assert_eq!(call(config, url, None, Some("security")), "*.corp.example:80 security.example:80");
}

#[test]
fn a_client_does_not_choose_its_authorizer_with_the_host_header() {
    for (entries, expected) in [
        ("entry authz.example none", "authz.example:80 authz.example:80"),
        ("entry *.example dns", "*.example:80 authz.example:80"),
    ] {
        assert_eq!(call(entries, "http://authz.example/", entry("default", "authz.example"), None), expected);
    }
}

#[test]
fn the_rules_of_a_workloads_namespace_apply_only_to_its_own_references() {
    let config = "client shop\nservice login v1\ndr login in=shop private tls=disable";
    let login = |owner| call(config, "http://login.default/", service("login"), owner);
    assert_eq!(
        [Some("shop"), Some("istio-system"), None].map(login),
        ["login:80 v1-1!", "login:80 v1-1", "login:80 v1-1"]
    );
}

#[test]
fn an_https_url_is_always_verified_against_its_host() {
    let config = "service login v1 ports=443
        entry idp.example dns ports=443 hosts=proxy.example
        dr idp.example tls=disable";
    let url = "https://idp.example/";
    assert_eq!(
        call(config, url, entry("default", "idp.example"), OWN),
        "idp.example:443 proxy.example:443 tls=idp.example"
    );
    assert_eq!(call(config, url, OUTSIDE, OWN), "idp.example:443 tls=idp.example");
    assert_eq!(call(config, "https://login/", service("login"), OWN), "login:443 tls=login");
}

#[test]
fn an_address_belongs_to_no_service_that_lists_it() {
    let config =
        "service login v1\ndr login tls=disable\nentry a.example dns in=shop net=192.0.2.0/24 hosts=shop.example";
    assert_eq!(call(config, "http://192.0.2.1/", OUTSIDE, OWN), "192.0.2.1:80");
    assert_eq!(call(config, "http://10.1.0.1:1080/", OUTSIDE, OWN), "v1-1");
    assert_eq!(call(config, "http://10.1.0.1:1080/", OUTSIDE, Some("bank")), "10.1.0.1:1080");
}

#[test]
fn a_service_does_not_take_over_a_host_of_a_discovery_document() {
    let keys = |entry: &str, url| call(&format!("service login v1\n{entry}"), url, None, Some("bank"));
    let url = "http://login.default/";
    assert_eq!(keys("entry login.default dns in=shop hosts=a.example", url), "login:80 v1-1");
    assert_eq!(keys("entry login.default dns in=bank hosts=a.example", url), "login.default:80 a.example:80");
    assert_eq!(keys("entry *.default dns in=istio-system hosts=a.example", url), "*.default:80 a.example:80");
    assert_eq!(keys("entry login.default dns in=bank ports=81", url), "login.default:80");
    assert_eq!(keys("", "http://login.default./"), "login.default.:80");
    assert_eq!(keys("", "http://login.default.svc.cluster.local./"), "login:80 v1-1");
}
