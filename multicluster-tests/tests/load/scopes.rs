//! Random scopes and exports on a fleet. Calls and `hubctl explain` must agree with a model that shares no code with it.

use futures_util::future::join_all;
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::routine::seeded;
use multicluster_tests::{Scenario, eventually};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

const CLUSTERS: [&str; 3] = ["east", "west", "north"];
/// One begins with the other.
const NAMESPACES: [&str; 2] = ["shop", "shop-eu"];

/// A service and a caller of the same name.
#[derive(Debug)]
struct Workload {
    cluster: usize,
    namespace: &'static str,
    name: String,
    export_to: Vec<String>,
}

#[derive(Debug, Default)]
struct Rights {
    export: Vec<String>,
    import: Vec<String>,
    call_as: Vec<String>,
    peers: Vec<String>,
}

/// The model.
fn may_call(rights: &[Rights; 3], caller: &Workload, server: &Workload) -> bool {
    let has = |list: &[String], entry: &str| list.iter().any(|it| it == "*" || it == entry);
    let lists = |list: &[String], it: &Workload| has(list, it.namespace) || has(list, &it.entry());
    let (from, to) = (&rights[caller.cluster], &rights[server.cluster]);
    has(&server.export_to, CLUSTERS[caller.cluster])
        && has(&from.peers, CLUSTERS[server.cluster])
        && has(&to.peers, CLUSTERS[caller.cluster])
        && lists(&to.export, server)
        && lists(&from.import, server)
        && lists(&from.call_as, caller)
}

impl Workload {
    fn entry(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }

    fn reference(&self) -> String {
        format!("{}/{}", CLUSTERS[self.cluster], self.name)
    }

    fn url(&self) -> String {
        format!("http://{}.{}.svc.clusterset.local:9080/", self.name, self.namespace)
    }

    fn export(&self) -> String {
        let annotations = serde_json::json!({"isthmus.dev/export-to": self.export_to.join(",")});
        let metadata = serde_json::json!({"name": self.name, "namespace": self.namespace, "annotations": annotations});
        format!("apiVersion: multicluster.x-k8s.io/v1beta1\nkind: ServiceExport\nmetadata: {metadata}\n")
    }
}

fn fleet(workloads: &[Workload]) -> String {
    let ports = serde_json::json!([{"name": "http", "port": 9080, "protocol": "http"}]);
    let clusters = workloads.chunks(NAMESPACES.len()).map(|own| {
        let entry = |it: &Workload| serde_json::json!({"name": it.name, "namespace": it.namespace, "export": true, "ports": ports});
        serde_json::json!({"name": CLUSTERS[own[0].cluster], "workloads": Vec::from_iter(own.iter().map(entry))})
    });
    serde_json::json!({"name": "model", "mesh": "demo", "hub": {"nodes": 1}, "clusters": Vec::from_iter(clusters)})
        .to_string()
}

fn random_list(random: &mut StdRng, entries: &[String]) -> Vec<String> {
    let mut coin = || *[true, false].choose(random).unwrap();
    if coin() { vec!["*".to_owned()] } else { entries.iter().filter(|_| coin()).cloned().collect() }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn random_scopes_agree_with_the_model_and_with_explain() {
    let (mut random, rounds) = seeded(200, "cargo test --test load -- random_scopes");
    let clusters = CLUSTERS.map(str::to_owned);
    let workload = |number: usize| Workload {
        cluster: number / 2,
        namespace: NAMESPACES[number % 2],
        name: format!("app{number}"),
        export_to: clusters.to_vec(),
    };
    let mut workloads = Vec::from_iter((0..6).map(workload));
    let entries = Vec::from_iter(workloads.iter().map(Workload::entry).chain(NAMESPACES.map(str::to_owned)));
    let scenario = &Scenario::up(&fleet(&workloads)).await;
    let mut rights: [Rights; 3] = Default::default();
    let mut counts = [0; 2];
    for round in 0..usize::try_from(rounds).unwrap() {
        for (cluster, rights) in CLUSTERS.iter().zip(&mut rights) {
            let [export, import, call_as] = [(); 3].map(|()| random_list(&mut random, &entries));
            let peers = random_list(&mut random, &clusters);
            let lists =
                [("may-export", &export), ("may-import", &import), ("may-call-as", &call_as), ("peers", &peers)];
            let options = lists.map(|(option, list)| format!("--{option}={}", list.join(",")));
            scenario.ok(&[&["cluster", "scope", cluster][..], &options.each_ref().map(String::as_str)].concat()).await;
            *rights = Rights { export, import, call_as, peers };
        }
        let changed = &mut workloads[round % 6];
        changed.export_to = (0..4).map(|_| clusters.choose(&mut random).unwrap().clone()).collect();
        changed.export_to.sort();
        changed.export_to.dedup();
        scenario.apply(CLUSTERS[changed.cluster], &changed.export()).await;

        let pairs = workloads.iter().flat_map(|caller| workloads.iter().map(move |server| (caller, server)));
        let pairs = Vec::from_iter(pairs.filter(|(caller, server)| caller.cluster != server.cluster));
        let compare = async |(caller, server): &(&Workload, &Workload)| {
            let outcome = scenario.get_from(&caller.reference(), &server.url(), &[]).await;
            let agrees = (outcome.status == 200) == may_call(&rights, caller, server);
            agrees.then_some(()).ok_or_else(|| format!("{caller:?} to {server:?}: {outcome:?}\n{rights:?}"))
        };
        let all_agree = async || join_all(pairs.iter().map(compare)).await.into_iter().collect::<Result<(), _>>();
        eventually(&format!("round {round} agrees with the model"), TEST_TIMEOUT, all_agree).await;
        for is_allowed in [false, true] {
            let alike = Vec::from_iter(pairs.iter().filter(|it| may_call(&rights, it.0, it.1) == is_allowed));
            counts[usize::from(is_allowed)] += alike.len();
            if let Some((caller, server)) = alike.choose(&mut random) {
                let outcome = scenario.get_and_check_explain(&caller.reference(), &server.url(), &[]).await;
                assert_eq!(outcome.status == 200, is_allowed, "{caller:?} to {server:?}: {outcome:?}\n{rights:?}");
            }
        }
    }
    println!("{rounds} sets of scopes: {} calls denied, {} allowed", counts[0], counts[1]);
    assert!(counts.iter().all(|count| *count > 0));
}
