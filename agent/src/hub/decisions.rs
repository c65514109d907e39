//! Keeps the hub's sealed decisions, and hands them to a hub that was restored (ADR 56).
//!
//! **Guarantee:** the agent applies nothing of a new history until that history has the decisions that the agent keeps.

mod kept;

use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::time::Duration;

use api::hub::{DecisionsUpdate, ReturnDecisionsRequest};
use hub_client::{Code, HubClient, HubError, MemberFile, return_as_stranger};
use identity::root_hash;
use tokio::sync::{Notify, watch};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use super::retry::{BACKOFF, reset_backoff_if_unreachable, wait_for_retry};
use crate::instance::read_or_reset;
use crate::leadership::Leadership;
use crate::state;
use kept::Kept;

/// How long a watch waits for the hand-in before it starts again, possibly at another node.
const HAND_IN_TIMEOUT: Duration = Duration::from_secs(15);
/// How often a hub is asked that has no decisions to give, as one of 0.6.0.
const UNSUPPORTED_INTERVAL: Duration = Duration::from_secs(60);
/// The shortest time between two writes of the file.
const STORE_INTERVAL: Duration = Duration::from_secs(1);

/// Which messages of the hub's watch the agent may apply.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Clearance {
    /// All, because the agent keeps nothing, or the hub takes nothing.
    Any,
    /// Those of one history, from a revision on.
    From { history_id: Vec<u8>, revision: u64 },
}

/// Every agent of a cluster has one, and the leader stores what it keeps.
pub(super) struct DecisionKeeper {
    data_dir: PathBuf,
    leadership: Leadership,
    kept: watch::Sender<Kept>,
    clearance: watch::Sender<Clearance>,
    /// Ends the stream, because the watch has met another history or the kept decisions were replaced.
    follow_again: Notify,
}

impl DecisionKeeper {
    pub(super) async fn load(data_dir: &Path, leadership: Leadership) -> Self {
        let kept = read(data_dir).await;
        let clearance = match kept.is_empty() {
            true => Clearance::Any,
            false => Clearance::From { history_id: kept.history_id.clone(), revision: 0 },
        };

        Self {
            data_dir: data_dir.to_owned(),
            leadership,
            kept: watch::Sender::new(kept),
            clearance: watch::Sender::new(clearance),
            follow_again: Notify::new(),
        }
    }

    /// Separate loops, so that a store that hangs delays no hand-in.
    pub(super) async fn run(&self, client: &HubClient) {
        tokio::join!(self.follow(client), self.store());
    }

    /// Waits until a history has this member's decisions, and returns the first revision that reflects them.
    pub(super) async fn returned_to(&self, history: &[u8]) -> Result<u64, HubError> {
        let first_revision = |clearance: &Clearance| match clearance {
            Clearance::Any => Some(0),
            Clearance::From { history_id, revision } => (history_id == history).then_some(*revision),
        };

        let mut clearances = self.clearance.subscribe();
        if first_revision(&clearances.borrow()).is_none() {
            self.follow_again.notify_one();
        }

        let cleared = timeout(HAND_IN_TIMEOUT, clearances.wait_for(|it| first_revision(it).is_some())).await;
        cleared.ok().and_then(|it| first_revision(&*it.ok()?)).ok_or(HubError::WatchEnded { source: None })
    }

    async fn follow(&self, client: &HubClient) {
        let mut backoff = BACKOFF;
        let mut told_as_stranger = None;

        loop {
            let error = match self.follow_once(client).await {
                Ok(()) => {
                    backoff.reset();
                    continue;
                }
                Err(error) => error,
            };
            // The watch warns of a hub that is unavailable.
            tracing::debug!(%error, "failed to follow the hub's decisions");

            if matches!(error.code(), Some(Code::Unimplemented | Code::FailedPrecondition)) {
                self.clearance.send_replace(Clearance::Any);
                sleep(UNSUPPORTED_INTERVAL).await;
                continue;
            }
            if matches!(error, HubError::NotAccepted { .. }) {
                self.hand_in_as_stranger(&mut told_as_stranger).await;
            }
            reset_backoff_if_unreachable(&error, &mut backoff);
            wait_for_retry(&mut backoff).await;
        }
    }

    /// Follows one stream. Returns `Ok` if another one is needed at once.
    async fn follow_once(&self, client: &HubClient) -> Result<(), HubError> {
        let ids = self.kept.borrow().ids();
        let mut stream = client.follow_decisions(ids).await?;

        let mut update = stream.next().await?;
        loop {
            let is_new_history = {
                let kept = self.kept.borrow();
                !kept.is_empty() && kept.history_id != update.history_id
            };
            if is_new_history {
                return self.hand_in(client, &update).await;
            }

            // Another agent of the cluster has made the hand-in, if the clearance is still for an earlier history.
            let is_behind = matches!(&*self.clearance.borrow(), Clearance::From { history_id, .. } if *history_id != update.history_id);
            self.clear(&update.history_id, if is_behind { update.revision } else { 0 });
            self.kept.send_if_modified(|kept| kept.apply(update));

            update = tokio::select! {
                update = stream.next() => update?,
                () = self.follow_again.notified() => return Ok(()),
            };
        }
    }

    /// Sends the decisions that the first update of a new history would drop, which are those that it lacks.
    async fn hand_in(&self, client: &HubClient, first: &DecisionsUpdate) -> Result<(), HubError> {
        let kept = self.kept.borrow().clone();
        let send = async |decisions, completes_history_id| {
            let answer = client.return_decisions(ReturnDecisionsRequest { decisions, completes_history_id }).await?;
            if answer.history_id == first.history_id { Ok(answer) } else { Err(HubError::WatchEnded { source: None }) }
        };

        let mut unreadable = 0;
        for page in kept.pages(&first.dropped) {
            unreadable += send(page, None).await?.unreadable;
        }

        // A hub with another root has learned nothing, so this member must not confirm that it knows all.
        let revision = send(Vec::new(), (unreadable == 0).then_some(kept.history_id)).await?.revision;
        match unreadable {
            0 => {
                tracing::info!(decisions = first.dropped.len(), "handed the kept decisions to a new history of the hub")
            }
            _ => tracing::warn!(
                unreadable,
                "the restored hub cannot read the kept decisions, because it has another root"
            ),
        }

        self.clear(&first.history_id, revision);
        self.kept.send_modify(|kept| kept.move_to(&first.history_id, revision));
        Ok(())
    }

    /// A hub that rejects this cluster may come from a backup that lacks it. `told` is the last history that got all
    /// decisions in this way.
    async fn hand_in_as_stranger(&self, told: &mut Option<Vec<u8>>) {
        let kept = self.kept.borrow().clone();
        let member = MemberFile::load(&self.data_dir).and_then(|it| it.hub_bundle());
        let roots = Vec::from_iter(member.iter().flat_map(|it| it.roots()).map(|root| root_hash(root)));

        for address in &kept.join_addresses {
            for root in &roots {
                let sent = async {
                    let history_id = return_as_stranger(address, root, Vec::new()).await?.history_id;
                    if history_id != kept.history_id && told.as_ref() != Some(&history_id) {
                        for page in kept.pages(&kept.ids()) {
                            return_as_stranger(address, root, page).await?;
                        }
                        tracing::warn!("the hub was restored without this cluster; handed in the kept decisions");
                    }
                    Ok::<_, HubError>(history_id)
                };

                match sent.await {
                    Ok(history_id) => return *told = Some(history_id),
                    Err(error) => tracing::debug!(%error, "failed to hand in the kept decisions"),
                }
            }
        }
    }

    /// A revision that is already known for the history stays.
    fn clear(&self, history: &[u8], revision: u64) {
        self.clearance.send_if_modified(|clearance| match clearance {
            Clearance::From { history_id, revision: known } if history_id == history && *known >= revision => false,
            _ => {
                *clearance = Clearance::From { history_id: history.to_vec(), revision };
                true
            }
        });
    }

    /// Takes over what is stored if it is newer, as when this agent was cut off from the hub. Returns its revision.
    fn adopt(&self, stored: Kept) -> u64 {
        let revision = stored.revision;
        if self.kept.borrow().revision < revision {
            self.kept.send_replace(stored);
            self.follow_again.notify_one();
        }
        revision
    }

    async fn store(&self) -> Infallible {
        let mut changes = self.kept.subscribe();
        let mut leadership = self.leadership.clone();
        let mut stored = changes.borrow().revision;

        loop {
            let leads = leadership.leads();
            if leadership.take_news(&path(&self.data_dir)) {
                stored = self.adopt(read(&self.data_dir).await);
            }

            // An agent that has been cut off from the hub must not overwrite what an earlier leader has stored since.
            if leads && changes.borrow_and_update().revision > stored {
                let path = path(&self.data_dir);
                let kept = changes.borrow().clone();
                // A failure shows among the unstored files.
                if let Ok(Ok(written)) = spawn_blocking(move || state::write_or_reload(&path, kept)).await {
                    stored = self.adopt(written);
                }
                sleep(STORE_INTERVAL).await;
                continue;
            }

            tokio::select! {
                _ = changes.changed() => {}
                () = leadership.changed() => {}
            }
        }
    }
}

fn path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/decisions.json")
}

/// The hub sends all decisions again if the file is lost.
async fn read(data_dir: &Path) -> Kept {
    let path = path(data_dir);
    spawn_blocking(move || read_or_reset(&path)).await.ok().and_then(Result::ok).flatten().unwrap_or_default()
}
