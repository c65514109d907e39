//! Tells an installation of a member from its copies, by what no backup and no disk image contains (ADR 42).

mod own;

use std::path::{Path, PathBuf};
use std::time::Duration;

use api::hub::Instance;
pub use own::{Fence, OwnInstance, Standing, Verdict};
use serde::{Deserialize, Serialize};

/// The gRPC metadata in which a member's calls name its instance.
pub const INSTANCE_HEADER: &str = "isthmus-instance";

/// Tells an instance from a snapshot of its etcd or memory, which has the same surroundings.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lineage {
    /// The number of checkpoints that the instance has stored.
    #[serde(rename = "mark_count")]
    pub checkpoint_count: u64,
    /// When the instance stored its last checkpoint, in Unix nanoseconds.
    #[serde(rename = "marked_at_ns")]
    pub checkpoint_at_ns: u64,
    /// When it learned that it may come from a snapshot.
    pub branched_at_ns: Option<u64>,
}

impl Lineage {
    /// How often a cluster on Kubernetes stores a checkpoint.
    pub const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(60);
    /// How often an agent with a data directory stores a checkpoint. The interval is long, because only a clone of the
    /// machine's memory has the same instance ID, and because the disk may be an SD card.
    pub const CHECKPOINT_INTERVAL_IN_DIRECTORY: Duration = Duration::from_secs(3600);

    /// Where the agent stores it.
    pub fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("state/lineage.json")
    }

    /// The instance with this lineage in these surroundings.
    pub fn instance(&self, surroundings: &Instance) -> Instance {
        let Some(branch) = self.branched_at_ns else { return surroundings.clone() };
        let since = mesh::request::rfc3339(Duration::from_nanos(branch));
        Instance {
            id: id_of(&format!("{}/{branch}", surroundings.id)),
            description: format!("{}, with a new ID since {since}", surroundings.description),
        }
    }
}

/// The instance whose agent has this data directory. It changes with each boot.
pub fn instance_in_directory(data_dir: &Path) -> Instance {
    let of_kernel = |name: &str| std::fs::read_to_string(Path::new("/proc/sys/kernel").join(name)).unwrap_or_default();
    let path = data_dir.canonicalize().unwrap_or_else(|_| data_dir.to_owned());
    // A container has another path for a directory than its host, and two containers can have the same for two.
    #[cfg(unix)]
    let place = {
        use std::os::unix::fs::MetadataExt as _;
        path.metadata().map(|it| format!("{}/{}", it.dev(), it.ino())).unwrap_or_default()
    };
    #[cfg(not(unix))]
    let place = path.display().to_string();
    let description = format!("{}:{}", of_kernel("hostname").trim(), path.display());
    Instance { id: id_of(&(of_kernel("random/boot_id") + &place)), description }
}

/// The instance in the cluster whose namespace `kube-system` has this UID and time of creation.
pub fn instance_on_kubernetes(uid: &str, created: &str) -> Instance {
    Instance { id: id_of(uid), description: format!("Kubernetes cluster {uid}, created {created}") }
}

fn id_of(source: &str) -> String {
    identity::hex(&identity::sha256(source.as_bytes())[..6])
}
