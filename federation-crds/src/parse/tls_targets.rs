//! The backends that the BackendTLSPolicies of a rejected text were meant to protect.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::served::parse_served;
use super::{documents, values};
use crate::manifest::{Kind, Manifest};

/// A Service or a ServiceEntry that must not get plain text.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TlsTarget {
    namespace: String,
    name: String,
    section: Option<String>,
    is_entry: bool,
}

impl TlsTarget {
    /// The targets in a text with any mistakes. Where even the syntax is wrong, every name in the document counts.
    pub fn all_in(text: &str) -> BTreeSet<Self> {
        let mut targets = BTreeSet::new();
        for document in documents::split(text) {
            let words = words_of(document.text);
            if !values_of(&words, "kind").any(is_policy_kind) {
                continue;
            }
            let read = values::objects(document.text).ok().and_then(|objects| {
                let policies = objects.iter().filter(|it| it["kind"].as_str().is_some_and(is_policy_kind));
                policies.map(Self::of_object).collect::<Option<Vec<_>>>()
            });
            targets.extend(read.map_or_else(|| Self::of_words(&words), |lists| lists.concat()));
        }
        targets
    }

    /// The targets of an object that is in effect.
    pub fn of_manifest(manifest: &Manifest) -> Vec<Self> {
        let policy = Some(manifest).filter(|it| it.kind() == Kind::BackendTlsPolicy);
        policy.and_then(|it| Self::of_object(&it.to_json().ok()?)).unwrap_or_default()
    }

    /// The same backend with all of its ports.
    #[must_use]
    pub fn whole(&self) -> Self {
        Self { section: None, ..self.clone() }
    }

    /// An invalid policy for the target, which therefore gets no traffic. `number` makes the policy's name unique.
    pub fn closing_policy(&self, number: usize) -> Option<Manifest> {
        let (group, kind) = if self.is_entry { ("networking.istio.io", "ServiceEntry") } else { ("", "Service") };
        let policy = json!({
            "metadata": {"namespace": self.namespace, "name": format!("in-a-rejected-file-{number}")},
            "spec": {"targetRefs": [{"group": group, "kind": kind, "name": self.name, "sectionName": self.section}]},
        });
        parse_served(Kind::BackendTlsPolicy, policy, "").ok()
    }

    fn of_object(policy: &Value) -> Option<Vec<Self>> {
        let target = |target: &Value| {
            Some(Self {
                namespace: policy["metadata"]["namespace"].as_str().unwrap_or("default").to_owned(),
                name: target["name"].as_str()?.to_owned(),
                section: target["sectionName"].as_str().map(str::to_owned),
                is_entry: target["kind"] == "ServiceEntry",
            })
        };
        policy.get("metadata")?;
        policy["spec"]["targetRefs"].as_array()?.iter().map(target).collect()
    }

    fn of_words(words: &[&str]) -> Vec<Self> {
        let namespace = values_of(words, "namespace").next().unwrap_or("default");
        let is_entry = values_of(words, "kind").any(|kind| kind == "ServiceEntry");
        let target =
            |name: &str| Self { namespace: namespace.to_owned(), name: name.to_owned(), section: None, is_entry };
        values_of(words, "name").map(target).collect()
    }
}

fn is_policy_kind(kind: &str) -> bool {
    crate::suggest::nearest(kind, Kind::ALL.iter().map(|kind| kind.as_str())) == Some(Kind::BackendTlsPolicy.as_str())
}

/// The keys and values of YAML or JSON, without comments and punctuation.
fn words_of(text: &str) -> Vec<&str> {
    let lines = text.lines().filter_map(|line| line.split('#').next());
    let words = lines.flat_map(|line| line.split(|it: char| !it.is_alphanumeric() && !['-', '.'].contains(&it)));
    words.filter(|word| !word.is_empty()).collect()
}

fn values_of<'a>(words: &[&'a str], key: &str) -> impl Iterator<Item = &'a str> {
    words.windows(2).filter(move |pair| pair[0] == key).map(|pair| pair[1])
}
