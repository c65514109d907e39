//! Keeps the rules of a proxy small, because a gateway can have thousands.

use serde::{Deserialize, Deserializer};

/// Reads a list without spare capacity. A growing list reserves four elements, and most lists of a rule have one.
pub(super) fn list<'de, D: Deserializer<'de>, T: Deserialize<'de>>(reader: D) -> Result<Vec<T>, D::Error> {
    let mut list = Vec::deserialize(reader)?;
    list.shrink_to_fit();
    Ok(list)
}
