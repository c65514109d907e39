//! Which service a host name refers to. See docs/concepts/services.md#clusterset-names.

use std::borrow::Cow;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::model::{ClusterName, Namespace, ServiceName};

/// The zone of the names that are the same in every cluster.
pub const CLUSTERSET_ZONE: &str = "clusterset.local";
/// The zone of the names of the local cluster.
pub const CLUSTER_ZONE: &str = "cluster.local";

/// Rewrites a name or wildcard below `svc.<domain>` to `cluster.local`, by which the mesh knows the services of a cluster
/// whatever its DNS domain is. `domain` is `None` where it is `cluster.local`.
pub fn canonical_host<'a>(host: &'a str, domain: Option<&str>) -> Cow<'a, str> {
    let service = domain.and_then(|domain| {
        let name = host.trim_end_matches('.');
        let service = strip_suffix_ignoring_case(strip_suffix_ignoring_case(name, domain)?, ".svc.")?;
        Some(format!("{service}.svc.{CLUSTER_ZONE}"))
    });
    service.map_or(Cow::Borrowed(host), Cow::Owned)
}

fn strip_suffix_ignoring_case<'a>(text: &'a str, suffix: &str) -> Option<&'a str> {
    let (rest, end) = text.split_at_checked(text.len().checked_sub(suffix.len())?)?;
    end.eq_ignore_ascii_case(suffix).then_some(rest)
}

/// Takes the place of the pod in the host of a probe. No pod can have this name.
const PROBE_LABEL: &str = "_probe";

/// The host that a client requested, before any lookup.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Host {
    /// `<name>.<namespace>.svc.clusterset.local`: local first, then remote.
    Clusterset(ServiceName),
    /// A short name or `….svc.cluster.local`: this cluster only, unless the service is global.
    Cluster(ServiceName),
    /// `<pod>.<name>.<namespace>.svc.cluster.local` or `<pod>.<cluster>.<name>.<namespace>.svc.clusterset.local`: one pod of
    /// a headless service.
    Pod {
        /// The service that the pod belongs to.
        service: ServiceName,
        /// Where the pod runs; `None`: a name of `cluster.local`, so in this cluster.
        cluster: Option<ClusterName>,
        /// The hostname, or the address with dashes.
        pod: String,
    },
    /// An address.
    Address(IpAddr),
    /// A name in the clusterset zone that cannot be a service.
    Invalid(String),
    /// Why a reference to a backend of the Gateway API has no host. No name parses as this.
    Unresolved(String),
    /// Anything else.
    External(String),
}

impl Host {
    /// The host of a request at a gateway. There, only routes lead to services, so no name is that of a service.
    pub fn at_gateway(host: &str) -> Self {
        let host = host.trim_end_matches('.');
        Self::parse_address(host).unwrap_or_else(|| Self::External(host.to_ascii_lowercase()))
    }

    fn parse_address(host: &str) -> Option<Self> {
        host.trim_start_matches('[').trim_end_matches(']').parse().ok().map(Self::Address)
    }

    /// Parses a host as a workload in `namespace` uses it: `reviews`, `reviews.ns`, `reviews.ns.svc`,
    /// `reviews.ns.svc.cluster.local` and `reviews.ns.svc.clusterset.local`; a trailing dot and upper case are fine.
    pub fn parse(host: &str, namespace: &Namespace) -> Self {
        let host = host.trim_end_matches('.');
        if host.bytes().any(|byte| byte.is_ascii_uppercase()) {
            return Self::parse(&host.to_ascii_lowercase(), namespace);
        }
        if let Some(address) = Self::parse_address(host) {
            return address;
        }
        // The last labels, one more than any name of the mesh has.
        let mut last = [""; 8];
        let count = last.iter_mut().rev().zip(host.rsplit(['.'])).map(|(slot, label)| *slot = label).count();
        let labels = &last[last.len() - count..];
        let service = |name: &str, of: &str| {
            let of = if of == namespace.as_str() { namespace.clone() } else { Namespace::new(of).ok()? };
            ServiceName::new(of, name).ok()
        };
        let known = match labels {
            [name, ns, "svc", "clusterset", "local"] => service(name, ns).map(Self::Clusterset),
            [pod, cluster, name, ns, "svc", "clusterset", "local"] => {
                match (service(name, ns), ClusterName::new(*cluster)) {
                    (Some(service), Ok(cluster)) => {
                        Some(Self::Pod { service, cluster: Some(cluster), pod: (*pod).to_owned() })
                    }
                    _ => return Self::Invalid(host.to_owned()),
                }
            }
            [.., "clusterset", "local"] => return Self::Invalid(host.to_owned()),
            [pod, name, ns, "svc", "cluster", "local"] => {
                service(name, ns).map(|service| Self::Pod { service, cluster: None, pod: (*pod).to_owned() })
            }
            [name, ns, "svc", "cluster", "local"] | [name, ns, "svc"] | [name, ns] => {
                service(name, ns).map(Self::Cluster)
            }
            [name] => service(name, namespace.as_str()).map(Self::Cluster),
            _ => None,
        };
        match known {
            Some(known) => known,
            None if labels.ends_with(&["clusterset", "local"]) => Self::Invalid(host.to_owned()),
            None => Self::External(host.to_owned()),
        }
    }

    /// The full name.
    pub fn text(&self) -> String {
        match self {
            Self::Clusterset(name) => name.clusterset_host(),
            Self::Cluster(name) => format!("{}.{}.svc.cluster.local", name.name(), name.namespace()),
            Self::Pod { service, cluster: Some(cluster), pod } => {
                format!("{pod}.{cluster}.{}", service.clusterset_host())
            }
            Self::Pod { service, cluster: None, pod } => {
                format!("{pod}.{}.{}.svc.cluster.local", service.name(), service.namespace())
            }
            Self::Address(address) => address.to_string(),
            Self::Invalid(text) | Self::Unresolved(text) | Self::External(text) => text.clone(),
        }
    }

    /// The host with which `hubctl check` reaches a service in one particular cluster. DNS does not resolve it.
    pub fn probe(service: ServiceName, cluster: ClusterName) -> Self {
        Self::Pod { service, cluster: Some(cluster), pod: PROBE_LABEL.to_owned() }
    }

    /// The service and the cluster, if this is the host of a [probe](Self::probe).
    pub fn probed(&self) -> Option<(&ServiceName, &ClusterName)> {
        match self {
            Self::Pod { service, cluster: Some(cluster), pod } if pod == PROBE_LABEL => Some((service, cluster)),
            _ => None,
        }
    }

    /// The service that the host names, if any.
    pub fn service(&self) -> Option<&ServiceName> {
        match self {
            Self::Clusterset(name) | Self::Cluster(name) | Self::Pod { service: name, .. } => Some(name),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_service_names_of_the_clusters_own_domain_are_rewritten() {
        let canonical = |host| canonical_host(host, Some("k8s.example"));
        assert_eq!(canonical("db-0.db.shop.SVC.K8s.example."), "db-0.db.shop.svc.cluster.local");
        assert_eq!(canonical("*.svc.k8s.example"), "*.svc.cluster.local");
        for other in ["www.k8s.example", "a.b.svc.other-k8s.example", "a.b.svc.clusterset.local", "é", ""] {
            assert_eq!(canonical(other), other);
        }
    }

    #[test]
    fn names_mean_what_kubernetes_and_the_clusterset_say() {
        let namespace = Namespace::new("shop").unwrap();
        let reviews = |ns: &str| ServiceName::new(Namespace::new(ns).unwrap(), "reviews").unwrap();
        let cases = [
            ("reviews", Host::Cluster(reviews("shop"))),
            ("reviews.default", Host::Cluster(reviews("default"))),
            ("reviews.default.svc", Host::Cluster(reviews("default"))),
            ("Reviews.default.svc.cluster.local.", Host::Cluster(reviews("default"))),
            ("reviews.default.svc.clusterset.local", Host::Clusterset(reviews("default"))),
            (
                "east.reviews.default.svc.clusterset.local",
                Host::Invalid("east.reviews.default.svc.clusterset.local".into()),
            ),
            (
                "db-0.west.reviews.default.svc.clusterset.local",
                Host::Pod {
                    service: reviews("default"),
                    cluster: Some(ClusterName::new("west").unwrap()),
                    pod: "db-0".into(),
                },
            ),
            (
                "db-0.reviews.default.svc.cluster.local",
                Host::Pod { service: reviews("default"), cluster: None, pod: "db-0".into() },
            ),
            ("10.0.0.7", Host::Address("10.0.0.7".parse().unwrap())),
            ("[::1]", Host::Address("::1".parse().unwrap())),
            ("db.my.myclusterset.local", Host::External("db.my.myclusterset.local".into())),
            ("a_b.c.svc.clusterset.local", Host::Invalid("a_b.c.svc.clusterset.local".into())),
            ("www.example.org", Host::External("www.example.org".into())),
        ];
        for (host, expected) in cases {
            assert_eq!(Host::parse(host, &namespace), expected, "{host}");
        }
    }
}
