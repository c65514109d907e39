//! A network namespace for each host, routed through the test's own. Partitions separate nodes only: clients reach both
//! sides, so that a node that is cut off has the chance to mislead them.

use crate::nemesis::sandbox::run_line;

const API_PORT: u16 = 7443;

/// Where a node runs. A node that replaces another takes its host.
pub(crate) type Host = usize;

/// What is dropped on the way from one host to another.
#[derive(Clone, Copy)]
pub(crate) enum Loss {
    Packets,
    /// Only the sender's own connections: it still answers the other's calls.
    Calls,
    Percent(u8),
}

pub(crate) fn ip(host: Host) -> String {
    format!("10.0.{host}.2")
}

pub(crate) fn api_address(host: Host) -> String {
    format!("{}:{API_PORT}", ip(host))
}

pub(crate) fn join_address(host: Host) -> String {
    format!("{}:7444", ip(host))
}

pub(crate) fn create(hosts: usize) {
    std::fs::write("/proc/sys/net/ipv4/ip_forward", "1").unwrap();
    run_line("nft add table ip nemesis");
    run_line("nft add chain ip nemesis faults { type filter hook forward priority 0 ; }");
    for host in 0..hosts {
        run_line(&format!("ip netns add host{host}"));
        run_line(&format!("ip link add host{host} up type veth peer name eth0 netns host{host}"));
        run_line(&format!("ip address add 10.0.{host}.1/24 dev host{host}"));
        run_line(&format!("ip -n host{host} address add {}/24 dev eth0", ip(host)));
        run_line(&format!("ip -n host{host} link set lo up"));
        run_line(&format!("ip -n host{host} link set eth0 up"));
        run_line(&format!("ip -n host{host} route add default via 10.0.{host}.1"));
    }
}

pub(crate) fn lose(loss: Loss, from: &[Host], to: &[Host]) {
    let [from, to] = [from, to].map(|hosts| hosts.iter().copied().map(ip).collect::<Vec<_>>().join(","));
    let which = match loss {
        Loss::Packets => String::new(),
        Loss::Calls => format!(" tcp dport {API_PORT}"),
        Loss::Percent(percent) => format!(" numgen random mod 100 < {percent}"),
    };
    run_line(&format!("nft add rule ip nemesis faults ip saddr {{ {from} }} ip daddr {{ {to} }}{which} drop"));
}

pub(crate) fn partition(one: &[Host], other: &[Host]) {
    lose(Loss::Packets, one, other);
    lose(Loss::Packets, other, one);
}

pub(crate) fn heal() {
    run_line("nft flush chain ip nemesis faults");
}
