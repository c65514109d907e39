//! The files of a machine.

use std::fs::{self, File, TryLockError};
use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::MemberFile;
use identity::{files, versioned};

use crate::settings::Settings;

const SETTINGS: &str = "machine.json";
const PROCESSES: &str = "processes";
/// The supervisor locks it while it runs.
const RUN_LOCK: &str = "run.lock";

/// The directory with a machine's keys and settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Directory(PathBuf);

impl Directory {
    /// The directory need not exist.
    pub fn new(path: impl AsRef<Path>) -> Result<Self> {
        Ok(Self(std::path::absolute(path)?))
    }

    /// Its absolute path.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// The agent's data directory.
    pub fn agent(&self) -> PathBuf {
        self.0.join("agent")
    }

    /// Where the agent reads the generated objects and the user's policies.
    pub fn manifests(&self) -> PathBuf {
        self.0.join("manifests")
    }

    pub(crate) fn generated_manifests(&self) -> PathBuf {
        self.manifests().join("machine-exports.yaml")
    }

    pub(crate) fn process(&self, name: &str) -> PathBuf {
        self.0.join(PROCESSES).join(name)
    }

    pub(crate) fn credential(&self, process: &str) -> PathBuf {
        self.process(process).join("credential.json")
    }

    pub(crate) fn config(&self, process: &str) -> PathBuf {
        self.process(process).join("config.yaml")
    }

    /// Whether the machine has joined a mesh. A directory that cannot be read may have.
    pub fn has_joined(&self) -> bool {
        self.0.join(SETTINGS).try_exists().unwrap_or(true)
    }

    /// The files that [`Self::load`] reads.
    #[cfg(target_os = "linux")]
    pub(crate) fn loaded_files(&self) -> [PathBuf; 2] {
        [MemberFile::path(&self.agent()), self.0.join(SETTINGS)]
    }

    /// The membership and the settings.
    pub fn load(&self) -> Result<(MemberFile, Settings)> {
        if !self.has_joined() {
            let hint = "run the command that `hubctl token create --machine` prints, or pass --dir";
            return Err(Hint::error(format!("{} belongs to no mesh", self.0.display()), hint));
        }
        Ok((MemberFile::load(&self.agent())?, versioned::read(&self.0.join(SETTINGS))?))
    }

    /// Writes the first settings, after the agent's directory has joined.
    pub fn initialize(&self, change: impl FnOnce(&mut Settings)) -> Result<()> {
        let mut settings = Settings::new(free_network());
        change(&mut settings);
        files::create_private_dir(&self.manifests())?;
        Ok(versioned::write(&self.0.join(SETTINGS), &settings)?)
    }

    /// Changes the settings, unless `change` fails. Commands that run at the same time take turns.
    pub fn update(&self, change: impl FnOnce(&mut Settings) -> Result<()>) -> Result<()> {
        self.load()?;
        let turn = File::open(&self.0)?;
        turn.lock()?;
        let (_, mut settings) = self.load()?;
        change(&mut settings)?;
        Ok(versioned::write(&self.0.join(SETTINGS), &settings)?)
    }

    /// `None` if a supervisor runs.
    pub(crate) fn lock_for_running(&self) -> Result<Option<File>> {
        self.try_run_lock(File::try_lock)
    }

    /// Whether a supervisor runs.
    pub fn is_running(&self) -> Result<bool> {
        Ok(self.try_run_lock(File::try_lock_shared)?.is_none())
    }

    fn try_run_lock(&self, lock: fn(&File) -> Result<(), TryLockError>) -> Result<Option<File>> {
        let file =
            File::create(self.0.join(RUN_LOCK)).with_context(|| format!("cannot write to {}", self.0.display()))?;
        match lock(&file) {
            Ok(()) => Ok(Some(file)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error.into()),
        }
    }

    /// Stops the supervisor, waits for it, and deletes everything but the user's own files.
    pub fn delete(&self) -> Result<()> {
        fs::remove_file(self.0.join(SETTINGS))?;
        File::create(self.0.join(RUN_LOCK))?.lock()?;
        let removed = [
            fs::remove_dir_all(self.agent()),
            fs::remove_dir_all(self.0.join(PROCESSES)),
            fs::remove_file(self.0.join(RUN_LOCK)),
            fs::remove_file(self.generated_manifests()),
            fs::remove_dir(self.manifests()),
        ];
        let is_expected =
            |error: &io::Error| matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::DirectoryNotEmpty);
        let failure = removed.into_iter().filter_map(Result::err).find(|error| !is_expected(error));
        failure.map_or(Ok(()), Err).with_context(|| format!("cannot empty {}", self.0.display()))
    }
}

/// A /24 on loopback that no fleet and no other running member on this machine uses.
fn free_network() -> Ipv4Addr {
    let draw = || Ipv4Addr::new(127, rand::random_range(240..=254), rand::random(), 0);
    // The gateway's address.
    let is_free =
        |it: &Ipv4Addr| TcpListener::bind((Ipv4Addr::from_bits(it.to_bits() + 2), mesh::model::MTLS_PORT)).is_ok();
    std::iter::repeat_with(draw).take(100).find(is_free).unwrap_or_else(draw)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn settings_are_read_however_they_were_saved() {
        let temporary = tempfile::tempdir().unwrap();
        let directory = Directory::new(temporary.path()).unwrap();
        let member = json!({
            "mesh_id": "demo", "cluster": "east", "trust_domain": "east.demo", "hub_trust_domain": "hub.demo",
            "hub_roots_pem": "", "hub_addresses": [],
        });
        files::create_private_dir(&directory.agent()).unwrap();
        std::fs::write(MemberFile::path(&directory.agent()), member.to_string()).unwrap();

        let network = [127, 1, 2, 0].into();
        let text = serde_json::to_string_pretty(&Settings::new(network)).unwrap();
        for bytes in text_file::testing::saved_forms(&text) {
            std::fs::write(temporary.path().join(SETTINGS), bytes).unwrap();
            assert_eq!(directory.load().unwrap().1.network, network);
        }
    }
}
