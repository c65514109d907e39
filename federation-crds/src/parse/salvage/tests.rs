use serde_json::{Value, json};

use crate::Rejected;

const HEAD: &str = "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\n";

#[test]
fn only_a_direct_key_of_metadata_names_the_namespace() {
    for (metadata, expected) in [
        ("\n  annotations:\n    note: Blocks namespace batch\n  name: a\n  namespace: shop", Some("shop")),
        ("\n  annotations:\n    note: |\n      namespace: batch\n  name: a\n  namespace: shop", Some("shop")),
        ("\n  annotations:\n    note: \"open, namespace: batch\n  name: a\n  namespace: shop", Some("shop")),
        ("\n  labels:\n    name: x\n    namespace: x\n  name: a\n  namespace: shop", Some("shop")),
        (" {labels: {name: x, namespace: x}, name: a, namespace: shop}", Some("shop")),
        ("\n  name: a\n    namespace: shop", Some("shop")),
        ("\n  name: a\nnamespace: shop", Some("shop")),
        ("\n  name: a\n\tnamespace:shop", Some("shop")),
        ("\n  name: a\n  namespace shop", Some("shop")),
        ("\n  name: a\n  namspace: 'shop", Some("shop")),
        ("\n  name: a\n  labels:\n    namespace: x", Some("default")),
        ("\n  name: a\n  labels:\n  namespace: x\n  namespace: shop", None),
        (" {labels: {namespace: x, name: a, namespace: shop}", None),
        ("\n  name: a\n  ns: shop", None),
        ("\n  name: a\n  namesp", None),
    ] {
        let found = Rejected::of_text(&format!("{HEAD}metadata:{metadata}\nspec:\n  rules: [\n"));
        let found = Vec::from_iter(found.iter().map(|it| (it.namespace.as_str(), it.name.as_deref())));
        assert_eq!(found, Vec::from_iter(expected.map(|namespace| (namespace, Some("a")))), "{metadata}");
    }
}

fn list() -> Value {
    let policy = |namespace: &str, action: &str| {
        let metadata = json!({"labels": {"namespace": "x"}, "name": "p", "namespace": namespace});
        let spec = json!({"action": action, "rules": [{"to": [{"operation": {"paths": ["/"]}}]}]});
        json!({"apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy", "metadata": metadata, "spec": spec})
    };
    let items = [policy("a", "ALLOW"), policy("b", "DENY")];
    json!({"apiVersion": "v1", "items": items, "kind": "List", "metadata": {"resourceVersion": ""}})
}

#[test]
fn the_items_of_a_list_stay_apart_whichever_punctuation_is_missing() {
    let json = list().to_string();
    let flow = json.replace('"', "").replace(':', ": ");
    for text in [format!("{:#}", list()), json, flow, serde_saphyr::to_string(&list()).unwrap()] {
        for (index, _) in text.match_indices(['{', '}', '[', ']', ',', ':', '"', '-']) {
            let damaged = format!("{}{}", &text[..index], &text[index + 1..]);
            if crate::parse_untyped(&damaged, "").is_ok() {
                continue;
            }

            let found = Rejected::of_text(&damaged);
            assert!(!found.is_empty(), "the other item is intact: {damaged}");
            for Rejected { namespace, object, .. } in &found {
                let action = (namespace.as_str(), object["spec"]["action"].as_str());
                assert!(
                    matches!(action, ("a", Some("ALLOW") | None) | ("b", Some("DENY") | None)),
                    "{action:?}: {damaged}"
                );
            }
        }
    }
}

#[test]
fn each_item_of_a_list_with_an_error_is_read() {
    for text in [format!("{:#}", list()), list().to_string()] {
        for (right, wrong) in [("\"ALLOW\",", "\"ALLOW\""), ("\"/\"", "\"/"), ("]", "")] {
            let found = Rejected::of_text(&text.replacen(right, wrong, 1));
            let [allow, deny] = found.try_into().unwrap();

            assert_eq!((allow.namespace.as_str(), &allow.object["spec"]["action"]), ("a", &json!("ALLOW")));
            assert_eq!((deny.namespace.as_str(), &deny.object["spec"]), ("b", &list()["items"][1]["spec"]));
        }
    }
}

#[test]
fn any_text_is_scanned_without_a_panic() {
    let pieces =
        ["kind:", "metadata: ", "items:", "\n", " ", "- ", "{", "]", "}", ",", "\"", "'", "\\", "é", "|", "&", "#"];
    for number in 0..pieces.len().pow(4) {
        let text = String::from_iter((0..4).map(|place| pieces[number / pieces.len().pow(place) % pieces.len()]));
        for entry in super::tree::entries(&text) {
            assert!(text.get(entry.value).is_some(), "{text}");
        }
    }
    assert_eq!(Rejected::of_text(&"{a: [".repeat(10_000)), []);
}
