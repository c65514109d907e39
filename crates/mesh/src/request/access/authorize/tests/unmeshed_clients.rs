//! Calls that an east-west gateway makes for clients without a sidecar.

use super::*;
use crate::fixture::{Mesh, cluster};

const GATEWAY: &str = "east.demo/ns/isthmus-system/sa/gateway";

/// Returns four decisions: with the client `shop/web` claimed, identified and unidentified, and with nothing known
/// about the client.
fn decisions(policies: &str, request: &str) -> String {
    let decide = |client| check(policies, &format!("peer=isthmus-system/gateway {client} {request}"));
    ["claimed=shop/web", "identified=shop/web", "unidentified", ""].map(decide).join(" ")
}

#[test]
fn a_claim_always_restricts_and_grants_only_where_the_export_identifies_clients() {
    for (policies, expected) in [
        ("ALLOW from principals=east.demo/ns/shop/sa/web", "deny allow deny deny"),
        ("ALLOW from namespaces=shop", "deny allow deny deny"),
        ("ALLOW from namespaces=bank", "deny deny deny deny"),
        ("ALLOW from principals=west.demo/ns/shop/sa/web", "deny deny deny deny"),
        ("ALLOW from namespaces!=shop", "deny deny deny allow"),
        ("DENY from namespaces=shop", "deny deny deny allow"),
        ("DENY from namespaces!=shop", "deny allow deny deny"),
        // An unidentified client can be any pod of its own cluster, but none of another.
        ("DENY from namespaces=bank", "allow allow deny allow"),
        ("DENY from principals=east.demo/ns/bank/sa/web", "allow allow deny allow"),
        ("DENY from principals=west.demo/ns/bank/sa/web", "allow allow allow allow"),
    ] {
        assert_eq!(decisions(policies, ""), expected, "{policies}");
        assert_eq!(decisions(policies, "tcp"), expected, "{policies}");
    }
}

#[test]
fn rules_for_the_gateway_apply_to_all_its_clients() {
    assert_eq!(decisions(&format!("ALLOW from principals={GATEWAY}"), ""), "allow allow allow allow");
    assert_eq!(decisions(&format!("DENY from principals={GATEWAY}"), ""), "deny deny deny deny");
}

#[test]
fn a_call_that_has_moved_is_also_read_as_the_claimed_pod_at_home() {
    assert_eq!(decisions("DENY from principals=cluster.local/ns/shop/sa/web", ""), "allow allow allow allow");
    assert_eq!(decisions("DENY from principals=cluster.local/ns/shop/sa/web", "home"), "deny deny deny allow");
}

fn id(text: &str) -> SpiffeId {
    format!("spiffe://{text}").parse().unwrap()
}

fn port(identifies_clients: Option<ExportPolicy>) -> WorkloadPort {
    let (name, service_ports, exports, services) = Default::default();
    WorkloadPort { number: 5432, name, protocol: Protocol::Tcp, service_ports, exports, services, identifies_clients }
}

#[test]
fn only_the_gateways_of_an_identifying_exports_clusters_are_believed() {
    let view = Mesh::east().import("a", "west", 1).import("a", "north", 1).view();
    let only_west = port(Some(ExportPolicy::Only([cluster("west")].into())));
    let is_believed = |domain: &str, account: &str, port: &WorkloadPort| {
        let peer = id(&format!("{domain}/ns/{account}"));
        let claimed = id(&format!("{domain}/ns/shop/sa/web"));
        UnmeshedClient::at_port(&view, &peer, Some(&claimed), port) == Some(UnmeshedClient::Identified(claimed))
    };

    assert!(is_believed("west.demo", "isthmus-system/sa/gateway", &only_west));
    assert!(is_believed("east.demo", "isthmus-system/sa/gateway", &only_west));
    assert!(!is_believed("north.demo", "isthmus-system/sa/gateway", &only_west));
    assert!(!is_believed("west.demo", "isthmus-system/sa/gateway", &port(None)));
    assert!(!is_believed("west.demo", "shop/sa/gateway", &only_west));
    assert_eq!(UnmeshedClient::at_port(&view, &id("west.demo/ns/shop/sa/web"), None, &only_west), None);
}

#[test]
fn revocations_and_scopes_apply_to_a_claim() {
    let mut view = Mesh::east().import("a", "west", 1).view();
    let scope = Scope { may_call_as: "isthmus-system,shop".parse().unwrap(), ..Scope::unrestricted() };
    Arc::make_mut(view.clusters.get_mut(&cluster("west")).unwrap()).scope = Some(scope);
    let [web, old, bank] = ["shop/sa/web", "shop/sa/old", "bank/sa/web"].map(|it| id(&format!("west.demo/ns/{it}")));
    view.revocations = Some(Arc::new(Revocations { ids: [old.clone()].into(), ..Revocations::default() }));
    let passes = |client: UnmeshedClient| client.check(&view, &mut Vec::new()).is_ok();

    assert_eq!([&web, &old, &bank].map(|id| passes(UnmeshedClient::Identified(id.clone()))), [true, false, false]);
    assert_eq!([&web, &old, &bank].map(|id| passes(UnmeshedClient::Claimed(id.clone()))), [true, false, true]);
}

#[test]
fn a_client_without_a_name_is_not_reported_as_denied_by_a_policy() {
    let outcome =
        |client| decide("ALLOW from namespaces=bank", &format!("peer=isthmus-system/gateway {client}")).outcome;
    assert_eq!(["unidentified", "identified=shop/web"].map(outcome), [Err(Denial::Unidentified), Err(Denial::Policy)]);
}
