//! Raising the feature level, once every node supports it.

use std::sync::Arc;

use hub_state::{Action, FeatureLevel, HistoryId, Outcome, State};
use tonic::Status;

use super::handle::Consensus;
use super::proposer::HUB_ACTOR;

impl Consensus {
    /// While this node leads, tries to raise the hub to [`FeatureLevel::FLOOR`]. Ends when the hub has that level.
    pub(super) async fn raise_to_floor(self: Arc<Self>) {
        let mut reported = String::new();

        loop {
            tokio::time::sleep(self.timing().election_timeout).await;
            if self.replica.read(State::feature_level) >= FeatureLevel::FLOOR {
                return;
            }

            if self.confirmed_leadership().is_some()
                && let Err(status) = self.raise_feature_level(HUB_ACTOR.to_owned(), FeatureLevel::FLOOR).await
                && status.message() != reported
            {
                tracing::warn!(why = status.message(), "failed to raise the feature level; retrying");
                status.message().clone_into(&mut reported);
            }
        }
    }

    /// Raises the hub to a level. Learners count too, since they apply the same log.
    pub(crate) async fn raise_feature_level(&self, actor: String, level: FeatureLevel) -> Result<Outcome, Status> {
        self.barrier().await?;
        if level > self.replica.read(State::feature_level) {
            let answers = self.survey_members().await;
            for id in self.addresses().keys() {
                let why = match answers.get(id).map(|answer| answer.max_feature_level) {
                    Some(supported) if supported >= level => continue,
                    Some(supported) => format!("supports only feature level {supported}; hint: upgrade it first"),
                    None => "does not answer; hint: start it with the new version, or remove it".to_owned(),
                };
                return Err(Status::failed_precondition(format!("cannot raise to level {level}: node {id} {why}")));
            }
        }
        let history_id = HistoryId(self.environment.random().to_be_bytes());
        self.propose(actor, Action::RaiseFeatureLevel { level, history_id }).await
    }
}
