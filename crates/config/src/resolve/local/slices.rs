//! EndpointSlices: the endpoints of services, and the ports of their workloads.

use std::collections::BTreeMap;

use federation_crds::{EndpointSlice, SERVICE_NAME_LABEL};
use mesh::model::{ServiceName, UnmeshedWorkload};

use super::cluster::LocalCluster;
use super::endpoints::GatheredEndpoint;
use super::pods::Pods;
use super::ports::{add_ports, conflicting_target_port, target_ports};
use crate::inventory::slices::{address_of, named_pod};
use crate::object::service_name;
use crate::resolve::addresses::{EndpointTarget, endpoint_name};

/// The endpoints of each service, by name.
type Gathered = BTreeMap<ServiceName, BTreeMap<String, GatheredEndpoint>>;

/// Adds the endpoints of all slices to their services, and the ports that they serve to the workloads.
pub(super) fn add(local: &mut LocalCluster, slices: &[&EndpointSlice], pods: &Pods<'_>) {
    let mut gathered = Gathered::new();
    for slice in slices {
        if let Err(why) = gather(local, slice, pods, &mut gathered) {
            let own_name = slice.metadata.name.as_deref().unwrap_or_default();
            local.problems.push(format!("EndpointSlice {own_name}: {why}"));
        }
    }
    for (name, endpoints) in gathered {
        if let Some(service) = local.services.get_mut(&name) {
            GatheredEndpoint::add_all(endpoints, &mut service.endpoints);
        }
    }
}

fn gather(
    local: &mut LocalCluster,
    slice: &EndpointSlice,
    pods: &Pods<'_>,
    gathered: &mut Gathered,
) -> Result<(), String> {
    let Some(service) = slice.metadata.labels.as_ref().and_then(|labels| labels.get(SERVICE_NAME_LABEL)) else {
        return Err(format!("the label {SERVICE_NAME_LABEL} is missing, so the slice belongs to no Service"));
    };
    let name = service_name(&slice.metadata.namespace, &Some(service.clone()));
    let known = name.and_then(|name| Some((local.services.get_mut(&name)?, name)));
    let Some((service, name)) = known else {
        return Err(format!("Service {service:?} from the label {SERVICE_NAME_LABEL} not found"));
    };
    let slice_name = slice.metadata.name.as_deref().unwrap_or_default();
    let slice_ports = slice.ports.as_deref().unwrap_or_default();
    let ports = target_ports(&service.ports, slice_ports);
    let endpoints = gathered.entry(name.clone()).or_default();
    for (index, endpoint) in slice.endpoints.iter().flatten().enumerate() {
        let Some(address) = address_of(endpoint) else {
            local.problems.push(format!("EndpointSlice {slice_name}: endpoint {index} has no IP address"));
            continue;
        };
        let namespace = name.namespace();
        let (own_name, pod) = match pods.by_address.target_of(pods.by_key, slice, (endpoint, address)) {
            EndpointTarget::Pod(key) => (endpoint_name(key, namespace.as_str()).to_owned(), pods.get(key)),
            EndpointTarget::Address => {
                let named = named_pod(endpoint, namespace.as_str());
                (named.map_or_else(|| address.to_string(), str::to_owned), pods.unknown(namespace))
            }
            EndpointTarget::Stale => continue,
        };
        let Some(pod) = pod else { continue };
        if service.headless {
            service.names.add(&own_name, endpoint, slice_ports);
        }
        let new = || GatheredEndpoint::new(&own_name, address, &pod, endpoint);
        let gathered = endpoints.entry(own_name.clone()).or_insert_with(new);
        gathered.add(address, endpoint, &ports);
        gathered.describe_for(service, endpoint);
        if pod.account.namespace() != namespace {
            continue;
        }
        let key = format!("{namespace}/{own_name}");
        let workload = if pod.pod.meshed {
            local.workloads.entry(key).or_insert_with(|| pod.workload(&own_name))
        } else {
            let unmeshed = || UnmeshedWorkload { address, workload: pod.workload(&own_name) };
            &mut local.unmeshed_workloads.entry(key).or_insert_with(unmeshed).workload
        };
        add_ports(workload, &name, &service.ports, slice_ports);
    }
    if let Some(number) = conflicting_target_port(&service.ports, slice_ports) {
        return Err(format!(
            "TCP port {number} and UDP port {number} map to different ports; hint: give both the same targetPort"
        ));
    }
    Ok(())
}
