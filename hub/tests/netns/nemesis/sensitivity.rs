//! Tests of the nemesis itself: each check catches what it is for, and the faults that could fail silently have an
//! effect. Where a correct hub cannot be made to break a guarantee, a real history is altered.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use api::hub as pb;
use rustix::process::Signal;

use crate::nemesis::client::Client;
use crate::nemesis::faults::restart;
use crate::nemesis::history::{Compare, History, Message, Outcome, Property, Recorder};
use crate::nemesis::hub::{Hub, TIMEOUT, eventually};
use crate::nemesis::member::{Member, OWNER};
use crate::nemesis::recovery::Recovery;
use crate::nemesis::sandbox::sandboxed;
use crate::nemesis::watcher::Watcher;
use crate::nemesis::{checks, network};

#[test]
fn quick_a_stale_read_at_a_node_that_is_cut_off_is_caught() {
    sandboxed(async |directory| {
        let mut fixture = Fixture::start(directory).await;
        network::partition(&[0, 1], &[2]);
        fixture.put("a").await;
        assert_eq!(fixture.violated().await, []);
        let mut cut_off = Client::new(&fixture.owner, &[2], &fixture.recorder).with_deadline(TIMEOUT);
        cut_off.read_with(pb::ReadRequest { stale: true, ..Default::default() }).await.unwrap();
        assert_eq!(fixture.violated().await, [Property::Linearizable]);
    });
}

#[test]
fn quick_disks_that_were_rolled_back_are_caught() {
    sandboxed(async |directory| {
        let mut fixture = Fixture::start(directory).await;
        restart(&mut fixture.hub.nodes, |node| node.disk.save());
        fixture.put("lost").await;
        assert_eq!(fixture.violated().await, []);
        restart(&mut fixture.hub.nodes, |node| node.disk.roll_back());
        assert_eq!(fixture.violated().await, [Property::Linearizable, Property::Durable]);
    });
}

#[test]
fn quick_a_hub_that_stays_down_and_a_node_that_ends_are_caught() {
    sandboxed(async |directory| {
        let Fixture { mut hub, mut recovery, .. } = Fixture::start(directory).await;
        network::partition(&[0, 1, 2], &[0, 1, 2]);
        assert_eq!(recovery.wait(&mut hub, Duration::from_secs(3)).await.unwrap_err().property, Property::Recovers);
        network::heal();
        hub.nodes[0].signal(Signal::KILL);
        assert_eq!(recovery.wait(&mut hub, TIMEOUT).await.unwrap_err().property, Property::KeepsRunning);
    });
}

#[test]
fn quick_altered_histories_are_caught() {
    sandboxed(async |directory| {
        let mut fixture = Fixture::start(directory).await;
        let mut watcher = Watcher::new(&fixture.owner, &fixture.recorder);
        for key in ["a", "b", "private", "c"] {
            let revision = fixture.put(key).await;
            eventually("watching", async || watcher.follow(0, revision).await).await;
        }
        assert_eq!(fixture.violated().await, []);
        let check = |expected: Property, alter: fn(&mut History)| {
            let mut history = fixture.recorder.lock().clone();
            history.watches[0].messages.retain(|message| !message.put.is_empty());
            // Whether the watch broke on a slow machine must not decide which guarantee is named.
            history.watches[0].messages.iter_mut().for_each(|message| message.resumed = false);
            alter(&mut history);
            let found = checks::violations(&history, directory);
            assert!(found.iter().any(|violation| violation.property == expected), "not {expected:?}: {found:?}");
        };
        check(Property::WatchOrdered, |history| deliver_again(history, 1));
        check(Property::WatchUnique, |history| deliver_again(history, 3));
        check(Property::WatchReliable, |history| messages(history)[1].put.clear());
        check(Property::WatchReliable, |history| messages(history).truncate(3));
        check(Property::WatchAtomic, |history| messages(history)[1].put.retain(|key, _| key != "b"));
        check(Property::WatchResumable, |history| {
            messages(history)[1].put.clear();
            messages(history)[1].resumed = true;
        });
        check(Property::WatchReliable, |history| history.watches[0].is_owner = false);
        check(Property::EqualReplicas, |history| history.replicas.last_mut().unwrap().digest[0] ^= 1);
        check(Property::AppliedOnce, |history| history.writes.last_mut().unwrap().outcome = Outcome::Conflict);
        check(Property::AppliedOnce, |history| {
            history.reads.last_mut().unwrap().state.entries.get_mut("c").unwrap().revision += 1;
        });
        check(Property::Durable, |history| history.writes[0].outcome = history.writes.last().unwrap().outcome.clone());
        check(Property::Linearizable, |history| {
            history.writes.last_mut().unwrap().transaction.compare = Some(Compare { key: "a".to_owned(), revision: 1 });
        });
    });
}

#[test]
fn quick_faults_of_clocks_and_disks_have_an_effect() {
    sandboxed(async |directory| {
        let mut fixture = Fixture::start(directory).await;
        fixture.hub.nodes.iter().for_each(|node| node.set_clock(3600));
        let request = pb::CreateTokenRequest { cluster: "west".to_owned(), ttl_seconds: 60, ..Default::default() };
        eventually("a token from the future", async || {
            let token = fixture.hub.operator.create_token(request.clone()).await?;
            let lifetime =
                (UNIX_EPOCH + Duration::from_millis(token.expires_at_ms)).duration_since(SystemTime::now())?;
            anyhow::ensure!(lifetime > Duration::from_secs(3000));
            Ok(())
        })
        .await;

        let delay = Duration::from_millis(100);
        fixture.hub.nodes.iter_mut().for_each(|node| node.delay_syncs(delay));
        let started = Instant::now();
        fixture.put("a").await;
        assert!(started.elapsed() >= delay, "a write was acknowledged before it was synced");

        restart(&mut fixture.hub.nodes, |node| {
            let file = node.disk.path().join("not-synced");
            std::fs::write(&file, "text").unwrap();
            node.disk.cut_power();
            assert_ne!(std::fs::read_to_string(file).unwrap_or_default(), "text");
        });
        assert_eq!(fixture.violated().await, []);
    });
}

fn messages(history: &mut History) -> &mut Vec<Message> {
    &mut history.watches[0].messages
}

fn deliver_again(history: &mut History, index: usize) {
    let again = Message { snapshot: false, ..messages(history)[index].clone() };
    messages(history).push(again);
}

/// A healthy hub of three nodes, and a client of the first two.
struct Fixture {
    hub: Hub,
    owner: Arc<Member>,
    recorder: Recorder,
    recovery: Recovery,
    client: Client,
}

impl Fixture {
    async fn start(directory: &Path) -> Self {
        let mut hub = Hub::start(directory, 3);
        let (owner, recorder) = (Member::join(&hub, OWNER).await, Recorder::default());
        let mut recovery = Recovery::new(&hub, &owner, &recorder);
        recovery.wait(&mut hub, TIMEOUT).await.unwrap();
        let client = Client::new(&owner, &[0, 1], &recorder).with_deadline(TIMEOUT);
        Self { hub, owner, recorder, recovery, client }
    }

    async fn put(&mut self, key: &str) -> u64 {
        self.client.put(key).await.unwrap()
    }

    async fn violated(&mut self) -> Vec<Property> {
        self.client.read().await.unwrap();
        let violations = checks::violations(&self.recorder.lock(), &self.hub.directory);
        violations.iter().map(|violation| violation.property).collect()
    }
}
