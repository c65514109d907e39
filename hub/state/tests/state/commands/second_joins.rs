//! Joins under the name of a member, or of a cluster that left.

use hub_state::{Action, Join, Key, Lineage, Operation, QuotaOverrides, Role, State};

use crate::commands::support::*;

/// The fingerprint that east joined with.
const EAST: u8 = 4;

/// A join, with its token already stored.
fn invited(state: &mut State, name: &str, trust_domain: &str, key: u8) -> Join {
    let id = state.revision().to_string();
    revision(apply(state, token(&id, name, trust_domain)));
    Join {
        trust_domain: domain(trust_domain),
        key_fingerprint: [key; 32],
        bundle: bundle(name, trust_domain, 1),
        ..join(&id, name)
    }
}

fn try_join(state: &mut State, name: &str, trust_domain: &str, key: u8) -> Result<(), &'static str> {
    let join = invited(state, name, trust_domain, key);
    apply(state, Action::Join(join)).outcome.map(drop).map_err(|refusal| refusal.code())
}

#[test]
fn a_member_cannot_change_its_trust_domain() {
    assert_eq!(try_join(&mut versioned(), "east", "other.demo", EAST), Err("invalid"));
    let mut state = two_members();
    let action = Action::Join(invited(&mut state, "east", "other.demo", EAST));
    assert_eq!(state.check_before_proposing(&action).unwrap_err().code(), "invalid");
}

#[test]
fn a_state_that_level_1_damaged_loads_and_is_mended_by_a_join() {
    for raised in [false, true] {
        let mut state = two_members();
        assert_eq!(try_join(&mut state, "east", "other.demo", EAST), Ok(()));
        let mut state = State::from_rows(state.rows()).unwrap();
        if raised {
            revision(apply(&mut state, raise()));
            assert_eq!(state.bundle(&cluster("east")), None);
        }
        let join = invited(&mut state, "east", "east.demo", EAST);
        let action = Action::Join(state.recognise(join, |_| Lineage::Listed));
        assert_eq!(state.check_before_proposing(&action), Ok(()));
        revision(apply(&mut state, action));
        assert_eq!(state.bundle(&cluster("east")), Some(&bundle("east", "east.demo", 1)));
    }
}

#[test]
fn a_larger_bundle_counts_against_the_quota() {
    let mut state = versioned();
    let overrides = QuotaOverrides { bytes: Some(100), ..QuotaOverrides::default() };
    revision(apply(&mut state, Action::SetQuota { cluster: cluster("east"), overrides, reset: false }));
    let mut join = invited(&mut state, "east", "east.demo", EAST);
    join.bundle.bytes.push(0);
    assert_eq!(refusal(apply(&mut state, Action::Join(join))), "quota");
}

#[test]
fn a_successor_of_the_last_root_joins_with_its_own_bundle() {
    for mut state in [two_members(), versioned()] {
        let offered = bundle("east", "east.demo", 7);
        let join = Join { bundle: offered.clone(), ..invited(&mut state, "east", "east.demo", 77) };
        let action = Action::Join(state.recognise(join, |_| Lineage::Successor));
        revision(apply(&mut state, action));
        assert_eq!(state.bundle(&cluster("east")), Some(&offered));
    }
}

#[test]
fn the_names_of_a_cluster_that_left_go_to_its_ca_or_to_whom_an_operator_allows() {
    let deletion = transact(Role::Operator, "d", vec![Operation::Delete { key: Key::Cluster(cluster("east")) }]);
    for removal in [departure("east").to_vec(), vec![deletion]] {
        let mut state = versioned();
        for action in removal {
            revision(apply(&mut state, action));
        }
        for (name, trust_domain) in [("east", "east.demo"), ("east", "new.demo"), ("new", "east.demo")] {
            assert_eq!(try_join(&mut state, name, trust_domain, 77), Err("former-member"));
        }
        assert_eq!(try_join(&mut state.clone(), "east", "east.demo", EAST), Ok(()));
        revision(apply(&mut state, reusing_name(token("r", "east", "east.demo"))));
        revision(apply(&mut state, Action::Join(join("r", "east"))));
        assert_eq!(try_join(&mut state, "east", "east.demo", EAST), Err("already-member"));
    }
}
