//! A value derived from a view or a part of it alone, computed once by the code that decides on it.

use std::any::Any;
use std::fmt;
use std::sync::{Arc, OnceLock};

/// Caches one value that decisions compute from a [`View`](super::View) or a part of it, so that the model does not depend on
/// decisions. A published view never changes; a clone, which may be changed, starts empty.
#[derive(Default)]
pub struct Derived(OnceLock<Arc<dyn Any + Send + Sync>>);

impl Derived {
    /// The value, created at first use. All callers of one view must use the same type; another one gets `None`.
    pub(crate) fn get<T: Default + Any + Send + Sync>(&self) -> Option<&T> {
        self.0.get_or_init(|| Arc::new(T::default())).downcast_ref()
    }
}

/// Empty: the copy may be changed.
impl Clone for Derived {
    fn clone(&self) -> Self {
        Self::default()
    }
}

/// Always equal: it is derived from the rest of the view.
impl PartialEq for Derived {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Derived {}

impl fmt::Debug for Derived {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Derived")
    }
}
