//! `hubctl uninstall`: takes back what `install`, `join-cluster` and the agent wrote, and nothing of others.

mod dependents;

use anyhow::Result;
use hint::Hint;
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
    ValidatingWebhookConfiguration,
};
use k8s_openapi::api::core::v1::{Namespace, Pod};
use k8s_openapi::api::rbac::v1::{ClusterRole, ClusterRoleBinding};
use kube::Client;
use kube::api::{Api, DeleteParams, ListParams};
use mesh::model::SYSTEM_NAMESPACE;

use self::dependents::Leaving;
use crate::cli::Uninstall;
use crate::consent::{Consent, Proposal};
use crate::context::Context;
use crate::hub_nodes::places;
use crate::installation::recorded;
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::home::{self, Home, HubInstallation};
use crate::kubernetes::manifests::{HUB_NAMESPACE, MANAGED_BY, PART_OF};
use crate::kubernetes::member_record::member_name;
use crate::kubernetes::removal::{delete_all, deleted, mark_exports_withdrawn, remove_member, remove_namespace};
use crate::kubernetes::{agent_secrets, changes, cluster_dns, crd_removal, hub_move, hub_plan, neighbours};
use crate::output::note;

pub(super) async fn run(context: &Context, options: Uninstall) -> Result<u8> {
    let client = connect(&options.context).await?;
    let helm_first = "run `helm uninstall` first; this command then removes what is left";
    neighbours::refuse_helm(&client, "agent", helm_first).await?;
    if let Some(revision) = &options.revision {
        return super::revision::uninstall(&client, revision, &options).await;
    }
    if options.hub {
        neighbours::refuse_helm(&client, "hub", helm_first).await?;
    }
    let hub = if options.hub { Box::pin(LeavingHub::find(context, &client, &options.context)).await? } else { None };
    let ends_hub = hub.as_ref().is_none_or(|hub| hub.is_last);

    if !options.force {
        let leaving = Leaving { client: &client, context: &options.context, ends_hub: options.hub && ends_hub };
        Box::pin(leaving.check(context)).await?;
    }

    let consent = Consent { skip_confirmation: options.consent.skip_confirmation || options.force, ..options.consent };
    if !Box::pin(proposal(&client, &options)).await?.is_approved(consent)? {
        return Ok(0);
    }
    Box::pin(remove(&client, &options, hub)).await.map(|()| 0)
}

/// Lists what the cluster loses.
async fn proposal(client: &Client, options: &Uninstall) -> Result<Proposal> {
    let mut risks = Vec::new();
    if has_namespace(client, SYSTEM_NAMESPACE).await? {
        let has_ca = agent_secrets::names(client).await?.contains(agent_secrets::CA);
        let with = if has_ca { ", with the cluster's CA" } else { "" };
        risks.push(format!("deletes the namespace {SYSTEM_NAMESPACE}{with}"));

        let meshed = ListParams::default().labels(injection::MESHED_LABEL);
        let pods = Api::<Pod>::all(client.clone()).list_metadata(&meshed).await.map_err(explain)?.items.len();
        risks.extend((pods > 0).then(|| format!("leaves {pods} pods with a proxy that gets no new certificates")));
    }

    let of_profile = changes::of_pruning(client, &[]).await?;
    risks.extend(of_profile.iter().map(|it| crate::kubernetes::risks::deletion(&it.object)));
    if options.hub && has_namespace(client, HUB_NAMESPACE).await? {
        risks.push(format!("deletes the namespace {HUB_NAMESPACE}, with the data of the hub's nodes"));
    }
    if options.crds {
        risks.extend(Box::pin(crd_removal::losses(client)).await?);
    }
    Ok(Proposal { place: options.context.clone(), risks, ..Proposal::default() })
}

async fn has_namespace(client: &Client, name: &str) -> Result<bool> {
    Ok(Api::<Namespace>::all(client.clone()).get_metadata_opt(name).await.map_err(explain)?.is_some())
}

async fn remove(client: &Client, options: &Uninstall, hub: Option<LeavingHub>) -> Result<()> {
    let member = member_name(client).await?;
    let ends_hub = options.hub && hub.as_ref().is_none_or(|hub| hub.is_last);

    // First what others wait for: without an agent, neither the webhook nor the DNS shim answers.
    let ours = ListParams::default().labels(&format!("{}={},{}={}", PART_OF.0, PART_OF.1, MANAGED_BY.0, MANAGED_BY.1));
    delete_all::<MutatingWebhookConfiguration>(client, &ours).await?;
    delete_all::<ValidatingWebhookConfiguration>(client, &ours).await?;
    if cluster_dns::restore(client).await? {
        note("the cluster's DNS configuration is restored");
    }
    changes::execute(client, &changes::of_pruning(client, &[]).await?).await?;
    Box::pin(remove_member(client)).await?;
    // In a cluster that never had Isthmus, the conditions are those of another implementation.
    if has_namespace(client, SYSTEM_NAMESPACE).await? {
        mark_exports_withdrawn(client).await?;
    }
    // Older clusters lack these two kinds.
    deleted(
        Api::<ValidatingAdmissionPolicyBinding>::all(client.clone())
            .delete_collection(&DeleteParams::default(), &ours)
            .await,
    )?;
    deleted(
        Api::<ValidatingAdmissionPolicy>::all(client.clone()).delete_collection(&DeleteParams::default(), &ours).await,
    )?;
    delete_all::<ClusterRoleBinding>(client, &ours).await?;
    delete_all::<ClusterRole>(client, &ours).await?;
    remove_namespace(client, SYSTEM_NAMESPACE).await?;
    // After Helm, only the hub's volumes and keys are left, and they are its data too.
    let has_hub = has_namespace(client, HUB_NAMESPACE).await?;
    if has_hub && !options.hub {
        note("the hub is kept; use --hub to remove it with all its data");
    } else {
        remove_namespace(client, HUB_NAMESPACE).await?;
        hub.map(LeavingHub::update_files).transpose()?;
    }
    if options.crds {
        Box::pin(crd_removal::remove(client)).await?;
    }
    recorded::remove(&options.context)?;
    if let Some(member) = member {
        if options.force && !(has_hub && ends_hub) {
            note(&format!(
                "if {member} is still a member of the mesh, and no cluster replaces this one, run `hubctl cluster \
                 leave {member}`"
            ));
        }
        note("pods keep their sidecar until they are recreated");
    }
    Ok(())
}

/// The hub whose nodes in this cluster are deleted.
struct LeavingHub {
    home: Home,
    record: HubInstallation,
    /// Whether the hub has no nodes outside this cluster.
    is_last: bool,
}

impl LeavingHub {
    /// Finds the hub that has nodes in this cluster. Fails if the hub also runs elsewhere, unless the hub confirms that
    /// it does not depend on this cluster.
    async fn find(context: &Context, client: &Client, name: &str) -> Result<Option<Self>> {
        let cluster_uid = hub_plan::cluster_uid(client).await?;
        let is_spread = hub_plan::lists_other_locations(client).await?;
        let Some((home, record)) = Home::hosted_on(name, &cluster_uid, places::home_of(context).ok())? else {
            return if is_spread { Err(unconfirmed(name)) } else { Ok(None) };
        };

        let is_elsewhere = |it: &HubInstallation| it.location != record.location && !it.voters.is_empty();
        if !is_spread && !record.voters.is_empty() && !home.installations()?.iter().any(is_elsewhere) {
            let is_last = record.other_nodes.is_empty();
            return Ok(Some(Self { home, record, is_last }));
        }

        let Some(members) = hub_move::members(&home, &record).await else {
            return if is_spread { Err(unconfirmed(name)) } else { Ok(Some(Self { home, record, is_last: false })) };
        };
        match members.nodes.iter().rfind(|(_, node)| node.location == record.location) {
            Some((id, _)) if members.is_spread() => Err(Hint::error(
                format!("--hub: node {id} in {name} is a member of a hub that also runs elsewhere"),
                format!(
                    "run `hubctl hub remove {id}`; to end the whole hub, remove the nodes of all clusters but one first"
                ),
            )),
            member => Ok(Some(Self { is_last: member.is_some(), home, record })),
        }
    }

    /// Removes this cluster from the hub's local files. If these were the hub's last nodes and its directory is in the
    /// default place, the whole directory is set aside, so that commands no longer find its credential.
    fn update_files(self) -> Result<()> {
        if !self.is_last || self.home.path().parent() != Some(&home::directory()?) {
            return self.home.forget(self.record);
        }

        let retired = self.home.retire(&self.record.cluster_uid)?;
        note(&format!("the hub's local files are in {}; you can delete them", retired.display()));
        Ok(())
    }
}

fn unconfirmed(name: &str) -> anyhow::Error {
    Hint::error(
        format!("--hub: the hub also has nodes outside {name}, and has not confirmed that it can do without these"),
        format!(
            "use the current hub directory, or see `hubctl hub recover --help`; to delete the nodes anyway, run `kubectl \
             --context {name} delete namespace {HUB_NAMESPACE}` first"
        ),
    )
}
