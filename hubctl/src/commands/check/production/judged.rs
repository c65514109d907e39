//! The result of one item of `hubctl check --production`.

use crate::commands::check::probe::Verdict;

/// The verdict, and what was seen.
pub(super) type Judged = (Verdict, String);

/// An item that fails unless it is met.
pub(super) fn require(is_met: bool, seen: String, hint: &str) -> Judged {
    if is_met { (Verdict::Ok, seen) } else { (Verdict::Fail, format!("{seen}; hint: {hint}")) }
}
