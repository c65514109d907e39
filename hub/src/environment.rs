//! What consensus takes from the machine besides storage, network and tokio's clock. The simulation has its own.

use crate::disk::Disk;

/// Wall clock, randomness and free space.
pub(crate) trait Environment: Send + Sync + 'static {
    /// The current time, in Unix milliseconds.
    fn now_ms(&self) -> u64;

    fn random(&self) -> u128;

    /// Why nothing may be written now; `None` if there is space.
    fn disk_full(&self) -> Option<String>;
}

/// The real machine.
pub(crate) struct Machine(pub(crate) Disk);

impl Environment for Machine {
    fn now_ms(&self) -> u64 {
        identity::now_ms()
    }

    fn random(&self) -> u128 {
        rand::random()
    }

    fn disk_full(&self) -> Option<String> {
        self.0.full_reason()
    }
}
