//! Compiles objects, and answers a visitor with the decisions of the gateway.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::{Compiled, Finding, Input, Inventory, LocalCluster};
use mesh::model::{ClientTls, Host, Listener, Reason, ServerTls, ServerTlsMode, TlsMaterial, View};
use mesh::request::{
    AccessRequest, EntryPoint, HttpRequest, RouteDecision, RouteOutcome, RouteRequest, Target, authorize, route,
};

use super::objects::{GATEWAY_POD, base, manifests, pods};
use crate::views::{mesh_info, view};

pub(super) struct Cluster {
    inventory: Inventory,
    local: LocalCluster,
    pub(super) compiled: Compiled,
    pub(super) view: View,
}

impl Cluster {
    /// The [`base`] and these objects, which come oldest first.
    pub(super) fn with(objects: &[impl AsRef<str>]) -> Self {
        Self::of_only(&Vec::from_iter(base().into_iter().chain(objects.iter().map(|it| it.as_ref().to_owned()))))
    }

    pub(super) fn of_only(objects: &[String]) -> Self {
        Self::of(Inventory { manifests: manifests(objects), pods: pods().collect(), ..Inventory::default() })
    }

    pub(super) fn with_gateway_label(mut self, key: &str, value: &str) -> Self {
        Arc::make_mut(&mut self.inventory.pods[GATEWAY_POD].labels).insert(key.to_owned(), value.to_owned());
        Self::of(self.inventory)
    }

    fn of(inventory: Inventory) -> Self {
        let mesh = mesh_info();
        let local = config::local::build(&inventory, &mesh.trust_domain);
        let input = Input { manifests: &inventory.manifests, local: &local, mesh: &mesh, imported: &BTreeMap::new() };
        let compiled = config::compile(&input);
        Self { view: view(&local, &compiled, GATEWAY_POD), inventory, local, compiled }
    }

    /// What `hubctl analyze` reports.
    pub(super) fn findings(&self) -> Vec<Finding> {
        let manifests = &self.inventory.manifests;
        let input = Input { manifests, local: &self.local, mesh: &mesh_info(), imported: &BTreeMap::new() };
        config::analyze::of_running_cluster(&input, |_| Ok(()))
    }

    /// `<namespace>/<name>` of the objects that have a finding with this code.
    pub(super) fn with_finding(&self, code: &str) -> Vec<String> {
        let found = self.findings().into_iter().filter(|it| it.code.0 == code);
        let mut objects: Vec<_> = found.map(|it| format!("{}/{}", it.object.namespace, it.object.name)).collect();
        objects.dedup();
        objects
    }

    /// The reasons of a route's conditions that are false.
    pub(super) fn problems_of(&self, route: &str) -> Vec<&'static str> {
        let (_, status) = self.compiled.gateway_api.routes.iter().find(|(key, _)| key.name == route).unwrap();
        let conditions = status.parents.iter().flat_map(|parent| &parent.conditions);
        conditions.filter(|it| !it.is_true).map(|it| it.reason).collect()
    }

    /// What a visitor without a certificate gets for `<scheme>://<host>:<port of the pod>/<path>[ <header>=<value>]`.
    pub(super) fn get(&self, request: &str) -> String {
        self.decide(request).map_or_else(str::to_owned, |decision| describe(&decision))
    }

    /// The route of such a request, or what stopped it earlier.
    pub(super) fn decide(&self, request: &str) -> Result<RouteDecision, &'static str> {
        let mut words = request.split(' ');
        let (scheme, rest) = words.next().unwrap().split_once("://").unwrap();
        let (authority, path_and_query) = rest.split_at(rest.find('/').unwrap());
        let (name, bound) = authority.split_once(':').unwrap();
        let headers = words.filter_map(|word| word.split_once('='));
        let headers = headers.map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect();
        let http = HttpRequest { method: "GET", scheme, authority: name, path_and_query, headers: &headers };

        let config = &self.view.workload.as_ref().unwrap().config;
        let gateway = config.gateway.as_ref().ok_or("refused")?;
        let is_bound = |it: &&Listener| it.target_port.to_string() == bound && it.bind.is_none();
        // A connection remembers only this number of its listener.
        let port = gateway.listeners.iter().find(is_bound).ok_or("refused")?.port;
        let sni = (scheme == "https").then_some(name);
        self.connect(gateway.listener(port).unwrap(), sni)?;

        let access = AccessRequest { port, http: Some(&http), ..AccessRequest::default() };
        authorize(&config.inbound, &access).outcome.map_err(|_| "403")?;
        let host = Host::External(name.to_owned());
        let mut request =
            RouteRequest { http: Some(&http), entry_point: EntryPoint::Gateway(port), ..RouteRequest::to(&host, port) };
        request.connection.sni = sni;
        request.connection.destination_ip = self.inventory.pods[GATEWAY_POD].addresses.first().copied();
        Ok(route(&self.view, &request))
    }

    fn connect(&self, listener: &Listener, sni: Option<&str>) -> Result<(), &'static str> {
        let server = match sni {
            Some(sni) => listener.servers_for(sni).next().ok_or("no handshake")?.server,
            None => &listener.servers[0],
        };
        match &server.tls {
            Some(tls) if !self.admits_anyone(tls) => Err("no handshake"),
            tls if tls.is_some() != sni.is_some() || !server.protocol.is_http() => Err("another protocol"),
            _ => Ok(()),
        }
    }

    fn admits_anyone(&self, tls: &ServerTls) -> bool {
        let exists =
            |it: &TlsMaterial| matches!(it, TlsMaterial::Secret(key) if self.compiled.secrets.contains_key(key));
        tls.mode == ServerTlsMode::Simple && tls.certificates.iter().any(exists)
    }
}

/// A status, or `to <address>` with the kind of TLS unless it is that of the mesh.
pub(super) fn describe(decision: &RouteDecision) -> String {
    let is_originated = matches!(decision.policy.tls, ClientTls::Originate(_));
    let target = |target: &Target| match target {
        Target::Local { address, .. } => format!("to {address}"),
        Target::Hostname { host, port, .. } => format!("to {host}:{port}"),
        Target::Remote { cluster, .. } => format!("to {cluster}"),
    };
    match &decision.outcome {
        RouteOutcome::Forward { tiers } => {
            let targets = tiers.iter().flat_map(|tier| &tier.targets).map(target);
            Vec::from_iter(targets.chain(is_originated.then(|| "with TLS".to_owned()))).join(" ")
        }
        RouteOutcome::Passthrough => "to any host".to_owned(),
        RouteOutcome::Redirect { status, location } => format!("{status} {location}"),
        RouteOutcome::Direct => "500".to_owned(),
        _ if decision.reasons.contains(&Reason::NoRoute) => "404".to_owned(),
        _ => "503".to_owned(),
    }
}
