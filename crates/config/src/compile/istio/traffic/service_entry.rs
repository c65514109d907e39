//! ServiceEntry: hosts of the registry, their endpoints and their names in DNS.

mod endpoints;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use federation_crds::istio::{ServiceEntry, service_entry as crd};
use federation_crds::{Kind, Manifest};
use ipnet::IpNet;
use mesh::CollectTree as _;
use mesh::model::{
    ConnectionMatch, HostEntry, HostPattern, Protocol, Resolution, Service, ServiceConfig, ServiceEntryConfig,
    ServiceName, ServicePort, Visibility,
};

use super::objects::{Notes, Object, in_order};
use crate::auto_addresses::{AddressRange, allocate};
use crate::compile::compiled::{Entries, REGISTRY};
use crate::finding::{Finding, codes};
use crate::resolve::Resolved;
use crate::resolve::stage::Stage;

/// The hosts of all ServiceEntries, without routes and rules.
pub(crate) fn registry(resolved: &Resolved<'_>) -> Arc<Entries> {
    resolved.memo(Stage::Merges, &(), |resolved, (), findings| compile(resolved, findings))
}

fn compile(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) -> Entries {
    let mut compiled = Entries::default();
    for manifest in resolved.objects(&[Kind::WorkloadEntry]) {
        let Manifest::WorkloadEntry(entry) = manifest else { continue };
        let Some(object) = Object::of(manifest.kind(), &entry.metadata) else { continue };
        let mut notes = Notes { object: object.reference, findings };
        endpoints::note_network(&entry.spec, "spec", &mut notes);
    }
    let all = in_order(&resolved.objects(&[Kind::ServiceEntry]), |manifest| match manifest {
        Manifest::ServiceEntry(object) => Some(object.as_ref()),
        _ => None,
    });
    let automatic = automatic(&all);
    for (object, entry) in &all {
        let mut notes = Notes { object: Arc::clone(&object.reference), findings };
        let found = endpoints::EndpointCollector { resolved, object, entry }.collect(&mut notes);
        let ports = ports(entry, &mut notes);
        let visible_to = resolved.scoping.visibility(Kind::ServiceEntry, &entry.spec.export_to, &object.namespace);
        for (index, host) in entry.spec.hosts.iter().enumerate() {
            let host: HostPattern = match host.parse() {
                Ok(host) => host,
                Err(error) => {
                    notes.not_compiled(format!("spec.hosts[{index}]"), error);
                    continue;
                }
            };
            let service = entry_service((object, &visible_to), entry, &host, &ports, found.clone(), &automatic);
            match compiled.services.get_mut(&service.name) {
                Some(first) => merge(first, service, &mut notes),
                None => {
                    compiled.services.insert(service.name.clone(), service);
                }
            }
        }
    }
    drop_needless_ages(&mut compiled.services);
    for (name, service) in &compiled.services {
        REGISTRY.write(&resolved.graph, name, service.clone());
        if service.cluster_addresses.is_empty() || name.name().starts_with('*') {
            continue;
        }
        let entry = HostEntry::of_service_entry(name.clone(), service.cluster_addresses.clone());
        compiled.hosts.insert(name.clone(), entry);
    }
    compiled
}

/// Automatic addresses, for hosts without addresses whose endpoints the proxy resolves; not for wildcards.
fn automatic(all: &[(Object, &ServiceEntry)]) -> BTreeMap<String, [IpAddr; 2]> {
    let given = all.iter().flat_map(|(_, entry)| &entry.spec.addresses).filter_map(|address| address.parse().ok());
    let taken: BTreeSet<IpAddr> = given.collect_tree();
    let without = all
        .iter()
        .filter(|(_, entry)| entry.spec.addresses.is_empty() && entry.spec.resolution != crd::Resolution::None);
    let hosts: BTreeSet<HostPattern> = without
        .flat_map(|(_, entry)| &entry.spec.hosts)
        .filter_map(|host| host.parse::<HostPattern>().ok())
        .filter(|host| !host.is_wildcard() && host.as_str().parse::<IpAddr>().is_err())
        .collect_tree();
    allocate(AddressRange::Entries, &hosts.iter().map(HostPattern::as_str).collect_tree(), &taken)
}

/// The supported ports.
fn ports(entry: &ServiceEntry, notes: &mut Notes<'_>) -> Vec<ServicePort> {
    let mut ports = Vec::new();
    for (index, port) in entry.spec.ports.iter().enumerate() {
        if port.protocol.eq_ignore_ascii_case("udp") {
            let hint = "UDP traffic is not captured: it bypasses the mesh and goes directly to its destination";
            notes.add(codes::WITHOUT_EFFECT, format!("spec.ports[{index}].protocol"), "UDP is not supported", hint);
            continue;
        }
        let Ok(number) = u16::try_from(port.number) else {
            notes.not_compiled(format!("spec.ports[{index}].number"), "is not a valid port");
            continue;
        };
        let declared = Some(port.protocol.as_str()).filter(|protocol| !protocol.is_empty());
        let protocol = Protocol::declared(Some(&port.name), declared);
        ports.push(ServicePort { name: port.name.clone(), number, protocol });
    }
    ports.sort_by_key(|port| port.number);
    ports
}

fn entry_service(
    (object, visible_to): (&Object, &Visibility),
    entry: &ServiceEntry,
    host: &HostPattern,
    ports: &[ServicePort],
    mut found: endpoints::EntryEndpoints,
    automatic: &BTreeMap<String, [IpAddr; 2]>,
) -> Service {
    let spec = &entry.spec;
    let resolution = match spec.resolution {
        crd::Resolution::None => Resolution::None,
        crd::Resolution::Static => Resolution::Static,
        crd::Resolution::Dns | crd::Resolution::DynamicDns => Resolution::Dns,
        crd::Resolution::DnsRoundRobin => Resolution::DnsRoundRobin,
    };
    let by_name = matches!(resolution, Resolution::Dns | Resolution::DnsRoundRobin);
    if by_name && spec.endpoints.is_empty() && spec.workload_selector.is_none() && !host.is_wildcard() {
        found.hosts.push(endpoints::named_endpoint(host.as_str().to_owned(), &spec.ports, &Default::default()));
    }
    let subnets: Vec<IpNet> = spec.addresses.iter().filter_map(|address| address.read().ok()).collect();
    let (single, networks): (Vec<IpNet>, Vec<IpNet>) =
        subnets.into_iter().partition(|subnet| subnet.prefix_len() == subnet.max_prefix_len());
    let mut addresses: Vec<IpAddr> = single.iter().map(IpNet::addr).collect();
    if spec.addresses.is_empty() && resolution != Resolution::None {
        addresses.extend(automatic.get(host.as_str()).into_iter().flatten());
    }
    let config = ServiceEntryConfig {
        origin: object.reference.as_ref().clone(),
        visible_to: visible_to.clone(),
        resolution,
        external: spec.location == crd::Location::MeshExternal,
        networks,
        hosts: found.hosts,
        target_ports: if resolution == Resolution::None { target_ports(entry) } else { BTreeMap::new() },
        subject_alt_names: spec.subject_alt_names.clone(),
        hidden: false,
        ports_visible_to: BTreeMap::new(),
        connections: connections(entry, ports),
        created: entry.metadata.creation_timestamp.as_ref().map(|time| time.0.as_second()),
    };
    let name = ServiceName::of_service_entry(object.namespace.clone(), host);
    let service = service(name, ServiceConfig { entry: Some(config), ..ServiceConfig::default() });
    Service { ports: ports.to_vec(), endpoints: found.endpoints, cluster_addresses: addresses, ..service }
}

/// How sidecars recognize the connections to each port that is not HTTP.
fn connections(entry: &ServiceEntry, ports: &[ServicePort]) -> BTreeMap<u16, ConnectionMatch> {
    let is_tls = |port: &&crd::EntryPort| {
        Protocol::is_declared_tls(Some(&port.name), Some(port.protocol.as_str()).filter(|it| !it.is_empty()))
    };
    let tls: BTreeSet<i64> = entry.spec.ports.iter().filter(is_tls).map(|port| port.number).collect_tree();
    let by = |port: u16| match (entry.spec.addresses.is_empty(), tls.contains(&port.into())) {
        (true, false) => ConnectionMatch::Port,
        (true, true) => ConnectionMatch::Sni,
        (false, false) => ConnectionMatch::Network,
        (false, true) => ConnectionMatch::NetworkAndSni,
    };
    ports.iter().filter(|port| !port.protocol.is_http()).map(|port| (port.number, by(port.number))).collect_tree()
}

/// Age matters only between entries for one host.
fn drop_needless_ages(entries: &mut BTreeMap<ServiceName, Service>) {
    let mut namespaces: BTreeMap<String, usize> = BTreeMap::new();
    for name in entries.keys() {
        *namespaces.entry(name.name().to_owned()).or_default() += 1;
    }
    for service in entries.values_mut().filter(|it| namespaces[it.name.name()] == 1) {
        if let Some(entry) = &mut Arc::make_mut(&mut service.config).entry {
            entry.created = None;
        }
    }
}

/// The ports whose `targetPort` is another number.
fn target_ports(entry: &ServiceEntry) -> BTreeMap<u16, u16> {
    let translated = entry.spec.ports.iter().filter(|port| port.target_port > 0 && port.target_port != port.number);
    translated.filter_map(|port| Some((port.number.try_into().ok()?, port.target_port.try_into().ok()?))).collect_tree()
}

/// A ServiceEntry without ports and endpoints.
pub(super) fn service(name: ServiceName, config: ServiceConfig) -> Service {
    Service {
        name,
        global: false,
        headless: false,
        clusterset_addresses: Vec::new(),
        listeners: Default::default(),
        cluster_addresses: Vec::new(),
        is_defined_locally: false,
        ports: Vec::new(),
        endpoints: Vec::new(),
        export: None,
        imports: BTreeMap::new(),
        config: Arc::new(config),
    }
}

/// Merges two ServiceEntries of one namespace and host: the newer one adds its ports, endpoints and addresses.
fn merge(first: &mut Service, other: Service, notes: &mut Notes<'_>) {
    let config = Arc::make_mut(&mut first.config);
    let (Some(own), Some(new)) = (config.entry.as_mut(), other.config.entry.as_ref()) else { return };
    if own.resolution != new.resolution || own.external != new.external || own.visible_to != new.visible_to {
        let message = format!("{} already defines host {:?} with different settings", own.origin, other.name.name());
        let hint =
            "the resolution, location and exportTo of the older ServiceEntry apply; ports and endpoints are merged";
        notes.add(codes::OBJECT_WITHOUT_EFFECT, "spec.hosts", message, hint);
    }
    let known: BTreeSet<u16> = first.ports.iter().map(|port| port.number).collect_tree();
    let is_narrower = new.visible_to != own.visible_to && !new.visible_to.is_everywhere();
    own.target_ports.extend(new.target_ports.iter().filter(|(number, _)| !known.contains(number)));
    for (number, by) in &new.connections {
        // A port of both entries takes the connections of both.
        let is_wider = matches!(
            (own.connections.get(number), by),
            (Some(ConnectionMatch::Network), ConnectionMatch::Port)
                | (Some(ConnectionMatch::NetworkAndSni), ConnectionMatch::Sni)
        );
        if !known.contains(number) || (is_wider && !is_narrower) {
            own.connections.insert(*number, *by);
        }
    }
    for port in &other.ports {
        if !is_narrower {
            own.ports_visible_to.remove(&port.number);
        } else if !known.contains(&port.number) {
            own.ports_visible_to.insert(port.number, new.visible_to.clone());
        }
    }
    first.ports.extend(other.ports.into_iter().filter(|port| !known.contains(&port.number)));
    first.ports.sort_by_key(|port| port.number);
    for endpoint in other.endpoints {
        match first.endpoints.iter_mut().find(|known| known.address == endpoint.address) {
            Some(known) => endpoint.ports.into_iter().for_each(|(from, to)| _ = known.ports.entry(from).or_insert(to)),
            None => first.endpoints.push(endpoint),
        }
    }
    for host in &new.hosts {
        match own.hosts.iter_mut().find(|known| known.host == host.host) {
            Some(known) => host.ports.iter().for_each(|(from, to)| _ = known.ports.entry(*from).or_insert(*to)),
            None => own.hosts.push(host.clone()),
        }
    }
    let networks = new.networks.iter().filter(|network| !own.networks.contains(network)).copied();
    own.networks.extend(networks.collect::<Vec<_>>());
    let addresses = other.cluster_addresses.into_iter().filter(|address| !first.cluster_addresses.contains(address));
    first.cluster_addresses.extend(addresses.collect::<Vec<_>>());
}
