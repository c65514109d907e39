//! What of a cluster's own objects is not in effect, and what its agents cannot store.

use std::future::ready;

use admin_api::agent::{GetSource, Source};

use super::probe::{Check, PROBE_TIMEOUT, Verdict, unanswered};
use crate::installation::{AgentFacts, Listener};

/// The reasons of an export's conditions that need an operator's attention.
const EXPORT_PROBLEMS: [&str; 7] =
    ["Refused", "NoSidecar", "HostNotAllowed", "InvalidPorts", "HostNotResolved", "AddressNotAllowed", "StaleAnswer"];

pub(super) fn checks(facts: &AgentFacts<'_>) -> [Check; 3] {
    let cluster = facts.cluster;
    let agents: Vec<_> = cluster.agents.iter().map(|agent| agent.admin.clone()).collect();
    [
        Check::judged(format!("{}: manifests", cluster.name), manifests(agents.clone())),
        Check::judged(format!("{}: storage", cluster.name), storage(agents)),
        Check::optional(format!("{}: exports", cluster.name), ready(exports(facts))),
    ]
}

/// Every agent is asked: one that has run for longer still has the earlier content of an object.
async fn manifests(agents: Vec<Listener>) -> (Verdict, String) {
    let mut found = (Verdict::Ok, "no object is rejected".to_owned());
    for agent in agents {
        match agent.get_document(&GetSource, PROBE_TIMEOUT).await.map(|source| manifest_verdict(&source)) {
            Ok(Some(failure @ (Verdict::Fail, _))) => return failure,
            Ok(Some(warning)) => found = warning,
            Ok(None) => {}
            Err(error) => found = (Verdict::Warn, unanswered(&error).1),
        }
    }
    found
}

/// `None` only if no file has an error. Any other error than a rejection also means that an object may not be in effect.
fn manifest_verdict(source: &Source) -> Option<(Verdict, String)> {
    if let Some(problem) = manifest_problem(source) {
        return Some((Verdict::Fail, problem));
    }

    let (file, error) = source.files.iter().find_map(|it| Some((&it.file, it.error.as_ref()?)))?;
    Some((Verdict::Warn, format!("{file} may not be in effect: {}", hint::one_line(error))))
}

/// Names the lost objects, or else the rejected ones.
fn manifest_problem(source: &Source) -> Option<String> {
    let lost = Vec::from_iter(source.lost.iter().filter_map(|lost| lost.error.lines().next()));
    if !lost.is_empty() {
        let hint = "fix or delete it; until then running proxies keep their configuration, and new proxies may deny \
                    all requests";
        return Some(format!("an applied manifest cannot be read: {}; hint: {hint}", lost.join("; ")));
    }

    let rejected = source.files.iter().filter(|file| file.is_rejected);
    let rejected = Vec::from_iter(rejected.filter_map(|file| file.error.as_ref()?.lines().next()));
    let hint = "fix or delete it; until then its last valid version applies, and a restriction without one denies; \
                `hubctl analyze --cluster <name>` lists all errors";
    (!rejected.is_empty()).then(|| format!("an object is rejected: {}; hint: {hint}", rejected.join("; ")))
}

async fn storage(agents: Vec<Listener>) -> (Verdict, String) {
    let mut found = (Verdict::Ok, "no write is failing".to_owned());
    for agent in agents {
        match agent.get_document(&GetSource, PROBE_TIMEOUT).await.map(|source| storage_problem(&source)) {
            Ok(Some(problem)) => return (Verdict::Fail, problem),
            Ok(None) => {}
            Err(error) => found = (Verdict::Warn, unanswered(&error).1),
        }
    }
    found
}

/// Why an agent has changes only in its memory.
pub(crate) fn storage_problem(source: &Source) -> Option<String> {
    let hint = "check the disk or the API server, and that the agent may write its Secrets; a restart before that forgets recent removals";
    source.unstored.first().map(|why| hint::one_line(&hint::join(why, hint)))
}

fn exports(facts: &AgentFacts<'_>) -> Result<String, String> {
    let exports = facts.exports.as_ref().map_err(|error| unanswered(error).1)?;
    let refused = exports.exports.iter().find_map(|export| {
        let ready = export.conditions.iter().find(|it| EXPORT_PROBLEMS.contains(&it.reason.as_str()))?;
        Some(format!("{}: {}", export.service, hint::one_line(&ready.message)))
    });
    refused.map_or_else(|| Ok("none rejected".to_owned()), Err)
}

#[cfg(test)]
mod tests {
    use admin_api::agent::FileStatus;

    use super::*;

    #[test]
    fn a_file_with_an_error_is_never_reported_as_fine() {
        let verdict = |error: Option<&str>, is_rejected| {
            let file = FileStatus { error: error.map(str::to_owned), is_rejected, ..FileStatus::default() };
            manifest_verdict(&Source { files: vec![file], ..Source::default() }).map(|(verdict, _)| verdict)
        };

        assert!(matches!(verdict(Some("invalid"), true), Some(Verdict::Fail)));
        assert!(matches!(verdict(Some("invalid"), false), Some(Verdict::Warn)));
        assert!(verdict(None, false).is_none());
    }
}
