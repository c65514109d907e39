//! Agents of simulated clusters. They reach every node that runs, also one that is cut off from the others.

use std::sync::Arc;

use hub_state::{Action, FactContent, Join, NewToken, Operation, Outcome, Role, SignedFact, State, Statement};
use mesh::model::{ClusterName, TrustDomain};
use tonic::{Code, Status};

use super::world::World;
use crate::peer::NodeRequest;
use crate::raft_types::NodeId;

pub(super) const CLUSTERS: [&str; 3] = ["east", "west", "north"];

pub(super) struct Agent {
    world: Arc<World>,
    pub(super) cluster: ClusterName,
    serial: u64,
    /// The size of the facts that it writes.
    pub(super) fact_bytes: usize,
}

impl Agent {
    /// Joins, however long that takes.
    pub(super) async fn join(world: &Arc<World>, name: &str) -> Self {
        let cluster = ClusterName::new(name).unwrap();
        let mut agent = Self { world: Arc::clone(world), cluster, serial: 0, fact_bytes: 8 };
        while agent.join_as(&format!("{name}.demo")).await.is_err() {
            world.dice.pause(50..300).await;
        }
        agent
    }

    /// One attempt, with a new token.
    pub(super) async fn join_as(&mut self, trust_domain: &str) -> Result<Outcome, Status> {
        let (cluster, trust_domain) = (self.cluster.clone(), TrustDomain::new(trust_domain).unwrap());
        let bundle = self.sign(Statement::Bundle { trust_domain: trust_domain.clone() });
        let (token_id, request_id, secret_sha256) = (format!("{cluster}-{}", self.serial), "join".to_owned(), [1; 32]);
        let token = NewToken {
            id: token_id.clone(),
            secret_sha256,
            cluster: cluster.clone(),
            trust_domain: trust_domain.clone(),
            expires_at_ms: u64::MAX,
        };
        self.propose(self.any_node(), Action::CreateToken(token)).await?;
        let join =
            Join { token_id, secret_sha256, cluster, trust_domain, request_id, key_fingerprint: [2; 32], bundle };
        self.propose(self.any_node(), Action::Join(join)).await
    }

    /// Writes, reads and renews for ever, with pauses in which its lease runs out.
    pub(super) async fn run(mut self) {
        let dice = self.world.dice.clone();
        loop {
            let node = self.any_node();
            let _may_fail = match dice.number(0..100) {
                0..50 => self.write_at(node).await,
                50..75 => self.read_at(node).await,
                75..96 => self.renew_at(node).await,
                96..98 => self.join_as(&format!("{}.{}", self.cluster, dice.pick(&["demo", "other"]))).await.map(drop),
                _ => {
                    dice.pause(3000..6000).await;
                    continue;
                }
            };
            dice.pause(0..dice.pick(&[5, 600])).await;
        }
    }

    /// Exports a service to some clusters.
    pub(super) async fn write_at(&mut self, node: NodeId) -> Result<(), Status> {
        let dice = self.world.dice.clone();
        let service = format!("default/s{}", dice.number(0..3)).parse().unwrap();
        let to_clusters = CLUSTERS.iter().filter(|_| dice.percent(40)).map(|name| ClusterName::new(*name).unwrap());
        let fact = self.sign(Statement::Export { service, to_clusters: to_clusters.collect() });
        let action = Action::Transact {
            request_id: self.serial.to_string(),
            role: Role::Agent(self.cluster.clone()),
            compares: Vec::new(),
            operations: vec![Operation::Put { key: fact.content.key(), fact: fact.clone() }],
        };
        let told_before = self.world.invariants().told;
        let outcome = self.propose(node, action).await.inspect_err(|status| {
            assert!(matches!(status.code(), Code::Unavailable | Code::ResourceExhausted), "refused: {status}");
        })?;
        assert!(outcome.revision > told_before, "a write got revision {} after {told_before}", outcome.revision);
        self.world.invariants().acknowledge(outcome.revision, fact);
        Ok(())
    }

    /// Writes until so many were acknowledged.
    pub(super) async fn write(&mut self, count: usize) {
        let world = Arc::clone(&self.world);
        for _ in 0..count {
            let write = async {
                while self.write_at(world.leader().unwrap_or(self.any_node())).await.is_err() {
                    world.dice.pause(50..100).await;
                }
            };
            world.in_time("a write", write).await;
        }
    }

    /// A linearizable read sees all that any client was told before it began.
    pub(super) async fn read_at(&self, node: NodeId) -> Result<(), Status> {
        let (listener, told_before) = (self.world.network.connect(node)?, self.world.invariants().told);
        listener.serve(listener.node.barrier()).await?;
        let revision = listener.node.replica.read(State::revision);
        assert!(revision >= told_before, "node {node} answered a read with revision {revision} after {told_before}");
        let mut invariants = self.world.invariants();
        invariants.told = invariants.told.max(revision);
        Ok(())
    }

    pub(super) async fn renew_at(&self, node: NodeId) -> Result<(), Status> {
        let listener = self.world.network.connect(node)?;
        listener.serve(listener.node.execute(NodeRequest::RenewLease { cluster: self.cluster.clone() })).await.map(drop)
    }

    pub(super) async fn propose(&self, node: NodeId, action: Action) -> Result<Outcome, Status> {
        let listener = self.world.network.connect(node)?;
        listener.serve(listener.node.propose(self.cluster.to_string(), action)).await
    }

    pub(super) fn any_node(&self) -> NodeId {
        self.world.dice.pick(&self.world.ids())
    }

    /// Signatures are checked before consensus, so the bytes are any.
    fn sign(&mut self, statement: Statement) -> SignedFact {
        self.serial += 1;
        let content = FactContent { cluster: self.cluster.clone(), serial: self.serial, statement };
        SignedFact { bytes: vec![7; self.fact_bytes], content }
    }
}
