//! Documents of a newer agent: whatever manifests compile to can be read with an unknown field at every place.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use config::{Compiled, Input, Inventory};
use federation_crds::{Manifest, parse_manifests};
use mesh::model::{ClusterName, MeshId, MeshInfo, ServiceConfig, TrustDomain, WorkloadConfig, read_document};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// Pods that the examples of the documentation select.
const PODS: &str = "
apiVersion: v1
kind: Service
metadata: {name: reviews, namespace: default}
spec:
  selector: {app: reviews}
  ports: [{name: http, port: 9080}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: reviews-1
  namespace: default
  labels: {kubernetes.io/service-name: reviews}
  annotations: {isthmus.dev/meshed: 'true', isthmus.dev/pod-labels: 'app=reviews,istio=ingressgateway'}
addressType: IPv4
ports: [{name: http, port: 9080}]
endpoints: [{addresses: [10.0.0.1], targetRef: {kind: Pod, name: reviews-1, namespace: default}}]
";

/// Objects whose keys are data.
const MAPS: [&str; 13] = [
    "add",
    "headers",
    "labels",
    "listeners",
    "port_mtls",
    "ports",
    "query_params",
    "set",
    "source_labels",
    "subsets",
    "to",
    "without_headers",
    "workload_selector",
];

/// What serde says of a variant of an enum with a second key, which none ever has.
const SECOND_KEY: &str = "single key";

fn files(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).expect("the directory").map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = entries.filter(|path| path.extension().is_some_and(|found| found == extension)).collect();
    files.sort();
    files
}

fn compile(manifests: Vec<Manifest>) -> Compiled {
    let (cluster, mesh_id) = (ClusterName::new("east").unwrap(), MeshId::new("demo").unwrap());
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
    let local = config::local::build(&Inventory::from_manifests(manifests.clone()), &mesh.trust_domain);
    config::compile(&Input { manifests: &manifests, local: &local, mesh: &mesh, imported: &BTreeMap::new() })
}

/// The place of every object below a value, as a JSON pointer.
fn objects(value: &Value, at: &str) -> Vec<String> {
    let below: Vec<(String, &Value)> = match value {
        Value::Array(all) => all.iter().enumerate().map(|(index, value)| (index.to_string(), value)).collect(),
        Value::Object(all) => all.iter().map(|(key, value)| (key.clone(), value)).collect(),
        _ => return Vec::new(),
    };
    let name = at.rsplit('/').next().unwrap_or_default();
    let own = (value.is_object() && !MAPS.contains(&name)).then(|| at.to_owned());
    let escape = |name: &str| name.replace('~', "~0").replace('/', "~1");
    own.into_iter()
        .chain(below.iter().flat_map(|(name, value)| objects(value, &format!("{at}/{}", escape(name)))))
        .collect()
}

/// Reads the document once for each object in it, to which an unknown field is added, and returns how many there are.
fn check<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(config: &T) -> usize {
    let document = serde_json::to_value(config).unwrap();
    let (same, not_understood) = read_document::<T>(document.to_string().as_bytes()).unwrap();
    assert_eq!((&same, not_understood), (config, Vec::new()));
    let places = objects(&document, "");
    for place in &places {
        let mut newer = document.clone();
        let object = newer.pointer_mut(place).unwrap().as_object_mut().unwrap();
        object.insert("isthmus-9".to_owned(), json!({"moon": ["full"]}));
        match read_document::<T>(newer.to_string().as_bytes()) {
            Ok((_, not_understood)) => {
                let names_it = |text: &String| text.contains("isthmus-9") || text.contains(SECOND_KEY);
                let is_reported = not_understood.iter().any(names_it);
                assert!(is_reported, "{place}: {not_understood:?}\n{newer:#}");
            }
            Err(error) if error.to_string().contains(SECOND_KEY) => {}
            Err(error) => panic!("{place}: {error}\n{newer:#}"),
        }
    }
    places.len()
}

#[test]
fn every_document_is_read_with_an_unknown_field_at_every_place() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut sources: Vec<String> = Vec::new();
    for page in files(&root.join("docs/config"), "md") {
        let text = std::fs::read_to_string(page).unwrap();
        let blocks = text.split("\n```yaml\n").skip(1).filter_map(|block| block.split("\n```").next());
        sources.extend(blocks.filter(|block| block.contains("apiVersion:")).map(|block| format!("{block}\n")));
    }
    let released = files(&root.join("multicluster-tests/data/released/1db5370/manifests"), "yaml");
    sources.extend(released.iter().map(|path| std::fs::read_to_string(path).unwrap()));
    let (mut services, mut workloads) = (0, 0);
    for source in sources {
        let manifests =
            parse_manifests(&format!("{PODS}---\n{source}"), "test").unwrap_or_else(|errors| panic!("{errors}"));
        let compiled = compile(manifests);
        services += compiled.services.values().map(check::<ServiceConfig>).sum::<usize>();
        workloads += compiled.workloads.values().map(check::<WorkloadConfig>).sum::<usize>();
    }
    assert!(services > 100 && workloads > 100, "only {services} and {workloads} objects");
}
