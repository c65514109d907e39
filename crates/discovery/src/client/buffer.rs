//! Buffers for writing the cache of a gateway, whose routes are megabytes.

use prost::Message;

/// glibc keeps freed blocks of up to 32 MiB in its heaps, and returns larger ones to the kernel (mallopt(3),
/// `M_MMAP_THRESHOLD`).
const ALWAYS_MAPPED: usize = 33 << 20;
/// Smaller buffers are not worth a mapping.
const SMALL_MAX: usize = 64 << 10;

/// An empty buffer whose memory is released when it is dropped. Only the pages that are written to become resident.
pub(super) fn transient() -> Vec<u8> {
    Vec::with_capacity(ALWAYS_MAPPED)
}

/// The same if `length` is large.
pub(super) fn for_length(length: usize) -> Vec<u8> {
    if length > SMALL_MAX { transient() } else { Vec::new() }
}

/// Encodes a message into such a buffer.
pub(super) fn encoded(message: &impl Message) -> Vec<u8> {
    let mut bytes = for_length(message.encoded_len());
    let _a_vector_has_room = message.encode(&mut bytes);
    bytes
}
