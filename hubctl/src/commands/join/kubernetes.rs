//! `hubctl join-cluster --context`: installs everything that a member needs. The agent joins, from inside the cluster.

use std::time::Duration;

use anyhow::Result;
use hint::Hint;
use kube::Client;
use mesh::model::{CLUSTERSET_ZONE, ClusterName, SYSTEM_NAMESPACE, TrustDomain};
use tokio::time::Instant;

use super::contact::{Arrival, Joined};
use super::steps::{self, Steps};
use super::{from_backup, own_hub, standing};
use crate::cli::JoinCluster;
use crate::commands::configure::{self, Request};
use crate::consent::Proposal;
use crate::context::Context;
use crate::kubernetes::backup::Backup;
use crate::kubernetes::manifests::{JoinSecret, Member, namespace};
use crate::kubernetes::member_plan::{self, MemberPlan};
use crate::kubernetes::member_record::{installed_member, member_name};
use crate::kubernetes::object::{Object, to_yaml};
use crate::kubernetes::preflight::Facts;
use crate::kubernetes::settings::PlatformDefaults;
use crate::kubernetes::values::{self, ClusterValues, Part, Patch};
use crate::kubernetes::{agent_secrets, apply, crds, hub_plan, neighbours, risks};
use crate::output::{self, note};
use crate::selection::Identity;

/// The contents of the files that `--values` and `--from-backup` specify.
pub(in crate::commands) struct Files {
    pub(in crate::commands) values: Vec<Patch>,
    pub(in crate::commands) backup: Option<Backup>,
}

/// What the cluster is to become.
struct Target {
    member: Member,
    /// The member as it is recorded in the cluster.
    installed: Option<Member>,
    /// The member as it is in a backup that a new cluster is restored from.
    saved: Option<Member>,
    /// Whether the cluster has no agent yet.
    is_new: bool,
    values: ClusterValues,
}

pub(in crate::commands) async fn run(
    context: &Context,
    client: &Client,
    options: JoinCluster,
    files: Files,
) -> Result<u8> {
    let join = JoinSecret {
        hub: options.hub.clone(),
        token: options.token.clone(),
        ca_hash: options.ca_hash.clone(),
        trust_domain: options.trust_domain.as_deref().map(TrustDomain::new).transpose()?,
    };
    let facts = Facts::gather(client).await?;
    let restored = match &files.backup {
        Some(backup) => backup.missing_secrets(client).await?,
        None => Vec::new(),
    };

    let mut target = Box::pin(target(client, &facts, &options, files)).await?;
    if options.install.helm_values {
        return print_helm_values(client, &target.values.for_helm(&target.member, Some(join)), restored).await;
    }

    neighbours::refuse_helm(client, "agent", "change it with `helm upgrade`; --helm-values prints values").await?;
    Box::pin(crate::gateway_health::warn_of_losses(client, &target.member.settings)).await;
    let arrival = arrival(client, &options, &target).await?;
    target.member.is_recovering = arrival == Arrival::Restored;

    let member = &target.member;
    let mut control_plane = member_plan::missing_namespaces(client, member).await?;
    control_plane.extend(apply::only_served(client, member.control_plane(Some(&join))?).await?);
    let proxies = [member.proxies()?, member.profile_objects()?].concat();
    let steps = Steps { member, dns: &facts.dns, crds: crds::own(client).await?, restored, control_plane, proxies };
    if options.install.dry_run {
        print_manifests(&steps)?;
    }

    let name = options.context.as_deref().unwrap_or_default();
    let plan = match target.is_new {
        true => None,
        false => Some(Box::pin(MemberPlan::of(client, member, Some(&join), steps.restored.clone())).await?),
    };
    let proposal = match &plan {
        Some(plan) => Proposal {
            changes: plan.shown().map(ToString::to_string).collect(),
            risks: plan.risks(client, &facts.platform, target.installed.as_ref(), member).await?,
            ..Proposal::default()
        },
        None => first_proposal(&target, &facts, &steps)?,
    };
    if !(Proposal { place: name.to_owned(), ..proposal }).is_approved(options.install.consent())? {
        return Ok(0);
    }

    let timeout = Duration::from_secs(options.install.timeout);
    let deadline = Instant::now() + timeout;
    match plan {
        Some(plan) => {
            Box::pin(plan.execute(client, member, deadline)).await?;
            steps::forward_dns(client, member, &facts.dns, Instant::now() + timeout).await;
        }
        None if options.keep_on_failure => Box::pin(steps.run(client, deadline)).await?,
        None => Box::pin(steps.run_or_undo(client, deadline)).await?,
    }

    let context = context.of_mesh("--ca-hash", Identity::of_roots([options.ca_hash.clone()]));
    Box::pin(finish(&context, (client, name), target.member, arrival)).await
}

/// Applies the files and flags to the installed, the saved or a new member, and checks the result.
async fn target(client: &Client, facts: &Facts, options: &JoinCluster, files: Files) -> Result<Target> {
    let cluster = ClusterName::new(options.name.as_str())?;
    let is_new = refuse_other_name(client, &cluster).await?.is_none();
    let installed = installed_member(client).await?;

    let patches = [files.values, vec![options.patch()?]].concat();
    let reset = if options.install.platform.reset_values { &[Part::Gateways, Part::Settings][..] } else { &[] };
    let request = Request { patches: &patches, reset, installer: options.install.installer() };

    let saved = match (&files.backup, &installed) {
        (Some(backup), None) => from_backup::saved_member(backup, &hub_plan::cluster_uid(client).await?, &patches)?,
        (Some(_), Some(_)) => {
            note("the cluster keeps its installed settings, which may be newer than the backup");
            None
        }
        (None, _) => None,
    };

    let mut new = request.default_member(cluster, facts);
    if !is_new {
        new.defaults = PlatformDefaults::default();
    }
    new.secrets_in = files.backup.map(|backup| backup.secrets_in).unwrap_or_default();
    // The new cluster may run on another platform.
    let of_backup = saved.clone().map(|saved| Member {
        defaults: new.defaults.clone(),
        secrets_in: new.secrets_in.clone(),
        ..saved
    });
    let mut base = installed.clone().or(of_backup).unwrap_or(new);
    base.image = options.install.image_after(&base.image);
    base.beside_istio = neighbours::has_istio(client).await?;

    let values = request.values(&base, facts)?;
    let mut member = values.member(&base);
    member.grant_secrets(&options.secrets_in);
    if is_new {
        member.keep_internal_on(&facts.platform.load_balancers);
    }
    if let Some(saved) = saved.as_ref().filter(|saved| saved.image != member.image) {
        note(&format!("the cluster ran {}, and gets {}; --image selects another", saved.image, member.image));
    }

    configure::check(facts, &mut member, options.install.skips_preflight())?;
    Ok(Target { member, installed, saved, is_new, values })
}

/// A first join removes nothing. It exposes something only if the cluster that it replaces was more private.
fn first_proposal(Target { member, saved, .. }: &Target, facts: &Facts, steps: &Steps<'_>) -> Result<Proposal> {
    let earlier = saved.iter().map(Member::services).collect::<Result<Vec<_>>>()?.concat();
    Ok(Proposal {
        changes: [
            vec![format!("+ the member {} in {SYSTEM_NAMESPACE}", member.cluster)],
            risks::exposed(steps.objects()),
        ]
        .concat(),
        risks: risks::of_moving(&earlier, &member.services()?, &facts.platform.load_balancers),
        ..Proposal::default()
    })
}

/// Records the cluster, and checks that it can exchange calls with the other members.
async fn finish(context: &Context, (client, name): (&Client, &str), member: Member, arrival: Arrival) -> Result<u8> {
    let cluster = member.cluster.as_str();
    let has_name = Box::pin(standing::record(client, cluster, name)).await?;
    let bundles = Box::pin(own_hub::bundles(context)).await;
    let peers = context.kubernetes_contexts().unwrap_or_default();
    Box::pin(Joined { client, cluster, context: name, arrival, bundles, peers }.check()).await?;

    if member.is_recovering {
        apply::apply(client, &[Member { is_recovering: false, ..member.clone() }.record()?]).await?;
    }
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

/// Determines whether this is a first, restored or repeated join. Call this before anything is applied, because it
/// inspects the agent's Secrets.
async fn arrival(client: &Client, options: &JoinCluster, target: &Target) -> Result<Arrival> {
    let secrets = agent_secrets::names(client).await?;
    // A failed first join never leaves a CA without a membership, so such a CA was restored by the operator.
    let has_restored_ca =
        target.is_new && secrets.contains(agent_secrets::CA) && !secrets.contains(agent_secrets::MEMBERSHIP);
    let has_failed_recovery = target.installed.as_ref().is_some_and(|installed| installed.is_recovering);

    Ok(match options.from_backup.is_some() || has_restored_ca || has_failed_recovery {
        true if options.allow_unaccepted => Arrival::RestoredWithGaps,
        true => Arrival::Restored,
        false if target.is_new => Arrival::First,
        false => Arrival::Repeated,
    })
}

/// Prints the Helm values, and applies the Secrets of a backup, because the chart has no values for them.
async fn print_helm_values(client: &Client, values: &ClusterValues, restored: Vec<Object>) -> Result<u8> {
    let applied = if restored.is_empty() { "nothing was applied" } else { "only the backup's Secrets were applied" };
    if !restored.is_empty() {
        apply::apply(client, &[vec![Object::new(&namespace(SYSTEM_NAMESPACE))?], restored].concat()).await?;
    }

    output::bytes(values::to_yaml(values)?.as_bytes())?;
    note(&format!("{applied}; the values contain the join token, so keep them secret until the cluster has joined"));
    Ok(0)
}

fn print_manifests(steps: &Steps<'_>) -> Result<()> {
    output::bytes(to_yaml(&Vec::from_iter(steps.objects().cloned()))?.as_bytes())?;

    if !steps.restored.is_empty() {
        note("not included: the backup's Secrets, which have private keys; to restore them, omit --dry-run");
    }
    if !steps.member.no_dns {
        note(&format!(
            "not included: for pods without a sidecar, run `hubctl install dns` to forward {CLUSTERSET_ZONE}"
        ));
    }
    Ok(())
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
