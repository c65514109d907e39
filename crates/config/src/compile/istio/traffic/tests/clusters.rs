//! ClusterTrafficPolicies.

use mesh::model::{ClusterMode, ClusterTraffic};

use super::*;
use crate::finding::codes::FIELDS_INHERITED;

fn policy(metadata: &str, spec: &str) -> String {
    format!("---\napiVersion: isthmus.dev/v1alpha1\nkind: ClusterTrafficPolicy\nmetadata: {metadata}\nspec: {spec}\n")
}

fn rules(compiled: &Compiled, service: &str) -> Option<ClusterTraffic> {
    compiled.services.get(&name(service))?.clusters.as_deref().cloned()
}

#[test]
fn every_field_is_compiled() {
    let spec = "{services: [reviews], importFrom: [west, north], \
                tiers: [{clusters: [{name: west, weight: 80}, {name: north, weight: 20}]}, {clusters: [{name: south}]}], \
                overflow: {healthyPercent: 60}, hysteresis: {returnAfter: 1m, healthyPercent: 90}, \
                cap: {maxSharePercent: 30, maxRequests: 100}}";
    let compiled = compiled(&policy("{name: a}", spec));
    let rules = rules(&compiled, "default/reviews").unwrap();
    assert_eq!(rules.origin.as_ref().unwrap().to_string(), "ClusterTrafficPolicy default/a");
    let tiers: Vec<Vec<(&str, Option<u32>)>> = rules
        .tiers
        .iter()
        .map(|tier| tier.clusters.iter().map(|it| (it.cluster.as_str(), it.weight)).collect())
        .collect();
    assert_eq!(tiers, [vec![("west", Some(80)), ("north", Some(20))], vec![("south", None)]]);
    assert_eq!((rules.overflow_percent, rules.return_percent, rules.return_after.as_secs()), (60, 90, 60));
    assert_eq!((rules.max_share_percent, rules.max_requests), (30, Some(100)));
    assert!(rules.imports_from(&"west".parse().unwrap()) && !rules.imports_from(&"south".parse().unwrap()));
    assert_eq!(found(&compiled), []);
}

#[test]
fn the_most_specific_mode_applies() {
    let mesh = policy("{name: mesh, namespace: istio-system}", "{mode: weighted}");
    let own = policy("{name: own}", "{mode: local-only}");
    let one = policy("{name: one}", "{services: [reviews], mode: local-first}");
    let cases = [
        (vec![mesh.clone()], "weighted weighted weighted"),
        (vec![mesh.clone(), own.clone()], "local-only local-only weighted"),
        (vec![one, mesh, own], "local-first local-only weighted"),
    ];
    for (objects, expected) in cases {
        let compiled = compiled(&objects.concat());
        let modes = ["default/reviews", "default/ratings", "shop/cart"]
            .map(|service| rules(&compiled, service).map_or("none", |rules| rules.mode.as_str()));
        assert_eq!(modes.join(" "), expected);
    }
    assert_eq!(rules(&compiled(""), "default/reviews"), None);
}

/// Compiles a policy for the mesh, one for `default` and one for `reviews`, and returns the rules of `reviews`.
fn nested(of_mesh: &str, of_namespace: &str, of_service: &str) -> (ClusterTraffic, Compiled) {
    let mesh = policy("{name: mesh, namespace: istio-system}", &format!("{{{of_mesh}}}"));
    let namespace = policy("{name: all}", &format!("{{{of_namespace}}}"));
    let service = policy("{name: one}", &format!("{{services: [reviews], {of_service}}}"));
    let compiled = compiled(&[mesh, namespace, service].concat());
    (rules(&compiled, "default/reviews").unwrap(), compiled)
}

#[test]
fn a_policy_keeps_every_field_that_it_omits() {
    const TIERS: &str = "tiers: [{clusters: [{name: west}]}]";
    let every_field = &*format!(
        "{TIERS}, importFrom: [west], overflow: {{healthyPercent: 10, onLoad: true}}, \
         hysteresis: {{returnAfter: 1m, healthyPercent: 20}}, cap: {{maxSharePercent: 30, maxRequests: 4}}"
    );
    let share = "cap: {maxSharePercent: 5}";
    // The policies of the mesh, the namespace and the service → one policy that has the same effect.
    for (of_mesh, of_namespace, of_service, expected) in [
        (every_field, "", "unmeshedClients: deny", every_field),
        ("", every_field, "", every_field),
        ("mode: local-only", "", "unmeshedClients: deny", "mode: local-only"),
        ("mode: local-only", "mode: weighted", TIERS, &format!("mode: weighted, {TIERS}")),
        ("mode: local-only", "", every_field, "mode: local-only"),
        ("mode: local-only", "", "mode: local-first", ""),
        (share, TIERS, "cap: {maxRequests: 4}", &format!("{TIERS}, cap: {{maxSharePercent: 5, maxRequests: 4}}")),
        (TIERS, "", "tiers: []", ""),
        ("overflow: {onLoad: true}", "overflow: {onLoad: false}", "", ""),
        ("hysteresis: {healthyPercent: 60}", "", "overflow: {healthyPercent: 90}", "overflow: {healthyPercent: 90}"),
        ("mode: weighted", "", share, share),
        ("mode: weighted", share, "", share),
        (share, "", "mode: weighted", "mode: weighted"),
        (share, "mode: weighted", "mode: local-first", share),
    ] {
        let effect = |rules| ClusterTraffic { inherited: Default::default(), import_from: None, ..rules };
        let (merged, _) = nested(of_mesh, of_namespace, of_service);
        assert_eq!(effect(merged), effect(nested("", "", expected).0), "{of_mesh} / {of_namespace} / {of_service}");
    }
}

#[test]
fn on_load_is_never_inherited_without_its_cap() {
    let (rules, _) = nested("overflow: {onLoad: true}, cap: {maxSharePercent: 5}", "", "mode: weighted");
    assert_eq!((rules.on_load, rules.max_share_percent), (true, 5));
}

#[test]
fn the_findings_name_the_inherited_fields_that_change_the_result() {
    let messages = |of_mesh, of_namespace, of_service| {
        let (_, compiled) = nested(of_mesh, of_namespace, of_service);
        let own = compiled.findings.iter().filter(|it| it.object.name == "one");
        Vec::from_iter(own.map(|it| format!("{}: {}", it.path, it.message.replace("ClusterTrafficPolicy ", ""))))
    };

    assert_eq!(messages("mode: local-first, importFrom: [west]", "cap: {maxSharePercent: 100}", ""), [""; 0]);
    assert_eq!(messages("mode: local-only", "", "mode: local-first"), [""; 0]);
    assert_eq!(
        messages("mode: weighted, overflow: {onLoad: true}", "cap: {maxRequests: 4}", ""),
        ["spec: inherits cap.maxRequests from default/all and mode, overflow.onLoad from istio-system/mesh"]
    );
    assert_eq!(
        messages("mode: local-only", "", "cap: {maxRequests: 4}"),
        [
            "spec: inherits mode from istio-system/mesh",
            "spec.cap: has no effect: the policy inherits mode local-only from istio-system/mesh"
        ]
    );
}

#[test]
fn an_older_policy_about_something_else_does_not_hide_the_mode() {
    let both = [policy("{name: a}", "{unmeshedClients: deny}"), policy("{name: b}", "{mode: local-only}")];
    let rules = rules(&compiled(&both.concat()), "default/reviews").unwrap();
    assert_eq!((rules.mode, &*rules.origin_of(ClusterTraffic::MODE).unwrap().name), (ClusterMode::LocalOnly, "b"));
}

#[test]
fn import_from_is_inherited_and_a_wider_list_is_reported() {
    let mesh = policy("{name: mesh, namespace: istio-system}", "{importFrom: [west, north]}");
    for (of_namespace, of_service, expected, is_wider) in [
        ("mode: weighted", "cap: {maxRequests: 9}", "north west", false),
        ("importFrom: [west]", "mode: weighted", "west", false),
        ("mode: weighted", "importFrom: [north]", "north", false),
        ("mode: weighted", "importFrom: [south]", "south", true),
        ("importFrom: [south]", "mode: weighted", "south", true),
    ] {
        let own = policy("{name: own}", &format!("{{{of_namespace}}}"));
        let some = policy("{name: some}", &format!("{{services: [reviews, ratings], {of_service}}}"));
        let compiled = compiled(&format!("{mesh}{own}{some}"));
        let clusters = rules(&compiled, "default/reviews").unwrap().import_from.unwrap_or_default();
        assert_eq!(Vec::from_iter(clusters.iter().map(|it| it.as_str())).join(" "), expected);
        let warnings = Vec::from_iter(found(&compiled).into_iter().filter(|(code, _)| *code != FIELDS_INHERITED.0));
        assert_eq!(warnings, Vec::from_iter(is_wider.then_some(("ISM0027", "spec.importFrom"))));
    }
}

#[test]
fn an_older_policy_of_the_same_scope_does_not_hide_import_from() {
    let both = [policy("{name: a}", "{mode: weighted}"), policy("{name: b}", "{importFrom: [west]}")];
    let rules = rules(&compiled(&both.concat()), "default/reviews").unwrap();
    assert!(rules.mode == ClusterMode::Weighted && !rules.imports_from(&"south".parse().unwrap()));
}

#[test]
fn what_has_no_effect_is_found() {
    let twice =
        [policy("{name: a}", "{services: [reviews], mode: weighted}"), policy("{name: b}", "{services: [reviews]}")];
    let compiled = compiled(&twice.concat());
    assert_eq!(rules(&compiled, "default/reviews").unwrap().mode, ClusterMode::Weighted);
    assert_eq!(found(&compiled), [("ISM0002", "spec.services[0]")]);
    assert_eq!(
        found(&super::compiled(&policy("{name: a}", "{services: [nobody]}"))),
        [("IST0101", "spec.services[0]")]
    );
}

fn mesh_wide(settings: &str) -> String {
    let metadata = "{name: istio, namespace: istio-system}";
    format!("---\napiVersion: v1\nkind: ConfigMap\nmetadata: {metadata}\ndata: {{mesh: 'isthmus: {{{settings}}}'}}\n")
}

#[test]
fn the_mesh_allows_unmeshed_clients_where_no_policy_says() {
    let of_shop = |spec| policy("{name: a, namespace: shop}", spec);
    for (settings, policy, allowed) in [
        ("", String::new(), false),
        ("unmeshedServers: allow", String::new(), false),
        ("unmeshedClients: allow", String::new(), true),
        ("unmeshedClients: allow", of_shop("{mode: weighted}"), true),
        ("unmeshedClients: allow", of_shop("{unmeshedClients: deny}"), false),
        ("unmeshedClients: deny", of_shop("{unmeshedClients: allow}"), true),
    ] {
        let rules = rules(&compiled(&(mesh_wide(settings) + &policy)), "shop/cart");
        assert_eq!(rules.is_some_and(|rules| rules.unmeshed_clients), allowed, "{settings} {policy}");
    }
}

#[test]
fn a_denial_of_unmeshed_clients_is_inherited_and_a_permission_is_not() {
    for (by_default, of_namespace, allowed) in
        [("deny", "allow", false), ("allow", "deny", false), ("allow", "allow", true)]
    {
        let wider = policy("{name: a, namespace: shop}", &format!("{{unmeshedClients: {of_namespace}}}"));
        let own = policy("{name: b, namespace: shop}", "{services: [cart], mode: weighted}");
        let compiled = compiled(&(mesh_wide(&format!("unmeshedClients: {by_default}")) + &wider + &own));
        assert_eq!(rules(&compiled, "shop/cart").unwrap().unmeshed_clients, allowed, "{by_default} {of_namespace}");
    }
}

#[test]
fn a_list_of_unmeshed_clients_allows_them_and_is_inherited() {
    for (of_namespace, of_service, expected) in [
        ("mode: weighted", "unmeshedClientsFrom: [shop, billing/worker]", Some("billing/worker,shop")),
        ("mode: weighted", "unmeshedClientsFrom: []", Some("(none)")),
        ("mode: weighted", "unmeshedClients: allow", Some("all")),
        ("unmeshedClientsFrom: [shop]", "unmeshedClients: allow", Some("shop")),
        ("unmeshedClientsFrom: [shop]", "unmeshedClientsFrom: ['*']", Some("*")),
        ("unmeshedClientsFrom: [shop]", "mode: weighted", None),
    ] {
        let wider = policy("{name: a, namespace: shop}", &format!("{{{of_namespace}}}"));
        let own = policy("{name: b, namespace: shop}", &format!("{{services: [cart], {of_service}}}"));

        let rules = rules(&compiled(&(wider + &own)), "shop/cart").filter(|rules| rules.unmeshed_clients);
        let clients = rules.map(|rules| rules.unmeshed_clients_from.map_or("all".to_owned(), |list| list.to_string()));
        assert_eq!(clients.as_deref(), expected, "{of_namespace}, {of_service}");
    }
}

#[test]
fn neither_the_meshs_default_nor_an_older_policy_lifts_a_list_of_unmeshed_clients() {
    let listing = policy("{name: b, namespace: shop}", "{unmeshedClientsFrom: [shop]}");
    for other in ["{mode: weighted}", "{services: [cart], mode: weighted}"] {
        let objects = mesh_wide("unmeshedClients: allow") + &policy("{name: a, namespace: shop}", other) + &listing;
        assert_eq!(rules(&compiled(&objects), "shop/cart").unwrap().unmeshed_clients_from, "shop".parse().ok());
    }
}

#[test]
fn the_mesh_allows_unmeshed_servers_where_no_export_says() {
    for (settings, annotations, allowed) in [
        ("unmeshedClients: allow", "{}", false),
        ("unmeshedServers: allow", "{}", true),
        ("unmeshedServers: allow", "{isthmus.dev/unmeshed: deny}", false),
        ("unmeshedServers: deny", "{isthmus.dev/unmeshed: allow}", true),
    ] {
        let metadata = format!("{{name: reviews, annotations: {annotations}}}");
        let export = format!("apiVersion: multicluster.x-k8s.io/v1alpha1\nkind: ServiceExport\nmetadata: {metadata}\n");
        let inventory = crate::Inventory::from_manifests(manifests(&(export + &mesh_wide(settings))));
        let local = local::build(&inventory, &mesh_info().trust_domain);
        let export = local.services[&name("default/reviews")].export.as_ref().unwrap();
        assert_eq!(export.unmeshed != local::Unmeshed::Deny, allowed, "{settings} {annotations}");
    }
}

#[test]
fn a_rule_that_originates_tls_to_one_of_the_host_names_reaches_clients_without_a_service_entry() {
    let names =
        policy("{name: a, namespace: istio-system}", "{hostNames: [{name: db.example.com, service: shop/cart}]}");
    let with_tls = |tls: &str| {
        let head = "apiVersion: networking.istio.io/v1, kind: DestinationRule, metadata: {name: db}";
        compiled(&format!("{names}\n---\n{{{head}, spec: {{host: db.example.com, trafficPolicy: {{tls: {tls}}}}}}}"))
    };

    let encrypted = with_tls("{mode: SIMPLE}");
    let entry = encrypted.entries.values().next().unwrap();
    assert!(entry.ports.is_empty() && entry.config.destinations[0].policy.any.originates_tls(), "{entry:?}");

    let without_mode = with_tls("{sni: db.example.com}");
    assert!(without_mode.entries.is_empty());
    assert_eq!(Vec::from_iter(found(&without_mode).iter().map(|it| it.1)), ["spec.trafficPolicy.tls.mode"]);
}

#[test]
fn host_names_take_no_scope_and_those_without_effect_are_reported() {
    let names = |service: &str| format!("{{hostNames: [{{name: db.example.com, service: {service}}}]}}");
    let first = policy("{name: a, namespace: istio-system}", &names("default/reviews"));
    let mesh = policy("{name: mesh, namespace: istio-system}", "{mode: weighted}");
    let both = compiled(&[first.clone(), mesh].concat());
    assert_eq!(rules(&both, "default/reviews").unwrap().mode, ClusterMode::Weighted);
    assert_eq!(found(&both), []);

    for (objects, expected) in [
        (policy("{name: own}", &names("default/reviews")), "spec.hostNames"),
        (first + &policy("{name: b, namespace: istio-system}", &names("shop/cart")), "spec.hostNames[0].name"),
        (policy("{name: a, namespace: istio-system}", &names("shop/nobody")), "spec.hostNames[0].service"),
    ] {
        assert_eq!(Vec::from_iter(compiled(&objects).findings.iter().map(|it| it.path.as_str())), [expected]);
    }
}
