//! The Secrets that the configuration names. No others are read.

use std::collections::BTreeSet;

use config::mesh_config::MeshConfig;
use federation_crds::Manifest;
use federation_crds::istio::destination_rule::TrafficPolicy;
use federation_crds::istio::{DestinationRule, Gateway};
use mesh::model::{Labels, SYSTEM_NAMESPACE};

/// The label of Istio's gateways, which run the Gateways without a selector.
const GATEWAY_LABEL: &str = "istio";
/// The Secret with the roots for client certificates may stand beside that with the server's certificate.
const CA_SUFFIX: &str = "-cacert";

/// Namespace and name.
pub(super) type SecretName = (String, String);

/// The Secrets that Gateways name, in the namespaces of the pods that run them, and those that DestinationRules name, in the
/// rule's own namespace and in the root namespace. `pods` are the namespaces and labels of all pods.
pub(super) fn named<'a>(
    manifests: &[Manifest],
    pods: impl Iterator<Item = (&'a str, &'a Labels)> + Clone,
) -> BTreeSet<SecretName> {
    let MeshConfig { root_namespace: root, federation, .. } = MeshConfig::read(manifests, &mut Vec::new());
    let of_bundle_endpoint = federation.endpoint.and_then(|endpoint| endpoint.credential_name);
    let mut secrets: BTreeSet<_> = of_bundle_endpoint.map(|name| (root.clone(), name)).into_iter().collect();
    for manifest in manifests {
        let (names, namespaces) = match manifest {
            Manifest::Gateway(gateway) => {
                let names = of_gateway(gateway);
                // Most Gateways name none, and then nobody looks through all pods.
                let pods = pods.clone().take_while(|_| !names.is_empty()).filter(|(_, labels)| runs(labels, gateway));
                let namespaces = pods.map(|(namespace, _)| namespace).collect();
                (names, namespaces)
            }
            Manifest::DestinationRule(rule) => {
                let own = rule.metadata.namespace.as_deref().unwrap_or("default");
                (of_rule(rule), BTreeSet::from([own, root.as_str()]))
            }
            _ => continue,
        };
        for namespace in namespaces {
            secrets.extend(names.iter().map(|name| (namespace.to_owned(), name.clone())));
        }
    }
    // Its watch leaves out the Secrets of the mesh by their label, but a CA that an operator brought has none.
    for name in ["ca", identity::ProvidedCa::NAME] {
        secrets.remove(&(SYSTEM_NAMESPACE.to_owned(), name.to_owned()));
    }
    secrets
}

fn runs(labels: &Labels, gateway: &Gateway) -> bool {
    match gateway.spec.selector.is_empty() {
        true => labels.get(GATEWAY_LABEL).is_some_and(|value| value.contains("gateway")),
        false => gateway.spec.selector.iter().all(|(key, value)| labels.get(key) == Some(value)),
    }
}

fn of_gateway(gateway: &Gateway) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for settings in gateway.spec.servers.iter().filter_map(|server| server.tls.as_ref()) {
        for name in settings.credential_name.iter().chain(&settings.credential_names).filter_map(|name| plain(name)) {
            names.insert(format!("{name}{CA_SUFFIX}"));
            names.insert(name.to_owned());
        }
        names.extend(settings.ca_cert_credential_name.as_deref().and_then(plain).map(str::to_owned));
    }
    names
}

fn of_rule(rule: &DestinationRule) -> BTreeSet<String> {
    let subsets = rule.spec.subsets.iter().filter_map(|subset| subset.traffic_policy.as_ref());
    let policies = rule.spec.traffic_policy.iter().chain(subsets);
    let tls = policies.flat_map(|policy: &TrafficPolicy| {
        policy.tls.iter().chain(policy.port_level_settings.iter().filter_map(|port| port.tls.as_ref()))
    });
    tls.filter_map(|tls| plain(&tls.credential_name)).map(str::to_owned).collect()
}

/// The name of a Secret without Istio's prefix for its provider.
fn plain(name: &str) -> Option<&str> {
    Some(name.strip_prefix("kubernetes://").unwrap_or(name)).filter(|name| !name.is_empty())
}

#[cfg(test)]
mod tests {
    use federation_crds::parse_manifests;

    use super::*;

    #[test]
    fn only_secrets_that_the_configuration_names_are_read() {
        let text = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: web, namespace: shop}
spec:
  selector: {app: edge}
  servers:
  - {port: {number: 443, name: a, protocol: HTTPS}, hosts: [a.io], tls: {mode: SIMPLE, credentialName: 'kubernetes://web'}}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: db, namespace: shop}
spec:
  host: db.example.com
  trafficPolicy: {portLevelSettings: [{port: {number: 443}, tls: {mode: MUTUAL, credentialName: client}}]}
";
        let manifests = parse_manifests(text, "test").expect("valid");
        let label = |value: &str| Labels::from([("app".to_owned(), value.to_owned())]);
        let (edge, web) = (label("edge"), label("web"));
        let found = named(&manifests, [("ingress", &edge), ("shop", &web)].into_iter());
        let expected = [("ingress", "web"), ("ingress", "web-cacert"), ("istio-system", "client"), ("shop", "client")];
        assert_eq!(found, expected.map(|(namespace, name)| (namespace.to_owned(), name.to_owned())).into());

        let manifests = parse_manifests(&text.replace("kubernetes://web", "ca"), "test").expect("valid");
        assert!(named(&manifests, [(SYSTEM_NAMESPACE, &edge)].into_iter()).iter().all(|(_, name)| name != "ca"));
    }
}
