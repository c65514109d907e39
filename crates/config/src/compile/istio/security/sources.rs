//! Sources and operations of authorization rules.

use federation_crds::Parsed;
use federation_crds::istio::authorization_policy::{IdentityPart, Operation, Source};
use mesh::model::{AnyNot, Effect, OperationMatch, SourceMatch, StringMatch};

use super::identities::{LocalNames, namespace};

/// Reads the values of one policy.
pub(super) struct RuleReader<'a> {
    /// The policy's namespace.
    pub(super) namespace: &'a str,
    pub(super) names: LocalNames<'a>,
    /// The effect of the policy's rules.
    pub(super) effect: Effect,
}

impl RuleReader<'_> {
    /// One `from`.
    pub(super) fn source(&self, source: Option<&Source>, path: &str) -> Result<SourceMatch, InvalidValue> {
        let Some(source) = source else { return Err((path.to_owned(), "is required".to_owned())) };
        Ok(SourceMatch {
            principals: self.principals(&source.principals, &source.not_principals),
            request_principals: texts(&source.request_principals, &source.not_request_principals),
            namespaces: any_not(&source.namespaces, &source.not_namespaces, |value| namespace(value))
                .map_err(|why| (format!("{path}.namespaces"), why))?,
            service_accounts: self.accounts(&source.service_accounts, &source.not_service_accounts),
            trust_domains: self.domains(&source.trust_domains, &source.not_trust_domains),
            ip_blocks: any_not(&source.ip_blocks, &source.not_ip_blocks, Parsed::read)
                .map_err(|why| (format!("{path}.ipBlocks"), why))?,
            remote_ip_blocks: any_not(&source.remote_ip_blocks, &source.not_remote_ip_blocks, Parsed::read)
                .map_err(|why| (format!("{path}.remoteIpBlocks"), why))?,
        })
    }

    /// One `to`.
    pub(super) fn operation(&self, operation: Option<&Operation>, path: &str) -> Result<OperationMatch, InvalidValue> {
        let Some(operation) = operation else { return Err((path.to_owned(), "is required".to_owned())) };
        Ok(OperationMatch {
            hosts: texts(&operation.hosts, &operation.not_hosts),
            ports: any_not(&operation.ports, &operation.not_ports, Parsed::read)
                .map_err(|why| (format!("{path}.ports"), why))?,
            methods: texts(&operation.methods, &operation.not_methods),
            paths: any_not(&operation.paths, &operation.not_paths, Parsed::read)
                .map_err(|why| (format!("{path}.paths"), why))?,
        })
    }

    pub(super) fn principals(&self, any: &[String], not: &[String]) -> AnyNot<StringMatch> {
        self.lists(any, not, |value, effect| self.names.matches(value, IdentityPart::Principal, effect))
    }

    pub(super) fn domains(&self, any: &[String], not: &[String]) -> AnyNot<StringMatch> {
        self.lists(any, not, |value, effect| self.names.matches(value, IdentityPart::TrustDomain, effect))
    }

    /// `<namespace>/<account>`; an account without a namespace is in the policy's namespace.
    pub(super) fn accounts(&self, any: &[String], not: &[String]) -> AnyNot<StringMatch> {
        self.lists(any, not, |value, _| {
            let whole = if value.contains('/') { value.to_owned() } else { format!("{}/{value}", self.namespace) };
            vec![StringMatch::Exact(whole)]
        })
    }

    fn lists(
        &self,
        any: &[String],
        not: &[String],
        read: impl Fn(&str, Effect) -> Vec<StringMatch>,
    ) -> AnyNot<StringMatch> {
        let all = |values: &[String], effect| distinct(values.iter().flat_map(|value| read(value, effect)).collect());
        AnyNot { any: all(any, self.effect), not: all(not, self.effect.opposite()) }
    }
}

fn distinct(matches: Vec<StringMatch>) -> Vec<StringMatch> {
    let mut kept: Vec<StringMatch> = Vec::new();
    for one in matches {
        if !kept.contains(&one) {
            kept.push(one);
        }
    }
    kept
}

pub(super) fn texts(any: &[String], not: &[String]) -> AnyNot<StringMatch> {
    let read = |values: &[String]| values.iter().map(|value| StringMatch::of_policy_value(value)).collect();
    AnyNot { any: read(any), not: read(not) }
}

pub(super) fn any_not<V, T, E>(any: &[V], not: &[V], read: impl Fn(&V) -> Result<T, E>) -> Result<AnyNot<T>, E> {
    let all = |values: &[V]| values.iter().map(&read).collect::<Result<Vec<T>, E>>();
    Ok(AnyNot { any: all(any)?, not: all(not)? })
}

/// The path of an invalid value, and the error.
pub(super) type InvalidValue = (String, String);
