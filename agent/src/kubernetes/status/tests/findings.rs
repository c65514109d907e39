//! The condition `Findings` shows what `hubctl analyze` finds.

use mesh::model::MeshInfo;

use super::*;

const POLICY: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: no-admin, namespace: default, generation: 1}
spec: {selector: {matchLabels: {app: pay}}, action: DENY, rules: [{to: [{operation: {ports: ['8080']}}]}]}
";

/// A cluster with these objects, and one pod with the label `app`.
fn cluster(text: &str, app: &str) -> InForce {
    let (mesh_id, cluster) = ("demo".parse().expect("valid"), "east".parse().expect("valid"));
    let trust_domain = "east.demo".parse().expect("valid");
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
    let mut inventory = Inventory::from_manifests(parse_manifests(text, "test.yaml").expect("valid"));
    let labels = [("app".to_owned(), app.to_owned())].into();
    inventory
        .pods
        .insert("default/pod".to_owned(), config::Pod { labels: Arc::new(labels), meshed: true, ..Default::default() });
    let local = Arc::new(config::local::build(&inventory, &mesh.trust_domain));
    InForce { inventory: Arc::new(inventory.into()), local, mesh: Some(mesh), ..InForce::default() }
}

#[test]
fn a_policy_has_a_finding_while_it_selects_no_pod() {
    let known = &mut Conditions::new();
    for (app, expected) in [("web", "True IST0127"), ("pay", "False NoFindings"), ("web", "True IST0127")] {
        let found = changes(&cluster(POLICY, app), &[], known, 1);
        assert!(found[0].1[1].starts_with(&format!("Findings={expected} ")), "{found:?}");
    }
}

#[test]
fn a_misspelled_member_follows_both_the_objects_and_the_members() {
    let analyzer = Arc::default();
    let is_reported = |domain: &str, members: &[&str]| {
        let policy = POLICY
            .replace("rules: [{", &format!("rules: [{{from: [{{source: {{principals: [{domain}/ns/a/sa/a]}}}}], "));
        let trust_domains =
            members.iter().map(|it| (it.parse().unwrap(), format!("{it}.demo").parse().unwrap())).collect();
        let members = Arc::new(config::analyze::Members { trust_domains, is_complete: false });
        let in_force = InForce { members, analyzer: Arc::clone(&analyzer), ..cluster(&policy, "pay") };

        let analysis = analysis::analyze(&in_force, &mut Default::default(), std::time::UNIX_EPOCH);
        analysis.findings.iter().any(|it| it.code == config::analyze::codes::UNKNOWN_MEMBER)
    };

    assert!(!is_reported("north.demo", &["north"]));
    assert!(is_reported("norht.demo", &["north"]));
    assert!(is_reported("norht.demo", &["north"]), "nothing has changed");
    assert!(!is_reported("norht.demo", &["north", "norht"]));
    assert!(is_reported("norht.demo", &["north"]));
    assert!(!is_reported("north.demo", &["north"]));
}

#[test]
fn an_object_is_programmed_before_its_analysis_and_does_not_claim_to_have_no_findings() {
    let first = cluster(POLICY, "pay");
    let inputs = Inputs {
        in_force: &cluster(&POLICY.replace("generation: 1", "generation: 2"), "web"),
        analysis: &analysis::analyze(&first, &mut Default::default(), std::time::UNIX_EPOCH),
        refused: &BTreeMap::new(),
        local: &LocalCluster::default(),
        has_pod_range: false,
        signed_exports: &no_exports(),
        accepted: &Default::default(),
    };
    let generations = |known: &Conditions| -> Value {
        let conditions = plan(&inputs, outdated(&inputs, None), known, Timestamp::UNIX_EPOCH).remove(0).conditions;
        conditions.into_iter().map(|it| (it.type_, it.observed_generation)).collect()
    };
    let mut known = Conditions::new();
    assert_eq!(generations(&known), json!({"Programmed": 2}));
    changes(&first, &[], &mut known, 1);
    assert_eq!(generations(&known), json!({"Programmed": 2, "Findings": 1}));
}

#[tokio::test(start_paused = true)]
async fn findings_follow_the_objects_that_a_route_refers_to() {
    let (server, began) = (ApiServer::start(), Instant::now());
    server.put("virtualservices", json!({"metadata": {"name": "reviews", "namespace": "default", "generation": 1}}));
    let running = start(server.client());
    let service = "{apiVersion: v1, kind: Service, metadata: {name: reviews}, spec: {ports: [{port: 80}]}}";
    for (text, expected) in [(ROUTES.to_owned(), "True"), (format!("{ROUTES}---\n{service}"), "False")] {
        running.in_force.send_replace(Some(Arc::new(cluster(&text, "web"))));
        server.wait_for("the findings", |state| status(state, 1) == expected).await;
    }
    assert!(began.elapsed() < PAUSE);
    assert!(server.state().objects.values().all(|object| object["reason"] != "IST0118"));
}

#[test]
fn a_name_that_resembles_a_member_is_reported_for_stored_and_for_new_objects() {
    let policy = "{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, \
        metadata: {name: a, namespace: default, generation: 1}, spec: {importFrom: [wset, north]}}";
    let trust_domains = [("west".parse().expect("valid"), "west.demo".parse().expect("valid"))].into();
    let members = Arc::new(config::analyze::Members { trust_domains, is_complete: false });
    let in_force = InForce { members, ..cluster(policy, "pay") };

    let stored = analysis::analyze(&in_force, &mut Default::default(), std::time::UNIX_EPOCH).findings;
    let candidate = parse_manifests(policy, "test.yaml").expect("valid").remove(0);
    let found = in_force.findings_of(&candidate, &in_force.inventory);

    assert!(matches!(&found[..], [only] if only.hint.starts_with("did you mean west?")), "{found:?}");
    assert!(stored.contains(&found[0]));
}
