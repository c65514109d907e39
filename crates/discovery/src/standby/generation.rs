//! The agent's side of the standby copy. Everything is compressed once for all proxies.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use api::standby::{Layer, Update};
use imbl::OrdMap;
use mesh::model::changed_shared_keys;

use super::{ByName, NO_VERSION, SHARDS, compress, shard_of};
use crate::kind::Kind;
use crate::server::{EncodedResource, RESOURCE_BYTES_MAX, Snapshot};
use crate::types::fnv1a;

/// An update takes no more layers once it has this many bytes. Each stream keeps a buffer as large as its largest
/// message.
const UPDATE_BYTES: usize = 4096;

type Changed<'a> = Vec<(&'a String, Option<&'a Arc<EncodedResource>>)>;

/// The shards of one snapshot. It shares unchanged shards with the previous generation.
#[derive(Debug)]
pub(crate) struct Generation {
    snapshot: Arc<Snapshot>,
    shards: Vec<Arc<Shard>>,
    /// Compressed size of the changes since the previous generation, in bytes.
    pub(crate) changed_bytes: usize,
}

#[derive(Debug)]
struct Shard {
    version: u64,
    resources: BTreeMap<Arc<str>, Arc<EncodedResource>>,
    /// The previous version, and the compressed changes since then.
    changes: Option<(u64, Vec<u8>)>,
    /// All resources, compressed when the first proxy needs them.
    whole: OnceLock<Vec<u8>>,
}

impl Generation {
    /// The first generation.
    pub(crate) fn new(snapshot: Arc<Snapshot>) -> Self {
        let empty = Arc::new(Shard::new(BTreeMap::new()));
        let none = Self { snapshot: Arc::default(), shards: vec![empty; SHARDS], changed_bytes: 0 };
        none.next(Arc::clone(&snapshot)).unwrap_or(Self { snapshot, ..none })
    }

    /// The generation of a later snapshot; `None` if no Service or address differs.
    pub(crate) fn next(&self, snapshot: Arc<Snapshot>) -> Option<Self> {
        let none = OrdMap::new();
        let mut changed: BTreeMap<usize, Changed<'_>> = BTreeMap::new();
        for kind in [Kind::Service, Kind::Address] {
            let [before, after] = [&self.snapshot, &snapshot].map(|of| of.resources.get(&kind).unwrap_or(&none));
            // Like the stream, the copy keeps the last version that a proxy could receive.
            let fits = |name: &&String| after.get(*name).is_none_or(|it| it.bytes.len() <= RESOURCE_BYTES_MAX);
            for name in changed_shared_keys(before, after).into_iter().filter(fits) {
                changed.entry(shard_of(name)).or_default().push((name, after.get(name)));
            }
        }
        if changed.is_empty() {
            return None;
        }
        let (mut shards, mut changed_bytes) = (self.shards.clone(), 0);
        for (index, changed) in changed {
            let shard = shards[index].with(&changed);
            changed_bytes += shard.changes.as_ref().map_or(0, |(_, changes)| changes.len());
            shards[index] = Arc::new(shard);
        }
        Some(Self { snapshot, shards, changed_bytes })
    }

    /// The next message for a proxy that has these versions of the shards, which are updated accordingly. Call it until a
    /// message has a revision.
    pub(crate) fn update_for(&self, versions: &mut Vec<u64>) -> Update {
        versions.resize(SHARDS, NO_VERSION);
        let (mut layers, mut bytes) = (Vec::new(), 0);
        for ((index, shard), known) in (0..).zip(&self.shards).zip(versions) {
            if shard.version == *known {
                continue;
            }
            if bytes >= UPDATE_BYTES {
                return Update { layers, revision: 0 };
            }
            let (base, resources) = match &shard.changes {
                Some((base, changes)) if base == known => (*base, changes.clone()),
                _ => (NO_VERSION, shard.whole().to_vec()),
            };
            bytes += resources.len();
            *known = shard.version;
            layers.push(Layer { shard: index, version: shard.version, base, resources });
        }
        Update { layers, revision: self.snapshot.revision.max(1) }
    }
}

impl Shard {
    fn new(resources: BTreeMap<Arc<str>, Arc<EncodedResource>>) -> Self {
        // A resource contains its name, so the versions identify the content.
        let hash = fnv1a(&resources.values().flat_map(|resource| resource.version.bytes()).collect::<Vec<_>>());
        let version = ((hash >> 64) as u64 ^ hash as u64).max(NO_VERSION + 1);
        Self { version, resources, changes: None, whole: OnceLock::new() }
    }

    fn with(&self, changed: &Changed<'_>) -> Self {
        let mut resources = self.resources.clone();
        for (name, resource) in changed {
            match resource {
                Some(resource) => resources.insert(name.as_str().into(), Arc::clone(resource)),
                None => resources.remove(name.as_str()),
            };
        }
        let changes = (!self.resources.is_empty()).then(|| {
            let bytes = |resource: Option<&Arc<EncodedResource>>| resource.map_or(Vec::new(), |new| new.bytes.clone());
            (self.version, compress(changed.iter().map(|(name, new)| (String::clone(name), bytes(*new))).collect()))
        });
        Self { changes, ..Self::new(resources) }
    }

    fn whole(&self) -> &[u8] {
        let all = || self.resources.iter().map(|(name, resource)| (name.to_string(), resource.bytes.clone()));
        self.whole.get_or_init(|| compress(all().collect::<ByName>()))
    }
}
