//! Flows that share a bottleneck.

use super::*;

const END: u64 = 40_000;

/// Shares in percent over the last 20 s of flows that begin 1.5 s apart: ours first, then those of cubic.
fn shares(path: &Path, mbit: f64, ours_count: u64, cubics: u64, seed: u64) -> Vec<f64> {
    let mut simulation = Simulation::new(path.clone(), seed);
    for index in 0..ours_count {
        let controller = ours(&simulation, seed * 77 + index * 1_000_003);
        simulation = simulation.flow(controller, Application::Bulk, index * 1_500, END);
    }
    for index in ours_count..ours_count + cubics {
        simulation = simulation.flow(Box::new(Cubic::new()), Application::Bulk, index * 1_500, END);
    }
    simulation.run(END);
    let flows = usize::try_from(ours_count + cubics).unwrap();
    let tallies: Vec<Tally> = (0..flows).map(|flow| simulation.between(flow, END / 2, END)).collect();
    let shares: Vec<f64> = tallies.iter().map(|tally| tally.mbit(END / 2) / mbit * 100.0).collect();
    let drops: Vec<String> = tallies.iter().map(|tally| format!("{:.2}", tally.overflow_percent())).collect();
    println!("seed {seed}, {path:?}: {shares:.1?} %, dropped {drops:?} %, wait {:.1} ms", tallies[0].wait_ms());
    shares
}

fn sum(shares: &[f64]) -> f64 {
    shares.iter().sum()
}

/// The larger share of two flows, divided by the smaller.
fn imbalance(mbit: f64, path: &Path, seed: u64) -> f64 {
    let shares = shares(path, mbit, 2, 0, seed);
    assert!(sum(&shares) > 95.0, "seed {seed}, {path:?}: {shares:?}");
    shares[0].max(shares[1]) / shares[0].min(shares[1])
}

#[test]
fn two_flows_share_one_to_three_at_worst() {
    for (mbit, rtt, queue, loss) in [(20.0, 10, 1.0, 0.0), (20.0, 80, 1.0, 1.0), (50.0, 80, 4.0, 0.0)] {
        for seed in [1, 2] {
            let path = Path::new(mbit, rtt, queue, loss);
            let ratio = imbalance(mbit, &path, seed);
            assert!(ratio < 3.0, "seed {seed}, {path:?}: 1 to {ratio}");
        }
    }
}

/// Of seeds 1 to 24 one is beyond that, with 1 to 4.3.
#[test]
fn in_a_queue_of_a_quarter_of_a_bdp_two_flows_share_better_than_one_to_four() {
    for (mbit, loss) in [(20.0, 0.0), (50.0, 3.0)] {
        for seed in 1..=5 {
            let ratio = imbalance(mbit, &Path::new(mbit, 80, 0.25, loss), seed);
            assert!(ratio < 4.0, "seed {seed}, {mbit} Mbit/s: 1 to {ratio}");
        }
    }
}

#[test]
fn many_flows_use_the_link_and_none_starves() {
    for (count, queue) in [(4, 1.0), (8, 1.0), (8, 0.25)] {
        let shares = shares(&Path::new(50.0, 80, queue, 0.0), 50.0, count, 0, 1);
        assert!(sum(&shares) > 95.0, "{shares:?}");
        let fair = 100.0 / count as f64;
        assert!(shares.iter().all(|share| *share > fair / 8.0), "{shares:?}");
    }
}

/// In a queue that holds much it is cubic that fills it; in one that holds little, cubic halves for the losses of others.
#[test]
fn next_to_cubic_neither_starves() {
    for (mbit, rtt, queue) in [(20.0, 80, 1.0), (20.0, 80, 4.0), (20.0, 10, 0.5), (50.0, 80, 1.0), (50.0, 20, 0.5)] {
        let path = Path::new(mbit, rtt, queue, 0.0);
        let shares = shares(&path, mbit, 1, 1, 1);
        assert!(sum(&shares) > 95.0, "{shares:?}");
        assert!(shares.iter().all(|share| *share > 10.0), "{path:?}: {shares:?}");
    }
    let shallow = shares(&Path::new(50.0, 80, 0.25, 0.0), 50.0, 1, 1, 1);
    assert!(shallow[1] > 3.0, "{shallow:?}");
}

/// A known weakness (ADR 8), which cubic shares.
#[test]
fn next_to_bbr_version_1_it_keeps_a_tenth() {
    for (mbit, seed) in [(20.0, 1), (100.0, 2)] {
        let share = |first: fn(&Simulation, u64) -> Box<dyn Controller>| {
            let simulation = Simulation::new(Path::new(mbit, 80, 1.0, 0.0), seed);
            let (first, bbr) = (first(&simulation, seed), Box::new(Bbr::new(simulation.start())));
            let mut simulation =
                simulation.flow(first, Application::Bulk, 0, 20_000).flow(bbr, Application::Bulk, 2_000, 20_000);
            simulation.run(20_000);
            let [first, bbr] = [0, 1].map(|flow| simulation.between(flow, 2_000, 20_000));
            (first.mbit(18_000) / bbr.mbit(18_000), first.overflow_percent())
        };
        let ours = share(|simulation, seed| ours(simulation, seed));
        let (cubic, bbr) =
            (share(|_, _| Box::new(Cubic::new())), share(|simulation, _| Box::new(Bbr::new(simulation.start()))));
        println!(
            "seed {seed}, {mbit} Mbit/s, rate ÷ BBR's and % dropped: ours {ours:.2?}, cubic {cubic:.2?}, BBR {bbr:.2?}"
        );
        assert!(ours.0 > 0.1, "seed {seed}");
        assert!((0.5..2.0).contains(&bbr.0), "seed {seed}: the model of BBR is fair to itself");
    }
}
