//! The content of `machine.json`, and its changes. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::str::FromStr;

use anyhow::Result;
use hint::Hint;
use mesh::model::{ClusterName, Namespace, Protocol, ServiceName};
use serde::{Deserialize, Serialize};

use crate::server::Server;

/// The last bytes of the sidecars' addresses. Each sidecar needs its own address, because the port for mTLS is fixed.
const SIDECAR_HOSTS: Range<u8> = 10..110;

/// What a machine does in the mesh.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// The /24 on loopback in which its processes listen.
    pub network: Ipv4Addr,
    /// The clusters that it uses as relays.
    pub relays: Vec<ClusterName>,
    /// The variables for an HTTP proxy, which may contain a password.
    pub environment: BTreeMap<String, String>,
    pub(crate) exports: Vec<Export>,
    pub(crate) imports: Vec<Import>,
}

/// A local server that other clusters can call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Export {
    pub(crate) service: ServiceName,
    pub(crate) ports: BTreeMap<u16, ExportedPort>,
    /// Empty for every cluster.
    pub(crate) to: Vec<ClusterName>,
    /// Whether the hub must reject the export if another member has the name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) needs_free_name: bool,
    pub(crate) host: u8,
}

/// The options of an export that concern all ports of its service.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExportOptions {
    /// The clusters that may call the service; empty for all. `None` keeps those of an exported service.
    pub to: Option<Vec<ClusterName>>,
    /// Whether other members may export the name too. A service that is shared stays so.
    pub is_shared: bool,
}

impl Export {
    /// Returns the host name of the export's server, if the server is given by name. All ports of the export then have
    /// the same host name.
    pub(crate) fn host_name(&self) -> Option<&str> {
        self.ports.values().next()?.local.host_name()
    }
}

/// One port of an exported service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportedPort {
    /// Where the server listens.
    pub local: Server,
    /// What it speaks.
    pub protocol: Protocol,
}

/// A service of the mesh at a local port.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Import {
    pub(crate) target: ServicePort,
    pub(crate) local: SocketAddr,
    /// The namespace and the service account of its clients.
    pub(crate) identity: ServiceName,
    pub(crate) host: u8,
}

/// `<service>.<namespace>:<port>`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServicePort {
    /// The service.
    pub service: ServiceName,
    /// The port that clients use.
    pub port: u16,
}

impl FromStr for ServicePort {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (host, port) = text.rsplit_once(':')?;
            let (name, namespace) = host.strip_suffix(".svc.clusterset.local").unwrap_or(host).split_once('.')?;
            // A Service's name is a DNS label, like a namespace's.
            Namespace::new(name).ok()?;
            let service = ServiceName::new(Namespace::new(namespace).ok()?, name).ok()?;
            Some(Self { service, port: port.parse().ok().filter(|port| *port > 0)? })
        };
        parse().ok_or("invalid service or port\nhint: use <service>.<namespace>:<port>, such as postgres.default:5432")
    }
}

impl fmt::Display for ServicePort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}:{}", self.service.name(), self.service.namespace(), self.port)
    }
}

impl Settings {
    /// A machine without services.
    pub fn new(network: Ipv4Addr) -> Self {
        Self { network, relays: Vec::new(), environment: BTreeMap::new(), exports: Vec::new(), imports: Vec::new() }
    }

    /// Adds or changes a port. A new service needs `to` and any other keeps its clusters, so that omitting the option
    /// never widens access.
    pub fn export(&mut self, target: &ServicePort, port: ExportedPort, options: ExportOptions) -> Result<()> {
        let ExportOptions { to, is_shared } = options;
        refuse_system_namespace(&target.service)?;
        self.check_host_name(target, &port)?;

        match self.exports.iter_mut().find(|export| export.service == target.service) {
            Some(export) => {
                let changes_callers =
                    to.as_ref().is_some_and(|to| BTreeSet::from_iter(to) != BTreeSet::from_iter(&export.to));
                if changes_callers && !export.ports.contains_key(&target.port) {
                    return Err(Hint::error(
                        format!("{target} cannot have other callers than the service's other ports"),
                        "omit --to and --to-all, or export the port as another service; \
                         to change the callers of all ports, export an existing port again",
                    ));
                }

                export.ports.insert(target.port, port);
                if let Some(to) = to {
                    export.to = to;
                }
                export.needs_free_name &= !is_shared;
            }
            None => {
                let service = target.service.clone();
                let to = to.ok_or_else(|| {
                    Hint::error(
                        format!("{target} is a new export, so it needs --to or --to-all"),
                        "name the clusters that may call it, as in --to east,west, or allow all with --to-all",
                    )
                })?;
                let ports = [(target.port, port)].into();
                let host = self.free_host()?;
                self.exports.push(Export { service, ports, to, needs_free_name: !is_shared, host });
            }
        }
        self.refuse_loop()
    }

    /// Whether any port of a service is exported.
    pub fn exports(&self, service: &ServiceName) -> bool {
        self.exports.iter().any(|export| export.service == *service)
    }

    /// The settings of a port, if it is exported.
    pub fn exported(&self, target: &ServicePort) -> Option<ExportedPort> {
        self.exports.iter().find(|export| export.service == target.service)?.ports.get(&target.port).cloned()
    }

    /// The clusters that may call an exported service; empty for all.
    pub fn callers(&self, service: &ServiceName) -> &[ClusterName] {
        self.exports.iter().find(|export| export.service == *service).map_or(&[], |export| &export.to)
    }

    /// The address and the identity of a port, if it is imported.
    pub fn imported(&self, target: &ServicePort) -> Option<(SocketAddr, ServiceName)> {
        self.imports
            .iter()
            .find(|import| import.target == *target)
            .map(|import| (import.local, import.identity.clone()))
    }

    /// Adds or changes an import.
    pub fn import(&mut self, target: ServicePort, local: SocketAddr, identity: ServiceName) -> Result<()> {
        refuse_system_namespace(&identity)?;
        if let Some(other) = self.imports.iter().find(|it| it.local == local && it.target != target) {
            return Err(Hint::error(
                format!("{local} already leads to {}", other.target),
                "choose another address with --local",
            ));
        }
        let earlier = self.imports.extract_if(.., |import| import.target == target).last();
        let host = earlier.map_or_else(|| self.free_host(), |import| Ok(import.host))?;
        self.imports.push(Import { target, local, identity, host });
        self.refuse_loop()
    }

    /// Whether an import listens on this port.
    pub fn imports_on(&self, port: u16) -> bool {
        self.imports.iter().any(|import| import.local.port() == port)
    }

    /// Removes the export and the import of a port.
    pub fn remove(&mut self, target: &ServicePort) -> Result<()> {
        let export = self.exports.iter_mut().find(|export| export.service == target.service);
        let was_exported = export.is_some_and(|export| export.ports.remove(&target.port).is_some());
        self.exports.retain(|export| !export.ports.is_empty());
        match self.imports.extract_if(.., |import| import.target == *target).count() {
            0 if !was_exported => {
                Err(Hint::error(format!("{target} is neither exported nor imported"), "see `hubctl machine status`"))
            }
            _ => Ok(()),
        }
    }

    /// Rejects a UDP port with a host name, and a port whose host name differs from that of the service's other ports.
    ///
    /// A server that is given by name becomes a Service of type ExternalName, which has one name and carries only TCP.
    fn check_host_name(&self, target: &ServicePort, port: &ExportedPort) -> Result<()> {
        let name = port.local.host_name();
        if name.is_some() && port.protocol.is_udp() {
            let what = format!("cannot export UDP from {}, which is a host name", port.local);
            return Err(Hint::error(what, "give --local an IP address"));
        }

        let ports = self.exports.iter().filter(|export| export.service == target.service).flat_map(|it| &it.ports);
        let mut others = ports.filter(|(number, _)| **number != target.port);
        match others.find(|(_, other)| other.local.host_name() != name) {
            Some((number, other)) => Err(Hint::error(
                format!(
                    "port {number} of {} leads to {}, so no other port can lead to {}",
                    target.service, other.local, port.local
                ),
                "use the same host name for all ports of a service, or export this port as another service",
            )),
            None => Ok(()),
        }
    }

    fn free_host(&self) -> Result<u8> {
        let used: BTreeSet<_> =
            self.exports.iter().map(|it| it.host).chain(self.imports.iter().map(|it| it.host)).collect();
        SIDECAR_HOSTS.into_iter().find(|host| !used.contains(host)).ok_or_else(|| {
            Hint::error(format!("a machine can have at most {} exports and imports", SIDECAR_HOSTS.len()), "remove one")
        })
    }

    fn refuse_loop(&self) -> Result<()> {
        let leads_to_itself = |import: &&Import| {
            self.exported(&import.target).is_some_and(|port| port.local == Server::Address(import.local))
        };
        match self.imports.iter().find(leads_to_itself) {
            Some(import) => Err(Hint::error(
                format!("{} would lead to itself", import.target),
                "choose another address with --local",
            )),
            None => Ok(()),
        }
    }
}

fn refuse_system_namespace(name: &ServiceName) -> Result<()> {
    match name.namespace().as_str() {
        own @ mesh::model::SYSTEM_NAMESPACE => {
            Err(Hint::error(format!("the namespace {own} is reserved"), "use another namespace"))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn export(settings: &mut Settings, target: &str, to: &[&str]) -> Result<()> {
        let port = ExportedPort { local: "5432".parse().unwrap(), protocol: Protocol::Tcp };
        let to = (!to.is_empty()).then(|| to.iter().map(|name| name.parse().unwrap()).collect());
        settings.export(&target.parse().unwrap(), port, ExportOptions { to, is_shared: false })
    }

    fn import(settings: &mut Settings, target: &str, port: u16) -> Result<()> {
        settings.import(target.parse().unwrap(), ([127, 0, 0, 1], port).into(), "default/machine".parse().unwrap())
    }

    #[test]
    fn a_target_needs_a_service_a_namespace_and_a_port() {
        assert_eq!("db.shop.svc.clusterset.local:1".parse::<ServicePort>().unwrap().to_string(), "db.shop:1");
        for good in ["3scale.shop:1", "123.shop:1", "db.2024:1"] {
            assert_eq!(good.parse::<ServicePort>().unwrap().to_string(), good);
        }
        for bad in
            ["db:1", "db.shop", "db.shop:0", "DB.shop:1", "-db.shop:1", "10.0.0.1:1", "../x.shop:1", "db.shop.svc:1"]
        {
            assert!(bad.parse::<ServicePort>().is_err(), "{bad}");
        }
    }

    #[test]
    fn changes_keep_the_restrictions_and_addresses_of_a_service() {
        let settings = &mut Settings::new(Ipv4Addr::LOCALHOST);
        import(settings, "web.shop:80", 8080).unwrap();
        export(settings, "db.shop:1", &["east"]).unwrap();
        let before = settings.exports.clone();
        settings.remove(&"web.shop:80".parse().unwrap()).unwrap();
        export(settings, "db.shop:2", &[]).unwrap();
        settings.remove(&"db.shop:2".parse().unwrap()).unwrap();
        assert_eq!(settings.exports, before);
        assert!(settings.remove(&"db.shop:2".parse().unwrap()).is_err());
    }

    #[test]
    fn a_new_export_needs_its_clusters_also_after_a_removal() {
        let settings = &mut Settings::new(Ipv4Addr::LOCALHOST);
        assert!(export(settings, "db.shop:1", &[]).is_err());

        export(settings, "db.shop:1", &["east"]).unwrap();
        settings.remove(&"db.shop:1".parse().unwrap()).unwrap();
        assert!(export(settings, "db.shop:2", &[]).is_err());
        assert_eq!(settings.exports, []);
    }

    #[test]
    fn a_new_port_never_changes_who_may_call_the_others() {
        let settings = &mut Settings::new(Ipv4Addr::LOCALHOST);
        export(settings, "db.shop:1", &["east", "north"]).unwrap();
        let before = settings.exports.clone();

        assert!(export(settings, "db.shop:2", &["west"]).is_err());
        assert_eq!(settings.exports, before);

        export(settings, "db.shop:2", &["north", "east"]).unwrap();
        export(settings, "db.shop:1", &["west"]).unwrap();
        assert_eq!(settings.exports[0].to, ["west".parse().unwrap()]);
    }

    #[test]
    fn an_export_needs_a_free_name_until_it_is_shared() {
        let settings = &mut Settings::new(Ipv4Addr::LOCALHOST);
        export(settings, "db.shop:1", &["east"]).unwrap();
        export(settings, "db.shop:2", &[]).unwrap();
        assert!(settings.exports[0].needs_free_name);

        let target = "db.shop:1".parse().unwrap();
        let port = settings.exported(&target).unwrap();
        settings.export(&target, port, ExportOptions { to: None, is_shared: true }).unwrap();
        export(settings, "db.shop:3", &[]).unwrap();
        assert!(!settings.exports[0].needs_free_name);
    }

    #[test]
    fn a_stored_export_without_a_demand_for_its_name_stays_shared_and_open() {
        let stored = r#"{"service": "shop/db", "ports": {}, "to": [], "host": 10}"#;
        let settings = &mut Settings::new(Ipv4Addr::LOCALHOST);
        settings.exports.push(serde_json::from_str(stored).unwrap());

        export(settings, "db.shop:1", &[]).unwrap();
        assert!(settings.exports[0].to.is_empty() && !settings.exports[0].needs_free_name);
    }

    #[test]
    fn all_ports_of_a_service_with_a_host_name_have_that_name_and_use_tcp() {
        let mut settings = Settings::new(Ipv4Addr::LOCALHOST);
        let mut is_accepted = |target: &str, local: &str, protocol| {
            let port = ExportedPort { local: local.parse().unwrap(), protocol };
            let options = ExportOptions { to: Some(Vec::new()), is_shared: false };
            settings.export(&target.parse().unwrap(), port, options).is_ok()
        };

        assert!(is_accepted("db.shop:1", "5432", Protocol::Tcp));
        assert!(!is_accepted("db.shop:2", "a.example.com:2", Protocol::Tcp));
        assert!(is_accepted("db.shop:1", "a.example.com:1", Protocol::Tcp));
        assert!(is_accepted("db.shop:2", "a.example.com:2", Protocol::Tcp));
        assert!(!is_accepted("db.shop:3", "b.example.com:3", Protocol::Tcp));
        assert!(!is_accepted("db.shop:3", "5432", Protocol::Tcp));
        assert!(!is_accepted("db.shop:3", "a.example.com:3", Protocol::Udp));
    }

    #[test]
    fn conflicts_and_excess_are_refused() {
        let settings = &mut Settings::new(Ipv4Addr::LOCALHOST);
        export(settings, "db.shop:1", &["east"]).unwrap();
        assert!(import(&mut settings.clone(), "db.shop:1", 5432).is_err());
        assert!(export(settings, "gateway.isthmus-system:1", &["east"]).is_err());
        import(settings, "web.shop:1", 1).unwrap();
        assert!(import(settings, "other.shop:1", 1).is_err());
        assert_eq!(
            (1..200).take_while(|port| import(settings, &format!("web.shop:{port}"), *port).is_ok()).count(),
            99
        );
    }
}
