//! `Projections` against its specification, `projection` and `diff`.

use std::sync::Arc;

use hub_state::{Audience, Delta, Entry, Filter, Key, Projections, Resources, State, Viewer, diff, projection};
use proptest::prelude::*;

use crate::laws::strategies::{commands, viewers};

fn resources(entries: &[Arc<Entry>]) -> Resources {
    assert!(entries.is_sorted_by(|a, b| a.key < b.key));
    entries.iter().map(|entry| (entry.key.clone(), entry.resource.clone())).collect()
}

/// `None` for a cluster that is no member.
fn specified(state: &State, viewer: &Viewer) -> Option<Resources> {
    let is_stranger = matches!(viewer, Viewer::Cluster(cluster) if state.cluster(cluster).is_none());
    (!is_stranger).then(|| projection(state.resources(), viewer))
}

/// `past` has what the viewer saw at each revision, the present one last.
fn check_updates(projections: &Projections, viewer: &Viewer, past: &[(u64, Option<Resources>)], bytes: usize) {
    let now = &past.last().unwrap().1;
    assert_eq!(&projections.read(viewer, &Filter::default()).as_deref().map(resources), now);
    let own_scope = |seen: &Option<Resources>| {
        let Viewer::Cluster(own) = viewer else { return None };
        seen.as_ref()?.get(&Key::Cluster(own.clone()))?.value.details()?.scope.clone()
    };
    // A member whose scope changes reads everything again.
    let mut can_resume = true;
    for (revision, then) in past.iter().rev() {
        can_resume &= then.is_some() && own_scope(then) == own_scope(now);
        match projections.update(viewer, *revision) {
            Some(update) => {
                let found = Delta { put: resources(&update.put), deleted: update.deleted.into_iter().collect() };
                assert_eq!(found, diff(then.as_ref().unwrap(), now.as_ref().unwrap()), "{viewer:?} after {revision}");
            }
            None => assert!(!can_resume || (bytes < usize::MAX && *revision < projections.revision())),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn an_update_from_any_revision_is_the_difference_of_two_projections(
        commands in commands(),
        start in any::<prop::sample::Index>(),
        bytes in prop_oneof![Just(usize::MAX), 0..10_000usize],
    ) {
        let mut state = State::default();
        let (before, after) = commands.split_at(start.index(commands.len() / 2));
        before.iter().for_each(|command| drop(state.apply(command)));
        let mut projections = Projections::new(state.resources().clone(), state.revision(), bytes);
        let mut pasts: Vec<_> = viewers().iter().map(|it| vec![(state.revision(), specified(&state, it))]).collect();
        for applied in after {
            let changes = state.apply(applied).changes;
            if changes.is_empty() {
                continue;
            }
            let concerned = projections.advance(changes, state.revision());
            for (viewer, past) in viewers().into_iter().zip(&mut pasts) {
                let now = specified(&state, &viewer);
                if let Viewer::Cluster(own) = &viewer && now != past.last().unwrap().1 {
                    let audiences = [Audience::Everyone, Audience::Member(own.clone())];
                    prop_assert!(audiences.iter().any(|it| concerned.contains(it)), "{} is not woken", own);
                }
                past.push((state.revision(), now));
                check_updates(&projections, &viewer, past, bytes);
            }
        }
    }

    #[test]
    fn a_filter_selects_from_the_projection(commands in commands(), by_kind: bool, by_cluster: bool) {
        let mut state = State::default();
        commands.iter().for_each(|command| drop(state.apply(command)));
        let projections = Projections::new(state.resources().clone(), state.revision(), 0);
        for like in state.resources().keys() {
            let cluster = like.cluster().filter(|_| by_cluster);
            let filter = Filter { kind: by_kind.then(|| like.kind()), cluster: cluster.cloned() };
            let matches =
                |key: &Key| (!by_kind || key.kind() == like.kind()) && (cluster.is_none() || key.cluster() == cluster);
            for viewer in viewers() {
                let mut expected = specified(&state, &viewer);
                expected.iter_mut().for_each(|all| all.retain(|key, _| matches(key)));
                prop_assert_eq!(projections.read(&viewer, &filter).as_deref().map(resources), expected);
            }
        }
    }
}
