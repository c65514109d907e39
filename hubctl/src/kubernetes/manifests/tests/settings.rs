//! Every key of the configuration reference can be set on Kubernetes.

use serde_json::{Value, from_value, json};

use super::*;

const REFERENCE: &str = include_str!("../../../../../docs/reference/configuration.md");
const MANUAL: &str = include_str!("../../../../../docs/install/settings.md");

/// The file that a component gets with these keys under `config`; `None` if they are rejected.
fn installed(section: &str, keys: &Value) -> Option<Value> {
    let objects = if section == "hub" {
        Hub { settings: from_value(json!({"config": keys})).unwrap(), ..hub(1) }.objects().ok()?
    } else {
        let settings: MemberSettings = from_value(json!({"config": {section: keys}})).unwrap();
        settings.check().ok()?;
        member_with(settings, false)
    };
    let name = if section == "edgeGateway" { "istio-ingressgateway" } else { section };
    let map = objects.iter().find(|it| it.title() == format!("ConfigMap {name}"))?;
    serde_saphyr::from_str(map.content["data"].as_object()?.values().next()?.as_str()?).ok()
}

#[test]
fn a_documented_key_reaches_its_file_or_the_manual_says_how_it_is_set() {
    let joins = json!([{"cluster": "west", "issuer": "https://west.example", "scope": {"mayImport": ["*"]}}]);
    let mut passed = 0;

    for (component, sections) in [
        ("Hub", ["hub"].as_slice()),
        ("Agent", &["agent"]),
        ("Gateway", &["gateway", "edgeGateway"]),
        ("Sidecar", &[]),
        ("DNS shim", &["dns"]),
    ] {
        let page = REFERENCE.split("\n## ").find(|it| it.starts_with(component)).unwrap();
        let explained: String = MANUAL.lines().filter(|line| line.starts_with(&format!("| {component} |"))).collect();
        for row in page.lines().filter(|line| line.starts_with("| `")) {
            let cells: Vec<&str> = row.split('|').map(|cell| cell.trim_matches([' ', '`'])).collect();
            // A list is set as a whole.
            let path: Vec<&str> = cells[1].split("[]").next().unwrap().split('.').collect();
            let default = serde_saphyr::from_str(cells[3]).unwrap_or_default();
            let samples = [default, json!({}), json!(1), json!(5000), json!("::"), json!("[::1]:53"), joins.clone()];
            let arrives = |section: &str, sample: &Value| {
                let keys = path.iter().rev().fold(sample.clone(), |value, key| json!({*key: value}));
                let Some(file) = installed(section, &keys) else { return false };
                sample.is_object() || path.iter().fold(&file, |parent, key| &parent[key]) == sample
            };
            let is_passed = sections.iter().any(|section| samples.iter().any(|sample| arrives(section, sample)));
            let is_explained = [path[0], cells[1]].iter().any(|key| explained.contains(&format!("`{key}`")));
            assert!(is_passed || is_explained, "{component}: {} cannot be set", cells[1]);
            passed += usize::from(is_passed);
        }
    }

    assert!(passed > 30, "{passed}");
}

#[test]
fn the_grace_period_of_installed_gateways_follows_their_drain_time() {
    let objects = member_with(
        from_value(json!({
            "config": {"gateway": {"drain_seconds": 1}, "edgeGateway": {"drain_seconds": 60}},
            "gatewayPods": {"annotations": {"proxy.istio.io/config": "terminationDrainDuration: 5m"}},
        }))
        .unwrap(),
        false,
    );
    for (name, seconds) in [("gateway", 300), ("istio-ingressgateway", 60)] {
        let text: String = objects.iter().filter(|it| it.name == name).map(|it| it.content.to_string()).collect();
        assert!(text.contains(&format!("drain_seconds: {seconds}\\n")), "{text}");
        assert!(text.contains(&format!("\"terminationGracePeriodSeconds\":{}", seconds + 15)), "{text}");
    }
}
