//! The sizes of compiled rules, kept so that a change of one route does not measure all of them again.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use mesh::model::HttpRule;
use parking_lot::Mutex;

use crate::compile::json_size::json_size;

/// By the address of the rule. The weak reference keeps another rule from getting that address.
type Sizes = HashMap<usize, (Weak<HttpRule>, usize)>;

/// Clones share the sizes.
#[derive(Debug, Clone, Default)]
pub(crate) struct RuleSizes(Arc<Mutex<Sizes>>);

impl RuleSizes {
    pub(super) fn of(&self, rule: &Arc<HttpRule>) -> usize {
        let sizes = &mut *self.0.lock();
        if sizes.len() == sizes.capacity() {
            sizes.retain(|_, (rule, _)| rule.strong_count() > 0);
            sizes.reserve(sizes.len());
        }
        sizes.entry(Arc::as_ptr(rule).addr()).or_insert_with(|| (Arc::downgrade(rule), json_size(rule))).1
    }
}
