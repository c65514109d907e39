//! Two ends and a series of flows, with every order of writes, reads, ends, moves and failures.
//!
//! To its ends, a flow is the same byte stream before and after it takes a lane. The tests of `LaneSwitch` check that.

use std::collections::VecDeque;

use proptest::prelude::*;

use super::*;

/// One direction of a flow.
#[derive(Default)]
struct Wire {
    bytes: VecDeque<u8>,
    is_shut_down: bool,
    is_reset: bool,
}

struct End {
    migration: Migration,
    /// The flows toward this end, including those that it has not attached yet.
    wires: Vec<Wire>,
    unwritten: VecDeque<u8>,
    written: Vec<u8>,
    read: Vec<u8>,
    has_failed: bool,
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Record(u8),
    Write(usize),
    Read(usize),
    Finish,
    /// The client opens a flow, or the server learns of one.
    Attach,
    Park,
    Reset(usize),
}

const CLIENT: usize = 0;

struct Connection {
    framing: Framing,
    ends: [End; 2],
}

/// Its head and payload are full of the byte with which a flow is left.
fn record(framing: Framing, length: u8, number: usize) -> Vec<u8> {
    let head = match framing {
        Framing::Tls => vec![23, 3, LEAVE[0], 0, length],
        Framing::Capsules if length.is_multiple_of(2) => vec![0, length],
        Framing::Capsules => vec![0x5d, LEAVE[0], 0x80, 0, 0, length],
    };
    head.into_iter().chain([LEAVE[0], number as u8].into_iter().cycle().take(length.into())).collect()
}

impl Connection {
    fn new(framing: Framing) -> Self {
        let end = |_| End {
            migration: Migration::new(framing),
            wires: vec![Wire::default()],
            unwritten: VecDeque::new(),
            written: Vec::new(),
            read: Vec::new(),
            has_failed: false,
        };
        Self { framing, ends: [0, 1].map(end) }
    }

    fn step(&mut self, side: usize, step: Step) {
        let [own, peer] = self.ends.get_disjoint_mut([side, 1 - side]).unwrap();
        match step {
            _ if own.has_failed => return peer.wires.iter_mut().for_each(|wire| wire.is_reset = true),
            Step::Record(length) => own.unwritten.extend(record(self.framing, length, own.written.len())),
            Step::Write(most) => own.write(peer, most),
            Step::Read(most) => own.read(most),
            Step::Finish => {
                if let WriteStep::Flow(flow) | WriteStep::RestOfRecord(flow, _) = own.migration.next_write() {
                    peer.wires[own.migration.released + flow].is_shut_down = true;
                    own.migration.finish();
                }
            }
            Step::Attach if side == CLIENT => {
                own.wires.push(Wire::default());
                peer.wires.push(Wire::default());
                own.migration.attach().unwrap();
            }
            Step::Attach if own.migration.attached < own.wires.len() => own.migration.attach().unwrap(),
            Step::Park if side == CLIENT => own.migration.park(),
            Step::Reset(flow) => {
                let flow = flow % own.wires.len();
                own.wires[flow].is_reset = true;
                peer.wires[flow].is_reset = true;
            }
            Step::Attach | Step::Park => {}
        }
        while own.migration.release() {
            let flow = own.migration.released - 1;
            peer.wires[flow].is_shut_down = true;
            assert!(own.wires[flow].bytes.len() < LEAVE.len(), "a flow was closed before it was read");
        }
        assert!(peer.written.starts_with(&own.read), "bytes were lost, repeated or reordered");
        let is_whole = peer.migration.next_write() == WriteStep::End && own.read == peer.written;
        assert!(own.migration.next_read() != ReadStep::End || is_whole, "a truncated connection ended cleanly");
    }

    /// Repeats steps at both ends, often enough for them to take full effect.
    fn settle(&mut self, steps: &[Step]) {
        for step in steps.iter().cycle().take(40 * steps.len()) {
            self.step(1 - CLIENT, Step::Attach);
            self.step(CLIENT, *step);
            self.step(1 - CLIENT, *step);
        }
    }
}

impl End {
    fn write(&mut self, peer: &mut Self, most: usize) {
        let wires = &mut peer.wires[self.migration.released..];
        let (flow, most) = match self.migration.next_write() {
            WriteStep::Flow(flow) => (flow, most),
            WriteStep::RestOfRecord(flow, rest) => (flow, most.min(rest)),
            WriteStep::Leave(flow) => {
                wires[flow].bytes.extend(LEAVE);
                return self.migration.wrote_leave();
            }
            WriteStep::Parked | WriteStep::End => return,
        };
        let bytes: Vec<u8> = self.unwritten.drain(..most.min(self.unwritten.len())).collect();
        assert!(!wires[flow].is_shut_down);
        wires[flow].bytes.extend(&bytes);
        self.migration.wrote(&bytes);
        self.written.extend(bytes);
    }

    fn read(&mut self, most: usize) {
        let ReadStep::Flow(flow) = self.migration.next_read() else { return };
        let wire = &mut self.wires[self.migration.released + flow];
        if wire.is_reset {
            self.has_failed = true;
        } else if !wire.bytes.is_empty() || wire.is_shut_down {
            let bytes: Vec<u8> = wire.bytes.drain(..most.min(wire.bytes.len())).collect();
            self.read.extend(&bytes[..self.migration.read(&bytes)]);
        }
    }
}

/// Random steps of those that are `allowed`.
fn steps(allowed: fn(&Step) -> bool) -> impl Strategy<Value = (Framing, Vec<(usize, Step)>)> {
    let step = prop_oneof![
        12 => (0..50_u8).prop_map(Step::Record),
        30 => (1..40_usize).prop_map(Step::Write),
        30 => (1..40_usize).prop_map(Step::Read),
        2 => Just(Step::Finish),
        8 => Just(Step::Attach),
        4 => Just(Step::Park),
        1 => (0..8_usize).prop_map(Step::Reset),
    ];
    let steps = proptest::collection::vec((0..2_usize, step), 0..120).prop_map(move |mut steps| {
        let mut moves = 0..FLOWS_MAX - 2;
        steps.retain(|step| allowed(&step.1) && (!matches!(step, (CLIENT, Step::Attach)) || moves.next().is_some()));
        steps
    });
    (prop_oneof![Just(Framing::Tls), Just(Framing::Capsules)], steps)
}

fn play((framing, steps): (Framing, Vec<(usize, Step)>), last: Step) -> Connection {
    let mut connection = Connection::new(framing);
    steps.into_iter().chain([(CLIENT, last)]).for_each(|(side, step)| connection.step(side, step));
    connection.settle(&[Step::Write(usize::MAX), Step::Read(usize::MAX)]);
    connection
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn without_a_failure_every_byte_arrives(steps in steps(|step| !matches!(step, Step::Reset(_)))) {
        let mut connection = play(steps, Step::Attach);
        connection.settle(&[Step::Finish, Step::Read(usize::MAX)]);
        for end in connection.ends {
            prop_assert_eq!(end.migration.next_read(), ReadStep::End);
        }
    }

    #[test]
    fn a_parked_connection_holds_no_flow(steps in steps(|step| !matches!(step, Step::Reset(_) | Step::Finish))) {
        for end in play(steps, Step::Park).ends {
            prop_assert!(end.migration.is_parked() && end.wires.iter().all(|wire| wire.is_shut_down));
        }
    }

    #[test]
    fn after_a_failure_a_connection_is_complete_or_reset(steps in steps(|_| true)) {
        let mut connection = play(steps, Step::Attach);
        connection.settle(&[Step::Finish, Step::Read(usize::MAX)]);
        for (end, peer) in connection.ends.iter().zip(connection.ends.iter().rev()) {
            let runs_into_deadline = peer.has_failed && end.migration.is_parked();
            prop_assert!(end.has_failed || runs_into_deadline || end.migration.next_read() == ReadStep::End);
        }
    }
}

#[test]
fn a_peer_cannot_pile_up_flows() {
    let mut migration = Migration::new(Framing::Tls);
    assert_eq!((0..100).take_while(|_| migration.attach().is_ok()).count(), FLOWS_MAX - 1);
}

#[test]
fn a_claim_counts_once_and_cannot_overtake_an_earlier_move() {
    let mut order = ClaimOrder::default();
    assert!(order.admit(1, 0) && !order.admit(1, 0));
    assert!(order.admit(2, 0) && !order.enter(1), "the first attempt was given up");
    assert!(!order.admit(3, 1) && order.enter(2), "the third came too early");
    assert!(order.admit(4, 1) && !order.admit(3, 1));
}

#[test]
fn a_connection_parks_shortly_before_its_gateway_exits() {
    let seconds = |left| time_until_parking(Duration::from_secs(left)).as_secs();
    assert_eq!([0, 4, 20, 3600].map(seconds), [0, 2, 15, 3595]);
}
