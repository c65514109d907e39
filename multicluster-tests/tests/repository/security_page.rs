//! docs/development/security-tests.md names at least one test for each attack that it lists as prevented.

use std::collections::BTreeSet;
use std::fs::read_to_string;

use regex::Regex;

use crate::sources::{files, root};

/// The first line of each table of prevented attacks.
const TABLE_HEADER: &str = "| Prevented attack | Tests |";

/// Returns the names of all test functions of the repository.
fn test_functions() -> BTreeSet<String> {
    let test = Regex::new(r"#\[(?:tokio::)?test.*\]\s+(?:async )?fn (\w+)").expect("the pattern is valid");
    let sources = files(&["rs"]);
    sources.iter().flat_map(|(_, source)| test.captures_iter(source).map(|found| found[1].to_owned())).collect()
}

#[test]
fn every_prevented_attack_names_tests_that_exist() {
    let page = read_to_string(root().join("docs/development/security-tests.md")).unwrap();
    let tables: Vec<&str> = page.split("\n\n").filter(|block| block.starts_with(TABLE_HEADER)).collect();
    assert!(!tables.is_empty());
    assert_eq!(tables.len(), page.matches("\n### ").count(), "each compromised part needs a table");

    let existing = test_functions();
    let mut missing = Vec::new();
    for row in tables.iter().flat_map(|table| table.lines().skip(2)) {
        let last_cell = row.trim_end_matches('|').rsplit('|').next().unwrap();
        // Every second piece is between backticks.
        let named: Vec<&str> = last_cell.split('`').skip(1).step_by(2).collect();
        assert!(!named.is_empty(), "no test is named: {row}");
        missing.extend(named.into_iter().filter(|name| !existing.contains(*name)));
    }
    assert!(missing.is_empty(), "docs/development/security-tests.md names tests that do not exist: {missing:#?}");
}
