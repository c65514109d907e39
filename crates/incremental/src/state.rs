//! The records of who has read and written what. It is not generic, so it is compiled once.

use std::any::Any;
use std::collections::BTreeSet;
use std::mem::take;
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};

/// Outdated computations run in the order of their stages. Give the writers of a table a lower stage than its readers.
pub type Stage = u8;

/// A keyed hash of 128 bits, which stands for a computation or for a key of a table.
pub(crate) type Id = [u64; 2];
/// What can be read: the first half of an [`Id`]. A collision costs only a needless run.
pub(crate) type Cell = u64;
pub(crate) type Compute = Arc<dyn Fn(&dyn Any) -> Arc<dyn Value> + Send + Sync>;

pub(crate) trait Value: Any + Send + Sync {
    fn equals(&self, other: &dyn Any) -> bool;
}

impl<T: Any + Send + Sync + PartialEq> Value for T {
    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
}

/// An output that was added or removed. An output that changes is removed first, and then added again.
#[derive(Debug, Clone)]
pub struct Change {
    /// What was given to [`Graph::output`](crate::Graph::output).
    pub value: Arc<dyn Any + Send + Sync>,
    /// True if the output was added, false if it was removed.
    pub is_added: bool,
}

#[derive(Clone)]
pub(crate) struct Computation {
    pub(crate) stage: Stage,
    pub(crate) compute: Compute,
    /// Whether it stays although nothing reads it.
    pub(crate) is_root: bool,
}

/// A computation, with the effects of its last run.
struct Node {
    computation: Computation,
    value: Option<Arc<dyn Value>>,
    /// Sorted, as are the rows.
    reads: Box<[Cell]>,
    rows: Box<[RowId]>,
    outputs: Box<[Arc<dyn Value>]>,
}

/// The key in the table, the writer, and the position among the writer's rows for that key.
type RowId = (Id, Id, usize);

/// The effects of a running computation.
#[derive(Clone, Default)]
pub(crate) struct Trace {
    pub(crate) reads: BTreeSet<Cell>,
    pub(crate) rows: Vec<(Id, Arc<dyn Value>)>,
    pub(crate) outputs: Vec<Arc<dyn Value>>,
    /// A memo that it called has changed something that it had read before.
    is_outdated: bool,
}

#[derive(Clone, Default)]
pub(crate) struct State {
    nodes: OrdMap<Id, Arc<Node>>,
    readers: OrdSet<(Cell, Id)>,
    rows: OrdMap<RowId, Arc<dyn Value>>,
    outdated: BTreeSet<(Stage, Id)>,
    /// The cells whose readers are all outdated. Without it, many writers of a key would each visit its many readers.
    touched: BTreeSet<Cell>,
    /// The cells that may have lost their last reader.
    abandoned: Vec<Cell>,
    /// The innermost computation comes last.
    pub(crate) running: Vec<Trace>,
    pub(crate) changes: Vec<Change>,
    pub(crate) runs: usize,
}

const LOWEST: Id = [0; 2];
const HIGHEST: Id = [u64::MAX; 2];

impl State {
    /// Adds a computation that has not run yet, unless it is known.
    pub(crate) fn add(&mut self, id: Id, computation: Computation) {
        if self.nodes.contains_key(&id) {
            return;
        }
        self.outdated.insert((computation.stage, id));
        self.abandoned.extend((!computation.is_root).then_some(id[0]));
        let (reads, rows, outputs) = Default::default();
        self.nodes.insert(id, Arc::new(Node { computation, value: None, reads, rows, outputs }));
    }

    pub(crate) fn remove(&mut self, id: Id) {
        self.replace_effects(id, Trace::default(), None);
        if let Some(node) = self.nodes.remove(&id) {
            self.outdated.remove(&(node.computation.stage, id));
        }
    }

    pub(crate) fn remove_unread_memos(&mut self) {
        while let Some(cell) = self.abandoned.pop() {
            let memo = self.nodes.range([cell, 0]..=[cell, u64::MAX]).find(|(_, node)| !node.computation.is_root);
            if let Some((&id, _)) = memo
                && self.readers.range((cell, LOWEST)..=(cell, HIGHEST)).next().is_none()
            {
                self.remove(id);
            }
        }
    }

    /// The outdated computations of the lowest stage that has any.
    pub(crate) fn next_batch(&self) -> Option<Vec<Id>> {
        let (stage, _) = *self.outdated.first()?;
        Some(self.outdated.range(..=(stage, HIGHEST)).map(|(_, id)| *id).collect())
    }

    pub(crate) fn current_value(&self, id: Id) -> Option<Arc<dyn Value>> {
        self.nodes.get(&id).filter(|node| !self.outdated.contains(&(node.computation.stage, id)))?.value.clone()
    }

    pub(crate) fn rows(&self, key: Id, most: usize) -> Vec<Arc<dyn Value>> {
        let rows = self.rows.range((key, LOWEST, 0)..=(key, HIGHEST, usize::MAX));
        rows.take(most).map(|(_, value)| Arc::clone(value)).collect()
    }

    pub(crate) fn len(&self) -> usize {
        self.nodes.len() + self.readers.len() + self.rows.len()
    }

    /// Makes the readers of a cell outdated.
    pub(crate) fn touch(&mut self, cell: Cell) {
        let mut readers = self.readers.range((cell, LOWEST)..=(cell, HIGHEST)).peekable();
        if readers.peek().is_some() && self.touched.insert(cell) {
            self.outdated.extend(readers.filter_map(|(_, id)| Some((self.nodes.get(id)?.computation.stage, *id))));
        }
        for trace in &mut self.running {
            trace.is_outdated |= trace.reads.contains(&cell);
        }
    }

    /// Starts a run; `None` if the computation is current or gone.
    pub(crate) fn start(&mut self, id: Id) -> Option<Computation> {
        let computation = &self.nodes.get(&id)?.computation;
        self.outdated.get(&(computation.stage, id))?;
        self.running.push(Trace::default());
        self.runs += 1;
        Some(computation.clone())
    }

    /// Ends the innermost run. Returns the previous value if that is equal, because others share it.
    pub(crate) fn finish(&mut self, id: Id, stage: Stage, value: Arc<dyn Value>) -> Arc<dyn Value> {
        let trace = self.running.pop().unwrap_or_default();
        if !trace.is_outdated {
            self.outdated.remove(&(stage, id));
        }
        let same = self.nodes.get(&id).and_then(|node| node.value.clone()).filter(|old| old.equals(&*value));
        if same.is_none() {
            self.touch(id[0]);
        }
        let value = same.unwrap_or(value);
        self.replace_effects(id, trace, Some(Arc::clone(&value)));
        value
    }

    fn replace_effects(&mut self, id: Id, mut trace: Trace, value: Option<Arc<dyn Value>>) {
        let Some(old) = self.nodes.get(&id).cloned() else { return };
        for cell in old.reads.iter().chain(&trace.reads) {
            self.touched.remove(cell);
        }
        for cell in old.reads.iter().filter(|cell| !trace.reads.contains(cell)) {
            self.readers.remove(&(*cell, id));
            self.abandoned.push(*cell);
        }
        for cell in trace.reads.iter().filter(|cell| old.reads.binary_search(cell).is_err()) {
            self.readers.insert((*cell, id));
        }
        let node = Node {
            computation: old.computation.clone(),
            value,
            rows: self.replace_rows(id, &old.rows, take(&mut trace.rows)),
            outputs: self.replace_outputs(&old.outputs, trace.outputs),
            reads: trace.reads.into_iter().collect(),
        };
        self.nodes.insert(id, Arc::new(node));
    }

    fn replace_rows(&mut self, writer: Id, old: &[RowId], mut new: Vec<(Id, Arc<dyn Value>)>) -> Box<[RowId]> {
        new.sort_by_key(|(key, _)| *key);
        let mut written = Vec::with_capacity(new.len());
        for (position, (key, value)) in new.chunk_by(|a, b| a.0 == b.0).flat_map(|same| same.iter().enumerate()) {
            let row = (*key, writer, position);
            if self.rows.get(&row).is_none_or(|known| !known.equals(&**value)) {
                self.rows.insert(row, Arc::clone(value));
                self.touch(key[0]);
            }
            written.push(row);
        }
        for row @ (key, ..) in old.iter().filter(|row| written.binary_search(row).is_err()) {
            self.rows.remove(row);
            self.touch(key[0]);
        }
        written.into()
    }

    fn replace_outputs(&mut self, old: &[Arc<dyn Value>], new: Vec<Arc<dyn Value>>) -> Box<[Arc<dyn Value>]> {
        let same = old.iter().zip(&new).take_while(|(old, new)| old.equals(&***new)).count();
        for (values, is_added) in [(&old[same..], false), (&new[same..], true)] {
            self.changes.extend(values.iter().cloned().map(|value| Change { value, is_added }));
        }
        old[..same].iter().chain(&new[same..]).cloned().collect()
    }
}
