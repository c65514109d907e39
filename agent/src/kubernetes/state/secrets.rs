//! The form of the Secrets: from files to objects and back. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::CollectTree as _;
use serde::{Deserialize, Serialize};

use super::content;
use super::error::SecretsError;

/// Label of the Secrets with the agent's files; its value is `file` or `piece`.
pub(super) const STATE_LABEL: &str = "isthmus.dev/agent-state";
/// Keys of their data.
const INDEX: &str = "index.json";
const CONTENT: &str = "content.deflate";
/// A piece that no index names may be one that another agent is about to name. After this time it is not.
const UNUSED_AFTER: Duration = Duration::from_secs(3600);

/// What a file consists of.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Index {
    /// Path of the file, relative to `data_dir`.
    pub(super) file: String,
    /// Hash of the whole content.
    pub(super) digest: String,
    /// The process that wrote it.
    pub(super) writer: String,
    /// Where the content is, in order; empty if it is in the same Secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) pieces: Vec<Piece>,
}

/// A piece of a large file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Piece {
    /// Name of the file's Secret.
    pub(super) name: String,
    /// Hash of its content.
    pub(super) digest: String,
}

/// A file as it is in the cluster.
#[derive(Debug)]
pub(super) struct StoredFile {
    pub(super) resource_version: Option<String>,
    pub(super) index: Index,
    pub(super) content: Vec<u8>,
}

impl Index {
    /// The index of a new content, still without pieces.
    pub(super) fn new(file: &str, content: &[u8], writer: &str) -> Self {
        Self { file: file.to_owned(), digest: digest(content), writer: writer.to_owned(), pieces: Vec::new() }
    }
}

/// Hash of a content.
pub(super) fn digest(content: &[u8]) -> String {
    identity::root_hash(content)
}

/// The Secret of a file: `state/imports.json` is in `agent-state-imports`, `hub.json` in `agent-state-data-hub`.
pub(super) fn name(file: &str) -> String {
    let file = file.strip_suffix(".json").unwrap_or(file);
    match file.strip_prefix("state/") {
        Some(state) => format!("agent-state-{state}"),
        None => format!("agent-state-data-{file}"),
    }
}

/// The Secret with the index of a file, and with its content if that is in one piece.
pub(super) fn file(index: &Index, whole: Option<Vec<u8>>, resource_version: Option<String>) -> Secret {
    // Text and lists of text always serialise.
    let mut data = BTreeMap::from([(INDEX.to_owned(), ByteString(serde_json::to_vec(index).unwrap_or_default()))]);
    data.extend(whole.map(|content| (CONTENT.to_owned(), ByteString(content))));
    let mut secret = secret(name(&index.file), Some("file"), data);
    secret.metadata.resource_version = resource_version;
    secret
}

/// The Secret of a new piece. It has a name of its own, so that nobody else writes or deletes it.
pub(super) fn piece(file: &str, content: Vec<u8>) -> Secret {
    let name = format!("{}-{:016x}", name(file), rand::random::<u64>());
    let data = BTreeMap::from([(CONTENT.to_owned(), ByteString(content))]);
    Secret { immutable: Some(true), ..secret(name, Some("piece"), data) }
}

/// The data of a Secret as texts.
pub(crate) fn texts_of_secret(secret: Secret) -> BTreeMap<String, String> {
    secret
        .data
        .into_iter()
        .flatten()
        .map(|(key, value)| (key, text_file::decode_lossy(&value.0).into_owned()))
        .collect_tree()
}

/// A Secret of the agent that is not a file, such as that of the CA.
pub(crate) fn secret_of_texts(name: &str, texts: BTreeMap<String, String>) -> Secret {
    let data = texts.into_iter().map(|(key, text)| (key, ByteString(text.into_bytes()))).collect_tree();
    secret(name.to_owned(), None, data)
}

fn secret(name: String, state: Option<&str>, data: BTreeMap<String, ByteString>) -> Secret {
    let mut labels = BTreeMap::from([
        ("app.kubernetes.io/part-of".to_owned(), "isthmus".to_owned()),
        ("app.kubernetes.io/managed-by".to_owned(), "isthmus-agent".to_owned()),
    ]);
    labels.extend(state.map(|state| (STATE_LABEL.to_owned(), state.to_owned())));
    let metadata = ObjectMeta { name: Some(name), labels: Some(labels), ..ObjectMeta::default() };
    Secret { metadata, data: Some(data), type_: Some("Opaque".to_owned()), ..Secret::default() }
}

/// The pieces that the indexes name.
pub(super) fn piece_names(secrets: &[Secret]) -> BTreeSet<String> {
    secrets.iter().filter_map(index).flat_map(|index| index.pieces).map(|piece| piece.name).collect_tree()
}

/// The pieces that no index names any more.
pub(super) fn unused_pieces(secrets: &[Secret], now: SystemTime) -> Vec<String> {
    let used = piece_names(secrets);
    let is_old = |secret: &Secret| {
        let created = secret.metadata.creation_timestamp.as_ref().map(|time| SystemTime::from(time.0));
        created.is_some_and(|created| now.duration_since(created).is_ok_and(|age| age > UNUSED_AFTER))
    };
    let unused = secrets.iter().filter(|secret| index(secret).is_none() && is_old(secret));
    unused.filter_map(|secret| secret.metadata.name.clone()).filter(|name| !used.contains(name)).collect()
}

/// The files that the Secrets contain.
pub(super) fn files(secrets: &[Secret]) -> Result<Vec<StoredFile>, SecretsError> {
    let by_name: BTreeMap<&str, &Secret> =
        secrets.iter().filter_map(|secret| Some((secret.metadata.name.as_deref()?, secret))).collect_tree();
    let file = |(name, secret): (&&str, &&Secret)| Some(read(name, secret, index(secret)?, &by_name));
    by_name.iter().filter_map(file).collect()
}

/// The index in the Secret of a file.
pub(super) fn index(secret: &Secret) -> Option<Index> {
    serde_json::from_slice(&secret.data.as_ref()?.get(INDEX)?.0).ok()
}

fn read(name: &str, secret: &Secret, index: Index, all: &BTreeMap<&str, &Secret>) -> Result<StoredFile, SecretsError> {
    let damaged = |why: String| SecretsError::Damaged { secret: name.to_owned(), why };
    let text = |secret: Option<&Secret>, name: &str| {
        let bytes = secret.and_then(|secret| secret.data.as_ref()?.get(CONTENT));
        let bytes = bytes.ok_or_else(|| damaged(format!("the content in {name} is missing")))?;
        content::decompress(&bytes.0).map_err(|error| damaged(format!("the content in {name}: {error}")))
    };
    let mut content = Vec::new();
    if index.pieces.is_empty() {
        content = text(Some(secret), name)?;
    }
    for piece in &index.pieces {
        content.extend(text(all.get(piece.name.as_str()).copied(), &piece.name)?);
    }
    if digest(&content) != index.digest {
        return Err(damaged("its content does not match its index".to_owned()));
    }
    Ok(StoredFile { resource_version: secret.metadata.resource_version.clone(), index, content })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_file_has_a_secret_of_its_own() {
        let names = ["hub.json", "join-request", "state/hub.json", "state/imports.json"].map(name);
        let expected =
            ["agent-state-data-hub", "agent-state-data-join-request", "agent-state-hub", "agent-state-imports"];
        assert_eq!(names, expected);
    }

    #[test]
    fn a_damaged_secret_is_named() {
        let index = Index::new("state/imports.json", b"{}", "w");
        let whole = |text: &[u8]| Some(content::compress(text).expect("compressed"));
        let good = file(&index, whole(b"{}"), Some("7".to_owned()));
        let read = files(std::slice::from_ref(&good)).expect("readable");
        assert_eq!((read[0].content.as_slice(), read[0].resource_version.as_deref()), (b"{}".as_slice(), Some("7")));
        let lost =
            Index { pieces: vec![Piece { name: "agent-state-imports-1".into(), digest: "x".into() }], ..index.clone() };
        let cases = [
            (file(&index, whole(b"[]"), None), "its content does not match its index"),
            (file(&index, None, None), "the content in agent-state-imports is missing"),
            (file(&index, Some(b"no deflate".to_vec()), None), "the content in agent-state-imports: "),
            (file(&lost, None, None), "the content in agent-state-imports-1 is missing"),
        ];
        for (secret, expected) in cases {
            let error = files(&[secret]).expect_err(expected).to_string();
            assert!(error.contains(expected) && error.contains("isthmus-system/agent-state-imports"), "{error}");
            assert!(error.contains("\nhint: "), "{error}");
        }
    }

    #[test]
    fn a_piece_is_unused_when_nobody_has_named_it_for_an_hour() {
        let created = |age: u64, secret: Secret| -> Secret {
            let mut value = serde_json::to_value(secret).expect("a value");
            let time = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000 - age);
            let time = k8s_openapi::jiff::Timestamp::try_from(time).expect("a time");
            value["metadata"]["creationTimestamp"] = time.to_string().into();
            serde_json::from_value(value).expect("a Secret")
        };
        let [used, old, new] = [7200, 7200, 60].map(|age| created(age, piece("state/imports.json", Vec::new())));
        let name = |secret: &Secret| secret.metadata.name.clone().expect("a name");
        let pieces = vec![Piece { name: name(&used), digest: String::new() }];
        let index = Index { pieces, ..Index::new("state/imports.json", b"", "w") };
        let all = [created(7200, file(&index, None, None)), used, old.clone(), new];
        assert_eq!(unused_pieces(&all, SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000)), [name(&old)]);
    }
}
