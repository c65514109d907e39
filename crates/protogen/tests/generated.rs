//! The committed code in `generated/` is that of the protobuf files in `proto/`. It is committed so that builds need not
//! compile the generator.

#![expect(clippy::expect_used, reason = "helpers of a test fail the test by panicking")]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use tonic_prost_build::Builder;

/// Set to write the files instead of comparing them.
const WRITE: &str = "ISTHMUS_WRITE_PROTOS";

#[test]
fn the_code_of_the_api_is_current() {
    check("api", tonic_prost_build::configure().btree_map("."));
}

#[test]
fn the_code_of_the_echo_server_is_current() {
    check("probe", tonic_prost_build::configure());
}

fn check(name: &str, generator: Builder) {
    let package = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(name);
    let committed = package.join("generated");
    let fresh = tempfile::tempdir().expect("a directory");
    let protos = package.join("proto");
    let files: Vec<_> = entries(&protos).iter().flat_map(|directory| entries(directory)).collect();
    let descriptors = protox::compile(files, [protos]).expect("the protobuf files are valid");
    generator.out_dir(fresh.path()).compile_fds(descriptors).expect("the code is generated");

    let expected = contents(fresh.path());
    if std::env::var_os(WRITE).is_some() {
        fs::remove_dir_all(&committed).expect("the old code is removed");
        fs::create_dir(&committed).expect("a directory");
        for (file, code) in &expected {
            fs::write(committed.join(file), code).expect("the code is written");
        }
    }
    assert!(
        contents(&committed) == expected,
        "crates/{name}/generated is out of date\nhint: run {WRITE}=1 cargo test --workspace --test generated"
    );
}

/// Sorted, because the order of the files is that of the generated items.
fn entries(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).expect("a directory");
    let mut paths: Vec<_> = entries.map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    paths
}

/// The text of each file, by its name.
fn contents(directory: &Path) -> BTreeMap<PathBuf, String> {
    let read = |path: PathBuf| {
        let name = path.file_name().expect("a file name").into();
        (name, fs::read_to_string(&path).expect("a text file"))
    };
    entries(directory).into_iter().map(read).collect()
}
