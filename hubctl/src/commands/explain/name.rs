//! `hubctl explain --name`: what the DNS shims answer, and why.

use anyhow::Result;
use hint::Hint;
use serde_json::{Value, json};

use super::query::{ADMIN_TIMEOUT, escape};
use crate::cli::Explain;
use crate::context::Context;
use crate::installation::{Cluster, Installation};
use crate::output;

pub(super) async fn run(context: &Context, installation: &Installation, name: &str, options: &Explain) -> Result<u8> {
    let clusters: Vec<&Cluster> = match &options.from {
        Some(from) => vec![installation.proxy(from)?.cluster],
        None => installation.clusters.iter().collect(),
    };
    let path = format!("/debug/explain?name={}&type={}", escape(name), escape(&options.kind));
    let mut answers = serde_json::Map::new();
    let mut text = String::new();
    for cluster in clusters {
        // All replicas give the same answer, so one is enough.
        let Some(shim) = cluster.dns.first() else { continue };
        let answer = match shim.admin.get_json(&path, ADMIN_TIMEOUT).await {
            Ok(answer) => answer,
            Err(error) => {
                json!({"error": format!("{error:#}"), "hint": "check the DNS shim with `hubctl check`"})
            }
        };
        if let (Some(error), true) = (answer["error"].as_str(), options.from.is_some()) {
            return Err(Hint::error(error, answer["hint"].as_str().unwrap_or("see hubctl explain --help")));
        }
        text.push_str(&render(&cluster.name, &answer));
        answers.insert(cluster.name.clone(), answer);
    }
    match context.output.is_document() {
        true => output::document(context.output, &json!({"name": name, "type": options.kind, "answers": answers}))?,
        false => output::text(&text)?,
    }
    Ok(0)
}

/// One shim's answer, a line for each record and reason.
fn render(cluster: &str, answer: &Value) -> String {
    if let Some(error) = answer["error"].as_str() {
        return format!("{cluster}: {error}\n");
    }
    let text = |value: &Value| value.as_str().unwrap_or("?").to_owned();
    let outcome = &answer["decision"]["outcome"];
    let (what, records) = match outcome {
        Value::String(kind) => (describe_outcome(kind).to_owned(), Vec::new()),
        outcome if outcome["follow"].is_object() => {
            let to = text(&outcome["follow"]["to"]);
            (format!("aliases, then the upstream answer for {to}"), list(&outcome["follow"]["aliases"]))
        }
        outcome if outcome["dangling"].is_object() => {
            let end = describe_outcome(if outcome["dangling"]["exists"] == true { "no-data" } else { "nx-domain" });
            (format!("aliases, then {end}"), list(&outcome["dangling"]["aliases"]))
        }
        outcome => ("these records".to_owned(), list(&outcome["records"])),
    };
    let mut rendered = format!("{cluster}: {} {}: {what}\n", text(&answer["name"]), text(&answer["type"]));
    for record in records {
        rendered.push_str(&format!(
            "  {} {} {}\n",
            text(&record["name"]),
            record["ttl"],
            describe_data(&record["data"])
        ));
    }
    for reason in answer["because"].as_array().into_iter().flatten() {
        rendered.push_str(&format!("  because: {}\n", text(reason)));
    }
    rendered
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_default()
}

fn describe_outcome(outcome: &str) -> &str {
    match outcome {
        "nx-domain" => "NXDOMAIN",
        "no-data" => "no data (NOERROR with the SOA)",
        "start" => "the zone's SOA",
        "forward" => "the upstream answer",
        other => other,
    }
}

/// `A 10.0.0.1`, `SRV 50 9080 name`; unknown types as JSON.
fn describe_data(data: &Value) -> String {
    let known = data.as_object().and_then(|data| data.iter().next());
    let Some((kind, value)) = known else { return data.to_string() };
    let unquoted = || value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    match kind.as_str() {
        "address" if unquoted().contains(':') => format!("AAAA {}", unquoted()),
        "address" => format!("A {}", unquoted()),
        "alias" => format!("CNAME {}", unquoted()),
        "name" => format!("PTR {}", unquoted()),
        "text" => format!("TXT {}", unquoted()),
        "port" => {
            let target = value["target"].as_str().unwrap_or("?");
            format!("SRV 0 {} {} {target}", value["weight"], value["port"])
        }
        _ => data.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_are_rendered_with_their_reasons() {
        let answer = |outcome: Value| json!({"name": "a.b", "type": "A", "decision": {"outcome": outcome}, "because": ["it is so"]});
        let records = json!({"records": [
            {"name": "a.b", "ttl": 5, "data": {"address": "10.0.0.1"}},
            {"name": "a.b", "ttl": 5, "data": {"port": {"weight": 50, "port": 80, "target": "c"}}},
        ]});
        let cases = [
            (records, "east: a.b A: these records\n  a.b 5 A 10.0.0.1\n  a.b 5 SRV 0 50 80 c\n  because: it is so\n"),
            (json!("nx-domain"), "east: a.b A: NXDOMAIN\n  because: it is so\n"),
            (
                json!({"follow": {"aliases": [{"name": "a.b", "ttl": 5, "data": {"alias": "x.y"}}], "to": "x.y"}}),
                "east: a.b A: aliases, then the upstream answer for x.y\n  a.b 5 CNAME x.y\n  because: it is so\n",
            ),
        ];
        for (outcome, expected) in cases {
            assert_eq!(render("east", &answer(outcome.clone())), expected, "{outcome}");
        }
        assert_eq!(render("east", &json!({"error": "gone"})), "east: gone\n");
    }
}
