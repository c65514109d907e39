//! The part of a Gateway's status that depends on its Service and pods: `Programmed` and its addresses. Pure.

use std::collections::BTreeMap;
use std::net::IpAddr;

use config::gateway_api::{Condition, GatewayStatus, Proxies};
use federation_crds::ManifestKey;
use federation_crds::gateway_api::ApiGateway;
use serde_json::{Value, json};

use super::deploy::{Deployments, Obstacle, require_listed};
use super::infrastructure::{Infrastructure, requested_addresses};
use super::inputs::Inputs;
use super::metadata::object_name;
use super::mirror::{Live, Part, Target, owner};

/// What became of deploying the Gateways.
#[derive(Debug, Clone, Copy)]
pub(super) struct Outcomes<'a> {
    pub(super) deployments: &'a Deployments,
    /// The writes that the API server rejects, each with its message.
    pub(super) rejected: &'a BTreeMap<Target, String>,
}

/// The conditions and addresses of a Gateway.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Verdict {
    pub(super) accepted: Condition,
    pub(super) programmed: Condition,
    /// They do not depend on the conditions, because DNS records follow them.
    pub(super) addresses: Vec<Value>,
}

/// Why a Gateway is not programmed: a reason and a message.
type Hindrance = (&'static str, String);

/// `None` while something that it depends on is unknown, so that a new leader does not take back what is still true.
pub(super) fn verdict(
    inputs: &Inputs<'_>,
    outcomes: Outcomes<'_>,
    key: &ManifestKey,
    gateway: &ApiGateway,
    status: &GatewayStatus,
) -> Option<Verdict> {
    if require_listed(inputs.mirror, &Part::Service.named(&key.namespace, "")) == Err(Obstacle::NotKnownYet) {
        return None;
    }
    let services = services(inputs, key, gateway, status);
    let mut accepted = status.accepted.clone();
    let outcome = match (&status.proxies, outcomes.deployments.get(key)) {
        _ if !accepted.is_true => Err(("Invalid", accepted.message.clone())),
        (Proxies::Unusable(why), _) => {
            Err(("AddressNotUsable", format!("{why}; hint: name the Service of an ingress gateway")))
        }
        (Proxies::Existing(_), _) if inputs.without_pods.contains(key) => {
            Err(("Pending", "the Service selects no gateway pod; hint: check the gateway's Deployment".to_owned()))
        }
        (Proxies::Existing(_), _) => check_addresses(&[], &services),
        (Proxies::Managed, None | Some(Err(Obstacle::NotKnownYet))) => return None,
        (Proxies::Managed, Some(Err(Obstacle::Blocked(why)))) => Err(("NoResources", why.clone())),
        (Proxies::Managed, Some(Err(Obstacle::InvalidParameters(why)))) => {
            accepted = Condition { is_true: false, reason: "InvalidParameters", message: why.clone(), ..accepted };
            Err(("Invalid", why.clone()))
        }
        (Proxies::Managed, Some(Ok(infrastructure))) => {
            note_ignored(infrastructure, &mut accepted.message);
            let named = |part: Part| part.named(&key.namespace, &infrastructure.name);
            let rejected = Part::ALL.into_iter().find_map(|part| outcomes.rejected.get(&named(part)));
            rejected
                .map_or(Ok(()), |why| Err(("NoResources", why.clone())))
                .and_then(|()| check_addresses(&requested_addresses(gateway), &services))
                .and_then(|()| check_pods(inputs, &named(Part::Deployment)))
        }
    };
    let (is_true, (reason, message)) = (outcome.is_ok(), outcome.err().unwrap_or(("Programmed", String::new())));
    let programmed = Condition { kind: "Programmed", is_true, reason, message };
    Some(Verdict { accepted, programmed, addresses: addresses(&services) })
}

fn note_ignored(Infrastructure { ignored, .. }: &Infrastructure, message: &mut String) {
    if !ignored.is_empty() {
        let keys: Vec<&str> = ignored.iter().map(String::as_str).collect();
        let separator = if message.is_empty() { "" } else { "; " };
        *message += &format!("{separator}these labels and annotations are ignored: {}", keys.join(", "));
    }
}

/// The existing Services that lead to the Gateway.
fn services<'a>(inputs: &Inputs<'a>, key: &ManifestKey, gateway: &ApiGateway, status: &GatewayStatus) -> Vec<&'a Live> {
    let find = |name: &str| inputs.mirror.get(&Part::Service.named(&key.namespace, name));
    match &status.proxies {
        Proxies::Existing(names) => names.iter().filter_map(|name| find(name.name())).collect(),
        Proxies::Managed => {
            let is_owned = |it: &&Live| owner(&it.object).is_some_and(|it| it["uid"] == json!(gateway.metadata.uid));
            let name = object_name(&key.name, &gateway.spec.gateway_class_name);
            find(&name).filter(is_owned).into_iter().collect()
        }
        Proxies::Unusable(_) => Vec::new(),
    }
}

/// The addresses of load balancers, and the cluster IPs of other Services.
fn addresses(services: &[&Live]) -> Vec<Value> {
    /// The limit of the CRD.
    const MOST: usize = 16;
    let mut found = Vec::new();
    let mut add = |kind: &str, value: &Value| {
        let address = json!({"type": kind, "value": value});
        if value.as_str().is_some_and(|text| !["", "None"].contains(&text)) && !found.contains(&address) {
            found.push(address);
        }
    };
    for Live { object, .. } in services {
        if object["spec"]["type"] != "LoadBalancer" {
            object["spec"]["clusterIPs"].as_array().into_iter().flatten().for_each(|ip| add("IPAddress", ip));
            continue;
        }
        for ingress in object["status"]["loadBalancer"]["ingress"].as_array().into_iter().flatten() {
            add("IPAddress", &ingress["ip"]);
            add("Hostname", &ingress["hostname"]);
        }
    }
    found.truncate(MOST);
    found
}

fn check_addresses(requested: &[IpAddr], services: &[&Live]) -> Result<(), Hindrance> {
    let assigned = addresses(services);
    let is_assigned =
        |ip: &IpAddr| assigned.iter().any(|it| it["value"].as_str().and_then(|it| it.parse().ok()) == Some(*ip));
    match requested {
        [_, _, ..] => {
            Err(("AddressNotUsable", "a Gateway can request only one IP address; hint: remove the others".to_owned()))
        }
        _ if assigned.is_empty() => Err((
            "AddressNotAssigned",
            "the Service has no address yet; hint: if the cluster has no load balancers, annotate the Gateway with \
             networking.istio.io/service-type: ClusterIP"
                .to_owned(),
        )),
        [ip] if !is_assigned(ip) => Err((
            "AddressNotUsable",
            format!("the Service did not get the address {ip}; hint: request one that its load balancer can assign"),
        )),
        _ => Ok(()),
    }
}

fn check_pods(inputs: &Inputs<'_>, deployment: &Target) -> Result<(), Hindrance> {
    let ready = inputs.mirror.get(deployment).and_then(|live| live.object["status"]["readyReplicas"].as_u64());
    match ready {
        Some(1..) => Ok(()),
        _ => Err(("Pending", format!("{deployment} has no ready pod; hint: if this lasts, check its events"))),
    }
}
