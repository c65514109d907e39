//! Claims of address blocks, within a registry and between registries.

use std::time::Duration;

use fleet::block;
use fleet::down::down;
use fleet::process::PidRecord;

/// A block in which nothing listens. Other fleets on this machine do not reach it, because they take the lowest free block.
const QUIET_BLOCK: u8 = 239;

#[test]
fn fleets_of_one_registry_get_different_blocks() {
    let temporary = tempfile::tempdir().expect("a directory");
    let registry = temporary.path().join("claims");

    let first = block::claim(&registry, &temporary.path().join("a"), "instance-a").expect("a block");
    let second = block::claim(&registry, &temporary.path().join("b"), "instance-b").expect("a block");
    assert_ne!(first.block, second.block);
}

#[test]
fn claims_are_exclusive_until_they_are_stale() {
    let temporary = tempfile::tempdir().expect("a directory");
    let registry = temporary.path().join("claims");
    let take = |name: &str| {
        block::claim_block(&registry, &temporary.path().join(name), &format!("instance-{name}"), QUIET_BLOCK)
    };

    let first = take("a").expect("asked").expect("a block");

    // The claimant is gone and no process has the instance id: a crash.
    let mut stale = first.clone();
    stale.claimant = PidRecord { pid: i32::MAX, start_time: 1 };
    let path = registry.join(first.block.to_string());
    std::fs::write(&path, serde_json::to_vec(&stale).expect("json")).expect("written");
    take("c").expect("asked").expect("the stale claim is taken over");
    assert!(take("d").expect("asked").is_none(), "a live claim is not");

    // Truncated by a crash.
    std::fs::write(&path, "{").expect("written");
    let fourth = take("d").expect("asked").expect("the broken claim is taken over");

    block::release(&registry, fourth.block, "instance-a").expect("asked");
    assert_eq!(block::claims(&registry).len(), 1, "another's claim is not released");
    block::release(&registry, fourth.block, "instance-d").expect("released");
    assert!(block::claims(&registry).is_empty());
}

#[test]
fn checking_a_block_does_not_make_it_look_taken_to_others() {
    let temporary = tempfile::tempdir().expect("a directory");
    let claim_repeatedly = |name: &str| {
        let registry = temporary.path().join(name);
        for round in 0..2000 {
            let claim = block::claim_block(&registry, &registry, name, QUIET_BLOCK).expect("the registry");
            assert!(claim.is_some(), "the free block looked taken in round {round}");
            block::release(&registry, QUIET_BLOCK, name).expect("released");
        }
    };

    std::thread::scope(|scope| {
        for name in ["a", "b", "c", "d"] {
            scope.spawn(move || claim_repeatedly(name));
        }
    });
}

#[tokio::test]
async fn fleets_of_different_registries_get_different_blocks_before_either_listens() {
    let temporary = tempfile::tempdir().expect("a directory");
    let claims = ["a", "b"].map(|name| {
        let registry = temporary.path().join(name);
        let instance = format!("{name}-{}", std::process::id());
        // The other tests expect the first blocks to stay as they are.
        for block in 16..200 {
            block::claim_block(&registry, &registry, "other", block).expect("the registry");
        }
        (block::claim_for_machine(&registry, &registry.join("fleet"), &instance).expect("a block"), registry)
    });
    for (claim, registry) in &claims {
        let downed = down(&claim.directory, registry, Duration::from_secs(5)).await.expect("down");
        assert_eq!(downed.ended, 1, "the holder of the lock");
    }
    assert_ne!(claims[0].0.block, claims[1].0.block);
}
