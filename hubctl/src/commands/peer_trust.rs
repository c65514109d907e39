//! The subcommands of `hubctl trust` for revocation and SPIFFE federation.

use std::time::Duration;

use admin_api::agent::{FederatedDomain, Federation, GetFederation};
use anyhow::{Context as _, Result};
use serde_json::json;

use super::revocation;
use crate::cli::PeerTrustCommand;
use crate::context::Context;
use crate::installation::Cluster;
use crate::output::{self, Table};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn run(context: &Context, command: PeerTrustCommand) -> Result<u8> {
    match command {
        PeerTrustCommand::Revoke(options) => Box::pin(revocation::revoke(context, options)).await,
        PeerTrustCommand::Unrevoke(target) => Box::pin(revocation::unrevoke(context, target)).await,
        PeerTrustCommand::Revocations(directories) => Box::pin(revocation::list(context, directories)).await,
        PeerTrustCommand::Bundle { cluster } => Box::pin(bundle(context, &cluster)).await,
        PeerTrustCommand::Federation => Box::pin(federation(context)).await,
    }
}

async fn bundle(context: &Context, cluster: &str) -> Result<u8> {
    let status = ask(context.installation().await?.cluster(cluster)?).await?;
    let unsupported = || format!("a root certificate of {cluster} has a key type that SPIFFE bundles do not support");
    output::document(context.output, &status.bundle.with_context(unsupported)?)?;
    Ok(0)
}

/// Exits with 1 if a bundle is not up to date, or an endpoint is closed.
async fn federation(context: &Context) -> Result<u8> {
    let mut table = Table::new(&["CLUSTER", "TRUST DOMAIN", "SOURCE", "ROOTS", "SEQUENCE", "PROBLEM"]);
    let installation = context.installation().await?;
    let mut has_problem = installation.warn_of_unreadable(None);
    let mut clusters = Vec::new();
    for cluster in &installation.clusters {
        let status = ask(cluster).await?;
        let mut rows = Vec::from_iter(Row::own(cluster, &status)?);
        for domain in &status.trust_domains {
            rows.push(Row::imported(domain.read()?));
        }
        for Row { trust_domain, source, roots, sequence, error } in rows {
            has_problem |= error.is_some();
            let sequence = sequence.map(|number| number.to_string());
            let [source, sequence, error] = [source, sequence, error].map(Option::unwrap_or_default);
            table.row([cluster.name.clone(), trust_domain, source, roots.to_string(), sequence, error]);
        }
        clusters
            .push(json!({"cluster": cluster.name, "endpoint": status.endpoint, "trust_domains": status.trust_domains}));
    }
    output::print(context.output, &table, &clusters)?;
    Ok(has_problem.into())
}

/// A bundle that a cluster serves or imports.
struct Row {
    trust_domain: String,
    source: Option<String>,
    roots: usize,
    sequence: Option<u64>,
    error: Option<String>,
}

impl Row {
    /// The cluster's own endpoint, if it has one.
    fn own(cluster: &Cluster, status: &Federation) -> Result<Option<Self>> {
        let Some(endpoint) = &status.endpoint else { return Ok(None) };
        let endpoint = endpoint.read()?;
        let bundle = status.bundle.as_ref().and_then(|bundle| bundle.read().ok()).unwrap_or_default();
        let served = endpoint.profile.zip(endpoint.address);
        Ok(Some(Self {
            trust_domain: cluster.trust_domain.clone(),
            source: served.map(|(profile, address)| format!("own: {profile} on {address}")),
            roots: bundle.keys.len(),
            sequence: bundle.spiffe_sequence,
            error: endpoint.error,
        }))
    }

    fn imported(domain: FederatedDomain) -> Self {
        let FederatedDomain { trust_domain, url, roots, sequence, error, .. } = domain;
        Self { trust_domain, source: url.flatten(), roots: roots.len(), sequence: sequence.flatten(), error }
    }
}

async fn ask(cluster: &Cluster) -> Result<Federation> {
    let status = cluster.agent.get_document(&GetFederation, REQUEST_TIMEOUT).await;
    status.with_context(|| format!("the agent of {} does not answer", cluster.name))
}
