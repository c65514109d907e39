//! The agent's side: a gateway's workload with a version for each virtual host, and the difference between two of them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use api::discovery as wire;
use mesh::model::{GatewayConfig, HostPattern, Server, VirtualHost, Workload};
use prost::Message;

use crate::types::{fnv1a, version_of};

/// A workload that has routes.
#[derive(Debug)]
pub(crate) struct SplitWorkload {
    pub(crate) workload: Workload,
    /// The workload without its routes.
    rest: wire::Workload,
    /// By the origin of the server.
    servers: BTreeMap<String, ServerRoutes>,
    /// Encoded when a client first needs all of it.
    whole: OnceLock<Vec<u8>>,
}

#[derive(Debug)]
struct ServerRoutes {
    server: Arc<Server>,
    /// Whether there is one part for each host. Otherwise the order of the hosts matters, and all are one part.
    is_by_host: bool,
    parts: Vec<Part>,
}

#[derive(Debug)]
struct Part {
    /// Positions in the routes of the server.
    range: Range<usize>,
    /// A hash of its message.
    version: u128,
}

impl SplitWorkload {
    /// Encodes only the virtual hosts that differ from those of `previous`. `None` if the workload has no routes.
    pub(crate) fn new(workload: &Workload, previous: Option<&Self>) -> Option<Self> {
        let gateway = workload.config.gateway.as_ref().filter(|it| it.servers().any(|it| !it.routes.is_empty()))?;
        let mut servers = BTreeMap::new();
        for server in gateway.servers() {
            let key = server.origin.to_string();
            let routes = ServerRoutes::new(&key, server, previous.and_then(|it| it.servers.get(&key)));
            if servers.insert(key, routes).is_some() {
                // A client could not tell the two servers apart.
                return None;
            }
        }
        let mut rest = workload.clone();
        for server in Arc::make_mut(&mut rest.config).gateway.iter_mut().flat_map(GatewayConfig::servers_mut) {
            *server = Arc::new(server.with_routes(Vec::new()));
        }
        Some(Self { workload: workload.clone(), rest: (&rest).into(), servers, whole: OnceLock::new() })
    }

    /// The encoded workload without its routes.
    pub(crate) fn without_routes(&self) -> Vec<u8> {
        self.rest.encode_to_vec()
    }

    /// The encoded workload.
    pub(crate) fn whole(&self) -> &[u8] {
        self.whole.get_or_init(|| wire::Workload::from(&self.workload).encode_to_vec())
    }

    /// It depends on nothing but the content.
    pub(crate) fn version(&self) -> String {
        let mut bytes = self.without_routes();
        for part in self.servers.values().flat_map(|routes| &routes.parts) {
            bytes.extend(part.version.to_be_bytes());
        }
        version_of(&bytes)
    }

    /// What a client needs that has `base`, which is of the version `base_version`.
    pub(crate) fn changes_since(&self, base: &Self, base_version: &str) -> wire::RouteChanges {
        let hosts = self.servers.iter().flat_map(|(key, routes)| routes.changes_since(key, base.servers.get(key)));
        wire::RouteChanges {
            base_version: base_version.to_owned(),
            workload: (self.rest != base.rest).then(|| self.rest.clone()),
            hosts: hosts.collect(),
        }
    }
}

impl ServerRoutes {
    fn new(key: &str, server: &Arc<Server>, previous: Option<&Self>) -> Self {
        let is_by_host = server.routes.is_sorted_by_key(|it| it.host.sort_key());
        let (mut parts, mut start) = (Vec::new(), 0);
        let mut earlier = previous.iter().flat_map(|it| it.parts.iter().map(move |part| (*it, part))).peekable();
        for routes in server.routes.chunk_by(|one, next| !is_by_host || one.host == next.host) {
            let host = routes.first().map(|it| &it.host).filter(|_| is_by_host);
            // Both lists are in one order, so a single pass finds each host.
            let wanted = host.map(HostPattern::sort_key);
            while earlier.next_if(|(of, part)| of.host_of(part).map(HostPattern::sort_key) < wanted).is_some() {}
            let known = earlier
                .next_if(|(of, part)| of.is_by_host == is_by_host && of.routes_of(part) == routes)
                .map(|(_, part)| part);
            let encode = || fnv1a(&wire::VirtualHost::new(key, host, routes).encode_to_vec());
            parts
                .push(Part { range: start..start + routes.len(), version: known.map_or_else(encode, |it| it.version) });
            start += routes.len();
        }
        Self { server: Arc::clone(server), is_by_host, parts }
    }

    fn changes_since(&self, key: &str, base: Option<&Self>) -> Vec<wire::VirtualHost> {
        let all = || vec![wire::VirtualHost::new(key, None, &self.server.routes)];
        let Some(base) = base else { return all() };
        if self.versions().eq(base.versions()) {
            return Vec::new();
        }
        if !self.is_by_host || !base.is_by_host {
            return all();
        }
        // Most changes concern one host, so most parts are equal at the start or the end.
        let is_same = |(new, old): &(&Part, &Part)| new.version == old.version;
        let start = self.parts.iter().zip(&base.parts).take_while(is_same).count();
        let (new, old) = (&self.parts[start..], &base.parts[start..]);
        let end = new.iter().rev().zip(old.iter().rev()).take_while(is_same).count();
        let (new, old) = (&new[..new.len() - end], &old[..old.len() - end]);

        let changed = new.iter().filter(|it| base.find(self.host_of(it)).is_none_or(|old| old.version != it.version));
        let changed = changed.map(|part| wire::VirtualHost::new(key, self.host_of(part), self.routes_of(part)));
        let removed = old.iter().map(|part| base.host_of(part)).filter(|host| self.find(*host).is_none());
        changed.chain(removed.map(|host| wire::VirtualHost::new(key, host, &[]))).collect()
    }

    fn versions(&self) -> impl Iterator<Item = u128> {
        self.parts.iter().map(|part| part.version)
    }

    fn find(&self, host: Option<&HostPattern>) -> Option<&Part> {
        let wanted = host.map(HostPattern::sort_key);
        let found = self.parts.binary_search_by_key(&wanted, |part| self.host_of(part).map(HostPattern::sort_key));
        self.parts.get(found.ok()?)
    }

    fn host_of(&self, part: &Part) -> Option<&HostPattern> {
        self.routes_of(part).first().map(|it| &it.host).filter(|_| self.is_by_host)
    }

    fn routes_of(&self, part: &Part) -> &[VirtualHost] {
        self.server.routes.get(part.range.clone()).unwrap_or_default()
    }
}
