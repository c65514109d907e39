//! Values that all requests of a connection derive alike from the view.

use std::sync::{Arc, Weak};

use mesh::model::View;
use parking_lot::Mutex;

/// The last value that was made from a view and a key. It does not keep the view alive.
#[derive(Debug)]
pub struct PerView<K, V>(Mutex<Option<(Weak<View>, K, V)>>);

impl<K, V> Default for PerView<K, V> {
    fn default() -> Self {
        Self(Mutex::new(None))
    }
}

impl<K: PartialEq + Clone, V: Clone> PerView<K, V> {
    /// The value for this view and key; `make` must depend on nothing else that changes.
    pub fn get(&self, view: &Arc<View>, key: &K, make: impl FnOnce() -> V) -> V {
        let mut last = self.0.lock();
        // The weak reference keeps the address from being used for another view.
        last.take_if(|(of, known, _)| of.as_ptr() != Arc::as_ptr(view) || known != key);
        last.get_or_insert_with(|| (Arc::downgrade(view), key.clone(), make())).2.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_made_again_for_another_view_or_key() {
        let (kept, view) = (PerView::default(), Arc::new(View::default()));
        assert_eq!([kept.get(&view, &'a', || 1), kept.get(&view, &'a', || 2), kept.get(&view, &'b', || 3)], [1, 1, 3]);
        drop(view);
        assert_eq!(kept.get(&Arc::default(), &'b', || 4), 4);
    }
}
