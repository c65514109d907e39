//! Manifests as an operator has them: in files, and in the directories that agents read.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use config::analyze::{ClusterManifests, beside_rejected, rejected, substituted};
use config::{Substitute, read_manifests};
use federation_crds::{
    FILE_MAX, Kind, Manifest, ManifestError, ManifestKey, Purpose, Reading, decode, validate_manifest_set,
};
use hint::Hint;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, MeshId, MeshInfo, TrustDomain};
use serde_json::Value;

use crate::failure::unreadable_file;
use crate::output::note;

/// The text of a file, and its name in messages.
pub(crate) struct SourceText {
    pub(crate) source: String,
    pub(crate) text: String,
}

/// Reads files; `-` is standard input, a directory all manifests in it, as for `kubectl`.
pub(crate) fn read(files: &[PathBuf]) -> Result<Vec<SourceText>> {
    let mut texts = Vec::new();
    for path in files {
        if !path.is_dir() {
            texts.push(read_one(path)?);
            continue;
        }
        let inside = files_of(path);
        if inside.is_empty() {
            let hint = "pass files, or a directory with .yaml, .yml or .json files; subdirectories are not read";
            return Err(Hint::error(format!("there is no manifest in {}", path.display()), hint));
        }
        for path in inside {
            texts.push(read_one(&path)?);
        }
    }
    Ok(texts)
}

/// The manifests of a directory, in order.
fn files_of(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let manifests = entries.filter(|entry| federation_crds::is_manifest_name(&entry.file_name().to_string_lossy()));
    let mut files = Vec::from_iter(manifests.map(|entry| entry.path()));
    files.sort();
    files
}

/// The digest of each manifest file of a directory by its name, as an agent reports them.
pub(crate) fn digests(directory: &Path) -> BTreeMap<String, String> {
    let digest = |path: PathBuf| {
        let name = path.file_name()?.to_string_lossy().into_owned();
        Some((name, identity::root_hash(&std::fs::read(&path).ok()?)))
    };
    files_of(directory).into_iter().filter_map(digest).collect_tree()
}

/// Whether a manifest file of a directory may contain a word.
pub(crate) fn mentions(directory: &Path, word: &str) -> bool {
    let mut contents = files_of(directory).into_iter().filter_map(|path| std::fs::read(path).ok());
    contents.any(|bytes| decode(&bytes, "").map_or(true, |text| text.contains(word)))
}

/// Reads one file as text; `-` is standard input.
pub(crate) fn read_one(path: &Path) -> Result<SourceText> {
    let (source, input): (String, Box<dyn Read>) = if path == Path::new("-") {
        ("standard input".to_owned(), Box::new(std::io::stdin()))
    } else {
        let file = std::fs::File::open(path).map_err(|error| unreadable_file(path, &error))?;
        (path.display().to_string(), Box::new(file))
    };
    let mut bytes = Vec::new();
    // One byte more shows that it is too large, however large.
    input.take(FILE_MAX as u64 + 1).read_to_end(&mut bytes).with_context(|| format!("cannot read {source}"))?;
    let text = decode(&bytes, &source).map_err(|errors| refusal(&errors.0))?;
    Ok(SourceText { source, text })
}

/// Reads and validates the objects of all texts, or reports all their errors.
pub(crate) fn parse(texts: &[SourceText]) -> Result<Vec<Manifest>> {
    parse_each(texts, Purpose::Admit).into_manifests().map_err(|errors| refusal(&errors.0))
}

/// Reads all texts to their ends, and notes what is skipped. Of an object in two texts the first counts.
pub(crate) fn parse_each(texts: &[SourceText], purpose: Purpose) -> Reading {
    let each: Vec<Reading> = texts.iter().map(|text| read_manifests(&text.text, &text.source, purpose)).collect();
    let twice = validate_manifest_set(
        texts.iter().zip(&each).map(|(text, read)| (text.source.as_str(), read.manifests.as_slice())),
    );
    let (mut all, mut seen) = (Reading::default(), BTreeSet::new());
    for read in each {
        all.manifests.extend(read.manifests.into_iter().filter(|manifest| seen.insert(manifest.key())));
        all.others.extend(read.others);
        all.errors.extend(read.errors);
        all.rejected.extend(read.rejected);
        all.warnings.extend(read.warnings);
    }
    all.errors.extend(twice.err().into_iter().flat_map(|errors| errors.0));
    if !all.others.is_empty() {
        note(&format!("skipped objects that do not configure the mesh: {}", count_kinds(&all.others)));
    }
    all
}

/// `2 Deployment, 1 Namespace`.
fn count_kinds(objects: &[Value]) -> String {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    objects.iter().filter_map(|object| object["kind"].as_str()).for_each(|kind| *counts.entry(kind).or_default() += 1);
    counts.iter().map(|(kind, count)| format!("{count} {kind}")).collect::<Vec<_>>().join(", ")
}

/// The error that lists the mistakes in files.
pub(crate) fn refusal(errors: &[ManifestError]) -> anyhow::Error {
    let lines: Vec<String> = errors.iter().map(|error| format!("\n{error}")).collect();
    let count = if errors.len() == 1 { "1 error".to_owned() } else { format!("{} errors", errors.len()) };
    let hint = "fix the fields listed above; docs/config has a page for each kind";
    Hint::error(format!("rejected with {count}; nothing was changed:{}", lines.concat()), hint)
}

/// `newer` on top of `older`: an object of the same key is replaced.
pub(crate) fn overlay(older: Vec<Manifest>, newer: Vec<Manifest>) -> Vec<Manifest> {
    let replaced: BTreeSet<ManifestKey> = newer.iter().map(Manifest::key).collect_tree();
    let mut manifests: Vec<Manifest> =
        older.into_iter().filter(|manifest| !replaced.contains(&manifest.key())).collect();
    manifests.extend(newer);
    manifests
}

/// A cluster that consists of some files only.
pub(crate) fn single_cluster(manifests: Vec<Manifest>, others: &[Value]) -> Result<ClusterManifests> {
    Ok(ClusterManifests::of_files(unnamed_mesh()?, manifests, others))
}

/// The names of a cluster that is not part of a mesh.
pub(crate) fn unnamed_mesh() -> Result<MeshInfo> {
    let (cluster, mesh_id) = (ClusterName::new("local")?, MeshId::new("local")?);
    let trust_domain = TrustDomain::of_cluster(&cluster, &mesh_id);
    Ok(MeshInfo {
        mesh_id,
        cluster,
        trust_domain,
        roots: Vec::new(),
        bundle_serial: 0,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    })
}

/// Every object of a directory source, with `newer` on top. An object that the agent rejects is left out, and is a finding.
pub(crate) fn of_directory(mesh: MeshInfo, directory: &Path, newer: &[Manifest]) -> ClusterManifests {
    let (mut manifests, mut seen, mut found) = (Vec::new(), BTreeSet::new(), Vec::new());
    for path in files_of(directory) {
        let Ok(bytes) = std::fs::read(&path) else { continue };
        let origin = path.display().to_string();
        let read = match decode(&bytes, &origin) {
            // Only the agent knows which policies it has let in before.
            Ok(text) => read_manifests(&text, &origin, Purpose::Run).with_new_policies_admitted(|_| false),
            Err(errors) => Reading { errors: errors.0, ..Reading::default() },
        };

        found.extend(read.errors.iter().map(rejected));
        found.extend(read.rejected.iter().filter_map(substituted));
        found.extend(read.manifests.iter().filter(|_| !read.errors.is_empty()).map(|it| beside_rejected(it, &origin)));

        // The analysis of the other objects depends on MeshConfig, such as on its root namespace.
        let mesh_config = read.rejected.iter().filter(|it| it.kind == Kind::ConfigMap).filter_map(Substitute::of);
        let in_effect = read.manifests.into_iter().chain(mesh_config.map(|it| it.manifest));
        manifests.extend(in_effect.filter(|manifest| seen.insert(manifest.key())));
    }
    ClusterManifests::new(mesh, overlay(manifests, newer.to_vec())).with_found(found, newer)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn service(name: &str, port: u16) -> String {
        format!("apiVersion: v1\nkind: Service\nmetadata: {{name: {name}}}\nspec: {{ports: [{{port: {port}}}]}}\n")
    }

    fn text(source: &str, text: String) -> SourceText {
        SourceText { source: source.to_owned(), text }
    }

    #[test]
    fn a_directory_is_its_manifests() {
        let directory = tempfile::tempdir().expect("a directory");
        let at = |name: &str| directory.path().join(name);
        let refused = read(&[directory.path().to_owned()]).err().expect("it is empty").to_string();
        assert!(refused.starts_with("there is no manifest in "), "{refused}");
        for name in ["b.yml", "a.yaml", "c.json", ".hidden.yaml", "README.md"] {
            std::fs::write(at(name), name).expect("written");
        }
        let texts = read(&[directory.path().to_owned(), at("README.md")]).expect("read");
        let names: Vec<&str> = texts.iter().map(|text| text.text.as_str()).collect();
        assert_eq!(names, ["a.yaml", "b.yml", "c.json", "README.md"]);
    }

    #[test]
    fn all_errors_of_all_files_are_reported_at_once() {
        let texts = [
            text("a.yaml", service("web", 0)),
            text("b.yaml", format!("# head\n{}", service("db", 1).replace("spec", "spce"))),
        ];
        let message = crate::failure::describe(&parse(&texts).expect_err("refused"));
        assert!(message.starts_with("error: rejected with 2 errors; nothing was changed:\n"), "{message}");
        assert!(message.contains("\na.yaml:1 (document 1): Service default/web: spec.ports[0].port: "), "{message}");
        assert!(message.contains("\nb.yaml:1 (document 1): Service default/db: spce: unknown field"), "{message}");
        let twice = [text("a.yaml", service("web", 1)), text("b.yaml", service("web", 2))];
        assert!(
            crate::failure::describe(&parse(&twice).expect_err("refused"))
                .contains("the same object is already defined in a.yaml")
        );
    }

    #[test]
    fn a_newer_object_replaces_the_older_one() {
        let read = |name: &str, port| parse(&[text("x", service(name, port))]).expect("valid");
        let both = overlay([read("a", 1), read("b", 1)].concat(), read("a", 2));
        assert_eq!(both, [read("b", 1), read("a", 2)].concat());
    }
}
