//! Buffers that the connections of a thread pass on to each other.

use std::cell::RefCell;

/// The capacity of a buffer in bytes: four TLS records, and what rustls takes at once.
pub(super) const CAPACITY: usize = 64 * 1024;
/// How many unused buffers a thread keeps.
const SPARE_MAX: usize = 4;

thread_local! {
    static SPARE: RefCell<Vec<Vec<u8>>> = const { RefCell::new(Vec::new()) };
}

/// An empty buffer of [`CAPACITY`].
pub(super) fn take() -> Vec<u8> {
    SPARE.with_borrow_mut(Vec::pop).unwrap_or_else(|| Vec::with_capacity(CAPACITY))
}

/// Takes back what [`take`] returned, and leaves a vector without capacity. A buffer that has grown is freed.
pub(super) fn give_back(buffer: &mut Vec<u8>) {
    let mut buffer = std::mem::take(buffer);
    buffer.clear();
    SPARE.with_borrow_mut(|spare| {
        if buffer.capacity() == CAPACITY && spare.len() < SPARE_MAX {
            spare.push(buffer);
        }
    });
}
