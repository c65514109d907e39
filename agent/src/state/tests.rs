//! The files in `golden/` have the form of the release that introduced each, and never change.

use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;
use crate::exports::signed_exports::SignedExports;
use crate::listeners::PortAssignments;
use crate::{facts, source};

/// The files that can gain fields. The other two are a number and a map of file names.
const EXTENSIBLE: [&str; 8] =
    ["exports", "history", "hub", "imports", "listeners", "refused-exports", "scope", "unused-addresses"];

fn all() -> impl Iterator<Item = &'static str> {
    EXTENSIBLE.into_iter().chain(["manifests", "revision"])
}

fn path(data_dir: &TempDir, name: &str) -> PathBuf {
    data_dir.path().join(format!("state/{name}.json"))
}

fn content(path: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(path).expect("readable")).expect("JSON")
}

fn golden(name: &str) -> Value {
    content(&Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("src/state/golden/{name}.json")))
}

fn data_dir(edit: impl Fn(&str, &mut Value)) -> TempDir {
    let directory = tempfile::tempdir().expect("a directory");
    std::fs::create_dir(directory.path().join("state")).expect("made");
    for name in all() {
        let mut json = golden(name);
        edit(name, &mut json);
        std::fs::write(path(&directory, name), json.to_string()).expect("written");
    }
    directory
}

/// Loads everything, and then stores it.
fn rewrite(directory: &TempDir, between: impl FnOnce()) -> Result<(), StateError> {
    let at = |name| path(directory, name);
    let facts = facts::load(directory.path())?;
    let exports = SignedExports::load(&at("exports"), "east".parse().expect("a name"))?;
    let files = source::restore(&at("manifests"))?;
    let ports: PortAssignments = read(&at("listeners"))?.expect("there");
    let revision: u64 = read(&at("revision"))?.expect("there");
    between();
    facts::save(directory.path(), Some(&Default::default()), &facts)?;
    exports.save()?;
    write(&at("refused-exports"), &exports.refused)?;
    write(&at("manifests"), &files.texts())?;
    write(&at("listeners"), &ports)?;
    write(&at("revision"), &revision)
}

#[test]
fn every_file_is_written_as_it_was_released() {
    let directory = data_dir(|_, _| ());
    let remove = || all().for_each(|name| std::fs::remove_file(path(&directory, name)).expect("removed"));
    rewrite(&directory, remove).expect("usable");
    all().for_each(|name| assert_eq!(content(&path(&directory, name)), golden(name), "{name}"));
}

#[test]
fn updates_count_on_top_of_the_released_files() {
    let directory = data_dir(|_, _| ());
    let at = |name| path(&directory, name);
    for name in ["export-updates", "import-updates", "manifest-updates"] {
        std::fs::write(at(name), golden(name).to_string()).expect("written");
    }

    let facts = facts::load(directory.path()).expect("usable");
    let imports = facts.accepted.members.values().flat_map(|member| &member.exports);
    let present = Vec::from_iter(imports.filter(|(_, fact)| fact.present).map(|(name, _)| name.to_string()));
    assert_eq!(present, ["default/reviews", "default/web"]);
    assert_eq!(facts.hub_facts.addresses.len(), 3);

    let signed = SignedExports::load(&at("exports"), "east".parse().expect("a name")).expect("usable");
    assert_eq!(signed.exports().iter().count(), 0);

    let texts = source::restore(&at("manifests")).expect("usable").texts();
    assert!(texts.contains_key("web.yaml") && !texts.contains_key("endpointslice.default.ratings-ratings-1.yaml"));
}

#[test]
fn fields_of_a_newer_release_are_kept() {
    let extend = |name: &str, json: &mut Value| {
        for pointer in ["", "/members/west", "/members/west/bundle", "/draining/west", "/awaited/west"] {
            if let Some(object) = json.pointer_mut(pointer).filter(|_| EXTENSIBLE.contains(&name)) {
                object["later"] = json!([1]);
            }
        }
    };
    let (directory, expected) = (data_dir(extend), data_dir(extend));
    rewrite(&directory, || ()).expect("usable");
    all().for_each(|name| assert_eq!(content(&path(&directory, name)), content(&path(&expected, name)), "{name}"));
}

#[test]
fn a_newer_version_of_any_file_is_neither_read_nor_replaced() {
    for name in all() {
        let directory = data_dir(|_, _| ());
        let file = path(&directory, name);
        let written = rewrite(&directory, || std::fs::write(&file, r#"{"version": 2}"#).expect("written"));
        for outcome in [written, rewrite(&directory, || panic!("{name} was read"))] {
            assert!(matches!(outcome, Err(StateError::Newer { path, .. }) if path == file), "{name}");
        }
        assert_eq!(content(&file), json!({"version": 2}));
    }
}
