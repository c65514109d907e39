//! The files of a directory, and which content of each is in effect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin_api::agent::FileStatus;
use config::{LostObject, Substitute};
use federation_crds::{MESHED_ANNOTATION, Manifest, ManifestKey, Rejected};
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::changed_shared_keys;

use super::directory::Scan;
use super::file::{InEffect, SourceFile};

/// The files of the directory, as far as they parse. Clones share the files and objects that they do not change.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Files {
    files: OrdMap<String, Arc<SourceFile>>,
    /// The versions of each object that are in effect in some file, in the order of the files.
    objects: OrdMap<ManifestKey, Vec<Definition>>,
    /// Set while the directory itself cannot be read.
    directory_error: Option<String>,
    /// The record of the last good texts is damaged, and a file that cannot be read may have had one.
    pub(super) is_record_damaged: bool,
    /// Whether hosts may be exported without `isthmus.externalHosts`.
    pub(crate) allows_all_external_hosts: bool,
}

/// An object in one file.
#[derive(Debug, Clone, PartialEq)]
struct Definition {
    file: Arc<str>,
    manifest: Manifest,
}

impl Definition {
    /// The address of a pod without a sidecar can stand for its identity, so such pods are never only endpoints.
    fn has_only_other_pods_than(&self, before: &Self) -> bool {
        let (Manifest::EndpointSlice(old), Manifest::EndpointSlice(new)) = (&before.manifest, &self.manifest) else {
            return false;
        };
        let is_meshed = new.metadata.annotations.as_ref().and_then(|all| all.get(MESHED_ANNOTATION));

        self.file == before.file
            && is_meshed.is_some_and(|value| value == "true")
            && new.metadata == old.metadata
            && new.ports == old.ports
    }
}

impl Files {
    /// Starts from the last good texts of an earlier run: a file that is bad now keeps its earlier content.
    pub fn restore(texts: BTreeMap<String, String>) -> Self {
        let mut files = Self::default();
        for (name, text) in texts {
            files.set(&name, Some(SourceFile::restore(&name, text)));
        }
        files
    }

    /// Starts without knowing what was in effect in an earlier run.
    pub(super) fn with_damaged_record() -> Self {
        Self { is_record_damaged: true, ..Self::default() }
    }

    /// Applies the content of the whole directory. A rejected object keeps its last valid version, and a directory that
    /// cannot be read keeps everything.
    pub fn handle_scan(&mut self, scan: Scan) {
        let scan = match scan {
            Ok(scan) => scan,
            Err(error) => {
                self.directory_error = Some(error);
                return;
            }
        };
        self.directory_error = None;

        let before = self.files.clone();
        for name in before.keys().filter(|name| !scan.contains_key(*name)) {
            self.set(name, None);
        }
        for (name, content) in scan {
            let known = before.get(&name).map(Arc::as_ref);
            if known.is_none_or(|file| file.last_read.as_ref() != Some(&content)) {
                self.set(&name, Some(known.cloned().unwrap_or_default().followed_by(&name, content)));
            }
        }

        self.is_record_damaged &= !self.is_record_needless();
    }

    /// Adds, replaces or removes a file.
    fn set(&mut self, name: &str, file: Option<SourceFile>) {
        for key in self.files.remove(name).iter().flat_map(|old| old.manifests()).map(Manifest::key) {
            let mut others = self.objects.remove(&key).unwrap_or_default();
            others.retain(|it| *it.file != *name);
            self.objects.extend((!others.is_empty()).then_some((key, others)));
        }

        let Some(file) = file else { return };
        let shared_name = Arc::<str>::from(name);
        for manifest in file.manifests() {
            // Nearly every object has one definition.
            let definitions = self.objects.entry(manifest.key()).or_insert_with(|| Vec::with_capacity(1));
            let position = definitions.partition_point(|it| *it.file <= *name);
            definitions.insert(position, Definition { file: Arc::clone(&shared_name), manifest: manifest.clone() });
        }
        self.files.insert(name.to_owned(), Arc::new(file));
    }

    /// Whether a damaged record could tell nothing that the files do not.
    fn is_record_needless(&self) -> bool {
        self.is_record_damaged && self.files.values().all(|file| file.is_history_known)
    }

    /// The version of an object that is in effect. If two files contain it, the first file by name takes precedence.
    pub(super) fn get(&self, key: &ManifestKey) -> Option<&Manifest> {
        self.objects.get(key)?.first().map(|it| &it.manifest)
    }

    /// The number of objects in effect.
    pub(super) fn count(&self) -> usize {
        self.objects.len()
    }

    /// The objects that came, went or changed in some file.
    pub(super) fn changed_since<'a>(&'a self, before: &'a Self) -> Vec<&'a ManifestKey> {
        changed_shared_keys(&before.objects, &self.objects)
    }

    /// The files that came, went or changed.
    pub(super) fn changed_files<'a>(&'a self, before: &'a Self) -> Vec<&'a String> {
        changed_shared_keys(&before.files, &self.files)
    }

    /// What is in effect of a file.
    pub(super) fn in_effect(&self, name: &str) -> Option<&InEffect> {
        self.files.get(name)?.in_effect.as_ref()
    }

    /// Whether the directory can be read, and the files that differ from an earlier version are valid in both.
    pub(super) fn has_only_valid_changes_since(&self, before: &Self) -> bool {
        let is_valid =
            |name: &String| [before, self].iter().flat_map(|all| all.files.get(name)).all(|it| it.is_plainly_valid());
        self.directory_error.is_none() && self.changed_files(before).into_iter().all(is_valid)
    }

    /// Whether the files differ from an earlier version in the meshed pods of EndpointSlices at most.
    pub(super) fn has_only_other_endpoints_than(&self, before: &Self) -> bool {
        let is_same_slice = |key: &ManifestKey| {
            before.objects.get(key).zip(self.objects.get(key)).is_some_and(|(old, new)| {
                old.len() == new.len() && old.iter().zip(new).all(|(old, new)| new.has_only_other_pods_than(old))
            })
        };

        self.files.keys().eq(before.files.keys()) && self.changed_since(before).into_iter().all(is_same_slice)
    }

    /// What takes the place of the rejected restrictions that have no valid version in any file.
    pub(super) fn substitutes(&self) -> Vec<Manifest> {
        if self.files.values().all(|file| file.never_valid.is_empty()) {
            return Vec::new();
        }

        let mut substitutes: BTreeMap<ManifestKey, Manifest> = BTreeMap::new();
        for (name, file) in &self.files {
            for rejected in &file.never_valid {
                let Some(Substitute { mut manifest, .. }) = Substitute::of(rejected) else { continue };
                let key = manifest.key();
                let defined_in = self.objects.get(&key).and_then(|all| all.first()).map(|it| &*it.file);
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

    /// All manifests in effect, in the order of the files.
    pub fn manifests(&self) -> Vec<Manifest> {
        let mut seen = BTreeSet::new();
        let all = self.files.values().flat_map(|file| file.manifests());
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
        let good =
            |(name, file): (&String, &Arc<SourceFile>)| Some((name.clone(), file.in_effect.as_ref()?.text.clone()));
        self.files.iter().filter_map(good).collect_tree()
    }

    /// The files with the hashes of their last good texts: whoever wrote a file can tell whether it is in effect.
    pub(super) fn digests(&self) -> BTreeMap<String, String> {
        let good = self.files.iter().filter_map(|(name, file)| Some((name, file.in_effect.as_ref()?)));
        good.map(|(name, good)| (name.clone(), good.digest.clone())).collect_tree()
    }

    /// The state of each file.
    pub fn status(&self) -> Vec<FileStatus> {
        let status = |(name, file): (&String, &Arc<SourceFile>)| FileStatus {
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
