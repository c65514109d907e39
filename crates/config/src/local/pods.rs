//! The pods behind endpoints, and the workloads of those that have a sidecar.

use std::collections::BTreeMap;

use imbl::OrdMap;
use mesh::model::{Namespace, SpiffeId, TrustDomain, Workload};

use super::cluster::LocalCluster;
use crate::inventory::Pod;

/// The pods of the cluster with the identities of their service accounts.
pub(super) struct Pods<'a> {
    trust_domain: &'a TrustDomain,
    /// By `<namespace>/<name>`. `None`: it cannot have an identity, and was reported.
    known: BTreeMap<&'a str, Option<PodIdentity<'a>>>,
    unknown: Pod,
}

/// A pod and the identity of its service account.
#[derive(Debug, Clone)]
pub(super) struct PodIdentity<'a> {
    pub(super) pod: &'a Pod,
    pub(super) account: SpiffeId,
}

impl<'a> Pods<'a> {
    /// Reads the pods. Those with a sidecar become workloads, whether they serve a service or not.
    pub(super) fn read(local: &mut LocalCluster, pods: &'a OrdMap<String, Pod>, trust_domain: &'a TrustDomain) -> Self {
        let mut known = BTreeMap::new();
        for (key, pod) in pods {
            let (namespace, name) = key.split_once('/').unwrap_or(("", key));
            let identity = Namespace::new(namespace)
                .and_then(|namespace| SpiffeId::new(trust_domain.clone(), namespace, pod.service_account.as_str()));
            let identity = match identity {
                Ok(account) => Some(PodIdentity { pod, account }),
                Err(error) => {
                    local.problems.push(format!("Pod {key}: it is left out: {error}"));
                    None
                }
            };
            if let Some(identity) = identity.as_ref().filter(|_| pod.meshed) {
                local.workloads.insert(key.clone(), identity.workload(name));
            }
            known.insert(key.as_str(), identity);
        }
        Self { trust_domain, known, unknown: Pod::default() }
    }

    /// The pod that an endpoint names. An endpoint without one, or whose pod is not known yet, is a plain address.
    /// `None`: the pod cannot have an identity.
    pub(super) fn behind(&self, namespace: &Namespace, pod: Option<&str>) -> Option<PodIdentity<'_>> {
        match pod.and_then(|pod| self.known.get(format!("{namespace}/{pod}").as_str())) {
            Some(known) => known.clone(),
            None => {
                let account = self.unknown.service_account.as_str();
                let account = SpiffeId::new(self.trust_domain.clone(), namespace.clone(), account).ok()?;
                Some(PodIdentity { pod: &self.unknown, account })
            }
        }
    }
}

impl PodIdentity<'_> {
    /// The workload, without ports.
    pub(super) fn workload(&self, name: &str) -> Workload {
        Workload {
            namespace: self.account.namespace().clone(),
            name: name.to_owned(),
            service_account: self.pod.service_account.clone(),
            labels: self.pod.labels.clone(),
            ports: Vec::new(),
            mtls: self.pod.mtls,
            locality: self.pod.locality.clone(),
            config: Default::default(),
        }
    }
}
