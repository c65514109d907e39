//! The size of configuration as proxies receive it.

use std::io;

/// The bytes of a value in a document. The value is not copied, because it may be far too large.
pub(crate) fn json_size(value: &impl serde::Serialize) -> usize {
    let mut counter = Counter(0);
    // Neither the counter nor a type of the model can fail.
    let _infallible = serde_json::to_writer(&mut counter, value);
    counter.0
}

struct Counter(usize);

impl io::Write for Counter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
