//! Compares the output of `hubctl explain` with the actual outcome of a request.

use http::Method;
use serde_json::Value;

use crate::{CallOutcome, Scenario, call_once};

/// A request of a test.
#[derive(Debug, Clone, Copy)]
pub struct ExplainedRequest<'a> {
    /// `<cluster>/<workload>`.
    pub from: &'a str,
    /// The HTTP method of the request.
    pub method: &'a str,
    /// The URL as the workload names it.
    pub url: &'a str,
    /// Each `name: value`.
    pub headers: &'a [&'a str],
}

impl Scenario {
    /// Makes a GET, and fails the test unless `hubctl explain` predicts its outcome.
    pub async fn get_and_check_explain(&self, from: &str, url: &str, headers: &[&str]) -> CallOutcome {
        self.call_and_check_explain(ExplainedRequest { from, method: "GET", url, headers }).await
    }

    /// Makes a request, and fails the test unless `hubctl explain` predicts its outcome.
    pub async fn call_and_check_explain(&self, request: ExplainedRequest<'_>) -> CallOutcome {
        let mut call = self.call_with_headers(request.from, request.url, request.headers);
        call.method = Method::from_bytes(request.method.as_bytes()).expect("a method");
        let actual = call_once(&call).await;
        let explained = self.explain(request).await;
        if let Err(why) = compare(&explained, &actual) {
            panic!("{request:?}: {why}\nthe outcome: {actual:?}\nexplained: {explained:#}");
        }
        actual
    }

    /// `hubctl explain -o json` of a request.
    pub async fn explain(&self, request: ExplainedRequest<'_>) -> Value {
        let mut arguments =
            vec!["-o", "json", "explain", "--from", request.from, "--to", request.url, "-X", request.method];
        for header in request.headers {
            arguments.extend(["-H", header]);
        }
        self.json(&arguments).await
    }
}

/// Whether an explanation matches the outcome. The explanation makes its own random choices (weights, shares of
/// faults): with several destinations any of them matches.
fn compare(explained: &Value, actual: &CallOutcome) -> Result<(), String> {
    let decision = &explained["decision"]["decision"];
    let outcome = &decision["outcome"];
    let same = |what: &str, status: &Value| match status.as_u64() == Some(u64::from(actual.status)) {
        true => Ok(()),
        false => Err(format!("the explanation is {what} {status}")),
    };
    if let Some(status) = decision["fault"]["abort"]["http"].as_u64() {
        return same("an abort with", &status.into());
    }
    match outcome["outcome"].as_str().unwrap_or_default() {
        "redirect" => same("a redirect with", &outcome["status"]),
        "direct" => same("a direct response with", &decision["rule"]["action"]["direct"]["status"]),
        "refuse" if matches!(actual.status, 0 | 404 | 502 | 503) => Ok(()),
        "refuse" => Err("the explanation is a refusal".to_owned()),
        "passthrough" => Ok(()),
        _ => compare_forwarded(explained, actual),
    }
}

fn compare_forwarded(explained: &Value, actual: &CallOutcome) -> Result<(), String> {
    let decision = &explained["decision"]["decision"];
    let servers: Vec<(&String, &Value)> = explained["servers"].as_object().into_iter().flatten().collect();
    let refuses = |answer: &Value| {
        ["transport", "authorization"].iter().any(|stage| answer[stage]["outcome"].get("Err").is_some())
    };
    let several = decision["rule"]["action"]["route"].as_array().is_some_and(|route| route.len() > 1);
    let refused = servers.iter().filter(|(_, answer)| refuses(answer)).count();
    if refused > 0 && matches!(actual.status, 0 | 401 | 403 | 503) {
        return Ok(());
    }
    if matches!(actual.status, 401 | 403) {
        return Err("the explanation is that every server lets it in".to_owned());
    }
    if !servers.is_empty() && refused == servers.len() {
        return Err("the explanation is that no server lets it in".to_owned());
    }
    let who = &actual.answer.whoami;
    let tiers = decision["outcome"]["tiers"].as_array().into_iter().flatten();
    let mut targets = tiers.flat_map(|tier| tier["targets"].as_array().into_iter().flatten());
    let is = |target: &Value| match target["target"].as_str() {
        Some("local") => target["endpoint"].as_str() == Some(&who.pod),
        Some("remote") => target["cluster"].as_str() == Some(&who.cluster),
        _ => true,
    };
    // A response that does not name its pod cannot be compared.
    if who.pod.is_empty() || several || targets.any(is) {
        return Ok(());
    }
    Err(format!("the explanation does not name {}/{}", who.cluster, who.pod))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::json;

    use super::*;

    #[test]
    fn a_wrong_explanation_is_detected() {
        let actual = |status: u16, pod: &str| {
            let mut actual = CallOutcome {
                status,
                headers: http::HeaderMap::new(),
                answer: fleet::echo::EchoAnswer::default(),
                body: String::new(),
                took: Duration::ZERO,
            };
            pod.clone_into(&mut actual.answer.whoami.pod);
            actual
        };
        let forward = json!({"outcome": {"outcome": "forward", "tiers": [{"targets": [{"target": "local", "endpoint": "a-1"}]}]}});
        let fine = json!({"east/a-1": {"authorization": {"outcome": {"Ok": null}}}});
        let denies = json!({"east/a-1": {"authorization": {"outcome": {"Err": "policy"}}}});
        let abort = json!({"outcome": {"outcome": "forward", "tiers": []}, "fault": {"abort": {"http": 500}}});
        let moved = json!({"outcome": {"outcome": "redirect", "status": 301, "location": "x"}});
        for (decision, servers, actual, fits) in [
            (&forward, &fine, actual(200, "a-1"), true),
            (&forward, &fine, actual(200, "b-1"), false),
            (&forward, &fine, actual(403, ""), false),
            (&forward, &denies, actual(403, ""), true),
            (&forward, &denies, actual(200, "a-1"), false),
            (&abort, &fine, actual(500, ""), true),
            (&abort, &fine, actual(200, "a-1"), false),
            (&moved, &fine, actual(301, ""), true),
            (&moved, &fine, actual(302, ""), false),
            (&json!({"outcome": {"outcome": "refuse"}}), &fine, actual(200, "a-1"), false),
        ] {
            let explained = json!({"decision": {"decision": decision}, "servers": servers});
            assert_eq!(compare(&explained, &actual).is_ok(), fits, "{explained} {actual:?}");
        }
    }
}
