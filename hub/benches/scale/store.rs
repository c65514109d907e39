//! What the load generator needs of a store.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, Hash};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use hub_client::WatchPosition;

use crate::clusters::Change;
use crate::processes::Processes;
use crate::table::Column;

/// A step that takes longer has failed.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);

/// A load, with everything signed that it will write.
pub(crate) trait Scenario {
    fn title(&self) -> String;
    async fn run(&self, store: &mut dyn Store, column: &mut Column<'_>) -> Result<()>;
}

/// Three running nodes.
#[tonic::async_trait]
pub(crate) trait Store {
    fn processes(&mut self) -> &mut Processes;
    /// The index of the leading node, once all nodes know it.
    async fn leader(&self) -> Result<usize>;
    /// A client of a cluster, which opens a connection of its own to that node at its first call.
    fn client(&self, cluster: usize, node: usize) -> Result<Arc<dyn Client>>;
}

#[tonic::async_trait]
pub(crate) trait Client: Send + Sync {
    /// One durable transaction.
    async fn write(&self, changes: &[Change]) -> Result<()>;
    async fn renew_lease(&self) -> Result<()>;
    /// Resumes the watch where the mirror is and reports after every message, until the watch fails.
    async fn watch(&self, mirror: &mut Mirror, report: &(dyn Fn(Digest) + Sync)) -> Result<()>;
}

/// The sum of the checksums of a set of values. Each value names its key and serial.
pub(crate) type Digest = u64;

/// A set of exports. It keeps checksums only, or a thousand of them would not fit into memory.
#[derive(Default)]
pub(crate) struct Mirror {
    checksums: HashMap<u64, u32>,
    digest: Digest,
    /// Where the hub's watch resumes.
    pub(crate) position: WatchPosition,
    /// Where etcd's watches of two prefixes resume.
    pub(crate) revisions: [u64; 2],
}

impl Mirror {
    /// `None` deletes.
    pub(crate) fn set(&mut self, key: impl Hash, value: Option<&[u8]>) {
        let key = self.checksums.hasher().hash_one(key);
        let new = value.map(crc32fast::hash);
        let old = match new {
            Some(checksum) => self.checksums.insert(key, checksum),
            None => self.checksums.remove(&key),
        };
        self.digest = self.digest + u64::from(new.unwrap_or(0)) - u64::from(old.unwrap_or(0));
    }

    pub(crate) fn digest(&self) -> Digest {
        self.digest
    }
}

/// Repeats a question to nodes that are still starting.
pub(crate) async fn when_ready<T, F: Future<Output = Result<T>>>(ask: impl Fn() -> F) -> Result<T> {
    let end = Instant::now() + TIMEOUT;
    loop {
        match ask().await {
            Err(_) if Instant::now() < end => tokio::time::sleep(Duration::from_millis(50)).await,
            answer => return answer,
        }
    }
}
