//! Whether a rejected object was in effect before. Where no earlier content was stored, the condition that an agent
//! wrote on the object tells. One that was never in effect takes nothing away by being rejected.

use serde_json::Value;

/// Ends the rejection of such an object, and so the message of its condition. Later releases look for these words.
const WAS_IN_FORCE: &str = "\nthe object was in force before";

/// Marks a rejection message as belonging to an object that was previously in effect.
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
