//! Latency budgets, which hold only while a test has the machine to itself.

use std::time::Duration;

/// Set by the tiers that need an idle machine: `cargo timed`, `cargo netns` and `kind.sh`.
const BUDGETS_VARIABLE: &str = "ISTHMUS_LATENCY_BUDGETS";

/// Prints a latency with its budget. In a tier that runs one test at a time, fails if the latency is over the budget.
///
/// Otherwise the machine may be busy, so the caller's other assertions check the outcome alone.
#[track_caller]
pub fn check_latency(what: &str, latency: Duration, budget: Duration) {
    println!("{what}: {latency:.1?} of a budget of {budget:.1?}");
    let enforced = std::env::var_os(BUDGETS_VARIABLE).is_some();
    assert!(latency <= budget || !enforced, "{what}: {latency:?} is over the budget of {budget:?}");
}
