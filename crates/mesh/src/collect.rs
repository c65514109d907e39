//! Builds B-trees with less compiled code.

/// `collect` for a `BTreeMap` or `BTreeSet`.
///
/// `collect` sorts the items first, and compiles that sort again for each call. This inserts them one by one, with code
/// that all trees of a type share. It leaves the nodes of a large tree half empty, so proxies use `collect`.
pub trait CollectTree: Iterator + Sized {
    /// Inserts all items. The last value of a key wins, as with `collect`.
    // `FromIterator` only lets the compiler infer the item type as it does for `collect`.
    fn collect_tree<T: Default + Extend<Self::Item> + FromIterator<Self::Item>>(self) -> T {
        let mut tree = T::default();
        tree.extend(self);
        tree
    }
}

impl<I: Iterator> CollectTree for I {}
