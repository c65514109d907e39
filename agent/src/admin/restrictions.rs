//! The policies that calls leave behind when they move to another cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use admin_api::agent::Restriction;
use config::SharedInventory;
use config::resolve::addresses::own_workload_key;
use discovery::Kind;
use discovery::server::Snapshot;
use federation_crds::Manifest;
use mesh::CollectTree as _;
use mesh::model::{AuthorizationAction, AuthorizationRules, Service, Workload};
use prost::Message as _;
use serde_json::json;

/// Begins the digest of a restriction whose rules are unknown. No policy of another cluster can stand in for it.
const UNKNOWN: &str = "unknown:";

/// The digests of AuthorizationPolicies, by `<namespace>/<name>`. Compiled rules differ with the cluster's trust domain.
pub(super) struct Policies(BTreeMap<String, String>);

impl Policies {
    pub(super) fn of(inventory: &SharedInventory) -> Self {
        let digest = |manifest: &Manifest| {
            let Manifest::AuthorizationPolicy(policy) = manifest else { return None };
            let content = json!([policy.spec.action, policy.spec.provider, policy.spec.rules]).to_string();
            let name = format!("{}/{}", manifest.namespace(), policy.metadata.name.as_ref()?);
            Some((name, identity::root_hash(content.as_bytes())))
        };
        Self(inventory.manifests.iter().filter_map(digest).collect_tree())
    }

    pub(super) fn on(&self, service: &Service, snapshot: &Snapshot) -> Vec<Restriction> {
        let pods = service.endpoints.iter().filter_map(|endpoint| {
            let found = own_workload_key(service.name.namespace(), endpoint).and_then(|key| workload(snapshot, &key));
            let rules = found.as_ref().map(|it| it.config.inbound.authorization.as_slice());
            (rules.is_some() || endpoint.identity.is_some()).then(|| self.on_pod(rules))
        });
        merge(&Vec::from_iter(pods))
    }

    /// Names by digest. A meshed pod that cannot be looked up has no `authorization`.
    fn on_pod(&self, authorization: Option<&[Arc<AuthorizationRules>]>) -> BTreeMap<String, String> {
        let Some(authorization) = authorization else {
            return [(UNKNOWN.to_owned(), "the unknown policies of a pod".to_owned())].into();
        };
        // The agent's own rules for revoked identities are not a user's policy.
        let enforced = authorization.iter().filter(|it| !it.dry_run && it.origin.kind != "Revocations");
        let restrictions = enforced.filter_map(|rules| {
            let name = format!("{}/{}", rules.origin.namespace, rules.origin.name);
            let digest = match rules.action {
                // ALLOW policies need no digest: the dry run compares them by evaluating them (`super::access`).
                AuthorizationAction::Allow => "allow".to_owned(),
                AuthorizationAction::Deny | AuthorizationAction::Custom(_) => {
                    let known = self.0.get(&name).filter(|_| rules.origin.kind == "AuthorizationPolicy");
                    known.cloned().unwrap_or_else(|| format!("{UNKNOWN}{name}"))
                }
                AuthorizationAction::Audit => return None,
            };
            Some((digest, name))
        });
        restrictions.collect_tree()
    }
}

fn merge(of_pods: &[BTreeMap<String, String>]) -> Vec<Restriction> {
    let all: BTreeMap<_, _> = of_pods.iter().flatten().collect_tree();
    let restriction = |(digest, policy): (&String, &String)| Restriction {
        policy: policy.clone(),
        digest: digest.clone(),
        is_on_all_pods: !digest.starts_with(UNKNOWN) && of_pods.iter().all(|it| it.contains_key(digest)),
    };
    all.into_iter().map(restriction).collect()
}

/// Looks up the workload of a pod, whether the pod has a sidecar or a gateway serves it.
pub(super) fn workload(snapshot: &Snapshot, key: &str) -> Option<Workload> {
    let message = match snapshot.get(Kind::Workload, key) {
        Some(resource) => api::discovery::Workload::decode(resource.bytes.as_slice()).ok()?,
        None => {
            api::discovery::StandIn::decode(snapshot.get(Kind::UnmeshedWorkload, key)?.bytes.as_slice())
                .ok()?
                .workload?
        }
    };
    Workload::try_from(&message).ok()
}

#[cfg(test)]
mod tests {
    use mesh::model::ObjectRef;

    use super::*;

    fn policies(provider: &str) -> Policies {
        let policy = json!({
            "apiVersion": "security.istio.io/v1",
            "kind": "AuthorizationPolicy",
            "metadata": {"namespace": "shop", "name": "guard"},
            "spec": {"action": "CUSTOM", "provider": {"name": provider}, "rules": [{}]},
        });
        let manifests = federation_crds::parse_manifests(&policy.to_string(), "test").unwrap();
        Policies::of(&config::Inventory { manifests, ..Default::default() }.into())
    }

    #[test]
    fn policies_with_different_providers_differ() {
        assert_eq!(policies("opa").0, policies("opa").0);
        assert_ne!(policies("opa").0, policies("oauth").0);
    }

    #[test]
    fn what_cannot_be_looked_up_is_a_restriction_that_covers_no_other() {
        let policies = policies("opa");
        let pod = |kind: &str, name: &str| {
            let origin = ObjectRef { kind: kind.into(), namespace: "shop".into(), name: name.into() };
            let rules = AuthorizationRules { origin, action: AuthorizationAction::Deny, rules: vec![], dry_run: false };
            policies.on_pod(Some(&[Arc::new(rules)]))
        };
        for (pods, on_all_pods) in [
            (vec![pod("AuthorizationPolicy", "guard")], vec![true]),
            (vec![pod("AuthorizationPolicy", "guard"), policies.on_pod(None)], vec![false, false]),
            (vec![pod("AuthorizationPolicy", "lost")], vec![false]),
            (vec![pod("PeerAuthentication", "guard")], vec![false]),
            (vec![pod("Revocations", "revoked")], vec![]),
        ] {
            assert_eq!(Vec::from_iter(merge(&pods).iter().map(|it| it.is_on_all_pods)), on_all_pods, "{pods:?}");
        }
    }
}
