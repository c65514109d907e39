//! `hubctl hub rotate-root`. The directory knows the two roots and the hub knows the step, so any run can resume.

use anyhow::Result;
use api::hub::ListCertificatesResponse as Report;
use hint::Hint;
use hub_state::{CredentialState, SHARED_CREDENTIAL};

use super::authority::Authority;
use super::progress::{Party, Step, unknown_roots};
use super::rollout::{OnTimeout, Rollout, observe};
use crate::hub_nodes::machines;
use crate::kubernetes::home::Home;
use crate::kubernetes::manifests::hub_pod_name;
use crate::output::note;

pub(super) async fn run(authority: &Authority, mut rollout: Rollout) -> Result<()> {
    let hub = authority.client().await?;
    let found = observe(&hub).await?;
    if rollout.on_timeout == OnTimeout::Fail {
        refuse_other_rotation(authority, &found)?;
    }

    for member in hub.status().await?.members {
        let location = if member.location.is_empty() { String::new() } else { format!(" in {}", member.location) };
        note(&format!("sending the new root's key to node {} at {}{location}", member.id, member.api_address));
    }
    let rotation = authority.directory.begin_rotation()?;
    let (switch, retire) = (Step::Switch(&rotation), Step::Retire(&rotation));
    note(&format!("old root {}\nnew root {}", rotation.old.hash(), rotation.new.hash()));

    if !switch.has_begun(&found) && !retire.has_begun(&found) {
        note("1/3 distributing the new root to nodes and clusters");
        // Finds out now whether the file can be written.
        authority.replace_credentials()?;
        rollout.reach(authority, &Step::Announce(&rotation)).await?;
    }
    authority.directory.promote_next()?;
    authority.replace_credentials()?;

    if !retire.has_begun(&found) {
        note("2/3 switching nodes to certificates from the new root");
        let switched = rollout.reach(authority, &switch).await?;
        for id in &switched.unused_tokens {
            note(&format!("warning: join token {id} may refer to the old root; revoke it and create another"));
        }
    }

    note("3/3 removing the old root from nodes and clusters");
    let report = rollout.reach(authority, &retire).await?;
    authority.record_retired(rotation.old.hash())?;
    finish(authority, &report)?;
    retire.pending(&report).keys().for_each(|party| warn_cut_off(authority, party));

    note(&format!("the root is rotated, and {} was reissued", authority.operator_file.display()));
    warn_about_credentials(authority).await;
    note(&format!("back up {} again", authority.directory.path().display()));

    let mut clusters = Home::at(authority.directory.path().to_owned()).installations()?;
    clusters.retain(|cluster| !cluster.voters.is_empty());
    if !clusters.is_empty() {
        note("warning: the hub's Secrets still have the old root, which a pod that loses its volume would trust");
    }
    for hub in clusters {
        let options = format!("--context {} --mesh-id {} --image {}", hub.context, hub.mesh_id, hub.image);
        note(&format!("hint: run `hubctl install hub {options}` now"));
    }
    Ok(())
}

/// The rotation is complete, so nothing here may fail it.
async fn warn_about_credentials(authority: &Authority) {
    let listed = async { anyhow::Ok(authority.client().await?.list_credentials().await?) };
    let all = listed.await.unwrap_or_else(|error| {
        note(&format!("warning: all named credentials have ended, but cannot be listed: {error}"));
        Vec::new()
    });
    if all.iter().any(|it| it.name == SHARED_CREDENTIAL && it.state == CredentialState::Revoked.as_str()) {
        note("warning: the shared credential stays revoked, so create an administrator now");
    } else {
        note("other operators need a new credential: `hubctl hub reissue --out FILE`");
    }
    for ended in all.iter().filter(|it| it.state == CredentialState::RootRotated.as_str()) {
        note(&format!(
            "warning: the credential {name} from {} has ended\n\
             hint: if you know its user, run `hubctl --operator \"{}\" credential create {name} --role {} \
             --ttl DURATION --out FILE`",
            ended.created_by,
            authority.directory.path().display(),
            ended.role,
            name = ended.name
        ));
    }
}

fn refuse_other_rotation(authority: &Authority, report: &Report) -> Result<()> {
    let unknown = match authority.directory.rotation()? {
        Some(rotation) => unknown_roots(report, &[rotation.old.der(), rotation.new.der()]),
        None => unknown_roots(report, &[authority.directory.issuer()?.der()]),
    };
    let Some(root) = unknown.first() else { return Ok(()) };
    Err(Hint::error(
        format!("the hub trusts the root {root}, which is not in {}", authority.directory.path().display()),
        "resume that rotation from the directory where it was started, or replace it with --force",
    ))
}

/// Takes the old root out of the files. It is deleted last, so that a run after a crash gets here again.
fn finish(authority: &Authority, report: &Report) -> Result<()> {
    let retired = authority.directory.without_previous();
    let home = Home::at(retired.path().to_owned());
    let machines =
        if home.installation()?.is_some() { home.path().join(machines::LOCATION) } else { home.path().into() };
    let mut nodes = Vec::from_iter(report.nodes.iter().map(|node| machines.join(format!("hub-{}", node.id))));
    // On Kubernetes the files go by pod, whichever node runs in it.
    for cluster in home.installations()? {
        nodes.extend((1..).take(cluster.voters.len()).map(|pod| home.directory_of(&cluster).join(hub_pod_name(pod))));
    }

    for node in nodes.into_iter().filter(|node| node.join("tls").exists()) {
        retired.issue_node(&node)?;
    }
    authority.store_credential(&retired.issue_operator(&authority.operator)?)?;
    Ok(authority.directory.remove_previous()?)
}

fn warn_cut_off(authority: &Authority, party: &Party) {
    let remedy = match party {
        Party::Node(id) => {
            format!("new files: `hubctl hub reissue --node {id} --dir {}`", authority.directory.path().display())
        }
        Party::Cluster(_) | Party::Token(_) => "to join again with a new token, unless it has the new root".to_owned(),
    };
    note(&format!("warning: {party} needs {remedy}"));
}
