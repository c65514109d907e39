use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;

/// Abbreviations in the cases: the caller's trace and span, and the ids that the proxy generates.
const IDS: [(&str, &str); 5] = [
    ("TRACE", "4bf92f3577b34da6a3ce929d0e0e4736"),
    ("SHORT", "a3ce929d0e0e4736"),
    ("CALLER", "00f067aa0ba902b7"),
    ("NEW", "77777777777777777777777777777777"),
    ("OWN", "7777777777777777"),
];

fn tracing(context: &str, percent: u32, flag: &str) -> Tracing {
    let host = mesh::model::Host::External("collector.example".into());
    let collector = json!({"destination": {"host": host, "port": 4317}, "protocol": "otlp-grpc", "timeout": 1000});
    let mut provider = json!({"name": "test", "collector": collector, "context": context, "max_tag_length": 256});
    provider["short_trace_ids"] = (flag == "short_trace_ids").into();
    let mut tracing = json!({"provider": provider, "sampled_per_million": percent * 10_000});
    tracing[flag] = Value::Bool(true);
    serde_json::from_value(tracing).unwrap()
}

fn headers(text: &str) -> HeaderMap {
    let text = IDS.iter().fold(text.to_owned(), |text, (name, id)| text.replace(name, id));
    let pairs = text.split_whitespace().map(|field| field.split_once('=').unwrap());
    pairs.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
}

/// `span` is `none`, `root` or `child`.
#[track_caller]
fn check(tracing: &Tracing, given: &str, span: &str, forwarded: &str) {
    let mut fields = headers(given);
    let found = match join(&mut fields, tracing, || 0x7777_7777_7777_7777) {
        Joined::Unreported(_) => "none",
        Joined::Span(SpanIds { parent: None, .. }) => "root",
        Joined::Span(SpanIds { parent, .. }) => {
            assert_eq!(parent, SpanId::parse(IDS[2].1.as_bytes()));
            "child"
        }
    };
    assert_eq!((found, fields), (span, headers(forwarded)), "{given}");
}

#[test]
fn a_request_without_context_starts_a_trace_at_the_configured_rate() {
    check(&tracing("w3c", 100, ""), "", "root", "traceparent=00-NEW-OWN-01");
    check(&tracing("w3c", 0, ""), "", "none", "traceparent=00-NEW-OWN-00");
    check(&tracing("b3", 0, ""), "", "none", "x-b3-traceid=NEW x-b3-spanid=OWN x-b3-sampled=0");
    check(&tracing("b3", 100, "short_trace_ids"), "", "root", "x-b3-traceid=OWN x-b3-spanid=OWN x-b3-sampled=1");
    let both = "traceparent=00-NEW-OWN-01 x-b3-traceid=NEW x-b3-spanid=OWN x-b3-sampled=1";
    check(&tracing("b3-and-w3c", 100, ""), "", "root", both);
}

#[test]
fn the_decision_of_the_caller_holds() {
    let unsampled = "traceparent=00-TRACE-CALLER-00 tracestate=a=b";
    check(&tracing("w3c", 100, ""), unsampled, "none", unsampled);
    let sampled = "traceparent=00-TRACE-CALLER-03 tracestate=a=b";
    check(&tracing("w3c", 0, ""), sampled, "child", "traceparent=00-TRACE-OWN-03 tracestate=a=b");
    check(&tracing("w3c", 100, ""), "b3=0", "none", "traceparent=00-NEW-OWN-00 b3=NEW-OWN-0");
    check(&tracing("b3", 100, ""), "x-b3-sampled=0", "none", "x-b3-traceid=NEW x-b3-spanid=OWN x-b3-sampled=0");
}

#[test]
fn other_headers_neither_force_nor_prevent_sampling() {
    let forcing = "x-client-trace-id=1 x-envoy-force-trace=true";
    check(&tracing("w3c", 0, ""), forcing, "none", &format!("{forcing} traceparent=00-NEW-OWN-00"));
    check(&tracing("w3c", 100, ""), "x-request-id=abc", "root", "x-request-id=abc traceparent=00-NEW-OWN-01");
}

#[test]
fn a_malformed_context_is_replaced() {
    for value in [
        "garbage",
        "ff-TRACE-CALLER-01",
        "00-TRACE-CALLER-01-more",
        "01-TRACE-CALLER-01more",
        "00-TRACE-0000000000000000-01",
        "00-00000000000000000000000000000000-CALLER-01",
        "00-4BF92F3577B34DA6A3CE929D0E0E4736-CALLER-01",
        "00-TRACE_CALLER-01",
        "00-TRACE-CALLER-0x",
        "00-TRACE-CALLER-01 traceparent=00-TRACE-CALLER-01",
    ] {
        let given = format!("traceparent={value} tracestate=a=b");
        check(&tracing("w3c", 100, ""), &given, "root", "traceparent=00-NEW-OWN-01");
    }
    let given = "x-b3-traceid=xyz x-b3-spanid=CALLER x-b3-parentspanid=CALLER";
    check(&tracing("b3", 100, ""), given, "root", "x-b3-traceid=NEW x-b3-spanid=OWN x-b3-sampled=1");
}

#[test]
fn a_later_version_of_traceparent_is_continued() {
    check(&tracing("w3c", 0, ""), "traceparent=01-TRACE-CALLER-09-more", "child", "traceparent=00-TRACE-OWN-01");
}

#[test]
fn a_trace_continues_across_formats() {
    let b3 = "x-b3-traceid=TRACE x-b3-spanid=OWN x-b3-parentspanid=CALLER x-b3-sampled=1";
    let both = format!("traceparent=00-TRACE-OWN-01 {b3}");
    check(&tracing("w3c", 0, ""), "x-b3-traceid=TRACE x-b3-spanid=CALLER x-b3-sampled=1", "child", &both);
    check(&tracing("b3", 0, ""), "traceparent=00-TRACE-CALLER-01", "child", &both);
    let short = "traceparent=00-0000000000000000SHORT-OWN-01 b3=SHORT-OWN-1";
    check(&tracing("w3c", 0, ""), "b3=SHORT-CALLER-d-OWN", "child", short);
    // B3 can leave the decision to the receiver.
    check(&tracing("b3", 100, ""), "x-b3-traceid=TRACE x-b3-spanid=CALLER", "child", b3);
}

#[test]
fn the_format_of_the_provider_wins_a_conflict() {
    let given = "traceparent=00-TRACE-CALLER-01 b3=SHORT-CALLER-0";
    check(&tracing("w3c", 0, ""), given, "child", "traceparent=00-TRACE-OWN-01 b3=TRACE-OWN-1");
    check(&tracing("b3", 0, ""), given, "none", "traceparent=00-0000000000000000SHORT-CALLER-00 b3=SHORT-CALLER-0");
}

#[test]
fn reporting_and_propagation_are_disabled_separately() {
    let given = "traceparent=00-TRACE-CALLER-01 tracestate=a=b";
    check(&tracing("w3c", 0, "disable_span_reporting"), given, "none", given);
    check(&tracing("w3c", 0, "disable_context_propagation"), &format!("{given} x-b3-sampled=1"), "child", "");
}

proptest! {
    #[test]
    fn the_next_proxy_continues_the_same_trace_whatever_arrives(
        fields in prop::collection::vec(("traceparent|b3|x-b3-(traceid|spanid|sampled|flags)", "(00|01|0|1|-|TRACE|CALLER|z){0,7}"), 0..5),
        formats in ["w3c|b3|b3-and-w3c", "w3c|b3|b3-and-w3c"],
    ) {
        let text: Vec<_> = fields.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let mut fields = headers(&text.join(" "));
        let first = join(&mut fields, &tracing(&formats[0], 50, ""), rand::random);
        match (first, join(&mut fields, &tracing(&formats[1], 0, ""), rand::random)) {
            (Joined::Span(first), Joined::Span(second)) => {
                prop_assert_eq!((second.trace, second.parent), (first.trace, Some(first.span)));
            }
            // The debug flag of B3 overrides any decision.
            (_, second) => prop_assert!(first == second || fields.contains_key(&B3_FLAGS)),
        }
    }
}
