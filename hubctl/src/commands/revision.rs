//! `hubctl uninstall --revision`.

use anyhow::Result;
use hint::Hint;
use injection::{ISTIO_REVISION_LABEL, REVISION_LABEL, Revision};
use k8s_openapi::api::core::v1::{Namespace, Pod};
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

use crate::cli::Uninstall;
use crate::consent::Proposal;
use crate::kubernetes::changes::{self, Action, Change};
use crate::kubernetes::client::explain;
use crate::kubernetes::member_record::recorded_member;
use crate::kubernetes::{apply, risks};
use crate::output::note;

/// Maximum number of users of the revision listed in an error.
const NAMED: usize = 5;

pub(super) async fn uninstall(client: &Client, revision: &Revision, options: &Uninstall) -> Result<u8> {
    let member = recorded_member(client).await?.filter(|member| member.revisions.contains_key(revision));
    let hint = "`kubectl -n isthmus-system get deployments` lists each revision as agent-<revision>";
    let mut member = member.ok_or_else(|| Hint::error(format!("--revision: there is no revision {revision}"), hint))?;
    let users = users(client, revision).await?;
    if !users.is_empty() {
        let more = if users.len() > NAMED { format!(" and {} more", users.len() - NAMED) } else { String::new() };
        let what = format!("the revision {revision} is in use: {}{more}", users[..users.len().min(NAMED)].join(", "));
        return Err(Hint::error(
            what,
            "change the namespaces' istio.io/rev label, for example to default, and restart their pods",
        ));
    }
    let agents = member.agents_of(revision)?.into_iter().rev().map(|object| Change::new(Action::Delete, object));
    let agents = Vec::from_iter(agents);
    let proposal = Proposal {
        place: options.context.clone(),
        risks: agents.iter().map(|it| risks::deletion(&it.object)).collect(),
        ..Proposal::default()
    };
    if !proposal.is_approved(options.consent)? {
        return Ok(0);
    }

    member.revisions.remove(revision);
    // The record last, so that the command can be run again.
    apply::apply(client, &member.webhooks()?).await?;
    changes::execute(client, &agents).await?;
    apply::apply(client, &[member.record()?]).await?;
    note(&format!("the revision {revision} is removed"));
    Ok(0)
}

/// Namespaces whose next pods would have no sidecar, and pods whose sidecars would have no agent.
async fn users(client: &Client, revision: &Revision) -> Result<Vec<String>> {
    let labelled = ListParams::default().labels(&format!("{ISTIO_REVISION_LABEL}={revision}"));
    let namespaces = Api::<Namespace>::all(client.clone()).list_metadata(&labelled).await.map_err(explain)?;
    let running = ListParams::default().labels(&format!("{REVISION_LABEL}={revision}"));
    let running = running.fields("status.phase!=Succeeded,status.phase!=Failed");
    let pods = Api::<Pod>::all(client.clone()).list_metadata(&running).await.map_err(explain)?;
    let pods = pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none());
    let pods = pods.map(|pod| format!("pod {}/{}", pod.namespace().unwrap_or_default(), pod.name_any()));
    Ok(namespaces.iter().map(|namespace| format!("namespace {}", namespace.name_any())).chain(pods).collect())
}
