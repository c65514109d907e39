//! The format of a backup file. Pure.
//!
//! The first line is `isthmus-cluster-backup <format> sha256:<hex>`. The second line is JSON, and has that checksum.

use anyhow::Result;
use hint::Hint;

use super::Backup;

const MAGIC: &str = "isthmus-cluster-backup";
const NOT_TEXT_HINT: &str =
    "pass a file of `hubctl cluster backup` in UTF-8; restore a backup of the hub with `hubctl hub restore`";
/// The format that this build reads and writes.
const FORMAT: u64 = 1;
/// The version of this build.
pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");

impl Backup {
    /// Returns the content of the backup file.
    pub(crate) fn encode(&self) -> Result<String> {
        let json = serde_json::to_string(self)?;
        Ok(format!("{MAGIC} {FORMAT} {}\n{json}\n", identity::root_hash(json.as_bytes())))
    }

    /// Parses a backup file, and runs all checks that need no cluster. Changed line endings and encodings are accepted,
    /// because secret stores and editors may change them.
    pub(crate) fn decode(file: &[u8]) -> Result<Self> {
        let text = text_file::decode(file).map_err(|error| {
            Hint::error(format!("it is not a backup of a cluster: {}", error.message), NOT_TEXT_HINT)
        })?;
        let (header, json) = text.split_once('\n').unwrap_or((&text, ""));
        let mut words = header.split_whitespace();
        if words.next() != Some(MAGIC) {
            let hint = "pass a file of `hubctl cluster backup`; restore saved Secrets with `kubectl create -f`, and a \
                        backup of the hub with `hubctl hub restore`";
            return Err(Hint::error("it is not a backup of a cluster", hint));
        }

        match words.next().and_then(|word| word.parse().ok()) {
            Some(FORMAT) => {}
            Some(format @ FORMAT..) => {
                return Err(newer(&format!("it has format {format}, and this hubctl reads {FORMAT}")));
            }
            _ => return Err(damaged("it has no format version")),
        }

        let json = json.trim();
        if words.next() != Some(identity::root_hash(json.as_bytes()).as_str()) {
            return Err(damaged("its checksum does not match"));
        }

        let backup: Self = serde_json::from_str(json).map_err(|error| damaged(&error.to_string()))?;
        // Reject a backup from a newer release, because this build would silently drop the settings that it does not
        // know.
        if release(&backup.version) > release(VERSION) {
            return Err(newer(&format!("hubctl {} wrote it, and this is {VERSION}", backup.version)));
        }
        backup.ca().and_then(|_| backup.member()).map_err(|error| damaged(&format!("{error:#}")))?;
        Ok(backup)
    }
}

/// The major and the minor number of a version.
fn release(version: &str) -> Vec<u64> {
    version.split('.').take(2).filter_map(|number| number.parse().ok()).collect()
}

fn damaged(why: &str) -> anyhow::Error {
    Hint::error(format!("it is damaged: {why}"), "use another copy of the backup")
}

fn newer(why: &str) -> anyhow::Error {
    Hint::error(why, "use the version of hubctl that wrote the backup, or a newer one")
}
