//! The limits of a member's summary, and how summaries are combined. Pure.
//!
//! A summary is a member's claim. Agents apply [`bounded`] before they send one, and the hub applies it again.

use std::collections::BTreeMap;

use api::hub::{MemberSummary, ProcessCount};
use mesh::model::ClusterName;
use prost::Message as _;

/// The largest encoded summary. It has room for 1,000 peers with names of 60 characters.
pub const BYTES_MAX: usize = 64 * 1024;

const COMPONENTS: [&str; 5] = ["agent", "dns", "edge", "gateway", "sidecar"];
/// The most pairs of a component and a version.
const VERSIONS_MAX: usize = 32;
const VERSION_LENGTH_MAX: usize = 32;
/// The most rejected objects that are named.
const OBJECTS_MAX: usize = 5;
const OBJECT_LENGTH_MAX: usize = 200;
/// The bytes that the number of omitted peers takes at most, with its tag.
const COUNT_BYTES: usize = 6;

/// Returns the summary within all limits, with sorted lists, and with only printable ASCII.
pub fn bounded(mut summary: MemberSummary) -> MemberSummary {
    summary.versions = bounded_versions(summary.versions);

    for names in peer_lists(&mut summary) {
        names.retain(|name| ClusterName::new(name).is_ok());
        names.sort_unstable();
        names.dedup();
    }
    // One gateway that reaches a peer is enough.
    summary.unreachable.retain(|name| summary.reachable.binary_search(name).is_err());

    let mut objects = Vec::from_iter(summary.rejected_objects.iter().map(|name| printable(name)));
    objects.sort_unstable();
    objects.dedup();
    summary.rejected_object_count = summary.rejected_object_count.max(count(objects.len()));
    summary.rejected_objects = objects[..objects.len().min(OBJECTS_MAX)].to_vec();

    shorten(&mut summary, BYTES_MAX);
    summary
}

/// Combines the summaries of a member's agents, each of which knows only the proxies that are connected to it.
pub fn combined<'a>(summaries: impl IntoIterator<Item = &'a MemberSummary>) -> MemberSummary {
    let mut all = MemberSummary::default();
    for summary in summaries {
        let mut summary = summary.clone();
        for (names, more) in peer_lists(&mut all).into_iter().zip(peer_lists(&mut summary)) {
            names.append(more);
        }

        all.versions.append(&mut summary.versions);
        all.rejected_objects.append(&mut summary.rejected_objects);
        all.omitted_peers = all.omitted_peers.max(summary.omitted_peers);
        all.rejected_object_count = all.rejected_object_count.max(summary.rejected_object_count);
        let expiries = [all.ca_expires_at_ms, summary.ca_expires_at_ms];
        all.ca_expires_at_ms = expiries.into_iter().filter(|ms| *ms > 0).min().unwrap_or(0);
    }
    bounded(all)
}

/// Removes the peers for which `is_kept` is false. Returns how many that were.
pub fn retain_peers(summary: &mut MemberSummary, is_kept: impl Fn(&str) -> bool) -> usize {
    let mut removed = 0;
    for names in peer_lists(summary) {
        removed += names.extract_if(.., |name| !is_kept(name)).count();
        names.shrink_to_fit();
    }
    removed
}

/// Omits peers until the encoded summary has at most `bytes`, or no peer is left. Returns how many it has omitted.
pub fn shorten(summary: &mut MemberSummary, bytes: usize) -> usize {
    let length = summary.encoded_len();
    if length <= bytes {
        return 0;
    }

    let mut excess = length + COUNT_BYTES - bytes;
    let mut omitted = 0;
    for names in peer_lists(summary) {
        while excess > 0
            && let Some(name) = names.pop()
        {
            // A name is encoded after one byte for its tag and one for its length.
            excess = excess.saturating_sub(name.len() + 2);
            omitted += 1;
        }
    }

    summary.omitted_peers = summary.omitted_peers.saturating_add(count(omitted));
    omitted
}

/// A number that changes with the summary, and is never 0.
pub fn digest(summary: &MemberSummary) -> u64 {
    let hash = identity::sha256(&summary.encode_to_vec());
    hash.first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes)).max(1)
}

/// The lists of peers, beginning with the one that matters least.
fn peer_lists(summary: &mut MemberSummary) -> [&mut Vec<String>; 5] {
    let MemberSummary { reachable, rejected_facts_of, unreachable, revoked, not_accepted, .. } = summary;
    [reachable, rejected_facts_of, unreachable, revoked, not_accepted]
}

fn bounded_versions(versions: Vec<ProcessCount>) -> Vec<ProcessCount> {
    let mut counts: BTreeMap<(String, String), u32> = BTreeMap::new();
    for ProcessCount { component, version, processes } in versions {
        if COMPONENTS.contains(&component.as_str()) && processes > 0 {
            let version = if is_version(&version) { version } else { "invalid".to_owned() };
            let total = counts.entry((component, version)).or_default();
            *total = total.saturating_add(processes);
        }
    }

    let row = |((component, version), processes)| ProcessCount { component, version, processes };
    counts.into_iter().take(VERSIONS_MAX).map(row).collect()
}

fn is_version(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".+-".contains(&byte);
    (1..=VERSION_LENGTH_MAX).contains(&text.len()) && text.bytes().all(is_allowed)
}

fn printable(text: &str) -> String {
    let character = |it: char| if it == ' ' || it.is_ascii_graphic() { it } else { '?' };
    text.chars().take(OBJECT_LENGTH_MAX).map(character).collect()
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &str) -> Vec<String> {
        names.split(' ').map(str::to_owned).collect()
    }

    fn processes(component: &str, version: &str, processes: u32) -> ProcessCount {
        ProcessCount { component: component.to_owned(), version: version.to_owned(), processes }
    }

    #[test]
    fn only_plain_text_is_kept() {
        let summary = bounded(MemberSummary {
            versions: vec![processes("agent", "0.7\x1b[2J", 1), processes("<b>", "0.7.0", 1)],
            unreachable: names("west \x1b[31mred west"),
            rejected_objects: vec!["a\x1b]0;\n\u{202e}.yaml".to_owned(), "x".repeat(10_000)],
            ..MemberSummary::default()
        });

        assert_eq!(summary.versions, [processes("agent", "invalid", 1)]);
        assert_eq!(summary.unreachable, ["west"]);
        assert_eq!(summary.rejected_objects, ["a?]0;??.yaml".to_owned(), "x".repeat(OBJECT_LENGTH_MAX)]);
        assert_eq!(bounded(summary.clone()), summary);
    }

    #[test]
    fn a_large_summary_keeps_its_problems_and_counts_what_it_omits() {
        let many = |count: usize| Vec::from_iter((0..count).map(|number| format!("site-{number:055}")));
        let of = |reachable| MemberSummary {
            versions: Vec::from_iter((0..100).map(|number| processes("sidecar", &number.to_string(), 1))),
            reachable,
            unreachable: names("west"),
            rejected_objects: many(100),
            ..MemberSummary::default()
        };
        assert_eq!(bounded(of(many(1000))).omitted_peers, 0);

        let summary = bounded(of(many(5000)));
        assert!(summary.encoded_len() <= BYTES_MAX);
        assert_eq!(summary.reachable.len() + summary.omitted_peers as usize, 5000);
        assert_eq!(summary.unreachable, ["west"]);
        assert_eq!((summary.rejected_objects.len(), summary.rejected_object_count), (OBJECTS_MAX, 100));
        assert_eq!(summary.versions.len(), VERSIONS_MAX);
    }

    #[test]
    fn the_agents_of_a_member_add_up() {
        let of = |reachable, unreachable, ca_expires_at_ms| MemberSummary {
            versions: vec![processes("agent", "0.7.0", 1)],
            reachable: names(reachable),
            unreachable: names(unreachable),
            rejected_objects: names("a.yaml"),
            rejected_object_count: 1,
            ca_expires_at_ms,
            ..MemberSummary::default()
        };

        let both = combined([&of("west", "north south", 9), &of("north", "south", 7)]);
        assert_eq!(
            both,
            MemberSummary { versions: vec![processes("agent", "0.7.0", 2)], ..of("north west", "south", 7) }
        );
    }
}
