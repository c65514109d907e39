//! docs/concepts/security.md names at least one test for each attack that it lists as prevented.

use std::collections::BTreeSet;
use std::fs::{read_dir, read_to_string};
use std::path::Path;

use regex::Regex;

/// The first line of each table of prevented attacks.
const TABLE_HEADER: &str = "| Prevented attack | Tests |";

/// Returns the names of the test functions in all Rust files under `root`, except in `target` and hidden directories.
fn test_functions(root: &Path) -> BTreeSet<String> {
    let test = Regex::new(r"#\[(?:tokio::)?test.*\]\s+(?:async )?fn (\w+)").expect("the pattern is valid");
    let mut names = BTreeSet::new();
    let mut directories = vec![root.to_path_buf()];
    while let Some(directory) = directories.pop() {
        for entry in read_dir(&directory).expect("the directory is readable") {
            let entry = entry.expect("the directory entry is readable");
            let name = entry.file_name().to_string_lossy().into_owned();
            if name == "target" || name.starts_with('.') {
                continue;
            }
            // `file_type` does not follow symbolic links, so the walk stays inside the repository.
            let file_type = entry.file_type().expect("the file type is readable");
            if file_type.is_dir() {
                directories.push(entry.path());
            } else if file_type.is_file() && name.ends_with(".rs") {
                let source = read_to_string(entry.path()).expect("the source file is readable");
                names.extend(test.captures_iter(&source).map(|found| found[1].to_owned()));
            }
        }
    }
    names
}

#[test]
fn every_cannot_names_tests_that_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let page = read_to_string(root.join("docs/concepts/security.md")).unwrap();
    let tables: Vec<&str> = page.split("\n\n").filter(|block| block.starts_with(TABLE_HEADER)).collect();
    assert!(!tables.is_empty());
    assert_eq!(tables.len(), page.matches("\n### ").count(), "each compromised part needs a table");

    let existing = test_functions(&root);
    let mut missing = Vec::new();
    for row in tables.iter().flat_map(|table| table.lines().skip(2)) {
        let last_cell = row.trim_end_matches('|').rsplit('|').next().unwrap();
        // Every second piece is between backticks.
        let named: Vec<&str> = last_cell.split('`').skip(1).step_by(2).collect();
        assert!(!named.is_empty(), "no test is named: {row}");
        missing.extend(named.into_iter().filter(|name| !existing.contains(*name)));
    }
    assert!(missing.is_empty(), "docs/concepts/security.md names tests that do not exist: {missing:#?}");
}
