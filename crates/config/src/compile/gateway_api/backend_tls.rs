//! BackendTLSPolicies, and the certificate that a Gateway presents to the backends that have one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::gateway_api::{BackendTarget, BackendValidation, GROUP, ParentReference, SubjectAltName};
use federation_crds::{Manifest, ManifestKey};
use mesh::CollectTree as _;
use mesh::model::{Destination, Host, Namespace, OriginateTls, Secret, ServiceName, TlsMaterial};

use super::backends::invalid;
use super::matches::hostname;
use super::material::{Roots, key_pair};
use super::problem::{Problem, without_effect};
use super::rules::Rules;
use super::tls_targets::{self, Ports, Targeted};
use crate::compile::json_size::json_size;
use crate::compile::secrets::material;
use crate::finding::Finding;
use crate::gateway_status::{Condition, ParentStatus, RouteStatus};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::{GatewayApi, ServedGateway};

/// The most Gateways in the status of a policy, as the CRD limits them.
const ANCESTORS_MAX: usize = 16;

/// The policies of a cluster.
#[derive(Default)]
pub(super) struct BackendPolicies<'a> {
    all: Vec<Policy<'a>>,
    /// In the order of the policies.
    targets: BTreeMap<ServiceName, Vec<Target>>,
}

struct Policy<'a> {
    manifest: &'a Manifest,
    /// Without the material, which depends on the Gateway.
    tls: Result<OriginateTls, Problem>,
    /// What it adds to a destination, besides the name of the Gateway.
    bytes: usize,
    roots: Roots,
    /// What is wrong with its targets.
    misdirected: Vec<Problem>,
}

struct Target {
    policy: usize,
    ports: Ports,
}

/// A policy as one Gateway applies it, and the material that it names.
type Settings = (Arc<OriginateTls>, Arc<Secret>);

/// What one Gateway needs for TLS to its backends.
pub(super) struct BackendTls {
    /// `<namespace>/<name>`.
    gateway: String,
    /// Its client certificate and key, if it has them.
    pub(super) identity: Result<Option<Secret>, Problem>,
    /// The policies that target its backends, by index, each with its settings and material if it is valid.
    used: BTreeMap<usize, Option<Settings>>,
}

impl BackendTls {
    pub(super) fn new(resolved: &Resolved<'_>, served: &ServedGateway) -> Self {
        let named =
            served.gateway.spec.tls.as_ref().and_then(|tls| tls.backend.as_ref()?.client_certificate_ref.as_ref());
        let path = "spec.tls.backend.clientCertificateRef";
        let invalid = "InvalidClientCertificateRef";
        let found = named.map(|to| key_pair(resolved, (&served.manifest, to), path, invalid)).transpose();
        let identity = found.map(|found| found.and_then(|found| Some(material(&found.key, found.secret?))));
        Self { gateway: served.name.clone(), identity, used: BTreeMap::new() }
    }

    /// What the Gateway's pods must have.
    pub(super) fn material(&self) -> impl Iterator<Item = &Arc<Secret>> {
        self.used.values().flatten().map(|(_, secret)| secret)
    }

    /// A proxy takes roots and key from one source, so each policy gets material of its own.
    fn settings(&self, policy: &Policy<'_>) -> Option<Settings> {
        let tls = policy.tls.as_ref().ok()?;
        let identity = self.identity.as_ref().ok()?;
        let ManifestKey { namespace, name, .. } = policy.manifest.key();
        let name = format!("{}:backend:{namespace}:{name}", self.gateway);
        let tls =
            OriginateTls { mutual: identity.is_some(), material: TlsMaterial::Secret(name.clone()), ..tls.clone() };
        let secret =
            Secret { name, ca: policy.roots.pem.clone(), crl: Vec::new(), ..identity.clone().unwrap_or_default() };
        Some((Arc::new(tls), Arc::new(secret)))
    }
}

impl<'a> BackendPolicies<'a> {
    pub(super) fn new(resolved: &Resolved<'a>, api: &'a GatewayApi, findings: &mut Vec<Finding>) -> Self {
        let mut policies = Self::default();
        // Without a Gateway the policies belong to another controller, and their roots are not read.

        for manifest in api.backend_policies.iter().filter(|_| !api.gateways.is_empty()) {
            let Manifest::BackendTlsPolicy(policy) = manifest else { continue };
            let validation = policy.spec.validation.as_ref();
            let references = validation.map(|it| it.ca_certificate_refs.as_slice()).unwrap_or_default();
            let roots =
                Roots::read(resolved, (manifest, references), "spec.validation.caCertificateRefs", "InvalidKind");
            let tls = origination(validation, &roots);
            let targets = policy.spec.target_refs.iter().enumerate();
            let misdirected: Vec<Problem> =
                targets.filter_map(|(index, it)| policies.add_target(resolved, manifest, it, index).err()).collect();
            let problems = tls.as_ref().err().into_iter().chain(&roots.unresolved).chain(&misdirected);
            findings.extend(problems.map(|problem| problem.finding(manifest)));
            if !policy.spec.options.is_empty() {
                findings.push(without_effect(manifest, "spec.options", "Isthmus has no TLS options"));
            }
            let bytes = tls.as_ref().map_or(0, json_size) + manifest.key().to_string().len();
            policies.all.push(Policy { manifest, tls, bytes, roots, misdirected });
        }
        policies
    }

    /// Adds a target of the next policy, even if it has a problem.
    fn add_target(
        &mut self,
        resolved: &Resolved<'_>,
        manifest: &Manifest,
        to: &BackendTarget,
        index: usize,
    ) -> Result<(), Problem> {
        let path = format!("spec.targetRefs[{index}]");
        let Ok(namespace) = Namespace::new(manifest.namespace()) else { return Ok(()) };
        let Targeted { backends, ports } = tls_targets::resolve(resolved, &namespace, to, &path);
        let mut rivals = backends.iter().filter_map(|name| self.targets.get(name)).flatten();
        let older = rivals.find(|it| Ok(it.ports) == ports).and_then(|it| self.all.get(it.policy));
        let conflict = older.map(|older| {
            let message = format!("the older {} has the same target", older.manifest.key());
            Problem::new("Conflicted", &path, message, "remove one of them, or set sectionName")
        });
        for name in backends {
            let target = Target { policy: self.all.len(), ports: ports.clone().unwrap_or(Ports::Unknown) };
            self.targets.entry(name).or_default().push(target);
        }
        ports.and(conflict.map_or(Ok(()), Err))
    }

    fn targets_of(&self, destination: &Destination) -> &[Target] {
        destination.service_or_entry().and_then(|name| self.targets.get(name)).map(Vec::as_slice).unwrap_or_default()
    }

    fn concerning(&self, rules: &Rules) -> BTreeSet<usize> {
        let destinations = rules.destinations().filter(|_| !self.targets.is_empty());
        destinations.flat_map(|it| self.targets_of(it)).map(|target| target.policy).collect_tree()
    }

    /// The bytes that TLS adds to some copies of the rules: the settings in each destination, and the material that the
    /// Gateway does not have yet.
    pub(super) fn added_bytes(&self, rules: &Rules, copies: usize, gateway: &BackendTls) -> usize {
        let own =
            gateway.identity.iter().flatten().map(|it| it.certificate.len() + it.private_key.len()).sum::<usize>();
        let new = self.concerning(rules).into_iter().filter(|index| !gateway.used.contains_key(index));
        let material: usize = new.map(|index| own + self.all[index].roots.pem.len()).sum();
        let targets = rules.destinations().filter_map(|it| self.target_of(it));
        material + copies * targets.map(|it| self.all[it.policy].bytes + gateway.gateway.len()).sum::<usize>()
    }

    /// The rules as a Gateway runs them.
    pub(super) fn apply(&self, rules: &Rules, gateway: &mut BackendTls) -> Rules {
        let concerning = self.concerning(rules);
        for index in &concerning {
            if !gateway.used.contains_key(index) {
                gateway.used.insert(*index, gateway.settings(&self.all[*index]));
            }
        }
        if concerning.is_empty() { rules.clone() } else { rules.with_destinations(|it| self.secure(it, gateway)) }
    }

    /// Why a valid policy closes a backend of these rules, if it does.
    pub(super) fn closed_import(&self, rules: &Rules) -> Option<Problem> {
        let mut imports =
            rules.destinations().filter(|it| !self.targets.is_empty() && matches!(it.host, Host::Clusterset(_)));
        let policy = self.all[imports.find_map(|it| self.target_of(it))?.policy].manifest.key();
        let message = format!("a backend gets no traffic, because {policy} cannot be applied to a ServiceImport");
        Some(Problem::unsupported("spec.rules", message, "use the Service as the backend"))
    }

    fn target_of(&self, destination: &Destination) -> Option<&Target> {
        let covers = |it: &&Target| !matches!(it.ports, Ports::One(port) if Some(port) != destination.port);
        self.targets_of(destination).iter().filter(covers).min_by_key(|it| it.ports)
    }

    fn secure(&self, destination: &mut Destination, gateway: &BackendTls) {
        let Some(target) = self.target_of(destination) else { return };
        let why = match gateway.used.get(&target.policy).and_then(Option::as_ref) {
            _ if matches!(destination.host, Host::Clusterset(_)) => "cannot be applied to a ServiceImport",
            Some((tls, _)) if target.ports != Ports::Unknown => return destination.tls = Some(Arc::clone(tls)),
            None if gateway.identity.is_err() => "needs the Gateway's client certificate, which is invalid",
            _ => "is invalid",
        };
        *destination = invalid(&format!("{} {why}", self.all[target.policy].manifest.key()));
    }

    /// The status of each policy at the Gateways that use its targets.
    pub(super) fn statuses<'g>(
        &self,
        gateways: impl Iterator<Item = (&'g ServedGateway, &'g BackendTls)>,
    ) -> BTreeMap<ManifestKey, RouteStatus> {
        let mut statuses = BTreeMap::new();
        for (served, backend_tls) in gateways {
            let ManifestKey { namespace, name, .. } = served.manifest.key();
            let group = Some(GROUP.to_owned());
            let kind = Some("Gateway".to_owned());
            let namespace = Some(namespace);
            let parent = ParentReference { group, kind, namespace, name, section_name: None, port: None };
            for Policy { manifest, tls, roots, misdirected, .. } in
                backend_tls.used.keys().map(|index| &self.all[*index])
            {
                let conditions = vec![
                    Condition::unless("Accepted", tls.as_ref().err().into_iter().chain(misdirected)),
                    Condition::unless("ResolvedRefs", &roots.unresolved),
                ];
                let new = RouteStatus { generation: manifest.metadata().generation, parents: Vec::new() };
                let parents = &mut statuses.entry(manifest.key()).or_insert(new).parents;
                parents.push(ParentStatus { parent: parent.clone(), controller: served.controller, conditions });
                parents.truncate(ANCESTORS_MAX);
            }
        }
        statuses
    }
}

fn origination(validation: Option<&BackendValidation>, roots: &Roots) -> Result<OriginateTls, Problem> {
    let invalid =
        |field: &str, message, hint| Problem::new("Invalid", format!("spec.validation{field}"), message, hint);
    let validation = validation
        .ok_or_else(|| invalid("", "the field is missing or unreadable", "set hostname and caCertificateRefs"))?;
    match (
        validation.well_known_ca_certificates.as_deref().filter(|it| !it.is_empty()),
        validation.ca_certificate_refs.is_empty(),
    ) {
        (None, false) => roots.rejection("spec.validation.caCertificateRefs").map_or(Ok(()), Err)?,
        (Some("System"), true) => {}
        _ => {
            return Err(invalid(
                "",
                "exactly one source of roots is needed",
                "set caCertificateRefs, or wellKnownCACertificates: System",
            ));
        }
    }
    let sni = hostname(&validation.hostname, "").ok().filter(|host| !host.is_wildcard());
    let sni = sni.ok_or_else(|| {
        invalid(".hostname", "this is not a host name", "use a name in the server's certificate, without a wildcard")
    })?;
    let name = |SubjectAltName { kind, hostname: host, uri }: &SubjectAltName| match (kind.as_str(), host, uri) {
        ("Hostname", Some(host), None) => hostname(host, "").ok().map(String::from),
        ("URI", None, Some(uri)) => Some(uri.clone()).filter(|uri| uri.contains("://") && !uri.contains('*')),
        _ => None,
    };
    let names = validation.subject_alt_names.iter().map(name).collect::<Option<_>>();
    let hint = "use the type Hostname with hostname, or URI with a full uri";
    let subject_alt_names = names.ok_or_else(|| invalid(".subjectAltNames", "a name is invalid", hint))?;
    Ok(OriginateTls { sni: Some(sni.into()), subject_alt_names, ..OriginateTls::default() })
}
