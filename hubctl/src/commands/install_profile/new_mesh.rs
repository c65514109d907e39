//! `hubctl install` on a cluster that is in no mesh: `install hub`, `token create` and `join-cluster`, all for that cluster.

use anyhow::Result;
use api::hub::CreateTokenRequest;
use hint::Hint;
use hub_client::OperatorCredential;
use k8s_openapi::api::apps::v1::Deployment;
use kube::Client;
use kube::api::Api;
use mesh::model::{ClusterName, MeshId, SYSTEM_NAMESPACE};
use serde_json::json;

use super::files::Files;
use crate::cli::{GatewayOptions, InstallHub, InstallOptions, InstallProfile, JoinCluster, PlatformOptions};
use crate::commands::{configure, install, join};
use crate::context::Context;
use crate::kubernetes::client::explain;
use crate::kubernetes::home::{self, Home};
use crate::kubernetes::manifests::Member;
use crate::kubernetes::preflight::Facts;
use crate::kubernetes::profile::{self, Base, Profile};
use crate::kubernetes::settings::{HubSettings, ServiceOptions};
use crate::kubernetes::values::{ClusterValues, Installer, Patch};
use crate::output::Format;

/// The token is redeemed as soon as the agent runs.
const TOKEN_TTL_SECONDS: u64 = 3600;

/// What `join-cluster` would install without options.
pub(super) async fn member(
    context: &Context,
    (client, name): (&Client, &str),
    facts: &Facts,
    files: &Files,
    options: &InstallProfile,
) -> Result<Member> {
    let agents = Api::<Deployment>::namespaced(client.clone(), SYSTEM_NAMESPACE);
    if agents.get_opt("agent").await.map_err(explain)?.is_some() {
        let hint = "run the cluster's `hubctl join-cluster` command again, with the same options";
        return Err(Hint::error("the cluster has an agent, but no record of how it was installed", hint));
    }

    let request = configure::Request { patches: &files.values, reset: &[], installer: Installer::Hubctl };
    let base = Base { profile: &Profile::default(), is_first: true };
    let of_operator = profile::read(base, &files.operators, &options.settings)?.cluster;
    let of_context = || ClusterName::new(request.cluster().unwrap_or(name.strip_prefix("kind-").unwrap_or(name))).ok();
    let cluster = of_operator.or_else(of_context).ok_or_else(|| {
        let hint = "set a name with --set values.global.multiCluster.clusterName=NAME";
        Hint::error(format!("the context name {name:?} is not a valid cluster name"), hint)
    })?;

    // Whether a cluster joins a mesh or begins one is not for a default to decide.
    let knows_hub = context.named_credential().is_some() || home::all().iter().any(|home| home.operator().exists());
    if knows_hub && Home::of_context(name)?.installation()?.is_none() {
        let hint = format!(
            "join the cluster first with `hubctl token create --cluster {cluster} | sh`, or create another mesh \
             with `hubctl install hub`"
        );
        return Err(Hint::error("the cluster is not in a mesh, and a hub is running on another cluster", hint));
    }
    Ok(request.default_member(cluster, facts))
}

/// Installs the hub, and joins the cluster without its profile.
pub(super) async fn start(
    context: &Context,
    (client, name): (&Client, &str),
    member: &Member,
    mesh_id: Option<MeshId>,
    options: &InstallProfile,
) -> Result<()> {
    let install = || InstallOptions {
        image: Some(member.image.clone()),
        platform: PlatformOptions::default(),
        skip_preflight: options.skip_preflight,
        dry_run: false,
        skip_confirmation: options.consent.skip_confirmation,
        helm_values: false,
        timeout: options.timeout,
    };
    let mut context = context.clone();
    context.output = Format::Table;

    let home = Home::of_context(name)?;
    let values = if home.installation()?.is_none() { vec![values_of_hub(member)] } else { Vec::new() };
    let hub = InstallHub {
        context: name.to_owned(),
        mesh_id: mesh_id.map(|id| id.to_string()),
        voters: None,
        addresses: Vec::new(),
        join_addresses: Vec::new(),
        service_type: None,
        storage_class: None,
        install: install(),
    };
    Box::pin(install::hub(&context, hub, values)).await?;

    let cluster = member.cluster.to_string();
    let token = CreateTokenRequest { cluster: cluster.clone(), ttl_seconds: TOKEN_TTL_SECONDS, ..Default::default() };
    let hub =
        crate::credential::client_or_root_holder(&OperatorCredential::load(&home.operator())?, home.path()).await?;
    let token = hub.create_token(token).await?;

    let join = JoinCluster {
        name: cluster,
        hub: token.join_addresses,
        token: token.token,
        ca_hash: token.hub_ca_hash,
        trust_domain: None,
        data: None,
        context: Some(name.to_owned()),
        gateways: GatewayOptions::default(),
        secrets_in: Vec::new(),
        no_dns: None,
        keep_on_failure: false,
        from_backup: None,
        allow_unaccepted: false,
        install: install(),
    };
    let values = ClusterValues::of(&Member { profile: Profile::default(), ..member.clone() });
    let files = join::kubernetes::Files { values: vec![Patch::of_flags(json!(values))], backup: None };
    Box::pin(join::kubernetes::run(&context, client, join, files)).await.map(drop)
}

/// The hub is placed and exposed like the gateways. Reserved addresses are theirs alone.
fn values_of_hub(member: &Member) -> Patch {
    let mut service = ServiceOptions { per_pod: Vec::new(), ..member.settings.gateway_service.clone() };
    service.annotations.extend(member.gateways.annotations.clone());

    let settings = HubSettings { workloads: member.settings.workloads.clone(), service, ..HubSettings::default() };
    Patch::of_flags(json!(settings))
}
