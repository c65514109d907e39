//! Fewer system calls on connections that many requests share: [`Corked`] above TLS, [`ReadAhead`] below it.
//!
//! Neither holds a buffer while its connection is quiet.

mod corked;
mod read_ahead;
mod spare_buffers;

pub(crate) use corked::Corked;
pub use read_ahead::ReadAhead;

/// Lets each of glibc's heaps keep 2 MiB that are free. Call it at the start of a process that relays bulk: the heap would
/// shrink and grow with every window of a flow, a page fault for each 4 KiB.
pub fn raise_trim_threshold() {
    // The threshold becomes twice the largest mapped block that was freed (mallopt(3), M_MMAP_THRESHOLD). No page is touched.
    drop(std::hint::black_box(Vec::<u8>::with_capacity(1 << 20)));
}
