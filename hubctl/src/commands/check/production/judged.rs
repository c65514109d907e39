//! The result of one item of `hubctl check --production`.

use crate::commands::check::probe::Verdict;

/// The verdict on an item, and a description of what was observed.
pub(super) type Judged = (Verdict, String);

/// Returns a passing verdict if `is_met` is true, and otherwise a failure with the hint.
pub(super) fn require(is_met: bool, seen: String, hint: &str) -> Judged {
    if is_met { (Verdict::Ok, seen) } else { (Verdict::Fail, format!("{seen}; hint: {hint}")) }
}
