//! AuthorizationPolicy (`security.istio.io`): who may do what.

mod identity_values;

use ipnet::IpNet;
use mesh::model::{ConditionKey, PathMatch};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::target::{PolicyTargetReference, WorkloadSelector};
use crate::message::message;
use crate::parsed::{Parsed, texts};

pub use identity_values::{IdentityPart, IdentityValue};

/// The annotation by which a policy is evaluated and logged without effect: `"true"`.
pub const DRY_RUN_ANNOTATION: &str = "istio.io/dry-run";

/// The value of [`DRY_RUN_ANNOTATION`], in the spellings that Go has for a boolean.
pub fn parse_dry_run(value: &str) -> Option<bool> {
    match value {
        "true" | "True" | "TRUE" | "t" | "T" | "1" => Some(true),
        "false" | "False" | "FALSE" | "f" | "F" | "0" => Some(false),
        _ => None,
    }
}

message! {
    /// The specification of an AuthorizationPolicy.
    kube(group = "security.istio.io", version = "v1", kind = "AuthorizationPolicy", shortname = "ap")
    struct AuthorizationPolicySpec {
        /// Selects the workloads. If omitted, the policy applies to all workloads in the namespace, or to the whole
        /// mesh if it is in the root namespace.
        selector: Option<WorkloadSelector>,
        /// A single object to target instead of selecting workloads.
        target_ref: Option<PolicyTargetReference>,
        /// Objects to target instead of selecting workloads.
        target_refs: Vec<PolicyTargetReference>,
        /// The action to take when a request matches a rule.
        defaulted action: Action,
        /// The external authorizer that the `CUSTOM` action calls.
        provider: Option<Provider>,
        /// The policy matches a request if any rule matches. Without rules nothing matches, so an `ALLOW` policy denies
        /// all requests.
        rules: Vec<PolicyRule>,
    }

    /// An entry of MeshConfig's `extensionProviders`.
    struct Provider {
        /// Name of the provider in MeshConfig's `extensionProviders`.
        defaulted name: String,
    }

    /// A source, an operation and conditions, all of which must match.
    struct PolicyRule {
        /// Sources, any of which must match. If empty, any source matches.
        from: Vec<RuleFrom>,
        /// Operations, any of which must match. If empty, any operation matches.
        to: Vec<RuleTo>,
        /// Conditions, all of which must match.
        when: Vec<When>,
    }

    /// One entry of `from`.
    struct RuleFrom {
        /// The clients that the rule matches.
        source: Option<Source>,
    }

    /// One entry of `to`.
    struct RuleTo {
        /// The requests that the rule matches.
        operation: Option<Operation>,
    }

    /// Who asks: every list that is not empty must match.
    struct Source {
        /// Client mTLS identities, as `<trust domain>/ns/<namespace>/sa/<service account>`.
        principals: Vec<String>,
        /// Client mTLS identities that must not match.
        not_principals: Vec<String>,
        /// Request identities from a verified token, as `<iss>/<sub>`.
        request_principals: Vec<String>,
        /// Request identities that must not match.
        not_request_principals: Vec<String>,
        /// Namespaces of the client's identity.
        namespaces: Vec<String>,
        /// Namespaces that must not match.
        not_namespaces: Vec<String>,
        /// Client service accounts, as `<namespace>/<service account>` or as a name in the policy's namespace.
        service_accounts: Vec<String>,
        /// Service accounts that must not match.
        not_service_accounts: Vec<String>,
        /// Trust domains of the client's identity.
        trust_domains: Vec<String>,
        /// Trust domains that must not match.
        not_trust_domains: Vec<String>,
        /// IP addresses or CIDR ranges of the connection's source.
        ip_blocks: Vec<Parsed<IpNet>>,
        /// Source addresses that must not match.
        not_ip_blocks: Vec<Parsed<IpNet>>,
        /// IP addresses or CIDR ranges of the original client, behind trusted proxies.
        remote_ip_blocks: Vec<Parsed<IpNet>>,
        /// Original client addresses that must not match.
        not_remote_ip_blocks: Vec<Parsed<IpNet>>,
    }

    /// What is asked: every list that is not empty must match.
    struct Operation {
        /// Request hosts (authorities).
        hosts: Vec<String>,
        /// Hosts that must not match.
        not_hosts: Vec<String>,
        /// Ports of the workload.
        ports: Vec<Parsed<u16>>,
        /// Ports that must not match.
        not_ports: Vec<Parsed<u16>>,
        /// HTTP methods.
        methods: Vec<String>,
        /// HTTP methods that must not match.
        not_methods: Vec<String>,
        /// Request paths. A path may start or end with `*`, or be a template with `{*}` and `{**}`.
        paths: Vec<Parsed<PathMatch>>,
        /// Paths that must not match.
        not_paths: Vec<Parsed<PathMatch>>,
    }

    /// A condition on an attribute of the request.
    struct When {
        /// The attribute to test.
        required key: Parsed<ConditionKey>,
        /// The attribute must match one of these values.
        values: Vec<String>,
        /// The attribute must match none of these values.
        not_values: Vec<String>,
    }
}

/// The action to take when a request matches a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Action {
    /// Allow matching requests. Requests that no ALLOW policy matches are denied.
    #[default]
    Allow,
    /// Deny matching requests.
    Deny,
    /// Mark matching requests in the access log.
    Audit,
    /// An external authorizer is asked.
    Custom,
}

impl Source {
    /// Every list, by its field.
    pub fn fields(&self) -> [(&'static str, Vec<&str>); 14] {
        [
            ("principals", texts(&self.principals)),
            ("notPrincipals", texts(&self.not_principals)),
            ("requestPrincipals", texts(&self.request_principals)),
            ("notRequestPrincipals", texts(&self.not_request_principals)),
            ("namespaces", texts(&self.namespaces)),
            ("notNamespaces", texts(&self.not_namespaces)),
            ("serviceAccounts", texts(&self.service_accounts)),
            ("notServiceAccounts", texts(&self.not_service_accounts)),
            ("trustDomains", texts(&self.trust_domains)),
            ("notTrustDomains", texts(&self.not_trust_domains)),
            ("ipBlocks", texts(&self.ip_blocks)),
            ("notIpBlocks", texts(&self.not_ip_blocks)),
            ("remoteIpBlocks", texts(&self.remote_ip_blocks)),
            ("notRemoteIpBlocks", texts(&self.not_remote_ip_blocks)),
        ]
    }

    /// The fields among `wanted`, in schema order.
    pub fn fields_of<'a>(&'a self, wanted: &'a [&'a str]) -> impl Iterator<Item = (&'static str, Vec<&'a str>)> {
        self.fields().into_iter().filter(move |(field, _)| wanted.contains(field))
    }
}
