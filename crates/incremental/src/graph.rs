//! Runs computations.

use std::any::{Any, TypeId};
use std::fmt;
use std::hash::{BuildHasher as _, Hash, Hasher as _, RandomState};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::state::{Change, Computation, Compute, Id, Stage, State, Trace, Value};

/// Computations and their results. A clone takes constant time, and then changes independently.
///
/// Other threads may clone a graph, but only one may compute with it. All calls must pass the same type of context.
#[derive(Default)]
pub struct Graph {
    /// Random, so that nobody can choose two names with the same id.
    hasher: RandomState,
    state: Mutex<State>,
}

impl Graph {
    /// Adds a computation that stays until it is [released](Self::release), unless the stage has one with this key.
    pub fn keep<C: Any>(&self, stage: Stage, key: &impl Hash, compute: impl Fn(&C) + Send + Sync + 'static) {
        let id = self.id(&("root", stage, key));
        self.state().add(id, Computation { stage, compute: erase(compute), is_root: true });
    }

    /// Removes a kept computation with its rows and outputs.
    pub fn release(&self, stage: Stage, key: &impl Hash) {
        self.state().remove(self.id(&("root", stage, key)));
    }

    /// The result of a function for a key. All callers share it, and run again only if it changes. Its rows and outputs
    /// exist for as long as it has a caller.
    pub fn memo<C, K, V, F>(&self, context: &C, stage: Stage, function: F, key: &K) -> Arc<V>
    where
        C: Any,
        K: Hash + Clone + Send + Sync + 'static,
        V: PartialEq + Send + Sync + 'static,
        F: Fn(&C, &K) -> V + Send + Sync + 'static,
    {
        const { assert!(size_of::<F>() == 0, "the type identifies the function, so it must capture nothing") };
        let id = self.id(&("memo", TypeId::of::<F>(), key));
        let current = self.state().current_value(id);
        let value = current.or_else(|| {
            let key = key.clone();
            let compute = erase(move |context| function(context, &key));
            self.state().add(id, Computation { stage, compute, is_root: false });
            self.run(context, id)
        });
        self.read_id(id);
        value.and_then(downcast).unwrap_or_else(|| unreachable!("a function has one type of result"))
    }

    /// Records that the running computation depends on an input. Any value can name the input.
    pub fn read(&self, input: &impl Hash) {
        self.read_id(self.id(input));
    }

    /// Announces that an input has changed.
    pub fn touch(&self, input: &impl Hash) {
        self.state().touch(self.id(input)[0]);
    }

    /// Adds an output of the running computation.
    pub fn output(&self, value: impl PartialEq + Send + Sync + 'static) {
        self.trace(|trace| trace.outputs.push(Arc::new(value)));
    }

    /// Runs what is new or outdated, and returns how the outputs have changed.
    pub fn settle(&self, context: &dyn Any) -> Vec<Change> {
        self.state().remove_unread_memos();
        loop {
            let Some(batch) = self.state().next_batch() else { break };
            for id in batch {
                self.run(context, id);
            }
            self.state().remove_unread_memos();
        }
        std::mem::take(&mut self.state().changes)
    }

    /// How many computations have run so far.
    pub fn runs(&self) -> usize {
        self.state().runs
    }

    /// The number of computations, recorded reads and rows.
    pub fn size(&self) -> usize {
        self.state().len()
    }

    fn run(&self, context: &dyn Any, id: Id) -> Option<Arc<dyn Value>> {
        let Computation { stage, compute, .. } = self.state().start(id)?;
        let value = compute(context);
        Some(self.state().finish(id, stage, value))
    }

    pub(crate) fn id(&self, key: &impl Hash) -> Id {
        let mut hasher = self.hasher.build_hasher();
        key.hash(&mut hasher);
        let first = hasher.finish();
        hasher.write_u8(0);
        [first, hasher.finish()]
    }

    pub(crate) fn read_id(&self, [cell, _]: Id) {
        self.trace(|trace| _ = trace.reads.insert(cell));
    }

    /// Outside of a computation there is nothing to record.
    pub(crate) fn trace(&self, record: impl FnOnce(&mut Trace)) {
        if let Some(trace) = self.state().running.last_mut() {
            record(trace);
        }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

fn erase<C: Any, V: Value>(compute: impl Fn(&C) -> V + Send + Sync + 'static) -> Compute {
    Arc::new(move |context| match context.downcast_ref() {
        Some(context) => Arc::new(compute(context)),
        None => unreachable!("a graph has one type of context"),
    })
}

pub(crate) fn downcast<V: Any + Send + Sync>(value: Arc<dyn Value>) -> Option<Arc<V>> {
    (value as Arc<dyn Any + Send + Sync>).downcast().ok()
}

impl Clone for Graph {
    fn clone(&self) -> Self {
        Self { hasher: self.hasher.clone(), state: Mutex::new(self.state().clone()) }
    }
}

impl fmt::Debug for Graph {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Graph({} records)", self.size())
    }
}
