use imbl::OrdMap;

use super::*;

/// The keys of the numbers, by the remainder of the number.
const BY_PARITY: Table<u32, u32> = Table::declare();

#[derive(Clone, Default)]
struct Numbers {
    graph: Graph,
    numbers: OrdMap<u32, u32>,
    outputs: Vec<Vec<u32>>,
}

impl Numbers {
    /// Its output is the keys of the odd numbers.
    fn new(stage_of_reader: Stage) -> Self {
        let all = Self::default();
        all.graph.keep(stage_of_reader, &"odd", |all: &Self| {
            all.graph.output(Vec::from_iter(BY_PARITY.all(&all.graph, &1).iter().map(|key| **key)));
        });
        all
    }

    fn input(&self) -> Input<'_, u32, u32> {
        Input::new(&self.graph, "numbers", &self.numbers)
    }

    fn parity(&self, key: &u32) -> u32 {
        self.input().get(key).map_or(0, |number| number % 2)
    }

    /// Returns how many computations ran.
    fn set(&mut self, key: u32, number: Option<u32>) -> usize {
        self.numbers = self.numbers.alter(|_| number, key);
        self.input().touch(&key);
        let index = move |all: &Self| BY_PARITY.write(&all.graph, &all.graph.memo(all, 1, Self::parity, &key), key);
        match number {
            Some(_) => self.graph.keep(2, &key, index),
            None => self.graph.release(2, &key),
        }
        let before = self.graph.runs();
        for Change { value, is_added } in self.graph.settle(self) {
            let value: &Vec<u32> = value.downcast_ref().unwrap();
            self.outputs.retain(|known| known != value);
            self.outputs.extend(is_added.then(|| value.clone()));
        }
        self.graph.runs() - before
    }
}

#[test]
fn a_change_stops_at_the_first_result_that_stays_the_same() {
    let mut all = Numbers::new(3);
    for key in 0..100 {
        all.set(key, Some(0));
    }
    assert_eq!(all.set(7, Some(2)), 1);
    assert_eq!(all.set(7, Some(3)), 3);
    assert_eq!(all.outputs, [[7]]);
}

#[test]
fn stages_do_not_affect_the_result() {
    for stage in 0..4 {
        let mut all = Numbers::new(stage);
        for (key, number) in [(1, Some(1)), (2, Some(1)), (3, Some(5)), (1, None), (2, Some(4))] {
            all.set(key, number);
        }
        assert_eq!(all.outputs, [[3]], "stage {stage}");
    }
}

#[test]
fn nothing_remains_of_a_released_computation_or_its_memos() {
    let mut all = Numbers::new(3);
    all.set(0, None);
    let empty = all.graph.size();
    all.set(1, Some(1));
    assert!(all.graph.size() > empty);
    all.set(1, None);
    assert_eq!(all.graph.size(), empty);
}

#[test]
fn a_clone_changes_independently() {
    let mut one = Numbers::new(3);
    one.set(1, Some(1));
    let mut other = one.clone();
    other.set(2, Some(1));
    one.set(3, Some(1));
    assert_eq!([one.outputs, other.outputs], [[[1, 3]], [[1, 2]]]);
}

#[test]
fn a_computation_runs_again_if_a_memo_that_it_calls_writes_what_it_has_read() {
    let graph = Graph::default();
    graph.keep(0, &(), |graph: &Graph| {
        graph.output(BY_PARITY.has(graph, &1));
        graph.memo(graph, 0, |graph, ()| BY_PARITY.write(graph, &1, 1), &());
    });
    let last = graph.settle(&graph).pop().unwrap();
    assert_eq!((last.value.downcast_ref(), last.is_added), (Some(&true), true));
}
