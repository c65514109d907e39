//! Checks the reference pages for configuration files, metrics and access logs. The pages are generated from the code;
//! `ISTHMUS_WRITE_DOCS=1` regenerates them.

mod access_log;
mod configuration;
mod metrics;
mod source;

/// Environment variable that regenerates pages.
const WRITE: &str = "ISTHMUS_WRITE_DOCS";
/// The instruction for regenerating the pages, which each page ends with.
const COMMAND: &str = "regenerate it with `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --test repository`";

/// Compares a generated page with the committed one, or writes it.
fn generated(page: &str, expected: &str) {
    let path = crate::sources::root().join("docs").join(page);
    if std::env::var_os(WRITE).is_some() {
        std::fs::write(&path, expected).expect("written");
    }
    let actual = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(actual == expected, "docs/{page} is out of date; {COMMAND}");
}

#[test]
fn the_configuration_page_is_that_of_the_code() {
    generated("reference/configuration.md", &configuration::page());
}

#[test]
fn the_metrics_page_is_that_of_the_code() {
    let page = metrics::page();
    for name in metrics::registered_names() {
        assert!(page.contains(&name), "{name} is not in the page: add its file to `SECTIONS`");
    }
    generated("reference/metrics.md", &page);
}

#[test]
fn the_access_log_page_is_that_of_the_code() {
    generated("reference/access-log.md", &access_log::page());
}
