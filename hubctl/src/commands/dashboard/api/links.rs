//! The links whose gateways have stopped answering. Pure.
//!
//! Only the cluster at the start of a link reports it. Without a memory, the links of a lost cluster would vanish, and
//! all remaining links would be up.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::live::Links;
use mesh::CollectTree as _;
use serde::Serialize;

/// The ends of a link that was reported earlier.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct SilentLink {
    from: String,
    to: String,
}

/// The clusters to which each cluster last had links.
#[derive(Debug, Default)]
pub(super) struct KnownLinks(BTreeMap<String, BTreeSet<String>>);

impl KnownLinks {
    /// Takes a new reading, and returns the earlier links of the clusters that are missing from it.
    pub(super) fn update(&mut self, reading: &Links) -> Vec<SilentLink> {
        let troubled: BTreeSet<&String> = reading.problems.iter().map(|problem| &problem.cluster).collect_tree();
        let reporting: BTreeSet<&String> = reading.links.iter().map(|link| &link.from).collect_tree();
        self.0.retain(|from, _| troubled.contains(from) && !reporting.contains(from));

        let pairs = self.0.iter().flat_map(|(from, targets)| targets.iter().map(move |to| (from, to)));
        let silent = pairs.map(|(from, to)| SilentLink { from: from.clone(), to: to.clone() }).collect();

        for link in &reading.links {
            self.0.entry(link.from.clone()).or_default().insert(link.to.clone());
        }
        silent
    }
}

#[cfg(test)]
mod tests {
    use admin_api::live::{Link, LinkState, Problem, Splicing};

    use super::*;

    /// `links` are words such as `east>west`, and `troubled` are the clusters with a problem.
    fn reading(links: &str, troubled: &str) -> Links {
        let link = |(from, to): (&str, &str)| Link {
            from: from.to_owned(),
            to: to.to_owned(),
            state: LinkState::Up,
            transport: None,
            splicing: Splicing::Off,
            rtt_ms: None,
            loss_share: None,
            sent_bytes_per_second: 0.0,
            received_bytes_per_second: 0.0,
            paths: Vec::new(),
            services: Vec::new(),
        };
        let problem = |cluster: &str| Problem { cluster: cluster.to_owned(), message: "no answer".to_owned() };

        Links {
            links: links.split_whitespace().filter_map(|word| word.split_once('>')).map(link).collect(),
            problems: troubled.split_whitespace().map(problem).collect(),
        }
    }

    #[test]
    fn links_are_kept_only_while_their_cluster_does_not_answer() {
        let mut known = KnownLinks::default();

        for (links, troubled, expected) in [
            ("east>west site>east site>west", "", ""),
            ("east>west", "site", "site>east site>west"),
            ("east>west", "east site", "site>east site>west"),
            ("east>west site>east", "", ""),
            ("", "site", "site>east"),
            ("", "", ""),
            ("", "east site", ""),
        ] {
            let silent = known.update(&reading(links, troubled));
            let words: Vec<String> = silent.iter().map(|link| format!("{}>{}", link.from, link.to)).collect();
            assert_eq!(words.join(" "), expected, "links: {links}; troubled: {troubled}");
        }
    }
}
