//! Transfers that end before they have filled the link for long.

use super::*;

const MEGABYTE: u64 = 1_000_000;
/// The number of responses at the start of a connection that may still be slow.
const WARM_UP: usize = 3;

/// Simulates about 40 responses of one size. Returns how many round trips each took, and the flow's tally.
fn repeat(path: &Path, bytes: u64, pause_ms: u64) -> (Vec<f64>, Tally) {
    let end = (least_round_trips(path, bytes) * path.round_trip.as_millis() as f64) as u64 * 40 + pause_ms * 40;
    let mut simulation = alone(path.clone(), Application::Responses { bytes, pause_ms }, end);
    simulation.run(end);

    let taken = simulation.responses(0).to_vec();
    let tally = simulation.between(0, end / 4, end);
    let Path { rate, round_trip, queue, loss, .. } = path;
    println!(
        "{bytes} bytes, {} Mbit/s, {round_trip:?}, queue {queue}, loss {loss}: at least {:.2}, {:.2} % dropped, {taken:.2?}",
        rate / 1e6,
        least_round_trips(path, bytes),
        tally.overflow_percent()
    );
    (taken, tally)
}

/// Returns how many round trips a response takes if it is sent at the rate of the link.
fn least_round_trips(path: &Path, bytes: u64) -> f64 {
    1.0 + bytes as f64 * 8.0 / path.rate / path.round_trip.as_secs_f64()
}

fn slowest(taken: &[f64]) -> f64 {
    assert!(!taken.is_empty());
    taken.iter().copied().fold(0.0, f64::max)
}

fn median(taken: &[f64]) -> f64 {
    let mut sorted = taken.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted[sorted.len() / 2]
}

#[test]
fn a_repeated_response_is_sent_at_nearly_the_rate_of_the_link() {
    for mbit in [20.0, 100.0, 1_000.0] {
        for rtt in [20, 80, 240] {
            for bytes in [100 << 10, MEGABYTE, 4 * MEGABYTE] {
                let path = Path { receive_pause: Duration::from_millis(1), ..Path::new(mbit, rtt, 1.0, 0.0) };
                let (taken, tally) = repeat(&path, bytes, 0);

                let least = least_round_trips(&path, bytes);
                assert!(slowest(&taken[WARM_UP..]) < least * 1.1 + 0.4, "{path:?}");
                assert!(median(&taken) < least * 1.1 + 0.1, "{path:?}");
                assert!(tally.overflow_percent() < 0.5, "{path:?}");
            }
        }
    }
}

#[test]
fn responses_do_not_overflow_a_short_queue() {
    for (mbit, rtt) in [(20.0, 80), (100.0, 80), (100.0, 240)] {
        for bytes in [100 << 10, MEGABYTE, 4 * MEGABYTE] {
            let path = Path::new(mbit, rtt, 0.25, 0.0);
            let (taken, tally) = repeat(&path, bytes, 0);

            assert!(median(&taken) < least_round_trips(&path, bytes) * 1.1 + 0.4, "{path:?}");
            assert!(tally.overflow_percent() < 2.5, "{path:?}");
        }
    }
}

#[test]
fn random_loss_costs_a_response_only_its_retransmissions() {
    for (loss, most) in [(0.1, 2.3), (1.0, 2.4), (3.0, 3.4)] {
        let (taken, _) = repeat(&Path::new(1_000.0, 80, 1.0, loss), MEGABYTE, 0);
        assert!(median(&taken) < most, "loss {loss} %");
    }
}

#[test]
fn scheduling_delay_costs_a_response_little_more_than_that_delay() {
    for (rtt, delay) in [(240, 20), (240, 60), (80, 10), (80, 30), (20, 5)] {
        let path = Path { scheduling_delay: Duration::from_millis(delay), ..Path::new(1_000.0, rtt, 1.0, 0.0) };
        let (taken, _) = repeat(&path, MEGABYTE, 0);

        let most = least_round_trips(&path, MEGABYTE).max(1.5) + 2.0 * delay as f64 / rtt as f64;
        assert!(slowest(&taken[WARM_UP..]) < most, "{delay} ms at {rtt} ms");
    }
}

#[test]
fn a_pause_of_ten_minutes_forgets_nothing() {
    let (taken, _) = repeat(&Path::new(1_000.0, 80, 1.0, 0.0), MEGABYTE, 600_000);
    assert!(slowest(&taken[WARM_UP..]) < 1.5);
}

#[test]
fn a_rate_that_no_longer_holds_is_dropped_with_the_first_response() {
    let fast = Path::new(100.0, 80, 1.0, 0.0);
    let slow = Path::new(10.0, 80, 1.0, 0.0);
    let simulation = Simulation::new(fast.clone(), SEED).changes(vec![(20_000, slow), (40_000, fast)]);
    let controller = ours(&simulation, SEED);
    let mut simulation =
        simulation.flow(controller, Application::Responses { bytes: MEGABYTE, pause_ms: 1_500 }, 0, 60_000);
    simulation.run(60_000);

    let first = simulation.between(0, 20_000, 23_000);
    let later = simulation.between(0, 23_000, 40_000);
    let taken = simulation.responses(0);
    println!("{:.1} % dropped, then {:.1} %; {taken:.2?}", first.overflow_percent(), later.overflow_percent());
    assert!(later.overflow_percent() < 0.5 && later.wait_ms() < 32.0);
    assert!(slowest(&taken[taken.len() - 5..]) < 2.3, "the rate returns");
}

/// A simulation in which `first` warms a path, and a second connection begins to send responses at 10 s.
fn join_later(path: Path, first: Application, first_ends: u64, shares: bool) -> Simulation {
    let simulation = Simulation::new(path, SEED);
    let memory = PathMemory::default();
    let controllers = [1, 2].map(|seed| ours(&simulation, seed));
    controllers.iter().filter(|_| shares).for_each(|controller| controller.join(memory.clone()));

    let [warm, cold] = controllers;
    let responses = Application::Responses { bytes: MEGABYTE, pause_ms: 500 };
    let mut simulation = simulation.flow(warm, first, 0, first_ends).flow(cold, responses, 10_000, 20_000);
    simulation.run(20_000);
    println!("{first:?}, shared: {shares}: {:.2?}", simulation.responses(1));
    simulation
}

#[test]
fn no_response_meets_a_cold_connection_on_a_warm_path() {
    let responses = Application::Responses { bytes: MEGABYTE, pause_ms: 0 };
    for (mbit, first) in [(100.0, responses), (100.0, Application::Bulk), (1_000.0, responses)] {
        let path = Path::new(mbit, 240, 1.0, 0.0);
        let [alone, shared] = [false, true].map(|shares| join_later(path.clone(), first, 8_000, shares));

        assert!(alone.responses(1)[0] > 5.0);
        assert!(slowest(shared.responses(1)) < 1.5, "{mbit} Mbit/s after {first:?}");
    }
}

/// A connection that has exchanged one small packet in 80 ms, on a path where another has reached a window of 1 MB.
fn cold_on_a_warm_path(at: impl Fn(u64) -> std::time::Instant) -> crate::WanCongestion {
    let path = crate::PathMemory::default();
    let [mut warm, cold] = [1, 2].map(|seed| {
        let mut controller = crate::WanCongestion::new(at(0), 1_400, seed);
        controller.join(path.clone());
        controller.handle_sent(at(0), 100);
        controller.handle_ack(at(80), at(0), 100);
        controller.handle_acks_end(at(80), 0, true);
        controller
    });

    warm.window = MEGABYTE;
    warm.publish_estimate(at(100));
    cold
}

#[test]
fn a_small_packet_in_flight_does_not_keep_a_connection_cold() {
    let began = std::time::Instant::now();
    let at = |milliseconds| began + Duration::from_millis(milliseconds);
    let mut cold = cold_on_a_warm_path(at);

    // The small packet stands for an acknowledgement, which is never acknowledged itself.
    cold.handle_sent(at(1_000), 40);
    cold.handle_sent(at(1_500), 14_000);
    assert_eq!(cold.window(), MEGABYTE);
}

#[test]
fn a_train_that_passes_doubles_the_window_that_it_has_adopted() {
    let began = std::time::Instant::now();
    let at = |milliseconds| began + Duration::from_millis(milliseconds);
    let mut cold = cold_on_a_warm_path(at);

    (0..20).for_each(|burst| cold.handle_sent(at(1_000 + burst), 15_000));
    for burst in 0..20 {
        cold.handle_ack(at(1_080 + burst), at(1_000 + burst), 15_000);
        cold.handle_acks_end(at(1_080 + burst), (19 - burst) * 15_000, true);
    }
    assert!(cold.window() > MEGABYTE * 19 / 10, "{}", cold.window());
}

#[test]
fn a_round_with_a_single_packet_does_not_close_the_window_when_startup_ends() {
    let began = std::time::Instant::now();
    let at = |milliseconds| began + Duration::from_millis(milliseconds);
    let mut controller = cold_on_a_warm_path(at);
    controller.rate.take(10e6);

    // A response begins while a probe is in flight.
    controller.handle_sent(at(1_000), 100);
    controller.handle_sent(at(1_070), 15_000);
    controller.handle_ack(at(1_080), at(1_000), 100);
    controller.handle_acks_end(at(1_080), 15_000, false);

    controller.enter_drain(at(1_090), crate::congestion::DRAIN_GAIN);
    controller.set_window();
    assert!(controller.window() > 300_000, "{}", controller.window());
}

#[test]
fn responses_beside_a_download_of_another_connection_start_at_half_of_its_rate() {
    let simulation = join_later(Path::new(100.0, 80, 1.0, 0.0), Application::Bulk, 20_000, true);
    let [download, responses] = [0, 1].map(|flow| simulation.between(flow, 10_000, 20_000));
    let rates = [download, responses].map(|tally| tally.mbit(10_000));

    println!("{rates:.1?} Mbit/s, wait {:.1} ms, dropped {:.2} %", download.wait_ms(), responses.overflow_percent());
    assert!((3.0..5.0).contains(&simulation.responses(1)[0]));
    assert!(download.overflow_percent() < 0.5 && download.wait_ms() < 36.0);
    assert!(rates[0] + rates[1] > 93.0);
}

#[test]
fn late_timers_and_a_receiver_that_takes_batches_do_not_keep_the_window_small() {
    for (rtt, bytes) in [(20, 100 << 10), (80, 100 << 10), (80, MEGABYTE), (240, 100 << 10)] {
        let late_timers = Duration::from_millis(1);
        let receive_pause = Duration::from_millis((rtt / 20).min(4));
        let path = Path { late_timers, receive_pause, ..Path::new(300.0, rtt, 1.0, 0.0) };
        let (taken, _) = repeat(&path, bytes, 0);

        assert!(median(&taken[WARM_UP..WARM_UP + 5]) < least_round_trips(&path, bytes) * 1.15, "{path:?}");
    }
}

#[test]
fn a_response_that_has_ended_leaves_its_whole_window_to_the_next_connection() {
    let began = std::time::Instant::now();
    let at = |milliseconds| began + Duration::from_millis(milliseconds);

    for (left_in_flight, has_whole) in [(0, true), (MEGABYTE * 3 / 4, false)] {
        let path = PathMemory::default();
        let [mut first, mut next] = [1, 2].map(|seed| {
            let mut controller = crate::WanCongestion::new(at(0), 1_400, seed);
            controller.join(path.clone());
            controller.handle_sent(at(0), 100);
            controller.handle_ack(at(80), at(0), 100);
            controller.handle_acks_end(at(80), 0, true);
            controller
        });

        (first.window, first.in_flight) = (MEGABYTE, MEGABYTE);
        first.publish_estimate(at(1_000));
        first.handle_ack(at(1_040), at(960), 1_400);
        first.handle_acks_end(at(1_040), left_in_flight, true);

        next.handle_sent(at(1_050), 14_000);
        assert_eq!(next.window() >= MEGABYTE, has_whole, "{left_in_flight} bytes are in flight");
    }
}
