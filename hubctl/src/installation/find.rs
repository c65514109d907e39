//! Finds a proxy by the name that a user gives it.

use std::collections::BTreeSet;
use std::net::IpAddr;

use anyhow::Result;
use hint::Hint;
use mesh::CollectTree as _;

use super::{Backend, Cluster, Installation, Listener, Pod, UNREADABLE_HINT, kubernetes};

/// The proxy whose configuration and decisions a command shows.
#[derive(Debug)]
pub(crate) struct Proxy<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) admin: &'a Listener,
    /// It is an ingress or egress gateway.
    pub(crate) edge: bool,
    /// Its SPIFFE id.
    pub(crate) identity: String,
}

/// A pod without a sidecar.
#[derive(Debug)]
pub(crate) struct UnmeshedPod<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) namespace: String,
    pub(crate) name: String,
    /// The SPIFFE ID of its service account.
    pub(crate) identity: String,
    /// The address from which it connects.
    pub(crate) address: IpAddr,
}

impl Installation {
    /// A cluster by name.
    pub(crate) fn cluster(&self, name: &str) -> Result<&Cluster> {
        self.clusters.iter().find(|cluster| cluster.name == name).ok_or_else(|| {
            if let Some(problem) = self.unreadable.iter().find(|problem| problem.cluster == name) {
                return Hint::error(problem.message.clone(), UNREADABLE_HINT);
            }
            let names: Vec<_> = self.clusters.iter().map(|cluster| cluster.name.as_str()).collect();
            Hint::error(format!("there is no cluster {name:?}"), format!("available clusters: {}", names.join(", ")))
        })
    }

    /// The sidecar of a workload, `<cluster>/<workload>` or `<cluster>/<pod>`, or an ingress or egress gateway. Where
    /// several namespaces have the name, it is `<cluster>/<namespace>/<workload>`.
    pub(crate) fn proxy(&self, reference: &str) -> Result<Proxy<'_>> {
        let named = reference.split_once('/');
        let named = named.and_then(|(cluster, name)| Some((self.clusters.iter().find(|it| it.name == cluster)?, name)));
        let Some((cluster, name)) = named else { return Err(self.unknown(reference)) };
        if let Some(edge) = cluster.edges.iter().find(|edge| edge.process.name == name || edge.workload == name) {
            let identity = cluster.identity(&edge.namespace, &edge.service_account);
            return Ok(Proxy { cluster, admin: &edge.process.admin, edge: true, identity });
        }
        let pod = pod(cluster, &cluster.pods, name)?.ok_or_else(|| self.unknown(reference))?;
        let identity = cluster.identity(&pod.namespace, &pod.service_account);
        match &pod.sidecar {
            Some(sidecar) => Ok(Proxy { cluster, admin: &sidecar.admin, edge: false, identity }),
            None => Err(self.with_gateways(
                reference,
                format!("{reference} has no sidecar"),
                self.meshing_hint().to_owned(),
            )),
        }
    }

    /// Finds the running pod without a sidecar that `reference` refers to. The reference has the same form as for
    /// [`Self::proxy`].
    pub(crate) async fn unmeshed_pod(&self, reference: &str) -> Result<Option<UnmeshedPod<'_>>> {
        let Some((cluster, name)) = reference.split_once('/') else { return Ok(None) };
        let Ok(cluster) = self.cluster(cluster) else { return Ok(None) };

        let listed = match self.client(cluster) {
            Some(client) => kubernetes::unmeshed::pods(client, name.split_once('/').map(|it| it.0)).await?,
            None => cluster.pods.iter().filter(|pod| pod.sidecar.is_none()).cloned().collect(),
        };
        let Some(Pod { namespace, name, service_account, .. }) = pod(cluster, &listed, name)?.cloned() else {
            return Ok(None);
        };

        let (account, address) = match (&self.backend, self.client(cluster)) {
            (_, Some(client)) => {
                let pod = kubernetes::unmeshed::read(client, &namespace, &name).await?;
                (pod.service_account, pod.addresses.first().copied())
            }
            (Backend::Fleet(fleet), None) => {
                let mut named = fleet.names_of_addresses(&cluster.name).into_iter();
                let key = format!("{namespace}/{name}");
                (service_account, named.find_map(|(address, pod)| (pod == key).then_some(address)))
            }
            (Backend::Kubernetes(_) | Backend::Hosts(_), None) => return Ok(None),
        };
        let identity = cluster.identity(&namespace, &account);
        Ok(address.map(|address| UnmeshedPod { cluster, namespace, name, identity, address }))
    }

    /// An error that lists the available workloads.
    fn unknown(&self, reference: &str) -> anyhow::Error {
        let of = |cluster: &Cluster| {
            let names = cluster.pods.iter().map(|pod| format!("{}/{}", cluster.name, pod.workload));
            names.collect::<Vec<_>>()
        };
        let mut seen = BTreeSet::new();
        let names = self.clusters.iter().flat_map(of).filter(|name| seen.insert(name.clone()));
        let names: Vec<String> = names.collect();
        let message = format!("there is no workload {reference:?}");
        self.with_gateways(reference, message, format!("available workloads: {}", names.join(", ")))
    }

    /// An error that lists the gateways instead, if the name looks like one.
    fn with_gateways(&self, reference: &str, message: String, hint: String) -> anyhow::Error {
        let of = |cluster: &Cluster| {
            let edges = cluster.edges.iter().map(|edge| format!("{}/{}", cluster.name, edge.process.name));
            edges.collect::<Vec<_>>()
        };
        let gateways: Vec<String> = self.clusters.iter().flat_map(of).collect();
        if gateways.is_empty() || !reference.contains("gateway") {
            return Hint::error(message, hint);
        }
        Hint::error(
            format!("there is no ingress or egress gateway {reference:?}"),
            format!("available gateways: {}; for east-west gateways, see `hubctl gateways`", gateways.join(", ")),
        )
    }

    /// How a workload gets a sidecar.
    fn meshing_hint(&self) -> &'static str {
        match &self.backend {
            Backend::Fleet(_) => "choose a workload with `mesh: true` in the fleet file",
            Backend::Kubernetes(_) => "label its namespace `istio-injection=enabled` and restart it",
            Backend::Hosts(_) => "start a sidecar for it",
        }
    }
}

/// The pod of this name, or the first one of the workload.
fn pod<'a>(cluster: &Cluster, pods: &'a [Pod], reference: &str) -> Result<Option<&'a Pod>> {
    let (namespace, name) =
        reference.split_once('/').map_or((None, reference), |(namespace, name)| (Some(namespace), name));
    let inside = || pods.iter().filter(|pod| namespace.is_none_or(|namespace| pod.namespace == namespace));
    let mut found: Vec<&Pod> = inside().filter(|pod| pod.name == name).collect();
    if found.is_empty() {
        found.extend(inside().filter(|pod| pod.workload == name));
    }
    let namespaces: BTreeSet<&str> = found.iter().map(|pod| pod.namespace.as_str()).collect_tree();
    if namespaces.len() > 1 {
        let names = namespaces.iter().map(|namespace| format!("{}/{namespace}/{name}", cluster.name));
        let hint = format!("use one of {}", names.collect::<Vec<_>>().join(", "));
        return Err(Hint::error(format!("several namespaces of {} have {name:?}", cluster.name), hint));
    }
    Ok(found.first().copied())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::describe;
    use crate::installation::model::Sidecar;

    fn installation(pods: &[(&str, &str, &str)]) -> Installation {
        let listener = || Listener::Absent("a test".to_owned());
        let pod = |(namespace, workload, name): &(&str, &str, &str)| Pod {
            name: (*name).to_owned(),
            workload: (*workload).to_owned(),
            namespace: (*namespace).to_owned(),
            service_account: "default".to_owned(),
            labels: Default::default(),
            sidecar: Some(Sidecar { admin: listener(), outbound: listener(), is_starting: false }),
        };
        let cluster = Cluster {
            name: "east".to_owned(),
            mesh_id: "demo".to_owned(),
            hub_roots: Default::default(),
            trust_domain: "east.demo".to_owned(),
            agent: listener(),
            agents: Vec::new(),
            gateways: Vec::new(),
            edges: Vec::new(),
            dns: Vec::new(),
            resolver: listener(),
            pods: pods.iter().map(pod).collect(),
            namespaces: BTreeSet::new(),
        };
        Installation::new(vec![cluster], Backend::Kubernetes(Default::default()))
    }

    #[test]
    fn a_workload_is_found_by_its_name_and_by_that_of_a_pod() {
        let installation = installation(&[("shop", "web", "web-1"), ("test", "web", "web-2"), ("shop", "db", "db-0")]);
        let identity = |reference: &str| installation.proxy(reference).map(|proxy| proxy.identity);
        for (reference, namespace) in
            [("east/db", "shop"), ("east/web-2", "test"), ("east/shop/web", "shop"), ("east/test/web-2", "test")]
        {
            assert_eq!(identity(reference).unwrap(), format!("spiffe://east.demo/ns/{namespace}/sa/default"));
        }
        assert_eq!(
            describe(&identity("east/web").unwrap_err()),
            "error: several namespaces of east have \"web\"\nhint: use one of east/shop/web, east/test/web"
        );
        for reference in ["east/api", "west/web", "web", "east/test/db"] {
            let error = describe(&identity(reference).unwrap_err());
            assert_eq!(
                error,
                format!("error: there is no workload {reference:?}\nhint: available workloads: east/web, east/db")
            );
        }
    }
}
