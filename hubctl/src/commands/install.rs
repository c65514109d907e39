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
use crate::consent::Proposal;
use crate::context::Context;
use crate::hub_nodes::places;
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::home::{Address, Home, HubInstallation, other_nodes};
use crate::kubernetes::manifests::{HUB_NAMESPACE, Hub, ServiceType, hub_secret_name, voter_services};
use crate::kubernetes::object::{Object, to_yaml};
use crate::kubernetes::preflight::{self, Facts};
use crate::kubernetes::settings::HubSettings;
use crate::kubernetes::values::{self, HubValues, Patch, without_nulls};
use crate::kubernetes::{apply, changes, hub_address, hub_move, hub_plan, hub_restart, neighbours, risks, wait};
use crate::output::{self, note};

/// The value of `--address` that stands for the addresses of the hub's Services or nodes.
const AUTO: &str = "auto";

/// `patches` come before the files of `--values`.
pub(super) async fn hub(context: &Context, options: InstallHub, mut patches: Vec<Patch>) -> Result<u8> {
    patches.extend(options.install.platform.read()?);
    patches.push(options.patch());

    let client = connect(&options.context).await?;
    if !options.install.helm_values {
        neighbours::refuse_helm(&client, "hub", "change it with `helm upgrade`; --helm-values prints its values")
            .await?;
    }
    let cluster_uid = hub_plan::cluster_uid(&client).await?;
    let hosting = Home::hosted_on(&options.context, &cluster_uid, places::home_of(context).ok())?;
    let home = hosting.as_ref().map_or_else(|| Home::of_context(&options.context), |(home, _)| Ok(home.clone()))?;
    let earlier = earlier(&client, &home, hosting.map(|(_, record)| record), &cluster_uid, &options).await?;

    let facts = Facts::gather(&client).await?;
    let mut installation = match &earlier {
        Some(installation) => installation.clone(),
        None => new_installation(&client, &home, (cluster_uid, &facts), &options).await?,
    };
    let values = configure(&mut installation, earlier.as_ref(), &facts, &patches, &options)?;
    let voters = earlier.as_ref().map_or(new_voters(&options)?, |it| it.voters.len() as u64);
    let obstacles = preflight::of_hub(&facts, &installation, voters, earlier.is_none());
    preflight::report(&facts, obstacles, options.install.skips_preflight())?;

    // The address of a load balancer is known only once its Service is applied, so the operator must agree first.
    let needs_addresses = earlier.as_ref().is_none_or(|it| it.service_type != installation.service_type);
    let needs_addresses = needs_addresses || !options.addresses.is_empty();
    let known = needs_addresses.then(|| known_addresses(&installation, &facts, &options, voters)).transpose()?;
    if let Some(Some(addresses)) = &known {
        installation.voters.clone_from(addresses);
        hub_address::set_join_addresses(&mut installation.voters, &options.join_addresses)?;
    }

    if earlier.is_some() && !options.install.skips_preflight() {
        hub_restart::check(&client, &home, &installation).await?;
    }
    let proposal = Box::pin(proposal(&client, &facts, &home, earlier.as_ref(), &installation, &options)).await?;
    let is_approved = proposal.is_approved(options.install.consent())?;

    let deadline = Instant::now() + Duration::from_secs(options.install.timeout);
    if known == Some(None) {
        installation.voters = hub_plan::load_balancers(&client, &installation, voters, deadline).await?;
        hub_address::set_join_addresses(&mut installation.voters, &options.join_addresses)?;
    }
    match &earlier {
        None => make_files(&home, &installation)?,
        Some(earlier) if is_approved => {
            if installation.voters != earlier.voters {
                adopt_addresses(&client, &home, &installation, &options, deadline).await?;
            }
            home.save(&installation)?;
        }
        Some(_) => {}
    }

    if options.install.helm_values {
        prepare_for_helm(&client, &home, &installation, values).await
    } else if is_approved {
        Box::pin(roll_out(context, &client, &home, &installation, deadline)).await
    } else {
        output::bytes(to_yaml(&hub_plan::objects(&home, &installation)?)?.as_bytes())?;
        note(&format!("the operator's credential for this hub is {}", home.operator().display()));
        Ok(0)
    }
}

/// Applies the files and flags to an installation, and returns its values.
fn configure(
    installation: &mut HubInstallation,
    earlier: Option<&HubInstallation>,
    facts: &Facts,
    patches: &[Patch],
    options: &InstallHub,
) -> Result<HubValues> {
    // Values for Helm describe what runs, because Helm upgrades it.
    if !options.install.helm_values {
        installation.image = options.install.image_after(&installation.image);
    }
    if options.install.platform.reset_values {
        installation.settings = HubSettings::default();
    }

    let values = HubValues::patch(installation, default_type(facts, options), patches, options.install.installer())?;
    match earlier {
        Some(earlier) => contradiction(earlier, installation, options)?,
        None => installation.settings.service.keep_internal_on(&facts.platform.load_balancers, &[].into()),
    }
    Ok(values)
}

/// A hub at addresses of the operator gets node ports.
fn default_type(facts: &Facts, options: &InstallHub) -> ServiceType {
    if has_addresses(options) { ServiceType::NodePort } else { hub_address::service_type(&facts.nodes) }
}

/// How many nodes a new hub gets.
fn new_voters(options: &InstallHub) -> Result<u64> {
    Ok(voter_count(options)?.unwrap_or(1))
}

fn has_addresses(options: &InstallHub) -> bool {
    !options.addresses.is_empty() && options.addresses != [AUTO]
}

/// What the command changes. Helm shows its own changes, but the stored values change now.
async fn proposal(
    client: &Client,
    facts: &Facts,
    home: &Home,
    earlier: Option<&HubInstallation>,
    installation: &HubInstallation,
    options: &InstallHub,
) -> Result<Proposal> {
    let mut proposal = Proposal { place: options.context.clone(), ..Proposal::default() };
    if let Some(earlier) = earlier {
        let [before, after] = [earlier, installation].map(|it| without_nulls(&HubValues::of(it)));
        proposal.risks = risks::of_values(&before?, &after?);
    }

    match earlier {
        _ if options.install.helm_values => {}
        Some(_) => {
            let mut changes = changes::of_applying(client, &hub_plan::objects(home, installation)?).await?;
            changes.retain(|change| change.object.name != hub_plan::RECORD.0);
            proposal.changes = changes.iter().map(ToString::to_string).collect();
            let services = hub_plan::services(client).await?;
            proposal.risks.extend(risks::of_changes(changes.iter(), &services, &facts.platform.load_balancers));
        }
        None => {
            let voters = new_voters(options)?;
            let services =
                voter_services(installation.service_type, &installation.effective_settings().service, voters);
            proposal.changes = vec![format!("+ the hub of mesh {} in {HUB_NAMESPACE}", installation.mesh_id)];
            proposal.changes.extend(risks::exposed(&services.iter().map(Object::new).collect::<Result<Vec<_>>>()?));
        }
    }
    Ok(proposal)
}

/// Applies what the chart does not have, so that no key is among its values, and prints the values.
async fn prepare_for_helm(
    client: &Client,
    home: &Home,
    installation: &HubInstallation,
    values: HubValues,
) -> Result<u8> {
    let hub = hub_plan::plan(home, installation)?;
    let mut objects = hub.namespace_and_keys()?;
    objects.push(hub_plan::record(installation)?);
    // An operator may keep the root of an existing hub offline.
    match RootDirectory::new(home.path(), &installation.mesh_id).issuer() {
        Ok(root) => objects.push(Hub::root_key(root.key_pem())?),
        Err(error) => note(&format!("warning: the root key for certificate renewal was not stored: {error}")),
    }
    apply::apply(client, &objects).await?;

    output::bytes(values::to_yaml(&HubValues::for_helm(&hub, Some(values)))?.as_bytes())?;
    note(&format!("{HUB_NAMESPACE} has the hub's keys; back up the hub's root, which is in {}", home.path().display()));
    Ok(0)
}

async fn roll_out(
    context: &Context,
    client: &Client,
    home: &Home,
    installation: &HubInstallation,
    deadline: Instant,
) -> Result<u8> {
    let deadline = deadline + wait::until_safe_to_update(client, "hub").await?;
    apply::apply(client, &hub_plan::objects(home, installation)?).await?;
    let deadline = wait::until_ready(client, &["hub"], deadline).await?;

    let operator = hub_move::operator_at(home, installation)?;
    let running = hub_move::until_it_answers(home, &operator, deadline).await?;
    if hub_move::advertise(&running, installation).await? {
        note(&format!(
            "the hub has moved, and connected agents have its new addresses. For a cluster that can no longer reach the \
             old ones, run `hubctl install --context <context> --hub-address {}`",
            hub_move::operator_at_all(home, installation)?.api_addresses.join(",")
        ));
    }

    note_other_images(home, installation)?;
    super::certificates::enable_renewal(home.path()).await;
    if context.output.is_document() {
        output::document(context.output, installation)?;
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

/// What was installed from here before. The files of a cluster that is gone are set aside.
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
    let image = &installation.image;
    let is_other = |it: &HubInstallation| it.location != installation.location && !it.voters.is_empty();
    for other in home.installations()?.into_iter().filter(|it| is_other(it) && it.image != *image) {
        note(&format!(
            "the nodes in {context} have the image {}; next, run `hubctl install hub --context {context} --image {image}`",
            other.image,
            context = other.context
        ));
    }
    Ok(())
}

/// Finds a setting that a repeated installation cannot change.
fn contradiction(earlier: &HubInstallation, wanted: &HubInstallation, options: &InstallHub) -> Result<()> {
    let voters = earlier.voters.len() as u64;
    let differs = |what: String| Err(Hint::error(what, "omit the setting, which cannot change, or check --context"));
    if earlier.mesh_id != wanted.mesh_id {
        return differs(format!(
            "the cluster runs the hub of mesh {}, not of mesh {}",
            earlier.mesh_id, wanted.mesh_id
        ));
    }
    if let Some(wanted) = voter_count(options)?.filter(|wanted| *wanted != voters) {
        let hint = "omit --voters; use `hubctl hub add` and `hubctl hub remove` to change the number of voters";
        return Err(Hint::error(format!("the hub has {voters} voters, not {wanted}"), hint));
    }
    if wanted.storage_class != earlier.storage_class {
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

    Ok(HubInstallation {
        context: options.context.clone(),
        cluster_uid,
        location: None,
        mesh_id: MeshId::new(InstallHub::MESH_ID)?,
        image: IMAGE.to_owned(),
        service_type: default_type(facts, options),
        storage_class: None,
        voters: Vec::new(),
        node_ids: [].into(),
        other_nodes: [].into(),
        settings: HubSettings::default(),
        defaults: facts.platform.defaults(),
    })
}

/// Where the hub will be reached. `None` if that is known only once its load balancers exist.
fn known_addresses(
    installation: &HubInstallation,
    facts: &Facts,
    options: &InstallHub,
    voters: u64,
) -> Result<Option<Vec<Address>>> {
    if has_addresses(options) {
        return hub_address::given(&options.addresses, voters).map(Some);
    }
    match installation.service_type {
        ServiceType::NodePort => hub_address::at_nodes(&facts.nodes, voters).map(Some),
        ServiceType::LoadBalancer if options.install.dry_run || options.install.helm_values => Err(Hint::error(
            "load balancer addresses are not known until the load balancers exist",
            "pass the addresses with --address, or use --service-type node-port",
        )),
        ServiceType::LoadBalancer => Ok(None),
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
