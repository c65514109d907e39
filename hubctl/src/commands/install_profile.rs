//! `hubctl install`: brings a cluster to what a profile, IstioOperator files and `--set` describe.

use std::io::IsTerminal as _;
use std::time::Duration;

use anyhow::Result;
use api::hub::CreateTokenRequest;
use config::mesh_config::ROOT_NAMESPACE;
use hint::Hint;
use hub_client::OperatorCredential;
use injection::Revision;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::Client;
use kube::api::{Api, ListParams};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, SYSTEM_NAMESPACE};
use tokio::time::Instant;

use super::join::{self, recorded_member};
use crate::cli::{GatewayOptions, IMAGE, InstallHub, InstallOptions, InstallProfile, JoinCluster, PlatformOptions};
use crate::context::Context;
use crate::kubernetes::changes::{self, Action, Change};
use crate::kubernetes::client::{connect, current_context, explain};
use crate::kubernetes::home::{self, Home};
use crate::kubernetes::manifests::{CNI_NAMESPACE, Member};
use crate::kubernetes::object::Object;
use crate::kubernetes::preflight::Facts;
use crate::kubernetes::profile::{self, Request};
use crate::kubernetes::settings::{HubSettings, ServiceOptions};
use crate::kubernetes::{apply, cluster_dns, crds, deployed_gateways, neighbours, values_file, wait};
use crate::manifests;
use crate::output::{self, Format, note};

/// The token is redeemed as soon as the agent runs.
const TOKEN_TTL_SECONDS: u64 = 3600;

pub(super) async fn run(context: &Context, options: InstallProfile) -> Result<u8> {
    let files = if options.files.is_empty() { Vec::new() } else { manifests::read(&options.files)? };
    let mut request = profile::read(&files, &options.settings)?;
    for (path, hint) in &request.without_effect {
        note(&format!("warning: {path} has no effect in Isthmus\nhint: {hint}"));
    }
    let given = options.platform.read()?;
    let name = match context.contexts.as_slice() {
        [] => current_context()?,
        [one] => one.clone(),
        _ => return Err(Hint::error("--context names several clusters", "install on one cluster at a time")),
    };
    let named = context.named_contexts();
    if !named.is_empty() && !named.contains(&name) {
        let message = format!("ISTHMUS_CONTEXT does not name the current context {name}");
        return Err(Hint::error(message, "select the cluster with --context"));
    }
    let client = connect(&name).await?;
    neighbours::refuse_helm(&client, "agent", "change it with `helm upgrade`").await?;
    keep_unmanaged_mesh_config(&client, &mut request).await?;
    let facts = Facts::gather(&client).await?;
    let recorded = recorded_member(&client).await?;
    let is_new = recorded.is_none();
    let mut member = match recorded {
        Some(member) => member,
        None if options.revision.is_some() => {
            return Err(Hint::error(
                "--revision: the cluster is not a member of a mesh",
                "install it without a revision first",
            ));
        }
        None => new_member(&client, &facts, &name, &request).await?,
    };
    refuse_other_names(&member, &request, is_new)?;
    let mut plan = if let Some((revision, image)) = options.revision.clone().zip(options.image.clone()) {
        member.revisions.insert(revision.clone(), image);
        Plan::of_revision(&client, &member, &revision).await?
    } else {
        values_file::apply(given, &mut member.settings)?;
        let cni = member.profile.cni.clone();
        update(&mut member, &options, &request, is_new);
        if cni.enabled && !member.profile.cni.enabled && !request.names_cni && is_cni_in_use(&client).await? {
            member.profile.cni = cni;
            note("the CNI plugin stays, because pods use it; to remove it, pass --set components.cni.enabled=false");
        }
        Box::pin(crate::gateway_health::warn_of_losses(&client, &member.settings)).await;
        member.beside_istio = neighbours::has_istio(&client).await?;
        join::check(&facts, &mut member, options.skip_preflight || options.dry_run)?;
        Plan::of(&client, &member, is_new).await?
    };
    plan.show(context.output, &member, is_new.then_some(&name))?;
    if options.dry_run {
        note("nothing was applied");
        return Ok(0);
    }
    if (is_new || plan.shown().next().is_some()) && !options.skip_confirmation && !is_confirmed(&name)? {
        return Err(Hint::error("nothing was applied", "answer y, or pass --skip-confirmation"));
    }
    if is_new {
        Box::pin(start_mesh(context, (&client, &name), &member, &request, &options)).await?;
        plan = Plan::of(&client, &member, false).await?;
    }
    plan.execute(&client, &member, Instant::now() + Duration::from_secs(options.timeout)).await?;

    let forwards = plan.creates_dns_service() && !member.no_dns && !facts.dns.is_empty();
    let point = async || facts.dns.point_at_shim(&client, &crate::installation::host_names(&client).await?).await;
    if forwards && let Err(error) = point().await {
        cluster_dns::warn_not_forwarded(&error);
    }

    let installed = recorded_member(&client).await?.map(|it| it.image);
    if let Some(other) = installed.filter(|image| *image != member.image) {
        let message = format!("another command has changed the image of {} to {other} meanwhile", member.cluster);
        return Err(Hint::error(message, "run this command again if you want its image"));
    }
    note(&format!("{} is up to date", member.cluster));
    Ok(0)
}

/// An operator who sets no `meshConfig` may manage its ConfigMap, so a built-in profile must not claim it.
async fn keep_unmanaged_mesh_config(client: &Client, request: &mut Request) -> Result<()> {
    if !request.has_built_in_mesh_config() {
        return Ok(());
    }
    let live = Api::<ConfigMap>::namespaced(client.clone(), ROOT_NAMESPACE).get_opt("istio").await.map_err(explain)?;
    if live.is_some_and(|live| !changes::is_ours(&live)) {
        request.profile.mesh_config.clear();
        note(&format!(
            "warning: the profile's telemetry providers are not installed, because hubctl does not manage the ConfigMap \
             {ROOT_NAMESPACE}/istio\nhint: add the providers to that ConfigMap; see docs/config/telemetry.md"
        ));
    }
    Ok(())
}

async fn is_cni_in_use(client: &Client) -> Result<bool> {
    let meshed = ListParams::default().labels(injection::MESHED_LABEL);
    let pods = Api::<Pod>::all(client.clone()).list(&meshed).await.map_err(explain)?;
    let mut containers = pods.iter().flat_map(|pod| &pod.spec).flat_map(|spec| &spec.init_containers).flatten();
    Ok(containers.any(|container| container.name == injection::VALIDATION_CONTAINER))
}

/// Applies the command line to what is installed. Flags that are about something else leave the profile alone.
fn update(member: &mut Member, options: &InstallProfile, request: &Request, is_new: bool) {
    let changes_managed_gateways = options.managed_gateways.is_some() || !options.managed_gateways_in.is_empty();
    let is_about_else = options.image.is_some()
        || options.platform.is_given()
        || !options.hub_addresses.is_empty()
        || changes_managed_gateways;
    if is_new || !is_about_else || !options.files.is_empty() || !options.settings.is_empty() {
        member.profile = request.profile.clone();
    }
    if let Some(image) = &options.image {
        member.image.clone_from(image);
    }
    let settings = &mut member.settings;
    if let Some(names) = &request.image_pull_secrets {
        settings.workloads.image_pull_secrets.clone_from(names);
    }
    options.platform.set_pull_secrets(&mut settings.workloads);
    if changes_managed_gateways {
        settings.managed_gateways = options.managed_gateways == Some(true);
        settings.managed_gateways_in.clone_from(&options.managed_gateways_in);
    }
    if !options.hub_addresses.is_empty() {
        settings.hub_addresses.clone_from(&options.hub_addresses);
    }
}

/// What differs, in the order in which it is changed.
struct Plan {
    crds: Vec<Change>,
    /// Applied first, because agents inject pods that wait for the CNI plugin.
    cni: Vec<Change>,
    control_plane: Vec<Change>,
    /// The revision that the agents belong to.
    revision: Option<Revision>,
    /// Applied last, because proxies need a ready agent.
    proxies: Vec<Change>,
}

impl Plan {
    /// Plans the changes. For a cluster that `is_new`, plans only what the profile adds.
    async fn of(client: &Client, member: &Member, is_new: bool) -> Result<Self> {
        let mut plan =
            Self { crds: Vec::new(), cni: Vec::new(), control_plane: Vec::new(), revision: None, proxies: Vec::new() };
        if !is_new {
            plan.crds = changes::of_applying(client, &crds::own(client).await?).await?;
            let control_plane = apply::only_served(client, member.control_plane(None)?).await?;
            let namespaces = deployed_gateways::missing_namespaces(client, &member.settings).await?;
            plan.control_plane = changes::of_applying(client, &[namespaces, control_plane].concat()).await?;
            plan.proxies = changes::of_applying(client, &member.proxies()?).await?;
        }
        let objects = member.profile_objects()?;
        plan.proxies.extend(missing_namespaces(client, &objects).await?);
        let is_of_cni =
            |it: &Change| it.object.name == CNI_NAMESPACE || it.object.namespace.as_deref() == Some(CNI_NAMESPACE);
        let (cni, others) = changes::of_applying(client, &objects).await?.into_iter().partition(is_of_cni);
        plan.cni = cni;
        plan.proxies.extend::<Vec<_>>(others);
        plan.proxies.extend(changes::of_pruning(client, &objects).await?);
        plan.proxies.extend(deployed_gateways::surplus_roles(client, &member.settings).await?);
        Ok(plan)
    }

    /// The other agents, and all proxies, stay as they are. Pods are sent to the new agents once these are ready.
    async fn of_revision(client: &Client, member: &Member, revision: &Revision) -> Result<Self> {
        let control_plane = [member.record_and_roles()?, member.agents_of(revision)?].concat();
        let control_plane = apply::only_served(client, control_plane).await?;
        Ok(Self {
            crds: changes::of_applying(client, &crds::own(client).await?).await?,
            control_plane: changes::of_applying(client, &control_plane).await?,
            cni: Vec::new(),
            revision: Some(revision.clone()),
            proxies: changes::of_applying(client, &member.webhooks()?).await?,
        })
    }

    /// It has another address then, of which the cluster's DNS must learn.
    fn creates_dns_service(&self) -> bool {
        self.control_plane.iter().any(|it| it.action == Action::Create && it.object.title() == "Service dns")
    }

    /// The changes to display. The installation record is omitted because it repeats the other objects.
    fn shown(&self) -> impl Iterator<Item = &Change> {
        let control_plane = self.control_plane.iter().filter(|change| change.object.name != Member::RECORD.0);
        self.crds.iter().chain(&self.cni).chain(control_plane).chain(&self.proxies)
    }

    fn show(&self, format: Format, member: &Member, new_in: Option<&String>) -> Result<()> {
        if let Some(context) = new_in {
            let cluster = &member.cluster;
            note(&format!(
                "{context} is not in a mesh: it joins as {cluster}, using a hub on the same cluster that is \
                 installed if necessary"
            ));
        }
        if format.is_document() {
            return output::document(format, &self.shown().collect::<Vec<_>>());
        }
        if self.shown().next().is_none() && new_in.is_none() {
            note("nothing differs");
        }
        output::text(&self.shown().map(|change| format!("{change}\n")).collect::<String>())
    }

    async fn execute(&self, client: &Client, member: &Member, deadline: Instant) -> Result<()> {
        changes::execute(client, &self.crds).await?;
        crds::until_served(client, &self.crds.iter().map(|change| change.object.clone()).collect::<Vec<_>>()).await?;
        changes::execute(client, &self.cni).await?;
        if member.profile.cni.enabled {
            wait::until_ready(client, &["cni"], deadline).await?;
        }
        changes::execute(client, &self.control_plane).await?;
        wait::until_ready(client, &[&injection::agent_name(self.revision.as_ref())], deadline).await?;
        let deadline = deadline + wait::until_safe_to_update(client, "gateway").await?;
        changes::execute(client, &self.proxies).await?;
        join::until_proxies_are_ready(client, member, deadline).await
    }
}

/// They are the operator's: made once, never changed or deleted. Mesh-wide policies are in the root namespace.
async fn missing_namespaces(client: &Client, objects: &[Object]) -> Result<Vec<Change>> {
    let names = objects.iter().filter_map(|object| object.namespace.as_deref()).chain([ROOT_NAMESPACE]);
    let is_ours = |name: &&str| objects.iter().any(|it| it.resource.kind == "Namespace" && it.name == *name);
    let missing = changes::missing_namespaces(client, names.filter(|name| !is_ours(name)).collect_tree()).await?;
    Ok(missing.into_iter().map(|object| Change::new(Action::Create, object)).collect())
}

fn is_confirmed(context: &str) -> Result<bool> {
    if !std::io::stdin().is_terminal() {
        return Ok(true);
    }
    note(&format!("apply this to {context}? (y/N)"));
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(["y", "yes"].contains(&answer.trim().to_ascii_lowercase().as_str()))
}

fn refuse_other_names(member: &Member, request: &Request, is_new: bool) -> Result<()> {
    if let Some(wanted) = request.cluster.as_ref().filter(|wanted| **wanted != member.cluster) {
        let what =
            format!("spec.values.global.multiCluster.clusterName: this cluster is {}, not {wanted}", member.cluster);
        return Err(Hint::error(what, "a member cluster cannot be renamed; check that --context is correct"));
    }
    if request.mesh_id.is_some() && !is_new {
        note("warning: spec.values.global.meshID has no effect on a member\nhint: the mesh ID is set by the hub");
    }
    Ok(())
}

/// What `join-cluster` would install without options.
async fn new_member(client: &Client, facts: &Facts, context: &str, request: &Request) -> Result<Member> {
    if Api::<Deployment>::namespaced(client.clone(), SYSTEM_NAMESPACE)
        .get_opt("agent")
        .await
        .map_err(explain)?
        .is_some()
    {
        let hint = "run the cluster's `hubctl join-cluster` command again, with the same options";
        return Err(Hint::error("the cluster has an agent, but no record of how it was installed", hint));
    }
    let of_context = || ClusterName::new(context.strip_prefix("kind-").unwrap_or(context)).ok();
    let cluster = request.cluster.clone().or_else(of_context).ok_or_else(|| {
        let hint = "set a name with --set values.global.multiCluster.clusterName=NAME";
        Hint::error(format!("the context name {context:?} is not a valid cluster name"), hint)
    })?;
    // Whether a cluster joins a mesh or begins one is not for a default to decide.
    if Home::of_context(context)?.installation()?.is_none() && !matches!(home::operator(), Ok(None)) {
        let hint = format!(
            "join the cluster first with `hubctl token create --cluster {cluster} | sh`, or create another mesh \
             with `hubctl install hub`"
        );
        return Err(Hint::error("the cluster is not in a mesh, and a hub is running on another cluster", hint));
    }
    let gateways = join::gateways(facts, GatewayOptions::default())?;
    Ok(Member { gateways, defaults: facts.platform.defaults(), ..Member::new(cluster, IMAGE.to_owned()) })
}

/// `install hub`, `token create` and `join-cluster`, all for one cluster.
async fn start_mesh(
    context: &Context,
    (client, name): (&Client, &str),
    member: &Member,
    request: &Request,
    options: &InstallProfile,
) -> Result<()> {
    let install = || InstallOptions {
        image: Some(member.image.clone()),
        platform: PlatformOptions::default(),
        skip_preflight: options.skip_preflight,
        dry_run: false,
        helm_values: false,
        timeout: options.timeout,
    };

    let home = Home::of_context(name)?;
    let earlier = home.installation()?;
    let of_hub = HubSettings {
        workloads: member.settings.workloads.clone(),
        service: member.settings.gateway_service.clone(),
        ..HubSettings::default()
    };
    // Reserved addresses are those of the gateways.
    let of_hub = earlier
        .is_none()
        .then(|| HubSettings { service: ServiceOptions { per_pod: Vec::new(), ..of_hub.service }, ..of_hub });
    let mesh_id = request.mesh_id.clone().or(earlier.map(|hub| hub.mesh_id));
    let hub = InstallHub {
        context: name.to_owned(),
        mesh_id: mesh_id.map_or_else(|| InstallHub::MESH_ID.to_owned(), |id| id.to_string()),
        voters: None,
        addresses: Vec::new(),
        join_addresses: Vec::new(),
        service_type: None,
        storage_class: None,
        install: install(),
    };
    Box::pin(super::install::hub(&Context { output: Format::Table, ..context.clone() }, hub, of_hub)).await?;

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
        no_dns: false,
        keep_on_failure: false,
        from_backup: None,
        allow_unaccepted: false,
        install: install(),
    };
    let files = join::Files { values: Some(member.settings.clone().into()), backup: None };
    Box::pin(join::on_kubernetes(context, client, join, files)).await.map(drop)
}
