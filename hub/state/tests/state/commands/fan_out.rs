//! Whom a change concerns in a large mesh.

use hub_state::{Audience, Projections, Update, Viewer};

use crate::commands::support::*;

#[test]
fn a_change_reaches_its_importers_only_and_costs_the_others_no_snapshot() {
    let mut state = versioned();
    let names: Vec<String> = (0..70).map(|number| format!("c{number}")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    names.iter().for_each(|name| member(&mut state, name));
    let start = state.revision();
    let mut projections = Projections::new(state.resources().clone(), start, 32 * 1024);
    let [importer, bystander] = ["c1", "west2"].map(|name| Viewer::Cluster(cluster(name)));
    for serial in 0..100 {
        let applied = write(&mut state, export("east", "a/a", serial, &["c1", "unknown"]));
        let concerned = projections.advance(applied.changes, applied.revision);
        assert_eq!(concerned, ["east", "c1"].map(|name| Audience::Member(cluster(name))).into());
    }
    assert_eq!(projections.update(&importer, start), None);
    assert_eq!(projections.update(&bystander, start), Some(Update::default()));

    // So many importers are woken together with everyone, who still see nothing of it.
    let applied = write(&mut state, export("east", "a/a", 100, &names));
    assert!(projections.advance(applied.changes, applied.revision).contains(&Audience::Everyone));
    assert_eq!(projections.update(&importer, applied.revision - 1).unwrap().put.len(), 1);
    assert_eq!(projections.update(&bystander, start), Some(Update::default()));
}
