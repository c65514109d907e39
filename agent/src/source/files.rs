//! The files of a directory, and which content of each is in effect.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::FileStatus;
use config::{Inventory, LostObject, Substitute};
use federation_crds::{Manifest, ManifestKey, Rejected};
use mesh::CollectTree as _;

use super::file::SourceFile;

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
        let restored = |(name, text): (String, String)| (name.clone(), SourceFile::restore(&name, text));
        Self { files: texts.into_iter().map(restored).collect_tree(), ..Self::default() }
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

    /// Applies the content of the whole directory; returns whether anything changed. A rejected object keeps its last
    /// valid version, and a directory that cannot be read keeps everything.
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
            let file = self.files.remove(&name).unwrap_or_default().followed_by(&name, content);
            self.files.insert(name, file);
        }
        self.is_record_damaged &= !self.is_record_needless();
        *self != before
    }

    /// Whether a damaged record could tell nothing that the files do not.
    fn is_record_needless(&self) -> bool {
        self.is_record_damaged && self.files.values().all(|file| file.is_history_known)
    }

    /// The objects that the compiler reads.
    pub(super) fn inventory(&self) -> Inventory {
        let mut manifests = self.manifests();
        manifests.extend(self.substitutes());
        Inventory {
            lost: self.lost(),
            allows_all_external_hosts: self.allows_all_external_hosts,
            ..Inventory::from_manifests(manifests)
        }
    }

    /// What takes the place of the rejected restrictions that have no valid version in any file.
    pub(super) fn substitutes(&self) -> Vec<Manifest> {
        if self.files.values().all(|file| file.never_valid.is_empty()) {
            return Vec::new();
        }

        let first_files = self.first_files();
        let mut substitutes: BTreeMap<ManifestKey, Manifest> = BTreeMap::new();
        for (name, file) in &self.files {
            for rejected in &file.never_valid {
                let Some(Substitute { mut manifest, .. }) = Substitute::of(rejected) else { continue };
                let key = manifest.key();
                let defined_in = first_files.get(&key).copied();
                if defined_in.is_some_and(|other| other != name) {
                    continue;
                }

                // Two objects of a file can have the same name, or none.
                if defined_in.is_some() || substitutes.contains_key(&key) {
                    let name = Some(format!("{}:{}", rejected.name.as_deref().unwrap_or_default(), substitutes.len()));
                    let Some(renamed) = Substitute::of(&Rejected { name, ..rejected.clone() }) else { continue };
                    manifest = renamed.manifest;
                }
                substitutes.insert(manifest.key(), manifest);
            }
        }
        substitutes.into_values().collect()
    }

    /// The first file in which a version of each object is in effect.
    fn first_files(&self) -> BTreeMap<ManifestKey, &String> {
        let mut first = BTreeMap::new();
        for (name, file) in &self.files {
            for manifest in file.in_effect.iter().flat_map(|good| &good.manifests) {
                first.entry(manifest.key()).or_insert(name);
            }
        }
        first
    }

    /// What was in effect, or may have been, and cannot be read.
    pub(super) fn lost(&self) -> Vec<LostObject> {
        let known = self.files.values().flat_map(|file| &file.in_effect).flat_map(|good| good.lost.clone());
        let unread = self.files.values().filter(|file| !file.is_history_known).flat_map(|file| &file.error);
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
        let all = self.files.values().filter_map(|file| file.in_effect.as_ref()).flat_map(|good| &good.manifests);
        all.filter(|manifest| seen.insert(manifest.key())).cloned().collect()
    }

    /// Objects that are in more than one file, and in which file they are ignored.
    pub fn duplicates(&self) -> Vec<String> {
        let mut first = BTreeMap::new();
        let mut duplicates = Vec::new();
        for (name, file) in &self.files {
            for manifest in file.in_effect.iter().flat_map(|good| &good.manifests) {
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
        let good = |(name, file): (&String, &SourceFile)| Some((name.clone(), file.in_effect.as_ref()?.text.clone()));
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
            objects: file.in_effect.as_ref().map_or(0, |good| good.manifests.len()),
            error: file.error.clone(),
            is_rejected: file.error.is_some(),
        };
        let directory = self.directory_error.iter().map(|error| FileStatus {
            file: ".".to_owned(),
            objects: 0,
            error: Some(error.clone()),
            is_rejected: true,
        });
        directory.chain(self.files.iter().map(status)).collect()
    }
}
