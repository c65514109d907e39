//! The three nodes of a hub, of one build or of two.

use api::hub::{CreateTokenRequest, StatusResponse};
use hub_client::{HubClient, OperatorCredential};
use multicluster_tests::{Released, eventually, step};

use crate::mixed::{Build, MixedFleet, TEST_TIMEOUT, holds};

const NODES: [&str; 3] = ["hub-1", "hub-2", "hub-3"];
const SNAPSHOT_EVERY: usize = 10;
const RELEASED_LEVEL: u32 = Released::LATEST.feature_level;
const RAISE: [&str; 3] = ["hub", "feature-level", "--raise"];

pub(crate) struct HubNodes<'a> {
    fleet: &'a MixedFleet,
    client: HubClient,
    /// The ids of the tokens that the hub acknowledged.
    written: Vec<String>,
}

impl<'a> HubNodes<'a> {
    /// Restarts the nodes with a short log, so that one that was away needs a snapshot.
    pub(crate) async fn prepare(fleet: &'a MixedFleet) -> Self {
        for node in NODES {
            let path = fleet.scenario.path().join(node).join("hub.yaml");
            let text = std::fs::read_to_string(&path).unwrap();
            std::fs::write(path, format!("{text}\nsnapshot_every: {SNAPSHOT_EVERY}\n")).unwrap();
            fleet.replace(node, Build::Released).await;
        }
        let operator = OperatorCredential::load(&fleet.scenario.fleet.layout.operator()).unwrap();
        Self { fleet, client: operator.client().unwrap().with_deadline(TEST_TIMEOUT), written: Vec::new() }
    }

    pub(crate) fn writes(&self) -> usize {
        self.written.len()
    }

    async fn write(&mut self, count: usize) {
        for _ in 0..count {
            let request = CreateTokenRequest { cluster: "north".into(), ttl_seconds: 86_400, ..Default::default() };
            self.written.push(self.client.create_token(request).await.unwrap().id);
        }
    }

    /// Writes, and waits until all nodes have one leader and one state, with every write so far.
    pub(crate) async fn agree(&mut self) -> StatusResponse {
        self.write(1).await;
        let mut all = eventually("the nodes are at one index", TEST_TIMEOUT, async || {
            let mut all = Vec::new();
            for node in NODES {
                let address = self.fleet.scenario.fleet.process(node).unwrap().address.to_string();
                all.push(self.client.status_of(&address).await.map_err(|error| error.to_string())?);
            }
            let seen: Vec<_> = all.iter().map(|it| [it.leader_id, it.applied_index]).collect();
            holds(all[0].leader_id != 0 && seen.iter().all(|it| *it == seen[0]), &format!("{seen:?}")).map(|()| all)
        })
        .await;
        assert!(all.iter().all(|it| it.state_digest.len() == 32 && it.state_digest == all[0].state_digest), "{all:?}");
        let tokens = self.client.list_tokens().await.unwrap().tokens;
        assert_eq!(
            self.written.iter().find(|id| !tokens.iter().any(|token| token.id == **id)),
            None,
            "a write is lost"
        );
        all.remove(0)
    }

    /// While the builds differ: each of them leads, takes writes, and sends a snapshot to the other.
    pub(crate) async fn exercise_if_mixed(&mut self) {
        let of = |build| NODES.into_iter().find(|node| self.fleet.build_of(node) == build);
        let (Some(old), Some(new)) = (of(Build::Released), of(Build::Current)) else { return };
        for (leader, follower) in [(old, new), (new, old)] {
            step(&format!("  {leader} ({:?}) leads, {follower} needs a snapshot", self.fleet.build_of(leader)));
            // On a busy machine a leader may lose its office, and then another sent the snapshot.
            eventually("one leader stays", 3 * TEST_TIMEOUT, async || {
                let term = self.elect(leader).await?;
                self.catch_up_by_snapshot(follower, term).await
            })
            .await;

            let refusal = self.fleet.scenario.fails(&RAISE).await;
            assert!(refusal.contains("upgrade"), "{refusal}");
            self.use_every_command_that_has_a_new_form().await;
        }
    }

    /// A node of this build must write these commands in the form that the released nodes apply.
    async fn use_every_command_that_has_a_new_form(&mut self) {
        let scenario = &self.fleet.scenario;
        let name = format!("support-{}", self.writes());
        let file = scenario.path().join(format!("{name}.json")).display().to_string();

        scenario.ok(&["credential", "create", &name, "--role", "token-creator", "--out", &file]).await;
        scenario.ok(&["--operator", &file, "token", "create", "--cluster", "withdrawn"]).await;
        scenario.ok(&["credential", "revoke", &name]).await;
        scenario.ok(&["token", "create", "--cluster", "acme", "--may-export", "acme"]).await;
        scenario.ok(&["drain", "east", "--for", "10m"]).await;
        scenario.ok(&["undrain", "east"]).await;

        self.agree().await;
    }

    /// Leaves the node with one whose log is shorter, which cannot win. Returns its term.
    async fn elect(&mut self, wanted: &str) -> Result<u64, String> {
        let leader = format!("hub-{}", self.agree().await.leader_id);
        if leader != wanted {
            let third = NODES.into_iter().find(|node| *node != wanted && *node != leader).unwrap();
            let of_third = self.fleet.stop(third).await;
            self.write(1).await;
            let of_leader = self.fleet.stop(&leader).await;
            self.fleet.start(third, of_third).await;
            self.write(1).await;
            self.fleet.start(&leader, of_leader).await;
        }
        let status = self.agree().await;
        holds(format!("hub-{}", status.leader_id) == wanted, "another node leads").map(|()| status.term)
    }

    async fn catch_up_by_snapshot(&mut self, follower: &str, term: u64) -> Result<(), String> {
        let fleet = self.fleet;
        let installed = || fleet.log(follower).matches("installing a snapshot").count();
        let build = fleet.stop(follower).await;
        let before = installed();
        self.write(4 * SNAPSHOT_EVERY).await;
        fleet.start(follower, build).await;
        holds(self.agree().await.term == term, "there was an election")?;
        holds(installed() > before, "the leader still had the log")
    }

    /// Raises the level; the released binary then rejects a node's data, and this build still opens it.
    pub(crate) async fn close_the_way_back(&mut self) {
        assert_eq!(self.agree().await.feature_level, RELEASED_LEVEL, "nothing raises it but the command");
        self.fleet.scenario.ok(&RAISE).await;
        assert!(self.agree().await.feature_level > RELEASED_LEVEL);
        // With the raise in the log only, and then in a snapshot.
        for writes in [0, 2 * SNAPSHOT_EVERY] {
            self.write(writes).await;
            self.agree().await;
            for node in NODES {
                self.fleet.stop(node).await;
                let mut old = tokio::process::Command::new(Build::Released.binaries().join("isthmus-hub"));
                old.arg("--config").arg(self.fleet.scenario.path().join(node).join("hub.yaml")).kill_on_drop(true);
                let output =
                    tokio::time::timeout(TEST_TIMEOUT, old.output()).await.expect("the released hub ends").unwrap();
                println!("the released {node}: {}", String::from_utf8_lossy(&output.stderr).trim());
                assert!(!output.status.success());
            }
            // All three were tried, so none can be repaired from another.
            for node in NODES {
                let fleet = self.fleet.with(Build::Current);
                fleet.spawn(&fleet.process(node).unwrap()).unwrap();
            }
            assert!(self.agree().await.feature_level > RELEASED_LEVEL);
        }
    }
}
