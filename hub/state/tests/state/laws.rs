//! Invariants that hold after every command, whatever the commands are.

mod incremental;
mod strategies;

use std::collections::{BTreeMap, BTreeSet};

use hub_state::{FactContent, History, Key, Kind, Resources, State, Statement, Value, Viewer, diff, patch, projection};
use mesh::model::ClusterName;
use proptest::prelude::*;

use strategies::{commands, viewers};

/// What must not be in a projection, specified independently of how projections are made.
fn check_no_leak(all: &Resources, visible: &Resources, own: &ClusterName) -> Result<(), TestCaseError> {
    let exports = || all.values().filter_map(|resource| resource.value.signed()).map(|fact| &fact.content);
    let offered = |facts: &FactContent, to: &ClusterName| {
        matches!(&facts.statement, Statement::Export { to_clusters, .. }
            if facts.cluster == *to || to_clusters.is_empty() || to_clusters.contains(to))
    };
    let is_export = |facts: &FactContent| matches!(facts.statement, Statement::Export { .. });
    let scope_of =
        |name: &ClusterName| Some(&all.get(&Key::Cluster(name.clone()))?.value.details()?.scope.as_ref()?.scope);
    for (key, resource) in visible {
        let other = key.cluster().filter(|owner| *owner != own);
        match other.and(resource.value.details()) {
            Some(details) => prop_assert_eq!(&details.instances, &Default::default()),
            None => prop_assert_eq!(Some(resource), all.get(key)),
        }
        if let Some(other) = other {
            prop_assert!(scope_of(own).is_none_or(|it| it.allows_peer(other)), "{} sees {}", own, key);
            prop_assert!(scope_of(other).is_none_or(|it| it.allows_peer(own)), "{} is shown to {}", key, own);
            prop_assert!(scope_of(own).zip(key.service()).is_none_or(|(it, service)| it.allows_import(service)));
            prop_assert!(scope_of(other).zip(key.service()).is_none_or(|(it, service)| it.allows_export(service)));
        }
        let allowed = match key {
            Key::Export(..) => resource.value.signed().is_some_and(|fact| offered(&fact.content, own)),
            Key::Address(service) => {
                exports().any(|facts| facts.key().service() == Some(service) && offered(facts, own))
            }
            Key::Cluster(other) | Key::Bundle(other) | Key::Gateways(other) | Key::Lease(other) | Key::Drain(other) => {
                let receives =
                    exports().any(|facts| is_export(facts) && facts.cluster == *other && offered(facts, own));
                let gives = exports().any(|facts| is_export(facts) && facts.cluster == *own && offered(facts, other));
                other == own || receives || gives
            }
        };
        prop_assert!(allowed, "{} sees {}", own, key);
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(192))]

    #[test]
    fn every_command_keeps_the_laws_and_rows_are_the_state(commands in commands()) {
        let mut state = State::default();
        let mut stored: BTreeMap<Vec<u8>, Vec<u8>> = BTreeMap::new();
        for command in &commands {
            let before = state.clone();
            let applied = state.apply(command);
            prop_assert_eq!(state.validate(), Ok(()));
            prop_assert_eq!(applied.revision, state.revision());
            let is_new = matches!(&applied.outcome, Ok(outcome) if !outcome.replayed);
            prop_assert_eq!(state.revision(), before.revision() + u64::from(is_new));
            if !is_new {
                prop_assert_eq!(&before, &state, "a refused or replayed command changed something");
                prop_assert!(applied.rows.is_empty() && applied.changes.is_empty());
            }
            for row in applied.rows {
                match row.value {
                    Some(value) => stored.insert(row.key, value),
                    None => stored.remove(&row.key),
                };
            }
            prop_assert_eq!(&stored, &state.rows());
        }
        prop_assert_eq!(State::from_rows(&stored).unwrap(), state);
    }

    #[test]
    fn a_replayed_log_gives_the_same_rows(commands in commands(), cut in 0..60usize) {
        let mut first = State::default();
        let mut second = State::default();
        for (at, command) in commands.iter().enumerate() {
            let one = first.apply(command);
            prop_assert_eq!(one, second.apply(command));
            if at == cut {
                // A restart in the middle of the log.
                second = State::from_rows(second.rows()).unwrap();
            }
        }
        prop_assert_eq!(first.rows(), second.rows());
    }

    #[test]
    fn deltas_rebuild_projections_and_nothing_leaks(commands in commands()) {
        let mut state = State::default();
        let mut views: Vec<(Viewer, Resources)> = viewers().into_iter().map(|viewer| (viewer, Resources::new())).collect();
        for command in &commands {
            state.apply(command);
            for (viewer, view) in &mut views {
                let now = projection(state.resources(), viewer);
                let delta = diff(view, &now);
                patch(view, delta);
                prop_assert_eq!(&*view, &now);
                if let Viewer::Cluster(own) = viewer {
                    check_no_leak(state.resources(), &now, own)?;
                }
            }
        }
    }

    #[test]
    fn history_gives_back_every_revision_that_it_still_covers(commands in commands(), capacity in 1..200usize) {
        let mut state = State::default();
        let mut history = History::new(capacity, 0);
        let mut all = Vec::new();
        for command in &commands {
            let changes = state.apply(command).changes;
            history.push(changes.clone());
            all.extend(changes);
        }
        for revision in 0..=state.revision() {
            all.retain(|change| change.revision > revision);
            prop_assert_eq!(history.changes_after(revision), (all.len() <= capacity).then(|| all.clone()));
        }
    }

    /// Level 1 applies a join without this check, so the leader must make it.
    #[test]
    fn what_a_leader_proposes_leaves_every_bundle_with_its_trust_domain(commands in commands()) {
        let mut state = State::default();
        for command in &commands {
            if state.check_before_proposing(&command.action).is_ok() {
                state.apply(command);
            }
            for cluster in state.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster()) {
                let trust_domain = state.cluster(cluster).unwrap().trust_domain.clone();
                prop_assert_eq!(&state.bundle(cluster).unwrap().content.statement, &Statement::Bundle { trust_domain });
            }
        }
    }

    #[test]
    fn an_address_stays_until_a_sweep_and_is_never_shared(commands in commands()) {
        let mut state = State::default();
        let mut known = BTreeMap::new();
        for command in &commands {
            state.apply(command);
            let mut numbers = BTreeSet::new();
            for (key, resource) in state.resources() {
                if let Value::Address(address) = &resource.value {
                    prop_assert!(numbers.insert(address.number));
                    prop_assert_eq!(known.entry(key.clone()).or_insert_with(|| address.clone()), address);
                }
            }
            if matches!(command.action, hub_state::Action::SweepAddresses { .. }) {
                known.retain(|key, _| state.resources().contains_key(key));
            }
            prop_assert_eq!(known.len(), numbers.len());
        }
    }

    #[test]
    fn damaged_rows_are_an_error_and_never_a_panic(commands in commands(), at in any::<prop::sample::Index>(), bit in 0..8u8) {
        let mut state = State::default();
        for command in &commands {
            state.apply(command);
        }
        let mut rows: Vec<(Vec<u8>, Vec<u8>)> = state.rows().into_iter().collect();
        let row = at.index(rows.len());
        let byte = at.index(rows[row].1.len());
        rows[row].1[byte] ^= 1 << bit;
        let _ = State::from_rows(rows);
    }
}
