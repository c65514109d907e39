//! Hosts that configuration adds, and the TLS material that it names.

use config::{Entries, SharedSecret};
use discovery::Kind;
use discovery::server::Snapshot;
use mesh::CollectTree as _;
use mesh::model::{Visibility, changed_keys};

/// Adds, replaces or removes the hosts that differ.
pub(super) fn put(snapshot: &mut Snapshot, before: &Entries, after: &Entries) {
    for key in changed_keys(&before.services, &after.services) {
        let name = key.to_string();
        snapshot.entry_readers.remove(&name);
        let Some(service) = after.services.get(key) else {
            snapshot.remove(Kind::Entry, &name);
            continue;
        };
        if let Some(Visibility::Namespaces(namespaces)) = service.config.entry.as_ref().map(|entry| &entry.visible_to) {
            snapshot.entry_readers.insert(name.clone(), namespaces.iter().map(ToString::to_string).collect_tree());
        }
        snapshot.insert(Kind::Entry, name, &api::discovery::Entry { service: Some(service.into()) });
    }
}

/// Adds, replaces or removes a Secret.
pub(super) fn put_secret(snapshot: &mut Snapshot, shared: Option<SharedSecret>, name: String) {
    let Some(SharedSecret { secret, readers }) = shared else {
        snapshot.secret_readers.remove(&name);
        return snapshot.remove(Kind::Secret, &name);
    };
    snapshot.secret_readers.insert(name.clone(), readers);
    snapshot.insert(Kind::Secret, name, &api::discovery::Secret::from(&*secret));
}
