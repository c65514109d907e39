//! What the controller decides from: the result of a compilation, and the objects as they are now.

use std::collections::BTreeSet;
use std::sync::Arc;

use config::Configuration;
use config::analyze::codes;
use config::gateway_api::{CLASS, CONTROLLER, ISTIO_CLASS, ISTIO_CONTROLLER, Status};
use federation_crds::descriptor::ApiOwner;
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;
use mesh::model::changed_shared_keys;

use super::mirror::{Collection, Live, Mirror, Target};
use crate::kubernetes::status::InForce;

/// The compilation and the mirror come from different watches, so either can be the newer one.
pub(super) struct Inputs<'a> {
    pub(super) compiled: &'a Status,
    pub(super) mirror: &'a Mirror,
    /// The Gateways that no pod runs.
    pub(super) without_pods: BTreeSet<ManifestKey>,
    /// The objects that were compiled.
    manifests: &'a Configuration,
}

/// Whether a compilation differs from the previous one in anything that the controller reads.
pub(super) fn differ(before: &InForce, after: &InForce) -> bool {
    let objects = after.inventory.manifests.changed_since(&before.inventory.manifests);
    !Arc::ptr_eq(&before.gateway_api, &after.gateway_api)
        || objects
            .iter()
            .any(|key| key.kind == Kind::ConfigMap || key.kind.descriptor().api.owner == ApiOwner::GatewayApi)
        || after.findings.changed_since(&before.findings).any(|it| it.code == codes::NO_MATCHING_WORKLOADS)
}

/// The objects of the Gateway API whose status a compilation may have changed.
pub(super) fn changed_objects(before: &InForce, after: &InForce) -> Vec<ManifestKey> {
    let (old, new) = (&before.gateway_api, &after.gateway_api);
    // This decides whose entries are ours, in any route.
    let edited: Vec<ManifestKey> = match old.serves_istio_class == new.serves_istio_class {
        true => after.inventory.manifests.changed_since(&before.inventory.manifests).into_iter().cloned().collect(),
        false => after.inventory.manifests.iter().map(Manifest::key).collect(),
    };
    let edited = edited.into_iter().filter(|key| key.kind.descriptor().api.owner == ApiOwner::GatewayApi);
    edited.chain(changed_shared_keys(&old.routes, &new.routes).into_iter().cloned()).collect()
}

impl<'a> Inputs<'a> {
    pub(super) fn new(in_force: &'a InForce, mirror: &'a Mirror) -> Self {
        let without_pods = in_force.findings.iter().filter(|finding| finding.code == codes::NO_MATCHING_WORKLOADS);
        Self {
            compiled: &in_force.gateway_api,
            mirror,
            without_pods: without_pods.filter_map(|finding| config::key_of(&finding.object)).collect_tree(),
            manifests: &in_force.inventory.manifests,
        }
    }

    /// The objects of a kind, each with its key.
    pub(super) fn objects(&self, kind: Kind) -> impl Iterator<Item = (ManifestKey, &'a Live)> + use<'a> {
        self.mirror.all(&Collection::Api(kind)).map(move |live| {
            let (namespace, name) = (live.metadata("namespace").to_owned(), live.metadata("name").to_owned());
            (ManifestKey { kind, namespace, name }, live)
        })
    }

    pub(super) fn live(&self, key: &ManifestKey) -> Option<&'a Live> {
        self.mirror.get(&Target::new(Collection::Api(key.kind), &key.namespace, &key.name))
    }

    /// The object as it was compiled, unless it has changed since. The compilation says nothing about a changed object.
    pub(super) fn current(&self, key: &ManifestKey, live: &Live) -> Option<&'a Manifest> {
        self.manifests.get(key).filter(|manifest| {
            let metadata = manifest.metadata();
            metadata.uid.as_deref() == Some(live.metadata("uid")) && metadata.generation == live.generation()
        })
    }

    /// The classes that must exist, each with its controller.
    pub(super) fn own_classes(&self) -> impl Iterator<Item = (&'static str, &'static str)> + use<> {
        let of_istio = self.compiled.serves_istio_class.then_some((ISTIO_CLASS, ISTIO_CONTROLLER));
        [(CLASS, CONTROLLER)].into_iter().chain(of_istio)
    }

    /// The controller of a GatewayClass, if it is ours.
    pub(super) fn controller_of_class(&self, class: &Live) -> Option<&'static str> {
        let mut controllers = self.own_classes().map(|(_, controller)| controller);
        controllers.find(|controller| class.object["spec"]["controllerName"] == *controller)
    }

    /// The controller of a Gateway, if it is ours.
    pub(super) fn controller_of_gateway(&self, gateway: &Live) -> Option<&'static str> {
        let class = gateway.object["spec"]["gatewayClassName"].as_str()?;
        self.controller_of_class(self.mirror.get(&Target::new(Collection::Api(Kind::GatewayClass), "", class))?)
    }
}
