//! Keeps a server's certificate and key when a renewal brings a key that does not belong to its certificate.
//!
//! Nothing else is kept: a Secret that is deleted, emptied or malformed loses its pair, and roots never come from here.

use std::collections::HashMap;
use std::sync::Arc;

use identity::KeyPairError;
use mesh::model::{Secret, TlsMaterial, View};
use parking_lot::Mutex;

/// The most pairs of files with a history; beyond it, all are forgotten.
const FILES_MAX: usize = 256;

/// The history of each source of certificates.
#[derive(Default)]
pub(super) struct WorkingPairs {
    /// By name. Only views change it, so a handshake on an older view cannot bring a deleted Secret back.
    secrets: Mutex<HashMap<String, History>>,
    /// Files are read only for handshakes.
    files: Mutex<HashMap<TlsMaterial, History>>,
}

struct History {
    newest: Arc<Secret>,
    /// The newest content, unless its key does not fit and the previous key did.
    presented: Arc<Secret>,
}

impl WorkingPairs {
    /// Follows the Secrets of a view. Keys are parsed only when they change.
    pub(super) fn observe(&self, view: &View) {
        let mut secrets = self.secrets.lock();
        secrets.retain(|name, _| view.secrets.contains_key(name));
        for (name, secret) in &view.secrets {
            match secrets.get_mut(name) {
                Some(history) => history.advance(secret),
                None => drop(secrets.insert(name.clone(), History::new(secret))),
            }
        }
    }

    /// The pair to present for a source whose content is `current`.
    pub(super) fn presented(&self, source: &TlsMaterial, current: Arc<Secret>) -> Arc<Secret> {
        if let TlsMaterial::Secret(name) = source {
            let secrets = self.secrets.lock();
            return secrets.get(name).and_then(|history| history.substitute_for(&current)).unwrap_or(current);
        }
        let mut files = self.files.lock();
        if files.len() > FILES_MAX {
            files.clear();
        }
        let history = files.entry(source.clone()).or_insert_with(|| History::new(&current));
        history.advance(&current);
        history.presented.clone()
    }
}

impl History {
    fn new(secret: &Arc<Secret>) -> Self {
        Self { newest: secret.clone(), presented: secret.clone() }
    }

    fn advance(&mut self, next: &Arc<Secret>) {
        if is_same_pair(&self.newest, next) {
            return;
        }
        match self.substitute_for(next) {
            Some(_) => tracing::warn!(
                source = next.name,
                "the new private key does not belong to the new certificate; listeners keep the previous pair until \
                 the gateway restarts"
            ),
            None => self.presented = next.clone(),
        }
        self.newest = next.clone();
    }

    /// The earlier pair, if it is to be presented instead of `next`.
    fn substitute_for(&self, next: &Arc<Secret>) -> Option<Arc<Secret>> {
        let load = |secret: &Secret| identity::load_key_pair(&secret.certificate, &secret.private_key).map(drop);
        let keeps = if is_same_pair(&self.newest, next) {
            !Arc::ptr_eq(&self.presented, &self.newest)
        } else {
            load(next) == Err(KeyPairError::OtherKey) && load(&self.presented).is_ok()
        };
        keeps.then(|| self.presented.clone())
    }
}

fn is_same_pair(one: &Arc<Secret>, other: &Arc<Secret>) -> bool {
    Arc::ptr_eq(one, other) || (one.certificate == other.certificate && one.private_key == other.private_key)
}
