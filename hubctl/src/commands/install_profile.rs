//! `hubctl install`: changes a cluster as a profile, IstioOperator files, `--set` and values describe.

mod files;
mod new_mesh;

use std::time::Duration;

use anyhow::Result;
use config::mesh_config::ROOT_NAMESPACE;
use hint::Hint;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Client;
use kube::api::Api;
use tokio::time::Instant;

use self::files::Files;
use super::configure;
use crate::cli::InstallProfile;
use crate::consent::Proposal;
use crate::context::Context;
use crate::kubernetes::client::{connect, current_context, explain};
use crate::kubernetes::manifests::Member;
use crate::kubernetes::member_plan::MemberPlan;
use crate::kubernetes::member_record::{installed_member, recorded_member};
use crate::kubernetes::preflight::Facts;
use crate::kubernetes::profile::{self, Base, Request};
use crate::kubernetes::values::{self, ClusterValues, Installer, Part};
use crate::kubernetes::{changes, cluster_dns, neighbours};
use crate::output::{self, note};
use crate::selection::Mesh;

/// What the cluster is to become.
struct Target {
    member: Member,
    values: ClusterValues,
    /// What the IstioOperator says.
    request: Request,
}

pub(super) async fn run(context: &Context, options: InstallProfile) -> Result<u8> {
    let files = Files::read(&options)?;
    let name = context_name(context)?;
    let client = connect(&name).await?;
    neighbours::refuse_helm(&client, "agent", "change it with `helm upgrade`").await?;

    let facts = Facts::gather(&client).await?;
    let installed = installed_member(&client).await?;
    if let Some((revision, image)) = options.revision.clone().zip(options.image.clone()) {
        let hint = "install it without a revision first";
        let mut member =
            installed.ok_or_else(|| Hint::error("--revision: the cluster is not a member of a mesh", hint))?;
        member.revisions.insert(revision.clone(), image);

        let plan = MemberPlan::of_revision(&client, &member, &revision).await?;
        if is_approved(context, &plan, Proposal { place: name, ..Proposal::default() }, &options)? {
            apply(&client, &facts, &plan, &member, &options).await?;
        }
        return Ok(0);
    }

    let base = match &installed {
        Some(member) => member.clone(),
        None => new_mesh::member(context, (&client, &name), &facts, &files, &options).await?,
    };
    let Target { member, values, request } =
        Box::pin(target(&client, &facts, base, installed.is_none(), &files, &options)).await?;
    if options.helm_values {
        output::bytes(values::to_yaml(&values.for_helm(&member, None))?.as_bytes())?;
        return Ok(0);
    }

    Box::pin(crate::gateway_health::warn_of_losses(&client, &member.settings)).await;
    let mut proposal = Proposal { place: name.clone(), ..Proposal::default() };
    let mut plan = if installed.is_some() {
        let plan = Box::pin(plan(&client, &member)).await?;
        proposal.risks = plan.risks(&client, &facts.platform, installed.as_ref(), &member).await?;
        plan
    } else {
        proposal.changes.push(format!(
            "{name} is not in a mesh: it joins as {}, using a hub on the same cluster that is installed if necessary",
            member.cluster
        ));
        MemberPlan::of_profile(&client, &member).await?
    };
    if !is_approved(context, &plan, proposal, &options)? {
        return Ok(0);
    }

    if installed.is_none() {
        Box::pin(new_mesh::start(context, (&client, &name), &member, request.mesh_id, &options)).await?;
        plan = Box::pin(self::plan(&client, &member)).await?;
    }
    apply(&client, &facts, &plan, &member, &options).await.map(|()| 0)
}

/// The one context after `--context`, or else the current one.
fn context_name(context: &Context) -> Result<String> {
    let name = match context.options().contexts.as_slice() {
        [] => current_context()?,
        [one] => one.clone(),
        _ => return Err(Hint::error("--context names several clusters", "install on one cluster at a time")),
    };

    let named = context.options().named_contexts();
    if !named.is_empty() && !named.contains(&name) {
        let message = format!("ISTHMUS_CONTEXT does not name the current context {name}");
        return Err(Hint::error(message, "select the cluster with --context"));
    }

    let selected = &context.mesh()?.identity;
    let is_of_another = |mesh: &Mesh| mesh.has_context(&name) && mesh.identity.is_other(selected);
    if named.is_empty() && context.known_meshes().iter().any(is_of_another) {
        let message = format!("the current context {name} belongs to another mesh than the selected one");
        return Err(Hint::error(message, "select the cluster with --context"));
    }
    Ok(name)
}

/// Applies the values, then the IstioOperator, and then the flags, and checks the result.
async fn target(
    client: &Client,
    facts: &Facts,
    mut member: Member,
    is_new: bool,
    files: &Files,
    options: &InstallProfile,
) -> Result<Target> {
    let installer = if options.helm_values { Installer::Helm } else { Installer::Hubctl };
    let reset = match (options.platform.reset_values, files.values.is_empty()) {
        (false, _) => &[][..],
        (true, true) => &[Part::Profile],
        (true, false) => &[Part::Profile, Part::Settings],
    };
    member.beside_istio = neighbours::has_istio(client).await?;
    let values = configure::Request { patches: &files.values, reset, installer }.values(&member, facts)?;
    member = values.member(&member);

    let is_first = (is_new || !reset.is_empty()) && !files.values.iter().any(|patch| patch.names("/edgeGateways"));
    let mut request = profile::read(Base { profile: &member.profile, is_first }, &files.operators, &options.settings)?;
    for (path, hint) in &request.without_effect {
        note(&format!("warning: {path} has no effect in Isthmus\nhint: {hint}"));
    }
    refuse_other_names(&member, &request, is_new)?;
    keep_unmanaged_mesh_config(client, &mut request).await?;
    if is_first || !files.operators.is_empty() || !options.settings.is_empty() {
        member.profile = request.profile.clone();
    }
    if let Some(names) = &request.image_pull_secrets {
        member.settings.workloads.image_pull_secrets.clone_from(names);
    }

    member = configure::Request { patches: &[options.patch()], reset: &[], installer }
        .values(&member, facts)?
        .member(&member);
    if is_new {
        member.keep_internal_on(&facts.platform.load_balancers);
    }
    configure::check(facts, &mut member, options.skip_preflight || options.consent.dry_run || options.helm_values)?;
    Ok(Target { member, values, request })
}

/// Mesh-wide policies are in the root namespace, so this command creates it.
async fn plan(client: &Client, member: &Member) -> Result<MemberPlan> {
    let is_in_profile = member.profile_objects()?.iter().any(|it| it.namespace.as_deref() == Some(ROOT_NAMESPACE));
    let root = changes::missing_namespaces(client, [ROOT_NAMESPACE].into_iter().filter(|_| !is_in_profile).collect());
    MemberPlan::of(client, member, None, root.await?).await
}

/// The changes are this command's output.
fn is_approved(context: &Context, plan: &MemberPlan, proposal: Proposal, options: &InstallProfile) -> Result<bool> {
    let shown = Vec::from_iter(plan.shown());
    let has_changes = !shown.is_empty() || !proposal.changes.is_empty();
    if context.output.is_document() {
        output::document(context.output, &shown)?;
    } else if has_changes {
        output::text(&String::from_iter(shown.iter().map(|change| format!("{change}\n"))))?;
    } else {
        note("nothing differs");
    }

    Proposal { always_asks: has_changes, ..proposal }.is_approved(options.consent)
}

async fn apply(
    client: &Client,
    facts: &Facts,
    plan: &MemberPlan,
    member: &Member,
    options: &InstallProfile,
) -> Result<()> {
    Box::pin(plan.execute(client, member, Instant::now() + Duration::from_secs(options.timeout))).await?;

    let forwards = plan.creates_dns_service() && !member.no_dns && !facts.dns.is_empty();
    let point = async || facts.dns.point_at_shim(client, &crate::installation::host_names(client).await?).await;
    if forwards && let Err(error) = point().await {
        cluster_dns::warn_not_forwarded(&error);
    }

    let installed = recorded_member(client).await?.map(|it| it.image);
    if let Some(other) = installed.filter(|image| *image != member.image) {
        let message = format!("another command has changed the image of {} to {other} meanwhile", member.cluster);
        return Err(Hint::error(message, "run this command again if you want its image"));
    }
    note(&format!("{} is up to date", member.cluster));
    Ok(())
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
