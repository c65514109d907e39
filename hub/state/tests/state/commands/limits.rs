//! Quotas, addresses, serials and the audit log over a long time.

use hub_state::{AUDIT_KEPT, Action, ClusterQuota, Command, QuotaOverrides, SWEEPS_UNTIL_RELEASE, State};

use crate::commands::support::*;

fn set_quota(state: &mut State, overrides: QuotaOverrides) {
    revision(apply(state, Action::SetQuota { cluster: cluster("east"), overrides, reset: true }));
}

/// The system clock jumps back and forth, and every sweep is proposed twice.
fn sweep(state: &mut State, times: u64) {
    for _ in 0..times {
        let sweep = state.next_sweep();
        for _ in 0..2 {
            revision(apply_at(state, (sweep % 2) << 60, Action::SweepAddresses { sweep }));
        }
    }
}

#[test]
fn a_cluster_above_its_quota_updates_and_shrinks_but_does_not_grow() {
    let mut state = versioned();
    for service in ["a/a", "a/b", "a/c"] {
        revision(write(&mut state, export("east", service, 1, &[])));
    }
    set_quota(&mut state, QuotaOverrides { exports: Some(1), ..QuotaOverrides::default() });
    let mut state = State::from_rows(state.rows()).unwrap();
    revision(write(&mut state, export("east", "a/a", 2, &[])));
    revision(write(&mut state, withdrawal("a/b")));
    assert_eq!(refusal(write(&mut state, export("east", "a/b", 2, &[]))), "quota");
    set_quota(&mut state, QuotaOverrides::default());
    assert_eq!(state.quota(&cluster("east")), ClusterQuota::CURRENT);
    revision(write(&mut state, export("east", "a/b", 2, &[])));
}

#[test]
fn an_address_is_released_a_day_of_sweeps_after_its_last_export() {
    let mut state = versioned();
    set_quota(&mut state, QuotaOverrides { addresses: Some(1), ..QuotaOverrides::default() });
    // The second export begins the day again.
    for serial in [1, 2] {
        revision(write(&mut state, export("east", "a/old", serial, &[])));
        assert!(!state.needs_sweep());
        revision(write(&mut state, withdrawal("a/old")));
        assert!(state.needs_sweep());
        sweep(&mut state, SWEEPS_UNTIL_RELEASE);
        assert_eq!(address(&state, "a/old"), Some(1));
    }
    assert_eq!(refusal(write(&mut state, export("east", "a/new", 1, &[]))), "quota");
    sweep(&mut state, 1);
    assert!(state.rows().keys().all(|key| !key.ends_with(b"a/old")), "nothing of the service is left");
    revision(write(&mut state, export("east", "a/new", 1, &[])));
    assert_eq!(address(&state, "a/new"), Some(2));
}

#[test]
fn a_withdrawn_export_does_not_return_with_an_older_serial() {
    let mut state = versioned();
    revision(write(&mut state, export("east", "a/a", 5, &[])));
    revision(write(&mut state, withdrawal("a/a")));
    assert_eq!(refusal(write(&mut state, export("east", "a/a", 4, &[]))), "serial");
    revision(write(&mut state, export("east", "a/a", 6, &[])));
    assert_eq!(refusal(write(&mut state, export("east", "a/a", 5, &[]))), "serial");
}

#[test]
fn a_flapping_lease_displaces_other_audit_entries_at_level_1_only() {
    for (mut state, others) in [(two_members(), 0), (versioned(), 5)] {
        for epoch in (1..AUDIT_KEPT as u64 + 20).step_by(2) {
            for action in [
                Action::ExpireLease { cluster: cluster("east"), epoch },
                Action::ReviveLease { cluster: cluster("east") },
            ] {
                state.apply(&Command { actor: "hub".to_owned(), now_ms: epoch, action });
            }
        }
        let state = State::from_rows(state.rows()).unwrap();
        assert_eq!(state.audit().filter(|entry| entry.actor != "hub").count(), others);
        assert_eq!(state.audit().count(), AUDIT_KEPT + others);
    }
}
