//! Claims a `127.<n>.0.0/16` block, so that several fleets can run at once without choosing ports.
//!
//! A claim is a file `<n>` under `$TMPDIR/isthmus-fleets-<uid>`, made with `O_EXCL` under an exclusive lock. It names the
//! fleet's directory, its instance id and the process that claimed it. A claim is stale, and may be taken over, when that
//! process is gone, no process has the instance id, and the fleet has no clusters of kind.
//!
//! Other users and shells can have other directories, so a fleet on loopback also has a [`machine_lock`].

mod machine_lock;

use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use hint::Hint;
use serde::{Deserialize, Serialize};

use crate::layout::Layout;
use crate::process::{PidRecord, processes_of_instance};

/// Second octets that fleets use. 127.0 is in use elsewhere, by resolvers like 127.0.0.53.
const BLOCKS: std::ops::RangeInclusive<u8> = 16..=239;

/// Environment variable that names the directory of claims; set for a `hubctl` that starts itself again inside a user
/// namespace, where it has another user id.
pub const ENV_REGISTRY: &str = "ISTHMUS_FLEETS";

/// A claimed block.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// The second octet.
    pub block: u8,
    /// The fleet's directory.
    pub directory: PathBuf,
    /// The fleet's instance id.
    pub instance: String,
    /// The process that claimed it.
    pub claimant: PidRecord,
}

/// The directory of claims of the calling user.
pub fn registry() -> PathBuf {
    if let Some(registry) = std::env::var_os(ENV_REGISTRY) {
        return PathBuf::from(registry);
    }
    std::env::temp_dir().join(format!("isthmus-fleets-{}", rustix::process::getuid().as_raw()))
}

/// Claims the first free block for a fleet.
pub fn claim(registry: &Path, directory: &Path, instance: &str) -> Result<Claim> {
    claim_first(registry, directory, instance, |_| Ok(true))
}

/// As [`claim`], and also against fleets of other registries, until the fleet is taken down. Needs a tokio runtime.
pub fn claim_for_machine(registry: &Path, directory: &Path, instance: &str) -> Result<Claim> {
    claim_first(registry, directory, instance, |block| machine_lock::acquire(block, instance))
}

fn claim_first(
    registry: &Path,
    directory: &Path,
    instance: &str,
    confirm: impl Fn(u8) -> Result<bool>,
) -> Result<Claim> {
    let _lock = lock(registry)?;
    for block in BLOCKS {
        let Some(claim) = claim_if_free(registry, directory, instance, block)? else { continue };
        if confirm(block)? {
            return Ok(claim);
        }
        std::fs::remove_file(registry.join(block.to_string())).context("cannot give up a claim")?;
    }
    Err(Hint::error("no address block is free", "stop a fleet with `hubctl fleet down`"))
}

/// Claims a given block, for a fleet whose addresses are fixed, such as one that an earlier build created. `None`:
/// another fleet has it.
pub fn claim_block(registry: &Path, directory: &Path, instance: &str, block: u8) -> Result<Option<Claim>> {
    let _lock = lock(registry)?;
    claim_if_free(registry, directory, instance, block)
}

/// The caller holds the lock.
fn claim_if_free(registry: &Path, directory: &Path, instance: &str, block: u8) -> Result<Option<Claim>> {
    let claim =
        Claim { block, directory: directory.to_owned(), instance: instance.to_owned(), claimant: PidRecord::own() };
    let path = registry.join(block.to_string());
    if path.exists() {
        // Nothing writes while the lock is held, so a file that does not parse was truncated by a crash.
        if load(&path).is_some_and(|existing| !is_stale(&existing)) {
            return Ok(None);
        }
        std::fs::remove_file(&path).with_context(|| format!("cannot remove {}", path.display()))?;
    }
    // A fleet of another registry may have the block.
    if machine_lock::is_held(block) {
        return Ok(None);
    }
    let mut file = match OpenOptions::new().write(true).create_new(true).open(&path) {
        Ok(file) => file,
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => return Ok(None),
        Err(error) => return Err(error).with_context(|| format!("cannot claim {}", path.display())),
    };
    file.write_all(&serde_json::to_vec(&claim)?)?;
    Ok(Some(claim))
}

/// Releases a block if this instance still owns it.
pub fn release(registry: &Path, block: u8, instance: &str) -> Result<()> {
    if !registry.exists() {
        return Ok(());
    }
    let _lock = lock(registry)?;
    let path = registry.join(block.to_string());
    if load(&path).is_some_and(|claim| claim.instance == instance) {
        std::fs::remove_file(&path).with_context(|| format!("cannot remove {}", path.display()))?;
    }
    Ok(())
}

/// All claims, including stale ones, by block.
pub fn claims(registry: &Path) -> Vec<Claim> {
    BLOCKS.filter_map(|block| load(&registry.join(block.to_string()))).collect()
}

fn load(path: &Path) -> Option<Claim> {
    serde_json::from_slice(&std::fs::read(path).ok()?).ok()
}

fn is_stale(claim: &Claim) -> bool {
    let has_clusters = Layout::new(&claim.directory).kubeconfig().exists();
    !has_clusters && !claim.claimant.is_alive() && processes_of_instance(&claim.instance).is_empty()
}

/// Opens the registry, which must be ours (its parent may be writable by everyone), and locks it.
fn lock(registry: &Path) -> Result<File> {
    let created = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(registry);
    created.with_context(|| format!("cannot create {}", registry.display()))?;
    let owner = std::fs::symlink_metadata(registry)?;
    if !owner.is_dir() || owner.uid() != rustix::process::getuid().as_raw() {
        let message = format!("{} belongs to another user", registry.display());
        return Err(Hint::error(message, "set TMPDIR to a directory that you own"));
    }
    let file = OpenOptions::new().create(true).truncate(false).write(true).open(registry.join("lock"))?;
    file.lock().context("cannot lock the claims")?;
    Ok(file)
}
