//! What these tests have in common.

use std::path::Path;
use std::time::Duration;

use multicluster_tests::{Scenario, eventually};
use serde_json::Value;

/// How long anything may take on a busy machine.
pub(crate) const WITHIN: Duration = Duration::from_secs(60);

/// Runs `hubctl <line> -o json`.
pub(crate) async fn json(scenario: &Scenario, line: &str) -> Value {
    scenario.json(&line.split(' ').chain(["-o", "json"]).collect::<Vec<_>>()).await
}

/// One field of every row, with spaces between them.
pub(crate) fn column(rows: &Value, field: &str) -> String {
    let cells = rows.as_array().unwrap().iter().map(|row| row[field].to_string().replace('"', ""));
    cells.collect::<Vec<_>>().join(" ")
}

#[track_caller]
pub(crate) fn assert_says(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is missing: {text}");
}

/// Deletes all that a node wrote.
pub(crate) fn wipe(directory: &Path) {
    for path in std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if !path.ends_with("tls") && !path.ends_with("hub.yaml") {
            std::fs::remove_dir_all(&path).or_else(|_| std::fs::remove_file(&path)).unwrap();
        }
    }
}

/// The ServiceExport of west's `secret`.
pub(crate) const EXPORT: &str =
    "apiVersion: multicluster.x-k8s.io/v1alpha1\nkind: ServiceExport\nmetadata: {name: secret, namespace: default}\n";
pub(crate) const SECRET: &str = "secret.default.svc.clusterset.local";

/// Waits until east gets this status from `secret`, which shows that both agents work with the hub.
pub(crate) async fn until_secret_answers(scenario: &Scenario, status: u16) {
    eventually(&format!("secret answers {status}"), WITHIN, async || {
        let call = fleet::call::Call::get(scenario.proxy("east/web"), &format!("http://{SECRET}:9080/")).unwrap();
        let seen = call.send().await.map_err(|error| error.to_string())?.status;
        if seen.is_some_and(|seen| seen == status) { Ok(()) } else { Err(format!("{seen:?}")) }
    })
    .await;
}
