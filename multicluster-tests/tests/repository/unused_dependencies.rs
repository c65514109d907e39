//! Every dependency that a package names is used by its code.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use multicluster_tests::cargo_metadata;
use serde_json::Value;

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The names that packages have in code, by package name.
fn library_names(metadata: &Value) -> BTreeMap<&str, &str> {
    let is_library = |target: &&Value| items(&target["kind"]).any(|kind| kind == "lib" || kind == "proc-macro");
    let libraries = items(&metadata["packages"]).filter_map(|package| {
        let library = items(&package["targets"]).find(is_library)?;
        Some((package["name"].as_str()?, library["name"].as_str()?))
    });
    libraries.collect()
}

/// All Rust code below a directory, without that of packages inside it.
fn code(directory: &Path) -> String {
    let mut text = String::new();
    for entry in std::fs::read_dir(directory).expect("a directory").map(|entry| entry.expect("an entry").path()) {
        if entry.is_dir() && !entry.join("Cargo.toml").exists() && !entry.ends_with("target") {
            text += &code(&entry);
        } else if entry.extension().is_some_and(|extension| extension == "rs") {
            text += &std::fs::read_to_string(&entry).expect("a source file");
        }
    }
    text
}

/// Whether code has a path that begins with a crate, or imports it.
fn uses(code: &str, library: &str) -> bool {
    [format!("{library}::"), format!("use {library};"), format!("use {library} as ")].iter().any(|form| {
        code.match_indices(form.as_str()).any(|(at, _)| {
            let before = code[..at].chars().next_back();
            before.is_none_or(|before| !before.is_alphanumeric() && before != '_')
        })
    })
}

#[test]
fn no_package_names_a_dependency_that_it_does_not_use() {
    let metadata = cargo_metadata(&["--locked"]);
    let names = library_names(&metadata);
    let mut unused = Vec::new();
    for package in items(&metadata["packages"]).filter(|package| package["source"].is_null()) {
        let manifest = PathBuf::from(package["manifest_path"].as_str().expect("a path"));
        // The package `isthmus` compiles the binaries of other packages.
        let binaries = items(&package["targets"]).filter(|target| target["kind"][0] == "bin");
        let sources = binaries.map(|target| Path::new(target["src_path"].as_str().expect("a path")));
        let code: String = sources.chain([&*manifest]).map(|file| code(file.parent().expect("a directory"))).collect();
        // The key of cargo-machete, for dependencies that only generated code uses.
        let ignored = &package["metadata"]["cargo-machete"]["ignored"];
        for dependency in items(&package["dependencies"]) {
            let name = dependency["name"].as_str().expect("a name");
            let library = dependency["rename"].as_str().or(names.get(name).copied()).unwrap_or(name).replace('-', "_");
            if !uses(&code, &library) && !items(ignored).any(|ignored| ignored == name) {
                unused.push(format!("{}: {name}", manifest.display()));
            }
        }
    }
    assert!(unused.is_empty(), "unused, so remove them:\n{}", unused.join("\n"));
}
