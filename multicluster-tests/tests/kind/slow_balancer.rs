//! Gateways behind load balancers whose targets are pods, and that are slow to register a new one, as on AWS.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::{Duration, Instant};

use fleet::kind::KindOptions;
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{FROM_WEST, assert_none_failed, curl, reserve_cpu_for_traffic};
use crate::tcp_echo::{self, TcpEcho};

/// How long the balancer forwards nothing to a new pod.
const REGISTRATION: Duration = Duration::from_secs(90);
/// Requests per second. The rate is low because both clusters replace their pods at once.
const RATE: u32 = 10;
const CURRENT_IMAGE: &str = concat!("isthmus:", env!("CARGO_PKG_VERSION"));
const NEXT_IMAGE: &str = "isthmus:next";

#[tokio::test]
async fn upgrading_both_clusters_fails_no_request_and_resets_no_connection() {
    let scenario = KindScenario::up(&tcp_echo::fleet_file(), KindOptions::default()).await;
    reserve_cpu_for_traffic(&scenario).await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;
    scenario.sh(&format!("docker tag {CURRENT_IMAGE} {NEXT_IMAGE}")).await;
    for cluster in ["east", "west"] {
        scenario.cluster(cluster).load_images(&[NEXT_IMAGE]).await.expect("it is loaded");
    }

    let mut east = SlowBalancer::start(&scenario, "east").await;
    let mut west = SlowBalancer::start(&scenario, "west").await;
    let mut echo = TcpEcho::open(&scenario).await;
    let running = load(&scenario, REVIEWS, RATE).await;

    step("upgrade both clusters");
    let upgrade = async |cluster: &str| {
        let began = Instant::now();
        let printed = scenario.sh(&format!("hubctl install --context kind-{cluster} --image {NEXT_IMAGE} 2>&1")).await;
        step(&format!("{cluster} was upgraded in {:.0?}", began.elapsed()));
        printed
    };
    let upgrades = async {
        tokio::select! {
            (of_east, of_west) = async { tokio::join!(upgrade("east"), upgrade("west")) } => {
                // No cluster dials east, so its upgrade has no connection to wait for.
                assert!(!of_east.contains("waiting for a connection"), "{of_east}");
                assert!(of_west.contains("waiting for a connection from east"), "{of_west}");
            }
            never = east.register_new_pods() => match never {},
            never = west.register_new_pods() => match never {},
        }
    };
    let longest_gap = Box::pin(echo.check_during(upgrades)).await;

    step(&format!("the longest gap between echoes was {longest_gap:.1?}"));
    assert_none_failed("behind slow balancers", running).await;
    assert_eq!(west.registered, 2, "the upgrade ended before both new gateways were reachable");
}

/// A simulated load balancer. It drops packets for a gateway's tunnel port until the gateway's pod has been registered.
struct SlowBalancer<'a> {
    scenario: &'a KindScenario,
    cluster: &'a str,
    /// The time at which each pod address is due to be registered; `None` once it is registered.
    targets: BTreeMap<String, Option<Instant>>,
    /// How many new pods have been registered.
    registered: usize,
}

impl<'a> SlowBalancer<'a> {
    async fn start(scenario: &'a KindScenario, cluster: &'a str) -> Self {
        let mut balancer = Self { scenario, cluster, targets: BTreeMap::new(), registered: 0 };
        let present = balancer.pod_addresses().await;

        let table = format!(
            "table ip balancer {{
               set targets {{ type ipv4_addr; elements = {{ {} }}; }}
               chain forward {{
                 type filter hook forward priority filter;
                 meta l4proto {{ tcp, udp }} th dport 15443 ip daddr != @targets drop;
               }}
             }}",
            present.join(", ")
        );
        balancer.on_node(&format!("echo '{table}' | nft -f -")).await;
        balancer.targets.extend(present.into_iter().map(|address| (address, None)));
        balancer
    }

    async fn register_new_pods(&mut self) -> Infallible {
        let mut ticks = tokio::time::interval(Duration::from_secs(2));
        loop {
            ticks.tick().await;
            for address in self.pod_addresses().await {
                let due = self.targets.entry(address.clone()).or_insert_with(|| Some(Instant::now() + REGISTRATION));
                if due.take_if(|due| *due <= Instant::now()).is_some() {
                    self.registered += 1;
                    self.on_node(&format!("nft add element ip balancer targets '{{ {address} }}'")).await;
                }
            }
        }
    }

    async fn pod_addresses(&self) -> Vec<String> {
        let pods = "get pods -l app.kubernetes.io/name=isthmus-gateway -o 'jsonpath={.items[*].status.podIP}'";
        let addresses = self.scenario.sh(&format!("{} -n isthmus-system {pods}", self.cluster)).await;
        addresses.split_whitespace().map(str::to_owned).collect()
    }

    async fn on_node(&self, script: &str) {
        self.scenario.cluster(self.cluster).on_node(script).await.expect("nft accepts it");
    }
}
