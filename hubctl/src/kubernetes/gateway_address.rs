//! Where other clusters reach the gateways. The agent announces the addresses; this sees to it that each gateway has one.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use k8s_openapi::api::core::v1::Service;
use kube::api::{Api, DeleteParams, ListParams};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use tokio::time::Instant;

use super::changes::{Action, Change};
use super::client::explain;
use super::hub_address::split;
use super::manifests::{Gateways, MANAGED_BY, NAME_LABEL, ServiceType};
use super::object::Object;
use crate::output::note;

/// The address of each gateway, with its port. Empty if the gateways are at the addresses of their Services.
pub(crate) fn of(gateways: &Gateways) -> Result<Vec<String>> {
    let with_port = |address: &String| match (split(address), gateways.port) {
        (Some((host, None)), Some(port)) => format!("{host}:{port}"),
        _ => address.clone(),
    };
    given(&Vec::from_iter(gateways.addresses.iter().map(with_port)), gateways.replicas, gateways.service_type)
}

/// The gateways where the operator says: one address for each, or one for all, at which each has the next port.
fn given(addresses: &[String], replicas: u16, service_type: ServiceType) -> Result<Vec<String>> {
    let hint = "pass --gateway-address HOST or HOST:PORT once per gateway; with node ports, once is enough";
    let wrong = |what: String| Hint::error(what, hint);
    let at = |text: &str, ordinal: u16, offset: u16| {
        let (host, port) = split(text).ok_or_else(|| wrong(format!("invalid address {text:?}")))?;
        let port = port.map_or(Some(Gateways::outside_port(service_type, ordinal)), |port| port.checked_add(offset));
        let port = port.ok_or_else(|| wrong(format!("{text:?} leaves no room for {replicas} ports")))?;
        Ok(format!("{host}:{port}"))
    };
    let all: Vec<String> = match addresses {
        [one] if service_type == ServiceType::NodePort => {
            (0..replicas).map(|ordinal| at(one, ordinal, ordinal)).collect::<Result<_>>()?
        }
        each if each.is_empty() || each.len() == usize::from(replicas) => {
            (0..).zip(each).map(|(ordinal, text)| at(text, ordinal, 0)).collect::<Result<_>>()?
        }
        some => return Err(wrong(format!("{replicas} gateways need one address each, but got {}", some.len()))),
    };
    match all.iter().collect_tree::<BTreeSet<_>>().len() == all.len() {
        true => Ok(all),
        false => Err(wrong("two gateways have the same address".to_owned())),
    }
}

/// The Services of the gateways.
pub(crate) async fn services(client: &Client) -> Result<Vec<Service>> {
    let labels = format!("{NAME_LABEL}=isthmus-gateway,{} in ({},Helm)", MANAGED_BY.0, MANAGED_BY.1);
    let api: Api<Service> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    Ok(api.list(&ListParams::default().labels(&labels)).await.map_err(explain)?.items)
}

/// A sentence for each gateway that has no address.
pub(crate) fn missing(services: &[Service], replicas: u16) -> Vec<String> {
    let is_pending = |service: &Service| {
        let ingress = || service.status.as_ref()?.load_balancer.as_ref()?.ingress.as_ref()?.first();
        service.spec.as_ref().is_some_and(|spec| spec.type_.as_deref() == Some("LoadBalancer"))
            && ingress().is_none()
            && !service.annotations().contains_key(Gateways::ADDRESS_ANNOTATION)
    };
    let why = |name: String| {
        let mut own = services.iter().filter(|service| gateway_of(&service.name_any()) == name).peekable();
        match own.peek() {
            None => Some(format!("{name} has no Service")),
            Some(_) => {
                own.find(|it| is_pending(it)).map(|it| format!("the load balancer of {} has no address", it.name_any()))
            }
        }
    };
    (0..replicas).map(Gateways::name).filter_map(why).collect()
}

fn gateway_of(service: &str) -> &str {
    service.strip_suffix(Gateways::TCP_SUFFIX).unwrap_or(service)
}

/// Waits until every gateway has an address.
pub(crate) async fn until_assigned(client: &Client, replicas: u16, deadline: Instant) -> Result<()> {
    let mut interval = tokio::time::interval(Duration::from_secs(1));
    let mut said = String::new();
    loop {
        interval.tick().await;
        let missing = missing(&services(client).await?, replicas).join("; ");
        if missing.is_empty() {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let hint = format!(
                "run `kubectl -n {SYSTEM_NAMESPACE} describe service` for details. If the load balancer does not \
                 support UDP and TCP on the same port, set `separateTcpService: true` with --values; without load \
                 balancers, use --gateway-service-type node-port"
            );
            return Err(Hint::error(missing, hint));
        }
        if said != missing {
            note(&format!("waits: {missing}"));
            said = missing;
        }
    }
}

/// The deletions that [`remove_surplus`] will make.
pub(crate) async fn surplus(client: &Client, wanted: &[Object]) -> Result<Vec<Change>> {
    let mut unwanted = services(client).await?;
    unwanted.retain(|service| wanted.iter().all(|it| it.name != service.name_any()));
    unwanted.iter().map(|service| Ok(Change::new(Action::Delete, Object::new(service)?))).collect()
}

/// Removes the Services that an installation with more gateways, or with separate Services for TCP, has left.
pub(crate) async fn remove_surplus(client: &Client, wanted: &[Object], replicas: u16) -> Result<()> {
    let wanted: BTreeSet<&str> = wanted.iter().map(|service| service.name.as_str()).collect_tree();
    let api: Api<Service> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    for service in services(client).await? {
        let name = service.name_any();
        if (0..replicas).all(|ordinal| Gateways::name(ordinal) != gateway_of(&name)) {
            // Its last flows still come through the Service.
            super::wait::until_pod_is_gone(client, gateway_of(&name)).await?;
        }
        if !wanted.contains(name.as_str()) {
            api.delete(&name, &DeleteParams::default()).await.map_err(explain)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_gateway_gets_an_address_of_its_own() {
        use ServiceType::{LoadBalancer, NodePort};
        for (words, service_type, expected) in [
            ("", NodePort, Ok("")),
            ("a", NodePort, Ok("a:31443 a:31444 a:31445")),
            ("a:443", NodePort, Ok("a:443 a:444 a:445")),
            ("a b:1 fd00::1", NodePort, Ok("a:31443 b:1 [fd00::1]:31445")),
            ("a b c", LoadBalancer, Ok("a:15443 b:15443 c:15443")),
            ("a", LoadBalancer, Err("3 gateways need one address each, but got 1")),
            ("a a b", LoadBalancer, Err("the same address")),
            ("a:65534", NodePort, Err("no room")),
            ("a:x", NodePort, Err("invalid address")),
        ] {
            let addresses: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
            let found = given(&addresses, 3, service_type);
            match expected {
                Ok(all) => assert_eq!(found.unwrap().join(" "), all),
                Err(part) => assert!(found.unwrap_err().to_string().contains(part), "{words}"),
            }
        }
    }

    #[test]
    fn gateways_without_an_address_are_named() {
        let service = |name, type_, ingress| -> Service {
            let status = json!({"loadBalancer": {"ingress": ingress}});
            serde_json::from_value(json!({"metadata": {"name": name}, "spec": {"type": type_}, "status": status}))
                .unwrap()
        };
        let services = [
            service("gateway-0", "NodePort", json!([])),
            service("gateway-1", "LoadBalancer", json!([{"hostname": "a.example"}])),
            service("gateway-2", "LoadBalancer", json!([])),
        ];
        assert_eq!(
            missing(&services, 4),
            ["the load balancer of gateway-2 has no address", "gateway-3 has no Service"]
        );
    }
}
