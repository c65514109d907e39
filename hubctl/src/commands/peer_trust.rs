//! The subcommands of `hubctl trust` for revocation and SPIFFE federation.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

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
    ensure!(
        status["bundle"].is_object(),
        "a root certificate of {cluster} has a key type that SPIFFE bundles do not support"
    );
    output::document(context.output, &status["bundle"])?;
    Ok(0)
}

/// Exits with 1 if a bundle is not up to date, or an endpoint is closed.
async fn federation(context: &Context) -> Result<u8> {
    let mut table = Table::new(&["CLUSTER", "TRUST DOMAIN", "SOURCE", "ROOTS", "SEQUENCE", "PROBLEM"]);
    let (mut clusters, mut has_problem) = (Vec::new(), false);
    for cluster in &context.installation().await?.clusters {
        let status = ask(cluster).await?;
        let (endpoint, imported) = (&status["endpoint"], &status["trust_domains"]);
        let own = endpoint.is_object().then(|| own_row(cluster, &status));
        for row in own.iter().chain(imported.as_array().into_iter().flatten()) {
            let text = |key: &str| row[key].as_str().unwrap_or_default().to_owned();
            let roots = row["roots"].as_array().map_or(0, Vec::len).to_string();
            let sequence = row["sequence"].as_u64().map(|number| number.to_string()).unwrap_or_default();
            table.row([cluster.name.clone(), text("trust_domain"), text("url"), roots, sequence, text("error")]);
            has_problem |= row["error"].is_string();
        }
        clusters.push(json!({"cluster": cluster.name, "endpoint": endpoint, "trust_domains": imported}));
    }
    output::print(context.output, &table, &clusters)?;
    Ok(has_problem.into())
}

/// The cluster's own endpoint, in the shape of an imported trust domain.
fn own_row(cluster: &Cluster, status: &Value) -> Value {
    let (endpoint, bundle) = (&status["endpoint"], &status["bundle"]);
    let served = endpoint["profile"].as_str().zip(endpoint["address"].as_str());
    json!({
        "trust_domain": cluster.trust_domain,
        "url": served.map(|(profile, address)| format!("own: {profile} on {address}")),
        "roots": bundle["keys"],
        "sequence": bundle["spiffe_sequence"],
        "error": endpoint["error"],
    })
}

async fn ask(cluster: &Cluster) -> Result<Value> {
    let status = cluster.agent.get_json("/debug/federation", REQUEST_TIMEOUT).await;
    status.with_context(|| format!("the agent of {} is down, or too old to support SPIFFE federation", cluster.name))
}
