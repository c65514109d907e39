//! What holds for any mix of objects on one gateway pod. docs/concepts/shared-gateways.md lists the exceptions.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{RngSeed, TestRunner};

use super::cluster::{Cluster, describe};
use super::objects::*;

const OF_SHOP: [&str; 2] = ["shop.site.test", "partners.site.test"];
const OF_BLOG: [&str; 2] = ["blog.site.test", "blog.other.test"];
const ANY_HOST: [&str; 6] = [OF_SHOP[0], OF_SHOP[1], OF_BLOG[0], OF_BLOG[1], "*.site.test", "*.test"];
/// A meshed pod, an unmeshed pod and a Service.
const SHOP_ADDRESSES: [&str; 3] = ["10.0.0.2", "10.0.0.4", "10.96.0.2"];

/// How the platform publishes the shop.
#[derive(Debug, Clone)]
struct Platform {
    /// For HTTP, for HTTPS, and for the host that needs a client certificate: whether an Istio Gateway serves it.
    is_istio: [bool; 3],
    /// The host name of the first two.
    host: &'static str,
    /// Whether `blog` may attach routes. It can then take any host, so its objects name only its own.
    admits_blog: bool,
    denied_port: u16,
}

fn platforms() -> impl Strategy<Value = Platform> {
    let hosts = select(vec!["*", "*.site.test", "shop.site.test"]);
    (any::<[bool; 3]>(), hosts, any::<bool>(), select(vec![80, 8080, 443, 8443]))
        .prop_map(|(is_istio, host, admits_blog, denied_port)| Platform { is_istio, host, admits_blog, denied_port })
}

impl Platform {
    fn objects(&self) -> Vec<String> {
        let mut objects = vec![deny_admin(self.denied_port)];
        for (name, is_istio) in ["plain", "secure", "partners"].into_iter().zip(self.is_istio) {
            let [listener, routed] = if name == "partners" { [OF_SHOP[1]; 2] } else { [self.host, OF_SHOP[0]] };
            objects.extend(if is_istio {
                self.of_istio(name, listener, routed)
            } else {
                self.of_api(name, listener, routed)
            });
        }
        objects
    }

    fn of_istio(&self, name: &str, listener: &str, routed: &str) -> [String; 2] {
        let (port, tls) = match name {
            "plain" => ("80 HTTP", ""),
            "secure" => ("443 HTTPS", "tls: {mode: SIMPLE, credentialName: site}"),
            _ => ("443 HTTPS", "tls: {mode: MUTUAL, credentialName: site}"),
        };
        let hosts = format!("'{}/{listener}'", if self.admits_blog { "*" } else { "shop" });
        let gateway = format!("edge/{name}");
        [istio_gateway(&gateway, port, &hosts, tls), virtual_service(&format!("shop/{name}"), &gateway, routed)]
    }

    fn of_api(&self, name: &str, listener: &str, routed: &str) -> [String; 2] {
        let protocol = if name == "plain" { HTTP } else { HTTPS };
        let allowed = if self.admits_blog { FROM_ALL } else { FROM_SHOP };
        let hostname = if listener == "*" { String::new() } else { format!("hostname: '{listener}'") };
        let gateway = gateway(name, "public", &[&format!("{protocol}, {allowed}, {hostname}")]);
        let rules = "{matches: [{path: {value: /cart}}, {path: {value: /admin}}], backendRefs: [{name: shop, port: 80}]}, \
                     {matches: [{path: {value: /old}}], filters: [{type: RequestRedirect, requestRedirect: {hostname: a.test}}]}";
        let verify = if name == "partners" { VERIFY_CLIENTS } else { "" };
        [format!("{gateway}, {verify}"), route(&format!("shop/{name}"), name, routed, rules)]
    }
}

/// Objects of `blog`, from `team.txt`. Their names collide often, and of each key the last one counts.
fn team(hosts: &'static [&'static str]) -> impl Strategy<Value = Vec<String>> {
    let templates: Vec<&str> = include_str!("team.txt").lines().filter(|line| !line.starts_with('#')).collect();
    let one = (select(templates), any::<[Index; 7]>()).prop_map(move |(template, choices)| {
        let words: [(&str, &[&str]); 7] = [
            ("NAME", &["a", "b", "c"]),
            ("HOST", hosts),
            ("PORT", &["80", "8080", "443", "8443", "15021"]),
            ("PARENT", &["plain", "secure", "partners"]),
            ("ADDRESS", &SHOP_ADDRESSES),
            ("MODE", &["SIMPLE", "MUTUAL"]),
            (
                "BACKEND",
                &[
                    "name: blog",
                    "name: vm",
                    "name: shop, namespace: shop",
                    "group: networking.istio.io, kind: Hostname, name: api.example",
                ],
            ),
        ];
        let chosen = words.into_iter().zip(choices);
        chosen.fold(template.to_owned(), |text, ((word, values), choice)| {
            text.replace(word, values[choice.index(values.len())])
        })
    });
    let by_key = |object: String| (object.split(' ').take(2).collect::<String>(), object);
    vec(one, 0..24).prop_map(move |all| BTreeMap::from_iter(all.into_iter().map(by_key)).into_values().collect())
}

fn requests(hosts: &[&str]) -> Vec<String> {
    let origins = hosts.iter().flat_map(|host| [format!("http://{host}:8080"), format!("https://{host}:8443")]);
    origins.flat_map(|origin| ["/", "/cart", "/admin", "/old"].map(|path| format!("{origin}{path}"))).collect()
}

fn run<T: std::fmt::Debug>(cases: u32, strategy: impl Strategy<Value = T>, test: impl Fn(T)) {
    let number = |name| std::env::var(name).ok().map(|it| it.parse::<u64>().unwrap());
    let seed = number("ISTHMUS_SEED").unwrap_or_else(|| RandomState::new().hash_one(0));
    println!("REPRODUCE WITH: ISTHMUS_SEED={seed} cargo test --workspace --test config shared_gateway::properties");
    let config = ProptestConfig {
        cases: number("PROPTEST_CASES").map_or(cases, |it| it.try_into().unwrap()),
        rng_seed: RngSeed::Fixed(seed),
        max_shrink_iters: 100,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let passes = |value| {
        test(value);
        Ok(())
    };
    TestRunner::new(config).run(&strategy, passes).unwrap_or_else(|failure| panic!("{failure}"));
}

fn platforms_with_teams() -> impl Strategy<Value = (Platform, Vec<String>)> {
    platforms().prop_flat_map(|it| (Just(it.clone()), team(if it.admits_blog { &OF_BLOG } else { &ANY_HOST })))
}

#[test]
fn no_object_of_a_team_changes_the_hosts_of_another_or_lifts_a_denial() {
    run(128, (platforms_with_teams(), any::<bool>()), |((platform, blog), is_blog_older)| {
        let alone = Cluster::with(&platform.objects());
        assert_eq!(
            ["http://shop.site.test:8080/cart", "https://shop.site.test:8443/cart"].map(|it| alone.get(it)),
            [SHOP; 2]
        );
        let mut objects = [platform.objects(), blog];
        objects.rotate_left(is_blog_older.into());
        let shared = Cluster::with(&objects.concat());

        // Nobody has the partners' host on the plain port.
        for request in requests(&OF_SHOP).iter().filter(|it| !it.starts_with("http://partners")) {
            assert_eq!(shared.get(request), alone.get(request), "{request}");
        }
        for request in requests(&OF_BLOG) {
            let Ok(decision) = shared.decide(&request) else { continue };
            assert_ne!(alone.get(&request), "403", "{request}");
            let needs_grant = decision.rule.as_ref().is_some_and(|it| it.origin.object.kind != "VirtualService");
            let answer = describe(&decision);
            assert!(!needs_grant || !SHOP_ADDRESSES.iter().any(|it| answer.contains(it)), "{request} goes {answer}");
        }
        assert_eq!(shared.get("http://a.test:15021/"), "refused");
    });
}

/// A host whose certificate, client roots and backend are behind grants, and a route that would take what it lets go.
fn referring_objects() -> Vec<String> {
    let listener = format!("{HTTPS}, hostname: vault.site.test, {FROM_ALL}");
    let vault = format!("{}, {VERIFY_CLIENTS}", gateway("vault", "public", &[&listener]));
    let open = format!("{HTTPS}, hostname: '*.test', {FROM_ALL}").replace("name: site", "name: wildcard");
    vec![
        vault
            .replace("name: site", "name: site, namespace: keys")
            .replace("name: roots", "name: roots, namespace: keys"),
        secret("keys/site"),
        roots("keys/roots"),
        grant("keys/secrets", "Gateway", "edge", "group: '', kind: Secret"),
        grant("keys/maps", "Gateway", "edge", "group: '', kind: ConfigMap"),
        gateway("open", "public", &[&open]),
        secret("edge/wildcard"),
        route("front/all", "open", "", &to("shop, namespace: shop")),
        grant("shop/front", "HTTPRoute", "front", "group: '', kind: Service"),
        route("shop/all", "secure", "", &to("shop")),
        "BackendTLSPolicy shop/tls targetRefs: [{group: '', kind: Service, name: shop}], \
         validation: {hostname: a.test, caCertificateRefs: [{group: '', kind: ConfigMap, name: roots}]}"
            .to_owned(),
        roots("shop/roots"),
    ]
}

/// The object with content that its kind permits, but that is of no use.
fn corrupted(object: &str) -> String {
    match object.split(' ').next().unwrap() {
        "Secret" | "ConfigMap" => object.replace("BEGIN", "BEGUN"),
        "Service" => object.replace("port: 80", "port: 81").replace("port: 443", "port: 444"),
        _ => object.replace("namespace: ", "namespace: x"),
    }
}

#[test]
fn a_lost_reference_opens_nothing_and_is_reported() {
    run(96, (platforms_with_teams(), any::<Index>(), any::<bool>()), |((platform, blog), victim, is_deleted)| {
        let mut objects = [base(), platform.objects(), referring_objects(), blog].concat();
        let is_referenced = |object: &str| match object.split(' ').take(2).collect::<Vec<_>>()[..] {
            ["ConfigMap", "edge/roots"] => !platform.is_istio[2],
            ["Secret" | "ConfigMap" | "Service" | "ReferenceGrant", key] => !key.starts_with("blog/"),
            _ => false,
        };
        let before = Cluster::of_only(&objects);
        let position = *victim.get(&Vec::from_iter((0..objects.len()).filter(|at| is_referenced(&objects[*at]))));
        let victim = objects.remove(position);
        objects.splice(position..position, (!is_deleted).then(|| corrupted(&victim)));
        let after = Cluster::of_only(&objects);

        let known = before.findings();
        assert!(after.findings().iter().any(|it| !known.contains(it)), "no finding for {victim}");
        // Without the gateway's own Service, no visitor arrives.
        if victim.starts_with("Service edge/public") {
            return;
        }
        for request in requests(&[OF_SHOP[0], OF_SHOP[1], "vault.site.test", "any.test"]) {
            let answer = after.get(&request);
            assert!(
                !answer.starts_with("to ") || answer == before.get(&request) || is_istio_stand_in(&after, &request),
                "{request} goes {answer} without {victim}"
            );
        }
    });
}

/// In Istio, a ServiceEntry can define the name of a Service that does not exist.
fn is_istio_stand_in(cluster: &Cluster, request: &str) -> bool {
    let decision = cluster.decide(request).unwrap();
    decision.rule.unwrap().origin.object.kind == "VirtualService" && decision.service.unwrap().is_service_entry()
}
