//! Several instances of one member. Each keeps writing whatever the hub has told it, so only the hub keeps them apart.

use std::sync::Arc;

use hub_state::{Action, FactContent, Operation, Retired, Role, SignedFact, Standing, Statement};
use mesh::model::ClusterName;
use tokio::task::JoinSet;

use super::clients::Agent;
use super::invariants::DUPLICATED;
use super::world::World;
use crate::peer::{NodeRequest, NodeResponse};
use crate::wire;

const INSTANCES: [&str; 3] = ["blue", "green", "drill"];

/// One attempt to claim a name, at any node.
pub(super) async fn claim(world: &World, cluster: &ClusterName, id: &str) -> Option<Standing> {
    let instance = Some(api::hub::Instance { id: id.to_owned(), ..Default::default() });
    let claim = wire::members::claim(cluster.clone(), api::hub::InstanceClaim { instance, ..Default::default() });
    let request = NodeRequest::Claim(Box::new(claim.unwrap()));

    let listener = world.network.connect(world.dice.pick(&world.ids())).ok()?;
    match listener.serve(listener.node.execute(request)).await.ok()? {
        NodeResponse::Claimed { standing, .. } => Some(standing),
        _ => None,
    }
}

/// One attempt to publish an export, at any node. Returns whether it succeeded.
async fn publish(agent: &Agent, id: &str, serial: u64) -> bool {
    let cluster = &agent.cluster;
    let statement = Statement::Export { service: format!("default/{id}").parse().unwrap(), to_clusters: [].into() };
    let fact = SignedFact { bytes: vec![7], content: FactContent { cluster: cluster.clone(), serial, statement } };
    let action = Box::new(Action::Transact {
        request_id: format!("{id}-{serial}"),
        role: Role::Agent(cluster.clone()),
        compares: Vec::new(),
        operations: vec![Operation::Put { key: fact.content.key(), fact }],
    });
    let action =
        Action::OfInstance { cluster: cluster.clone(), instance: id.to_owned(), retired: Retired::default(), action };
    agent.propose(agent.any_node(), action).await.is_ok()
}

/// Runs the instances, and an operator who hands the name around, for ever.
pub(super) async fn run(world: Arc<World>) {
    let agent = Arc::new(Agent::join(&world, DUPLICATED).await);
    let _instances = JoinSet::from_iter(INSTANCES.map(|id| run_instance(Arc::clone(&world), Arc::clone(&agent), id)));
    loop {
        world.dice.pause(3000..15_000).await;
        let action =
            Action::HandOver { cluster: agent.cluster.clone(), instance: world.dice.pick(&INSTANCES).to_owned() };
        let _may_fail = agent.propose(agent.any_node(), action).await;
    }
}

async fn run_instance(world: Arc<World>, agent: Arc<Agent>, id: &str) {
    let cluster = &agent.cluster;
    for serial in 1..u64::MAX {
        world.dice.pause(if world.dice.percent(10) { 3000..9000 } else { 300..1200 }).await;
        claim(&world, cluster, id).await;
        publish(&agent, id, serial).await;
    }
}
