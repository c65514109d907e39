//! `hubctl check --production`: the items of docs/install/production.md that can be seen from here.

mod acceptance;
mod gateway_pages;
mod judged;

use admin_api::agent::GetImports;
use anyhow::{Context as _, Result, anyhow};
use config::mesh_config::MeshConfig;
use federation_crds::Manifest;
use federation_crds::istio::peer_authentication::MutualTlsMode;
use futures_util::future::join_all;
use hub_client::HubClient;
use hub_state::{CredentialState, SHARED_CREDENTIAL};
use k8s_openapi::api::core::v1::Container;
use mesh::model::SYSTEM_NAMESPACE;

use super::probe::{Finding, PROBE_TIMEOUT, Verdict};
use crate::commands::mesh::records;
use crate::commands::scope::enforcement::some_of;
use crate::context::Context;
use crate::hub_nodes::membership::Membership;
use crate::hub_nodes::tolerance::Tolerance;
use crate::installation::{Cluster, Installation};
use crate::kubernetes::manifests::NAME_LABEL;
use crate::kubernetes::pod_admin;
use gateway_pages::GatewayPages;
use judged::{Judged, require};

pub(super) async fn findings(context: &Context, installation: &Installation) -> Vec<Finding> {
    let hub = || context.hub().map(|hub| hub.with_deadline(PROBE_TIMEOUT));
    let (nodes, clusters, credentials, scopes) =
        tokio::join!(hub_nodes(hub()), hub_clusters(context, hub()), credentials(hub()), scopes(hub(), installation));
    let clusters = clusters.map(|judged| row("hub clusters", Ok(judged)));
    let of_hub = [row("hub nodes", nodes)].into_iter().chain(clusters);
    let of_hub = of_hub.chain([row("credentials", credentials), row("scopes", scopes)]);

    let of_clusters = join_all(installation.clusters.iter().map(|cluster| of_cluster(installation, cluster))).await;
    of_hub.chain(of_clusters.into_iter().flatten()).collect()
}

async fn of_cluster(installation: &Installation, cluster: &Cluster) -> [Finding; 7] {
    let count = cluster.gateways.len();
    let pages = GatewayPages::fetch(cluster).await;
    let imports = cluster.agent.get_document(&GetImports, PROBE_TIMEOUT).await;
    let of_pages = |judge: fn(&GatewayPages) -> Result<Judged>| {
        pages.as_ref().map_err(|error| anyhow!("{error:#}")).and_then(judge)
    };

    let items = [
        ("gateways", Ok(require(count >= 2, count.to_string(), "run at least two"))),
        ("memory limits", memory_limits(installation, cluster).await),
        ("socket buffers", of_pages(GatewayPages::socket_buffers)),
        ("packet merging", of_pages(GatewayPages::packet_merging)),
        ("build", of_pages(GatewayPages::build)),
        ("mutual TLS", installation.manifests_of(cluster).await.map(|it| mutual_tls(&it.manifests))),
        ("acceptance", imports.map(|it| acceptance::judge(&it))),
    ];
    items.map(|(item, judged)| row(&format!("{item} of {}", cluster.name), judged))
}

fn row(item: &str, judged: Result<Judged>) -> Finding {
    let untested = |error| (Verdict::Warn, format!("not tested: {}", crate::failure::of(&error).error));
    let (verdict, detail) = judged.unwrap_or_else(untested);
    Finding { hop: format!("production: {item}"), verdict, detail, group: None }
}

async fn hub_nodes(hub: Result<HubClient>) -> Result<Judged> {
    let voters = hub?.probe_members().await?.members.iter().filter(|it| it.voter).count();
    Ok(require(voters >= 3, format!("{voters} voting"), "run three; see `hubctl hub add`"))
}

/// Judges whether the hub survives the loss of any one cluster. Returns `None` if no node is known to run on
/// Kubernetes.
///
/// A mesh of two clusters cannot meet this requirement, so the result is a warning at most.
async fn hub_clusters(context: &Context, hub: Result<HubClient>) -> Option<Judged> {
    let hub = hub.ok()?;
    let tolerance = Tolerance::of_hub(context, &hub, &Membership::from(&hub.status().await.ok()?)).await;

    match tolerance.problems().as_slice() {
        _ if tolerance.clusters.is_empty() => None,
        [] => Some((Verdict::Ok, "it survives the loss of any one cluster".to_owned())),
        problems => Some((Verdict::Warn, problems.join("; "))),
    }
}

async fn credentials(hub: Result<HubClient>) -> Result<Judged> {
    let all = hub?.list_credentials().await?;
    let is_revoked = all.iter().any(|it| it.name == SHARED_CREDENTIAL && it.state == CredentialState::Revoked.as_str());
    let seen = format!("the shared credential is {}", if is_revoked { "revoked" } else { "valid" });
    Ok(require(
        is_revoked,
        seen,
        &format!("create named ones, then run `hubctl credential revoke {SHARED_CREDENTIAL}`"),
    ))
}

/// Only the operator knows whom to trust, so this is a warning at most.
async fn scopes(hub: Result<HubClient>, installation: &Installation) -> Result<Judged> {
    let foreign = records(&hub?).await?.into_iter().filter(|it| installation.cluster(&it.name).is_err());
    let open: Vec<_> = foreign.filter(|it| it.restriction().is_none()).map(|it| it.name).collect();
    Ok(match open.is_empty() {
        true => (Verdict::Ok, "only the checked clusters can have all rights".to_owned()),
        false => (
            Verdict::Warn,
            format!("other members have all rights: {}; hint: see `hubctl cluster scope`", some_of(&open)),
        ),
    })
}

async fn memory_limits(installation: &Installation, cluster: &Cluster) -> Result<Judged> {
    let client = installation.client(cluster).context("the cluster does not run on Kubernetes")?;
    let pods = pod_admin::ready_pods(client, Some(SYSTEM_NAMESPACE), &format!("{NAME_LABEL}=isthmus-gateway")).await?;
    pods.first().context("no gateway is ready")?;
    let limited =
        pods.iter().filter_map(|pod| pod.spec.as_ref()?.containers.first()).filter(|it| has_limit(it)).count();
    let seen = format!("set for {limited} of {} gateways", pods.len());
    Ok(require(limited == pods.len(), seen, "set gatewayPods.resources.limits.memory"))
}

fn has_limit(container: &Container) -> bool {
    container.resources.iter().flat_map(|it| &it.limits).any(|limits| limits.contains_key("memory"))
        || container.env.iter().flatten().any(|it| it.name == "ISTHMUS_MEMORY_LIMIT")
}

fn mutual_tls(manifests: &[Manifest]) -> Judged {
    let root = MeshConfig::read(manifests, &mut Vec::new()).root_namespace;
    let (mut defaults, mut exceptions) = (Vec::new(), Vec::new());
    for manifest in manifests {
        let Manifest::PeerAuthentication(policy) = manifest else { continue };
        let (spec, name) = (&policy.spec, manifest.key());
        let mut modes = spec.mtls.iter().chain(spec.port_level_mtls.iter().flat_map(|ports| ports.values()));
        if name.namespace == root && spec.selector.iter().all(|it| it.match_labels.is_empty()) {
            defaults.push(spec.mtls.is_some_and(|it| it.mode == MutualTlsMode::Strict));
        } else if modes.any(|it| matches!(it.mode, MutualTlsMode::Permissive | MutualTlsMode::Disable)) {
            exceptions.push(format!("{}/{}", name.namespace, name.name));
        }
    }
    if defaults.is_empty() || defaults.contains(&false) {
        (Verdict::Fail, format!("STRICT is not the default; hint: set it with one PeerAuthentication in {root}"))
    } else if exceptions.is_empty() {
        (Verdict::Ok, "STRICT".to_owned())
    } else {
        (Verdict::Warn, format!("STRICT, except where these policies apply: {}", exceptions.join(", ")))
    }
}
