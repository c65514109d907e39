//! Who can reach a Service from outside its cluster. Pure.

use std::collections::BTreeMap;

use ipnet::IpNet;
use k8s_openapi::api::core::v1::Service;
use kube::ResourceExt as _;

use super::load_balancers::LoadBalancers;

/// An annotation, and the value with which it makes a load balancer internal.
type Internal = (&'static str, &'static str);

const AWS_SCHEME: Internal = ("service.beta.kubernetes.io/aws-load-balancer-scheme", "internal");
const AWS_LEGACY: Internal = ("service.beta.kubernetes.io/aws-load-balancer-internal", "true");
const GOOGLE: Internal = ("networking.gke.io/load-balancer-type", "Internal");
const GOOGLE_LEGACY: Internal = ("cloud.google.com/load-balancer-type", "Internal");
const AZURE: Internal = ("service.beta.kubernetes.io/azure-load-balancer-internal", "true");
const HETZNER: Internal = ("load-balancer.hetzner.cloud/disable-public-network", "true");

/// Each cloud reads only its own.
const OF_CLOUDS: [Internal; 6] = [AWS_SCHEME, AWS_LEGACY, GOOGLE, GOOGLE_LEGACY, AZURE, HETZNER];

/// From where a Service can be reached.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Exposure {
    reach: Reach,
    /// The networks that may connect; empty for all.
    source_ranges: Vec<IpNet>,
}

/// From the narrowest to the widest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    Cluster,
    InternalLoadBalancer,
    NodePorts,
    PublicLoadBalancer,
}

impl Exposure {
    /// That of a Service that does not exist.
    pub(crate) const NONE: Self = Self { reach: Reach::Cluster, source_ranges: Vec::new() };

    pub(crate) fn of(service: &Service) -> Self {
        Self::with(service, is_internal(service.annotations().iter()))
    }

    /// For a Service whose annotations were written for another cluster, so that only those of this platform count.
    pub(crate) fn on(service: &Service, platform: &LoadBalancers) -> Self {
        let counts = |key: &String| match annotation_of(platform) {
            Some((own, _)) => key == own,
            None => OF_CLOUDS.iter().all(|(of_cloud, _)| key != of_cloud),
        };
        Self::with(service, is_internal(service.annotations().iter().filter(|(key, _)| counts(key))))
    }

    fn with(service: &Service, is_internal: bool) -> Self {
        let spec = service.spec.clone().unwrap_or_default();
        let ranges = spec.load_balancer_source_ranges.into_iter().flatten().filter_map(|it| it.trim().parse().ok());
        match spec.type_.as_deref() {
            Some("LoadBalancer") if is_internal => {
                Self { reach: Reach::InternalLoadBalancer, source_ranges: ranges.collect() }
            }
            Some("LoadBalancer") => Self { reach: Reach::PublicLoadBalancer, source_ranges: ranges.collect() },
            Some("NodePort") => Self { reach: Reach::NodePorts, source_ranges: Vec::new() },
            _ => Self::NONE,
        }
    }

    /// What this admits that `before` does not, as the end of a sentence about the Service.
    pub(crate) fn widening(&self, before: &Self) -> Option<String> {
        let is_covered = |range: &IpNet| before.source_ranges.iter().any(|earlier| earlier.contains(range));
        let is_limited = self.reach != Reach::Cluster && !before.source_ranges.is_empty();

        match self.reach {
            Reach::PublicLoadBalancer if self.reach > before.reach => Some("gets a public load balancer".to_owned()),
            Reach::NodePorts if self.reach > before.reach => Some("opens a port on every node".to_owned()),
            Reach::InternalLoadBalancer if self.reach > before.reach => {
                Some("gets an internal load balancer".to_owned())
            }
            _ if is_limited && self.source_ranges.is_empty() => Some("loses its source ranges".to_owned()),
            _ => {
                let added = self.source_ranges.iter().find(|range| is_limited && !is_covered(range))?;
                Some(format!("admits the additional network {added}"))
            }
        }
    }
}

/// The annotation that this platform needs, if these ask for an internal load balancer in the words of another cloud.
pub(crate) fn translation(
    annotations: &BTreeMap<String, String>,
    platform: &LoadBalancers,
) -> Option<(String, String)> {
    let (key, value) = annotation_of(platform).filter(|(key, _)| !annotations.contains_key(*key))?;
    is_internal(annotations.iter()).then(|| (key.to_owned(), value.to_owned()))
}

fn annotation_of(platform: &LoadBalancers) -> Option<Internal> {
    match platform {
        LoadBalancers::AwsLegacy => Some(AWS_LEGACY),
        LoadBalancers::AwsController | LoadBalancers::AwsAutoMode => Some(AWS_SCHEME),
        LoadBalancers::Google => Some(GOOGLE),
        LoadBalancers::Azure => Some(AZURE),
        LoadBalancers::Hetzner(_) => Some(HETZNER),
        LoadBalancers::Other => None,
    }
}

/// Other clouds have the word in their key, as in `oci-load-balancer-internal`.
fn is_internal<'a>(mut annotations: impl Iterator<Item = (&'a String, &'a String)>) -> bool {
    annotations.any(|(key, value)| match OF_CLOUDS.iter().find(|(known, _)| key == known) {
        Some((_, internal)) => value.eq_ignore_ascii_case(internal),
        None => key.contains("internal") && value == "true",
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn service(kind: &str, annotations: Value, ranges: &[&str]) -> Service {
        let spec = json!({"type": kind, "loadBalancerSourceRanges": ranges});
        serde_json::from_value(json!({"metadata": {"annotations": annotations}, "spec": spec})).unwrap()
    }

    #[test]
    fn only_a_wider_exposure_is_reported() {
        let internal = || json!({AZURE.0: AZURE.1});
        let private = service("LoadBalancer", internal(), &["10.0.0.0/8"]);

        for (after, expected) in [
            (service("LoadBalancer", internal(), &["10.1.0.0/16"]), None),
            (service("ClusterIP", json!({}), &[]), None),
            (service("LoadBalancer", json!({}), &["10.0.0.0/8"]), Some("gets a public load balancer")),
            (service("LoadBalancer", json!({AZURE.0: "false"}), &["10.0.0.0/8"]), Some("gets a public load balancer")),
            (service("NodePort", internal(), &[]), Some("opens a port on every node")),
            (service("LoadBalancer", internal(), &[]), Some("loses its source ranges")),
            (service("LoadBalancer", internal(), &["0.0.0.0/0"]), Some("admits the additional network 0.0.0.0/0")),
        ] {
            assert_eq!(Exposure::of(&after).widening(&Exposure::of(&private)).as_deref(), expected, "{after:?}");
        }
    }

    #[test]
    fn an_internal_load_balancer_stays_internal_on_every_known_cloud() {
        use LoadBalancers::*;
        for (key, value) in OF_CLOUDS {
            let written = BTreeMap::from([(key.to_owned(), value.to_owned())]);
            let before = Exposure::of(&service("LoadBalancer", json!(written), &[]));

            for platform in [AwsLegacy, AwsController, AwsAutoMode, Google, Azure, Hetzner(None), Other] {
                let mut annotations = written.clone();
                annotations.extend(translation(&written, &platform));

                let after = Exposure::on(&service("LoadBalancer", json!(annotations), &[]), &platform);
                assert_eq!(after.widening(&before).is_some(), platform == Other, "{key} on {platform:?}");
            }
        }
    }
}
