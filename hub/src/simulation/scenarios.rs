//! Sequences that lost writes, blocked or misled. Time is simulated, so a sleep is part of the story and takes none.

use std::sync::Arc;
use std::time::Duration;

use hub_state::{FeatureLevel, Key, Standing, State, Value};
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;

use super::clients::Agent;
use super::duplicates::claim;
use super::operator::Operator;
use super::world::{LEASE_TTL, Setup, World, addresses_of, simulate};
use crate::consensus::MemberChange;
use crate::raft_types::NodeId;

const THREE: Setup = Setup { voters: 3, snapshot_every: 10, level: FeatureLevel::LATEST, rtt_ms: 2 };
/// More writes than the log of [`THREE`] keeps.
const BEYOND_THE_LOG: usize = 25;

/// Runs a story on a hub that node 1 leads and that one cluster has joined. It ends with a write that all nodes apply.
fn scenario(setup: Setup, story: impl AsyncFnOnce(&Arc<World>, &mut Agent)) {
    simulate(1, setup, async |world| {
        let mut east = world.in_time("a join", Agent::join(world, "east")).await;
        world.until("a hub", || world.has_converged()).await;
        assert_eq!(world.leader(), Some(1));
        story(world, &mut east).await;
        world.heal();
        east.write(1).await;
        world.until("all nodes to have everything", || world.has_converged()).await;
    });
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn term(world: &World, id: NodeId) -> u64 {
    world.node(id).unwrap().raft.metrics().borrow().current_term
}

#[test]
fn a_leader_whose_pending_write_a_snapshot_overtook_writes_again() {
    scenario(THREE, async |world, east| {
        world.partition(&[1]);
        east.write_at(1).await.unwrap_err();
        east.write(BEYOND_THE_LOG).await;
        world.heal();
        world.until("the snapshot", || world.has_converged() && world.network.links().snapshots_installed > 0).await;
        let mut operator = Operator::new(world);
        world.in_time("a removal", operator.remove(2)).await;
        world.in_time("a removal", operator.remove(3)).await;
        east.write_at(1).await.unwrap();
    });
}

#[test]
fn an_emptied_node_does_not_help_to_undo_what_it_acknowledged() {
    scenario(THREE, async |world, east| {
        world.partition(&[3]);
        east.write(3).await;
        world.process(1).kill();
        world.wipe(2);
        world.network.links().cut.clear();
        sleep(seconds(20)).await;
        assert_eq!(world.leader(), None, "only node 1 has the writes");
        world.start(1);
        world.until("the refusal", || world.exit(2).is_some_and(|why| why.contains("hubctl hub replace 2"))).await;
        let mut operator = Operator::new(world);
        world.in_time("a removal", operator.remove(2)).await;
        world.in_time("a new node", operator.add_voter()).await;
        let again = operator.try_change(1, 2, MemberChange::AddVoter(addresses_of(2))).await.unwrap_err();
        assert!(again.message().contains("IDs cannot be reused"), "{again}");
    });
}

#[test]
fn a_node_survives_a_power_cut_at_every_write_of_installing_a_snapshot() {
    scenario(THREE, async |world, east| {
        for writes in 0.. {
            world.partition(&[3]);
            east.write(BEYOND_THE_LOG).await;
            // The append that was under way ends, and with it its hold on the log.
            sleep(seconds(6)).await;
            let process = world.process(3);
            process.host().snapshot_latency_ms = 100;
            process.host().writes_until_power_cut = Some(writes);
            let installed = world.network.links().snapshots_installed;
            let has_installed = || world.network.links().snapshots_installed > installed;
            world.network.links().cut.clear();
            world.until("the snapshot or the cut", || has_installed() || process.ended.is_cancelled()).await;
            if has_installed() {
                return assert!(writes > 4, "a snapshot takes a write, a rename and two syncs");
            }
            world.heal();
            world.until("the recovery", || world.has_converged()).await;
        }
    });
}

#[test]
fn a_snapshot_is_installed_while_another_is_built() {
    scenario(THREE, async |world, east| {
        world.process(3).host().snapshot_latency_ms = 8000;
        east.write(12).await;
        world.partition(&[3]);
        east.write(BEYOND_THE_LOG).await;
        sleep(seconds(6)).await;
        world.heal();
        world.until("the snapshot", || world.has_converged() && world.network.links().snapshots_installed > 0).await;
        world.process(3).cut_power();
    });
}

#[test]
fn a_leader_whose_snapshots_are_damaged_makes_a_new_one() {
    scenario(THREE, async |world, east| {
        world.process(3).kill();
        east.write(BEYOND_THE_LOG).await;
        sleep(seconds(6)).await;
        world.process(1).host().snapshots.files.values_mut().for_each(|file| file.content[20] ^= 1);
        world.heal();
        world.until("the snapshot", || world.has_converged()).await;
    });
}

#[test]
fn without_space_for_a_snapshot_nodes_wait_for_it() {
    scenario(THREE, async |world, east| {
        [2, 3].into_iter().for_each(|id| world.process(id).host().nearly_full = true);
        world.partition(&[3]);
        east.write(BEYOND_THE_LOG).await;
        sleep(seconds(6)).await;
        world.network.links().cut.clear();
        sleep(seconds(20)).await;
        east.write_at(1).await.unwrap();
        assert!(!world.has_converged(), "node 3 cannot store the leader's snapshot");
    });
}

#[test]
fn distant_nodes_write_keep_their_leader_and_replace_a_dead_one() {
    for rtt_ms in [2, 150, 300, 600] {
        scenario(Setup { rtt_ms, ..THREE }, async |world, east| {
            let (before, began) = (term(world, 1), Instant::now());
            for _ in 0..20 {
                east.write_at(1).await.unwrap();
            }
            let write = began.elapsed() / 20;
            east.write_at(2).await.unwrap();
            east.read_at(3).await.unwrap();
            assert_eq!(term(world, 1), before);
            world.process(1).kill();
            let killed = Instant::now();
            east.write(1).await;
            println!("RTT {rtt_ms} ms: a write takes {write:?}, the first after a kill {:?}", killed.elapsed());
            assert!(killed.elapsed() < Duration::from_millis(2500 + 20 * rtt_ms));
        });
    }
}

#[test]
fn an_entry_that_travels_longer_than_an_election_timeout_causes_no_election() {
    scenario(THREE, async |world, east| {
        let before = term(world, 1);
        (world.network.links().bytes_per_ms, east.fact_bytes) = (Some(15), 60_000);
        east.write_at(1).await.unwrap();
        assert_eq!(term(world, 1), before);
    });
}

#[test]
fn disks_that_take_up_to_a_second_still_elect_and_write() {
    scenario(THREE, async |world, east| {
        world.ids().into_iter().for_each(|id| world.process(id).host().latency_ms = 1000);
        world.process(1).kill();
        east.write(5).await;
    });
}

#[test]
fn a_leader_without_a_quorum_confirms_no_lease_and_expires_none_for_it() {
    scenario(Setup { voters: 5, ..THREE }, async |world, east| {
        east.renew_at(1).await.unwrap();
        [3, 4, 5].into_iter().for_each(|id| world.process(id).kill());
        timeout(seconds(5), world.node(1).unwrap().quorum_lost()).await.expect("the leader notices");
        timeout(seconds(3), world.node(2).unwrap().quorum_lost()).await.expect("and its follower");
        for node in [1, 2] {
            assert_eq!(east.renew_at(node).await.unwrap_err().code(), Code::Unavailable);
        }
        world.heal();
        east.write(1).await;
        let replica = world.node(1).unwrap().replica.clone();
        let lease = || replica.read(|state| state.resources()[&Key::Lease(east.cluster.clone())].value.clone());
        sleep(LEASE_TTL / 2).await;
        assert!(matches!(lease(), Value::Lease(lease) if lease.epoch == 1));
        sleep(LEASE_TTL).await;
        assert!(matches!(lease(), Value::Lease(lease) if !lease.live));
    });
}

#[test]
fn a_copy_that_is_first_after_an_outage_of_the_hub_does_not_get_the_name() {
    scenario(THREE, async |world, east| {
        let name = &east.cluster.clone();
        assert_eq!(claim(world, name, "blue").await, Some(Standing::Serving));
        [1, 2, 3].into_iter().for_each(|id| world.process(id).kill());
        sleep(LEASE_TTL * 5).await;
        world.heal();
        east.write(1).await;
        assert_eq!(claim(world, name, "green").await, Some(Standing::Waiting));
        sleep(LEASE_TTL / 2).await;
        assert_eq!(claim(world, name, "blue").await, Some(Standing::Serving));
        assert_eq!(claim(world, name, "green").await, Some(Standing::Fenced));

        // The original is lost. The copy may have diverged, but a new instance replaces it as a matter of course.
        sleep(LEASE_TTL * 2).await;
        assert_eq!(claim(world, name, "green").await, Some(Standing::Fenced));
        assert_eq!(claim(world, name, "rebuilt").await, Some(Standing::Serving));
    });
}

#[test]
fn a_leader_that_is_heard_but_hears_nothing_is_replaced() {
    scenario(THREE, async |world, east| {
        world.network.links().cut = [(2, 1), (3, 1)].into();
        east.write(1).await;
        assert_ne!(world.leader(), Some(1));
    });
}

#[test]
fn a_leader_that_nobody_can_dial_is_replaced_for_good_and_expires_no_lease() {
    scenario(THREE, async |world, east| {
        east.renew_at(2).await.unwrap();
        world.network.links().undialable = [1].into();

        // The agent keeps renewing through a follower.
        let began = tokio::time::Instant::now();
        let mut replaced_after = None;
        while began.elapsed() < seconds(60) {
            let _ = timeout(seconds(1), east.renew_at(2)).await;
            sleep(seconds(1) / 4).await;
            match world.leader() {
                Some(2 | 3) => _ = replaced_after.get_or_insert(began.elapsed()),
                leader => assert!(replaced_after.is_none(), "the leader is {leader:?} again"),
            }
        }
        assert!(replaced_after.is_some_and(|time| time < seconds(10)), "{replaced_after:?}");

        let replica = world.node(2).unwrap().replica.clone();
        let lease = replica.read(|state| state.resources()[&Key::Lease(east.cluster.clone())].value.clone());
        assert!(matches!(lease, Value::Lease(lease) if lease.live && lease.epoch == 1));
        timeout(seconds(1), world.node(1).unwrap().quorum_lost()).await.expect("its alert fires");
    });
}

#[test]
fn a_node_that_returns_causes_no_election() {
    scenario(THREE, async |world, _| {
        let before = term(world, 1);
        world.partition(&[3]);
        sleep(seconds(20)).await;
        world.heal();
        sleep(seconds(10)).await;
        assert_eq!([1, 2, 3].map(|id| term(world, id)), [before; 3]);
    });
}

#[test]
fn a_leader_learns_of_a_higher_vote_from_its_follower() {
    scenario(THREE, async |world, _| {
        world.partition(&[3]);
        world.node(3).unwrap().raft.trigger().elect().await.unwrap();
        sleep(seconds(2)).await;
        assert!(term(world, 3) > term(world, 1));
        world.heal();
        world.until("the old leader to step down", || term(world, 1) >= term(world, 3)).await;
    });
}

#[test]
fn a_leader_that_restarts_answers_no_read_from_before_its_last_write() {
    scenario(THREE, async |world, east| {
        for _ in 0..10 {
            east.write(1).await;
            let leader = world.leader().unwrap();
            world.process(leader).cut_power();
            world.start(leader);
            while east.read_at(leader).await.is_err() {
                sleep(Duration::from_millis(1)).await;
            }
        }
    });
}

#[test]
fn a_write_is_on_the_leaders_disk_too_before_it_is_acknowledged() {
    scenario(Setup { voters: 1, ..THREE }, async |world, east| {
        world.process(1).host().latency_ms = 200;
        for _ in 0..5 {
            east.write(1).await;
            world.process(1).cut_power();
            world.start(1);
        }
    });
}

#[test]
fn a_full_leader_yields_and_a_full_hub_says_so_and_reads() {
    scenario(THREE, async |world, east| {
        world.process(1).host().full = true;
        east.write_at(2).await.unwrap();
        assert_ne!(world.leader(), Some(1));
        world.ids().into_iter().for_each(|id| world.process(id).host().full = true);
        assert_eq!(east.write_at(2).await.unwrap_err().code(), Code::ResourceExhausted);
        east.read_at(2).await.unwrap();
    });
}

#[test]
fn no_change_of_members_costs_the_quorum() {
    scenario(THREE, async |world, east| {
        let operator = Operator::new(world);
        world.process(3).kill();
        let absent = operator.try_change(1, 4, MemberChange::AddVoter(addresses_of(4))).await.unwrap_err();
        assert!(absent.message().contains("has not caught up"), "{absent}");
        let needed = operator.try_change(1, 2, MemberChange::Remove).await.unwrap_err();
        assert!(needed.message().contains("would have no quorum"), "{needed}");
        east.write_at(1).await.unwrap();
    });
}

#[test]
fn a_single_node_rests_until_it_gets_company() {
    scenario(Setup { voters: 1, ..THREE }, async |world, east| {
        let node = world.node(1).unwrap();
        sleep(2 * LEASE_TTL).await;
        let mut reports = node.raft.metrics();
        reports.mark_unchanged();
        assert!(timeout(seconds(60), reports.changed()).await.is_err(), "Raft reports after each tick");
        east.renew_at(1).await.unwrap();

        let mut operator = Operator::new(world);
        operator.add_voter().await;
        operator.add_voter().await;
        let first_term = term(world, 1);
        sleep(seconds(30)).await;
        assert_eq!(term(world, 1), first_term, "its heartbeats prevent an election");

        world.partition(&[1]);
        world.in_time("it to miss its quorum", node.quorum_lost()).await;
        world.until("another leader", || world.leader().is_some_and(|id| id != 1)).await;
    });
}

#[test]
fn the_leader_of_two_is_removed_while_clients_write() {
    scenario(Setup { voters: 2, ..THREE }, async |world, east| {
        let operator = Operator::new(world);
        let writes = async {
            loop {
                let _may_fail = east.write_at(2).await;
                sleep(Duration::from_millis(50)).await;
            }
        };
        tokio::select! {
            removed = operator.try_change(2, 1, MemberChange::Remove) => removed.unwrap(),
            () = writes => {}
        }
        world.retire(1);
    });
}

#[test]
fn a_second_join_with_another_trust_domain_is_refused_at_every_level() {
    for level in [FeatureLevel::INITIAL, FeatureLevel::LATEST] {
        scenario(Setup { level, ..THREE }, async |world, east| {
            assert_ne!(east.join_as("east.other").await.unwrap_err().code(), Code::Unavailable);
            east.join_as("east.demo").await.unwrap();
            world.ids().into_iter().for_each(|id| world.process(id).kill());
        });
    }
}

#[test]
fn a_hub_raises_itself_to_the_floor_once_every_node_answers_and_no_further() {
    simulate(1, Setup { level: FeatureLevel::INITIAL, ..THREE }, async |world| {
        let level = |id| world.node(id).unwrap().replica.read(State::feature_level);

        world.partition(&[3]);
        world.in_time("a join", Agent::join(world, "east")).await;
        sleep(seconds(30)).await;
        assert_eq!(level(1), FeatureLevel::INITIAL);

        world.heal();
        world.until("the raise", || [1, 2, 3].map(level) == [FeatureLevel::FLOOR; 3]).await;
        sleep(seconds(30)).await;
        assert_eq!(level(1), FeatureLevel::FLOOR);
    });
}

#[test]
fn an_outdated_node_gets_no_entries_until_it_is_upgraded() {
    scenario(THREE, async |world, east| {
        let revision = |id| world.node(id).unwrap().replica.read(State::revision);
        let refusal = || world.node(1).unwrap().peers.check_supported(3).err();

        world.network.links().outdated.insert(3);
        world.until("the probe", || refusal().is_some()).await;
        assert!(refusal().unwrap().message().contains("older than 0.6.0"));

        east.write_at(1).await.unwrap();
        sleep(seconds(10)).await;
        assert!(revision(3) < revision(1));

        world.network.links().outdated.clear();
    });
}
