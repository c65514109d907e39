//! Checks the documentation: examples are valid and compile, tables match the code.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use config::analyze::codes;
use config::{Input, Severity, support};
use federation_crds::parse_manifests;
use mesh::model::{ClusterName, MeshId, MeshInfo, TrustDomain};

/// Environment variable that regenerates pages.
const WRITE: &str = "ISTHMUS_WRITE_DOCS";

fn docs() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs")
}

fn pages(directory: &Path) -> Vec<PathBuf> {
    let mut pages = Vec::new();
    for entry in std::fs::read_dir(directory).expect("the documentation").flatten() {
        let path = entry.path();
        if path.is_dir() {
            pages.extend(self::pages(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
    pages.sort();
    pages
}

/// The fenced blocks of YAML that hold objects of a cluster. An IstioOperator is input of `hubctl install`.
fn examples(text: &str) -> Vec<String> {
    let blocks = text.split("\n```yaml\n").skip(1).filter_map(|block| block.split("\n```").next());
    let objects = blocks.filter(|block| block.contains("apiVersion:") && !block.contains("kind: IstioOperator"));
    objects.map(|block| format!("{block}\n")).collect()
}

#[test]
fn every_example_is_valid_and_compiles() {
    let cluster = ClusterName::new("east").unwrap();
    let mesh_id = MeshId::new("demo").unwrap();
    let trust_domain = TrustDomain::of_cluster(&cluster, &mesh_id);
    let mesh = MeshInfo {
        mesh_id,
        cluster,
        trust_domain,
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let mut count = 0;
    for page in pages(&docs()) {
        let text = std::fs::read_to_string(&page).unwrap();
        for (number, example) in examples(&text).iter().enumerate() {
            let origin = format!("{} example {}", page.display(), number + 1);
            let manifests = parse_manifests(example, &origin).unwrap_or_else(|errors| panic!("{errors}"));
            let local = config::local::build(&config::Inventory::from_manifests(manifests.clone()), &mesh.trust_domain);
            let imported = BTreeMap::new();
            let input = Input { manifests: &manifests, local: &local, mesh: &mesh, imported: &imported };
            let found = config::compile(&input).findings;
            let unwanted = [codes::WITHOUT_EFFECT, codes::DEPRECATED, codes::NOT_COMPILED, codes::UNREACHABLE_RULE];
            let unwanted: Vec<_> = found.iter().filter(|finding| unwanted.contains(&finding.code)).collect();
            assert!(unwanted.is_empty(), "{origin}: {unwanted:#?}");
            count += manifests.len();
        }
    }
    assert!(count > 20, "only {count} objects in examples");
}

#[test]
fn every_kind_has_a_page_with_an_example() {
    for kind in support::kinds() {
        let mut name = String::new();
        for (index, letter) in kind.as_str().char_indices() {
            if index > 0 && letter.is_ascii_uppercase() {
                name.push('-');
            }
            name.push(letter.to_ascii_lowercase());
        }
        let page = docs().join("config").join(format!("{name}.md"));
        let text = std::fs::read_to_string(&page).unwrap_or_else(|error| panic!("{}: {error}", page.display()));
        assert!(
            examples(&text).iter().any(|example| example.contains(&format!("kind: {kind}\n"))),
            "{}",
            page.display()
        );
    }
}

/// Compares a generated page with the committed one, or writes it.
fn generated(page: &str, expected: &str) {
    let path = docs().join(page);
    if std::env::var_os(WRITE).is_some() {
        std::fs::write(&path, expected).unwrap();
    }
    let actual = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(
        actual == expected,
        "{page} is out of date; regenerate it with {WRITE}=1 cargo test --workspace --test config"
    );
}

#[test]
fn the_support_table_is_that_of_the_code() {
    generated("config/support.md", &support::document().unwrap_or_else(|wrong| panic!("{}", wrong.join("\n"))));
}

#[test]
fn the_table_of_codes_is_that_of_the_code() {
    let mut text = String::from(
        "# Analysis messages\n\n`hubctl analyze` and `hubctl fleet apply` report problems in configuration that \
         passes validation, such as a route to a\nsubset that does not exist. Each problem is reported as a \
         finding:\n\n```text\nError [IST0101] (VirtualService default/reviews) \
         spec.http[0].route[0].destination.subset: no DestinationRule for reviews defines subset \"v3\"\n  \
         hint: add the subset to spec.subsets of a DestinationRule for the host; until then, these requests get \
         503\n```\n\nWith `-o json`, each finding is an object with the keys `cluster`, `code`, `severity`, \
         `object`, `path`, `message` and\n`hint`.\n\n`hubctl analyze` exits with status 1 if a file is rejected \
         or a finding is an error, and with status 0 otherwise.\n`hubctl fleet apply` prints the findings and \
         still applies the objects; with `--strict`, it rejects them instead.\n\n## Codes\n\nCodes are stable. \
         Codes that start with `IST` are Istio's and keep Istio's names. Codes that start with `ISM` \
         are\nspecific to Isthmus.\n\nIstio's codes about injection, such as IST0102 and IST0103, do not apply to \
         Isthmus.\n\n<!-- Generated from crates/config/src/finding/codes.rs. To \
         regenerate:\nISTHMUS_WRITE_DOCS=1 cargo test --workspace --test config -->\n\n| Code | Name | Severity \
         | Description |\n|---|---|---|---|\n",
    );
    for info in codes::ALL {
        let severity = match info.severity {
            Severity::Info => "info",
            Severity::Warning => "warning",
            Severity::Error => "error",
        };
        text.push_str(&format!("| {} | {} | {severity} | {} |\n", info.code, info.name, info.meaning));
    }
    generated("reference/analysis.md", &text);
}
