//! What `hubctl` installs on Kubernetes is what the programs read.

use std::fmt::Debug;
use std::path::Path;

use serde_json::Value;

/// Hands each file of a ConfigMap among the stored manifests to the program that reads it.
fn check<T, E: Debug>(manifests: &str, config_map: &str, load: fn(&Path) -> Result<T, E>) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../hubctl/tests/manifests").join(manifests);
    let text = std::fs::read_to_string(path).expect("the stored manifests");
    let objects: Vec<Value> = serde_saphyr::from_multiple(&text).expect("YAML");
    let object = objects
        .iter()
        .find(|object| object["kind"] == "ConfigMap" && object["metadata"]["name"] == config_map)
        .expect("the ConfigMap");
    let directory = tempfile::tempdir().expect("a directory");
    for (name, text) in object["data"].as_object().expect("files") {
        let file = directory.path().join(name);
        std::fs::write(&file, text.as_str().expect("a text")).expect("written");
        load(&file).expect(name);
    }
}

#[test]
fn every_program_reads_the_configuration_that_it_gets() {
    check("hub.yaml", "hub", hub::Config::load);
    check("member.yaml", "agent", agent::Config::load);
    check("member.yaml", "gateway", gateway::Config::load);
    check("member.yaml", "istio-ingressgateway", gateway::Config::load);
    check("member.yaml", "dns", dns::Config::load);
}
