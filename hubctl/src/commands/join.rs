//! `hubctl join-cluster`: the only command that a new member needs.

mod contact;
mod from_backup;
mod own_hub;
mod standing;
mod steps;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use hub_client::JoinConfig;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Client;
use kube::api::Api;
use mesh::CollectTree as _;
use mesh::model::{CLUSTERSET_ZONE, ClusterName, SYSTEM_NAMESPACE, TrustDomain};
use tokio::time::Instant;

use crate::cli::{GatewayOptions, IMAGE, InstallDns, JoinCluster};
use crate::context::Context;
use crate::kubernetes::backup::Backup;
use crate::kubernetes::charts::{self, ClusterValues};
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::cluster_dns::Forwarders;
use crate::kubernetes::manifests::{Gateways, Grants, JoinSecret, Member, ServiceType, namespace};
use crate::kubernetes::object::{Object, to_yaml};
use crate::kubernetes::preflight::{self, Facts};
use crate::kubernetes::settings::{MemberSettings, OWN_NAMESPACES, PlatformDefaults, explain_field};
use crate::kubernetes::values_file::{self, ValuesFile};
use crate::kubernetes::{agent_secrets, apply, changes, crds, gateway_address, hub_address, hub_plan, neighbours};
use crate::output::{self, note};
use contact::{Arrival, Joined};
use steps::Steps;

pub(super) use steps::until_proxies_are_ready;

/// The contents of the files that `--values` and `--from-backup` specify.
pub(super) struct Files {
    /// The file of `--values`, which replaces the settings that the cluster has recorded or the backup has saved.
    pub(super) values: Option<ValuesFile<MemberSettings>>,
    pub(super) backup: Option<Backup>,
}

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
            Box::pin(on_kubernetes(context, &client, options, Files { values, backup })).await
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

/// Installs everything that a member needs. The agent joins, from inside the cluster.
pub(super) async fn on_kubernetes(
    context: &Context,
    client: &Client,
    mut options: JoinCluster,
    files: Files,
) -> Result<u8> {
    let cluster = ClusterName::new(options.name.as_str())?;
    let is_new = refuse_other_name(client, &cluster).await?.is_none();
    let join = JoinSecret {
        hub: options.hub.clone(),
        token: options.token.clone(),
        ca_hash: options.ca_hash.clone(),
        trust_domain: options.trust_domain.as_deref().map(TrustDomain::new).transpose()?,
    };
    let facts = Facts::gather(client).await?;

    let defaults = if is_new { facts.platform.defaults() } else { PlatformDefaults::default() };
    let installed = recorded_member(client).await?;
    let is_installed = installed.is_some();
    let mut base = installed.unwrap_or(Member { defaults, ..Member::new(cluster, IMAGE.to_owned()) });

    let mut restored = Vec::new();
    if let Some(backup) = &files.backup {
        restored = backup.missing_secrets(client).await?;
        if is_installed {
            note("the cluster keeps its installed settings, which may be newer than the backup");
            from_backup::keep_gateways(&base, &mut options)?;
        } else if let Some(saved) = from_backup::complete(backup, &hub_plan::cluster_uid(client).await?, &mut options)?
        {
            // The new cluster may run on another platform.
            base = Member { defaults: base.defaults, ..saved };
        }
    }

    base.beside_istio = neighbours::has_istio(client).await?;
    let member = configure(base, &facts, &mut options, files.values)?;
    let grants = Grants { secrets_in: options.secrets_in.clone(), join };
    if options.install.helm_values {
        return print_helm_values(client, ClusterValues::new(member, Some(grants)), restored).await;
    }

    neighbours::refuse_helm(client, "agent", "change it with `helm upgrade`; --helm-values prints values").await?;
    Box::pin(crate::gateway_health::warn_of_losses(client, &member.settings)).await;
    let mut control_plane = missing_namespaces(client, &member, files.backup.as_ref()).await?;
    control_plane.extend(apply::only_served(client, member.control_plane(Some(&grants))?).await?);
    let mut proxies = member.proxies()?;
    // They follow the image.
    proxies.extend(changes::of_applying(client, &member.profile_objects()?).await?.into_iter().map(|it| it.object));
    let crds = crds::own(client).await?;
    let steps = Steps { member: &member, dns: &facts.dns, crds, restored, control_plane, proxies, is_new };
    if options.install.dry_run {
        return print_manifests(steps);
    }

    let arrival = arrival(client, &options, is_new).await?;
    let deadline = Instant::now() + Duration::from_secs(options.install.timeout);
    match is_new && !options.keep_on_failure {
        true => Box::pin(steps.run_or_undo(client, deadline)).await?,
        false => Box::pin(steps.run(client, deadline)).await?,
    }

    let cluster = member.cluster.as_str();
    let name = options.context.as_deref().unwrap_or_default();
    let has_name = Box::pin(standing::record(client, cluster, name)).await?;
    let bundles = Box::pin(own_hub::bundles(context, &options.ca_hash)).await;
    Box::pin(Joined { client, cluster, context: name, arrival, bundles }.check()).await?;
    if has_name {
        note(&format!("{cluster} is a member of the mesh"));
    }
    note(match member.beside_istio {
        true => {
            "Istio keeps its namespaces; to move one, label it isthmus.dev/injection=enabled istio-injection=disabled"
        }
        false => "pods in namespaces labelled istio-injection=enabled get a sidecar when they are next created",
    });
    Ok(0)
}

/// Applies the options to the installed or saved member in `base`, and checks the result.
fn configure(
    base: Member,
    facts: &Facts,
    options: &mut JoinCluster,
    values: Option<ValuesFile<MemberSettings>>,
) -> Result<Member> {
    let mut of_gateways = std::mem::take(&mut options.gateways);
    let GatewayOptions { relays, relay_for, outbound_only, .. } = &mut of_gateways;
    // Repeating the command without the flag must not open a port.
    outbound_only.get_or_insert(base.gateways.outbound_only);
    let relay_flags = [relays, relay_for].map(std::mem::take);
    let mut member = Member {
        image: options.install.image_after(&base.image),
        gateways: gateways(facts, of_gateways)?,
        no_dns: options.no_dns,
        ..base
    };

    values_file::apply(values, &mut member.settings)?;
    for (setting, flag) in [&mut member.settings.relays, &mut member.settings.relay_for].into_iter().zip(relay_flags) {
        if !flag.is_empty() {
            *setting = flag;
        }
    }
    options.install.platform.set_pull_secrets(&mut member.settings.workloads);

    check(facts, &mut member, options.install.skips_preflight())?;
    Ok(member)
}

/// Returns the namespaces to create. A new cluster may lack namespaces that the settings in a backup refer to.
async fn missing_namespaces(client: &Client, member: &Member, backup: Option<&Backup>) -> Result<Vec<Object>> {
    let of_profile = if backup.is_some() { member.profile_objects()? } else { Vec::new() };
    let granted = member.settings.managed_gateways_in.iter().chain(backup.into_iter().flat_map(|it| &it.secrets_in));
    let names = granted.map(|it| it.as_str()).chain(of_profile.iter().filter_map(|it| it.namespace.as_deref()));
    changes::missing_namespaces(client, names.filter(|name| !OWN_NAMESPACES.contains(name)).collect_tree()).await
}

/// Determines whether this is a first, restored or repeated join. Call this before anything is applied, because it
/// inspects the agent's Secrets.
async fn arrival(client: &Client, options: &JoinCluster, is_new: bool) -> Result<Arrival> {
    let secrets = agent_secrets::names(client).await?;
    // A failed first join never leaves a CA without a membership, so such a CA was restored by the operator.
    let has_restored_ca = is_new && secrets.contains(agent_secrets::CA) && !secrets.contains(agent_secrets::MEMBERSHIP);
    Ok(match options.from_backup.is_some() || has_restored_ca {
        true if options.allow_unaccepted => Arrival::RestoredWithGaps,
        true => Arrival::Restored,
        false if is_new => Arrival::First,
        false => Arrival::Repeated,
    })
}

/// Prints the Helm values, and applies the Secrets of a backup, because the chart has no values for them.
async fn print_helm_values(client: &Client, values: ClusterValues, restored: Vec<Object>) -> Result<u8> {
    let applied = if restored.is_empty() { "nothing was applied" } else { "only the backup's Secrets were applied" };
    if !restored.is_empty() {
        apply::apply(client, &[vec![Object::new(&namespace(SYSTEM_NAMESPACE))?], restored].concat()).await?;
    }

    output::bytes(charts::to_yaml(&values)?.as_bytes())?;
    note(&format!("{applied}; the values contain the join token, so keep them secret until the cluster has joined"));
    Ok(0)
}

fn print_manifests(Steps { member, crds, restored, control_plane, proxies, .. }: Steps<'_>) -> Result<u8> {
    output::bytes(to_yaml(&[crds, control_plane, proxies].concat())?.as_bytes())?;
    note("nothing was applied");

    if !restored.is_empty() {
        note("not included: the backup's Secrets, which have private keys; to restore them, omit --dry-run");
    }
    if !member.no_dns {
        note(&format!(
            "not included: for pods without a sidecar, run `hubctl install dns` to forward {CLUSTERSET_ZONE}"
        ));
    }
    Ok(0)
}

/// Checks the settings and the cluster before anything is changed.
pub(super) fn check(facts: &Facts, member: &mut Member, is_skipped: bool) -> Result<()> {
    member.settings.check()?;
    if let Some(message) = member.settings.tighten_gateway_policies() {
        note(message);
    }

    let MemberSettings { relays, relay_for, .. } = &member.settings;
    settings::agent::connectivity(member.gateways.outbound_only, ("relays", relays), ("relayFor", relay_for))
        .map_err(explain_field)?;
    // Some settings contradict each other only in the finished objects.
    member.proxies().and(member.profile_objects())?;
    preflight::report(facts, preflight::of_member(facts, member), is_skipped)
}

/// `hubctl install dns`: what `join-cluster` does beyond the objects of the Helm chart.
pub(super) async fn dns(options: InstallDns) -> Result<u8> {
    let client = connect(&options.context).await?;
    let cluster = member_name(&client).await?;
    let cluster = cluster.ok_or_else(|| Hint::error("the cluster has no agent", "install the isthmus chart first"))?;
    let forwarders = Forwarders::detect(&client).await?;

    let host_names = crate::installation::host_names(&client).await?;
    forwarders.point_at_shim(&client, &host_names).await?;
    forwarders.until_loaded(&client, &host_names, Instant::now() + Duration::from_secs(options.timeout)).await?;
    Box::pin(standing::record(&client, &cluster, &options.context)).await?;

    let joined = Joined {
        client: &client,
        cluster: &cluster,
        context: &options.context,
        arrival: Arrival::Repeated,
        bundles: None,
    };
    Box::pin(joined.check()).await?;

    let names = host_names.iter().map(|name| format!(", {name}")).collect::<String>();
    note(&format!("the DNS of {cluster} answers {CLUSTERSET_ZONE}{names}"));
    Ok(0)
}

/// The name with which the cluster's agent is configured.
pub(super) async fn member_name(client: &Client) -> Result<Option<String>> {
    let config_maps: Api<ConfigMap> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let agent = config_maps.get_opt("agent").await.map_err(explain)?;
    let config = agent.and_then(|agent| agent.data?.remove("agent.yaml")).unwrap_or_default();
    Ok(config.lines().find_map(|line| line.strip_prefix("cluster: ")).map(str::to_owned))
}

/// What was installed last; `None` on a cluster that is no member.
pub(super) async fn recorded_member(client: &Client) -> Result<Option<Member>> {
    let (name, key) = Member::RECORD;
    let record = Api::<ConfigMap>::namespaced(client.clone(), SYSTEM_NAMESPACE).get_opt(name).await.map_err(explain)?;
    let member = record.and_then(|record| record.data?.remove(key)).map(|text| serde_json::from_str(&text));
    member.transpose().map_err(|error| {
        let hint =
            "use the hubctl version that wrote it, or delete it and run `hubctl join-cluster` and `hubctl install` \
             again";
        Hint::error(format!("the ConfigMap {SYSTEM_NAMESPACE}/{name} cannot be read: {error}"), hint)
    })
}

/// The kind of Service is chosen as for the hub.
pub(super) fn gateways(facts: &Facts, options: GatewayOptions) -> Result<Gateways> {
    let GatewayOptions {
        replicas,
        service_type,
        addresses,
        annotations,
        idle_timeout_seconds,
        splice_with,
        sidecar_lanes,
        port,
        outbound_only,
        ..
    } = options;
    let replicas = replicas.unwrap_or(Gateways::default().replicas);
    let outbound_only = outbound_only.unwrap_or(false);
    if outbound_only
        && (service_type.is_some() || port.is_some() || addresses.len() + annotations.len() + splice_with.len() > 0)
    {
        let hint = "omit the flags for the gateways' Services, addresses and splicing, or pass --outbound-only=false";
        return Err(Hint::error("an outbound-only cluster accepts no connections", hint));
    }
    let service_type = match service_type {
        Some(wanted) => wanted,
        None if !addresses.is_empty() => ServiceType::NodePort,
        None => hub_address::service_type(&facts.nodes),
    };
    if port.is_some() && service_type != ServiceType::LoadBalancer {
        let hint =
            "add --gateway-service-type load-balancer, or put the port of your own load balancer in --gateway-address";
        return Err(Hint::error("--gateway-port has no effect on node ports", hint));
    }
    let with_port = |address: String| match (hub_address::split(&address), port) {
        (Some((host, None)), Some(port)) => format!("{host}:{port}"),
        _ => address,
    };
    let addresses: Vec<_> = addresses.into_iter().map(with_port).collect();
    let addresses = gateway_address::given(&addresses, replicas, service_type)?;
    Ok(Gateways {
        replicas,
        service_type,
        addresses,
        annotations: annotations.into_iter().collect_tree(),
        idle_timeout_seconds,
        splice_with,
        sidecar_lanes,
        port,
        outbound_only,
    })
}

/// A member keeps its name: its certificates and exports have it. Returns the name, if the cluster is a member.
async fn refuse_other_name(client: &Client, cluster: &ClusterName) -> Result<Option<String>> {
    match member_name(client).await? {
        Some(present) if present != cluster.as_str() => {
            let hint = format!(
                "create a token for {present}, or remove the cluster first with `hubctl cluster leave {present}` \
                 and `hubctl uninstall`"
            );
            Err(Hint::error(
                format!("the cluster of this context has already joined as {present}, not {cluster}"),
                hint,
            ))
        }
        name => Ok(name),
    }
}
