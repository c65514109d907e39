//! Points the cluster's own DNS at the shim for the names of all clusters, and back. Only pods without a sidecar need
//! that: sidecars ask the shim themselves.

mod coredns;
mod corefile;
mod forwarding;
mod openshift;
mod served;
mod stub_domains;

use std::time::Duration;

use admin_api::dns::GetPodResolver;
use anyhow::{Context as _, Result};
use hint::Hint;
use k8s_openapi::api::core::v1::Service;
use kube::Client;
use kube::api::{Api, Patch, PatchParams};
use mesh::model::{CLUSTERSET_ZONE, SYSTEM_NAMESPACE};
use serde_json::json;
use tokio::time::Instant;

use super::client::explain;
use super::manifests::NAME_LABEL;
use super::pod_admin;
use crate::failure::describe;
use crate::output::note;
use forwarding::Forwarding;

pub(crate) use corefile::CorefileError;
pub(crate) use served::unforwarded;

/// Interval between polls of the cluster's DNS.
const INTERVAL: Duration = Duration::from_secs(2);
/// What to do where the zone cannot be forwarded automatically.
pub(crate) const MANUAL_HINT: &str = "if pods without a sidecar need these names, forward the zone to the Service \
    isthmus-system/dns as described in docs/concepts/dns.md";

/// The ways to forward the zone that a cluster has.
#[derive(Debug, Clone, Default)]
pub(crate) struct Forwarders {
    corefile: Option<String>,
    stub_domains: bool,
    openshift: bool,
}

impl Forwarders {
    pub(crate) async fn detect(client: &Client) -> Result<Self> {
        Ok(Self {
            corefile: coredns::corefile(client).await?,
            stub_domains: stub_domains::is_used(client).await?,
            openshift: openshift::is_used(client).await?,
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.corefile.is_none() && !self.stub_domains && !self.openshift
    }

    /// A cluster whose only DNS server is CoreDNS.
    #[cfg(test)]
    pub(crate) fn of_corefile(text: &str) -> Self {
        Self { corefile: Some(text.to_owned()), ..Self::default() }
    }

    /// Returns the reason why the Corefile cannot be edited, if there is one.
    pub(crate) fn corefile_error(&self) -> Option<CorefileError> {
        let edited = self.corefile.as_ref().filter(|text| !corefile::imports_servers(text))?;
        corefile::with_zone(edited, Forwarding::to("")).err()
    }

    /// Points the zone and the `host_names` at the Service `dns`. Earlier host names are no longer forwarded.
    pub(crate) async fn point_at_shim(&self, client: &Client, host_names: &[String]) -> Result<()> {
        let shim = pin_shim_address(client).await?;
        let forwarding = Forwarding { shim: &shim, host_names };
        if self.is_empty() {
            let what = "the cluster's DNS is neither CoreDNS in kube-system, nor kube-dns, nor that of OpenShift";
            return Err(Hint::error(what, MANUAL_HINT));
        }
        if self.corefile.is_some() {
            coredns::forward(client, forwarding).await?;
        }
        if self.stub_domains {
            stub_domains::set(client, Some(forwarding)).await?;
        }
        if self.openshift {
            openshift::set(client, Some(forwarding)).await?;
        }
        Ok(())
    }

    /// Waits until pods without a sidecar resolve the zone, and until CoreDNS forwards the `host_names`.
    pub(crate) async fn until_loaded(&self, client: &Client, host_names: &[String], deadline: Instant) -> Result<()> {
        let mut interval = tokio::time::interval(INTERVAL);
        let mut said = false;
        loop {
            interval.tick().await;
            let mut waits_for = if self.corefile.is_some() {
                coredns::pods_without_zone(client, host_names).await?
            } else {
                Vec::new()
            };
            if let Resolution::Fails(why) = resolution(client).await? {
                waits_for.push(why);
            }
            if waits_for.is_empty() {
                return Ok(());
            }
            if Instant::now() >= deadline {
                let hint = "restart the pods of the cluster's DNS; if that does not help, see docs/concepts/dns.md";
                let what = format!("timed out waiting for the cluster's DNS: {}", waits_for.join("; "));
                return Err(Hint::error(what, hint));
            }
            if !said {
                note(&format!(
                    "waiting for the cluster's DNS to reload its configuration and forward {CLUSTERSET_ZONE}"
                ));
                said = true;
            }
        }
    }
}

/// Reports that the zone is not forwarded. An installation continues, because pods with a sidecar do not need that.
pub(crate) fn warn_not_forwarded(error: &anyhow::Error) {
    let why = describe(error);
    note(&format!(
        "warning: only pods with a sidecar resolve {CLUSTERSET_ZONE}: {}",
        why.trim_start_matches("error: ")
    ));
}

/// What a pod without a sidecar gets from its own name server for a name of the zone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Resolution {
    Works,
    Fails(String),
    /// No pod can tell, for this reason.
    Unknown(String),
}

/// Asks the pods of the shim, which have no sidecar.
pub(crate) async fn resolution(client: &Client) -> Result<Resolution> {
    let mut found = Resolution::Unknown("no pod of the DNS shim is ready".to_owned());
    for pod in pod_admin::ready_pods(client, Some(SYSTEM_NAMESPACE), &format!("{NAME_LABEL}=isthmus-dns")).await? {
        found = match pod_admin::get(client, &pod, &GetPodResolver).await {
            Ok(page) => match page.error {
                Some(why) => return Ok(Resolution::Fails(why)),
                None => Resolution::Works,
            },
            Err(_) if found == Resolution::Works => continue,
            Err(error) => Resolution::Unknown(format!("{error:#}")),
        };
    }
    Ok(found)
}

/// Removes what [`Forwarders::point_at_shim`] wrote. Returns whether there was anything.
pub(crate) async fn restore(client: &Client) -> Result<bool> {
    let changed =
        [coredns::restore(client).await?, stub_domains::set(client, None).await?, openshift::set(client, None).await?];
    Ok(changed.contains(&true))
}

/// DNS servers forward to addresses, not to names. So the address becomes part of what is applied, under a manager of
/// its own, and tools that restore the applied fields keep it.
async fn pin_shim_address(client: &Client) -> Result<String> {
    let services: Api<Service> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let service = services.get("dns").await.map_err(explain)?;
    let address = service.spec.and_then(|spec| spec.cluster_ip).context("the Service dns has no address")?;
    let pinned =
        json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "dns"}, "spec": {"clusterIP": address}});
    services.patch("dns", &PatchParams::apply("hubctl-dns"), &Patch::Apply(pinned)).await.map_err(explain)?;
    Ok(address)
}
