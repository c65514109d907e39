//! `hubctl install hub`.
//!
//! The hub's root is made here, on the operator's machine. Its files are in place before anything is applied:
//! a cluster never runs a hub whose root was lost on the way.

use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_client::{InitRequest, Member, OperatorCredential, RootDirectory};
use identity::files;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Secret;
use kube::Client;
use kube::api::Api;
use mesh::model::MeshId;
use tokio::time::Instant;

use crate::cli::{IMAGE, InstallHub};
use crate::context::Context;
use crate::hub_nodes::places;
use crate::kubernetes::charts::{self, HubValues};
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::home::{Address, Home, HubInstallation, other_nodes};
use crate::kubernetes::manifests::{HUB_NAMESPACE, Hub, ServiceType, hub_secret_name};
use crate::kubernetes::object::to_yaml;
use crate::kubernetes::preflight::{self, Facts};
use crate::kubernetes::settings::HubSettings;
use crate::kubernetes::{apply, hub_address, hub_move, hub_plan, hub_restart, neighbours, values_file, wait};
use crate::output::{self, note};

/// The value of `--address` that stands for the addresses of the hub's Services or nodes.
const AUTO: &str = "auto";

/// `given` replaces the settings of `--values`.
pub(super) async fn hub(context: &Context, options: InstallHub, given: Option<HubSettings>) -> Result<u8> {
    let given = given.map_or_else(|| options.install.platform.read(), |settings| Ok(Some(settings.into())))?;
    let client = connect(&options.context).await?;
    if !options.install.helm_values {
        neighbours::refuse_helm(&client, "hub", "change it with `helm upgrade`; --helm-values prints its values")
            .await?;
    }
    let cluster_uid = hub_plan::cluster_uid(&client).await?;
    let hosting = Home::hosted_on(&options.context, &cluster_uid, places::home_of(context).ok())?;
    let home = hosting.as_ref().map_or_else(|| Home::of_context(&options.context), |(home, _)| Ok(home.clone()))?;
    let deadline = Instant::now() + Duration::from_secs(options.install.timeout);
    let earlier = earlier(&client, &home, hosting.map(|(_, record)| record), &cluster_uid, &options).await?;

    let facts = Facts::gather(&client).await?;
    let is_new = earlier.is_none();
    let mut installation = match earlier {
        Some(installation) => installation,
        None => new_installation(&client, &home, (cluster_uid, &facts), &options).await?,
    };
    values_file::apply(given, &mut installation.settings)?;
    options.install.platform.set_pull_secrets(&mut installation.settings.workloads);
    installation.settings.check()?;
    let voters = if is_new { voter_count(&options)?.unwrap_or(1) } else { installation.voters.len() as u64 };
    let has_new_type = options.service_type.is_some_and(|wanted| wanted != installation.service_type);
    installation.service_type = options.service_type.unwrap_or(installation.service_type);
    let obstacles = preflight::of_hub(&facts, &installation, voters, is_new);
    preflight::report(&facts, obstacles, options.install.skips_preflight())?;

    let before = installation.voters.clone();
    if is_new || has_new_type || !options.addresses.is_empty() {
        installation.voters = addresses(&client, (&installation, &facts), &options, voters, deadline).await?;
        hub_address::set_join_addresses(&mut installation.voters, &options.join_addresses)?;
    }

    if !is_new && !options.install.skips_preflight() {
        hub_restart::check(&client, &home, &installation).await?;
    }
    if is_new {
        make_files(&home, &installation)?;
    } else if !options.install.dry_run {
        if installation.voters != before {
            adopt_addresses(&client, &home, &installation, &options, deadline).await?;
        }
        home.save(&installation)?;
    }
    let hub = hub_plan::plan(&home, &installation)?;
    if options.install.helm_values {
        let mut keys = hub.namespace_and_keys()?;
        // An operator may keep the root of an existing hub offline.
        match RootDirectory::new(home.path(), &installation.mesh_id).issuer() {
            Ok(root) => keys.push(Hub::root_key(root.key_pem())?),
            Err(error) => note(&format!("warning: the root key for certificate renewal was not stored: {error}")),
        }
        apply::apply(&client, &keys).await?;
        output::bytes(charts::to_yaml(&HubValues::new(&hub))?.as_bytes())?;
        note(&format!(
            "{HUB_NAMESPACE} has the hub's keys; back up the hub's root, which is in {}",
            home.path().display()
        ));
        return Ok(0);
    }
    let objects = hub.objects()?;
    if options.install.dry_run {
        output::bytes(to_yaml(&objects)?.as_bytes())?;
        note(&format!("nothing was applied; the operator's credential for this hub is {}", home.operator().display()));
        return Ok(0);
    }

    let deadline = deadline + wait::until_safe_to_update(&client, "hub").await?;
    apply::apply(&client, &objects).await?;
    let deadline = wait::until_ready(&client, &["hub"], deadline).await?;
    let operator = hub_move::operator_at(&home, &installation)?;
    let running = hub_move::until_it_answers(&home, &operator, deadline).await?;
    if hub_move::advertise(&running, &installation).await? {
        note(&format!(
            "the hub has moved, and connected agents have its new addresses. For a cluster that can no longer reach the \
             old ones, run `hubctl install --context <context> --hub-address {}`",
            hub_move::operator_at_all(&home, &installation)?.api_addresses.join(",")
        ));
    }

    note_other_images(&home, &installation)?;
    super::certificates::enable_renewal(home.path()).await;
    if context.output.is_document() {
        output::document(context.output, &installation)?;
    }
    note(&format!(
        "the hub of mesh {:?} is running; hubctl reads the operator's credential from:",
        installation.mesh_id.as_str()
    ));
    note(&format!("  {}", home.operator().display()));
    note(
        "the ca/ directory next to it has the hub's root key. Anyone with that key can impersonate the hub, so keep \
         a backup that only you can read",
    );
    note("run `hubctl token create --cluster <name>` to get the command that joins a cluster");
    Ok(0)
}

/// What was installed from here before, if the options do not contradict it. The files of a cluster that is gone are set
/// aside.
async fn earlier(
    client: &Client,
    home: &Home,
    record: Option<HubInstallation>,
    cluster_uid: &str,
    options: &InstallHub,
) -> Result<Option<HubInstallation>> {
    let Some(mut earlier) = record else { return Ok(None) };
    // A hub that also has nodes elsewhere still needs its files, so they must not be set aside.
    let is_spread = earlier.location.is_some() || !earlier.other_nodes.is_empty() || home.installations()?.len() > 1;
    if is_spread && earlier.cluster_uid != cluster_uid {
        return Err(has_no_nodes(&options.context));
    }

    if earlier.cluster_uid != cluster_uid {
        let retired = home.retire(&earlier.cluster_uid)?;
        note(&format!(
            "{} previously referred to a different cluster; the files of that cluster's hub are in {}",
            options.context,
            retired.display()
        ));
        return Ok(None);
    }

    hub_plan::adopt_running(client, &mut earlier).await?;
    // The hub may have been moved by a command that used another copy of the hub directory.
    let is_own = |address: &String| earlier.voters.iter().any(|voter| voter.api == *address);
    let knows_others = OperatorCredential::load(&home.operator()).is_ok_and(|it| !it.api_addresses.iter().all(is_own));
    if is_spread || knows_others || !earlier.other_nodes.is_empty() {
        match hub_move::members(home, &earlier).await {
            Some(members) if !earlier.is_member(1, &members) => return Err(has_no_nodes(&options.context)),
            Some(members) => earlier.other_nodes = other_nodes(&members.nodes, &earlier.location),
            None => {}
        }
    }
    if earlier.voters.is_empty() {
        return Err(has_no_nodes(&options.context));
    }

    contradiction(&earlier, options)?;
    // Values describe what runs; Helm upgrades it.
    if !options.install.helm_values || options.install.image.is_some() {
        earlier.image = options.install.image_after(&earlier.image);
    }
    Ok(Some(earlier))
}

fn has_no_nodes(context: &str) -> anyhow::Error {
    Hint::error(
        format!("the hub runs elsewhere, and has no node in the cluster of {context}"),
        format!("add one with `hubctl hub add --on {context}`; `hubctl hub status` shows where the nodes are"),
    )
}

/// Prints the upgrade command for each other cluster whose hub nodes have a different image. Each cluster is upgraded
/// by a separate command, so that only one node restarts at a time.
fn note_other_images(home: &Home, installation: &HubInstallation) -> Result<()> {
    let HubInstallation { mesh_id, image, .. } = installation;
    let is_other = |it: &HubInstallation| it.location != installation.location && !it.voters.is_empty();
    for other in home.installations()?.into_iter().filter(|it| is_other(it) && it.image != *image) {
        note(&format!(
            "the nodes in {context} have the image {}; next, run `hubctl install hub --context {context} --mesh-id \
             {mesh_id} --image {image}`",
            other.image,
            context = other.context
        ));
    }
    Ok(())
}

/// Finds a setting that a repeated installation cannot change.
fn contradiction(earlier: &HubInstallation, options: &InstallHub) -> Result<()> {
    let voters = earlier.voters.len() as u64;
    let differs = |what: String| Err(Hint::error(what, "`hubctl uninstall --hub` removes the hub with all its data"));
    if earlier.mesh_id.as_str() != options.mesh_id {
        return differs(format!(
            "the cluster runs the hub of mesh {}, not of mesh {}",
            earlier.mesh_id, options.mesh_id
        ));
    }
    if let Some(wanted) = voter_count(options)?.filter(|wanted| *wanted != voters) {
        let hint = "omit --voters; use `hubctl hub add` and `hubctl hub remove` to change the number of voters";
        return Err(Hint::error(format!("the hub has {voters} voters, not {wanted}"), hint));
    }
    if options.storage_class.is_some() && options.storage_class != earlier.storage_class {
        return differs("the hub was installed with a different --storage-class".to_owned());
    }
    Ok(())
}

fn voter_count(options: &InstallHub) -> Result<Option<u64>> {
    options.voters.as_deref().map(str::parse).transpose().context("--voters")
}

/// An installation that has no addresses yet.
async fn new_installation(
    client: &Client,
    home: &Home,
    (cluster_uid, facts): (String, &Facts),
    options: &InstallHub,
) -> Result<HubInstallation> {
    let sets: Api<StatefulSet> = Api::namespaced(client.clone(), HUB_NAMESPACE);
    // Before `helm install` and after `helm uninstall` there are keys without pods.
    let key = Api::<Secret>::namespaced(client.clone(), HUB_NAMESPACE).get_metadata_opt(&hub_secret_name(1)).await;
    if key.map_err(explain)?.is_some() || sets.get_opt("hub").await.map_err(explain)?.is_some() {
        let hint = format!(
            "copy the directory {} from the machine that installed the hub, or remove the hub with `hubctl \
             uninstall --hub`",
            home.path().display()
        );
        return Err(Hint::error("the cluster already has a hub, which was not installed from this machine", hint));
    }

    let mesh_id = MeshId::new(options.mesh_id.clone()).context("--mesh-id")?;
    let has_addresses = !options.addresses.is_empty() && options.addresses != [AUTO];
    let service_type = if has_addresses { ServiceType::NodePort } else { hub_address::service_type(&facts.nodes) };
    Ok(HubInstallation {
        context: options.context.clone(),
        cluster_uid,
        location: None,
        mesh_id,
        image: options.install.image_after(IMAGE),
        service_type,
        storage_class: options.storage_class.clone(),
        voters: Vec::new(),
        node_ids: [].into(),
        other_nodes: [].into(),
        settings: HubSettings::default(),
        defaults: facts.platform.defaults(),
    })
}

/// Finds out where the hub will be reached.
async fn addresses(
    client: &Client,
    (installation, facts): (&HubInstallation, &Facts),
    options: &InstallHub,
    voters: u64,
    deadline: Instant,
) -> Result<Vec<Address>> {
    if !options.addresses.is_empty() && options.addresses != [AUTO] {
        return hub_address::given(&options.addresses, voters);
    }
    match installation.service_type {
        ServiceType::NodePort => hub_address::at_nodes(&facts.nodes, voters),
        ServiceType::LoadBalancer if options.install.dry_run || options.install.helm_values => Err(Hint::error(
            "load balancer addresses are not known until the load balancers exist",
            "pass the addresses with --address, or use --service-type node-port",
        )),
        ServiceType::LoadBalancer => hub_plan::load_balancers(client, installation, voters, deadline).await,
    }
}

/// Gives the operator's credential the new addresses. A hub that runs must answer there first, so that a typo reaches no agent.
async fn adopt_addresses(
    client: &Client,
    home: &Home,
    installation: &HubInstallation,
    options: &InstallHub,
    deadline: Instant,
) -> Result<()> {
    let operator = hub_move::operator_at(home, installation)?;
    if !options.install.helm_values && wait::states(client, &["hub"]).await?.iter().all(|state| state.ready) {
        hub_plan::apply_services(client, installation, installation.voters.len() as u64).await?;
        hub_move::until_it_answers(home, &operator, deadline).await.context("the hub keeps its addresses")?;
    }
    Ok(hub_move::operator_at_all(home, installation)?.save(&home.operator())?)
}

/// All files or none: a root without its record would be taken for no installation.
fn make_files(home: &Home, installation: &HubInstallation) -> Result<()> {
    let path = home.path();
    let parent = path.parent().context("the directory of the credential has no parent")?;
    files::create_private_dir(parent)?;
    let temporary = parent.join(format!(".new-{}", identity::hex(&identity::random::<8>()?)));
    let made = fill(&temporary, installation).and_then(|()| {
        std::fs::rename(&temporary, path).with_context(|| format!("{} cannot be created", path.display()))
    });
    if made.is_err() {
        let _ = std::fs::remove_dir_all(&temporary);
    }
    made
}

fn fill(directory: &std::path::Path, installation: &HubInstallation) -> Result<()> {
    let member = |(id, address): (u64, &Address)| Member {
        id,
        api: address.api.clone(),
        join: address.join.clone(),
        advertised: None,
    };
    let members = (1..).zip(&installation.voters).map(member).collect();
    files::create_private_dir(directory)?;
    hub_client::init(&InitRequest { mesh_id: installation.mesh_id.clone(), dir: directory.to_owned(), members })?;
    Home::at(directory.to_owned()).save(installation)
}
