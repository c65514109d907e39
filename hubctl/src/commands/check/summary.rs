//! Shortens the table of a large mesh by joining the rows that are alike. Pure.

use std::collections::BTreeMap;

use super::probe::{Finding, Verdict};

/// The most rows that are alike and still listed one by one.
const LISTED_MAX: usize = 10;
/// How many of a larger number are shown if something is wrong with them.
const EXAMPLES: usize = 3;

/// Returns the rows of the table, in the order of the findings.
pub(super) fn rows(findings: &[Finding]) -> Vec<Finding> {
    let kinds = Vec::from_iter(findings.iter().map(Kind::of));
    let mut totals: BTreeMap<&Kind<'_>, usize> = BTreeMap::new();
    kinds.iter().flatten().for_each(|kind| *totals.entry(kind).or_default() += 1);

    let mut rows = Vec::new();
    let mut seen: BTreeMap<&Kind<'_>, usize> = BTreeMap::new();
    for (finding, kind) in findings.iter().zip(&kinds) {
        let Some(kind) = kind.as_ref().filter(|kind| totals[kind] > LISTED_MAX) else {
            rows.push(finding.clone());
            continue;
        };

        let shown = if finding.verdict == Verdict::Ok { 0 } else { EXAMPLES };
        let position = seen.entry(kind).or_default();
        if *position < shown {
            rows.push(finding.clone());
        } else if *position == shown {
            rows.push(kind.row(totals[kind] - shown));
        }
        *position += 1;
    }
    rows
}

/// What rows have in common if they are alike.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Kind<'a> {
    group: &'a str,
    verdict: Verdict,
    /// What was seen, without the name of the row's subject and without numbers. Empty if the hop works.
    cause: String,
}

impl<'a> Kind<'a> {
    fn of(finding: &'a Finding) -> Option<Self> {
        let group = finding.group.as_ref()?;
        let cause = match finding.verdict {
            Verdict::Ok => String::new(),
            _ => finding.detail.replace(&group.subject, "").replace(|it: char| it.is_ascii_digit(), ""),
        };
        Some(Self { group: &group.name, verdict: finding.verdict, cause })
    }

    fn row(&self, count: usize) -> Finding {
        let detail = match self.verdict {
            Verdict::Ok => format!("{count} work"),
            _ => format!("{count} more with the same result; `-o json` lists them"),
        };
        Finding { hop: self.group.to_owned(), verdict: self.verdict, detail, group: None }
    }
}

#[cfg(test)]
mod tests {
    use super::super::probe::Group;
    use super::*;

    fn finding(name: &str, verdict: Verdict, detail: &str) -> Finding {
        let group = Group { name: "east: dns".to_owned(), subject: name.to_owned() };
        Finding { hop: name.to_owned(), verdict, detail: format!("{name}: {detail}"), group: Some(group) }
    }

    #[test]
    fn many_rows_that_are_alike_become_one_and_a_different_one_stays() {
        let many =
            |prefix: &'static str, verdict| (0..1000).map(move |it| finding(&format!("{prefix}{it}"), verdict, "503"));
        let mut findings = Vec::from_iter(many("a", Verdict::Ok).chain(many("b", Verdict::Fail)));
        findings.insert(1500, finding("odd", Verdict::Fail, "closed"));

        let rows = Vec::from_iter(rows(&findings).into_iter().map(|it| format!("{} | {}", it.hop, it.detail)));
        let rest = "east: dns | 997 more with the same result; `-o json` lists them";
        assert_eq!(
            rows,
            ["east: dns | 1000 work", "b0 | b0: 503", "b1 | b1: 503", "b2 | b2: 503", rest, "odd | odd: closed"]
        );
    }

    #[test]
    fn a_few_rows_stay_as_they_are() {
        let findings = Vec::from_iter((0..LISTED_MAX).map(|it| finding(&it.to_string(), Verdict::Ok, "fine")));
        assert_eq!(rows(&findings), findings);
    }
}
