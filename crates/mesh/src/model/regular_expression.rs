//! Regular expressions of users: checked in time proportional to their length, and compiled only when they are matched.
//!
//! A few bytes can take seconds to compile. The agent therefore never compiles one, and a proxy compiles only those whose
//! [cost](cost) is within the limit, once for as long as any configuration has them.

mod cost;
mod re2;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};

use regex::{Regex, RegexBuilder};

pub use cost::PATTERN_COST_MAX;
pub(crate) use cost::RegexError;

/// A valid expression within the limit.
#[derive(Debug)]
pub(crate) struct RegularExpression {
    /// In the syntax of the `regex` crate.
    text: String,
    cost: u64,
    compiled: OnceLock<Option<Regex>>,
}

/// The expressions that are in use, by their source, and the size at which those that are not are removed.
static IN_USE: Mutex<(BTreeMap<String, Weak<RegularExpression>>, usize)> = Mutex::new((BTreeMap::new(), 0));

impl RegularExpression {
    /// Checks an expression in RE2's syntax. Equal ones share their compiled form, so that a change of the configuration
    /// compiles only the expressions that are new.
    pub(crate) fn new(source: &str) -> Result<Arc<Self>, RegexError> {
        let lock = || IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = lock().0.get(source).and_then(Weak::upgrade) {
            return Ok(known);
        }
        let cost::Analysis { text, cost } = match cost::analyze(source) {
            // What the library accepts keeps the library's meaning, which released configuration may rely on.
            Err(RegexError::Syntax(_)) => cost::analyze(&re2::translate(source))?,
            analysis => analysis?,
        };
        let new = Arc::new(Self { text, cost, compiled: OnceLock::new() });
        let (all, sweep_at) = &mut *lock();
        if all.len() >= *sweep_at {
            all.retain(|_, expression| expression.strong_count() > 0);
            *sweep_at = 2 * all.len() + 64;
        }
        all.insert(source.to_owned(), Arc::downgrade(&new));
        Ok(new)
    }

    pub(crate) fn cost(&self) -> u64 {
        self.cost
    }

    /// The compiled expression. The cost keeps it far below the size at which the library gives up.
    pub(crate) fn compiled(&self) -> Option<&Regex> {
        self.compiled.get_or_init(|| RegexBuilder::new(&self.text).size_limit(32 << 20).build().ok()).as_ref()
    }

    pub(crate) fn is_match(&self, text: &str) -> bool {
        self.compiled().is_some_and(|regex| regex.is_match(text))
    }
}

#[cfg(test)]
mod tests;
