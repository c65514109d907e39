//! tokio on one thread, with a clock that jumps to the next timer.

use std::cell::Cell;
use std::sync::Once;
use std::task::Poll;

thread_local! {
    static PANICKED: Cell<bool> = const { Cell::new(false) };
}

/// Runs the work; fails if any task panics, also one of openraft that nobody joins.
pub(super) fn block_on<T>(seed: u64, work: impl Future<Output = T>) -> T {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let report = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            PANICKED.set(true);
            report(panic);
        }));
    });
    PANICKED.set(false);
    let mut builder = tokio::runtime::Builder::new_current_thread();
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_be_bytes()));
    #[cfg(not(tokio_unstable))]
    println!("seed {seed} may not repeat; hint: add --cfg tokio_unstable to RUSTFLAGS, as .cargo/config.toml has it");
    let mut work = Box::pin(work);
    let guarded = std::future::poll_fn(move |context| -> Poll<T> {
        assert!(!PANICKED.get(), "a task panicked");
        work.as_mut().poll(context)
    });
    builder.enable_time().start_paused(true).build().unwrap().block_on(guarded)
}
