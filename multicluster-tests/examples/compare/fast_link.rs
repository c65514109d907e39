//! Two clusters with nothing but a veth pair between them: what limits bulk is the CPU.

use std::process::Stdio;
use std::time::Duration;

use multicluster_tests::step;

use super::arguments::Arguments;
use super::load;
use super::report::{Report, Table};
use super::setup::{ENVOY_CLIENT, EnvoySetup, FAR, KilledOnDrop, OUR_CLIENT, OUR_WAN_PATH, example, in_pod};
use super::usage::{self, Profile, Proxy, Usage};

pub(crate) async fn measure(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    setup.set_tunnels("{}").await;
    let mut table = Table::new("one download");
    let of_envoy = format!("127.0.0.1:{}", super::envoy::FAR_PORT);
    for round in 1..=arguments.rounds {
        step(&format!("fast, round {round} of {}", arguments.rounds));
        let proxied = [
            ("Isthmus", OUR_CLIENT, FAR, setup.ours(&OUR_WAN_PATH)),
            ("Envoy", ENVOY_CLIENT, &of_envoy, setup.envoys(&[ENVOY_CLIENT, "west/egateway", "west/efar"])),
        ];
        for (name, from, authority, proxies) in proxied.iter().filter(|(name, ..)| arguments.wants(name)) {
            let _profile =
                (arguments.profile && round == 1).then(|| Profile::start(proxies, &arguments.output(), name));
            let url = format!("http://{authority}/big");
            let (run, used) = usage::during(proxies, load::bulk(setup.scenario, from, &url, arguments.seconds)).await;
            add(&mut table, name, &run, proxies, &used);
        }
        if arguments.wants("raw quinn") {
            raw_quinn(setup, arguments.seconds, &mut table).await;
        }
    }
    Report { tables: vec![table], svg: None }
}

fn add(table: &mut Table, case: &str, run: &load::Bulk, proxies: &[Proxy], used: &[Usage]) {
    let cpu = |text: &str| {
        let those = proxies.iter().zip(used).filter(|((name, _), _)| name.contains(text));
        those.map(|(_, used)| used.cpu_seconds).sum::<f64>() * 1e9 / run.bytes
    };
    table.add(case, "Gbit/s", run.mbit / 1e3);
    table.add(case, "CPU s a GB", cpu(""));
    table.add(case, "of that in gateways", cpu("gateway"));
}

async fn raw_quinn(setup: &EnvoySetup<'_>, seconds: u64, table: &mut Table) {
    let (address, file) = (format!("{}:4433", setup.address("west/efar")), |name| setup.certificates.file(name));
    let printed = setup.scenario.test_file("downloaded");
    let start = |pod, arguments: [&str; 4], output: Stdio| {
        KilledOnDrop(
            in_pod(setup.scenario, pod)
                .arg(example("raw_quinn"))
                .args(arguments)
                .stdout(output)
                .spawn()
                .expect("it starts"),
        )
    };
    let ends = [
        start("west/efar", ["serve", &address, &file("envoy.crt"), &file("envoy.key")], Stdio::null()),
        start(
            ENVOY_CLIENT,
            ["download", &address, &file("ca.crt"), "envoy.example"],
            std::fs::File::create(&printed).expect("a file").into(),
        ),
    ];
    let so_far = || std::fs::read_to_string(&printed).ok()?.lines().last()?.parse::<f64>().ok();
    let begun = async || so_far().ok_or_else(|| "nothing was downloaded".to_owned());
    let before = multicluster_tests::eventually("the download begins", Duration::from_secs(20), begun).await;
    let proxies = ends.each_ref().map(|end| ("gateway".to_owned(), end.0.id().cast_signed()));
    let ((), used) = usage::during(&proxies, tokio::time::sleep(Duration::from_secs(seconds))).await;
    let bytes = so_far().expect("a number") - before;
    add(table, "raw quinn", &load::Bulk { mbit: bytes * 8.0 / 1e6 / seconds as f64, bytes }, &proxies, &used);
}
