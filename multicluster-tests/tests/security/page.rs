//! docs/concepts/security.md names a test for everything that a part cannot do.

use std::fs::read_to_string;
use std::path::Path;

use regex::Regex;

#[test]
fn every_cannot_names_tests_that_exist() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    let page = read_to_string(docs.join("concepts/security.md")).unwrap();
    let link = Regex::new(r"\[`(\w+)`\]\((\S+\.rs)\)").unwrap();
    let test = Regex::new(r"#\[(?:tokio::)?test.*\]\s+(?:async )?fn (\w+)").unwrap();
    let tables: Vec<_> = page.split("\n\n").filter(|block| block.starts_with("| cannot |")).collect();
    assert!(!tables.is_empty());
    assert_eq!(tables.len(), page.matches("\n### ").count(), "each part has its table");
    for row in tables.iter().flat_map(|table| table.lines().skip(2)) {
        assert!(link.is_match(row), "no test is named: {row}");
    }
    let exists = |named: &regex::Captures<'_>| {
        let source = read_to_string(docs.join("concepts").join(&named[2])).unwrap_or_default();
        test.captures_iter(&source).any(|found| found[1] == named[1])
    };
    let missing: Vec<_> = link.captures_iter(&page).filter(|named| !exists(named)).map(|it| it[0].to_owned()).collect();
    assert!(missing.is_empty(), "docs/concepts/security.md names tests that do not exist: {missing:#?}");
}
