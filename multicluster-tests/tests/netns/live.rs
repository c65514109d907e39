//! The control listener of a pod that has its own network.

use fleet::NetworkMode;
use multicluster_tests::{SMALL, Scenario, every_ground};

#[tokio::test(flavor = "multi_thread")]
async fn hubctl_reaches_the_control_listener_and_other_pods_do_not() {
    let scenario = Scenario::up_on(NetworkMode::Netns, SMALL).await;
    every_ground::live_commands_reach_the_fleet(&scenario).await;

    // The console listens outside of the fleet's network, and reads inside it.
    let mesh = scenario.console().await.document("/api/mesh").await;
    assert!(mesh["hubAvailable"] == true && mesh["clusters"][1]["state"] == "live", "{mesh}");

    let server = scenario.fleet.pod("west/reviews").expect("a pod").1;
    let status = async |pod, arguments: &[&str]| {
        let curl = ["fleet", "exec", pod, "--", "curl", "-s", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}"];
        String::from_utf8(scenario.hubctl(&[&curl, arguments].concat()).await.stdout).expect("text")
    };
    // The control listener answers 421 to a request without its header.
    let loopback = "http://127.0.0.1:15000/";
    assert_eq!(status("west/reviews", &[loopback]).await, "421");
    let (by_address, proxy) = (format!("http://{}:15000/", server.ip), format!("http://{}", server.proxy()));
    let through_proxy = ["--noproxy", "", "-x", &proxy, loopback];
    assert_eq!(status("node", &through_proxy).await, "503");
    for (pod, arguments) in [
        ("west/secret", &[by_address.as_str()][..]),
        ("west/agent", &[by_address.as_str()]),
        ("node", &[&["--proxytunnel"], &through_proxy[..]].concat()),
    ] {
        let status = status(pod, arguments).await;
        assert!(["000", "503"].contains(&status.as_str()), "{pod} {arguments:?}: {status}");
    }
}
