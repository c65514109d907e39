//! The policies that calls leave behind when they move to another cluster.

use std::collections::BTreeMap;

use admin_api::agent::Restriction;
use config::SharedInventory;
use config::resolve::addresses::own_workload_key;
use discovery::Kind;
use discovery::server::Snapshot;
use federation_crds::Manifest;
use mesh::CollectTree as _;
use mesh::model::{AuthorizationAction, Service, Workload};
use prost::Message as _;
use serde_json::json;

/// The digests of AuthorizationPolicies, by `<namespace>/<name>`. Compiled rules differ with the cluster's trust domain.
pub(super) struct Policies(BTreeMap<String, String>);

impl Policies {
    pub(super) fn of(inventory: &SharedInventory) -> Self {
        let digest = |manifest: &Manifest| {
            let Manifest::AuthorizationPolicy(policy) = manifest else { return None };
            let content = json!([policy.spec.action, policy.spec.rules]).to_string();
            let name = format!("{}/{}", manifest.namespace(), policy.metadata.name.as_ref()?);
            Some((name, identity::root_hash(content.as_bytes())))
        };
        Self(inventory.manifests.iter().filter_map(digest).collect_tree())
    }

    pub(super) fn on(&self, service: &Service, snapshot: &Snapshot) -> Vec<Restriction> {
        let pods = service.endpoints.iter().filter_map(|it| own_workload_key(service.name.namespace(), it));
        let of_pods: Vec<_> = pods.filter_map(|key| workload(snapshot, &key)).map(|it| self.on_pod(&it)).collect();
        let all: BTreeMap<_, _> = of_pods.iter().flatten().collect_tree();
        let restriction = |(digest, policy): (&&str, &String)| Restriction {
            policy: policy.clone(),
            digest: (*digest).to_owned(),
            is_on_all_pods: of_pods.iter().all(|it| it.contains_key(digest)),
        };
        all.into_iter().map(restriction).collect()
    }

    /// Names by digest.
    fn on_pod(&self, workload: &Workload) -> BTreeMap<&str, String> {
        let enforced = workload.config.inbound.authorization.iter().filter(|it| !it.dry_run);
        let restrictions = enforced.filter_map(|rules| {
            let name = format!("{}/{}", rules.origin.namespace, rules.origin.name);
            match rules.action {
                // What another cluster's ALLOW policies admit, its operator has meant to admit.
                AuthorizationAction::Allow => Some(("allow", name)),
                AuthorizationAction::Deny | AuthorizationAction::Custom(_) => Some((self.0.get(&name)?.as_str(), name)),
                AuthorizationAction::Audit => None,
            }
        });
        restrictions.collect_tree()
    }
}

fn workload(snapshot: &Snapshot, key: &str) -> Option<Workload> {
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
