//! Follows the cluster's revocation list, and applies it to the agent's own listener.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use admin_api::agent::ServedRevocations;
use discovery::Kind;
use discovery::server::Snapshot;
use discovery::types::REVOCATIONS_NAME;
use file_changes::FileChanges;
use identity::files::FileError;
use identity::revocation_list::{DIRECTORY, RevocationList, SECRET};
use identity::{Credentials, TrustBundles};
use mesh::CollectTree as _;
use mesh::model::Revocations;
use prost::Message;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::trust::peer_trust::PeerTrust;

/// Why it is unknown who is revoked. An agent does not start so: it would let them in again.
#[derive(Debug, thiserror::Error)]
pub enum RevocationsError {
    /// The directory cannot be read.
    #[error("the revocations cannot be read")]
    Directory(#[from] FileError),
    /// An entry cannot be read.
    #[error("{} is not a valid revocation\nhint: remove it, and run `hubctl trust revoke` again", .0.display())]
    Damaged(PathBuf),
}

/// Reads the list, and keeps `trust` up to date with it.
pub(crate) fn start(
    data_dir: &Path,
    trust: &watch::Sender<Arc<PeerTrust>>,
    stop: &CancellationToken,
) -> Result<(), RevocationsError> {
    begin(RevocationList::read(data_dir)?, &data_dir.join(DIRECTORY), trust)?;
    telemetry::spawn(stop.clone().run_until_cancelled_owned(follow(data_dir.to_owned(), trust.clone())));
    Ok(())
}

/// The same on Kubernetes.
pub(crate) fn start_from_secret(
    mut list: watch::Receiver<RevocationList>,
    trust: &watch::Sender<Arc<PeerTrust>>,
    stop: &CancellationToken,
) -> Result<(), RevocationsError> {
    begin(list.borrow_and_update().clone(), &Path::new("secret").join(SECRET), trust)?;
    let trust = trust.clone();
    telemetry::spawn(stop.clone().run_until_cancelled_owned(async move {
        while list.changed().await.is_ok() {
            trust.send_if_modified(|trust| update(trust, list.borrow().clone()));
        }
    }));
    Ok(())
}

fn begin(list: RevocationList, place: &Path, trust: &watch::Sender<Arc<PeerTrust>>) -> Result<(), RevocationsError> {
    if let Some(name) = list.damaged.first() {
        return Err(RevocationsError::Damaged(place.join(name)));
    }
    trust.send_if_modified(|trust| update(trust, list));
    Ok(())
}

async fn follow(data_dir: PathBuf, trust: watch::Sender<Arc<PeerTrust>>) {
    let mut changes = FileChanges::of([data_dir.join(DIRECTORY)]);
    let mut was_readable = true;
    loop {
        changes.next().await;
        let data_dir = data_dir.clone();
        let Ok(read) = tokio::task::spawn_blocking(move || RevocationList::read(&data_dir)).await else { return };
        if !read.as_ref().is_ok_and(|list| list.damaged.is_empty()) {
            changes.retry();
        }

        let is_news = std::mem::replace(&mut was_readable, read.is_ok());
        match read {
            Ok(list) => _ = trust.send_if_modified(|trust| update(trust, list)),
            Err(error) if is_news => {
                tracing::error!(error = &error as &dyn std::error::Error, "keeping the previous revocations");
            }
            Err(_) => {}
        }
    }
}

/// An entry that can no longer be read stays in effect. True if something changed.
fn update(trust: &mut Arc<PeerTrust>, mut list: RevocationList) -> bool {
    let kept = trust.revoked.entries.iter().filter(|(name, _)| list.damaged.contains(*name));
    list.entries.extend(kept.map(|(name, entry)| (name.clone(), entry.clone())));
    if trust.revoked == list {
        return false;
    }
    let revoked: Vec<_> = list.entries.values().map(|entry| entry.subject.to_string()).collect();
    tracing::warn!(?revoked, damaged = ?list.damaged, "the revocations changed");
    Arc::make_mut(trust).revoked = list;
    true
}

/// The same credentials, which reject revoked workloads: they get no configuration and no Secrets any more.
pub(crate) fn enforcing(credentials: &Credentials, mut trust: watch::Receiver<Arc<PeerTrust>>) -> Credentials {
    let combine = |bundles: &TrustBundles, trust: &PeerTrust| {
        let (mut bundles, ids) = (bundles.clone(), trust.revoked.ids().cloned().collect_tree());
        bundles.set_revocations(Arc::new(Revocations { ids, ..Revocations::default() }));
        Arc::new(bundles)
    };
    let mut bundles = credentials.watch_bundles();
    let (sender, combined) = watch::channel(combine(&bundles.borrow(), &trust.borrow()));
    telemetry::spawn(async move {
        loop {
            tokio::select! {
                Ok(()) = bundles.changed() => {}
                Ok(()) = trust.changed() => {}
                () = sender.closed() => return,
            }
            sender.send_replace(combine(&bundles.borrow(), &trust.borrow()));
        }
    });
    Credentials::new(credentials.watch_svid(), combined)
}

/// `/debug/revocations`: what the agent has read, and what proxies get.
pub(crate) fn describe(trust: &PeerTrust, snapshot: Option<&Snapshot>) -> admin_api::agent::Revocations {
    let Some(snapshot) = snapshot else { return admin_api::agent::Revocations::default() };
    let served = snapshot.get(Kind::Revocations, REVOCATIONS_NAME);
    let served =
        served.and_then(|it| api::discovery::Revocations::decode(it.bytes.as_slice()).ok()).unwrap_or_default();
    let served = ServedRevocations {
        subjects: trust.revoked.entries.values().map(|entry| entry.subject.to_string()).collect(),
        refused_ids: served.ids,
        refused_trust_domains: served.trust_domains,
        trusted_clusters: snapshot.of_kind(Kind::Cluster).map(|(name, _)| name.clone()).collect(),
    };
    admin_api::agent::Revocations { revision: Some(snapshot.revision), served: Some(served) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_entry_lets_nobody_in_again() {
        let data_dir = tempfile::tempdir().unwrap();
        let file = data_dir.path().join("revoked/cluster-west.json");
        std::fs::create_dir(file.parent().unwrap()).unwrap();
        let mut trust = Arc::default();
        let mut count = || {
            update(&mut trust, RevocationList::read(data_dir.path()).unwrap());
            trust.revoked.entries.len()
        };
        std::fs::write(&file, r#"{"subject": {"cluster": "west"}, "revoked_at_ms": 1, "reason": ""}"#).unwrap();
        assert_eq!(count(), 1);
        std::fs::write(&file, "{").unwrap();
        assert_eq!(count(), 1);
        let restarted = start(data_dir.path(), &watch::Sender::default(), &CancellationToken::new());
        assert!(matches!(restarted, Err(RevocationsError::Damaged(path)) if path == file));
        std::fs::remove_file(&file).unwrap();
        assert_eq!(count(), 0);
    }
}
