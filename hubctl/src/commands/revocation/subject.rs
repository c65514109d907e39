//! From what the operator typed to who is revoked.

use std::time::Duration;

use admin_api::agent::GetImports;
use anyhow::Result;
use futures_util::future::join_all;
use hint::Hint;
use identity::revocation_list::{MAX_ANNOUNCED_BYTES, RevocationList, Subject};
use mesh::model::{ClusterName, SpiffeId};

use super::members::{Member, Members, in_time};

pub(super) async fn parse(text: &str, members: &Members) -> Result<Subject> {
    if text.starts_with("spiffe:") {
        return workload(text.parse()?);
    }
    let Some((cluster, _)) = text.split_once('/') else { return Ok(Subject::Cluster(text.parse()?)) };
    let member = members.open.iter().find(|member| member.name == cluster);
    let installation = member.and_then(|member| member.installation.as_ref()).ok_or_else(|| {
        let hint = "specify the identity as spiffe://<trust domain>/ns/<namespace>/sa/<service account>";
        Hint::error(format!("the workloads of cluster {cluster:?} are not known here"), hint)
    })?;
    let identity = match installation.proxy(text) {
        Ok(proxy) => proxy.identity,
        Err(error) => installation.unmeshed_pod(text).await?.ok_or(error)?.identity,
    };
    workload(identity.parse()?)
}

fn workload(id: SpiffeId) -> Result<Subject> {
    if id.is_system("agent") {
        return Err(Hint::error(format!("{id} is the CA of its cluster"), "revoke the cluster by name instead"));
    }
    if id.is_system("hub") || id.is_system("operator") {
        return Err(Hint::error(
            format!("{id} belongs to the hub"),
            "run `hubctl hub rotate-root` to invalidate the hub's certificates",
        ));
    }
    Ok(Subject::Workload(id))
}

/// What the clusters know about a name, without the hub.
pub(super) enum Acquaintance {
    /// The installation or an agent has a cluster of this name.
    Known,
    /// Some cluster could not be asked, or has revoked the name before, which may have been a typo.
    Uncertain,
    /// Every agent has answered, and none knows the name.
    Unknown,
}

/// Asks the agents whether the name is that of a cluster.
pub(super) async fn acquaintance(name: &ClusterName, members: &Members) -> Acquaintance {
    if members.has_left_out {
        return Acquaintance::Known;
    }

    let knows = async |member: &Member| {
        let imports = member.processes()?.agent.get_document(&GetImports, Duration::from_secs(2)).await.ok()?;
        if imports.clusters.iter().any(|known| known.cluster == name.as_str()) {
            return Some(true);
        }
        let list = in_time(member.store.read()).await.ok()?;
        (!list.contains(&Subject::Cluster(name.clone()))).then_some(false)
    };
    let answers = join_all(members.open.iter().map(knows)).await;

    if answers.contains(&Some(true)) {
        Acquaintance::Known
    } else if answers.is_empty() || answers.contains(&None) {
        Acquaintance::Uncertain
    } else {
        Acquaintance::Unknown
    }
}

/// Fails if the other clusters could not be told of one more identity.
pub(super) fn check_room(list: &RevocationList, subject: &Subject) -> Result<()> {
    let Subject::Workload(id) = subject else { return Ok(()) };
    let used: usize = list.announced(id.trust_domain()).iter().map(String::len).sum();
    if list.contains(subject) || used + id.to_string().len() <= MAX_ANNOUNCED_BYTES {
        return Ok(());
    }
    let message = format!("the revoked identities of {} would exceed {MAX_ANNOUNCED_BYTES} bytes", id.trust_domain());
    Err(Hint::error(message, "unrevoke identities whose service accounts have been deleted"))
}
