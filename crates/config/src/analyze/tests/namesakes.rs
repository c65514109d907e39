//! Whether the Service `reviews` of `east` is part of the one that `west` exports.

use super::*;
use crate::analyze::analyzer::Analyzer;
use crate::analyze::{codes, imports};
use crate::resolve::input::Input;

const EXPORT: &str = "{apiVersion: multicluster.x-k8s.io/v1alpha1, kind: ServiceExport, metadata: {name: reviews}}";
const POLICY: &str =
    "{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {name: a}, spec: {mode: weighted}}";

fn mesh_config(value: &str) -> String {
    format!(
        "{{apiVersion: v1, kind: ConfigMap, metadata: {{name: istio, namespace: istio-system}}, \
         data: {{mesh: 'isthmus: {{clustersetEndpoints: {value}}}'}}}}"
    )
}

fn is_reported(clusters: &[ClusterManifests]) -> bool {
    lines(clusters, "east").contains(&format!("{} Service default/reviews", codes::OUTSIDE_CLUSTERSET))
}

fn is_left_out(clusters: &[ClusterManifests]) -> bool {
    let ClusterManifests { manifests, local, mesh, gaps, .. } = &clusters[0];
    let analyzer = Analyzer::of(&Input { manifests, local, mesh, imported: &imports(clusters, &mesh.cluster) }, gaps);

    let name: mesh::model::ServiceName = "default/reviews".parse().unwrap();
    let rules = analyzer.configured().services.get(&name).and_then(|config| config.clusters.clone());
    rules.is_some_and(|rules| rules.exported_only) && local.services[&name].export.is_none()
}

#[test]
fn a_service_is_left_out_and_reported_unless_something_declares_it_the_same() {
    let global = SERVICES.replace("{name: reviews, ", "{labels: {isthmus.dev/global: 'true'}, name: reviews, ");
    let [all, exported] = ["all", "exported"].map(mesh_config);

    for (case, in_east, expected) in [
        ("by default", vec![SERVICES], true),
        ("with a policy", vec![SERVICES, POLICY], true),
        ("exported only", vec![SERVICES, &exported], true),
        ("all", vec![SERVICES, &all], false),
        ("all, with a policy", vec![SERVICES, &all, POLICY], false),
        ("exported", vec![SERVICES, EXPORT], false),
        ("global", vec![&global], false),
        ("global, exported only", vec![&global, &exported], false),
    ] {
        let clusters = [cluster("east", &in_east), cluster("west", &[SERVICES, EXPORT])];
        assert_eq!([is_left_out(&clusters), is_reported(&clusters)], [expected; 2], "{case}");
    }
}

#[test]
fn an_import_counts_also_if_the_manifests_of_its_exporter_are_unknown() {
    let mut clusters = [cluster("east", &[SERVICES]), cluster("west", &[SERVICES])];
    assert!(!is_reported(&clusters));

    clusters[0].check_imports([&"default/reviews".parse().unwrap()]);
    assert!(is_reported(&clusters));
}
