use super::simulation::{Application, Bbr, Controller, Cubic, PACKET, Path, Simulation, Tally};
use super::*;

mod competition;
mod path_changes;
mod responses;
mod single;

/// The random seed; other seeds give other runs, and the thresholds hold for them too.
const SEED: u64 = 7;

fn ours(simulation: &Simulation, seed: u64) -> Box<WanCongestion> {
    Box::new(WanCongestion::new(simulation.start(), u16::try_from(PACKET).unwrap(), seed))
}

/// A simulation with one bulk flow of ours.
fn alone(path: Path, application: Application, end: u64) -> Simulation {
    let simulation = Simulation::new(path, SEED);
    let controller = ours(&simulation, SEED);
    simulation.flow(controller, application, 0, end)
}
