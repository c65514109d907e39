//! A decision as text. Values that only a newer proxy knows are shown by their names.

mod clusters;
pub(in crate::commands) mod details;
mod paths;
mod server;

use admin_api::proxy::{Decision, Explanation, LocalTarget, NamedTarget, Outcome, Reason, RemoteTarget, Target};
use anyhow::{Context as _, Result};
use serde_json::Value;

pub(super) use paths::GatewayPaths;
pub(super) use server::ServerAuthorization;

/// Renders the whole response as text. `client` holds the lines that describe a caller without a sidecar.
pub(super) fn render(
    from: &str,
    client: &str,
    explained: &Explanation,
    servers: &[ServerAuthorization],
    gateways: &GatewayPaths,
) -> Result<String> {
    let Explanation { host, port, age_ms, request, because, .. } = explained;
    let decision = explained.decision.read().context("cannot parse the sidecar's response; view it with -o json")?;

    let mut text = format!("from      {from}\nto        {host}:{port}\n{client}");
    let mut line = |label: &str, value: &str| text.push_str(&format!("{label:<9} {value}\n"));
    if let Some(request) = request {
        line("request", request);
    }
    if let Some(service) = &decision.service {
        line("service", &format!("{service}, protocol {}", decision.protocol));
    }
    line("view", &view(decision.revision, *age_ms));
    line("decision", &describe_outcome(&decision.outcome));

    for (number, tier) in decision.tiers().iter().enumerate() {
        text.push_str(&format!("  tier {}\n", number + 1));
        text.extend(tier.targets.iter().map(|target| format!("    {}\n", describe_target(target, &decision))));
    }

    text.push_str("because\n");
    let sentences = if because.is_empty() { decision.reasons.iter().map(sentence).collect() } else { because.clone() };
    text.extend(sentences.iter().map(|sentence| format!("  - {sentence}\n")));
    if let Some(across) = &decision.cross_cluster {
        let division = explained.division.clone().flatten().unwrap_or_default();
        text.push_str(&format!("clusters  {}\n", clusters::render(&across.rules, &division)));
    }
    if !matches!(decision.outcome, Outcome::Refuse) {
        text.push_str(&details::render(&decision));
    }

    for server in servers {
        text.push_str(&server.render());
    }
    let remote = remote_clusters(&decision);
    if !remote.is_empty() {
        text.push_str(&format!("paths to {}\n{}", remote.join(", "), paths::paths(gateways, &remote)));
    }
    Ok(text)
}

fn view(revision: u64, age_ms: Option<u64>) -> String {
    match age_ms {
        None => format!("revision {revision}, live"),
        Some(ms) => format!("revision {revision}, cached: no contact with the agent for {} s", ms / 1000),
    }
}

fn describe_outcome(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Forward { tiers } if tiers.len() == 1 => "forward".to_owned(),
        Outcome::Forward { .. } => "forward to the first tier with a usable target".to_owned(),
        Outcome::Passthrough => "pass through: connect to the requested destination outside the mesh".to_owned(),
        Outcome::Redirect { status, location } => format!("answer {status} with location: {location}"),
        Outcome::Direct => "answer with the rule's direct response".to_owned(),
        Outcome::Refuse => "refuse".to_owned(),
        Outcome::Unknown { outcome } => format!("{outcome}; view it with -o json"),
    }
}

/// The remote clusters in order, without duplicates.
fn remote_clusters(decision: &Decision) -> Vec<&str> {
    let mut clusters = Vec::new();
    for cluster in decision.targets().filter_map(Target::cluster) {
        if !clusters.contains(&cluster) {
            clusters.push(cluster);
        }
    }
    clusters
}

fn describe_target(target: &Target, decision: &Decision) -> String {
    let originates_tls = decision.policy.as_ref().is_some_and(|it| it.originates_tls());
    match target {
        Target::Local(LocalTarget { endpoint, address, expected: Some(identity), .. }) => {
            format!("{endpoint} at {address} in this cluster, expecting {identity}")
        }
        Target::Local(LocalTarget { endpoint, address, expected: None, .. }) => {
            let how = if originates_tls { "with TLS to the application" } else { "in plain text: it has no sidecar" };
            format!("{endpoint} at {address} in this cluster, {how}")
        }
        Target::Named(NamedTarget { host, port, .. }) => format!("{host}:{port}, outside the mesh"),
        Target::Remote(RemoteTarget { cluster, group, pod, expected, weight, unmeshed }) => {
            let labels: Vec<_> = group.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
            let labels = if labels.is_empty() { String::new() } else { format!(" ({})", labels.join(", ")) };
            let account = &group.service_account;
            let expected = expected.join(" or ");
            let has_tls = decision.reasons.iter().any(|reason| {
                reason.name == "tls-to-host" && reason.fields.get("cluster").is_some_and(|it| it == cluster.as_str())
            });
            let last = match (unmeshed, has_tls) {
                (false, _) => "",
                (true, false) => {
                    "; no sidecar: a gateway in that cluster presents the identity, and the last hop is plain text"
                }
                (true, true) => "; no sidecar: a gateway in that cluster presents the identity, and originates TLS",
            };
            let pod = pod.as_ref().map(|pod| format!("pod {pod} of ")).unwrap_or_default();
            format!("{cluster}: {pod}{account}{labels}, weight {weight}, expecting {expected}{last}")
        }
        Target::Unknown { target } => format!("{target}; view it with -o json"),
    }
}

/// A reason as its name and fields, where the proxy has no sentence for it.
fn sentence(reason: &Reason) -> String {
    let name = reason.name.replace('-', " ");
    let fields: Vec<_> = reason.fields.iter().map(|(key, value)| format!("{key} {}", unquoted(value))).collect();
    if fields.is_empty() { name } else { format!("{name} ({})", fields.join(", ")) }
}

fn unquoted(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    fn explained(outcome: &Value, reasons: &Value) -> Value {
        json!({"host": "ratings.default.svc.clusterset.local", "port": 9080, "age_ms": null, "decision": {
            "revision": 7, "service": "default/ratings", "port": 9080, "protocol": "http", "outcome": outcome,
            "connect_timeout": 10000, "retry": {"attempts": 2, "backoff": 25}, "fault": {}, "reasons": reasons}})
    }

    #[test]
    fn a_decision_reads_as_a_short_list() {
        let outcome = json!({"outcome": "forward", "tiers": [
            {"targets": [{"target": "local", "endpoint": "ratings-1", "address": "127.1.1.20:9080",
                "expected": "spiffe://east.demo/ns/default/sa/ratings"}]},
            {"targets": [{"target": "remote", "cluster": "west", "weight": 2,
                "group": {"service_account": "ratings", "labels": {"app": "ratings", "version": "v1"}},
                "expected": ["spiffe://west.demo/ns/default/sa/ratings"]}]}]});
        let because = ["1 ready endpoints in this cluster are preferred", "west has 2 healthy endpoints"];
        let path = json!({"path": "p", "cluster": "west", "remote_gateway": "gateway-1", "address": "127.1.2.2:15443",
            "usable": true, "rtt_ms": 0.51694999, "streams": 3, "last_error": null, "silent_ms": 0, "transport": "tcp",
            "connections": [{"transport": "quic", "usable": true}, {"transport": "tcp", "usable": true}]});
        let other = json!({"path": "p", "cluster": "north", "remote_gateway": "gateway-1", "address": "x",
            "usable": false, "rtt_ms": null, "streams": 0, "last_error": "timed out", "silent_ms": 9});
        let gateways =
            from_value(json!({"east/gateway-1": [path, other], "east/gateway-2": {"error": "cannot connect"}}))
                .unwrap();
        let expected = "\
from      east/web
to        ratings.default.svc.clusterset.local:9080
request   GET /
service   default/ratings, protocol http
view      revision 7, live
decision  forward to the first tier with a usable target
  tier 1
    ratings-1 at 127.1.1.20:9080 in this cluster, expecting spiffe://east.demo/ns/default/sa/ratings
  tier 2
    west: ratings (app=ratings, version=v1), weight 2, expecting spiffe://west.demo/ns/default/sa/ratings
because
  - 1 ready endpoints in this cluster are preferred
  - west has 2 healthy endpoints
limits    connect timeout 10000 ms; a request that is safe to repeat is retried up to 2 times, from 25 ms
paths to west
  FROM            TO              ADDRESS          USABLE              OVER    RTT     STREAMS
  east/gateway-1  west/gateway-1  127.1.2.2:15443  yes                 tcp x1  0.5 ms  3
  east/gateway-2  -               -                no: cannot connect  -       -       -
";
        let mut answer = explained(&outcome, &json!([]));
        answer["because"] = json!(because);
        answer["request"] = json!("GET /");
        assert_eq!(render("east/web", "", &from_value(answer).unwrap(), &[], &gateways).expect("understood"), expected);
    }

    #[test]
    fn a_refusal_shows_only_its_reasons() {
        let mut answer = explained(&json!({"outcome": "refuse"}), &json!([{"reason": "unknown-service"}]));
        answer["age_ms"] = json!(6452);
        let rendered =
            render("east/web", "", &from_value(answer).unwrap(), &[], &GatewayPaths::default()).expect("understood");
        assert!(rendered.contains("view      revision 7, cached: no contact with the agent for 6 s\n"), "{rendered}");
        assert!(rendered.ends_with("decision  refuse\nbecause\n  - unknown service\n"), "{rendered}");
    }

    #[test]
    fn outcomes_and_targets_of_a_newer_proxy_are_shown_by_name() {
        let tiers = json!([{"targets": [{"target": "waypoint", "hops": 2}, {"target": "named", "host": "a.test", "port": 80}]}]);
        for (outcome, expected) in [
            (json!({"outcome": "queue", "depth": 3}), "decision  queue; view it with -o json\n"),
            (
                json!({"outcome": "forward", "tiers": tiers}),
                "    waypoint; view it with -o json\n    a.test:80, outside the mesh\n",
            ),
        ] {
            let answer = from_value(explained(&outcome, &json!([]))).unwrap();
            let rendered = render("east/web", "", &answer, &[], &GatewayPaths::default()).expect("understood");
            assert!(rendered.contains(expected), "{rendered}");
        }
    }

    #[test]
    fn a_reason_without_a_sentence_is_shown_by_its_fields() {
        let newer = json!({"reason": "route-rule", "name": "canary", "weight": 5});
        assert_eq!(sentence(&from_value(newer).unwrap()), "route rule (name canary, weight 5)");
    }

    #[test]
    fn the_rule_the_policy_and_the_server_are_rendered() {
        let mut answer = explained(
            &json!({"outcome": "forward", "tiers": [{"targets": [{"target": "local", "endpoint": "reviews-2",
                "address": "127.1.1.21:9080", "expected": null, "weight": 1}]}]}),
            &json!([]),
        );
        answer["because"] = json!(["VirtualService default/reviews spec.http[0] (canary)"]);
        answer["decision"]["subset"] = json!("v2");
        answer["decision"]["timeout"] = json!(5000);
        answer["decision"]["fault"] = json!({"delay": 2000});
        let place = |subset: &str, weight: u32| json!({"destination": {"host": {"cluster": "default/reviews"}, "subset": subset}, "weight": weight});
        answer["decision"]["rule"] = json!({
            "origin": {"object": {"kind": "VirtualService", "namespace": "default", "name": "reviews"}, "path": "spec.http[0]"},
            "action": {"route": [place("v1", 90), place("v2", 10)]},
            "fault": {"delay": {"share": mesh::model::FractionalPercent::of_percent(10.0), "delay": 2000}},
        });
        answer["decision"]["policy_origin"] =
            json!({"kind": "DestinationRule", "namespace": "default", "name": "reviews"});
        answer["decision"]["policy"] = serde_json::to_value(mesh::model::TrafficPolicy {
            balancer: mesh::model::Balancer::RoundRobin,
            ..Default::default()
        })
        .expect("JSON");
        let server = ServerAuthorization {
            role: "server",
            name: "east/reviews-2".to_owned(),
            answer: Ok(from_value(json!({
                "revision": 9,
                "transport": {"outcome": {"Ok": {"number": 9080}}, "reasons": []},
                "authorization": {"outcome": {"Err": "policy"}, "reasons": []},
                "because": ["denied: policy"], "tokens": [], "limits": [],
            }))
            .unwrap()),
        };
        let rendered = render("east/web", "", &from_value(answer).unwrap(), &[server], &GatewayPaths::default())
            .expect("understood");
        let expected = "\
because
  - VirtualService default/reviews spec.http[0] (canary)
subset    v2
policy    DestinationRule default/reviews: round-robin
shares    reviews.default.svc.cluster.local subset v1 (90), reviews.default.svc.cluster.local subset v2 (10); one was chosen at random
timeout   5000 ms
faults    delay of 2000 ms for 10 %
drawn     delay this time
limits    connect timeout 10000 ms; a request that is safe to repeat is retried up to 2 times, from 25 ms
server    east/reviews-2 (revision 9) denies: policy
  - denied: policy
";
        assert!(rendered.ends_with(expected), "{rendered}");
    }
}
