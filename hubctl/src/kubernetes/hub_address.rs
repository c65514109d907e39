//! Where the voters of a hub are reached from outside its cluster.

use anyhow::Result;
use hint::Hint;
use k8s_openapi::api::core::v1::{Node, Service};

use super::home::Address;
use super::manifests::{API_PORT, JOIN_PORT, ServiceType, node_port};
use super::platform::provider;

/// Providers whose clusters get load balancers, as the scheme of a node's `providerID`.
const CLOUDS: [&str; 9] = ["aws", "azure", "gce", "digitalocean", "hcloud", "linode", "oci", "openstack", "scaleway"];

/// How voters and gateways are reached if the operator does not say: a cluster whose cloud is not known may have no load balancer, and
/// a Service would wait for its address for ever.
pub(crate) fn service_type(nodes: &[Node]) -> ServiceType {
    match nodes.iter().filter_map(provider).any(|provider| CLOUDS.contains(&provider)) {
        true => ServiceType::LoadBalancer,
        false => ServiceType::NodePort,
    }
}

/// The voters at the ports of the nodes, each at another node as long as there are enough.
pub(crate) fn at_nodes(nodes: &[Node], voters: u64) -> Result<Vec<Address>> {
    let mut hosts: Vec<String> = nodes.iter().filter_map(internal_ip).collect();
    hosts.sort();
    if hosts.is_empty() {
        return Err(Hint::error("no node has an InternalIP", "pass the hub's address with --address"));
    }
    Ok((1..=voters).zip(hosts.iter().cycle()).map(|(voter, host)| at(host, node_port(voter))).collect())
}

/// The voters where the operator says: one address for each, or one for all, behind which each has its own ports.
pub(crate) fn given(addresses: &[String], voters: u64) -> Result<Vec<Address>> {
    let wrong = |what: String| Hint::error(what, "pass --address HOST or HOST:PORT, either once or once per voter");
    let parsed = addresses.iter().map(|text| split(text).ok_or_else(|| wrong(format!("invalid address {text:?}"))));
    let parsed = parsed.collect::<Result<Vec<_>>>()?;
    match parsed.as_slice() {
        [(host, port)] => {
            // As the ports of the nodes: two for each voter, without a gap.
            let first = port.unwrap_or(node_port(1));
            let last = u64::from(first) + 2 * voters - 1;
            if last > u64::from(u16::MAX) {
                return Err(wrong(format!("port {first} leaves no room for {voters} voters with two ports each")));
            }
            Ok((1..=voters).map(|voter| at(host, first + node_port(voter) - node_port(1))).collect())
        }
        several if several.len() as u64 == voters => {
            let voters = (1..=voters).zip(several);
            Ok(voters.map(|(voter, (host, port))| at(host, port.unwrap_or(node_port(voter)))).collect())
        }
        several => Err(wrong(format!("there are {} addresses for {voters} voters", several.len()))),
    }
}

/// Applies `--join-address`.
pub(crate) fn set_join_addresses(voters: &mut [Address], given: &[String]) -> Result<()> {
    let hint = "pass HOST:PORT once per voter, with another host or port than in --address";
    if !given.is_empty() && given.len() != voters.len() {
        return Err(Hint::error(
            format!("--join-address: {} addresses for {} voters", given.len(), voters.len()),
            hint,
        ));
    }
    let is_usable = |join: &&String| hub_client::is_host_port(join) && voters.iter().all(|voter| voter.api != **join);
    if let Some(bad) = given.iter().find(|join| !is_usable(join)) {
        return Err(Hint::error(format!("--join-address: invalid address {bad:?}"), hint));
    }
    voters.iter_mut().zip(given).for_each(|(voter, join)| voter.join.clone_from(join));
    Ok(())
}

/// The address of an additional pod, if those before it are at the ports of the nodes, or at ports of one host.
pub(crate) fn continued(before: &[Address], nodes: &[Node], pod: u64) -> Option<Address> {
    let patterns = [at_nodes(nodes, pod), given(std::slice::from_ref(&before.first()?.api), pod)];
    patterns.into_iter().flatten().find(|addresses| addresses.starts_with(before))?.pop()
}

/// The addresses that the cloud gave to the Services of the voters; `None` while one is missing.
pub(crate) fn at_load_balancers(services: &[Service]) -> Option<Vec<Address>> {
    let address = |service: &Service| {
        let ingress = service.status.as_ref()?.load_balancer.as_ref()?.ingress.as_ref()?.first()?;
        let host = bracketed(ingress.ip.as_ref().or(ingress.hostname.as_ref())?);
        Some(Address { api: format!("{host}:{API_PORT}"), join: format!("{host}:{JOIN_PORT}") })
    };
    services.iter().map(address).collect()
}

/// The API at a port, the join listener at the next.
fn at(host: &str, port: u16) -> Address {
    Address { api: format!("{host}:{port}"), join: format!("{host}:{}", port + 1) }
}

fn internal_ip(node: &Node) -> Option<String> {
    let addresses = node.status.as_ref()?.addresses.as_ref()?;
    addresses.iter().find(|address| address.type_ == "InternalIP").map(|address| bracketed(&address.address))
}

/// `host` or `host:port`; an IPv6 address with a port has brackets.
pub(crate) fn split(text: &str) -> Option<(String, Option<u16>)> {
    if text.parse::<std::net::Ipv6Addr>().is_ok() {
        return Some((bracketed(text), None));
    }
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) => (host, Some(port.parse().ok().filter(|port| (1..u16::MAX).contains(port))?)),
        None => (text, None),
    };
    hub_client::is_host_port(&format!("{host}:1")).then(|| (host.to_owned(), port))
}

/// An IPv6 address as it stands before a port; any other host as it is.
pub(crate) fn bracketed(host: &str) -> String {
    if host.contains(':') { format!("[{host}]") } else { host.to_owned() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn node(provider: &str, ip: &str) -> Node {
        let status =
            json!({"addresses": [{"type": "Hostname", "address": "n"}, {"type": "InternalIP", "address": ip}]});
        serde_json::from_value(json!({"metadata": {}, "spec": {"providerID": provider}, "status": status})).unwrap()
    }

    fn api(addresses: Result<Vec<Address>>) -> Vec<String> {
        addresses.unwrap().into_iter().map(|address| address.api).collect()
    }

    #[test]
    fn only_known_clouds_get_load_balancers() {
        assert_eq!(service_type(&[node("kind://docker/east/east-control-plane", "172.18.0.2")]), ServiceType::NodePort);
        assert_eq!(service_type(&[node("aws:///eu-west-1a/i-0", "10.0.0.1")]), ServiceType::LoadBalancer);
        assert_eq!(service_type(&[]), ServiceType::NodePort);
    }

    #[test]
    fn voters_are_at_the_ports_of_the_nodes() {
        let nodes = [node("", "172.18.0.3"), node("", "172.18.0.2")];
        assert_eq!(api(at_nodes(&nodes, 3)), ["172.18.0.2:30443", "172.18.0.3:30445", "172.18.0.2:30447"]);
        assert_eq!(at_nodes(&nodes, 1).unwrap()[0].join, "172.18.0.2:30444");
        assert_eq!(api(at_nodes(&[node("", "fd00::2")], 1)), ["[fd00::2]:30443"]);
        assert!(at_nodes(&[], 1).is_err());
    }

    #[test]
    fn one_address_is_enough_for_all_voters() {
        let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();
        let cases: [(&[&str], u64, &[&str]); 5] = [
            (&["hub.example.org"], 1, &["hub.example.org:30443"]),
            (&["hub.example.org:443"], 3, &["hub.example.org:443", "hub.example.org:445", "hub.example.org:447"]),
            (&["a", "b:7443", "c"], 3, &["a:30443", "b:7443", "c:30447"]),
            (&["fd00::1"], 1, &["[fd00::1]:30443"]),
            (&["[fd00::1]:443"], 1, &["[fd00::1]:443"]),
        ];
        for (addresses, voters, expected) in cases {
            assert_eq!(api(given(&words(addresses), voters)), expected);
        }
        for (addresses, voters, expected) in [
            (&["a", "b"] as &[&str], 3, "there are 2 addresses for 3 voters"),
            (&["a:0"], 1, "invalid address \"a:0\""),
            (&["a b"], 1, "invalid address \"a b\""),
            (&["a:65534"], 3, "port 65534 leaves no room for 3 voters"),
        ] {
            let error = given(&words(addresses), voters).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn load_balancers_count_once_all_have_an_address() {
        let service = |ingress| -> Service {
            serde_json::from_value(json!({"metadata": {}, "status": {"loadBalancer": {"ingress": ingress}}})).unwrap()
        };
        let (ip, name) = (service(json!([{"ip": "1.2.3.4"}])), service(json!([{"hostname": "x.elb.example"}])));
        let addresses = at_load_balancers(&[ip.clone(), name]).unwrap();
        assert_eq!(addresses[0].api, "1.2.3.4:7443");
        assert_eq!(addresses[1].join, "x.elb.example:7444");
        assert_eq!(at_load_balancers(&[ip, service(json!([]))]), None);
    }

    #[test]
    fn a_join_address_needs_its_own_host_or_port() {
        let mut voters = given(&["hub.example:443".to_owned()], 1).unwrap();
        for bad in ["hub.example:443", "join.example", "a:443 b:443"] {
            assert!(
                set_join_addresses(&mut voters, &Vec::from_iter(bad.split(' ').map(str::to_owned))).is_err(),
                "{bad}"
            );
        }
        set_join_addresses(&mut voters, &["join.example:443".to_owned()]).unwrap();
        assert_eq!((voters[0].api.as_str(), voters[0].join.as_str()), ("hub.example:443", "join.example:443"));
    }
}
