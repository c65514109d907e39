//! What is in effect as files change and agents restart.

use super::file::TOO_LARGE;
use super::*;
use crate::state::StateError;

const SERVICE: &str = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n";

pub(crate) fn scan_of(files: &[(&str, &str)]) -> Scan {
    Ok(files.iter().map(|(name, text)| ((*name).to_owned(), Arc::new(text.as_bytes().to_vec()))).collect())
}

fn scan(directory: &Path) -> Scan {
    Scanner::new(directory.to_owned()).scan()
}

#[test]
fn a_bad_file_keeps_its_previous_content_and_names_the_field() {
    let mut files = Files::default();
    files.handle_scan(scan_of(&[("a.yaml", SERVICE)]));
    let first = files.clone();
    files.handle_scan(scan_of(&[("a.yaml", SERVICE)]));
    assert_eq!(files, first);

    let bad = SERVICE.replace("port: 80", "port: eighty");
    files.handle_scan(scan_of(&[("a.yaml", &bad), ("b.yaml", &SERVICE.replace("web", "db"))]));
    assert_eq!(files.manifests().len(), 2);
    let status = files.status();
    let error = status[0].error.as_ref().expect("an error");
    assert!(error.contains("a.yaml") && error.contains("port"), "{error}");
    files.handle_scan(scan_of(&[("b.yaml", SERVICE)]));
    assert_eq!(files.manifests().len(), 1, "a removed file takes its objects away");
}

const TLS_POLICY: &str = "apiVersion: gateway.networking.k8s.io/v1\nkind: BackendTLSPolicy\n\
                          metadata: {name: tls, namespace: shop}\nspec:\n  \
                          targetRefs: [{group: '', kind: Service, name: web}]\n  \
                          validation: {hostname: a.test, wellKnownCACertificates: System}\n";

/// Whether an invalid BackendTLSPolicy keeps traffic away from `shop/web`.
fn is_closed(content: &Content) -> bool {
    content.inventory.manifests.iter().filter(|it| it.namespace() == "shop").any(|manifest| {
        let federation_crds::Manifest::BackendTlsPolicy(policy) = manifest else { return false };
        policy.spec.validation.is_none() && policy.spec.target_refs.iter().any(|it| it.name == "web")
    })
}

#[test]
fn a_new_backend_tls_policy_in_a_bad_file_closes_its_backend() {
    let mistakes = [
        ("hostname", "hostnam"),
        ("targetRefs", "targetRef"),
        ("TLSPolicy", "TlsPolicy"),
        ("/v1", "/v9"),
        ("web}]", "web]"),
        ("\n  validation", "\n\tvalidation"),
    ];
    let domain = "east.demo".parse().expect("valid");
    for (right, wrong) in mistakes {
        let bad = TLS_POLICY.replace(right, wrong);
        let mut files = Files::default();
        let mut content = Content::of(&files, &domain);
        // The second time, the file's previous policy stays in effect.
        for (text, expected) in [(bad.as_str(), true), (TLS_POLICY, false), (bad.as_str(), false)] {
            files.handle_scan(scan_of(&[("a.yaml", text)]));
            content = content.updated(&files, &domain).unwrap_or(content);
            assert_eq!(is_closed(&content), expected, "{text}");
        }
    }
}

/// The objects in effect; a substitute has a star.
fn in_effect(files: &Files) -> Vec<String> {
    let name = |it: &Manifest| format!("{}{}", it.key().name, if config::is_substitute(it) { "*" } else { "" });
    [files.manifests(), files.substitutes()].iter().flatten().map(name).collect()
}

#[test]
fn each_object_of_a_file_with_errors_has_its_own_last_valid_version() {
    let valid = UNREADABLE.replace("later: 1, other: 2", "");
    let second = UNREADABLE.replace("name: a", "name: b");
    let mut files = Files::default();
    for (documents, expected) in [
        (&[UNREADABLE, SERVICE][..], &["web", "a*"][..]),
        (&[&valid, &second], &["web", "a", "b*"]),
        (&[UNREADABLE, &second], &["web", "a", "b*"]),
        (&[&valid, UNREADABLE], &["web", "a", "a:0*"]),
        (&[&valid], &["a"]),
    ] {
        let text = documents.join("---\n");
        for _ in ["read", "restarted"] {
            files.handle_scan(scan_of(&[("a.yaml", &text)]));
            assert_eq!(in_effect(&files), expected, "{text}");
            files = Files::restore(files.texts());
            assert_eq!(files.lost(), []);
        }
    }
}

#[test]
fn an_invalid_mesh_config_that_a_release_recorded_is_not_lost() {
    let text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: istio, namespace: istio-system}\n\
                data: {mesh: 'outboundTrafficPolicy: {mode: REGISTRY}'}\n";
    let mut files = Files::restore([("a.yaml".to_owned(), text.to_owned())].into());
    files.handle_scan(scan_of(&[("a.yaml", text)]));
    assert_eq!((in_effect(&files), files.lost()), (vec!["istio*".to_owned()], Vec::new()));
}

#[test]
fn an_unreadable_directory_takes_nothing_away() {
    let mut files = Files::default();
    files.handle_scan(scan_of(&[("a.yaml", SERVICE)]));
    files.handle_scan(Err("gone".into()));
    assert_eq!(files.manifests().len(), 1);
    assert_eq!(files.status()[0].error.as_deref(), Some("gone"));
}

#[test]
fn what_was_good_before_a_restart_stays_in_force() {
    let mut files = Files::default();
    files.handle_scan(scan_of(&[("a.yaml", SERVICE)]));
    let mut restarted = Files::restore(files.texts());
    restarted.handle_scan(scan_of(&[("a.yaml", "kind: Nonsense")]));
    assert_eq!(restarted.manifests(), files.manifests());
}

/// A DENY policy with a rule that breaks an admission rule, and so misses the requests that it was meant for.
fn useless_denials() -> [String; 2] {
    let rules = ["to: [{operation: {paths: [/admin, '/{id}']}}]", "from: [{source: {principals: [batch]}}]"];
    rules.map(|rule| UNREADABLE.replace("later: 1, other: 2", rule))
}

#[test]
fn an_upgrade_takes_away_nothing_that_a_release_accepted() {
    for policy in useless_denials() {
        assert!(federation_crds::parse_manifests(&policy, "a.yaml").is_err());
        let mut files = Files::restore([("a.yaml".to_owned(), policy.clone())].into());

        for text in [policy.clone(), format!("{policy}---\n{SERVICE}")] {
            files.handle_scan(scan_of(&[("a.yaml", &text)]));
            assert!(in_effect(&files).contains(&"a".to_owned()) && !files.status()[0].is_rejected, "{text}");
            files = Files::restore(files.texts());
        }
    }
}

#[test]
fn a_new_or_edited_policy_must_pass_the_admission_rules() {
    let valid = UNREADABLE.replace("later: 1, other: 2", "to: [{operation: {methods: [POST]}}]");
    for policy in useless_denials() {
        let mut files = Files::default();
        for _ in ["read", "restarted"] {
            files.handle_scan(scan_of(&[("a.yaml", &format!("{policy}---\n{SERVICE}"))]));
            assert_eq!(in_effect(&files), ["web", "a*"]);
            assert_eq!(files.substitutes()[0].to_json().expect("JSON")["spec"]["rules"], serde_json::json!([{}]));
            files = Files::restore(files.texts());
        }

        files.handle_scan(scan_of(&[("a.yaml", &valid)]));
        let before = files.manifests();
        files.handle_scan(scan_of(&[("a.yaml", &policy)]));
        assert!(files.manifests() == before && files.status()[0].is_rejected);
    }
}

#[test]
fn a_chart_in_utf16_is_read_and_stays_when_the_file_grows_too_large() {
    let text = format!("\u{feff}apiVersion: apps/v1\nkind: Deployment\n---\n{SERVICE}");
    let mut files = Files::default();
    for content in [text.encode_utf16().flat_map(u16::to_le_bytes).collect(), TOO_LARGE.to_vec()] {
        files.handle_scan(Ok([("a.yaml".to_owned(), Arc::new(content))].into()));
        assert_eq!(files.manifests().len(), 1);
    }
    assert!(files.status()[0].error.as_ref().is_some_and(|error| error.contains("16 MiB")));
}

#[test]
fn of_an_object_in_two_files_the_first_counts() {
    let mut files = Files::default();
    files.handle_scan(scan_of(&[("a.yaml", SERVICE), ("b.yaml", SERVICE)]));
    assert_eq!(files.manifests().len(), 1);
    assert_eq!(files.duplicates(), ["Service default/web in b.yaml is ignored: it is already defined in a.yaml"]);
}

#[test]
fn content_that_follows_the_files_is_that_of_the_last_files() {
    let domain = "east.demo".parse().expect("valid");
    let other_port = SERVICE.replace("80", "81");
    let valid = UNREADABLE.replace("later: 1, other: 2", "");
    let mut files = Files::default();
    let mut content = Content::of(&files, &domain);
    for step in [
        &[("b.yaml", SERVICE), ("c.yaml", UNREADABLE)][..],
        &[("a.yaml", &other_port), ("b.yaml", SERVICE), ("c.yaml", UNREADABLE)],
        &[("b.yaml", SERVICE), ("c.yaml", UNREADABLE), ("d.yaml", &valid)],
        &[("c.yaml", UNREADABLE)],
        &[],
    ] {
        files.handle_scan(scan_of(step));
        content = content.updated(&files, &domain).expect("news");

        let all = config::Inventory::from_manifests([files.manifests(), files.substitutes()].concat());
        assert_eq!(*content.inventory, all.into(), "{step:?}");
    }
}

#[test]
fn only_manifests_are_read() {
    let directory = tempfile::tempdir().expect("directory");
    for (name, text) in [("a.yaml", SERVICE), ("b.txt", "x"), (".c.yaml", "x")] {
        std::fs::write(directory.path().join(name), text).expect("written");
    }
    let found = scan(directory.path()).expect("readable");
    assert_eq!(found.keys().map(String::as_str).collect::<Vec<_>>(), ["a.yaml"]);
}

#[test]
fn a_file_that_cannot_be_opened_keeps_its_objects_and_the_others_apply() {
    let directory = tempfile::tempdir().expect("directory");
    let path = directory.path().join("a.yaml");
    let mut files = Files::default();
    std::fs::write(&path, SERVICE).expect("written");
    files.handle_scan(scan(directory.path()));

    // Not even root can open a link to itself.
    std::fs::remove_file(&path).expect("removed");
    std::os::unix::fs::symlink(&path, &path).expect("linked");
    std::fs::write(directory.path().join("b.yaml"), SERVICE.replace("web", "db")).expect("written");
    files.handle_scan(scan(directory.path()));

    assert_eq!(files.manifests().len(), 2);
    let [broken, other] = files.status().try_into().expect("two files");
    assert!(
        broken.is_rejected && broken.error.is_some_and(|it| it.contains("a.yaml") && it.contains("cannot be read"))
    );
    assert_eq!(other.error, None);
}

#[test]
fn thousands_of_rejected_objects_are_matched_with_their_valid_versions() {
    let policies = |count: usize, template: &str| {
        String::from_iter((0..count).map(|number| template.replace("name: a", &format!("name: a{number}")) + "---\n"))
    };
    let mut files = Files::default();
    files.handle_scan(scan_of(&[("a.yaml", &policies(1000, &UNREADABLE.replace("later: 1, other: 2", "")))]));
    files.handle_scan(scan_of(&[("a.yaml", &policies(2000, UNREADABLE))]));

    assert_eq!((files.manifests().len(), files.substitutes().len()), (1000, 1000));
}

const UNREADABLE: &str = "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata: {name: a}\n\
                          spec: {action: DENY, rules: [{later: 1, other: 2}]}\n";

#[test]
fn of_a_stored_text_that_is_refused_now_the_rest_stays_until_the_file_is_mended() {
    let text = format!("{UNREADABLE}---\n{SERVICE}");
    for decision in [&[("a.yaml", SERVICE)][..], &[("a.yaml", "")], &[]] {
        let mut files = Files::restore([("a.yaml".to_owned(), text.clone())].into());
        for content in [text.as_str(), "kind: Nonsense"] {
            files.handle_scan(scan_of(&[("a.yaml", content)]));
            files = Files::restore(files.texts());
            let inventory = Content::of(&files, &"east.demo".parse().expect("valid")).inventory;
            let lost: Vec<_> = inventory.lost.iter().flat_map(|lost| &lost.object).map(ToString::to_string).collect();
            assert_eq!(lost, ["AuthorizationPolicy default/a"]);
            assert_eq!(inventory.manifests.iter().filter(|it| !config::is_substitute(it)).count(), 1);
        }
        files.handle_scan(scan_of(decision));
        assert_eq!(files.lost(), []);
    }
}

#[test]
fn a_damaged_record_stays_until_every_file_is_read() {
    let directory = tempfile::tempdir().expect("directory");
    let (manifests, record) = (directory.path().join("manifests"), directory.path().join("manifests.json"));
    let lost_at_start = || read_at_start(&manifests, &record, restore(&record).expect("it starts")).lost().len();
    std::fs::write(&record, r#"{"a.yaml": "apiV"#).expect("written");
    assert_eq!(lost_at_start(), 1, "the directory is missing");
    std::fs::create_dir(&manifests).expect("made");
    std::fs::write(manifests.join("a.yaml"), UNREADABLE).expect("written");
    std::fs::write(manifests.join("b.yaml"), SERVICE).expect("written");
    assert_eq!([lost_at_start(), lost_at_start()], [1, 1]);
    std::fs::remove_file(manifests.join("a.yaml")).expect("removed");
    assert_eq!(lost_at_start(), 0);
    std::fs::write(manifests.join("a.yaml"), UNREADABLE).expect("written");
    assert_eq!(lost_at_start(), 0, "the new record shows that it never was in force");
    std::fs::write(&record, r#"{"version": 2}"#).expect("written");
    assert!(matches!(restore(&record), Err(StateError::Newer { .. })));
}
