//! The first export of a service, which needs the consent of the hub.
//!
//! A scope can hide other members from the machine, so only the hub knows whether a name is free. The command asks before
//! it saves anything. The hub decides again when the agent publishes the export, and the command follows that decision.

use std::time::Duration;

use anyhow::Result;
use api::hub::{CheckExportRequest, CheckExportResponse};
use hint::Hint;
use hub_client::{HubClient, HubError, member_client};
use machine::{Directory, ExportOptions, ServicePort, Settings};
use tokio::time::{Instant, sleep};
use tonic::Code;

use super::status;
use crate::output::note;

/// The first export of a host restarts the agent.
const PUBLISH_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A port of a service that the machine does not export yet.
pub(super) struct NewExport<'a> {
    directory: &'a Directory,
    target: &'a ServicePort,
    needs_free_name: bool,
    hub: HubClient,
}

impl<'a> NewExport<'a> {
    pub(super) fn new(directory: &'a Directory, target: &'a ServicePort, options: &ExportOptions) -> Result<Self> {
        Ok(Self { directory, target, needs_free_name: !options.is_shared, hub: member_client(&directory.agent())? })
    }

    /// Saves the export with `change`, unless the hub rejects it.
    pub(super) async fn publish(&self, change: impl FnOnce(&mut Settings) -> Result<()>) -> Result<()> {
        match self.ask_hub().await {
            Ok(CheckExportResponse { refusal: Some(why), .. }) => return Err(self.rejected(&why)),
            Ok(_) => self.directory.update(change)?,
            Err(error) if self.needs_free_name => return Err(self.undecided(&error)),
            Err(error) => {
                note(&format!("warning: the hub has not checked the machine's scope: {}", cause(&error)));
                return self.directory.update(change);
            }
        }

        if self.directory.is_running()? { self.await_decision().await } else { Ok(()) }
    }

    /// Waits until the hub has the export. Removes the export if another member has taken the name meanwhile.
    async fn await_decision(&self) -> Result<()> {
        let deadline = Instant::now() + PUBLISH_TIMEOUT;
        while Instant::now() < deadline {
            // Read first, so that the hub's answer is the newer one. Any other obstacle, such as a quota, gets a warning.
            let is_held_up = status::is_refused(self.directory, &self.target.service).await;

            match self.ask_hub().await {
                Ok(CheckExportResponse { refusal: Some(why), .. }) => {
                    self.directory.update(|settings| settings.remove(self.target))?;
                    return Err(self.rejected(&why));
                }
                Ok(answer) if answer.is_published || is_held_up => return Ok(()),
                Ok(_) | Err(_) => sleep(POLL_INTERVAL).await,
            }
        }

        let what = format!("the setting is saved, but the hub has not accepted {} yet", self.target);
        Err(Hint::error(what, "see `hubctl machine status`"))
    }

    async fn ask_hub(&self) -> Result<CheckExportResponse, HubError> {
        let service = self.target.service.to_string();
        self.hub.check_export(CheckExportRequest { service, needs_free_name: self.needs_free_name }).await
    }

    fn rejected(&self, why: &str) -> anyhow::Error {
        anyhow::anyhow!("{} is not exported: {why}", self.target)
    }

    fn undecided(&self, error: &HubError) -> anyhow::Error {
        let target = self.target;
        let cause = cause(error);
        let what =
            format!("{target} is not exported, because the hub has not confirmed that the name is free: {cause}");
        Hint::error(what, "check that the hub is reachable and not older than hubctl, or pass --shared")
    }
}

/// Why the hub has given no answer, without a hint.
fn cause(error: &HubError) -> String {
    match error.code() {
        Some(Code::Unimplemented) => "the hub does not support this check".to_owned(),
        _ => hint::split(&error.for_member()).message.to_owned(),
    }
}
