//! `hubctl token`.

use anyhow::Result;
use api::hub::{CreateTokenRequest, CreateTokenResponse};
use hint::Hint;
use hub_client::{HubClient, KubernetesHub, OperatorCredential};
use mesh::model::{ClusterName, TrustDomain};
use tonic::Code;

use crate::cli::{CreateToken, InstallOptions, TokenCommand};
use crate::context::Context;
use crate::kubernetes::client::{context_of_cluster, contexts};
use crate::kubernetes::home;
use crate::output::{self, Table, note};

pub(super) async fn run(context: &Context, command: TokenCommand) -> Result<u8> {
    match command {
        TokenCommand::Create(options) => Box::pin(create(context, options)).await,
        TokenCommand::List => list(context).await,
        TokenCommand::Revoke { id } => {
            context.hub()?.revoke_token(&id).await?;
            note(&format!("token {id} is revoked"));
            Ok(0)
        }
    }
}

async fn create(context: &Context, options: CreateToken) -> Result<u8> {
    let CreateToken { cluster, trust_domain, ttl, reuse_name, machine: is_machine, unrestricted, scope } = options;
    let cluster = ClusterName::new(cluster)?;
    let trust_domain = trust_domain.map(TrustDomain::new).transpose()?;
    let wanted = scope.over(None)?;
    let operator = context.operator()?;

    let request = CreateTokenRequest {
        cluster: cluster.to_string(),
        trust_domain: trust_domain.as_ref().map(ToString::to_string).unwrap_or_default(),
        ttl_seconds: ttl,
        reuse_name,
        scope: wanted.as_ref().map(Into::into),
        needs_scope: is_machine && !unrestricted,
    };
    let token = request_token(&context.hub()?, request).await?;
    let scope = token.scope.as_ref().map(api::trust::Scope::rights);
    if let Some(scope) = &scope {
        super::scope::warn_before_join(context, &cluster, scope).await?;
    }
    let command = if is_machine { "machine join" } else { "join-cluster" };
    let mut line = format!(
        "hubctl {command} {cluster} --hub {} --token {} --ca-hash {}",
        token.join_addresses.join(","),
        token.token,
        token.hub_ca_hash
    );
    if let Some(trust_domain) = &trust_domain {
        line.push_str(&format!(" --trust-domain {trust_domain}"));
    }
    let target = match is_machine {
        true => JoinTarget {
            arguments: String::new(),
            description: "on the machine; add --systemd to start it at each boot".to_owned(),
        },
        false => {
            let known = context_to_join(context, &cluster);
            let mut hub = kubernetes_hub(context, &operator);
            // A running member has its own image, which a repeated join must not replace.
            if let Some(KubernetesHub { image: image @ Some(_) }) = &mut hub
                && known.is_some()
                && super::mesh::lease_is_live(Ok(context.hub()?), cluster.as_str()).await == Ok(true)
            {
                *image = None;
            }
            join_target(hub, known.as_deref(), &cluster)
        }
    };
    line.push_str(&target.arguments);
    if context.output.is_document() {
        output::document(
            context.output,
            &serde_json::json!({
                "id": token.id, "token": token.token, "cluster": cluster, "trustDomain": token.trust_domain,
                "expiresAtMs": token.expires_at_ms, "caHash": token.hub_ca_hash, "joinAddresses": token.join_addresses,
                "command": line, "scope": scope,
            }),
        )?;
        return Ok(0);
    }
    note(&format!("single use, valid for {}; run this {}:", lifetime(ttl), target.description));
    output::text(&format!("{line}\n"))?;
    describe_rights(&cluster, &token, is_machine);
    if reuse_name {
        note(&format!(
            "if {cluster} has a new CA, run `hubctl trust accept {cluster}` in each cluster that knew the old one"
        ));
    }
    if !is_machine {
        note("for a single Linux machine, create the token with --machine");
    }
    Ok(0)
}

/// Creates a token. Only the hub knows whether the caller's ceiling or the member's name supplies a scope that is needed.
async fn request_token(hub: &HubClient, request: CreateTokenRequest) -> Result<CreateTokenResponse> {
    let needs_scope = request.needs_scope;
    let unscoped = Hint::error(
        format!("a token for a machine needs a scope, or {} would get all rights", request.cluster),
        "list its rights with --may-export, --may-import, --may-call-as and --peers, or pass --unrestricted",
    );

    match hub.create_token(request).await {
        Err(error) if needs_scope && error.code() == Some(Code::OutOfRange) => Err(unscoped),
        // Nobody learns the secret of a token that has more rights than were requested.
        Ok(token) if needs_scope && token.scope.is_none() && !token.is_name_scoped => Err(unscoped),
        outcome => Ok(outcome?),
    }
}

fn describe_rights(cluster: &ClusterName, token: &CreateTokenResponse, is_machine: bool) {
    if let Some(scope) = &token.scope {
        note(&format!("the scope of {cluster}: {}", scope.rights()));
    } else if is_machine && !token.is_name_scoped {
        note(
            "the machine will be able to export any name, call every service that is exported to it, call as any \
             namespace, and list the other members",
        );
    }
    if token.is_name_scoped {
        note(&format!(
            "the name {cluster} has a scope already, which a join never widens; see `hubctl cluster scope {cluster}`"
        ));
    }
}

/// The context for the printed command. One that is known to be in another mesh, or to be another member, does not count.
fn context_to_join(context: &Context, cluster: &ClusterName) -> Option<String> {
    let own = &context.mesh().ok()?.identity;
    let members =
        context.known_meshes().iter().flat_map(|mesh| mesh.recorded_contexts().iter().map(move |it| (mesh, it)));
    let (same, others): (Vec<_>, Vec<_>) =
        members.partition(|(mesh, it)| !mesh.identity.is_other(own) && it.cluster.as_deref() == Some(cluster.as_str()));

    let mut contexts = contexts();
    contexts.retain(|name| others.iter().all(|(_, it)| it.context != *name));
    let recorded = same.iter().max_by_key(|(mesh, _)| mesh.identity.is_known()).map(|(_, it)| it.context.as_str());
    context_of_cluster(cluster.as_str(), recorded, &contexts).map(str::to_owned)
}

/// Where the new cluster's agent will run.
struct JoinTarget {
    arguments: String,
    description: String,
}

/// `None` if the hub is not known to run on Kubernetes.
pub(super) fn kubernetes_hub(context: &Context, credential: &OperatorCredential) -> Option<KubernetesHub> {
    match context.operator_file().ok().and_then(|file| home::installation_of(&file)) {
        Some(hub) => Some(KubernetesHub { image: Some(hub.image).filter(|it| !InstallOptions::is_default_image(it)) }),
        None => credential.kubernetes.clone(),
    }
}

/// On Kubernetes if the hub is there, in the cluster's context if that is known.
fn join_target(hub: Option<KubernetesHub>, context: Option<&str>, cluster: &ClusterName) -> JoinTarget {
    let Some(hub) = hub else {
        let description = format!("where the agent of {cluster} will run");
        return JoinTarget { arguments: " --data ./agent".to_owned(), description };
    };
    let (name, description) = match context {
        Some(found) => (found, format!("to install Isthmus on the cluster of context {found}")),
        // The shell takes it, and `join-cluster` lists the contexts that there are.
        None => (cluster.as_str(), "with --context set to the cluster's kubeconfig context".to_owned()),
    };
    let mut arguments = format!(" --context {}", shell_word(name));
    if let Some(image) = &hub.image {
        arguments.push_str(&format!(" --image {}", shell_word(image)));
    }
    JoinTarget { arguments, description }
}

/// The manual pipes the line into `sh`.
fn shell_word(text: &str) -> String {
    let is_plain = text.chars().all(|it| it.is_ascii_alphanumeric() || "-_.:/@".contains(it));
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

/// Seconds, or minutes if they are whole.
fn lifetime(seconds: u64) -> String {
    if seconds.is_multiple_of(60) { format!("{} min", seconds / 60) } else { format!("{seconds} s") }
}

async fn list(context: &Context) -> Result<u8> {
    let tokens = context.hub()?.list_tokens().await?.tokens;
    let mut table = Table::new(&["ID", "CLUSTER", "TRUST DOMAIN", "STATE", "EXPIRES", "SCOPE"]);
    let mut rows = Vec::new();
    for token in tokens {
        let expires = super::mesh::format_relative_time(token.expires_at_ms);
        rows.push(serde_json::json!({
            "id": token.id, "cluster": token.cluster, "trustDomain": token.trust_domain, "state": token.state,
            "expiresAtMs": token.expires_at_ms, "scope": token.scope.as_ref().map(api::trust::Scope::rights),
        }));
        let scope = token.scope.map(|it| it.rights().to_string()).unwrap_or_default();
        table.row([token.id, token.cluster, token.trust_domain, token.state, expires, scope]);
    }
    output::print(context.output, &table, &rows)?;
    Ok(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_context_stays_one_word() {
        let hub = KubernetesHub { image: Some("example/isthmus:1".to_owned()) };
        let target = join_target(Some(hub), Some("it's $HOME; east"), &ClusterName::new("east").unwrap());
        assert_eq!(target.arguments, r" --context 'it'\''s $HOME; east' --image example/isthmus:1");
    }
}
