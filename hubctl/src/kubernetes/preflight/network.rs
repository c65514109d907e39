//! Obstacles in a cluster's network: ports, load balancers, and pod networks that bypass the sidecar.

use super::facts::Facts;
use super::obstacle::{Obstacle, Severity};
use crate::kubernetes::load_balancers::LoadBalancers;
use crate::kubernetes::manifests::Member;
use crate::kubernetes::settings::MemberSettings;

/// The first of these node ports, each with the name of its Service, that another Service has.
pub(super) fn node_ports(
    facts: &Facts,
    namespace: &str,
    mut wanted: impl Iterator<Item = (String, u16)>,
) -> Option<Obstacle> {
    wanted.find_map(|(name, port)| {
        let owner = facts.node_ports.get(&port.into()).filter(|owner| **owner != format!("{namespace}/{name}"))?;
        let what = format!("the Service {owner} has node port {port}, which {name} needs");
        Some(Severity::Error.of(what, "give that Service another node port, or use load balancers"))
    })
}

/// What the provider makes of the gateways' Services. `settings` include the platform's defaults.
pub(super) fn load_balancers(facts: &Facts, member: &Member, settings: &MemberSettings) -> Option<Obstacle> {
    let is_mixed = settings.separate_tcp_service != Some(true);
    let service = &settings.gateway_service;
    let mut annotations = service.annotations.keys().chain(member.gateways.annotations.keys());
    let separate = "set `separateTcpService: true` in a file, and pass it with --values";
    let (what, hint) = match facts.platform.load_balancers {
        LoadBalancers::AwsLegacy if is_mixed && service.load_balancer_class.is_none() => {
            ("without the AWS Load Balancer Controller, a Service with UDP and TCP gets no address", separate)
        }
        LoadBalancers::AwsController
            if is_mixed && !annotations.any(|key| key.ends_with("enable-tcp-udp-listener")) =>
        {
            ("the gateways' load balancers listen for UDP only, so there is no fallback to TCP", separate)
        }
        LoadBalancers::Google if is_mixed && service.load_balancer_class.is_none() => {
            ("without a loadBalancerClass, a Service with UDP and TCP gets no address on Google Cloud", separate)
        }
        LoadBalancers::Hetzner(_) => (
            "Hetzner's load balancers do not forward UDP, so the gateways will use TCP",
            "for QUIC, pass --gateway-service-type node-port",
        ),
        _ => return None,
    };
    Some(Severity::Warning.of(what, hint))
}

/// Some pod networks replace a cluster IP when the application connects. The sidecar then never sees the Service, and a
/// Service without local endpoints fails at once.
pub(super) fn connect_time_balancing(facts: &Facts) -> Option<Obstacle> {
    let cilium = |key: &str| facts.cilium.get(key).is_some_and(|value| ["true", "strict"].contains(&value.as_str()));
    let of_cilium = (cilium("kube-proxy-replacement") || cilium("bpf-lb-sock")) && !cilium("bpf-lb-sock-hostns-only");
    let calico = &facts.calico;
    let is_off =
        calico["bpfConnectTimeLoadBalancing"] == "Disabled" || calico["bpfConnectTimeLoadBalancingEnabled"] == false;
    let (network, hint) = match (of_cilium, calico["bpfEnabled"] == true && !is_off) {
        (true, _) => ("Cilium", "set Cilium's Helm value socketLB.hostNamespaceOnly=true, and restart its pods"),
        (_, true) => ("Calico", "set `bpfConnectTimeLoadBalancing: Disabled` in the FelixConfiguration default"),
        _ => return None,
    };
    let what = format!(
        "{network} balances connections before the sidecar sees them, so routing rules are bypassed and calls to services \
         in other clusters fail"
    );
    Some(Severity::Warning.of(what, hint))
}
