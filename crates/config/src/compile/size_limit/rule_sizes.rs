//! The sizes of compiled rules, kept so that a change of one route does not measure all of them again.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use mesh::model::HttpRule;

use crate::compile::json_size::json_size;

/// By the address of the rule. The weak reference keeps another rule from getting that address.
#[derive(Debug, Default)]
pub(crate) struct RuleSizes(HashMap<usize, (Weak<HttpRule>, usize)>);

impl RuleSizes {
    pub(super) fn of(&mut self, rule: &Arc<HttpRule>) -> usize {
        self.0.entry(Arc::as_ptr(rule).addr()).or_insert_with(|| (Arc::downgrade(rule), json_size(rule))).1
    }

    pub(super) fn forget_unused(&mut self) {
        self.0.retain(|_, (rule, _)| rule.strong_count() > 0);
    }
}
