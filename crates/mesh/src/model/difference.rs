//! The difference of two maps.

use std::collections::BTreeMap;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

/// The keys that only one map has, or whose values differ, in order. One pass, without a look-up.
pub fn changed_keys<'a, K: Ord, V: PartialEq>(before: &'a BTreeMap<K, V>, after: &'a BTreeMap<K, V>) -> Vec<&'a K> {
    let mut changed = Vec::new();
    if std::ptr::eq(before, after) {
        return changed;
    }
    let mut after = after.iter().peekable();
    for (key, value) in before {
        while let Some((added, _)) = after.next_if(|(other, _)| *other < key) {
            changed.push(added);
        }
        if after.next_if(|(other, _)| *other == key).is_none_or(|(_, other)| other != value) {
            changed.push(key);
        }
    }
    changed.extend(after.map(|(added, _)| added));
    changed
}

/// The keys that differ between two persistent maps. Structure that the maps share is skipped.
pub fn changed_shared_keys<'a, K: Ord, V: PartialEq>(before: &'a OrdMap<K, V>, after: &'a OrdMap<K, V>) -> Vec<&'a K> {
    let key = |item| match item {
        DiffItem::Add(key, _) | DiffItem::Remove(key, _) | DiffItem::Update { new: (key, _), .. } => key,
    };
    before.diff(after).map(key).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn maps_that_share_most_differ_as_plain_ones_do(
            size in 0..2000_u16,
            edits in proptest::collection::vec((0..2100_u16, proptest::option::of(0..2_u8)), 0..40),
        ) {
            let before: OrdMap<u16, u8> = (0..size).map(|key| (key, 0)).collect();
            let mut after = before.clone();
            for (key, value) in edits {
                after = after.alter(|_| value, key);
            }
            let [old, new] = [&before, &after].map(|map| map.clone().into_iter().collect::<BTreeMap<_, _>>());
            prop_assert_eq!(changed_shared_keys(&before, &after), changed_keys(&old, &new));
        }
    }
}
