//! One listener of a Gateway or a ListenerSet: its protocol, host, kinds of routes and certificates.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::gateway_api::{GROUP, GatewayListener, ListenerTls};
use federation_crds::{Kind, Manifest};
use mesh::model::HostPattern;

use super::client_validation::{ClientValidation, ClientValidations};
use super::matches::hostname;
use super::material::key_pair;
use super::problem::{Problem, without_effect};
use super::rules::Rules;
use crate::finding::Finding;
use crate::gateway_status::{Condition, ListenerStatus, Port, Proxies};
use crate::mesh_config::NamespaceSelector;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::ServedGateway;
use crate::resolve::secrets::ResolvedSecret;

/// The ports on which a gateway process listens for itself.
pub const RESERVED_PORTS: [u16; 4] = [15000, 15008, 15020, 15021];
const PROTOCOLS: [(&str, Protocol); 5] = [
    ("HTTP", Protocol::Http),
    ("HTTPS", Protocol::Https),
    ("TLS", Protocol::Tls),
    ("TCP", Protocol::Tcp),
    ("UDP", Protocol::Udp),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    Http,
    Https,
    Tls,
    Tcp,
    Udp,
}

impl Protocol {
    fn route_kinds(self) -> &'static [Kind] {
        match self {
            Self::Http | Self::Https => &[Kind::HttpRoute, Kind::GrpcRoute],
            Self::Tls => &[Kind::TlsRoute],
            Self::Tcp => &[Kind::TcpRoute],
            Self::Udp => &[Kind::UdpRoute],
        }
    }
}

pub(super) struct Listener<'a> {
    /// The Gateway or ListenerSet that defines it.
    pub(super) owner: &'a Manifest,
    pub(super) spec: &'a GatewayListener,
    pub(super) path: String,
    pub(super) protocol: Protocol,
    pub(super) port: Port,
    pub(super) host: HostPattern,
    pub(super) kinds: Vec<Kind>,
    /// The certificates, if it terminates TLS. If one reference fails it has none, and rejects handshakes.
    pub(super) certificates: Option<Vec<ResolvedSecret<'a>>>,
    pub(super) clients: Option<Arc<ClientValidation>>,
    pub(super) rejection: Option<Problem>,
    pub(super) conflict: Option<Problem>,
    unresolved: Vec<Problem>,
    pub(super) attached_routes: usize,
    pub(super) hosts: BTreeMap<HostPattern, HostRules>,
}

/// The rules of the routes that share a host, oldest route first.
pub(super) struct HostRules {
    /// The routes of a host are all of one kind.
    pub(super) kind: Kind,
    pub(super) routes: Vec<Rules>,
}

impl<'a> Listener<'a> {
    /// The listeners of a Gateway, or of one of its ListenerSets.
    pub(super) fn all_of(
        resolved: &'a Resolved<'a>,
        (gateway, clients): (&ServedGateway<'_>, &ClientValidations),
        (owner, specs): (&'a Manifest, &'a [GatewayListener]),
    ) -> Vec<Self> {
        let read = |(index, spec): (usize, &'a GatewayListener)| {
            let mut listener = Self {
                owner,
                spec,
                path: format!("spec.listeners[{index}]"),
                protocol: Protocol::Tcp,
                port: Port { number: spec.port.try_into().unwrap_or_default(), is_udp: spec.protocol == "UDP" },
                host: HostPattern::any(),
                kinds: Vec::new(),
                certificates: None,
                clients: clients.of_port(spec.port).filter(|_| spec.protocol == "HTTPS").cloned(),
                rejection: None,
                conflict: None,
                unresolved: Vec::new(),
                attached_routes: 0,
                hosts: BTreeMap::new(),
            };
            listener.rejection = listener.read(resolved, gateway).err();
            listener
        };
        specs.iter().enumerate().map(read).collect()
    }

    fn read(&mut self, resolved: &'a Resolved<'a>, gateway: &ServedGateway<'_>) -> Result<(), Problem> {
        let (spec, path) = (self.spec, self.path.clone());
        let known = PROTOCOLS.into_iter().find(|(name, _)| *name == spec.protocol);
        (_, self.protocol) = known.ok_or_else(|| Problem {
            reason: "UnsupportedProtocol",
            ..Problem::unknown_word(format!("{path}.protocol"), &spec.protocol, &PROTOCOLS.map(|(name, _)| name))
        })?;
        self.read_allowed_routes()?;
        if let Some(text) = &spec.hostname {
            let path = format!("{path}.hostname");
            if matches!(self.protocol, Protocol::Tcp | Protocol::Udp) {
                return Err(Problem::unsupported(path, "TCP and UDP have no host names", "remove the field"));
            }
            self.host = hostname(text, &path)?;
        }
        self.check_port(resolved, gateway)?;
        let mode = spec.tls.as_ref().map(|tls| (tls, tls.mode.as_deref().unwrap_or("Terminate")));
        let invalid = |message, hint| Err(Problem::unsupported(format!("{path}.tls"), message, hint));
        match (self.protocol, mode) {
            (Protocol::Https | Protocol::Tls, Some((tls, "Terminate"))) => self.read_certificates(resolved, tls),
            (Protocol::Tls, Some((_, "Passthrough"))) | (Protocol::Http | Protocol::Tcp | Protocol::Udp, None) => {}
            (Protocol::Https | Protocol::Tls, None) => {
                return invalid("this protocol needs tls", "add tls.certificateRefs with the name of a Secret");
            }
            (Protocol::Https | Protocol::Tls, Some(_)) => {
                return invalid("the mode is not supported", "use Terminate, or Passthrough with the protocol TLS");
            }
            (_, Some(_)) => return invalid("this protocol has no TLS", "use the protocol HTTPS or TLS"),
        }
        Ok(())
    }

    fn read_certificates(&mut self, resolved: &'a Resolved<'a>, tls: &ListenerTls) {
        let (path, invalid) = (format!("{}.tls.certificateRefs", self.path), "InvalidCertificateRef");
        let references = tls.certificate_refs.iter().enumerate();
        let found =
            references.map(|(index, to)| key_pair(resolved, (self.owner, to), &format!("{path}[{index}]"), invalid));
        let found = match tls.certificate_refs.is_empty() {
            true => Err(Problem::new(invalid, &path, "no certificate is named", "name a Secret")),
            false => found.collect(),
        };
        self.certificates = Some(found.map_err(|problem| self.unresolved.insert(0, problem)).unwrap_or_default());
    }

    fn read_allowed_routes(&mut self) -> Result<(), Problem> {
        let (allowed, path) = (self.spec.allowed_routes.as_ref(), format!("{}.allowedRoutes", self.path));
        let named = allowed.map(|allowed| allowed.kinds.as_slice()).unwrap_or_default();
        let suitable = self.protocol.route_kinds();
        if named.is_empty() {
            self.kinds = suitable.into();
        }
        for (index, it) in named.iter().enumerate() {
            match Kind::find(it.group.as_deref().unwrap_or(GROUP), &it.kind).filter(|kind| suitable.contains(kind)) {
                Some(kind) if self.kinds.contains(&kind) => {}
                Some(kind) => self.kinds.push(kind),
                None => {
                    let (path, message) =
                        (format!("{path}.kinds[{index}]"), format!("{:?} cannot attach to this listener", it.kind));
                    self.unresolved.push(Problem::new(
                        "InvalidRouteKinds",
                        path,
                        message,
                        format!("use {}", Vec::from_iter(suitable.iter().map(|kind| kind.as_str())).join(" or ")),
                    ));
                }
            }
        }
        let Some(namespaces) = allowed.and_then(|allowed| allowed.namespaces.as_ref()) else { return Ok(()) };
        match namespaces.from.as_deref().unwrap_or("Same") {
            "Selector" if namespaces.selector.as_ref().and_then(NamespaceSelector::of).is_none() => {
                let hint = "set matchLabels, or matchExpressions with In, NotIn, Exists or DoesNotExist";
                Err(Problem::unsupported(
                    format!("{path}.namespaces.selector"),
                    "the selector is missing or invalid",
                    hint,
                ))
            }
            "Same" | "All" | "Selector" => Ok(()),
            other => Err(Problem::unknown_word(format!("{path}.namespaces.from"), other, &["Same", "All", "Selector"])),
        }
    }

    fn check_port(&self, resolved: &Resolved<'_>, gateway: &ServedGateway<'_>) -> Result<(), Problem> {
        let unavailable =
            |message: String, hint| Err(Problem::new("PortUnavailable", format!("{}.port", self.path), message, hint));
        let Port { number, is_udp } = self.port;
        let ports = |name| resolved.local.services.get(name).into_iter().flat_map(|it| &it.ports);
        let has_port = |name| ports(name).any(|it| it.number == number && it.protocol.is_udp() == is_udp);
        match &gateway.proxies {
            _ if RESERVED_PORTS.contains(&number) => {
                unavailable(format!("the gateway uses port {number} itself"), "use another port")
            }
            Proxies::Existing(services) if !services.iter().any(has_port) => {
                let transport = if is_udp { "UDP " } else { "" };
                unavailable(
                    format!("the gateway's Service has no {transport}port {number}"),
                    "add the port to the Service",
                )
            }
            _ => Ok(()),
        }
    }

    /// Whether the gateway opens its port and reserves its host.
    pub(super) fn is_open(&self) -> bool {
        self.obstacles().next().is_none()
    }

    /// Whether requests can reach its routes.
    pub(super) fn serves(&self) -> bool {
        self.is_open() && self.certificates.as_ref().is_none_or(|all| !all.is_empty())
    }

    /// Whether the gateway can add TLS to what it forwards.
    pub(super) fn may_originate_tls(&self) -> bool {
        !self.port.is_udp && !self.passes_tls_through()
    }

    pub(super) fn passes_tls_through(&self) -> bool {
        self.protocol == Protocol::Tls && self.certificates.is_none()
    }

    fn obstacles(&self) -> impl Iterator<Item = &Problem> {
        self.rejection.iter().chain(&self.conflict).chain(self.clients.iter().flat_map(|it| &it.rejection))
    }

    /// Its findings, without those of the Gateway's client validation.
    pub(super) fn findings(&self) -> impl Iterator<Item = Finding> {
        let tls = self.spec.tls.as_ref();
        let ignored = [
            ("options", tls.is_some_and(|it| !it.options.is_empty()), "Isthmus has no TLS options"),
            (
                "certificateRefs",
                self.passes_tls_through() && self.is_open() && tls.is_some_and(|it| !it.certificate_refs.is_empty()),
                "the backend presents the certificate if TLS is passed through",
            ),
        ];
        let ignored = ignored.into_iter().filter(|(_, is_set, _)| *is_set);
        let problems =
            self.rejection.iter().chain(&self.conflict).chain(&self.unresolved).map(|it| it.finding(self.owner));
        problems
            .chain(ignored.map(|(field, _, why)| without_effect(self.owner, format!("{}.tls.{field}", self.path), why)))
    }

    pub(super) fn status(&self, of_gateway: Option<&Problem>) -> ListenerStatus {
        let conflicted = match Condition::unless("Conflicted", &self.conflict) {
            none if none.is_true => Condition { is_true: false, reason: "NoConflicts", ..none },
            conflict => Condition { is_true: true, ..conflict },
        };
        let own = self.obstacles().chain(&self.unresolved).filter(|_| !self.serves());
        let mut programmed = Condition::unless("Programmed", of_gateway.into_iter().chain(own));
        if !programmed.is_true && programmed.reason != conflicted.reason {
            programmed.reason = "Invalid";
        }
        let unresolved = self.unresolved.iter().chain(self.clients.iter().flat_map(|it| &it.unresolved));
        let (accepted, resolved) =
            (Condition::unless("Accepted", self.obstacles()), Condition::unless("ResolvedRefs", unresolved));
        ListenerStatus {
            name: self.spec.name.clone(),
            supported_kinds: self.kinds.iter().map(|kind| kind.as_str()).collect(),
            attached_routes: self.attached_routes,
            conditions: vec![accepted, conflicted, resolved, programmed],
        }
    }
}
