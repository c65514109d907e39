//! Reads the scenarios.

use serde_json::Value;

const TABLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fleets/differential/table");

/// The scenarios of all files, in the order of the files' names.
pub(super) fn scenarios() -> Vec<Value> {
    let mut files: Vec<_> = std::fs::read_dir(TABLE).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    let read = |file: &std::path::PathBuf| -> Vec<Value> {
        let text = std::fs::read_to_string(file).unwrap();
        serde_saphyr::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
    };
    files.iter().flat_map(read).collect()
}

pub(super) fn text<'a>(value: &'a Value, key: &str) -> &'a str {
    value[key].as_str().unwrap_or_else(|| panic!("{key} must be a text in {value}"))
}

/// Empty if the key is missing.
pub(super) fn list<'a>(value: &'a Value, key: &str) -> &'a [Value] {
    value[key].as_array().map_or(&[], Vec::as_slice)
}

#[test]
fn the_table_has_every_field_of_token_rules_and_authorizers() {
    let scenarios = scenarios();
    let assert_used = |objects: Vec<&Value>, fields: &[&str]| {
        let objects = serde_json::to_string(&objects).unwrap();
        let missing: Vec<_> = fields.iter().filter(|field| !objects.contains(&format!("\"{field}\":"))).collect();
        assert!(missing.is_empty(), "no scenario sets {missing:?}");
    };
    let support = include_str!("../../../../crates/config/src/support/RequestAuthentication.txt");
    let fields = support.lines().find_map(|line| line.strip_prefix("spec.jwtRules[].{")?.split('}').next()).unwrap();
    let fields: Vec<&str> = fields.split([',', '.']).map(|field| field.trim_end_matches("[]")).collect();
    assert_used(scenarios.iter().map(|scenario| &scenario["jwtRules"]).collect(), &fields);

    let providers = |kind: &str| scenarios.iter().map(|scenario| &scenario["provider"][kind]).collect();
    let of_both = ["timeout", "failOpen", "statusOnError", "clearRouteCache"];
    let of_bodies = ["maxRequestBytes", "allowPartialMessage", "packAsBytes"];
    let of_requests =
        ["pathPrefix", "includeHeadersInCheck", "includeRequestHeadersInCheck", "includeAdditionalHeadersInCheck"];
    let of_responses = ["headersToUpstreamOnAllow", "headersToDownstreamOnAllow", "headersToDownstreamOnDeny"];
    assert_used(providers("envoyExtAuthzGrpc"), &[&of_both[..], &of_bodies].concat());
    assert_used(providers("envoyExtAuthzHttp"), &[&of_both[..], &of_bodies, &of_requests, &of_responses].concat());
}
