//! Half-closed connections outlive the kernel's timeout for tracking them.

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::backends::BACKENDS;
use super::pod::LATE_ANSWER_AFTER;
use super::*;

#[test]
fn an_answer_arrives_long_after_a_half_close_with_each_backend() {
    // Shorter than the default of a minute, to save time. The capture sets no sysctl, so this is what pods get from the
    // init container and from the CNI plugin alike.
    let seconds = LATE_ANSWER_AFTER.as_secs() - 3;
    let shorten = format!("echo {seconds} | tee /proc/sys/net/netfilter/nf_conntrack_tcp_timeout_*_wait");
    let modes = [(InterceptionMode::Redirect, "REDIRECT"), (InterceptionMode::Tproxy, "TPROXY")];
    let setups = BACKENDS.into_iter().flat_map(|backend| modes.map(|mode| (backend, mode)));
    let worlds = setups.map(|(backend, (mode, name))| {
        let world = World::intercepting(mode, MtlsMode::Permissive, UnknownHosts::Allow);
        for host in [TestHost::Client, TestHost::Server] {
            world.network.capture(host, "apply", &["--backend", backend, "--interception-mode", name]);
            world.network.exec(host, &["sh", "-c", &shorten]).unwrap();
        }
        (format!("{backend}, {name}"), world)
    });
    let (worlds, mut jobs) = (worlds.collect::<Vec<_>>(), Vec::new());
    for (setup, world) in &worlds {
        for (from, servers) in [(TestHost::Client, SERVER), (TestHost::Outside, SERVER), (TestHost::Client, OUTSIDE)] {
            for server in servers {
                let namespace = world.network.namespace(from);
                jobs.push((
                    format!("{setup}, {from:?} to {server}"),
                    std::thread::spawn(move || job(&namespace, server)),
                ));
            }
        }
    }
    let answers = jobs.into_iter().map(|(name, job)| (name, job.join().unwrap()));
    let lost: Vec<_> = answers.filter(|(_, answer)| answer.as_deref().ok() != Some("done")).collect();
    assert!(lost.is_empty(), "{lost:#?}");
}

fn job(namespace: &str, server: &str) -> std::io::Result<String> {
    ground::enter(namespace);
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        let (mut stream, mut answer) =
            (dial::Dialer::unmarked().connect_to(&format!("{server}:7200")).await?, String::new());
        stream.write_all(b"\0job").await?;
        stream.shutdown().await?;
        tokio::time::timeout(LATE_ANSWER_AFTER * 2, stream.read_to_string(&mut answer)).await??;
        Ok(answer)
    })
}
