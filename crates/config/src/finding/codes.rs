//! The codes of findings. Codes are stable, because scripts filter by them. docs/reference/analysis.md is generated from this table.

use crate::finding::{Code, Severity};

/// The description of a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CodeInfo {
    /// The identifier of the finding, such as `ISM0008`.
    pub code: Code,
    /// Its name; Istio's where the code is Istio's.
    pub name: &'static str,
    /// The severity of its findings.
    pub severity: Severity,
    /// The condition that it reports.
    pub meaning: &'static str,
}

macro_rules! codes {
    ($($name:ident = $code:literal, $words:literal, $severity:ident: $meaning:literal;)+) => {
        $(
            #[doc = $meaning]
            pub const $name: Code = Code($code);
        )+

        /// All codes, in the order of the documentation.
        pub const ALL: &[CodeInfo] = &[
            $(CodeInfo { code: $name, name: $words, severity: Severity::$severity, meaning: $meaning }),+
        ];
    };
}

codes! {
    DEPRECATED = "IST0002", "Deprecated", Warning:
        "A field is deprecated. The field support page shows whether it still works, and the hint gives its \
         replacement.";
    REFERENCED_RESOURCE_NOT_FOUND = "IST0101", "ReferencedResourceNotFound", Error:
        "An object refers to a host, subset, gateway, delegate, Secret, provider or service that does not exist.";
    UNKNOWN_ANNOTATION = "IST0108", "UnknownAnnotation", Warning:
        "An object has an Istio or Isthmus annotation that Isthmus does not recognize.";
    CONFLICTING_MESH_HOSTS = "IST0109", "ConflictingMeshGatewayVirtualServiceHosts", Error:
        "Several VirtualServices for sidecars have the same host. Only the first one that is visible to a client \
         applies.";
    CONFLICTING_SIDECARS = "IST0110", "ConflictingSidecarWorkloadSelectors", Error:
        "Several Sidecars select the same workload. Only the oldest Sidecar applies.";
    SIDECARS_WITHOUT_SELECTOR = "IST0111", "MultipleSidecarsWithoutWorkloadSelectors", Error:
        "Several Sidecars in a namespace have no workloadSelector. Only the oldest Sidecar applies.";
    PORT_REQUIRED = "IST0112", "VirtualServiceDestinationPortSelectorRequired", Error:
        "A destination specifies no port, its service has several ports, and the request's port is not one of them.";
    MTLS_CONFLICT = "IST0113", "MTLSPolicyConflict", Error:
        "A DestinationRule sets a TLS mode that the server's PeerAuthentication does not accept, or requires \
         mTLS to endpoints without a sidecar.";
    PORT_NAME = "IST0118", "PortNameIsNotUnderNamingConvention", Info:
        "Neither the name nor the appProtocol of a port declares its protocol, so the protocol is detected from \
         the first bytes.";
    NO_MATCHING_WORKLOADS = "IST0127", "NoMatchingWorkloadsFound", Warning:
        "A selector matches no workload in the cluster, so the object has no effect.";
    NO_SERVER_VERIFICATION = "IST0128", "NoServerCertificateVerificationDestinationLevel", Warning:
        "A DestinationRule originates TLS without verifying the server's certificate.";
    NO_SERVER_VERIFICATION_PORT = "IST0129", "NoServerCertificateVerificationPortLevel", Warning:
        "A DestinationRule originates TLS on a specific port without verifying the server's certificate.";
    UNREACHABLE_RULE = "IST0130", "VirtualServiceUnreachableRule", Warning:
        "A rule is unreachable, because an earlier rule matches all of its requests.";
    INEFFECTIVE_MATCH = "IST0131", "VirtualServiceIneffectiveMatch", Info:
        "One of a rule's matches duplicates a match in an earlier rule.";
    HOST_NOT_IN_GATEWAY = "IST0132", "VirtualServiceHostNotFoundInGateway", Warning:
        "A VirtualService or route is bound to a Gateway that serves none of its hosts.";
    SCHEMA_WARNING = "IST0133", "SchemaWarning", Warning:
        "A field is valid, but probably does not do what was intended.";
    ENTRY_WITHOUT_ADDRESSES = "IST0134", "ServiceEntryAddressesRequired", Warning:
        "A ServiceEntry without addresses and resolution has a TCP port, so it allows that port for every server.";
    DUPLICATE_CERTIFICATE = "IST0138", "GatewayDuplicateCertificate", Warning:
        "Servers of different Gateways on one workload share a certificate. HTTP/2 clients may reuse a \
         connection for the wrong server.";
    SUBSETS_BYPASSED = "IST0140", "IngressRouteRulesNotAffected", Warning:
        "A gateway routes to all endpoints of a host, while another VirtualService selects subsets of that host. \
         The subset routes apply only at sidecars.";
    CONFLICTING_GATEWAYS = "IST0145", "ConflictingGateways", Error:
        "Servers on the same port of the same workload conflict: they have the same hosts, or protocols that \
         cannot share a port.";
    CLAIM_ROUTING = "IST0149", "JwtClaimBasedRoutingWithoutRequestAuthN", Error:
        "A VirtualService routes by JWT claims, but no RequestAuthentication verifies the token.";
    EXTERNAL_NAME_PORT = "IST0150", "ExternalNameServiceTypeInvalidPortName", Warning:
        "An ExternalName Service that points outside the mesh has a port that does not declare its protocol.";
    CONFLICTING_TELEMETRIES = "IST0159", "ConflictingTelemetryWorkloadSelectors", Error:
        "Several Telemetry objects select the same workload. Only the oldest object applies to that workload.";
    TELEMETRIES_WITHOUT_SELECTOR = "IST0160", "MultipleTelemetriesWithoutWorkloadSelectors", Error:
        "Several Telemetry objects in a namespace have no selector or target. Only the oldest object applies.";
    INVALID_CREDENTIAL = "IST0161", "InvalidGatewayCredential", Error:
        "A Secret that is used as a credential has no usable certificate and key: one of them is missing, they \
         do not match, or the certificate is expired or not yet valid.";
    GATEWAY_PORT_NOT_ON_SERVICE = "IST0162", "GatewayPortNotDefinedOnService", Warning:
        "A server listens on a port that the gateway's Service does not expose.";
    INCONSISTENT_ACROSS_CLUSTERS = "IST0165", "MultiClusterInconsistentService", Warning:
        "Clusters export the same service with different ports or protocols.";
    CONFLICTING_ENTRY_PROTOCOLS = "IST0177", "ConflictingServiceEntryProtocol", Warning:
        "ServiceEntries that are visible in the same namespace declare different protocols for the same host and \
         port.";
    WITHOUT_EFFECT = "ISM0001", "FieldWithoutEffect", Warning:
        "A field is accepted but has no effect in Isthmus. The hint explains why.";
    OBJECT_WITHOUT_EFFECT = "ISM0002", "ObjectWithoutEffect", Warning:
        "An object is valid but has no effect, because another object takes precedence or because it is in a \
         place where it does not apply.";
    IDENTITY_NEEDS_MTLS = "ISM0003", "IdentityNeedsMtls", Warning:
        "A rule requires the client's identity on a port that does not accept mTLS, so the rule never matches.";
    PLAIN_TEXT_STAYS_LOCAL = "ISM0004", "PlainTextStaysLocal", Info:
        "A DestinationRule disables mTLS for a service that other clusters export. Traffic between clusters \
         still uses mTLS.";
    DIFFERENT_ACROSS_CLUSTERS = "ISM0005", "DifferentAcrossClusters", Warning:
        "Two clusters have objects of the same kind and name, but with different content, for a service that \
         both clusters use.";
    SUBSET_NOT_EVERYWHERE = "ISM0006", "SubsetMatchesNothing", Warning:
        "A subset's labels match no endpoint in the cluster and no endpoint group that other clusters export to it.";
    MESH_CONFIG = "ISM0007", "MeshConfigUnreadable", Error:
        "A MeshConfig field is unknown, and is ignored, or it has an invalid value, and MeshConfig is rejected.";
    TARGET_IN_OTHER_NAMESPACE = "ISM0008", "TargetInOtherNamespace", Error:
        "A policy targets a Gateway whose pods are in another namespace. It does not apply to those pods.";
    CAPTURES_FOREIGN_HOST = "ISM0009", "CapturesForeignHost", Warning:
        "A VirtualService or ServiceEntry claims a host or address that belongs to another namespace, and is \
         visible to clients outside its own namespace.";
    NOT_DISCOVERED = "ISM0010", "NamespaceNotDiscovered", Info:
        "An object is ignored because no discoverySelector in MeshConfig matches its namespace.";
    REJECTED = "ISM0011", "ObjectRejected", Error:
        "The cluster contains an invalid object. The object's last valid version stays in effect. Without one, a \
         restriction denies what it may have meant.";
    NOT_IN_EFFECT = "ISM0012", "ObjectNotInEffect", Error:
        "An object is valid, but the agent reports that it is not in effect: it is on hold, or it is an export \
         that was rejected or has no Service.";
    UNUSABLE_PROVIDER = "ISM0013", "UnusableTelemetryProvider", Error:
        "A Telemetry names a provider that is invalid, is not supported, or has the wrong type for the field.";
    UNSUPPORTED_EXPRESSION = "ISM0014", "UnsupportedExpression", Error:
        "A CEL expression in a Telemetry is invalid or not supported, so the filter or label has no effect.";
    COSTLY_PATTERN = "ISM0015", "RegularExpressionTooCostly", Error:
        "A stored VirtualService or RateLimitPolicy has regular expressions that would take too long to compile or to \
         match. Such a limit counts more requests, and such a rule can answer 500.";
    AMBIGUOUS_HOST = "ISM0016", "AmbiguousHost", Warning:
        "The host of a key URL or an extension provider can be both a Service of another namespace and a name \
         outside the cluster.";
    REFERENCE_NOT_PERMITTED = "ISM0017", "ReferenceNotPermitted", Error:
        "An object of the Gateway API refers to an object that does not allow it: no ReferenceGrant covers the backend or \
         Secret, or no listener allows the route.";
    NOT_ACCEPTED = "ISM0018", "GatewayApiValueNotAccepted", Error:
        "A value in an object of the Gateway API is invalid or not implemented. The Gateway, listener or route is not \
         accepted, or the rule answers 500.";
    ROUTE_OVERRIDDEN = "ISM0019", "RouteOverridden", Warning:
        "A route or one of its matches gets no traffic for a host or port, because another route or a more specific \
         listener takes precedence.";
    TOO_LARGE = "ISM0020", "ConfigurationTooLarge", Error:
        "An object is left out of the configuration of a gateway pod or a service, which would otherwise be too large to \
         send. It is the largest object of the namespace that uses the most. \
         Traffic that it would have restricted or encrypted fails.";
    EXPIRES_SOON = "ISM0021", "CertificateExpiresSoon", Warning:
        "The certificate of a Gateway, ListenerSet or DestinationRule expires within 14 days.";
    GATEWAY_DOWN = "ISM0022", "GatewayNotServing", Error:
        "A Gateway on Kubernetes has no ready pod, or its status says that it is not programmed.";
    RULE_NOT_EXPORTED = "ISM0023", "RuleNotExported", Info:
        "Clients in other clusters skip a rule for an exported service, or a part of it. Only the weights of the rule for \
         all requests travel with the export.";
    WEIGHT_NOT_EXPORTED = "ISM0024", "WeightNotExported", Warning:
        "Clients in other clusters cannot follow a weight in the route of an exported service, usually because its \
         destination is not a part of that service.";
    SESSIONS_NOT_STICKY = "ISM0025", "SessionsNotSticky", Warning:
        "Consistent hashing or session affinity does not reach every pod of a service in another cluster: the export lists \
         no pods, or the service has more than 256.";
    DIFFERS_FROM_ISTIO = "ISM0026", "DiffersFromIstio", Info:
        "A setting deliberately has another effect than in Istio, or a rule for a gateway relies on a Service port or a \
         mesh identity that cannot grant access there. The hint shows what to write instead.";
    IMPORTS_WIDENED = "ISM0027", "ImportsWidened", Warning:
        "A ClusterTrafficPolicy imports from a cluster that the policy of its namespace or of the whole cluster excludes.";
    EXPORT_NOT_CALLABLE = "ISM0028", "ExportNotCallable", Warning:
        "Other clusters cannot call an exported Service or its UDP ports, because its pods have no sidecar, or because \
         gateways cannot use the certificates in the DestinationRule of its host.";
    MOVED_CALLS_DENIED = "ISM0029", "MovedCallsDenied", Warning:
        "Another cluster allows its own callers to call a service, but this AuthorizationPolicy denies the same calls \
         when failover, spillover or an evacuation moves them to this cluster.";
    NEEDS_ISTIO = "ISM0030", "NeedsIstio", Error:
        "An object or a workload uses a part of Istio that Isthmus does not have, such as EnvoyFilter or ambient mode. \
         Only `hubctl analyze --from-istio` reports it.";
    MESH_CONFIG_ELSEWHERE = "ISM0031", "MeshConfigElsewhere", Error:
        "A revision of Istio has settings that differ from the ConfigMap `istio` in `istio-system`, which is the only \
         MeshConfig that Isthmus reads. Only `hubctl analyze --from-istio` reports it.";
    EXPORT_INCOMPLETE = "ISM0032", "ExportIncomplete", Warning:
        "Other clusters cannot reach every pod or subset of an exported Service: it is headless and has no ports, or it \
         has more pods or endpoint groups than an export can list.";
    FIELDS_INHERITED = "ISM0033", "FieldsInherited", Info:
        "A ClusterTrafficPolicy omits fields, and inherits other values than their defaults from another policy.";
    RESTRICTS_EVERY_MEMBER = "ISM0034", "RestrictsEveryMember", Info:
        "An AuthorizationPolicy restricts `cluster.local` or an alias of it, so the restriction applies to callers from \
         every member.";
    UNKNOWN_MEMBER = "ISM0035", "UnknownMember", Warning:
        "An object names a cluster or a trust domain that no known member has. The name is misspelled, or the member has \
         not joined yet.";
    OUTSIDE_CLUSTERSET = "ISM0036", "ServiceOutsideClusterset", Warning:
        "A Service has the name of a service that another member exports, but is neither exported nor global. The \
         clusterset name does not reach it.";
    EFFECT_OF_MISTAKE = "ISM0037", "EffectOfRejectedObject", Warning:
        "A rejected restriction denies traffic unless it has a last valid version, or a valid object applies although \
         another object in its file is rejected.";
    IMPORT_WITHOUT_NAMESPACE = "ISM0038", "ImportWithoutNamespace", Warning:
        "Another member exports services of a namespace that this Kubernetes cluster does not have, so their clusterset \
         names do not resolve here.";
    GLOBAL_HEADLESS = "ISM0039", "GlobalServiceIsHeadless", Warning:
        "A global Service on Kubernetes is headless, so its name resolves only to the pods of its own cluster.";
    ALIAS_NOT_FORWARDED = "ISM0040", "AliasNotForwarded", Warning:
        "An ExternalName Service on Kubernetes points to a clusterset name or to one of the `hostNames`, but the \
         cluster's DNS does not forward that name to the DNS shim.";
    NOT_COMPILED = "ISM0099", "NotCompiled", Error:
        "Part of an object could not be compiled into proxy configuration and has no effect. This is a bug in \
         the validator; please report it.";
}

/// The description of a code.
pub fn info(code: Code) -> Option<&'static CodeInfo> {
    ALL.iter().find(|info| info.code == code)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn codes_are_unique_and_explained() {
        let unique: BTreeSet<_> = ALL.iter().map(|info| info.code).collect();
        assert_eq!(unique.len(), ALL.len());
        for info in ALL {
            assert!(info.meaning.ends_with('.'), "{}", info.code);
            assert!(info.code.0.starts_with("IST") || info.code.0.starts_with("ISM"), "{}", info.code);
        }
    }
}
