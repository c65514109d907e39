//! `hubctl trust accept`.

use std::time::Duration;

use admin_api::agent::GetImports;
use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::{HubClient, member_client};
use identity::{files, root_hash};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, Patch, PatchParams};
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use serde_json::json;

use super::member::{Member, member};
use super::select;
use crate::cli::Accept;
use crate::commands::mesh::bundles;
use crate::context::Context;
use crate::installation::StateLocation;
use crate::kubernetes::agent_secrets::{self, ACCEPTED};
use crate::kubernetes::apply::FIELD_MANAGER;
use crate::kubernetes::client::explain;
use crate::kubernetes::manifests::{MANAGED_BY, PART_OF};
use crate::kubernetes::{accepted, pod_admin};
use crate::output::note;

/// How long the comparison may delay an acceptance, which works without the hub.
const HUB_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the accepted cluster and the digest.
pub(super) async fn run(context: &Context, options: Accept) -> Result<(ClusterName, String)> {
    let Accept { name, fingerprint, scope, force, own } = options;
    let cluster = ClusterName::new(name)?;
    let is_scope = scope.is_some();
    let digest = parse_digest(&scope.or(fingerprint).unwrap_or_default(), is_scope)?;

    let own = member(select::one(context, &own).await?).await?;
    if own.name == cluster {
        let hint = format!("set --cluster, --context or --data to the cluster that should trust {cluster}");
        return Err(Hint::error(format!("this cluster is {cluster} itself"), hint));
    }
    if !is_scope && let StateLocation::Kubernetes(client) = &own.place {
        check_not_configured(client, &cluster, &digest).await?;
    }
    if !is_scope && !force {
        check_offered(&cluster, &digest, Box::pin(offered(context, &own, &cluster)).await)?;
    }

    let key = if is_scope { format!("{cluster}.scope") } else { cluster.to_string() };
    store(own.place, &key, &digest).await?;

    let effect = match is_scope {
        true => format!("accepts the scope of {cluster} that has this digest"),
        false => format!("trusts this CA once {cluster} presents it"),
    };
    note(&format!("{} {effect}; run `hubctl check` to see what is rejected", own.name));
    Ok((cluster, digest))
}

/// Rejects a fingerprint that would have no effect, because the cluster's values have another one.
async fn check_not_configured(client: &kube::Client, cluster: &ClusterName, fingerprint: &str) -> Result<()> {
    match accepted::configured(client).await?.get(cluster.as_str()) {
        Some(configured) if configured != fingerprint => Err(Hint::error(
            format!("the cluster's values have another fingerprint for {cluster}, so nothing was accepted"),
            format!("change config.agent.accepted.{cluster} in the values"),
        )),
        _ => Ok(()),
    }
}

/// The error does not show what is offered, because a fingerprint must come from its own cluster and not from the hub.
fn check_offered(cluster: &ClusterName, fingerprint: &str, offered: Option<Vec<String>>) -> Result<()> {
    match offered {
        None => note(&format!(
            "warning: the fingerprint was not compared, because the hub cannot be asked about {cluster}\nhint: check the \
             name, and run `hubctl check` when the hub is reachable"
        )),
        Some(offered) if offered.is_empty() => {
            return Err(Hint::error(
                format!("{cluster} is not a member of the mesh, so nothing was accepted"),
                "`hubctl clusters` lists the members; to accept a CA before it joins, pass --force",
            ));
        }
        Some(offered) if !offered.iter().any(|it| it == fingerprint) => {
            return Err(Hint::error(
                format!(
                    "--fingerprint: {cluster} does not offer the CA with this fingerprint, so nothing was accepted"
                ),
                format!(
                    "run `hubctl trust fingerprint` in {cluster} again; if it prints the same, the hub has another CA for \
                     that name. To accept a CA before it joins, pass --force"
                ),
            ));
        }
        Some(_) => {}
    }
    Ok(())
}

/// The fingerprints under which a cluster's CA can be accepted: none if it is no member. `None` if that is not known.
async fn offered(context: &Context, own: &Member, cluster: &ClusterName) -> Option<Vec<String>> {
    let from_hub = async |hub: HubClient| {
        let bundle = bundles(&hub.with_deadline(HUB_TIMEOUT)).await.ok()?.remove(cluster.as_str());
        let roots = bundle.iter().flat_map(|it| it.trust.roots()).map(|root| root_hash(root));
        Some(Vec::from_iter(bundle.iter().flat_map(|it| it.endorsers()).chain(roots)))
    };

    let as_operator = async {
        let context = match &own.place {
            StateLocation::Kubernetes(client) => {
                &context.of_mesh("this cluster", agent_secrets::mesh(client).await.ok()?)
            }
            StateLocation::Directory(_) => context,
        };
        from_hub(context.hub_for_changes().await.ok()?).await
    };
    if let Some(found) = as_operator.await {
        return Some(found);
    }

    // The hub shows a member only the clusters with which it exchanges services, so no answer proves nothing.
    let seen = match &own.place {
        StateLocation::Directory(directory) => from_hub(member_client(directory).ok()?).await?,
        StateLocation::Kubernetes(client) => {
            let refused = pod_admin::ask_agents(client, &GetImports).await.into_iter().flat_map(|it| it.refused);
            refused.filter(|it| it.cluster == cluster.as_str()).flat_map(|it| it.fingerprints).collect()
        }
    };
    (!seen.is_empty()).then_some(seen)
}

async fn store(place: StateLocation, key: &str, digest: &str) -> Result<()> {
    match place {
        StateLocation::Directory(directory) => {
            let accepted = directory.join("accepted");
            files::create_private_dir(&accepted)?;
            files::write_private(&accepted.join(key), digest.as_bytes())?;
            // The agent could not read what root has written.
            #[cfg(unix)]
            crate::os::give_from_root_to_owner(&directory, [&accepted.join(key), &accepted])
                .with_context(|| format!("cannot give {} to the agent's user", accepted.display()))?;
        }
        StateLocation::Kubernetes(client) => {
            let secret = json!({
                "apiVersion": "v1",
                "kind": "Secret",
                "metadata": {"name": ACCEPTED, "labels": {PART_OF.0: PART_OF.1, MANAGED_BY.0: MANAGED_BY.1}},
                "data": {key: ByteString(digest.into())},
            });
            // A manager for each key: an apply removes what the same manager applied before.
            let parameters = PatchParams::apply(&format!("{FIELD_MANAGER}-trust-{key}")).force();
            let secrets: Api<Secret> = Api::namespaced(client, SYSTEM_NAMESPACE);
            secrets.patch(ACCEPTED, &parameters, &Patch::Apply(secret)).await.map_err(explain).context(ACCEPTED)?;
        }
    }
    Ok(())
}

fn parse_digest(text: &str, is_scope: bool) -> Result<String> {
    let fingerprint = text.trim().to_ascii_lowercase();
    let hex = fingerprint.strip_prefix("sha256:").unwrap_or_default();
    if hex.len() == 64 && hex.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return Ok(fingerprint);
    }
    let (flag, hint) = match is_scope {
        true => ("--scope", "copy the digest from `hubctl check`"),
        false => ("--fingerprint", "ask the other cluster's operator to run `hubctl trust fingerprint`"),
    };
    Err(Hint::error(format!("{flag}: invalid value {text:?}: expected sha256:<64 hex digits>"), hint))
}
