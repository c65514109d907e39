//! A watcher that records its messages.

use std::sync::Arc;

use hub_client::{HubError, WatchPosition};

use crate::nemesis::history::{Message, Recorder, Watch};
use crate::nemesis::member::{Member, OWNER, entries, name_of};
use crate::nemesis::network::Host;

pub(crate) struct Watcher {
    member: Arc<Member>,
    recorder: Recorder,
    /// Its place in the history.
    index: usize,
    position: WatchPosition,
    watch: Option<hub_client::Watch>,
}

impl Watcher {
    pub(crate) fn new(member: &Arc<Member>, recorder: &Recorder) -> Self {
        let watches = &mut recorder.lock().watches;
        watches.push(Watch { is_owner: member.name == OWNER, messages: Vec::new() });
        Self {
            member: member.clone(),
            recorder: recorder.clone(),
            index: watches.len() - 1,
            position: WatchPosition::default(),
            watch: None,
        }
    }

    /// Receives up to a revision. After an error or a cancellation the next call resumes, at its `host`.
    pub(crate) async fn follow(&mut self, host: Host, until: u64) -> Result<(), HubError> {
        let mut resumed = self.watch.is_none();
        let mut watch = match self.watch.take() {
            Some(watch) => watch,
            None => self.member.connect(&[host]).resume(self.position.clone()).await?,
        };
        while resumed || self.position.revision < until {
            let response = watch.next().await?;
            self.position.clone_from(watch.position());
            let message = Message {
                node: watch.address().to_owned(),
                resumed: std::mem::take(&mut resumed),
                snapshot: response.snapshot,
                revision: response.revision,
                put: entries(&response.put),
                deleted: response.deleted.iter().filter_map(name_of).collect(),
            };
            self.recorder.lock().watches[self.index].messages.push(message);
        }
        self.watch = Some(watch);
        Ok(())
    }
}
