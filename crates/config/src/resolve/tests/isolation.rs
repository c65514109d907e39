//! Properties that hold for any objects: those of the namespace `shop` change nothing about the pods of `bank`.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::Kind;
use mesh::model::{
    AuthorizationAction, HttpAction, Origin, Server, ServerProtocol, Service, ServiceName, UrlServer, View, Workload,
};
use mesh::request::{CallPurpose, OwnCall, RouteRequest, route_call};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{RngSeed, TestRunner};

use super::*;
use crate::{LocalCluster, LocalService};

const TARGETS: &[&str] = &[
    "selector: {matchLabels: {app: APP}}",
    "targetRefs: [{kind: Service, name: NAME}]",
    "targetRefs: [{group: networking.istio.io, kind: Gateway, name: NAME}]",
    "targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: NAME}]",
];
const HOSTS: &[&str] = &["a.bank.svc.cluster.local", "b.bank.svc.clusterset.local", "a.shop.svc.cluster.local"];
const CALLED: &[&str] = &["a.bank.svc.cluster.local", "b.bank", "a.example", "a.corp.example"];
const ADDRESSES: &[&str] = &["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4", "10.0.0.5", "10.0.0.9"];

fn templates() -> Vec<(&'static str, &'static str)> {
    include_str!("objects.txt")
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(|it| it.split_once(' '))
        .collect()
}

/// Valid objects of one namespace. Their names collide often, and of each key the last one counts.
fn objects(namespace: &'static str) -> impl Strategy<Value = Vec<String>> {
    let words = |words: &'static [&'static str]| select(words);
    let values = (
        words(TARGETS),
        words(&["a", "b", "edge"]),
        words(HOSTS),
        words(&["bank", "shop", "istio-system"]),
        words(ADDRESSES),
        words(&["a", "b"]),
        words(&["STRICT", "DISABLE"]),
        words(CALLED),
    );
    let one =
        (select(templates()), words(&["a", "b", "istio"]), values).prop_map(move |((kind, rest), name, values)| {
            let (target, app, host, other, address, named, mode, called) = values;
            let pairs = [("TARGET", target), ("APP", app), ("HOST", host), ("NS", other), ("ADDRESS", address)];
            let pairs = pairs.into_iter().chain([("NAME", named), ("MODE", mode), ("CALLED", called)]);
            let rest = pairs.fold(rest.to_owned(), |text, (word, value)| text.replace(word, value));
            let labels = format!("labels: {{kubernetes.io/service-name: {named}}}, name:");
            ((kind, name), object(kind, &format!("{namespace}/{name}"), &rest).replacen("name:", &labels, 1))
        });
    // To call an alias of a Service in `shop` is to trust `shop`, so only a name that nobody calls may be one.
    let one = one.prop_filter("a called alias", move |((_, name), text)| {
        namespace != "bank" || *name == "istio" || !text.contains("externalName: a.shop")
    });
    vec(one, 0..40).prop_map(|all| all.into_iter().collect::<BTreeMap<_, _>>().into_values().collect())
}

/// On Kubernetes it is known which pods have a sidecar.
fn pods(on_kubernetes: bool) -> Vec<(String, Pod)> {
    let named = "gateway.networking.k8s.io/gateway-name=a";
    let pods = [
        pod("bank/a", &["app=a", named], on_kubernetes),
        pod("bank/b", &["app=b"], on_kubernetes),
        pod("bank/edge", &["app=edge", "istio=ingressgateway", "gateway.networking.k8s.io/gateway-name=b"], false),
        pod("shop/a", &["app=a", named], on_kubernetes),
        pod("istio-system/edge", &["app=edge", "istio=ingressgateway"], false),
    ];
    let at = |((key, pod), address): ((String, Pod), &&str)| {
        let service_account = key.replace('/', "-");
        (key, Pod { addresses: vec![address.parse().unwrap()], service_account, ..pod })
    };
    pods.into_iter().zip(ADDRESSES).map(at).collect()
}

/// Everything about `bank` that `shop` must not change, as text.
fn of_bank(inventory: &Inventory) -> String {
    let (local, found) = (local::build(inventory, &mesh().trust_domain), compiled(inventory));
    let mut text = String::new();
    for (key, workload) in local.workloads.iter().filter(|(key, _)| key.starts_with("bank/")) {
        let config = found.workloads.get(key).cloned().unwrap_or_default();
        text +=
            &format!("{workload:?}\n{:?}\n{:?}\n{:?}\n", config.inbound, config.outbound, found.plain_ports.get(key));
        text += &format!("{:?}\n", config.telemetry);
        text += &own_calls(&view(&local, &found, Workload { config: config.into(), ..workload.clone() }));
    }
    for (name, service) in local.services.iter().filter(|(name, _)| name.namespace().as_str() == "bank") {
        // These rules decide about mTLS for the clients of all namespaces.
        let rules = found.services.get(name).into_iter().flat_map(|config| &config.destinations);
        let rules: Vec<_> = rules.filter(|rules| rules.of_service).collect();
        let attached = found.services.get(name).into_iter().flat_map(|config| &config.attached);
        let of_others = attached.filter(|it| it.consumer.as_ref().is_none_or(|it| it.as_str() != "shop"));
        let origins = of_others.flat_map(|it| {
            let routes = &it.routes;
            routes.http.iter().map(|rule| &rule.origin).chain(routes.tcp.iter().map(|rule| &rule.origin))
        });
        text += &format!("{:?}\n", Vec::from_iter(origins));
        text += &format!("{name}\n{:?}\n{:?}\n{rules:?}\n", service.endpoints, service.export);
    }
    let secrets = found.secrets.iter().flat_map(|(key, shared)| shared.readers.iter().map(move |reader| (key, reader)));
    for (key, reader) in secrets {
        let [owner, reader] = [key, reader.trim_start_matches("edge~")].map(crate::object::namespace_of_key);
        assert!(owner == reader || has_grant(inventory, owner, reader), "{reader} reads {key}");
    }
    for (pod, server, origin, backend) in api_backends(&found) {
        let (home, route) = (crate::object::namespace_of_key(pod), origin.object.namespace.as_str());
        assert_eq!(home, server.origin.object.namespace, "{pod} runs {}", server.origin);
        let allowed = server.origin.name.as_deref().and_then(|name| name.strip_prefix("from-")).unwrap_or(home);
        assert!(["all", route].contains(&allowed), "{origin} is attached to {}", server.origin);
        let owner = backend.map_or(route, |service| service.namespace().as_str());
        assert!(owner == route || has_grant(inventory, owner, route), "{origin} sends to {backend:?}");
    }
    for (name, service) in local.services.iter().filter(|(name, _)| name.namespace().as_str() == "shop") {
        for endpoint in &service.endpoints {
            let Some(owner) = local.pod_addresses.meshed_pod(endpoint.address).filter(|it| it.starts_with("bank/"))
            else {
                continue;
            };
            let account = endpoint.identity.as_ref().map(|identity| identity.account());
            assert_eq!(account, Some(owner.replace('/', "-").as_str()), "an endpoint of {name}");
        }
    }
    text
}

fn has_grant(inventory: &Inventory, owner: &str, referrer: &str) -> bool {
    inventory.manifests.iter().filter(|it| it.namespace() == owner).any(|manifest| {
        let federation_crds::Manifest::ReferenceGrant(grant) = manifest else { return false };
        grant.spec.from.iter().any(|from| from.namespace == referrer)
    })
}

/// Each backend and mirror of the Gateway API's rules, with its pod, server and rule.
fn api_backends(found: &Compiled) -> Vec<(&str, &Server, &Origin, Option<&ServiceName>)> {
    let mut all = Vec::new();
    for (pod, config) in &found.workloads {
        let servers = config.gateway.iter().flat_map(|it| &it.listeners).flat_map(|it| &it.servers);
        for server in servers.filter(|it| !matches!(it.protocol, ServerProtocol::Http | ServerProtocol::Tcp)) {
            for rule in server.routes.iter().flat_map(|host| &host.routes.tcp) {
                let backends = rule.destinations.iter().map(|it| it.destination.host.service());
                all.extend(backends.map(|backend| (pod.as_str(), &**server, &rule.origin, backend)));
            }
            for rule in server.routes.iter().flat_map(|host| &host.routes.http) {
                let HttpAction::Route(backends) = &rule.action else { continue };
                let destinations =
                    backends.iter().map(|it| &it.destination).chain(rule.mirrors.iter().map(|it| &it.destination));
                all.extend(destinations.map(|it| (pod.as_str(), &**server, &rule.origin, it.host.service())));
            }
        }
    }
    all
}

/// The view of a proxy that has every service.
fn view(local: &LocalCluster, found: &Compiled, workload: Workload) -> View {
    let service = |(name, service): (&ServiceName, &LocalService)| Service {
        name: name.clone(),
        global: false,
        headless: service.headless,
        clusterset_addresses: Vec::new(),
        listeners: BTreeMap::new(),
        cluster_addresses: service.addresses.clone(),
        is_defined_locally: false,
        ports: service.ports.clone(),
        endpoints: service.endpoints.clone(),
        export: None,
        imports: BTreeMap::new(),
        config: found.services.get(name).cloned().unwrap_or_default().into(),
    };
    let by_name = |service: Service| (service.name.clone(), Arc::new(service));
    View {
        services: local.services.iter().map(service).map(by_name).collect(),
        service_entries: found.entries.values().cloned().map(by_name).collect(),
        workload: Some(workload.into()),
        ..View::default()
    }
}

/// Where the proxy sends each of its own calls, and with which policy.
fn own_calls(view: &View) -> String {
    let workload = view.workload.as_ref().unwrap();
    let config = &workload.config;
    let decide = |name: &str, port, target, purpose| {
        let call = OwnCall { name, target, purpose };
        let decision = route_call(view, &call, &RouteRequest::to(&call.host(workload.parse_host(name)), port));
        format!("{name}: {:?} {:?}\n", decision.outcome, decision.policy)
    };
    let mut text = String::new();
    for (rule, server) in config.inbound.tokens.iter().zip(config.inbound.key_servers.iter()) {
        let UrlServer { host, port, https, absolute } = UrlServer::of(rule.keys.url().unwrap()).unwrap();
        // Without a target, as for a host that only a discovery document names.
        for target in [Some(&server.target), None] {
            text += &decide(
                &host,
                port,
                target,
                CallPurpose::Keys { owner: "bank", https, root: server.root.as_deref(), absolute },
            );
        }
    }
    let authorizers = config.inbound.authorization.iter().filter_map(|policy| match &policy.action {
        AuthorizationAction::Custom(authorizer) => Some(&authorizer.destination),
        _ => None,
    });
    let tracing = config.telemetry.server.iter().flat_map(|settings| &settings.tracing);
    for address in authorizers.chain(tracing.map(|tracing| &tracing.provider.collector.destination)) {
        text += &decide(&address.host.text(), address.port, address.target.as_ref(), CallPurpose::Provider);
    }
    text
}

fn run<S: Strategy>(strategy: S, test: impl Fn(S::Value)) {
    let seed = std::env::var("ISTHMUS_SEED").map_or_else(|_| any_seed(), |seed| seed.parse().unwrap());
    println!("REPRODUCE WITH: ISTHMUS_SEED={seed} cargo test --workspace --lib isolation");
    let config =
        ProptestConfig { rng_seed: RngSeed::Fixed(seed), failure_persistence: None, ..ProptestConfig::with_cases(128) };
    let outcome = TestRunner::new(config).run(&strategy, |value| {
        test(value);
        Ok(())
    });
    outcome.unwrap_or_else(|failure| panic!("{failure}"));
}

fn any_seed() -> u64 {
    std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), 0)
}

#[test]
fn the_templates_cover_every_kind_that_a_namespace_can_have() {
    let covered: BTreeSet<_> = templates().into_iter().map(|(kind, _)| kind.to_owned()).collect();
    let namespaced =
        Kind::ALL.iter().filter(|kind| kind.descriptor().scope == federation_crds::descriptor::Scope::Namespaced);
    assert_eq!(covered, namespaced.map(Kind::to_string).collect());
}

#[test]
fn objects_of_one_namespace_never_change_the_policy_identity_or_mtls_of_another() {
    run((objects("bank"), objects("shop"), any::<bool>(), select(CALLED)), |(mut bank, shop, on_kubernetes, host)| {
        let mesh = format!(
            "{{defaultConfig: {{gatewayTopology: {{numTrustedProxies: 2}}}}, defaultProviders: {{tracing: [c]}}, \
             extensionProviders: [{{name: a, envoyExtAuthzHttp: {{service: {host}, port: 80}}}}, \
             {{name: b, envoyExtAuthzGrpc: {{service: bank/{host}, port: 80}}}}, \
             {{name: c, opentelemetry: {{service: {host}, port: 80}}}}]}}"
        );
        bank.push(object("ConfigMap", "istio-system/istio", &format!("data: {{mesh: '{mesh}'}}")));
        let pods = pods(on_kubernetes);
        let alone = of_bank(&inventory(&bank, &pods));
        assert_eq!(of_bank(&inventory(&[bank, shop].concat(), &pods)), alone);
    });
}

#[test]
fn an_entry_for_the_host_of_a_virtual_service_does_not_move_the_key_server_of_its_namespace() {
    let entry = |key, hosts| {
        let ports = "ports: [{number: 80, name: http, protocol: HTTP}], endpoints: [{address: 10.0.0.1}]";
        object("ServiceEntry", key, &format!("spec: {{hosts: [{hosts}], resolution: STATIC, {ports}}}"))
    };
    let bank = vec![
        object("RequestAuthentication", "bank/a", "spec: {jwtRules: [{issuer: a, jwksUri: 'http://b.bank/keys'}]}"),
        object("VirtualService", "bank/a", "spec: {hosts: [b.bank], http: [{route: [{destination: {host: a}}]}]}"),
        entry("bank/a", "'*.local'"),
    ];

    let alone = of_bank(&inventory(&bank, &pods(false)));
    let beside_shop = of_bank(&inventory(&[bank, vec![entry("shop/a", "b.bank")]].concat(), &pods(false)));
    assert_eq!(beside_shop, alone);
}

/// Objects are damaged at random. Those that validation still accepts must compile and analyze, and affect nobody else.
#[test]
fn no_object_makes_compilation_fail_for_others() {
    let junk =
        ["", "*", "~", ".", "/", "a,b", "..", "-", "0", "65536", "4294967296", "-1", "é", "[]", "{}", "null", "::"];
    let damage = vec((any::<prop::sample::Index>(), select(junk.to_vec())), 40);
    run((objects("bank"), objects("shop"), damage), |(bank, shop, damage)| {
        let pods = pods(true);
        let mut all = inventory(&bank, &pods);
        let alone = of_bank(&all);
        for (text, (at, junk)) in shop.iter().zip(damage) {
            let (head, rest) = text.split_once("'}, ").unwrap();
            let words: Vec<&str> = rest
                .split([' ', ',', '[', ']', '{', '}', '\n'])
                .filter(|it| !it.is_empty() && !it.ends_with(':'))
                .collect();
            let rest =
                if words.is_empty() { rest.to_owned() } else { rest.replacen(at.get(&words), &format!("'{junk}'"), 1) };
            let read =
                federation_crds::read_manifests(&format!("{head}'}}, {rest}"), "shop", federation_crds::Purpose::Run);
            all.manifests.extend(read.manifests);
        }
        assert_eq!(of_bank(&all), alone);
        let local = local::build(&all, &mesh().trust_domain);
        let cluster = crate::analyze::ClusterManifests {
            mesh: mesh(),
            manifests: all.manifests,
            local,
            gaps: Default::default(),
            found: Vec::new(),
            members: Default::default(),
            kubernetes: None,
        };
        let findings = crate::analyze::analyze_mesh(&[cluster]).into_values().flatten();
        assert_eq!(findings.filter(|it| it.code.0 == "ISM0099" && it.object.namespace == "bank").count(), 0);
    });
}
