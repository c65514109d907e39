//! Hands the hub's decisions to the members that keep them, and takes them back after a restore (ADR 56).

mod ledger;
mod seal;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;

use api::hub as pb;
use api::hub::hub_decisions_server::HubDecisions;
use api::hub::join_decisions_server::JoinDecisions;
use hub_state::{Acceptance, Action, Grants, HandIn, Permission, State, Tagged};
use mesh::model::ClusterName;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use crate::node::Node;
use crate::trust::NodeTrust;
use crate::wire::invalid;
use ledger::{Keeper, Ledger};
use seal::Seal;

/// The most decisions in one command.
const DECISIONS_PER_COMMAND: usize = 64;
/// The actor of decisions from a cluster that the hub cannot authenticate.
const STRANGER: &str = "unknown-member";

type Updates = mpsc::Sender<Result<pb::DecisionsUpdate, Status>>;

/// `HubDecisions` and `JoinDecisions` of one node.
#[derive(Clone)]
pub(crate) struct DecisionService {
    node: Node,
    trust: Arc<NodeTrust>,
    ledger: watch::Sender<Arc<Ledger>>,
    draining: CancellationToken,
}

impl DecisionService {
    /// Follows the node's state until `draining`.
    pub(crate) fn start(node: Node, trust: Arc<NodeTrust>, draining: CancellationToken) -> Self {
        let service = Self { node, trust, ledger: watch::Sender::default(), draining: draining.clone() };
        telemetry::spawn(draining.run_until_cancelled_owned(service.clone().follow_state()));
        service
    }

    async fn follow_state(self) {
        let mut position = self.node.replica().position();
        let mut certificates = self.trust.certificate_changes();

        loop {
            let seen = position.borrow_and_update().decisions;
            // A node without the root's key has nothing to hand out, and says so to whoever asks.
            let _ = self.catch_up();
            tokio::select! {
                _ = position.wait_for(|it| it.decisions != seen) => {}
                _ = certificates.changed() => {}
            }
        }
    }

    /// Brings the ledger up to what the node has applied.
    fn catch_up(&self) -> Result<(), Status> {
        let seal = self.seal()?;

        self.ledger.send_if_modified(|ledger| {
            let source = ledger::Source {
                decisions: self.node.replica().position().borrow().decisions,
                seal_id: seal.id(),
                join_addresses: self.node.join_addresses(),
            };
            if ledger.is_from(&source) {
                return false;
            }

            let snapshot = self.node.replica().read(ledger::Snapshot::of);
            *ledger = Arc::new(ledger.followed_by(snapshot, source, &seal));
            true
        });
        Ok(())
    }

    fn seal(&self) -> Result<Seal, Status> {
        let message = "this node lacks the root's key, so it can neither seal nor read decisions\nhint: run `hubctl hub \
                       enable-renewal`";

        // `hubctl hub restore` may send the key after the start, and agents must not go on without their hand-in.
        let is_unconfirmed = |state: &State| state.recovery().is_some_and(|it| it.confirmed_by.is_none());
        let missing = || match self.node.replica().read(is_unconfirmed) {
            true => Status::unavailable(message),
            false => Status::failed_precondition(message),
        };

        self.trust.root_key_pem().and_then(|pem| Seal::from_root_key(&pem)).ok_or_else(missing)
    }

    async fn deliver(&self, mut keeper: Keeper, updates: &Updates) -> Result<Infallible, Status> {
        let mut ledgers = self.ledger.subscribe();

        loop {
            let ledger = Arc::clone(&ledgers.borrow_and_update());
            for update in keeper.updates(&ledger) {
                let update = pb::DecisionsUpdate { hub_addresses: self.node.api_addresses(), ..update };
                updates.send(Ok(update)).await.map_err(|_| Status::cancelled("the client has left"))?;
            }
            // This service keeps the sender alive.
            let _ = ledgers.changed().await;
        }
    }

    /// Applies the decisions that this hub has sealed, and returns how many others there were.
    async fn take_back(
        &self,
        actor: &str,
        sealed: &[Vec<u8>],
        completed_by: Option<ClusterName>,
    ) -> Result<u32, Status> {
        if self.node.replica().read(|state| state.recovery().is_none()) {
            return Ok(0);
        }

        let seal = self.seal()?;
        let decisions = Vec::from_iter(sealed.iter().filter_map(|it| seal.open(it)));
        let parts = decisions.chunks(DECISIONS_PER_COMMAND);
        let parts = parts.map(|part| HandIn { decisions: part.to_vec(), completed_by: None });

        for hand_in in parts.chain([HandIn { decisions: Vec::new(), completed_by }]) {
            if let Some(news) = self.node.replica().read(|state| state.news_in(hand_in)) {
                self.node.propose(actor.to_owned(), Action::ReturnDecisions(Tagged(news))).await?;
                self.node.barrier().await?;
            }
        }
        Ok(u32::try_from(sealed.len() - decisions.len()).unwrap_or(u32::MAX))
    }

    async fn recovery(&self) -> Result<Response<pb::Recovery>, Status> {
        self.node.barrier().await?;
        Ok(Response::new(self.node.replica().read(describe)))
    }

    fn history_id(&self) -> Vec<u8> {
        self.node.replica().read(State::history_id).map(|id| id.0.to_vec()).unwrap_or_default()
    }
}

#[tonic::async_trait]
impl HubDecisions for DecisionService {
    type FollowDecisionsStream = ReceiverStream<Result<pb::DecisionsUpdate, Status>>;

    async fn follow_decisions(
        &self,
        request: Request<pb::FollowDecisionsRequest>,
    ) -> Result<Response<Self::FollowDecisionsStream>, Status> {
        let member = self.node.authorize(&request, Permission::ActAsAgent).await?.cluster()?;
        let keeper = Keeper::new(member, &request.into_inner().kept);

        // A node that lags would make the member drop a later decision.
        self.node.barrier().await?;
        self.catch_up()?;

        let (updates, receiver) = mpsc::channel(2);
        let service = self.clone();
        telemetry::spawn(async move {
            let Ok(last) = updates.reserve().await else { return };
            let status = tokio::select! {
                () = service.draining.cancelled() => Status::unavailable("this node is stopping"),
                () = service.node.quorum_lost() => Status::unavailable("this node has no quorum"),
                () = updates.closed() => return,
                Err(status) = service.deliver(keeper, &updates) => status,
            };
            last.send(Err(status));
        });
        Ok(Response::new(ReceiverStream::new(receiver)))
    }

    async fn return_decisions(
        &self,
        request: Request<pb::ReturnDecisionsRequest>,
    ) -> Result<Response<pb::ReturnDecisionsResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::ActAsAgent).await?;
        let actor = caller.id.to_string();
        let member = caller.cluster()?;
        let pb::ReturnDecisionsRequest { decisions, completes_history_id } = request.into_inner();

        self.node.barrier().await?;
        let history_id = self.history_id();
        let is_complete = completes_history_id.is_some_and(|followed| followed != history_id);
        let unreadable = self.take_back(&actor, &decisions, is_complete.then_some(member)).await?;

        let revision = self.node.replica().read(State::revision);
        Ok(Response::new(pb::ReturnDecisionsResponse { history_id, revision, unreadable }))
    }

    async fn get_recovery(&self, request: Request<pb::GetRecoveryRequest>) -> Result<Response<pb::Recovery>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.recovery().await
    }

    async fn accept_decisions(
        &self,
        request: Request<pb::AcceptDecisionsRequest>,
    ) -> Result<Response<pb::Recovery>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        let pb::AcceptDecisionsRequest { members, confirm, rejected } = request.into_inner();
        let names = |names: Vec<String>| {
            names.into_iter().map(ClusterName::new).collect::<Result<BTreeSet<_>, _>>().map_err(invalid)
        };

        let acceptance = match (confirm, members.is_empty(), rejected.is_empty()) {
            (true, true, true) => Acceptance::Confirmation,
            (false, false, true) => Acceptance::Members(names(members)?),
            (false, true, false) => Acceptance::Rejection(names(rejected)?),
            _ => return Err(invalid("set exactly one of members, rejected and confirm")),
        };
        self.node.propose(caller.id.to_string(), Action::AcceptDecisions(Tagged(acceptance))).await?;
        self.recovery().await
    }
}

#[tonic::async_trait]
impl JoinDecisions for DecisionService {
    async fn return_decisions(
        &self,
        request: Request<pb::ReturnDecisionsRequest>,
    ) -> Result<Response<pb::ReturnDecisionsResponse>, Status> {
        let unreadable = self.take_back(STRANGER, &request.into_inner().decisions, None).await?;
        Ok(Response::new(pb::ReturnDecisionsResponse { history_id: self.history_id(), revision: 0, unreadable }))
    }
}

fn describe(state: &State) -> pb::Recovery {
    let Some(recovery) = state.recovery() else { return pb::Recovery::default() };

    let decisions = state.returned().into_iter().map(|it| pb::ReturnedDecision {
        name: it.subject.name().to_owned(),
        kind: it.effect.as_str().to_owned(),
        is_waiting: it.is_waiting,
    });
    pb::Recovery {
        restored_at_ms: Some(recovery.at_ms),
        is_declined: recovery.grants == Grants::Declined,
        confirmed_by: recovery.confirmed_by.clone(),
        decisions: decisions.collect(),
    }
}
