//! Waits until changes are in effect: read by the agent, compiled, and acknowledged by its proxies. It polls the current
//! state, so that earlier events do not matter.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use admin_api::agent::{Clients, GetClients, GetSnapshot, GetSource, Source};
use anyhow::Result;
use fleet::wait::POLL_INTERVAL;
use hint::Hint;
use tokio::time::Instant;

use crate::installation::{Cluster, Listener};
use crate::output::note;

/// How long to wait for a change to take effect.
const APPLY_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout of one poll.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// By the name of a file or, on Kubernetes, of an object.
pub(super) type Expectations = BTreeMap<String, Expected>;

/// The state of a file or object that the agent must have read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Expected {
    /// The content with this digest.
    Digest(String),
    /// This `metadata.generation`, or a later one.
    Generation(i64),
    /// It is deleted.
    Gone,
}

impl Expected {
    /// The current state of a file.
    pub(super) fn of_file(path: &Path) -> Self {
        match std::fs::read(path) {
            Ok(content) => Self::Digest(identity::root_hash(&content)),
            Err(_) => Self::Gone,
        }
    }
}

/// Waits. The written files stay when this fails.
pub(super) async fn wait(cluster: &Cluster, expected: &Expectations) -> Result<()> {
    let deadline = Instant::now() + APPLY_TIMEOUT;
    loop {
        let lacking = match check_applied(cluster, expected).await {
            Ok(()) => return Ok(()),
            Err(lacking) => lacking,
        };
        if Instant::now() >= deadline {
            let message = format!("written, but not in effect after {} s: {lacking}", APPLY_TIMEOUT.as_secs());
            let hint = format!("see `hubctl fleet status` and `hubctl fleet logs {}/agent`", cluster.name);
            return Err(Hint::error(message, hint));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn check_applied(cluster: &Cluster, expected: &Expectations) -> Result<(), String> {
    for agent in &cluster.agents {
        check_agent(&agent.admin, expected).await?;
    }
    Ok(())
}

async fn check_agent(agent: &Listener, expected: &Expectations) -> Result<(), String> {
    let failed = |error| format!("the agent: {error}");
    let source = agent.get_document(&GetSource, REQUEST_TIMEOUT).await.map_err(failed)?;
    read_by_agent(&source, expected)?;
    // A snapshot that is newer than the files contains them too.
    let snapshot = agent.get_document(&GetSnapshot, REQUEST_TIMEOUT).await.map_err(failed)?;
    let revision = snapshot.revision.ok_or("the agent has no snapshot yet")?;
    acknowledged(&agent.get_document(&GetClients, REQUEST_TIMEOUT).await.map_err(failed)?, revision)?;
    if let Some(lost) = source.lost.first().map(|lost| &lost.error) {
        note(&format!("warning: proxies may keep their previous configuration until this is fixed or deleted: {lost}"));
    }
    Ok(())
}

fn read_by_agent(source: &Source, expected: &Expectations) -> Result<(), String> {
    for (file, expected) in expected {
        let row = source.files.iter().find(|row| row.file == *file);
        if let Some(error) = row.and_then(|row| row.error.as_ref()) {
            return Err(format!("the agent rejects {file}: {error}"));
        }
        let in_force = source.in_force.get(file);
        let generation = source.generations.get(file).copied();
        let reached = match expected {
            Expected::Digest(digest) => in_force == Some(digest),
            Expected::Generation(least) => generation >= Some(*least),
            Expected::Gone => in_force.is_none() && generation.is_none(),
        };
        if !reached {
            return Err(format!("the agent has not compiled {file}"));
        }
    }
    Ok(())
}

/// Fails if a proxy has not acknowledged a revision, or has rejected its configuration.
fn acknowledged(clients: &Clients, revision: u64) -> Result<(), String> {
    for client in &clients.clients {
        let node = &client.node;
        for (kind, progress) in client.kinds.iter() {
            if let Some(refused) = &progress.refused {
                return Err(format!("{node} refuses {kind}: {refused}"));
            }
            if progress.acked_revision < revision {
                return Err(format!("{node} has not acknowledged revision {revision} of {kind}"));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_change_is_in_force_when_agent_and_proxies_have_it() {
        let expected = BTreeMap::from([
            ("a.yaml".to_owned(), Expected::Digest("sha256:1".to_owned())),
            ("b.yaml".to_owned(), Expected::Gone),
        ]);
        let source =
            from_value(json!({"files": [{"file": "a.yaml", "error": null}], "in_force": {"a.yaml": "sha256:1"}}))
                .unwrap();
        assert_eq!(read_by_agent(&source, &expected), Ok(()));
        let older = from_value(json!({"files": [], "in_force": {"a.yaml": "sha256:0", "b.yaml": "sha256:2"}})).unwrap();
        assert_eq!(read_by_agent(&older, &expected), Err("the agent has not compiled a.yaml".to_owned()));
        let refused = from_value(json!({"files": [{"file": "a.yaml", "error": "port"}], "in_force": {}})).unwrap();
        assert_eq!(read_by_agent(&refused, &expected), Err("the agent rejects a.yaml: port".to_owned()));
        let at = |acked: u64| {
            from_value(
                json!({"clients": [{"node": "web", "kinds": {"service": {"acked_revision": acked, "refused": null}}}]}),
            )
            .unwrap()
        };
        assert_eq!(acknowledged(&at(7), 7), Ok(()));
        assert!(acknowledged(&at(6), 7).is_err());
    }
}
