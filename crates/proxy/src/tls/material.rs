//! Loads certificates and keys: from the view's secrets, or from files that are read again when they change.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::SystemTime;

use mesh::model::{Secret, TlsMaterial, View};
use parking_lot::Mutex;

/// Istio's name for a Secret that holds only the roots: the credential's with this suffix.
const CA_SUFFIX: &str = "-cacert";
/// The maximum number of cached files; beyond it the cache is cleared.
const FILES_MAX: usize = 256;

/// Certificates or keys that cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{source_name}: {reason}")]
pub struct MaterialError {
    /// The Secret as `secret <namespace>/<name>`, or the file.
    pub source_name: String,
    /// What is wrong with it.
    pub reason: String,
}

impl MaterialError {
    pub(crate) fn new(whose: impl Into<String>, why: impl Into<String>) -> Self {
        Self { source_name: whose.into(), reason: why.into() }
    }
}

/// Loads certificates and keys; clones share the cached files.
#[derive(Debug, Clone, Default)]
pub(crate) struct MaterialLoader(Arc<Mutex<BTreeMap<String, FileState>>>);

/// A cached file.
#[derive(Debug, Clone)]
struct FileState {
    version: FileVersion,
    content: Arc<[u8]>,
}

/// A changed stamp means changed content. The inode detects a file that was replaced, as mounted Secrets are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FileVersion {
    modified: Option<SystemTime>,
    length: u64,
    inode: u64,
}

impl FileVersion {
    fn of(path: &str) -> std::io::Result<Self> {
        let metadata = std::fs::metadata(path)?;
        Ok(Self { modified: metadata.modified().ok(), length: metadata.len(), inode: metadata.ino() })
    }
}

/// Differs whenever [`MaterialLoader::load`] would return something else. It copies no certificates, so every request can
/// check it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct MaterialVersion {
    /// The Secret, and the separate Secret with its roots.
    secrets: [Option<Arc<Secret>>; 2],
    files: Vec<Option<FileVersion>>,
}

impl MaterialVersion {
    pub(crate) fn of(material: &TlsMaterial, view: &View) -> Self {
        match material {
            TlsMaterial::System => Self::default(),
            TlsMaterial::Secret(name) => {
                let secrets = [name, &format!("{name}{CA_SUFFIX}")].map(|name| view.secrets.get(name).cloned());
                Self { secrets, ..Self::default() }
            }
            TlsMaterial::Files { certificate, private_key, ca, crl } => {
                let paths = [certificate, private_key, ca, crl].into_iter().flatten();
                Self { files: paths.map(|path| FileVersion::of(path).ok()).collect(), ..Self::default() }
            }
        }
    }
}

impl MaterialLoader {
    /// The current certificates and keys, none for [`TlsMaterial::System`]. The name is for error messages.
    pub(crate) fn load(&self, material: &TlsMaterial, view: &View) -> Result<Arc<Secret>, MaterialError> {
        match material {
            TlsMaterial::System => {
                Ok(Arc::new(Secret { name: "the system root certificates".to_owned(), ..Secret::default() }))
            }
            TlsMaterial::Secret(name) => secret(name, view),
            TlsMaterial::Files { certificate, private_key, ca, crl } => {
                let paths = [certificate, private_key, ca, crl];
                let [certificate, private_key, ca, crl] = paths.map(|path| self.read(path.as_deref()));
                let named: Vec<_> = paths.into_iter().flatten().map(String::as_str).collect();
                Ok(Arc::new(Secret {
                    name: named.join(", "),
                    certificate: certificate?,
                    private_key: private_key?,
                    ca: ca?,
                    crl: crl?,
                }))
            }
        }
    }

    fn read(&self, path: Option<&str>) -> Result<Vec<u8>, MaterialError> {
        let Some(path) = path else { return Ok(Vec::new()) };
        let failed = |error: std::io::Error| MaterialError::new(path, error.to_string());
        let version = FileVersion::of(path).map_err(failed)?;
        let mut files = self.0.lock();
        if let Some(known) = files.get(path).filter(|known| known.version == version) {
            return Ok(known.content.to_vec());
        }
        let content = std::fs::read(path).map_err(failed)?;
        if files.len() >= FILES_MAX {
            files.clear();
        }
        files.insert(path.to_owned(), FileState { version, content: content.as_slice().into() });
        Ok(content)
    }
}

/// A Secret of the view; its roots may be in a Secret of their own.
fn secret(name: &str, view: &View) -> Result<Arc<Secret>, MaterialError> {
    let Some(secret) = view.secrets.get(name) else {
        return Err(MaterialError::new(format!("secret {name}"), "not found, or this proxy is not allowed to use it"));
    };
    let mut secret = Secret::clone(secret);
    if secret.ca.is_empty()
        && let Some(roots) = view.secrets.get(&format!("{name}{CA_SUFFIX}"))
    {
        secret.ca.clone_from(&roots.ca);
        secret.crl.clone_from(&roots.crl);
    }
    secret.name = format!("secret {name}");
    Ok(Arc::new(secret))
}
