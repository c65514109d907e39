//! Reads the recordings and the explained differences. Their README describes the format.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// What `NET.` stands for.
pub(super) const NETWORK: &str = "10.1.0.";

/// The fields of an answer. `null` is the same as an omitted field.
pub(super) type Answer = BTreeMap<String, Value>;

#[derive(Deserialize)]
pub(super) struct Situation {
    #[serde(default)]
    pub(super) objects: Vec<Value>,
    pub(super) requests: Vec<Request>,
}

#[derive(Deserialize)]
pub(super) struct Request {
    pub(super) by: String,
    pub(super) url: String,
    pub(super) to: SocketAddr,
    pub(super) method: Option<String>,
    #[serde(default)]
    pub(super) headers: Vec<String>,
    pub(super) sni: Option<String>,
    pub(super) istio: Answer,
    /// Tokens, timing and the behaviour of the server, which only a fleet can replay.
    #[serde(flatten)]
    pub(super) for_fleet: BTreeMap<String, Value>,
}

/// The answers that Isthmus gives instead of Istio's.
#[derive(Deserialize)]
pub(super) struct Kept {
    requests: Vec<Pinned>,
}

#[derive(Deserialize)]
struct Pinned {
    situation: String,
    request: usize,
    isthmus: Answer,
}

impl Kept {
    pub(super) fn read() -> Self {
        Self { requests: list("kept", "").iter().flat_map(|path| read::<Self>(path).requests).collect() }
    }

    pub(super) fn expected(&self, situation: &str, number: usize, request: &Request) -> Answer {
        let pinned = self.requests.iter().filter(|it| it.situation == situation && it.request == number);
        request.istio.clone().into_iter().chain(pinned.flat_map(|it| it.isthmus.clone())).collect()
    }

    /// Whether the request ends elsewhere than in Istio. The other fields of its answer are then not pinned.
    pub(super) fn has_other_outcome(&self, situation: &str, number: usize) -> bool {
        let mut pinned = self.requests.iter().filter(|it| it.situation == situation && it.request == number);
        pinned.any(|it| it.isthmus.contains_key("status"))
    }
}

pub(super) fn oracle() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../multicluster-tests/istio-oracle")
}

pub(super) fn recordings(prefix: &str) -> Vec<PathBuf> {
    list("recordings", prefix)
}

pub(super) fn situations(path: &Path) -> BTreeMap<String, Situation> {
    read(path)
}

pub(super) fn read<T: DeserializeOwned>(path: &Path) -> T {
    let text = std::fs::read_to_string(path).unwrap().replace("NET.", NETWORK);
    let value: Value = serde_saphyr::from_str(&text).unwrap_or_else(|why| panic!("{}: {why}", path.display()));
    serde_json::from_value(value).unwrap_or_else(|why| panic!("{}: {why}", path.display()))
}

fn list(directory: &str, prefix: &str) -> Vec<PathBuf> {
    let files = std::fs::read_dir(oracle().join(directory)).unwrap().map(Result::unwrap);
    let found: Vec<_> =
        files.filter(|file| file.file_name().to_string_lossy().starts_with(prefix)).map(|file| file.path()).collect();
    assert!(!found.is_empty(), "{directory} has no file {prefix}*");
    found
}
