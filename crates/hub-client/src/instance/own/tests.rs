use super::*;

fn start(id: &str, from: &OwnInstance) -> OwnInstance {
    OwnInstance::new(Instance { id: id.to_owned(), ..Instance::default() }, from.lineage, from.verdict.clone())
}

fn answer(standing: hub::Standing, holder_epoch: u64) -> RenewLeaseResponse {
    RenewLeaseResponse { standing: standing.into(), held_since_ms: holder_epoch, ..Default::default() }
}

fn serving() -> OwnInstance {
    let mut own = start("a", &OwnInstance::default());
    own.handle_answer(&answer(hub::Standing::Serving, 7), Instant::now());
    own
}

#[test]
fn a_checkpoint_follows_only_one_that_the_hub_has_seen() {
    let mut own = serving();
    assert!(own.follow(own.next_lineage(false, 1).unwrap()));
    assert_eq!(own.next_lineage(true, 2), None);

    own.handle_answer(&answer(hub::Standing::Serving, 7), Instant::now());
    assert_eq!(own.next_lineage(false, 2), None);
    assert!(own.follow(own.next_lineage(true, 2).unwrap()));

    assert!(!own.follow(Lineage::default()), "etcd is restored beneath it");
    assert_eq!((own.instance.id.as_str(), own.lineage.checkpoint_count, own.may_publish()), ("a", 2, true));
}

#[test]
fn a_long_wait_is_reported_and_changes_no_id() {
    let now = Instant::now();
    let mut own = start("b", &serving());
    for (waited, expected) in [(Duration::ZERO, None), (WAIT_EXPECTED, Some(WAITING))] {
        own.handle_answer(&answer(hub::Standing::Waiting, 7), now + waited);
        assert_eq!((own.why_unpublished(), own.next_lineage(true, 6)), (expected, None));
    }

    own.handle_answer(&answer(hub::Standing::Serving, 9), now + WAIT_EXPECTED);
    assert_eq!(own.why_unpublished(), None);
}

#[test]
fn the_agents_of_a_snapshot_become_one_new_instance() {
    let now = Instant::now();
    let [mut leader, mut replica] = [serving(), serving()];
    leader.handle_answer(&RenewLeaseResponse { is_outdated: true, ..answer(hub::Standing::Waiting, 0) }, now);
    assert!(!leader.may_publish() && leader.hub_error.is_some());

    let branch = leader.next_lineage(false, 5).unwrap();
    assert!(leader.follow(branch) && replica.follow(branch));
    assert_ne!(leader.instance.id, "a");
    assert_eq!(leader.fence(now), Fence::Open(HolderEpoch::Unconfirmed));
    assert_eq!([&replica, &start("a", &leader)], [&leader; 2]);
}

#[test]
fn a_copy_calls_nobody_but_both_sides_of_a_replacement_do() {
    let now = Instant::now();
    for (name, mut own, expected) in [
        ("a copy", start("b", &serving()), Fence::Isolated),
        ("a replacement", start("b", &OwnInstance::default()), Fence::Closed),
        ("the replaced instance", serving(), Fence::Closed),
    ] {
        for _renewal in 0..2 {
            own.handle_answer(&answer(hub::Standing::Fenced, 9), now);
            assert_eq!(own.fence(now + HANDOVER_GRACE), expected, "{name}");
        }
        own.handle_answer(&answer(hub::Standing::Serving, 11), now);
        assert_eq!(own.fence(now), Fence::Open(HolderEpoch::Since(11)), "{name}");
    }
}

#[test]
fn a_copy_inherits_a_fence_but_no_holder_epoch() {
    let now = Instant::now();
    let mut own = start("a", &OwnInstance::default());
    assert!(!own.may_publish());
    own.handle_answer(&answer(hub::Standing::Serving, 7), now);
    assert_eq!(
        ["a", "b"].map(|id| start(id, &own).fence(now).holder_epoch()),
        [HolderEpoch::Since(7), HolderEpoch::Unconfirmed]
    );

    own.handle_answer(&answer(hub::Standing::Fenced, 9), now);
    own.handle_answer(&answer(hub::Standing::Unspecified, 0), now);
    assert!(!own.may_publish());
    assert_eq!([now, now + HANDOVER_GRACE].map(|at| own.fence(at).is_open()), [true, false]);
    assert!(!start("a", &own).fence(now).is_open() && !start("b", &own).fence(now).is_open());
}
