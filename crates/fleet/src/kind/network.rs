//! What lies between the nodes: a firewall, and emulated links.

use std::net::Ipv4Addr;

use anyhow::Result;
use serde_json::json;
use wan::WanSpec;

use super::cluster::{KindCluster, address_and_pid, run_on};
use super::tool::run;
use crate::handle::Fleet;

/// The node ports of the hub's voters, as `hubctl install hub` chooses them.
const HUB_PORTS: &str = "30443-30448";
/// The gateways' node ports, as `hubctl join-cluster` assigns them.
const GATEWAY_PORTS: &str = "31443-31449";

/// Lets the other clusters reach nothing of a node but its gateways and the hub. To be repeated when a node was replaced.
pub async fn isolate(fleet: &Fleet) -> Result<()> {
    let mut nodes = Vec::new();
    for cluster in KindCluster::all(fleet) {
        for node in cluster.nodes().await? {
            nodes.push((cluster.context.clone(), address_and_pid(&node)?.0, node));
        }
    }
    for (own_cluster, _, node) in &nodes {
        // Its own address keeps the set from being empty.
        let others = nodes.iter().filter(|(cluster, _, name)| cluster != own_cluster || name == node);
        let rules = ruleset(&others.map(|(_, address, _)| *address).collect::<Vec<_>>());
        run_on(node, &format!("echo '{rules}' | nft -f -")).await?;
    }
    Ok(())
}

/// Replaces the pod network of a node image without kindnet, which knows IPv4 only, by one for all ranges of the node.
pub(super) async fn give_pods_ipv6(cluster: &KindCluster) -> Result<()> {
    let assigned = ["wait", "nodes", "--all", "--timeout=120s", "--for=jsonpath={.spec.podCIDR}"];
    run(cluster.kubectl().args(assigned), "").await?;
    let ranges =
        run(cluster.kubectl().args(["get", "nodes", "-o", "jsonpath={.items[0].spec.podCIDRs[*]}"]), "").await?;
    let (mut subnets, mut routes, mut script) = (Vec::new(), Vec::new(), "systemctl stop pod-network\n".to_owned());
    // It has no default route either, and the API server needs one to Services.
    script.push_str("ip -6 route add fd00::/16 dev eth0\n");
    for range in ranges.split_whitespace() {
        let (anywhere, iptables) = if range.contains(':') { ("::/0", "ip6tables") } else { ("0.0.0.0/0", "iptables") };
        subnets.push(json!([{"subnet": range}]));
        routes.push(json!({"dst": anywhere}));
        script.push_str(&format!("{iptables} -t nat -A POSTROUTING -s {range} ! -d {range} -j MASQUERADE\n"));
    }
    let ptp = json!({"type": "ptp", "ipam": {"type": "host-local", "ranges": subnets, "routes": routes}});
    let portmap = json!({"type": "portmap", "capabilities": {"portMappings": true}});
    let network = json!({"cniVersion": "0.4.0", "name": "pods", "plugins": [ptp, portmap]});
    cluster.on_node(&format!("{script}echo '{network}' >/etc/cni/net.d/10-pods.conflist")).await.map(drop)
}

/// The hook lies after connection tracking and before kube-proxy translates node ports.
fn ruleset(nodes: &[Ipv4Addr]) -> String {
    let nodes = nodes.iter().map(Ipv4Addr::to_string).collect::<Vec<_>>().join(", ");
    format!(
        r#"table ip isthmus-fleet
delete table ip isthmus-fleet
table ip isthmus-fleet {{
  chain from-cluster {{
    ct state established,related accept
    tcp dport {{ {HUB_PORTS}, {GATEWAY_PORTS} }} accept
    udp dport {GATEWAY_PORTS} accept
    counter drop
  }}
  chain prerouting {{
    type filter hook prerouting priority mangle;
    iifname "eth0" ip saddr {{ {nodes} }} goto from-cluster
    iifname "wan*" goto from-cluster
  }}
}}"#
    )
}

/// The options of `isthmus-wan run` for one end of a link: a device in the node, and a route to the other node through it.
pub(crate) fn wan_end_args(
    fleet: &Fleet,
    link: &WanSpec,
    side: &str,
    local: &str,
    remote: &str,
) -> Result<Vec<String>> {
    let (address, pid) = KindCluster::of(fleet, local).node_address_and_pid()?;
    let (other, _) = KindCluster::of(fleet, remote).node_address_and_pid()?;
    let mut words = vec![
        format!("--{side}=/proc/{pid}/ns/net"),
        format!("--{side}-device=wan{:08x}", other.to_bits()),
        format!("--{side}-address={address}/32"),
    ];
    let hiding = link.link.nat.iter().filter(|nat| link.side(remote) == Some(nat.side));
    let routes = hiding.flat_map(|nat| &nat.addresses).chain([&other]);
    words.extend(routes.map(|route| format!("--{side}-route={route}/32")));
    Ok(words)
}
