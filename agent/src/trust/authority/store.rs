//! The authority on disk: `state/authority.json`, which appears with the first rotation. It has keys, phase and serial,
//! so one write is one step. `ca/` is a copy for backups and for `hubctl`, and may be one step behind.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hub_client::ca_rotation::{Options, Phase};
use identity::ClusterCa;
use serde::{Deserialize, Serialize};

use super::{Authority, Rotation};
use crate::state::{self, StateError};

#[derive(Serialize, Deserialize)]
struct StoredAuthority {
    ca: String,
    serial: u64,
    rotation: Option<StoredRotation>,
}

#[derive(Serialize, Deserialize)]
struct StoredRotation {
    phase: Phase,
    old_root: String,
    old_expires_at: SystemTime,
    new: String,
    options: Options,
    phase_began_at: SystemTime,
    overlap_began_at: Option<SystemTime>,
}

pub(crate) fn path(data_dir: &Path) -> PathBuf {
    data_dir.join("state/authority.json")
}

/// Loads the authority for an agent that starts with `ca` in `ca/`. A cluster that rejoined ignores its stored
/// authority.
pub(crate) fn restore(data_dir: &Path, ca: ClusterCa) -> Result<Authority, StateError> {
    let root = ca.root_der().to_vec();
    let stored = load(data_dir)?.filter(|stored| stored.roots().contains(&root) || stored.has_replaced(&root));
    Ok(stored.unwrap_or_else(|| Authority::new(ca)))
}

/// Reads the stored authority. Blocks on file I/O.
pub(crate) fn load(data_dir: &Path) -> Result<Option<Authority>, StateError> {
    let path = path(data_dir);
    state::read(&path)?.map(|stored| parse(stored).map_err(|why| state::damaged(&path, &why))).transpose()
}

/// Stores the authority. Blocks on file I/O.
pub(crate) fn save(data_dir: &Path, authority: &Authority) -> Result<(), StateError> {
    let rotation = authority.rotation.as_ref().map(|it| StoredRotation {
        phase: it.phase,
        old_root: STANDARD.encode(&it.old_root),
        old_expires_at: it.old_expires_at,
        new: it.new.to_private_pem(),
        options: it.options,
        phase_began_at: it.phase_began_at,
        overlap_began_at: it.overlap_began_at,
    });
    state::write(
        &path(data_dir),
        &StoredAuthority { ca: authority.ca.to_private_pem(), serial: authority.serial, rotation },
    )
}

fn parse(stored: StoredAuthority) -> Result<Authority, Box<dyn Error>> {
    let rotation = match stored.rotation {
        None => None,
        Some(it) => Some(Rotation {
            phase: it.phase,
            old_root: STANDARD.decode(it.old_root)?,
            old_expires_at: it.old_expires_at,
            new: Arc::new(ClusterCa::from_private_pem(&it.new)?),
            options: it.options,
            phase_began_at: it.phase_began_at,
            overlap_began_at: it.overlap_began_at,
        }),
    };
    Ok(Authority { ca: Arc::new(ClusterCa::from_private_pem(&stored.ca)?), serial: stored.serial, rotation })
}
