use std::collections::BTreeSet;
use std::sync::Arc;

use mesh::model::{ClusterName, Endpoint, MeshInfo, Namespace, Protocol, ServicePort, SpiffeId, TrustDomain};
use proptest::prelude::*;

use super::export_set::{ExportSet, SignedFact};
use super::planner::plan_exports;
use super::requested::RequestedExports;
use super::*;
use crate::compile::{Compiler, Sources};
use crate::outdated::Outdated;
use crate::source::{Content, Files};
use config::LocalCluster;
use config::local::LocalExport;

fn endpoint(pod: usize, account: &str, version: &str, ready: bool) -> Endpoint {
    let namespace = Namespace::new("default").unwrap();
    let identity = SpiffeId::new(TrustDomain::new("east.demo").unwrap(), namespace, account).unwrap();
    Endpoint {
        other_addresses: Vec::new(),
        plain_ports: Default::default(),
        pod_number: None,
        unmeshed_identity: None,
        weight: 1,
        name: format!("pod-{pod}"),
        address: [127, 0, 0, 1].into(),
        ports: BTreeMap::from([(80, 8080)]),
        identity: Some(identity),
        labels: BTreeMap::from([
            ("app".into(), "web".into()),
            ("version".into(), version.into()),
            ("pod".into(), pod.to_string()),
        ])
        .into(),
        locality: String::new(),
        ready,
        hostname: None,
    }
}

fn only_service(local: &mut LocalCluster) -> &mut LocalService {
    let name = local.services.keys().next().unwrap().clone();
    &mut local.services[&name]
}

fn local(endpoints: Vec<Endpoint>, exported: bool) -> LocalCluster {
    let service = LocalService {
        global: false,
        headless: false,
        addresses: Vec::new(),
        ports: vec![ServicePort { name: "http".into(), number: 80, protocol: Protocol::Http }],
        selector: BTreeMap::new(),
        endpoints,
        session_affinity: None,
        visible_to: Default::default(),
        traffic_distribution: None,
        node_local: false,
        export: exported.then(|| LocalExport {
            identifies_clients: false,
            has_global_addresses: false,
            needs_free_name: false,
            to_clusters: BTreeSet::new(),
            created_at: None,
            labels: BTreeMap::new(),
            annotations: BTreeMap::new(),
            unmeshed: Default::default(),
            has_routing: true,
        }),
        names: Default::default(),
    };
    LocalCluster { services: imbl::OrdMap::unit("default/web".parse().unwrap(), service), ..LocalCluster::default() }
}

fn unconfigured() -> ExportedConfigs {
    OrdMap::unit("default/web".parse().unwrap(), Arc::default())
}

fn by_default() -> BTreeSet<String> {
    ["app", "version"].map(str::to_owned).into()
}

fn requested(labels: BTreeSet<String>, local: &LocalCluster, configs: &ExportedConfigs) -> RequestedExports {
    let mut requested = RequestedExports::new(ClusterName::new("east").unwrap(), labels);
    requested.update(local, configs);
    requested
}

fn plan_at(requested: &RequestedExports, signed: &ExportSet, now: u64) -> Vec<ExportChange> {
    plan_exports(requested, signed, &Outdated::All, now)
}

fn plan(local: &LocalCluster, signed: &ExportSet) -> Vec<ExportChange> {
    plan_at(&requested(by_default(), local, &unconfigured()), signed, 1000)
}

/// The exports after the changes.
fn apply_changes(steps: Vec<ExportChange>, mut signed: ExportSet) -> ExportSet {
    for step in steps {
        match step {
            ExportChange::Publish { export, .. } => {
                let value = Export { serial: 7, ..export };
                signed.insert(name_of(&value).unwrap(), SignedFact { signed: Default::default(), value });
            }
            ExportChange::Withdraw(name) => drop(signed.remove(&name)),
        }
    }
    signed
}

fn published(steps: &[ExportChange]) -> (&Export, bool) {
    match steps {
        [ExportChange::Publish { export, only_counts }] => (export, *only_counts),
        other => panic!("expected one publication, got {other:?}"),
    }
}

#[test]
fn endpoints_become_groups_without_their_names() {
    let endpoints =
        vec![endpoint(1, "web", "v1", true), endpoint(2, "web", "v1", true), endpoint(3, "web", "v2", false)];
    let steps = plan(&local(endpoints, true), &ExportSet::default());
    let (export, only_counts) = published(&steps);
    assert!(!only_counts);
    let groups: Vec<_> = export.groups.iter().map(|group| (group.labels["version"].as_str(), group.healthy)).collect();
    assert_eq!(groups, [("v1", 2), ("v2", 0)]);
    assert!(export.groups.iter().all(|group| !group.labels.contains_key("pod") && group.meshed));
    assert_eq!(export.created_at, 1000);
}

#[test]
fn an_unexported_service_is_not_planned_and_a_withdrawn_one_is_removed() {
    assert!(plan(&local(vec![endpoint(1, "web", "v1", true)], false), &ExportSet::default()).is_empty());
    let signed = apply_changes(plan(&local(Vec::new(), true), &ExportSet::default()), ExportSet::default());
    assert_eq!(plan(&local(Vec::new(), false), &signed), [ExportChange::Withdraw("default/web".parse().unwrap())]);
    assert_eq!(plan(&LocalCluster::default(), &signed).len(), 1);
}

#[test]
fn counts_may_wait_but_not_to_or_from_zero() {
    let with = |ready: usize| {
        let endpoints = (0..3).map(|pod| endpoint(pod, "web", "v1", pod < ready)).collect();
        local(endpoints, true)
    };
    let signed = |ready| apply_changes(plan(&with(ready), &ExportSet::default()), ExportSet::default());
    assert!(published(&plan(&with(2), &signed(3))).1);
    assert!(!published(&plan(&with(0), &signed(3))).1);
    assert!(!published(&plan(&with(1), &signed(0))).1);
}

#[test]
fn the_date_of_an_export_stays() {
    let signed = apply_changes(plan(&local(Vec::new(), true), &ExportSet::default()), ExportSet::default());
    let later = plan_at(&requested(by_default(), &local(Vec::new(), true), &unconfigured()), &signed, 9999);
    assert!(later.is_empty());
}

proptest! {
    #[test]
    fn once_taken_a_plan_leaves_nothing_to_do(pods in prop::collection::vec((0..60_usize, 0..60_usize, any::<bool>()), 0..150)) {
        let endpoints: Vec<_> = pods
            .iter()
            .enumerate()
            .map(|(pod, (account, version, ready))| endpoint(pod, &format!("a{account}"), &format!("v{version}"), *ready))
            .collect();
        let wanted = local(endpoints, true);
        let signed = apply_changes(plan(&wanted, &ExportSet::default()), ExportSet::default());
        prop_assert!(plan(&wanted, &signed).is_empty());
        let export = signed.iter().next().unwrap().1;
        prop_assert!(export.groups.len() <= MAX_GROUPS);
        let accounts: BTreeSet<_> = pods.iter().map(|pod| pod.0).collect();
        if accounts.len() <= MAX_GROUPS {
            let healthy: u32 = export.groups.iter().map(|group| group.healthy).sum();
            prop_assert_eq!(healthy as usize, pods.iter().filter(|pod| pod.2).count());
        }
    }
}

#[test]
fn a_headless_export_names_its_ready_pods_and_others_name_none() {
    let with = |headless: bool| {
        let pods = [("v1", true), ("v2", false), ("v2", true)];
        let endpoints = (1..).zip(pods).map(|(pod, (version, ready))| endpoint(pod, "web", version, ready)).collect();
        let mut local = local(endpoints, true);
        only_service(&mut local).headless = headless;
        plan(&local, &ExportSet::default())
    };
    let (plain, headless) = (with(false), with(true));
    assert!(published(&plain).0.pods.is_empty());
    let (export, _) = published(&headless);
    let version = |pod: &api::trust::Pod| export.groups[pod.group as usize].labels["version"].clone();
    let pods: Vec<(String, String)> = export.pods.iter().map(|pod| (pod.name.clone(), version(pod))).collect();
    let expected = [("pod-1", "v1"), ("pod-3", "v2")].map(|(name, version)| (name.to_owned(), version.to_owned()));
    assert_eq!(pods, expected);
}

#[test]
fn a_recommended_label_is_published_only_in_place_of_app_or_version() {
    let mut pod = endpoint(1, "web", "v1", true);
    Arc::make_mut(&mut pod.labels).remove("app");
    Arc::make_mut(&mut pod.labels)
        .extend(["name", "version"].map(|key| (format!("app.kubernetes.io/{key}"), "shop".to_owned())));
    let keys =
        |chosen| groups::groups(&[&pod], &chosen, &Default::default()).remove(0).labels.into_keys().collect::<Vec<_>>();
    assert_eq!(keys(by_default()), ["app.kubernetes.io/name", "version"]);
    assert_eq!(keys(["pod".to_owned()].into()), ["pod"]);
}

#[test]
fn the_labels_that_form_groups_are_the_clusters_choice() {
    let local = local(vec![endpoint(1, "web", "v1", true), endpoint(2, "web", "v2", true)], true);
    let groups = |labels: &[&str]| {
        let labels = labels.iter().map(|label| (*label).to_owned()).collect();
        match plan_at(&requested(labels, &local, &unconfigured()), &ExportSet::default(), 1000).as_slice() {
            [ExportChange::Publish { export, .. }] => export.groups.clone(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!((groups(&["app", "version"]).len(), groups(&["app"]).len()), (2, 1));
    assert!(groups(&["pod"]).iter().all(|group| group.labels.len() == 1));
    assert!(groups(&[])[0].labels.is_empty());
}

#[test]
fn addresses_of_unmeshed_pods_leave_the_cluster_only_on_a_network_and_with_permission() {
    use config::local::Unmeshed;
    for (network, unmeshed, expected) in
        [(None, Unmeshed::Allow(None), 0), (Some("flat"), Unmeshed::Deny, 0), (Some("flat"), Unmeshed::Allow(None), 1)]
    {
        let plain = |pod, ready| Endpoint { identity: None, ..endpoint(pod, "web", "v1", ready) };
        let mut local = local(vec![plain(1, true), plain(2, false), endpoint(3, "web", "v1", true)], true);
        local.network = network.map(str::to_owned);
        let service = only_service(&mut local);
        (service.headless, service.export.as_mut().unwrap().unmeshed) = (true, unmeshed);
        let steps = plan(&local, &ExportSet::default());
        let [ExportChange::Publish { export, .. }] = &steps[..] else { panic!("{steps:?}") };
        assert_eq!((export.unmeshed_pods.len(), export.pods.len()), (expected, 1), "{network:?}");
    }
}

#[test]
fn merged_groups_keep_splits_apart_and_list_a_bounded_number_of_pods() {
    let pod = |number: usize| {
        let mut pod = endpoint(number, "web", &format!("v{number}"), true);
        Arc::make_mut(&mut pod.labels).insert("track".into(), if number < 100 { "canary" } else { "stable" }.into());
        pod
    };
    let pods: Vec<_> = (0..1000).map(pod).collect();
    let split = mesh::model::Split {
        name: "stable".into(),
        weight: 1,
        is_remainder: false,
        labels: [("track".into(), "stable".into())].into(),
    };
    let routing = config::ExportedRouting {
        routes: vec![mesh::model::ExportedRoute { splits: vec![split], ..Default::default() }],
        subsets: (0..50).map(|number| [("pod".into(), number.to_string())].into()).collect(),
        lists_pods: true,
        findings: Vec::new(),
    };
    let groups = groups::groups(&pods.iter().collect::<Vec<_>>(), &by_default(), &routing);
    let [others, stable] = &groups[..] else { panic!("{groups:?}") };
    assert_eq!((others.healthy, stable.healthy, stable.labels["track"].as_str()), (100, 900, "stable"));
    assert_eq!((others.excluded_labels.join(","), stable.excluded_labels.len()), ("track=stable".into(), 0));
    assert_eq!(others.hashed_pods.len() + stable.hashed_pods.len(), 256);
    assert!((5..60).contains(&others.hashed_pods.len()));
}

#[test]
fn an_export_neither_appears_nor_disappears_before_its_routes_are_compiled() {
    let local = local(Vec::new(), true);
    for signed in [ExportSet::default(), apply_changes(plan(&local, &ExportSet::default()), ExportSet::default())] {
        assert_eq!(plan_at(&requested(by_default(), &local, &OrdMap::new()), &signed, 0), []);
    }
}

/// The exported Service `web` sends a part of its requests to `canary`. Nothing refers to `other`.
fn cluster_with(change: impl FnOnce(String) -> String) -> (Arc<Content>, ExportedConfigs) {
    let service = |name: &str, selector: &str, address: &str| {
        format!(
            "---
{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, spec: {{selector: {selector}, ports: [{{name: http, port: 80}}]}}}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{name: {name}, labels: {{kubernetes.io/service-name: {name}}}}}
addressType: IPv4
ports: [{{name: http, port: 80}}]
endpoints: [{{addresses: [{address}]}}]
"
        )
    };
    let text = "
{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, metadata: {name: web}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec: {hosts: [web], http: [{route: [{destination: {host: web}, weight: 90}, {destination: {host: canary}, weight: 10}]}]}
"
    .to_owned()
        + &service("web", "{app: web}", "10.0.0.1")
        + &service("canary", "{app: web, track: canary}", "10.0.0.2")
        + &service("other", "{app: other}", "10.0.0.3");
    let mut files = Files::default();
    files.handle_scan(crate::source::tests::scan_of(&[("all.yaml", &change(text))]));
    let mesh = MeshInfo {
        mesh_id: "demo".parse().unwrap(),
        cluster: "east".parse().unwrap(),
        trust_domain: "east.demo".parse().unwrap(),
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let content = Arc::new(Content::of(&files, &mesh.trust_domain));
    let compiler = Compiler::new(Sources::new(mesh, Arc::clone(&content)), &mut |_| BTreeMap::new());
    (content, compiler.exported_configs().clone())
}

#[test]
fn an_export_is_built_again_when_a_service_changes_that_it_has_read() {
    for (old, new, expected) in [
        ("10.0.0.3", "10.0.0.9", &[][..]),
        ("10.0.0.1", "10.0.0.9", &[]),
        ("[10.0.0.1]}", "[10.0.0.1], conditions: {ready: false}}", &["default/web"]),
        ("track: canary", "track: beta", &["default/web"]),
        (
            "ServiceExport, metadata: {name: web}",
            "ServiceExport, metadata: {name: other}",
            &["default/other", "default/web"],
        ),
    ] {
        let (content, configs) = cluster_with(|text| text);
        let (next, next_configs) = cluster_with(|text| text.replace(old, new));
        assert_ne!(content.local, next.local, "{new}");

        let mut followed = requested(by_default(), &content.local, &configs);
        let changed = followed.update(&next.local, &next_configs);
        assert_eq!(Vec::from_iter(changed.iter().map(ToString::to_string)), expected, "{new}");

        let fresh = requested(by_default(), &next.local, &next_configs);
        assert_eq!(followed.among(&Outdated::All), fresh.among(&Outdated::All), "{new}");
    }
}
