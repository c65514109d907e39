//! A proxy's standby copy. Changes are stored as they arrive, still compressed, and merged only now and then.

use std::sync::{Arc, OnceLock};

use api::standby::{Layer, Update};
use prost::Message;

use super::reserved::Reserved;
use super::{ByName, NO_VERSION, SHARDS, compress, decompress, shard_of};
use crate::client::resource_name::ResourceName;

/// The changes of a shard are merged when they take more than half of its size plus this many bytes.
const CHANGES_SLACK: usize = 256;

/// What the copy knows about a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Lookup {
    /// The encoded resource.
    Found(Vec<u8>),
    /// It is outside the mesh.
    Absent,
    /// The copy is incomplete, or the name may belong to a Service that is newer than the copy.
    Unknown,
}

/// The state of a proxy's standby copy, for metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StandbyStatus {
    /// Whether the proxy has every shard.
    pub(crate) complete: bool,
    /// The agent's revision at the last change of a Service or an address.
    pub(crate) revision: u64,
    /// Compressed size.
    pub(crate) bytes: usize,
}

/// A layer does not fit the copy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the update of shard {0} does not apply to this proxy's standby copy")]
pub(crate) struct Mismatch(u32);

/// The copy. Clones share the shards.
#[derive(Debug, Clone, Default)]
pub(crate) struct StandbyCopy {
    revision: u64,
    /// Empty until the first layer arrives.
    shards: Vec<Option<Arc<Shard>>>,
    /// Derived from all shards when a lookup first misses; `None` inside if a shard is missing or damaged.
    reserved: OnceLock<Option<Reserved>>,
}

#[derive(Debug, Clone)]
struct Shard {
    version: u64,
    /// The whole shard, followed by changes.
    layers: Vec<Arc<[u8]>>,
}

impl StandbyCopy {
    /// The version of each shard.
    pub(crate) fn versions(&self) -> Vec<u64> {
        self.shards.iter().map(|shard| shard.as_ref().map_or(NO_VERSION, |shard| shard.version)).collect()
    }

    pub(crate) fn status(&self) -> StandbyStatus {
        let layers = self.shards.iter().flatten().flat_map(|shard| &shard.layers);
        StandbyStatus {
            complete: self.shards.iter().flatten().count() == SHARDS,
            revision: self.revision,
            bytes: layers.map(|layer| layer.len()).sum(),
        }
    }

    /// Applies a message. After an error the shard concerned is missing, so the agent sends it whole on the next stream.
    pub(crate) fn apply(&mut self, update: Update) -> Result<(), Mismatch> {
        self.shards.resize(SHARDS, None);
        self.reserved = OnceLock::new();
        for Layer { shard: index, version, base, resources } in update.layers {
            let slot = self.shards.get_mut(index as usize).ok_or(Mismatch(index))?;
            let mut layers = match slot.take() {
                _ if base == NO_VERSION => Vec::new(),
                Some(shard) if shard.version == base => Arc::unwrap_or_clone(shard).layers,
                _ => return Err(Mismatch(index)),
            };
            layers.push(resources.into());
            *slot = Some(Arc::new(Shard { version, layers }.compacted().ok_or(Mismatch(index))?));
        }
        if update.revision != 0 {
            self.revision = update.revision;
        }
        Ok(())
    }

    pub(crate) fn lookup(&self, resource: &ResourceName) -> Lookup {
        let name = resource.name();
        let shard = self.shards.get(shard_of(&name)).and_then(Option::as_deref);
        let Some(mut resources) = shard.and_then(Shard::merged) else { return Lookup::Unknown };
        if let Some(found) = resources.remove(&name) {
            return Lookup::Found(found);
        }
        match self.reserved.get_or_init(|| self.read_reserved()) {
            Some(reserved) if !reserved.contains(resource) => Lookup::Absent,
            _ => Lookup::Unknown,
        }
    }

    fn read_reserved(&self) -> Option<Reserved> {
        let mut reserved = Reserved::default();
        for shard in &self.shards {
            for (_, bytes) in shard.as_ref()?.merged()?.iter().filter(|(name, _)| name.contains('/')) {
                reserved.add(&api::discovery::Service::decode(&bytes[..]).ok()?);
            }
        }
        Some(reserved)
    }

    /// The message that restores the copy when it is applied to an empty one.
    pub(crate) fn export(&self) -> Update {
        let mut layers = Vec::new();
        for (index, shard) in (0..).zip(&self.shards).filter_map(|(index, shard)| Some((index, shard.as_ref()?))) {
            for (position, layer) in shard.layers.iter().enumerate() {
                let base = if position == 0 { NO_VERSION } else { shard.version };
                layers.push(Layer { shard: index, version: shard.version, base, resources: layer.to_vec() });
            }
        }
        Update { layers, revision: self.revision }
    }
}

impl Shard {
    /// All resources; `None` if a layer is damaged.
    fn merged(&self) -> Option<ByName> {
        let mut resources = ByName::new();
        for layer in &self.layers {
            resources.extend(decompress(layer)?);
        }
        resources.retain(|_, bytes| !bytes.is_empty());
        Some(resources)
    }

    /// Merges the layers if the changes have become large; `None` if a layer is damaged.
    fn compacted(self) -> Option<Self> {
        let (whole, changes) = self.layers.split_first()?;
        if changes.iter().map(|layer| layer.len()).sum::<usize>() <= whole.len() / 2 + CHANGES_SLACK {
            return Some(self);
        }
        Some(Self { version: self.version, layers: vec![compress(self.merged()?).into()] })
    }
}
