//! Which mesh the clues select.

use super::*;

fn identity(roots: &str) -> Identity {
    Identity { mesh_id: Some("mesh".to_owned()), ..Identity::of_roots(roots.split_whitespace().map(str::to_owned)) }
}

fn contexts(names: &str) -> Vec<NamedContext> {
    let named = |name: &str| NamedContext { context: name.to_owned(), cluster: Some(name.to_owned()) };
    names.split_whitespace().map(named).collect()
}

/// A hub that was installed from here, after a rotation of its root.
fn prod() -> Mesh {
    Mesh {
        identity: identity("retired prod"),
        credential: Some("prod.json".into()),
        clusters: Clusters::Recorded(contexts("east west")),
        hub_contexts: vec!["east".to_owned()],
    }
}

fn tutorial() -> Mesh {
    let clusters = Clusters::Fleet("tutorial".into());
    Mesh { identity: identity("tutorial"), credential: Some("tutorial.json".into()), clusters, ..Mesh::default() }
}

fn joined(roots: &str, names: &str) -> Mesh {
    Mesh { identity: identity(roots), clusters: Clusters::Recorded(contexts(names)), ..Mesh::default() }
}

/// `source` is an option or a variable, and `roots` are those of what it names.
fn clue(source: &str, value: &str, roots: &str) -> Clue {
    let part = match source {
        "--operator" | "ISTHMUS_OPERATOR" => Part::Credential(value.into()),
        "--fleet" | "ISTHMUS_FLEET" => Part::Fleet(value.into()),
        "--installation" => Part::File(value.into()),
        _ => Part::Context(contexts(value).remove(0)),
    };
    let origin = if source.starts_with("--") { Origin::CommandLine } else { Origin::Environment };
    Clue { source: source.to_owned(), origin, identity: identity(roots), part }
}

fn selected(clues: &[Clue], known: &[Mesh]) -> (Option<String>, Clusters) {
    let mesh = select(clues, known).unwrap();
    (mesh.credential.map(|path| path.display().to_string()), mesh.clusters)
}

#[test]
fn the_only_mesh_is_selected_and_several_are_listed() {
    assert_eq!(select(&[], &[]).unwrap(), Mesh::default());
    assert_eq!(select(&[], &[prod()]).unwrap(), prod());

    for other in [tutorial(), joined("partner", "site")] {
        let message = select(&[], &[other, prod()]).unwrap_err().message;
        assert!(message.contains("--operator prod.json  (mesh mesh, the hub on east)"), "{message}");
        assert!(message.contains("--fleet tutorial") || message.contains("--context site"), "{message}");
    }
}

#[test]
fn a_credential_gets_only_the_clusters_of_its_own_root() {
    let known = [tutorial(), prod()];
    for (roots, clusters) in [
        ("prod", prod().clusters),
        ("retired", prod().clusters),
        ("tutorial", tutorial().clusters),
        ("elsewhere", Clusters::Unknown),
    ] {
        let clues = [clue("ISTHMUS_OPERATOR", "own.json", roots)];
        assert_eq!(selected(&clues, &known), (Some("own.json".to_owned()), clusters), "{roots}");
    }
}

#[test]
fn clusters_get_only_the_credential_of_their_own_root() {
    for (roots, credential) in [("retired", Some("prod.json".to_owned())), ("elsewhere", None), ("", None)] {
        let clues = [clue("--context", "north", roots)];
        assert_eq!(selected(&clues, &[prod()]), (credential, Clusters::Named(contexts("north"))), "{roots}");
    }
}

#[test]
fn an_option_overrides_a_variable_of_another_mesh() {
    let known = [tutorial(), prod()];

    let clues = [clue("ISTHMUS_OPERATOR", "own.json", "prod"), clue("--fleet", "tutorial", "tutorial")];
    assert_eq!(select(&clues, &known).unwrap(), tutorial());

    let clues = [clue("--operator", "prod.json", "prod"), clue("ISTHMUS_FLEET", "tutorial", "tutorial")];
    assert_eq!(select(&clues, &known).unwrap(), prod());

    let clues = [clue("ISTHMUS_FLEET", "tutorial", "tutorial"), clue("--context", "north", "")];
    assert_eq!(selected(&clues, &known), (None, Clusters::Named(contexts("north"))));
}

#[test]
fn clues_of_equal_rank_must_agree() {
    for clues in [
        [clue("--operator", "own.json", "prod"), clue("--fleet", "tutorial", "tutorial")],
        [clue("ISTHMUS_OPERATOR", "own.json", "prod"), clue("ISTHMUS_FLEET", "tutorial", "tutorial")],
        [clue("--context", "east", "prod"), clue("--context", "north", "elsewhere")],
        [clue("--installation", "hosts.yaml", ""), clue("--context", "east", "prod")],
        [clue("ISTHMUS_FLEET", "tutorial", "tutorial"), clue("ISTHMUS_CONTEXT", "north", "")],
    ] {
        let message = select(&clues, &[tutorial(), prod()]).unwrap_err().message;
        assert!(clues.iter().all(|clue| message.contains(&clue.source)), "{message}");
    }

    let across_a_rotation = [clue("--operator", "own.json", "prod"), clue("--context", "east", "retired")];
    assert!(select(&across_a_rotation, &[prod()]).is_ok());
}

#[test]
fn another_mesh_id_shows_another_mesh_without_a_root() {
    let mut file = clue("--installation", "hosts.yaml", "");
    file.identity.mesh_id = Some("staging".to_owned());

    assert!(select(&[clue("--operator", "own.json", "prod"), file], &[]).is_err());
}

#[test]
fn clusters_without_a_recorded_root_never_join_a_fleet() {
    let old = joined("", "north west");
    assert_eq!(selected(&[], &[prod(), old.clone()]).1, Clusters::Recorded(contexts("east west north")));
    assert_eq!(selected(&[], std::slice::from_ref(&old)), (None, old.clusters.clone()));

    let known = [tutorial(), old];
    assert!(select(&[], &known).is_err());
    assert_eq!(select(&[clue("--fleet", "tutorial", "tutorial")], &known).unwrap(), tutorial());
}

#[test]
fn clusters_are_tried_for_a_credential_from_after_a_rotation() {
    let clues = [clue("--operator", "own.json", "rotated")];
    assert_eq!(selected(&clues, &[joined("first", "north"), prod()]).1, Clusters::Recorded(contexts("north")));
}
