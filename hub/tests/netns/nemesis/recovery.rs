//! What must happen when the faults end: every node takes writes again, and all reach the same index.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::nemesis::client::Client;
use crate::nemesis::history::{Property, Recorder, Replica, Violation};
use crate::nemesis::hub::{Hub, POLL_INTERVAL, TIMEOUT};
use crate::nemesis::member::Member;
use crate::nemesis::traffic::CALLING;

pub(crate) struct Recovery {
    /// One for each host.
    probes: Vec<Client>,
    recorder: Recorder,
    pub(crate) replaced: usize,
    pub(crate) crashed_when_full: usize,
}

impl Recovery {
    pub(crate) fn new(hub: &Hub, owner: &Arc<Member>, recorder: &Recorder) -> Self {
        let probes = (0..hub.nodes.len()).map(|host| Client::new(owner, &[host], recorder)).collect();
        Self { probes, recorder: recorder.clone(), replaced: 0, crashed_when_full: 0 }
    }

    /// Returns how long it took until every node had answered a read and a write.
    pub(crate) async fn wait(&mut self, hub: &mut Hub, within: Duration) -> Result<Duration, Violation> {
        let started = Instant::now();
        self.until(hub, within, Self::all_serve).await?;
        let elapsed = started.elapsed();
        let _paused = CALLING.write().await;
        self.until(hub, within, Self::all_at_one_index).await?;
        hub.nodes.iter_mut().for_each(|node| node.may_crash = false);
        Ok(elapsed)
    }

    async fn until(
        &mut self,
        hub: &mut Hub,
        within: Duration,
        condition: impl AsyncFn(&mut Self, &Hub) -> Result<(), String>,
    ) -> Result<(), Violation> {
        let end = Instant::now() + within;
        loop {
            self.handle_exits(hub).await?;
            match condition(self, hub).await {
                Ok(()) => return Ok(()),
                Err(evidence) if Instant::now() >= end => return Property::Recovers.violated(evidence),
                Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    async fn handle_exits(&mut self, hub: &mut Hub) -> Result<(), Violation> {
        let mut lost = None;
        for (host, node) in hub.nodes.iter_mut().enumerate() {
            let Some(exit) = node.take_exit() else { continue };
            if std::mem::take(&mut node.may_crash) {
                self.crashed_when_full += 1;
                node.start();
            } else if node.is_damaged {
                lost = Some(host);
            } else {
                return Property::KeepsRunning.violated(exit);
            }
        }
        if let Some(host) = lost {
            self.replaced += 1;
            hub.replace(host).await;
        }
        Ok(())
    }

    async fn all_serve(&mut self, hub: &Hub) -> Result<(), String> {
        // A probe would wait for its whole deadline at a node that has ended.
        self.replicas(hub).await?;
        for (probe, node) in self.probes.iter_mut().zip(&hub.nodes) {
            probe.read().await.map_err(|error| format!("node {} does not read: {error:#}", node.id))?;
            probe.put("a").await.map_err(|outcome| format!("node {} does not write: {outcome:?}", node.id))?;
        }
        Ok(())
    }

    async fn all_at_one_index(&mut self, hub: &Hub) -> Result<(), String> {
        let replicas = self.replicas(hub).await?;
        let agree = replicas.iter().all(|replica| replica.applied_index == replicas[0].applied_index);
        if agree { Ok(()) } else { Err(format!("not all nodes are at one index: {replicas:?}")) }
    }

    async fn replicas(&self, hub: &Hub) -> Result<Vec<Replica>, String> {
        let replicas = hub.statuses(TIMEOUT).await.into_iter().map(|status| Replica {
            node: status.node_id,
            term: status.term,
            applied_index: status.applied_index,
            digest: status.state_digest,
        });
        let replicas: Vec<_> = replicas.collect();
        self.recorder.lock().replicas.extend(replicas.clone());
        if replicas.len() == hub.nodes.len() { Ok(replicas) } else { Err(format!("only these answer: {replicas:?}")) }
    }
}
