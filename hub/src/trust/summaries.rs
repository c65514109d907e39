//! The summaries that a node has, from agents and from other nodes. Pure.
//!
//! Memory is enough: an agent confirms the digest of its summary in each report, and sends the content again if asked.

use std::collections::BTreeMap;
use std::time::Duration;

use api::hub as pb;
use hub_client::summary;
use mesh::model::ClusterName;
use prost::Message as _;
use tokio::time::Instant;

use crate::timing::millis;

/// Agents confirm their summaries at least every 30 s, and a copy on another node is up to 15 s older.
const LIFETIME: Duration = Duration::from_secs(90);
/// An agent has exited if another agent of its member has reported this much later.
const REPLACED_AFTER: Duration = Duration::from_secs(40);
const AGENTS_MAX: usize = 8;
/// A member may send one summary in this time, after a burst of [`BURST`].
const INTERVAL: Duration = Duration::from_secs(1);
const BURST: u32 = 10;
/// Summaries are shortened if an answer would have more bytes.
const ANSWER_BYTES: usize = 8 * 1024 * 1024;

/// What the store needs to know of the hub's state.
pub(super) trait Roster {
    /// When a member joined, in Unix milliseconds; `None` if the name is no member.
    fn joined_at_ms(&self, cluster: &ClusterName) -> Option<u64>;

    /// Whether `peer` is another member, and within the scope of `cluster`.
    fn is_peer(&self, cluster: &ClusterName, peer: &str) -> bool;
}

/// What became of an agent's report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Receipt {
    /// The node needs nothing more.
    Complete,
    /// The node does not have the summary with the reported digest.
    Unknown,
    /// The content was dropped, because the member sends too many.
    TooFrequent,
}

/// The summaries by member.
#[derive(Default)]
pub(super) struct Summaries(BTreeMap<ClusterName, Member>);

struct Member {
    joined_at_ms: u64,
    agents: BTreeMap<u64, Stored>,
    /// Each summary moves this time on by [`INTERVAL`]. It may be at most a burst ahead of the clock.
    paid_until: Instant,
}

struct Stored {
    /// `None` if the content is not all that the agent has sent.
    digest: Option<u64>,
    content: pb::MemberSummary,
    expires: Instant,
}

impl Summaries {
    /// Stores the content of a report, or extends the life of the summary that has its digest.
    pub(super) fn handle_report(
        &mut self,
        cluster: &ClusterName,
        report: pb::SummaryReport,
        roster: &impl Roster,
        now: Instant,
    ) -> Receipt {
        let Some(joined_at_ms) = roster.joined_at_ms(cluster) else { return Receipt::Complete };
        let member = self.member(cluster, joined_at_ms, now);
        let expires = now + LIFETIME;
        if let Some(stored) = member.agents.get_mut(&report.agent).filter(|it| it.digest == Some(report.digest)) {
            stored.expires = expires;
            return Receipt::Complete;
        }

        let Some(content) = report.content else { return Receipt::Unknown };
        if member.paid_until >= now + INTERVAL * BURST {
            return Receipt::TooFrequent;
        }
        member.paid_until = member.paid_until.max(now) + INTERVAL;

        // This node may not have applied a peer's join yet. Without the digest, it asks again at the next report.
        let mut content = summary::bounded(content);
        let removed = summary::retain_peers(&mut content, |peer| roster.is_peer(cluster, peer));
        member.insert(report.agent, Stored { digest: (removed == 0).then_some(report.digest), content, expires });
        Receipt::Complete
    }

    /// Takes over the newer summaries of another node. Ages count from `asked_at`, so that no copy outlives its original.
    pub(super) fn handle_copies(&mut self, copies: Vec<pb::AgentSummary>, roster: &impl Roster, asked_at: Instant) {
        for pb::AgentSummary { cluster, joined_at_ms, age_ms, report } in copies {
            let (Ok(cluster), Some(report)) = (ClusterName::new(&cluster), report) else { continue };
            if roster.joined_at_ms(&cluster) != Some(joined_at_ms) {
                continue;
            }

            // The age is rounded down.
            let expires = asked_at + LIFETIME.saturating_sub(Duration::from_millis(age_ms.saturating_add(1)));
            let member = self.member(&cluster, joined_at_ms, asked_at);
            if member.agents.get(&report.agent).is_none_or(|stored| stored.expires < expires) {
                let digest = (report.digest != 0).then_some(report.digest);
                member.insert(report.agent, Stored { digest, content: report.content.unwrap_or_default(), expires });
            }
        }
    }

    /// All summaries, for another node.
    pub(super) fn copies(&mut self, roster: &impl Roster, now: Instant) -> Vec<pb::AgentSummary> {
        self.expire(roster, now);
        let stored = self.0.values().flat_map(|member| member.agents.values());
        let share = share_of_answer(stored.map(|it| &it.content));

        let mut copies = Vec::new();
        for (cluster, member) in &self.0 {
            for (agent, stored) in &member.agents {
                let mut content = stored.content.clone();
                let is_whole = summary::shorten(&mut content, share) == 0;
                let digest = stored.digest.filter(|_| is_whole).unwrap_or(0);
                copies.push(pb::AgentSummary {
                    cluster: cluster.to_string(),
                    joined_at_ms: member.joined_at_ms,
                    age_ms: age_ms(stored.expires, now),
                    report: Some(pb::SummaryReport { agent: *agent, digest, content: Some(content) }),
                });
            }
        }
        copies
    }

    /// One summary for each member that has any, for operators.
    pub(super) fn list(&mut self, roster: &impl Roster, now: Instant) -> Vec<pb::ListedSummary> {
        self.expire(roster, now);

        let mut listed = Vec::new();
        for (cluster, member) in &self.0 {
            let Some(expires) = member.expires() else { continue };
            let mut content = summary::combined(member.agents.values().map(|it| &it.content));
            summary::retain_peers(&mut content, |peer| roster.is_peer(cluster, peer));
            let age_ms = age_ms(expires, now);
            listed.push(pb::ListedSummary { cluster: cluster.to_string(), age_ms, summary: Some(content) });
        }

        let share = share_of_answer(listed.iter().flat_map(|it| &it.summary));
        for content in listed.iter_mut().flat_map(|it| &mut it.summary) {
            summary::shorten(content, share);
        }
        listed
    }

    /// Forgets old summaries, and those of removed members.
    fn expire(&mut self, roster: &impl Roster, now: Instant) {
        self.0.retain(|cluster, member| {
            let newest = member.expires().unwrap_or(now);
            member.agents.retain(|_, stored| now < stored.expires && newest < stored.expires + REPLACED_AFTER);
            !member.agents.is_empty() && roster.joined_at_ms(cluster) == Some(member.joined_at_ms)
        });
    }

    /// The entry of a member, without what an earlier member with that name has sent.
    fn member(&mut self, cluster: &ClusterName, joined_at_ms: u64, now: Instant) -> &mut Member {
        let new = || Member { joined_at_ms, agents: BTreeMap::new(), paid_until: now };
        let member = self.0.entry(cluster.clone()).or_insert_with(new);
        if member.joined_at_ms != joined_at_ms {
            *member = new();
        }
        member
    }
}

impl Member {
    fn insert(&mut self, agent: u64, stored: Stored) {
        self.agents.insert(agent, stored);
        if self.agents.len() > AGENTS_MAX
            && let Some(oldest) = self.agents.iter().min_by_key(|(_, it)| it.expires).map(|(agent, _)| *agent)
        {
            self.agents.remove(&oldest);
        }
    }

    /// When its newest summary expires.
    fn expires(&self) -> Option<Instant> {
        self.agents.values().map(|stored| stored.expires).max()
    }
}

fn age_ms(expires: Instant, now: Instant) -> u64 {
    millis(LIFETIME.saturating_sub(expires.saturating_duration_since(now)))
}

/// The most bytes that each of these summaries may have in one answer.
fn share_of_answer<'a>(summaries: impl Iterator<Item = &'a pb::MemberSummary>) -> usize {
    let lengths = Vec::from_iter(summaries.map(|it| it.encoded_len()));
    if lengths.iter().sum::<usize>() <= ANSWER_BYTES { summary::BYTES_MAX } else { ANSWER_BYTES / lengths.len() }
}

#[cfg(test)]
mod tests;
