//! The bytes of the log's records, checkpoints, snapshots and messages between nodes at each feature level; those of
//! commands and rows are guarded in `hub_state`. Many of these types are openraft's, so this also guards its upgrades.
//!
//! The file of a released level never changes. `ISTHMUS_WRITE_GOLDEN=1` writes the files that are missing.

use std::collections::BTreeMap;

use hub_state::{Action, Command, FeatureLevel, HistoryId, Outcome, State, format};
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::testing::log_id;

use super::log_records::{Participation, encode};
use super::rows::RowsCheckpoint;
use super::snapshot_file::{self, snapshot_of};
use crate::peer::{Envelope, NodeRequest, NodeResponse, SnapshotHeader};
use crate::raft_types::{Batch, Entry, HubNode, Membership, Snapshot, StoredMembership, TypeConfig, Vote};

type Samples = Vec<(&'static str, Vec<u8>)>;

const HISTORY_ID: HistoryId = HistoryId([9; 16]);

fn node() -> HubNode {
    HubNode { api: "hub-1:7443".to_owned(), join: "hub-1:7444".to_owned(), advertised: None, location: None }
}

fn membership() -> Membership {
    BTreeMap::from([(1, node())]).into()
}

fn vote() -> Vote {
    Vote::new_committed(2, 1)
}

fn command(action: Action) -> Command {
    Command { actor: "actor".to_owned(), now_ms: 1000, action }
}

fn action() -> Action {
    Action::RevokeToken { id: "token".to_owned() }
}

fn entries() -> Vec<Entry> {
    let batch = Batch { commands: vec![command(action())] };
    let payloads = [EntryPayload::Blank, EntryPayload::Normal(batch), EntryPayload::Membership(membership())];
    payloads.into_iter().zip(4..).map(|(payload, index)| Entry { log_id: log_id(2, 1, index), payload }).collect()
}

fn snapshot(level: FeatureLevel) -> Snapshot {
    let mut state = State::default();
    state.apply(&command(Action::RaiseFeatureLevel { level, history_id: HISTORY_ID }));
    snapshot_of(&state, Some(log_id(2, 1, 7)), StoredMembership::new(Some(log_id(2, 1, 6)), membership()))
}

fn stored(level: FeatureLevel) -> Samples {
    let meta = snapshot(level).meta;
    let checkpoint =
        RowsCheckpoint { applied: meta.last_log_id, membership: meta.last_membership, ..Default::default() };
    let participation = Participation { admitted: true, began_empty: false, witnessed: [2, 3].into() };
    let mut samples = vec![
        ("vote", encode(level, &vote())),
        ("committed", encode(level, &meta.last_log_id)),
        ("participation", encode(FeatureLevel::VERSIONED, &participation)),
        ("checkpoint", format::encode(level, &checkpoint)),
        ("snapshot", snapshot_file::encode(level, &snapshot(level)).unwrap()),
    ];
    samples.extend(entries().iter().map(|entry| ("entry", encode(level, entry))));
    samples
}

fn requests(level: FeatureLevel) -> Samples {
    let envelope = Envelope { level, history_id: Some(HISTORY_ID), recipient: 3 };
    let last = Some(log_id(2, 1, 3));
    let append =
        AppendEntriesRequest::<TypeConfig> { vote: vote(), prev_log_id: last, entries: entries(), leader_commit: None };
    let mut samples = vec![
        ("Append", envelope.wrap(&append)),
        ("Vote", envelope.wrap(&VoteRequest::new(vote(), last))),
        ("InstallSnapshot", envelope.wrap(&SnapshotHeader { vote: vote(), meta: snapshot(level).meta })),
    ];

    let forwarded = [
        NodeRequest::Propose { actor: "actor".to_owned(), action: Box::new(action()) },
        NodeRequest::ReadIndex,
        NodeRequest::RenewLease { cluster: mesh::model::ClusterName::new("east").unwrap() },
        NodeRequest::AddMember { id: 4, node: node() },
        NodeRequest::RemoveMember { id: 4 },
        NodeRequest::IsInitialised,
        NodeRequest::Probe,
        NodeRequest::AddLearner { id: 4, node: node() },
    ];
    samples.extend(forwarded.map(|request| ("Forward", envelope.wrap(&request))));

    if level >= FeatureLevel::MEMBER_CONTROLS {
        let claim = NodeRequest::Claim(Box::new(crate::peer::NameClaim {
            cluster: "east".parse().unwrap(),
            claim: hub_state::Claim::default(),
            reach: hub_state::Reach::default(),
            retired_number: hub_state::Retired(1),
            checkpoint: hub_state::Checkpoint { count: 2, at_ns: 3 },
            retired_process: hub_state::Retired((4, true, 6, true, true, vec![5])),
        }));
        samples.push(("Forward", envelope.wrap(&claim)));
    }

    samples
}

fn answers(level: FeatureLevel) -> Samples {
    let mut samples = vec![
        ("to Vote", format::encode(level, &VoteResponse::new(vote(), Some(log_id(2, 1, 3)), true))),
        ("to InstallSnapshot", format::encode(level, &SnapshotResponse::new(vote()))),
    ];
    let appended =
        [AppendEntriesResponse::Success, AppendEntriesResponse::Conflict, AppendEntriesResponse::HigherVote(vote())];
    samples.extend(appended.map(|answer| ("to Append", format::encode(level, &answer))));
    let forwarded = [
        NodeResponse::Proposed(Ok(Outcome { revision: 5, replayed: true })),
        NodeResponse::ReadIndex(7),
        NodeResponse::Done,
        NodeResponse::Refused("why".to_owned()),
        NodeResponse::Initialised(true),
        NodeResponse::TryAgain("why".to_owned()),
        NodeResponse::DiskFull("why".to_owned()),
    ];
    samples.extend(forwarded.map(|answer| ("to Forward", format::encode(level, &answer))));
    if level >= FeatureLevel::MEMBER_CONTROLS {
        let answer = NodeResponse::Claimed {
            standing: hub_state::Standing::Fenced,
            holder_epoch: 5,
            retired: hub_state::Retired((false, true)),
        };
        samples.extend([answer, NodeResponse::Outdated].map(|answer| ("to Forward", format::encode(level, &answer))));
    }
    samples
}

#[test]
fn every_level_keeps_its_bytes() {
    for level in (1..=FeatureLevel::LATEST.get()).map(FeatureLevel::new) {
        let path = format!("{}/tests/golden/level-{level}.txt", env!("CARGO_MANIFEST_DIR"));
        let samples = [stored(level), requests(level), answers(level)].concat();
        let found: Vec<String> =
            samples.iter().map(|(name, bytes)| format!("{name} {}", identity::hex(bytes))).collect();
        if std::env::var_os("ISTHMUS_WRITE_GOLDEN").is_some() && !std::fs::exists(&path).unwrap() {
            std::fs::write(&path, found.join("\n") + "\n").unwrap();
        }
        let golden = std::fs::read_to_string(&path).unwrap();
        assert_eq!(found, golden.lines().collect::<Vec<_>>(), "{path}; hint: a change needs a new feature level");
    }
}
