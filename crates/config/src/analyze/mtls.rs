//! Clients and servers with conflicting mTLS settings, and rules about identities that no client can have.

use std::collections::BTreeSet;
use std::sync::Arc;

use mesh::model::{
    AuthorizationRules, ClientTls, DestinationRules, Endpoint, MtlsMode, Resolution, ServiceConfig, ServiceName,
};

use super::findings::Findings;
use crate::compile::compiled::Entries;
use crate::compile::workload::{WITHOUT_MTLS, shared_by};
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::addresses::workload_key;

pub(super) fn check_service(
    resolved: &Resolved<'_>,
    name: &ServiceName,
    config: &ServiceConfig,
    findings: &mut Findings,
) {
    for rules in &config.destinations {
        for policy in policies(rules) {
            ServiceRules { resolved, name, rules }.check(&policy, findings);
        }
    }
}

/// Reports ISTIO_MUTUAL for a ServiceEntry of which no server can be authenticated.
pub(super) fn entries_without_identity(entries: &Entries, findings: &mut Findings) {
    let anonymous = entries.services.values().filter(|entry| {
        let is_dynamic = entry.config.entry.as_ref().is_some_and(|it| it.resolution != Resolution::Static);
        is_dynamic && !entry.ports.is_empty() && entry.endpoints.iter().all(|it| it.identity.is_none())
    });
    let mut seen = BTreeSet::new();
    for entry in anonymous {
        // Later rules apply to no client.
        let for_all = |it: &Arc<DestinationRules>| {
            it.of_service && it.workload_selector.is_empty() && it.visible_to.is_everywhere()
        };
        for rules in entry.config.destinations.split_inclusive(for_all).next().unwrap_or_default() {
            let mutual = policies(rules).into_iter().find(|policy| *policy.tls == ClientTls::Mutual);
            let Some(policy) = mutual.filter(|_| seen.insert(&rules.origin)) else { continue };
            let message = format!("calls to {} fail, because its servers have no mesh identity", entry.name.name());
            let hint = "use another TLS mode for this host, or list endpoints with an IP address and a serviceAccount";
            findings.add(rules.origin.clone(), codes::MTLS_CONFLICT, &policy.path, message, hint);
        }
    }
}

/// The TLS settings at one path of a DestinationRule.
struct TlsPolicy<'a> {
    path: String,
    subset: Option<&'a str>,
    port: Option<u16>,
    tls: &'a ClientTls,
}

fn policies(rules: &DestinationRules) -> Vec<TlsPolicy<'_>> {
    let subsets = rules.subsets.iter().map(|(name, subset)| (Some(name.as_str()), &subset.policy));
    let levels = std::iter::once((None, &rules.policy)).chain(subsets);
    let mut policies = Vec::new();
    for (subset, policy) in levels {
        let base = match subset {
            None => "spec.trafficPolicy".to_owned(),
            Some(name) => format!("spec.subsets[{name}].trafficPolicy"),
        };
        policies.push(TlsPolicy { path: format!("{base}.tls"), subset, port: None, tls: &policy.any.tls });
        policies.extend(policy.ports.iter().map(|(port, policy)| TlsPolicy {
            path: format!("{base}.portLevelSettings[{port}].tls"),
            subset,
            port: Some(*port),
            tls: &policy.tls,
        }));
    }
    policies
}

/// The TLS settings of a DestinationRule for one service.
struct ServiceRules<'a> {
    resolved: &'a Resolved<'a>,

    name: &'a ServiceName,
    rules: &'a DestinationRules,
}

impl ServiceRules<'_> {
    fn check(&self, policy: &TlsPolicy<'_>, findings: &mut Findings) {
        verification(self.rules, policy, findings);
        if !matches!(policy.tls, ClientTls::Disable | ClientTls::Originate(_) | ClientTls::Mutual) {
            return;
        }
        let labels = policy.subset.and_then(|subset| self.rules.subsets.get(subset)).map(|subset| &subset.labels);
        let selected = self.resolved.endpoints(self.name).iter().filter(|endpoint| {
            labels.is_none_or(|labels| labels.iter().all(|(key, value)| endpoint.labels.get(key) == Some(value)))
        });
        let mut conflicts = BTreeSet::new();
        for endpoint in selected {
            let ports = endpoint.ports.iter().filter(|(port, _)| policy.port.is_none_or(|only| only == **port));
            conflicts.extend(ports.filter_map(|(_, target)| self.conflict(policy.tls, endpoint, *target)));
        }
        for message in conflicts {
            let hint = "use the same TLS mode on both sides, or remove trafficPolicy.tls so that clients follow the \
                 server's mode";
            findings.add(self.rules.origin.clone(), codes::MTLS_CONFLICT, &policy.path, message, hint);
        }
        self.remote(policy, findings);
    }

    /// Why a port of an endpoint does not accept the rule's TLS mode.
    fn conflict(&self, tls: &ClientTls, endpoint: &Endpoint, port: u16) -> Option<String> {
        if endpoint.identity.is_none() {
            return (*tls == ClientTls::Mutual)
                .then(|| format!("mTLS is required for {}, but its pods have no sidecar", self.name));
        }
        let pod = workload_key(self.name.namespace(), endpoint);
        let inbound = &shared_by(self.resolved, &pod)?.inbound;
        let rule = inbound.port_mtls.get(&port).or(inbound.mtls.as_ref())?;
        let accepts = match (tls, rule.mode) {
            (ClientTls::Disable | ClientTls::Originate(_), MtlsMode::Strict) => "accepts mTLS only",
            (ClientTls::Mutual, MtlsMode::Disable) => "does not accept mTLS",
            _ => return None,
        };
        Some(format!("{} {accepts} ({})", self.name, rule.origin))
    }

    /// Reports rules that disable TLS: cross-cluster traffic always uses mTLS.
    fn remote(&self, policy: &TlsPolicy<'_>, findings: &mut Findings) {
        if *policy.tls != ClientTls::Disable || !self.resolved.imported().contains_key(self.name) {
            return;
        }
        let message = format!("other clusters export {}; traffic to those clusters still uses mTLS", self.name);
        let hint = "no action is needed: traffic between clusters always uses mTLS";
        findings.add(self.rules.origin.clone(), codes::PLAIN_TEXT_STAYS_LOCAL, &policy.path, message, hint);
    }
}

fn verification(rules: &DestinationRules, policy: &TlsPolicy<'_>, findings: &mut Findings) {
    if !matches!(policy.tls, ClientTls::Originate(originate) if originate.insecure_skip_verify) {
        return;
    }
    let code = if policy.port.is_some() { codes::NO_SERVER_VERIFICATION_PORT } else { codes::NO_SERVER_VERIFICATION };
    let message = "the server's certificate is not verified, so anyone can impersonate the server".to_owned();
    let hint = "remove insecureSkipVerify; if the system's root certificates are not enough, set caCertificates or \
         credentialName";
    findings.add(rules.origin.clone(), code, &policy.path, message, hint);
}

/// Reports rules about principals or namespaces on workloads that accept plain text only.
pub(super) fn identities(resolved: &Resolved<'_>, findings: &mut Findings) {
    let mut seen = BTreeSet::new();
    for pod in WITHOUT_MTLS.all(&resolved.graph, &()) {
        let Some(config) = shared_by(resolved, &pod) else { continue };
        for rules in config.inbound.authorization.iter().filter(|rules| asks_for_identity(rules)) {
            if !seen.insert(rules.origin.clone()) {
                continue;
            }
            let message = format!("requires the client's identity, but {pod} does not accept mTLS");
            let hint = "set PeerAuthentication to PERMISSIVE or STRICT for the workload";
            findings.add(rules.origin.clone(), codes::IDENTITY_NEEDS_MTLS, "spec.rules", message, hint);
        }
    }
}

fn asks_for_identity(rules: &AuthorizationRules) -> bool {
    rules.rules.iter().flat_map(|rule| &rule.from).any(|source| {
        !source.principals.any.is_empty()
            || !source.namespaces.any.is_empty()
            || !source.service_accounts.any.is_empty()
            || !source.trust_domains.any.is_empty()
    })
}
