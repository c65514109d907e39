//! Faults, one on top of the other.

use std::sync::Arc;

use super::world::World;
use crate::raft_types::NodeId;

#[derive(Debug, Clone, Copy)]
enum Fault {
    Kill,
    PowerCut,
    /// In the middle of one of the next writes, those of a recovery included.
    PowerCutWhileWriting,
    PowerCutEverywhere,
    /// A power cut, and the node is back before the others have noticed.
    Reboot,
    Isolate,
    Split,
    CutSomeLinksOneWay,
    Loss,
    Reordering,
    SlowDisk,
    SlowSnapshots,
    FullDisk,
    ClockJump,
}

const FAULTS: [Fault; 14] = [
    Fault::Kill,
    Fault::PowerCut,
    Fault::PowerCutWhileWriting,
    Fault::PowerCutEverywhere,
    Fault::Reboot,
    Fault::Isolate,
    Fault::Split,
    Fault::CutSomeLinksOneWay,
    Fault::Loss,
    Fault::Reordering,
    Fault::SlowDisk,
    Fault::SlowSnapshots,
    Fault::FullDisk,
    Fault::ClockJump,
];

/// Causes so many faults. Each run draws from a few kinds only, which repeats them often enough to go deep.
pub(super) async fn cause_faults(world: &Arc<World>, count: u64) {
    let dice = &world.dice;
    let kinds: Vec<Fault> = (0..dice.number(2..10)).map(|_| dice.pick(&FAULTS)).collect();
    for _ in 0..count {
        dice.pause(0..dice.pick(&[50, 1500, 6000])).await;
        if dice.percent(30) {
            world.note("healed");
            world.heal();
            dice.pause(0..dice.pick(&[50, 4000])).await;
        }
        world.ids().into_iter().filter(|_| dice.percent(50)).for_each(|id| world.start(id));
        let victim = world.leader().filter(|_| dice.percent(40)).unwrap_or_else(|| dice.pick(&world.ids()));
        cause(world, dice.pick(&kinds), victim);
    }
}

fn cause(world: &Arc<World>, fault: Fault, victim: NodeId) {
    world.note((fault, victim));
    let (dice, ids, process) = (&world.dice, world.ids(), world.process(victim));
    match fault {
        Fault::Kill => process.kill(),
        Fault::PowerCut => process.cut_power(),
        Fault::PowerCutWhileWriting => process.host().writes_until_power_cut = Some(dice.number(0..80)),
        Fault::PowerCutEverywhere => ids.into_iter().for_each(|id| reboot(world, id)),
        Fault::Reboot => reboot(world, victim),
        Fault::Isolate => world.partition(&[victim]),
        Fault::Split => {
            world.network.links().cut.clear();
            world.partition(&ids.into_iter().filter(|_| dice.percent(50)).collect::<Vec<_>>());
        }
        Fault::CutSomeLinksOneWay => {
            let links = ids.iter().flat_map(|from| ids.iter().map(|to| (*from, *to)));
            world.network.links().cut = links.filter(|_| dice.percent(25)).collect();
        }
        Fault::Loss => world.network.links().loss_percent = dice.number(1..30),
        Fault::Reordering => world.network.links().jitter_ms = dice.pick(&[20, 300, 2000]),
        Fault::SlowDisk => process.host().latency_ms = dice.pick(&[30, 400, 4000]),
        Fault::SlowSnapshots => process.host().snapshot_latency_ms = dice.pick(&[300, 3000]),
        Fault::FullDisk => process.host().full = true,
        Fault::ClockJump => process.host().clock_offset_ms = dice.number(0..dice.pick(&[10_000, 1 << 35])),
    }
}

fn reboot(world: &Arc<World>, id: NodeId) {
    world.process(id).cut_power();
    world.start(id);
}
