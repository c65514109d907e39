//! `hubctl explain --name`: what the DNS shims answer, and why.

use admin_api::dns::{self, Explanation, Outcome, Record, RecordData};
use admin_api::{Answer, Failure, Raw};
use anyhow::Result;
use hint::Hint;
use serde_json::{Value, json};

use crate::cli::Explain;
use crate::commands::proxy::ADMIN_TIMEOUT;
use crate::context::Context;
use crate::installation::{Cluster, Installation};
use crate::output;

pub(super) async fn run(context: &Context, installation: &Installation, name: &str, options: &Explain) -> Result<u8> {
    let clusters: Vec<&Cluster> = match &options.from {
        Some(from) => vec![installation.proxy(from)?.cluster],
        None => installation.clusters.iter().collect(),
    };
    let query = dns::Explain { name: Some(name.to_owned()), record_type: Some(options.kind.clone()) };
    let mut answers = serde_json::Map::new();
    let mut text = String::new();
    for cluster in clusters {
        // All replicas give the same answer, so one is enough.
        let Some(shim) = cluster.dns.first() else { continue };
        let answer = shim.admin.get_raw(&query, ADMIN_TIMEOUT).await.unwrap_or_else(|error| {
            Raw::new(&Answer::Failure(Failure::new(format!("{error:#}"), "check the DNS shim with `hubctl check`")))
        });
        if let (Ok(Answer::Failure(Failure { error, hint })), true) = (answer.read(), options.from.is_some()) {
            return Err(Hint::error(error, hint.as_deref().unwrap_or("see hubctl explain --help")));
        }
        text.push_str(&render(&cluster.name, &answer));
        answers.insert(cluster.name.clone(), answer.into_json());
    }
    match context.output.is_document() {
        true => output::document(context.output, &json!({"name": name, "type": options.kind, "answers": answers}))?,
        false => output::text(&text)?,
    }
    Ok(0)
}

/// One shim's answer, a line for each record and reason.
fn render(cluster: &str, answer: &Raw<Answer<Explanation>>) -> String {
    let unreadable = || format!("{cluster}: cannot parse the DNS shim's response; view it with -o json\n");
    let explained = match answer.read() {
        Ok(Answer::Document(explained)) => explained,
        Ok(Answer::Failure(failure)) => return format!("{cluster}: {}\n", failure.error),
        Err(_) => return unreadable(),
    };
    let Ok(decision) = explained.decision.read() else { return unreadable() };
    let (what, records) = describe_outcome(&decision.outcome);
    let mut rendered = format!("{cluster}: {} {}: {what}\n", explained.name, explained.record_type);
    rendered.extend(records.iter().map(|it| format!("  {} {} {}\n", it.name, it.ttl, describe_data(&it.data))));
    rendered.extend(explained.because.iter().map(|reason| format!("  because: {reason}\n")));
    rendered
}

fn describe_outcome(outcome: &Outcome) -> (String, &[Record]) {
    const NO_DATA: &str = "no data (NOERROR with the SOA)";
    const NX_DOMAIN: &str = "NXDOMAIN";
    match outcome {
        Outcome::Records(records) => ("these records".to_owned(), records),
        Outcome::Follow { aliases, to } => (format!("aliases, then the upstream answer for {to}"), aliases),
        Outcome::Dangling { aliases, exists } => {
            (format!("aliases, then {}", if *exists { NO_DATA } else { NX_DOMAIN }), aliases)
        }
        Outcome::Soa => ("the zone's SOA".to_owned(), &[]),
        Outcome::NoData => (NO_DATA.to_owned(), &[]),
        Outcome::NxDomain => (NX_DOMAIN.to_owned(), &[]),
        Outcome::Forward => ("the upstream answer".to_owned(), &[]),
        Outcome::Unknown(Value::String(name)) => (name.clone(), &[]),
        Outcome::Unknown(json) => (json.to_string(), &[]),
    }
}

/// `A 10.0.0.1`, `SRV 0 50 9080 name`; unknown types as JSON.
fn describe_data(data: &RecordData) -> String {
    match data {
        RecordData::Address(address) if address.is_ipv6() => format!("AAAA {address}"),
        RecordData::Address(address) => format!("A {address}"),
        RecordData::Alias(name) => format!("CNAME {name}"),
        RecordData::Name(name) => format!("PTR {name}"),
        RecordData::Text(text) => format!("TXT {text}"),
        RecordData::Port { weight, port, target } => format!("SRV 0 {weight} {port} {target}"),
        RecordData::Unknown(json) => json.to_string(),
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
            (json!("of-a-newer-shim"), "east: a.b A: of-a-newer-shim\n  because: it is so\n"),
            (json!("nx-domain"), "east: a.b A: NXDOMAIN\n  because: it is so\n"),
            (
                json!({"follow": {"aliases": [{"name": "a.b", "ttl": 5, "data": {"alias": "x.y"}}], "to": "x.y"}}),
                "east: a.b A: aliases, then the upstream answer for x.y\n  a.b 5 CNAME x.y\n  because: it is so\n",
            ),
        ];
        for (outcome, expected) in cases {
            assert_eq!(render("east", &Raw::from_json(answer(outcome.clone()))), expected, "{outcome}");
        }
        assert_eq!(render("east", &Raw::from_json(json!({"error": "gone"}))), "east: gone\n");
    }
}
