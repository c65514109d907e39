//! JSON files that older and newer releases read too.
//!
//! * A file without `version` has version 1, and 1 is not written.
//! * A release may add fields that an older one can do without. They are accepted here, and kept when the file is replaced.
//!   The types therefore have no `deny_unknown_fields`.
//! * Any other change raises `version`. Such a file is neither read nor replaced.

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::files::{self, FileError};

/// The version that this build reads and writes.
pub const VERSION: u64 = 1;

/// Why the content of a file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    /// It is not JSON, or not that of this kind of file.
    #[error(transparent)]
    Malformed(#[from] serde_json::Error),
    /// A newer release wrote it, with this version.
    #[error(
        "version: found {0}, but this build supports up to {VERSION}\nhint: run the newer release that wrote the \
         file, or restore a copy from before the upgrade"
    )]
    Newer(u64),
}

/// Why a file cannot be read or replaced.
#[derive(Debug, thiserror::Error)]
pub enum VersionedError {
    /// The operating system returned an error.
    #[error(transparent)]
    File(#[from] FileError),
    /// Its content is of no use.
    #[error("{} cannot be used", path.display())]
    Format {
        /// The path of the file.
        path: PathBuf,
        /// The reason why the file cannot be used.
        source: FormatError,
    },
}

impl VersionedError {
    /// Whether the file is simply not there.
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::File(error) if error.is_not_found())
    }
}

/// Reads a file.
pub fn read<T: DeserializeOwned>(path: &Path) -> Result<T, VersionedError> {
    decode(&read_bytes(path)?).map_err(|source| VersionedError::Format { path: path.to_owned(), source })
}

/// Creates or replaces a file as [`files::write_private`] does, by the rules of [`encode`].
pub fn write<T: Serialize + DeserializeOwned>(path: &Path, value: &T) -> Result<(), VersionedError> {
    let previous = match read_bytes(path) {
        Err(error) if error.is_not_found() => None,
        other => Some(other?),
    };
    let json = encode(value, previous.as_deref());
    let json = json.map_err(|source| VersionedError::Format { path: path.to_owned(), source })?;
    Ok(files::write_private(path, format!("{json:#}\n").as_bytes())?)
}

/// Parses the content of a file.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, FormatError> {
    let text = text_file::decode(bytes).map_err(<serde_json::Error as serde::de::Error>::custom)?;
    check_version(text.as_bytes())?;
    Ok(serde_json::from_str(&text)?)
}

/// What replaces the content `previous`: the value, and each field that `T` does not know if the object that had it is
/// still there. Objects in lists have no name by which to tell that, so their unknown fields are dropped. Malformed content
/// is replaced whole.
pub fn encode<T: Serialize + DeserializeOwned>(value: &T, previous: Option<&[u8]>) -> Result<Value, FormatError> {
    let mut next = serde_json::to_value(value)?;
    let Some(previous) = previous else { return Ok(next) };
    let previous = text_file::decode_lossy(previous);
    let previous = previous.as_bytes();

    check_version(previous)?;
    let unknown = unknown_fields::<T>(previous);
    if !unknown.is_empty() {
        let previous: Value = serde_json::from_slice(previous).unwrap_or_default();
        for keys in unknown {
            copy_field(&previous, &mut next, &keys);
        }
    }
    Ok(next)
}

fn read_bytes(path: &Path) -> Result<Vec<u8>, FileError> {
    std::fs::read(path).map_err(|source| FileError { action: "read", path: path.to_owned(), source })
}

fn check_version(bytes: &[u8]) -> Result<(), FormatError> {
    #[derive(Deserialize)]
    struct Header {
        version: u64,
    }
    // serde would take the list `[2]` for a header too.
    let is_object = bytes.trim_ascii_start().starts_with(b"{");
    match serde_json::from_slice(bytes) {
        Ok(Header { version }) if is_object && version > VERSION => Err(FormatError::Newer(version)),
        _ => Ok(()),
    }
}

/// For each field that `T` ignores, the keys that lead to it.
fn unknown_fields<T: DeserializeOwned>(bytes: &[u8]) -> Vec<Vec<String>> {
    let mut unknown = Vec::new();
    let json = &mut serde_json::Deserializer::from_slice(bytes);
    let parsed: Result<T, _> = serde_ignored::deserialize(json, |path| unknown.extend(keys_of(&path)));
    unknown.retain(|keys| parsed.is_ok() && keys != &["version"]);
    unknown
}

fn keys_of(path: &serde_ignored::Path<'_>) -> Option<Vec<String>> {
    use serde_ignored::Path as Step;
    match path {
        Step::Root => Some(Vec::new()),
        Step::Map { parent, key } => Some([keys_of(parent)?, vec![key.clone()]].concat()),
        Step::Some { parent } | Step::NewtypeStruct { parent } => keys_of(parent),
        Step::Seq { .. } | Step::NewtypeVariant { .. } => None,
    }
}

fn copy_field(from: &Value, to: &mut Value, keys: &[String]) {
    let (Some((key, rest)), Some(to)) = (keys.split_first(), to.as_object_mut()) else { return };
    let Some(from) = from.get(key) else { return };
    if rest.is_empty() {
        to.entry(key.as_str()).or_insert_with(|| from.clone());
    } else if let Some(to) = to.get_mut(key) {
        copy_field(from, to, rest);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;

    #[derive(Debug, Default, Serialize, Deserialize)]
    struct Stored {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        serial: Option<u64>,
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        members: BTreeMap<String, Stored>,
    }

    #[test]
    fn unknown_fields_stay_and_what_was_removed_does_not_come_back() {
        let members = json!({"east": {"serial": 1, "zone": "a"}, "west": {"zone": "b"}});
        let previous = json!({"version": 1, "serial": 7, "later": [1], "members": members}).to_string();
        let mut stored: Stored = decode(previous.as_bytes()).unwrap();
        stored.serial = None;
        stored.members.remove("west");
        stored.members.get_mut("east").unwrap().serial = Some(2);
        let next = encode(&stored, Some(previous.as_bytes())).unwrap();
        assert_eq!(next, json!({"later": [1], "members": {"east": {"serial": 2, "zone": "a"}}}));
    }

    #[test]
    fn a_file_saved_on_windows_is_read_and_replaced_like_any_other() {
        for file in text_file::testing::saved_forms("{\n\"serial\": 7, \"later\": 1}\n") {
            let stored: Stored = decode(&file).unwrap();
            assert_eq!(encode(&stored, Some(&file)).unwrap(), json!({"serial": 7, "later": 1}));
        }
        for file in text_file::testing::saved_forms(r#"{"version": 2}"#) {
            assert!(matches!(encode(&Stored::default(), Some(&file)), Err(FormatError::Newer(2))));
        }

        let error = decode::<Stored>(b"{\"a\": \"\xfc\"}").unwrap_err();
        assert_eq!(error.to_string(), "line 1 is not UTF-8\nhint: save the file as UTF-8");
    }

    #[test]
    fn a_newer_version_is_neither_read_nor_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let (path, newer) = (dir.path().join("a.json"), r#"{"serial": "no number any more", "version": 2}"#);
        std::fs::write(&path, newer).unwrap();
        for error in [read::<Stored>(&path).unwrap_err(), write(&path, &Stored::default()).unwrap_err()] {
            assert!(matches!(error, VersionedError::Format { source: FormatError::Newer(2), .. }), "{error:?}");
        }
        assert_eq!(std::fs::read_to_string(&path).unwrap(), newer);
        assert_eq!(decode::<Vec<u64>>(b"[2]").unwrap(), [2], "a list has no version");
    }

    #[test]
    fn a_missing_or_malformed_file_is_written_without_a_version() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.json");
        assert!(read::<Stored>(&path).unwrap_err().is_not_found());
        for _ in ["missing", "malformed"] {
            write(&path, &Stored { serial: Some(1), ..Stored::default() }).unwrap();
            assert_eq!(read::<Value>(&path).unwrap(), json!({"serial": 1}));
            std::fs::write(&path, r#"{"later": 1, "ser"#).unwrap();
        }
    }
}
