//! The standby copy: every Service and Address resource, kept compressed by each sidecar and each ingress and egress
//! gateway, and read only while the agent does not answer (ADR 16).
//!
//! Resources are spread over [`SHARDS`] shards by name, so a lookup decompresses one shard, and a proxy that reconnects
//! receives only the shards that differ. This module has no I/O: [`Generation`] is the agent's side, [`StandbyCopy`] the
//! proxy's.

mod copy;
mod generation;
mod reserved;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io::Read;

use api::standby::Resources;
use flate2::Compression;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use prost::Message;

pub(crate) use copy::{Lookup, StandbyCopy, StandbyStatus};
pub(crate) use generation::Generation;

use crate::types::fnv1a;

/// The number of shards. It is part of the protocol.
pub(crate) const SHARDS: usize = 256;
/// The version of a shard that a proxy does not have.
const NO_VERSION: u64 = 0;
/// Limit of a decompressed layer in bytes, so that a damaged cache file cannot exhaust memory.
const LAYER_MAX: u64 = 64 << 20;

/// Encoded resources by name. In a layer of changes, an empty value removes the resource.
type ByName = BTreeMap<String, Vec<u8>>;

fn shard_of(name: &str) -> usize {
    fnv1a(name.as_bytes()).to_le_bytes().into_iter().fold(0, |folded, byte| folded ^ byte).into()
}

fn compress(by_name: ByName) -> Vec<u8> {
    let encoded = Resources { by_name }.encode_to_vec();
    // An encoder clears 300 KiB when it starts, and would save little here. This is one stored block (RFC 1951, 3.2.4).
    if let Ok(length) = u8::try_from(encoded.len()) {
        return [&[1, length, 0, !length, !0], &encoded[..]].concat();
    }
    let mut compressed = Vec::new();
    // Reading from memory cannot fail.
    let _infallible = DeflateEncoder::new(&encoded[..], Compression::default()).read_to_end(&mut compressed);
    compressed.shrink_to_fit();
    compressed
}

/// `None` if the bytes are damaged.
fn decompress(compressed: &[u8]) -> Option<ByName> {
    let mut encoded = Vec::new();
    DeflateDecoder::new(compressed).take(LAYER_MAX).read_to_end(&mut encoded).ok()?;
    Some(Resources::decode(&encoded[..]).ok()?.by_name)
}
