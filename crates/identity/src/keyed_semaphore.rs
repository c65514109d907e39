//! A fair semaphore for each key.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::Semaphore;

/// The semaphores of all keys in use; clones share them.
#[derive(Debug)]
pub struct KeyedSemaphore<K> {
    permits_per_key: usize,
    keys: Arc<Mutex<BTreeMap<K, Weak<Semaphore>>>>,
}

impl<K> Clone for KeyedSemaphore<K> {
    fn clone(&self) -> Self {
        Self { permits_per_key: self.permits_per_key, keys: self.keys.clone() }
    }
}

impl<K: Ord> KeyedSemaphore<K> {
    /// Each key has so many permits.
    pub fn new(permits_per_key: usize) -> Self {
        Self { permits_per_key, keys: Arc::default() }
    }

    /// The semaphore of one key. Keys without holders and waiters are removed when another key comes.
    pub fn for_key(&self, key: K) -> Arc<Semaphore> {
        let mut keys = self.keys.lock();
        if let Some(semaphore) = keys.get(&key).and_then(Weak::upgrade) {
            return semaphore;
        }
        keys.retain(|_, semaphore| semaphore.strong_count() > 0);
        let semaphore = Arc::new(Semaphore::new(self.permits_per_key));
        keys.insert(key, Arc::downgrade(&semaphore));
        semaphore
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_key_has_its_own_permits_and_unused_keys_are_removed() {
        let semaphore = KeyedSemaphore::new(1);
        let held = semaphore.for_key("one").try_acquire_owned().unwrap();
        assert!(
            semaphore.for_key("one").try_acquire_owned().is_err()
                && semaphore.for_key("two").try_acquire_owned().is_ok()
        );
        drop(held);
        let _three = semaphore.for_key("three");
        assert_eq!(semaphore.keys.lock().keys().collect::<Vec<_>>(), [&"three"]);
    }
}
