//! While a ready pod exists, no routine change fails a well-behaved request, and UDP resumes within five seconds.

use multicluster_tests::routine::{self, Change, Clients, Routine};
use multicluster_tests::{Scenario, step};
use rand::seq::SliceRandom;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn routine_changes_cost_no_request() {
    let _alone = crate::MACHINE.lock().await;
    // Restarts hide how a gateway's memory grows, so a run that measures it leaves them out.
    let keeps_gateways = std::env::var_os("ISTHMUS_KEEP_GATEWAYS").is_some();
    let variable = if keeps_gateways { "ISTHMUS_KEEP_GATEWAYS=1 " } else { "" };
    let (mut random, rounds) = routine::seeded(2, &format!("{variable}cargo timed routine::"));
    let scenario = Scenario::up(&routine::fleet(2)).await;
    let mut routine = Routine::begin(&scenario).await;
    let clients = Clients::start(&scenario);
    clients.check_progress().await;
    for _ in 0..rounds {
        let mut changes = Change::ALL;
        changes.shuffle(&mut random);
        for (index, change) in changes.into_iter().enumerate() {
            routine.change(change, &mut random, Some(&clients)).await;
            if index % 3 == 0 && !keeps_gateways {
                routine.restart_gateway(&mut random, &clients).await;
            }
        }
        let anonymous =
            |process| format!("{process} {:.1}", scenario.memory(process).anonymous as f64 / f64::from(1 << 20));
        let processes = ["east/gateway-1", "west/gateway-1", "east/agent", "west/agent"];
        step(&format!("anonymous MiB: {}", processes.map(anonymous).join(", ")));
    }
    clients.finish().await;
}
