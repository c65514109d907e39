//! Serves backups to administrators.

use std::collections::BTreeMap;
use std::pin::Pin;

use api::hub::hub_backup_server::HubBackup;
use api::hub::{BackupChunk, BackupRequest};
use hub_client::Advertised;
use hub_state::backup::{self, Addresses, Backup, Metadata, Source};
use hub_state::{Permission, State};
use identity::now_ms;
use mesh::CollectTree as _;
use tokio_stream::Stream;
use tonic::{Request, Response, Status};

use crate::hub_node::HubNode;
use crate::node::Node;

const CHUNK_BYTES: usize = 256 * 1024;

/// `HubBackup` of one node.
pub(crate) struct BackupService {
    pub(crate) node: Node,
}

#[tonic::async_trait]
impl HubBackup for BackupService {
    type BackupStream = Pin<Box<dyn Stream<Item = Result<BackupChunk, Status>> + Send>>;

    async fn backup(&self, request: Request<BackupRequest>) -> Result<Response<Self::BackupStream>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        let is_stale = request.into_inner().stale;
        let source = match is_stale {
            true => Source::Stale,
            false => self.node.barrier_for(&caller).await.map(|()| Source::Linearizable)?,
        };
        let state = self.node.replica().read(State::clone);
        let backup = Backup { metadata: self.metadata(source), state, hub_roots: Vec::new() };
        tracing::info!(target: "audit", actor = %caller.id, revision = backup.state.revision(), "taking a backup");
        let file = tokio::task::spawn_blocking(move || backup.encode(identity::sha256)).await;
        let file = file.map_err(|_| Status::internal("the backup could not be encoded"))?;

        // A backup counts once its last chunk has been taken.
        let metrics = self.node.inner.metrics.clone();
        let end = std::iter::from_fn(move || {
            if !is_stale {
                metrics.observe_backup(now_ms() / 1000);
            }
            None
        });
        Ok(Response::new(Box::pin(tokio_stream::iter(chunks(file).chain(end).map(Ok)))))
    }
}

impl BackupService {
    fn metadata(&self, source: Source) -> Metadata {
        Metadata { mesh_id: self.node.inner.mesh.clone(), created_at_ms: now_ms(), source, nodes: self.nodes() }
    }

    fn nodes(&self) -> BTreeMap<u64, backup::Node> {
        let stored = self.node.consensus().members();
        let node = |(id, node): (&u64, &HubNode)| {
            let HubNode { api, join, advertised, .. } = node.clone();
            let advertised = advertised.map(|Advertised { api, join }| Addresses { api, join });
            let voter = stored.voter_ids().any(|voter| voter == *id);
            (*id, backup::Node { voter, addresses: Addresses { api, join }, advertised })
        };
        stored.nodes().map(node).collect_tree()
    }
}

fn chunks(file: Vec<u8>) -> impl Iterator<Item = BackupChunk> {
    let starts = (0..file.len()).step_by(CHUNK_BYTES);
    starts.map(move |start| BackupChunk { data: file[start..file.len().min(start + CHUNK_BYTES)].to_vec() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_chunks_are_bounded_and_make_up_the_file() {
        for length in [1, CHUNK_BYTES, 2 * CHUNK_BYTES + 1] {
            let file: Vec<u8> = (0..251).cycle().take(length).collect();
            let parts: Vec<_> = chunks(file.clone()).map(|chunk| chunk.data).collect();
            assert!(parts.len() == length.div_ceil(CHUNK_BYTES) && parts.concat() == file, "{length}");
        }
    }
}
