//! Whether a refused object was in force before. Where no earlier content was stored, the condition that an agent
//! wrote on the object tells. One that was never in force takes nothing away by being refused.

use serde_json::Value;

/// Ends the refusal of such an object, and so the message of its condition. Later releases look for these words.
const WAS_IN_FORCE: &str = "\nthe object was in force before";

/// The refusal of an object that was in force.
pub(super) fn marked(refusal: String) -> String {
    if is_marked(&refusal) { refusal } else { refusal + WAS_IN_FORCE }
}

pub(super) fn is_marked(refusal: &str) -> bool {
    refusal.ends_with(WAS_IN_FORCE)
}

/// Reads the `status` of an object.
pub(super) fn was_in_force(status: &Value) -> bool {
    let conditions = status["conditions"].as_array().into_iter().flatten();
    let mut own = conditions.filter(|it| it["type"] == "Programmed" || it["type"] == "Valid");
    own.any(|it| it["status"] == "True" || it["reason"] == "Held" || it["message"].as_str().is_some_and(is_marked))
}
