//! The problems that members report in their summaries, for the members that `hubctl` does not query. Nobody verifies a
//! summary, so these rows only warn.

use std::future::ready;

use super::probe::{Check, Verdict};
use super::versions;
use crate::commands::mesh::format_relative_time;
use crate::commands::mesh::reachability::{Observations, Observed};
use crate::commands::mesh::summaries::{Summaries, Summary};
use crate::commands::scope::enforcement::some_of;

/// As in the alert about a cluster's CA.
const CA_WARNING_MS: u64 = 30 * 86_400_000;

/// One kind of problem of one member.
#[derive(Debug)]
struct Problem {
    /// The name of the row, as for a cluster that is queried.
    row: &'static str,
    detail: String,
}

/// A member without problems gets no row.
pub(super) fn checks(summaries: &Summaries, queried: &Observations) -> Vec<Check> {
    let has_answered = |name: &str| queried.get(name).is_some_and(Observed::has_answered);
    let others = Vec::from_iter(summaries.iter().filter(|(name, _)| !has_answered(name)));
    if others.is_empty() {
        return Vec::new();
    }

    let mut checks = vec![versions::of_summaries(summaries)];
    let mut without_problems = 0;
    for (name, summary) in &others {
        let problems = problems(summary, identity::now_ms());
        without_problems += usize::from(problems.is_empty());
        checks.extend(problems.into_iter().map(|Problem { row, detail }| {
            Check::judged(format!("{name}: {row}"), ready((Verdict::Warn, detail)))
                .in_group(format!("members: {row}"), name)
        }));
    }

    let seen = format!("{without_problems} of {} report no rejection and no expiring CA", others.len());
    checks.push(Check::judged("members: summaries", ready((Verdict::Ok, seen))));
    checks
}

/// Unreachable and untrusted peers are in the state of those peers.
fn problems(summary: &Summary, now_ms: u64) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut add = |row, detail: String| problems.push(Problem { row, detail: format!("it reports that {detail}") });

    if summary.versions.iter().all(|it| it.component != "gateway") {
        add("gateways", "no gateway is connected to its agent; hint: start its gateway, or see its log".to_owned());
    }
    if summary.rejected_object_count > 0 {
        let more = (summary.rejected_object_count as usize).saturating_sub(summary.rejected_objects.len());
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        let names = Vec::from_iter(summary.rejected_objects.iter().map(|name| format!("{name:?}"))).join(", ");
        add("manifests", format!("it has rejected {names}{more}; hint: its agent's log has the errors"));
    }
    if !summary.rejected_facts_of.is_empty() {
        let peers = some_of(&summary.rejected_facts_of);
        add(
            "facts of other clusters",
            format!("it has rejected facts of {peers}; hint: its agent's log has the reasons"),
        );
    }
    if (1..now_ms + CA_WARNING_MS).contains(&summary.ca_expires_at_ms) {
        let verb = if summary.ca_expires_at_ms > now_ms { "expires" } else { "expired" };
        let when = format_relative_time(summary.ca_expires_at_ms);
        add("CA", format!("its CA {verb} {when}; hint: run `hubctl trust status` there"));
    }
    if summary.omitted_peers > 0 {
        let omitted = summary.omitted_peers;
        add(
            "peers",
            format!("its summary has no room for {omitted} peers; hint: query it with --context or --installation"),
        );
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::mesh::summaries::Processes;

    #[test]
    fn each_problem_has_a_row_and_a_healthy_member_has_none() {
        let now_ms = identity::now_ms();
        let versions = vec![Processes { component: "gateway".to_owned(), version: "0.7.0".to_owned(), processes: 1 }];
        let healthy = Summary { versions, ca_expires_at_ms: now_ms + CA_WARNING_MS, ..Summary::default() };
        assert!(problems(&healthy, now_ms).is_empty());

        let sick = Summary {
            rejected_objects: vec!["a.yaml".to_owned()],
            rejected_object_count: 7,
            rejected_facts_of: vec!["west".to_owned()],
            omitted_peers: 3,
            versions: Vec::new(),
            ..healthy
        };
        let found = problems(&sick, now_ms + 1);
        assert_eq!(
            Vec::from_iter(found.iter().map(|it| it.row)),
            ["gateways", "manifests", "facts of other clusters", "CA", "peers"]
        );
        assert!(found[1].detail.starts_with(r#"it reports that it has rejected "a.yaml" and 6 more;"#), "{found:?}");
    }
}
