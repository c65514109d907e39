//! Regular expressions of users: checked in time proportional to their length, and compiled only when they are matched.
//!
//! A few bytes can take seconds to compile. The agent therefore never compiles one, and a proxy compiles only those whose
//! [cost](cost) and [steps](steps) are within the limits, once for as long as any configuration has them.

mod cost;
mod re2;
mod steps;

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock, Weak};

use parking_lot::Mutex;
use regex::{Regex, RegexBuilder};

pub use cost::{PATTERN_COST_MAX, PatternCost};
pub(crate) use cost::{RegexError, Usage};
pub use steps::{PATTERN_STEPS_MAX, STEPS_PER_PASS};

/// A valid expression within the limit.
#[derive(Debug)]
pub(crate) struct RegularExpression {
    /// In the syntax of the `regex` crate.
    text: String,
    cost: PatternCost,
    longest_match: u64,
    compiled: OnceLock<Option<Regex>>,
}

type BySource = BTreeMap<(String, Usage), Weak<RegularExpression>>;

/// The expressions that are in use, and the size at which those that are not are removed.
static IN_USE: Mutex<(BySource, usize)> = Mutex::new((BTreeMap::new(), 0));

impl RegularExpression {
    /// Checks an expression in RE2's syntax. Equal ones share their compiled form, so that a change of the configuration
    /// compiles only the expressions that are new.
    pub(crate) fn new(source: &str, usage: Usage) -> Result<Arc<Self>, RegexError> {
        let key = (source.to_owned(), usage);
        if let Some(known) = IN_USE.lock().0.get(&key).and_then(Weak::upgrade) {
            return Ok(known);
        }
        let cost::Analysis { text, cost, longest_match } = match cost::analyze(source, usage) {
            // What the library accepts keeps the library's meaning, which released configuration may rely on.
            Err(RegexError::Syntax(_)) => cost::analyze(&re2::translate(source), usage)?,
            analysis => analysis?,
        };
        let new = Arc::new(Self { text, cost, longest_match, compiled: OnceLock::new() });
        let (all, sweep_at) = &mut *IN_USE.lock();
        if all.len() >= *sweep_at {
            all.retain(|_, expression| expression.strong_count() > 0);
            *sweep_at = 2 * all.len() + 64;
        }
        all.insert(key, Arc::downgrade(&new));
        Ok(new)
    }

    pub(crate) fn cost(&self) -> PatternCost {
        self.cost
    }

    /// The compiled expression. The cost keeps it far below the size at which the library gives up.
    pub(crate) fn compiled(&self) -> Option<&Regex> {
        self.compiled.get_or_init(|| RegexBuilder::new(&self.text).size_limit(32 << 20).build().ok()).as_ref()
    }

    /// The steps of one search in a text of `length` bytes. A search can read far beyond the match that it returns.
    pub(crate) fn steps_of_search(&self, length: usize) -> u64 {
        // A character has up to four bytes.
        (length as u64).min(4 * self.longest_match).max(1) * self.cost.steps.div_ceil(STEPS_PER_PASS)
    }

    pub(crate) fn is_match(&self, text: &str) -> bool {
        self.compiled().is_some_and(|regex| regex.is_match(text))
    }
}

#[cfg(test)]
mod tests;
