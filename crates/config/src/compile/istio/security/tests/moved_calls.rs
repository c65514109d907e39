//! Compiles the same random policies for `east` and `west`, and moves a request of `east` to `west`.

use std::net::IpAddr;
use std::sync::Arc;

use http::HeaderMap;
use mesh::model::{HOME_TRUST_DOMAIN, InboundPolicy, SpiffeId};
use mesh::request::{
    AccessDecision, AccessRequest, ConnectionFacts, Doubts, HomeReport, HttpRequest, authorize, remote_ip,
};
use proptest::prelude::*;
use proptest::sample::select;

use super::as_in_istio::settings;
use super::*;

const CALLER_ADDRESS: &str = "10.1.0.7";
const GATEWAY_ADDRESS: &str = "10.2.0.1";
const VISITOR_ADDRESS: &str = "192.0.2.1";

const AUTHORIZER: &str =
    "extensionProviders: [{name: check, envoyExtAuthzGrpc: {service: cart.shop.svc.cluster.local, port: 80}}]";
const MESH_CONFIGS: &[&str] = &[
    "",
    "trustDomainAliases: [old.test],",
    "trustDomain: old.test,",
    "trustDomain: old.test, trustDomainAliases: [old.test],",
    "trustDomain: west.demo,",
    "trustDomainAliases: [east.demo, west.demo],",
];
const DOMAINS: &[&str] =
    &["cluster.local", "cluster.local", "east.demo", "west.demo", "old.test", "*", "*.local", "*.demo"];
const PATHS: &[&str] = &["/ns/shop/sa/web", "/ns/shop/sa/batch", "/ns/shop/sa/*", "/ns/shop/*", "/*"];
const PREFIXES: &[&str] = &["cluster*", "cluster.local*", "east*", "west*", "old*"];
const BLOCKS: &[&str] = &["10.1.0.0/16", "10.2.0.0/16", "10.0.0.0/8", "192.0.2.0/24"];

/// A field of a source, and the condition that means the same.
#[derive(Debug, Clone)]
struct Field {
    name: &'static str,
    key: &'static str,
    values: Vec<String>,
    is_negated: bool,
}

impl Field {
    fn in_source(&self) -> String {
        let (first, rest) = self.name.split_at(1);
        let name = if self.is_negated { format!("not{}{rest}", first.to_uppercase()) } else { self.name.to_owned() };
        format!("{name}: {:?}", self.values)
    }

    fn as_condition(&self) -> String {
        format!("{{key: {}, {}: {:?}}}", self.key, if self.is_negated { "notValues" } else { "values" }, self.values)
    }
}

fn field_of(
    name: &'static str,
    key: &'static str,
    value: impl Strategy<Value = String>,
) -> impl Strategy<Value = Field> {
    let lists = (prop::collection::vec(value, 1..3), any::<bool>());
    lists.prop_map(move |(values, is_negated)| Field { name, key, values, is_negated })
}

fn one_of(values: &'static [&str]) -> impl Strategy<Value = String> {
    select(values).prop_map(str::to_owned)
}

fn address_field() -> BoxedStrategy<Field> {
    let of = |name, key| field_of(name, key, one_of(BLOCKS));
    prop_oneof![of("ipBlocks", "source.ip"), of("remoteIpBlocks", "remote.ip")].boxed()
}

fn any_field() -> BoxedStrategy<Field> {
    let principal = (select(DOMAINS), select(PATHS)).prop_map(|(domain, path)| format!("{domain}{path}"));
    // With a star at both ends, such a value matches no local caller, but restricts a moved call if it also matches an alias.
    let principal = principal.prop_filter("two stars", |it| !(it.starts_with("*.demo") && it.ends_with('*')));
    prop_oneof![
        4 => field_of("principals", "source.principal", prop_oneof![5 => principal, 1 => one_of(PREFIXES)]),
        2 => field_of("trustDomains", "source.trustDomain", prop_oneof![one_of(DOMAINS), one_of(PREFIXES)]),
        1 => field_of("namespaces", "source.namespace", one_of(&["shop", "default"])),
        2 => address_field(),
    ]
    .boxed()
}

fn rule(field: BoxedStrategy<Field>) -> impl Strategy<Value = String> {
    let method = select(&["", "", "to: [{operation: {methods: [POST]}}],"][..]);
    let parts = (prop::option::weighted(0.8, field.clone()), prop::option::weighted(0.4, field), method);
    parts.prop_map(|(source, condition, method)| {
        let source = source.map(|it| format!("from: [{{source: {{{}}}}}],", it.in_source())).unwrap_or_default();
        let condition = condition.map(|it| format!("when: [{}]", it.as_condition())).unwrap_or_default();
        format!("{{{source} {method} {condition}}}")
    })
}

/// The manifests that both clusters have.
fn manifests() -> impl Strategy<Value = String> {
    let rules = |field| prop::collection::vec(rule(field), 1..3);
    let policy = prop_oneof![
        5 => (select(&["ALLOW", "ALLOW", "DENY", "DENY", "AUDIT"][..]), rules(any_field())),
        // A CUSTOM policy cannot name identities.
        1 => (Just("CUSTOM, provider: {name: check}"), rules(address_field())),
    ];
    let policies = prop::collection::vec(policy, 1..3);
    let all = (select(MESH_CONFIGS), policies).prop_map(|(mesh_config, policies)| {
        let mut text = settings(&format!("{mesh_config} {AUTHORIZER}"));
        for (index, (action, rules)) in policies.iter().enumerate() {
            text += &format!(
                "---\n{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: p{index}}}, \
                 spec: {{action: {action}, rules: [{}]}}}}\n",
                rules.join(", ")
            );
        }
        text
    });
    all.prop_filter("an explicit grant", |text| !grants_by_alias_only_in_west(text))
}

/// Whether a value names `west.demo` in a form that is no alias in `east`, while `east.demo` is an alias in `west`. Only
/// `west` then admits the callers of `east`, as its configuration says.
fn grants_by_alias_only_in_west(manifests: &str) -> bool {
    manifests.contains("[east.demo, west.demo]")
        && ["west.demo/ns/shop/*", "west.demo/*"].iter().any(|it| manifests.contains(it))
}

/// Who has written `x-forwarded-for`.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Forwarded {
    Nobody,
    Caller,
    TrustedGateway,
}

/// A call of a workload in `east`.
#[derive(Debug, Clone, Copy)]
struct Call {
    account: &'static str,
    /// `None` for a TCP connection.
    method: Option<&'static str>,
    forwarded: Forwarded,
}

impl Call {
    fn all() -> impl Iterator<Item = Self> {
        let kinds = [
            (None, Forwarded::Nobody),
            (Some("GET"), Forwarded::Nobody),
            (Some("POST"), Forwarded::Nobody),
            (Some("GET"), Forwarded::Caller),
            (Some("GET"), Forwarded::TrustedGateway),
        ];
        let of = move |account| kinds.map(|(method, forwarded)| Self { account, method, forwarded });
        ["web", "batch"].into_iter().flat_map(of)
    }

    fn decide(self, policy: &InboundPolicy, source: &str, home: Option<HomeReport>) -> AccessDecision {
        let peer: SpiffeId = format!("spiffe://east.demo/ns/shop/sa/{}", self.account).parse().unwrap();
        let source: IpAddr = source.parse().unwrap();
        let mut headers = HeaderMap::new();
        if self.forwarded != Forwarded::Nobody {
            headers.insert("x-forwarded-for", VISITOR_ADDRESS.parse().unwrap());
        }

        let is_trusted = self.forwarded == Forwarded::TrustedGateway;
        let remote_ip = Some(remote_ip(&headers, source, is_trusted.into()));
        let home = home.map(|home| Arc::new(home.into()));
        let doubts = Doubts { forwarded_headers: !is_trusted, home, ..Doubts::default() };
        let http = self.method.map(|method| HttpRequest {
            method,
            scheme: "http",
            authority: "backend",
            path_and_query: "/",
            headers: &headers,
        });

        let request = AccessRequest {
            peer: Some(&peer),
            port: 8080,
            http: http.as_ref(),
            connection: ConnectionFacts { source_ip: Some(source), remote_ip, ..ConnectionFacts::default() },
            doubts: Some(&doubts),
            ..AccessRequest::default()
        };

        authorize(policy, &request)
    }
}

fn policy_in(cluster: &str, manifests: &str) -> InboundPolicy {
    let trust_domain = TrustDomain::new(format!("{cluster}.demo")).unwrap();
    let mesh = MeshInfo { cluster: cluster.parse().unwrap(), trust_domain, ..mesh_info() };
    workload(&compile_in(mesh, &manifests_with(manifests)), "default/backend-0").inbound.clone()
}

/// The policy without the values in [`HOME_TRUST_DOMAIN`].
fn without_home(policy: &InboundPolicy) -> InboundPolicy {
    fn remove_home(value: &mut serde_json::Value) {
        if let Some(list) = value.as_array_mut() {
            let is_value = |it: &serde_json::Value| ["exact", "prefix", "text"].iter().any(|key| it.get(key).is_some());
            list.retain(|it| !(is_value(it) && it.to_string().contains(HOME_TRUST_DOMAIN)));
            list.iter_mut().for_each(remove_home);
        } else if let Some(fields) = value.as_object_mut() {
            fields.values_mut().for_each(remove_home);
        }
    }

    let mut document = serde_json::to_value(policy).unwrap();
    remove_home(&mut document);
    serde_json::from_value(document).unwrap()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(600))]

    #[test]
    fn a_moved_call_meets_exactly_the_restrictions_of_both_clusters(manifests in manifests()) {
        let [east, west] = ["east", "west"].map(|cluster| policy_in(cluster, &manifests));
        let west_alone = without_home(&west);
        let report = Some(HomeReport { address: CALLER_ADDRESS.parse().ok(), is_plain_text: false });

        for call in Call::all() {
            let at_home = call.decide(&east, CALLER_ADDRESS, None);
            let in_west = call.decide(&west_alone, GATEWAY_ADDRESS, None);
            let moved = call.decide(&west, GATEWAY_ADDRESS, report);
            let asks = |decision: &AccessDecision| !decision.external_authorizers.is_empty();

            prop_assert_eq!(moved.outcome, at_home.outcome.and(in_west.outcome), "{:?}", call);
            prop_assert_eq!(moved.audit, at_home.audit || in_west.audit, "{:?}", call);
            prop_assert_eq!(asks(&moved), asks(&at_home) || asks(&in_west), "{:?}", call);
            prop_assert_eq!(&call.decide(&west, GATEWAY_ADDRESS, None), &in_west, "unmarked {:?}", call);
        }
    }
}
