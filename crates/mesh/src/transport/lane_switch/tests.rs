//! Two ends, a stream and a lane, with every order of writes, reads, ends and failures.

use std::collections::VecDeque;

use proptest::prelude::*;

use super::*;

/// One direction of a stream or lane.
#[derive(Default)]
struct Wire {
    bytes: VecDeque<u8>,
    /// What the reader finds after the bytes: a clean end, or an error.
    end: Option<Result<(), ()>>,
}

impl Wire {
    /// After a cut, writes still succeed, as they do into a kernel's buffer.
    fn write(&mut self, bytes: &[u8]) {
        self.bytes.extend(bytes.iter().filter(|_| self.end.is_none()));
    }

    /// `None` while there is nothing, and no bytes at a clean end.
    fn read(&mut self, most: usize) -> Option<Result<Vec<u8>, ()>> {
        if self.bytes.is_empty() {
            return self.end.map(|end| end.map(|()| Vec::new()));
        }
        Some(Ok(self.bytes.drain(..most.min(self.bytes.len())).collect()))
    }

    fn cut(&mut self, keep: usize, end: Result<(), ()>) {
        self.bytes.truncate(keep);
        self.end = Some(end);
    }
}

/// One end, with the wires that lead to it.
struct End {
    switch: LaneSwitch,
    stream: Wire,
    lane: Wire,
    written: Vec<u8>,
    read: Vec<u8>,
    has_failed: bool,
}

#[derive(Debug, Clone, Copy)]
enum Step {
    Write(usize),
    Read(usize),
    ReadTrailer(usize),
    Finish,
    /// The next step of the switch.
    Negotiate,
    /// The lane to this end loses all but so many bytes, and then ends cleanly or not.
    CutLane(usize, bool),
    /// The flow is reset, or its process is killed. The kernel then closes the lane cleanly.
    Reset,
}

const DIALLER: usize = 0;

struct Hop {
    ends: [End; 2],
    has_proposed: bool,
    has_answered: bool,
}

impl Hop {
    fn new() -> Self {
        let end = |_| {
            let (stream, lane, written, read) = Default::default();
            End { switch: LaneSwitch::after(0, 0), stream, lane, written, read, has_failed: false }
        };
        Self { ends: [0, 1].map(end), has_proposed: false, has_answered: false }
    }

    fn step(&mut self, side: usize, step: Step) {
        if !self.ends[side].has_failed && self.try_step(side, step).is_err() {
            self.ends[side].has_failed = true;
            let peer = &mut self.ends[1 - side];
            peer.stream.end.get_or_insert(Err(()));
            peer.lane.end.get_or_insert(Ok(()));
        }
    }

    fn try_step(&mut self, side: usize, step: Step) -> Result<(), ()> {
        let [own, peer] = self.ends.get_disjoint_mut([side, 1 - side]).unwrap();
        match (step, own.switch.next_write()) {
            (Step::Write(count), Some(carrier)) if !own.switch.has_finished() => {
                let bytes: Vec<u8> = (own.written.len()..).take(count).map(|at| (at % 251) as u8).collect();
                if carrier == Carrier::Lane { &mut peer.lane } else { &mut peer.stream }.write(&bytes);
                own.switch.wrote(count);
                own.written.extend(bytes);
            }
            (Step::Finish, Some(_)) => {
                own.switch.finish().inspect(|trailer| peer.stream.write(trailer));
                peer.stream.end.get_or_insert(Ok(()));
            }
            (Step::Read(most), _) => own.read(most)?,
            (Step::ReadTrailer(most), _) if own.switch.awaits_trailer() => match own.stream.read(most).transpose()? {
                Some(bytes) if bytes.is_empty() => own.switch.stream_ended().map_err(drop)?,
                Some(bytes) => own.switch.read_trailer(&bytes).map_err(drop)?,
                None => {}
            },
            (Step::Negotiate, None) => match own.offset() {
                Some(offset) => own.switch.conclude(offset).map_err(drop)?,
                None if own.lane.end.is_some() => return Err(()),
                None => {}
            },
            (Step::Negotiate, _) if side == DIALLER && !self.has_proposed => {
                self.has_proposed = true;
                own.switch.propose().inspect(|offset| peer.lane.write(offset));
            }
            (Step::Negotiate, _) if side != DIALLER && !self.has_answered => match own.offset() {
                Some(offset) => {
                    self.has_answered = true;
                    peer.lane.write(&own.switch.answer(offset).map_err(drop)?);
                }
                // The acceptor closes a lane that failed before the offset, and continues on the stream.
                None if own.lane.end.is_some() => _ = peer.lane.end.get_or_insert(Ok(())),
                None => {}
            },
            (Step::CutLane(keep, is_clean), _) => own.lane.cut(keep, is_clean.then_some(()).ok_or(())),
            (Step::Reset, _) => return Err(()),
            _ => {}
        }
        Ok(())
    }
}

impl End {
    fn offset(&mut self) -> Option<SwitchOffset> {
        let is_complete = self.lane.bytes.len() >= size_of::<SwitchOffset>();
        is_complete.then(|| std::array::from_fn(|_| self.lane.bytes.pop_front().unwrap()))
    }

    fn read(&mut self, most: usize) -> Result<(), ()> {
        let source = self.switch.next_read();
        let read = match source {
            NextRead::Stream => self.stream.read(most),
            NextRead::RestOfStream(rest) => self.stream.read(most.min(rest as usize)),
            NextRead::Lane => self.lane.read(most),
            NextRead::Wait | NextRead::End => None,
        };
        match read.transpose()? {
            None => Ok(()),
            Some(bytes) if !bytes.is_empty() => self.switch.read(bytes.len()).map(|()| self.read.extend(bytes)),
            Some(_) if source == NextRead::Lane => self.switch.lane_ended(),
            Some(_) => self.switch.stream_ended(),
        }
        .map_err(drop)
    }
}

fn steps(faults: u32) -> impl Strategy<Value = Vec<(usize, Step)>> {
    let step = prop_oneof![
        20 => (1..20_usize).prop_map(Step::Write),
        20 => (1..20_usize).prop_map(Step::Read),
        10 => (1..10_usize).prop_map(Step::ReadTrailer),
        15 => Just(Step::Negotiate),
        3 => Just(Step::Finish),
        2 => (0..20_usize, any::<bool>()).prop_map(|(keep, is_clean)| Step::CutLane(keep, is_clean)),
        1 => Just(Step::Reset),
    ];
    proptest::collection::vec((0..2_usize, step), 0..60).prop_map(move |mut steps| {
        let mut left = faults;
        let mut take_fault = || left.checked_sub(1).map(|rest| left = rest).is_some();
        steps.retain(|(_, step)| !matches!(step, Step::CutLane(..) | Step::Reset) || take_fault());
        steps
    })
}

/// Plays the steps, and then lets both ends finish and read all that they can.
fn play(steps: &[(usize, Step)]) -> Hop {
    let mut hop = Hop::new();
    let ending = [Step::Negotiate, Step::Finish, Step::Read(usize::MAX), Step::ReadTrailer(9)];
    let ending = ending.into_iter().flat_map(|step| [(0, step), (1, step)]).cycle().take(80);
    for (side, step) in steps.iter().copied().chain(ending) {
        hop.step(side, step);
        let [own, peer] = [&hop.ends[side], &hop.ends[1 - side]];
        assert!(peer.written.starts_with(&own.read), "bytes were lost, repeated or reordered");
        let is_whole = peer.switch.has_finished() && own.read == peer.written;
        assert!(own.switch.next_read() != NextRead::End || is_whole, "a truncated flow ended cleanly");
    }
    hop
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn without_a_failure_every_byte_arrives_wherever_the_switch_and_the_ends_fall(steps in steps(0)) {
        for end in play(&steps).ends {
            prop_assert_eq!((end.has_failed, end.switch.next_read()), (false, NextRead::End));
        }
    }

    #[test]
    fn after_a_failure_a_flow_is_complete_or_reset_and_never_stuck(steps in steps(3)) {
        for end in play(&steps).ends {
            prop_assert!(end.has_failed || end.switch.next_read() == NextRead::End);
        }
    }
}

#[test]
fn a_peer_cannot_announce_less_than_it_has_sent_or_an_endless_rest() {
    assert_eq!(LaneSwitch::after(0, 10).answer(9_u64.to_be_bytes()), Err(LaneSwitchError::Mismatch));
    let announce = |total: u64| {
        let mut switch = LaneSwitch::after(0, 10);
        switch.answer(10_u64.to_be_bytes())?;
        switch.read_trailer(&total.to_be_bytes())?;
        switch.stream_ended()?;
        switch.read(5).map(|()| switch.next_read())
    };
    let mismatch = Err(LaneSwitchError::Mismatch);
    assert_eq!(
        [9, 14, 15, 16, 1 << 40].map(announce),
        [mismatch, mismatch, Ok(NextRead::End), Ok(NextRead::Lane), mismatch]
    );
}
