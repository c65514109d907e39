//! The sealed decisions of a node, and what each keeper lacks of them. Pure, apart from the nonces.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::hub as pb;
use hub_state::{Content, Decision, State, Subject};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Scope};

use super::seal::{Id, Seal};

/// The most decisions in one message.
const PAGE: usize = 64;

/// The decisions of the state at one revision.
pub(super) struct Snapshot {
    history_id: Vec<u8>,
    revision: u64,
    decisions: Vec<Decision>,
}

/// What a ledger was made from. While none of it changes, neither does the ledger.
#[derive(PartialEq, Eq)]
pub(super) struct Source {
    /// See [`crate::storage::Position`].
    pub(super) decisions: u64,
    pub(super) seal_id: Id,
    pub(super) join_addresses: Vec<String>,
}

/// All decisions, each sealed once for all keepers.
#[derive(Default)]
pub(super) struct Ledger {
    source: Option<Source>,
    history_id: Vec<u8>,
    revision: u64,
    entries: BTreeMap<Subject, Arc<Entry>>,
    /// Grows by one with each ledger.
    generation: u64,
    /// The entries that only this or only the previous generation has.
    changed: Vec<Arc<Entry>>,
}

struct Entry {
    content: Content,
    id: Id,
    sealed: Vec<u8>,
}

/// One member that follows the ledger.
pub(super) struct Keeper {
    member: ClusterName,
    kept: BTreeSet<Id>,
    /// What the last update was made from.
    told: Option<Told>,
}

struct Told {
    generation: u64,
    history_id: Vec<u8>,
    join_addresses: Vec<String>,
}

impl Snapshot {
    pub(super) fn of(state: &State) -> Self {
        let history_id = state.history_id().map(|id| id.0.to_vec()).unwrap_or_default();
        Self { history_id, revision: state.revision(), decisions: state.decisions() }
    }
}

impl Ledger {
    pub(super) fn is_from(&self, source: &Source) -> bool {
        self.source.as_ref() == Some(source)
    }

    /// The next ledger, in which only the changed decisions are sealed again.
    pub(super) fn followed_by(&self, snapshot: Snapshot, source: Source, seal: &Seal) -> Self {
        let has_same_seal = self.source.as_ref().is_some_and(|it| it.seal_id == source.seal_id);
        let entry = |decision: Decision| {
            let subject = decision.content.subject();
            let entry = match self.entries.get(&subject).filter(|it| has_same_seal && it.content == decision.content) {
                Some(known) => Arc::clone(known),
                None => {
                    let id = seal.id_of(&decision.content);
                    let sealed = seal.seal(&decision)?;
                    Arc::new(Entry { content: decision.content, id, sealed })
                }
            };
            Some((subject, entry))
        };
        let entries: BTreeMap<_, _> = snapshot.decisions.into_iter().filter_map(entry).collect_tree();

        let changed = only_in(&entries, &self.entries).chain(only_in(&self.entries, &entries)).collect();
        let Snapshot { history_id, revision, .. } = snapshot;
        Self { source: Some(source), history_id, revision, entries, generation: self.generation + 1, changed }
    }

    fn scope_of(&self, member: &ClusterName) -> Option<&Scope> {
        match &self.entries.get(&Subject::Member(member.clone()))?.content {
            Content::Member(membership) => Some(&membership.scope.as_ref()?.scope),
            Content::Credential { .. } => None,
        }
    }

    fn join_addresses(&self) -> &[String] {
        self.source.as_ref().map_or(&[], |it| &it.join_addresses)
    }
}

fn only_in<'a>(
    one: &'a BTreeMap<Subject, Arc<Entry>>,
    other: &'a BTreeMap<Subject, Arc<Entry>>,
) -> impl Iterator<Item = Arc<Entry>> {
    let differing = one.iter().filter(|(subject, entry)| other.get(subject).is_none_or(|it| it.id != entry.id));
    differing.map(|(_, entry)| Arc::clone(entry))
}

impl Keeper {
    pub(super) fn new(member: ClusterName, kept: &[Vec<u8>]) -> Self {
        let kept = kept.iter().filter_map(|id| id.as_slice().try_into().ok()).collect_tree();
        Self { member, kept, told: None }
    }

    /// The messages that bring the member up to the ledger. The first call always returns one.
    pub(super) fn updates(&mut self, ledger: &Ledger) -> Vec<pb::DecisionsUpdate> {
        let scope = ledger.scope_of(&self.member);
        let is_kept = |entry: &&Arc<Entry>| entry.content.is_kept_by(&self.member, scope);

        let now = Told {
            generation: ledger.generation,
            history_id: ledger.history_id.clone(),
            join_addresses: ledger.join_addresses().to_vec(),
        };
        let told = self.told.replace(now);
        let told = told.filter(|it| it.history_id == ledger.history_id && it.join_addresses == ledger.join_addresses());

        // Most changes concern few of a thousand sites, and must not make each of them read the whole ledger.
        let is_next = told.as_ref().is_some_and(|it| it.generation + 1 == ledger.generation);
        if is_next && !ledger.changed.iter().any(|entry| is_kept(&entry)) {
            return Vec::new();
        }

        let wanted = Vec::from_iter(ledger.entries.values().filter(is_kept));
        let ids: BTreeSet<Id> = wanted.iter().map(|it| it.id).collect_tree();
        let added = Vec::from_iter(wanted.iter().filter(|it| !self.kept.contains(&it.id)).map(|it| it.sealed.clone()));
        let dropped = Vec::from_iter(self.kept.difference(&ids).map(|id| id.to_vec()));
        self.kept = ids;
        if told.is_some() && added.is_empty() && dropped.is_empty() {
            return Vec::new();
        }

        let pages = added.chunks(PAGE).map(|page| pb::DecisionsUpdate {
            added: page.to_vec(),
            more: true,
            ..pb::DecisionsUpdate::default()
        });
        let last = pb::DecisionsUpdate {
            history_id: ledger.history_id.clone(),
            revision: ledger.revision,
            dropped,
            join_addresses: ledger.join_addresses().to_vec(),
            ..pb::DecisionsUpdate::default()
        };
        pages.chain([last]).collect()
    }
}

#[cfg(test)]
mod tests {
    use hub_state::{ClusterRecord, Membership, Numbers, Presence};
    use mesh::model::ScopeRecord;

    use super::super::seal::tests::seal;
    use super::*;

    /// A decision about a name whose scope has these peers, or that has no scope.
    fn decision(name: &str, peers: Option<&str>) -> Decision {
        let scope = peers.map(|it| Scope { peers: it.parse().unwrap(), ..Scope::default() });
        let membership = Membership {
            cluster: name.parse().unwrap(),
            record: ClusterRecord {
                trust_domain: "a.demo".parse().unwrap(),
                joined_at_ms: 1,
                key_fingerprint: [0; 32],
            },
            standing: Presence::Removed,
            scope: scope.map(|scope| ScopeRecord { scope, set_at_ms: 5 }),
        };
        Decision { content: Content::Member(Box::new(membership)), numbers: Numbers { standing: 1, scope: 1 } }
    }

    fn next(ledger: &Ledger, root: char, decisions: &[Decision]) -> Ledger {
        let snapshot = Snapshot { history_id: vec![1], revision: 9, decisions: decisions.to_vec() };
        let source = Source { decisions: 0, seal_id: seal(root).id(), join_addresses: Vec::new() };
        ledger.followed_by(snapshot, source, &seal(root))
    }

    /// How many decisions the keeper is told to add and to drop; `None` if it is told nothing.
    fn told(keeper: &mut Keeper, ledger: &Ledger) -> Option<(usize, usize)> {
        let updates = keeper.updates(ledger);
        Some((updates.iter().map(|it| it.added.len()).sum(), updates.last()?.dropped.len()))
    }

    #[test]
    fn a_site_hears_only_of_itself_and_its_peers() {
        let mut all = vec![decision("cloud", None), decision("site-1", Some("cloud"))];
        let ledger = next(&Ledger::default(), 'A', &all);
        let [mut cloud, mut site] = ["cloud", "site-1"].map(|name| Keeper::new(name.parse().unwrap(), &[]));
        assert_eq!([told(&mut cloud, &ledger), told(&mut site, &ledger)], [Some((2, 0)); 2]);

        all.extend((2..200).map(|number| decision(&format!("site-{number}"), Some("cloud"))));
        let ledger = next(&ledger, 'A', &all);
        assert_eq!([told(&mut cloud, &ledger), told(&mut site, &ledger)], [Some((198, 0)), None]);

        all[1] = decision("site-1", Some(""));
        let ledger = next(&ledger, 'A', &all);
        assert_eq!([told(&mut cloud, &ledger), told(&mut site, &ledger)], [Some((1, 1)), Some((1, 2))]);
    }

    #[test]
    fn another_node_sends_nothing_again_but_a_new_root_sends_all() {
        let all = [decision("cloud", None), decision("east", None)];
        let kept = all.each_ref().map(|it| seal('A').id_of(&it.content).to_vec());
        let mut keeper = Keeper::new("cloud".parse().unwrap(), &kept);

        let ledger = next(&Ledger::default(), 'A', &all);
        assert_eq!(told(&mut keeper, &ledger), Some((0, 0)));
        assert_eq!(told(&mut keeper, &next(&ledger, 'B', &all)), Some((2, 2)));
    }
}
