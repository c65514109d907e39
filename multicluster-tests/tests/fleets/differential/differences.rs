//! Compares the observations of both proxies. Every difference must be intended, and have a topic in the manual.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Value, json};

use super::observe::Observations;
use super::table;

const MANUAL: &str = include_str!("../../../../docs/migrate/differences.md");
/// The sections of the manual whose tables list the intended differences.
const SECTIONS: [&str; 3] =
    ["\n## Tokens and external authorizers\n", "\n## Routing\n", "\n## Load balancers and backends\n"];

/// How far an observation is compared.
#[derive(Clone, Copy)]
enum Tolerance {
    /// Not at all.
    Ignored,
    /// Both proxies must have it, or neither.
    AnyValue,
    /// Only if Envoy has a value.
    OnlyIsthmus,
    /// The text of a proxy's own error may omit the details at the end of Envoy's text.
    ShorterError,
}

/// The differences that most requests show: the topic, a pattern of observations, and how they are compared.
const GENERAL: [(&str, &str, Tolerance); 9] = [
    ("CORS and caches", r"^client\.header\.vary$", Tolerance::OnlyIsthmus),
    ("Texts of errors", r"^client\.(body|header\.grpc-message)$", Tolerance::ShorterError),
    ("Headers that the proxy adds", r"^client\.header\.(server|date|connection|content-length)$", Tolerance::Ignored),
    (
        "Headers that the proxy adds",
        r"\.header\.x-envoy-(internal|external-address|original-host|upstream-service-time|expected-rq-timeout-ms)$",
        Tolerance::Ignored,
    ),
    ("Headers that the proxy adds", r"\.header\.(x-request-id|x-forwarded-for)$", Tolerance::AnyValue),
    (
        "More data in a check",
        r"^authorizer\.(sni|header\.x-(forwarded-for|forwarded-proto|envoy-attempt-count))$",
        Tolerance::OnlyIsthmus,
    ),
    ("Client certificates", r"\.header\.x-forwarded-client-cert$", Tolerance::Ignored),
    ("More data in a check", r"^authorizer\.size$", Tolerance::AnyValue),
    ("Headers that the proxy adds", r"^application\.header\.content-length$", Tolerance::Ignored),
];

static PATTERNS: LazyLock<Vec<(Regex, Tolerance)>> = LazyLock::new(|| {
    GENERAL.iter().map(|(_, pattern, tolerance)| (Regex::new(pattern).unwrap(), *tolerance)).collect()
});

/// Checks that the proxies differ exactly as the request's `differs` says, so an entry fails once it is outdated.
pub(super) fn check(request: &Value, envoy: Observations, isthmus: Observations) -> Result<(), String> {
    let status = &isthmus["client.status"];
    if status.parse().ok() != request["status"].as_u64() {
        return Err(format!("expected status {}, got {status} {:?}", request["status"], isthmus["client.body"]));
    }
    let mut names: BTreeSet<&String> = envoy.keys().chain(isthmus.keys()).collect();
    // With another status, everything else differs as well.
    if envoy["client.status"] != *status {
        names.retain(|name| *name == "client.status");
    }
    let differing = names.into_iter().filter(|name| differs(name, envoy.get(*name), isthmus.get(*name)));
    let found: BTreeMap<_, _> = differing.map(|name| (name, json!([envoy.get(name), isthmus.get(name)]))).collect();
    let topics = request["differs"].as_object().into_iter().flat_map(|topics| topics.values());
    let intended: BTreeMap<_, _> = topics.filter_map(Value::as_object).flatten().collect();
    match (json!(found), json!(intended)) {
        (found, intended) if found == intended => Ok(()),
        (found, intended) => Err(format!("[Envoy, Isthmus] differ in {found}, but the table says {intended}")),
    }
}

fn differs(name: &str, envoy: Option<&String>, isthmus: Option<&String>) -> bool {
    let tolerates = |tolerance: Tolerance| match tolerance {
        Tolerance::Ignored => true,
        Tolerance::AnyValue => envoy.is_some() == isthmus.is_some(),
        Tolerance::OnlyIsthmus => envoy.is_none_or(String::is_empty),
        Tolerance::ShorterError => envoy.zip(isthmus).is_some_and(|(envoy, isthmus)| {
            (isthmus.contains("upstream") || isthmus.starts_with("fault filter"))
                && envoy.starts_with(isthmus.trim_end())
        }),
    };
    envoy != isthmus && !PATTERNS.iter().any(|(pattern, tolerance)| pattern.is_match(name) && tolerates(*tolerance))
}

#[test]
fn the_manual_lists_exactly_the_intended_differences() {
    let topics = |heading: &str| {
        let section = MANUAL.split_once(heading).expect("the section exists").1.split("\n## ").next().unwrap();
        section.lines().filter_map(|line| line.strip_prefix("| ")?.split(" | ").next()).skip(1)
    };
    let listed: BTreeSet<&str> = SECTIONS.into_iter().flat_map(topics).collect();
    let scenarios = table::scenarios();
    let requests = scenarios.iter().flat_map(|scenario| table::list(scenario, "requests"));
    let of_requests = requests.filter_map(|request| request["differs"].as_object()).flat_map(|topics| topics.keys());
    let tested: BTreeSet<&str> = of_requests.map(String::as_str).chain(GENERAL.map(|(topic, ..)| topic)).collect();
    assert_eq!(listed, tested, "left: docs/migrate/differences.md; right: the table");
}
