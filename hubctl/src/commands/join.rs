//! `hubctl join-cluster`: the only command that a new member needs.

mod contact;
mod from_backup;
pub(super) mod kubernetes;
mod own_hub;
mod standing;
mod steps;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use hub_client::JoinConfig;
use mesh::model::{CLUSTERSET_ZONE, ClusterName, TrustDomain};
use tokio::time::Instant;

use self::contact::{Arrival, Joined};
use self::kubernetes::Files;
use crate::cli::{InstallDns, JoinCluster};
use crate::consent::{Consent, Proposal};
use crate::context::Context;
use crate::kubernetes::agent_secrets;
use crate::kubernetes::client::connect;
use crate::kubernetes::cluster_dns::Forwarders;
use crate::kubernetes::member_record::member_name;
use crate::output::{self, note};

pub(super) async fn run(context: &Context, options: JoinCluster) -> Result<u8> {
    match (&options.data, &options.context) {
        (Some(directory), _) => {
            let directory = directory.clone();
            with_directory(context, options, directory).await
        }
        (None, Some(cluster)) => {
            let values = options.install.platform.read()?;
            let backup = match &options.from_backup {
                Some(path) => Some(Box::pin(from_backup::read(context, path, &options)).await?),
                None => None,
            };
            let client = connect(cluster).await?;
            Box::pin(kubernetes::run(context, &client, options, Files { values, backup })).await
        }
        (None, None) => Err(Hint::error("no cluster to join was specified", "pass --context or --data")),
    }
}

/// Joins from here, for an agent that runs as a process.
async fn with_directory(context: &Context, options: JoinCluster, directory: PathBuf) -> Result<u8> {
    let config = JoinConfig {
        hub: options.hub,
        token: options.token,
        ca_hash: options.ca_hash,
        cluster: ClusterName::new(options.name)?,
        trust_domain: options.trust_domain.map(TrustDomain::new).transpose()?,
        data_dir: directory.clone(),
    };
    let joined = hub_client::join(config).await?;
    let member = &joined.member;
    if context.output.is_document() {
        output::document(context.output, member)?;
    }
    note(&format!("{} is a member of mesh {} (trust domain {})", member.cluster, member.mesh_id, member.trust_domain));
    note(&format!(
        "its CA and hub.json are in {}: use that directory as the agent's data directory",
        directory.display()
    ));
    Ok(0)
}

/// `hubctl install dns`: what `join-cluster` does beyond the objects of the Helm chart.
pub(super) async fn dns(context: &Context, options: InstallDns) -> Result<u8> {
    let client = connect(&options.context).await?;
    let cluster = member_name(&client).await?;
    let cluster = cluster.ok_or_else(|| Hint::error("the cluster has no agent", "install the isthmus chart first"))?;
    let forwarders = Forwarders::detect(&client).await?;

    let host_names = crate::installation::host_names(&client).await?;
    let names = host_names.iter().map(|name| format!(", {name}")).collect::<String>();
    let change = format!("~ the cluster's DNS forwards {CLUSTERSET_ZONE}{names} to the DNS shim");
    let proposal = Proposal { changes: vec![change], ..Proposal::default() };
    if !proposal.is_approved(Consent { dry_run: options.dry_run, ..Consent::default() })? {
        return Ok(0);
    }

    forwarders.point_at_shim(&client, &host_names).await?;
    forwarders.until_loaded(&client, &host_names, Instant::now() + Duration::from_secs(options.timeout)).await?;
    Box::pin(standing::record(&client, &cluster, &options.context)).await?;

    let context = context.of_mesh("this cluster", agent_secrets::mesh(&client).await.unwrap_or_default());
    let joined = Joined {
        client: &client,
        cluster: &cluster,
        context: &options.context,
        arrival: Arrival::Repeated,
        bundles: None,
        peers: context.kubernetes_contexts().unwrap_or_default(),
    };
    Box::pin(joined.check()).await?;

    note(&format!("the DNS of {cluster} answers {CLUSTERSET_ZONE}{names}"));
    Ok(0)
}
