//! The files of a directory, and which content of each is in effect.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::FileStatus;
use config::{Inventory, LostObject};
use federation_crds::{Manifest, ManifestError, Purpose, TlsTarget, decode, read_manifests, too_large};
use mesh::CollectTree as _;
use mesh::model::ObjectRef;

/// Stands for the content of a file that is too large to be read.
pub(super) const TOO_LARGE: &[u8] = b"!file-too-large";

/// One file of the directory.
#[derive(Debug, Clone, PartialEq)]
struct SourceFile {
    /// The content last read, good or bad; `None` before the first scan.
    last_read: Option<Vec<u8>>,
    /// The last content that parsed; what is in effect.
    last_good: Option<ParsedFile>,
    /// Why `last_read` is not in effect.
    error: Option<String>,
}

#[derive(Debug, Clone, PartialEq)]
struct ParsedFile {
    text: String,
    manifests: Vec<Manifest>,
    /// What another build read in the text and this one cannot.
    lost: Vec<LostObject>,
}

/// The files of the directory, as far as they parse.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Files {
    files: BTreeMap<String, SourceFile>,
    /// Set while the directory itself cannot be read.
    directory_error: Option<String>,
    /// The record of the last good texts is damaged, and a file that cannot be read may have had one.
    pub(super) is_record_damaged: bool,
    /// Whether hosts may be exported without `isthmus.externalHosts`.
    pub(crate) allows_all_external_hosts: bool,
}

impl Files {
    /// Starts from the last good texts of an earlier run: a file that is bad now keeps its earlier content.
    pub fn restore(texts: BTreeMap<String, String>) -> Self {
        let mut files = Self::default();
        for (name, text) in texts {
            let read = read_manifests(&text, &name, Purpose::Run);
            let good = Some(ParsedFile { text, manifests: read.manifests, lost: lost_objects(read.errors) });
            files.files.insert(name, SourceFile { last_read: None, last_good: good, error: None });
        }
        files
    }

    /// Starts without knowing what was in effect in an earlier run.
    pub(super) fn with_damaged_record() -> Self {
        Self { is_record_damaged: true, ..Self::default() }
    }

    /// Whether a scan found what the one before it found.
    pub(super) fn is_current(&self, scan: &Result<BTreeMap<String, Vec<u8>>, String>) -> bool {
        match scan {
            Ok(scan) => {
                let read = self.files.iter().map(|(name, file)| (name, file.last_read.as_ref()));
                self.directory_error.is_none()
                    && !self.is_record_needless()
                    && read.eq(scan.iter().map(|(name, content)| (name, Some(content))))
            }
            Err(error) => self.directory_error.as_ref() == Some(error),
        }
    }

    /// Applies the content of the whole directory; returns whether anything changed. A file that does not parse keeps
    /// its previous content, a directory that cannot be read keeps everything.
    pub fn handle_scan(&mut self, scan: Result<BTreeMap<String, Vec<u8>>, String>) -> bool {
        let before = self.clone();
        let scan = match scan {
            Ok(scan) => scan,
            Err(error) => {
                self.directory_error = Some(error);
                return *self != before;
            }
        };
        self.directory_error = None;
        self.files.retain(|name, _| scan.contains_key(name));
        for (name, content) in scan {
            if self.files.get(&name).is_some_and(|file| file.last_read.as_ref() == Some(&content)) {
                continue;
            }
            let parsed = parse(&name, &content);
            let previous = self.files.remove(&name).and_then(|file| file.last_good);
            let file = match parsed {
                Ok(good) => SourceFile { last_read: Some(content), last_good: Some(good), error: None },
                Err(error) => {
                    tracing::error!(
                        file = name,
                        %error,
                        "rejected a manifest file; its previous content stays in effect"
                    );
                    SourceFile { last_read: Some(content), last_good: previous, error: Some(error) }
                }
            };
            self.files.insert(name, file);
        }
        self.is_record_damaged &= !self.is_record_needless();
        *self != before
    }

    /// Whether a damaged record could tell nothing that the files do not.
    fn is_record_needless(&self) -> bool {
        self.is_record_damaged && self.files.values().all(|file| file.last_good.is_some())
    }

    /// The objects that the compiler reads.
    pub(super) fn inventory(&self) -> Inventory {
        let mut manifests = self.manifests();
        let unprotected = self.unprotected_backends();
        manifests.extend(unprotected.iter().enumerate().filter_map(|(number, it)| it.closing_policy(number)));
        Inventory {
            lost: self.lost(),
            allows_all_external_hosts: self.allows_all_external_hosts,
            ..Inventory::from_manifests(manifests)
        }
    }

    /// The backends for which only a rejected file demands TLS. They get no traffic, instead of plain text.
    pub(super) fn unprotected_backends(&self) -> BTreeSet<TlsTarget> {
        let rejected = self.files.values().filter(|file| file.error.is_some()).flat_map(|file| &file.last_read);
        let texts = rejected.map(|bytes| text_file::decode_lossy(bytes).replace('\r', "\n"));
        let mut targets: BTreeSet<_> = texts.flat_map(|text| TlsTarget::all_in(&text)).collect_tree();
        if !targets.is_empty() {
            let protected: BTreeSet<_> = self.manifests().iter().flat_map(TlsTarget::of_manifest).collect_tree();
            targets.retain(|target| !protected.contains(target) && !protected.contains(&target.whole()));
        }
        targets
    }

    /// What was in effect, or may have been, and cannot be read.
    pub(super) fn lost(&self) -> Vec<LostObject> {
        let known = self.files.values().flat_map(|file| &file.last_good).flat_map(|good| good.lost.clone());
        let unread = self.files.values().filter(|file| file.last_good.is_none()).flat_map(|file| &file.error);
        let unknown = unread.chain(&self.directory_error).filter(|_| self.is_record_damaged).map(|error| LostObject {
            object: None,
            error: format!("state/manifests.json is damaged, and {error}"),
            outline: None,
        });
        known.chain(unknown).collect()
    }

    /// All manifests in effect. If two files contain the same object, the first file by name takes precedence.
    pub fn manifests(&self) -> Vec<Manifest> {
        let mut seen = BTreeSet::new();
        let all = self.files.values().filter_map(|file| file.last_good.as_ref()).flat_map(|good| &good.manifests);
        all.filter(|manifest| seen.insert(manifest.key())).cloned().collect()
    }

    /// Objects that are in more than one file, and in which file they are ignored.
    pub fn duplicates(&self) -> Vec<String> {
        let mut first = BTreeMap::new();
        let mut duplicates = Vec::new();
        for (name, file) in &self.files {
            for manifest in file.last_good.iter().flat_map(|good| &good.manifests) {
                match first.get(&manifest.key()) {
                    Some(other) => duplicates
                        .push(format!("{} in {name} is ignored: it is already defined in {other}", manifest.key())),
                    None => drop(first.insert(manifest.key(), name)),
                }
            }
        }
        duplicates
    }

    /// The last good texts, for [`Files::restore`].
    pub fn texts(&self) -> BTreeMap<String, String> {
        let good = |(name, file): (&String, &SourceFile)| Some((name.clone(), file.last_good.as_ref()?.text.clone()));
        self.files.iter().filter_map(good).collect_tree()
    }

    /// The files with the hashes of their last good texts: whoever wrote a file can tell whether it is in effect.
    pub(super) fn digests(&self) -> BTreeMap<String, String> {
        let digest = |(name, text): (String, String)| (name, identity::root_hash(text.as_bytes()));
        self.texts().into_iter().map(digest).collect_tree()
    }

    /// The state of each file.
    pub fn status(&self) -> Vec<FileStatus> {
        let status = |(name, file): (&String, &SourceFile)| FileStatus {
            file: name.clone(),
            objects: file.last_good.as_ref().map_or(0, |good| good.manifests.len()),
            error: file.error.clone(),
        };
        let directory = self.directory_error.iter().map(|error| FileStatus {
            file: ".".to_owned(),
            objects: 0,
            error: Some(error.clone()),
        });
        directory.chain(self.files.iter().map(status)).collect()
    }
}

fn parse(name: &str, content: &[u8]) -> Result<ParsedFile, String> {
    let text = if content == TOO_LARGE { Err(too_large(name)) } else { decode(content, name) };
    let text = text.map_err(|errors| errors.to_string())?;
    let read = read_manifests(&text, name, Purpose::Run);
    for warning in &read.warnings {
        tracing::warn!(%warning, "an object violates an admission rule but is still applied");
    }
    if !read.others.is_empty() {
        tracing::info!(file = name, objects = read.others.len(), "skipped objects that do not configure the mesh");
    }
    let manifests = read.into_manifests().map_err(|errors| errors.to_string())?;
    Ok(ParsedFile { text, manifests, lost: Vec::new() })
}

/// One for each object, with its first error.
fn lost_objects(mut errors: Vec<ManifestError>) -> Vec<LostObject> {
    let reference = |text: &str| {
        let (kind, rest) = text.split_once(' ')?;
        let (namespace, name) = rest.split_once('/')?;
        let namespace = if namespace.is_empty() { "default" } else { namespace };
        Some(ObjectRef { kind: kind.into(), namespace: namespace.into(), name: name.into() })
    };
    errors.dedup_by(|a, b| a.document == b.document && a.object == b.object);
    errors
        .iter()
        .map(|error| LostObject { object: reference(&error.object), error: error.to_string(), outline: None })
        .collect()
}
