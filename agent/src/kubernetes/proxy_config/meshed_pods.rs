//! The namespaces that have pods with a sidecar. Pure: a watch of those pods feeds it.

use std::collections::{BTreeMap, BTreeSet};

use kube::runtime::watcher::Event;
use kube::{Resource, ResourceExt as _};

/// Names of pods by namespace. No namespace is empty.
type Names = BTreeMap<String, BTreeSet<String>>;

/// It keeps only the names of the pods, which are many.
#[derive(Debug, Default)]
pub(super) struct MeshedPods {
    known: Names,
    /// What a new list contains so far.
    listing: Names,
}

impl MeshedPods {
    /// Applies an event, and returns the namespaces that may have got their first pod.
    pub(super) fn handle_event(&mut self, event: Event<impl Resource>) -> Vec<String> {
        match event {
            Event::Init => self.listing.clear(),
            Event::InitApply(pod) => add(&mut self.listing, &pod),
            Event::InitDone => {
                self.known = std::mem::take(&mut self.listing);
                return self.known.keys().cloned().collect();
            }
            Event::Apply(pod) => {
                let new = pod.namespace().filter(|namespace| !self.are_in(namespace));
                add(&mut self.known, &pod);
                return Vec::from_iter(new);
            }
            Event::Delete(pod) => remove(&mut self.known, &pod),
        }
        Vec::new()
    }

    /// Whether a namespace has such a pod.
    pub(super) fn are_in(&self, namespace: &str) -> bool {
        self.known.contains_key(namespace)
    }
}

fn add(names: &mut Names, pod: &impl Resource) {
    names.entry(pod.namespace().unwrap_or_default()).or_default().insert(pod.name_any());
}

fn remove(names: &mut Names, pod: &impl Resource) {
    let namespace = pod.namespace().unwrap_or_default();
    let Some(pods) = names.get_mut(&namespace) else { return };
    pods.remove(&pod.name_any());
    if pods.is_empty() {
        names.remove(&namespace);
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Pod;
    use serde_json::json;

    use super::*;

    fn pod(namespace: &str, name: &str) -> Pod {
        serde_json::from_value(json!({"metadata": {"namespace": namespace, "name": name}})).expect("a pod")
    }

    #[test]
    fn only_the_first_pod_of_a_namespace_is_news() {
        let mut pods = MeshedPods::default();
        let steps = [
            (Event::Apply(pod("shop", "a")), "shop", true),
            (Event::Apply(pod("shop", "a")), "", true),
            (Event::Apply(pod("shop", "b")), "", true),
            (Event::Delete(pod("shop", "a")), "", true),
            (Event::Delete(pod("shop", "b")), "", false),
            (Event::Apply(pod("shop", "c")), "shop", true),
            // A list counts once it is complete.
            (Event::Init, "", true),
            (Event::InitApply(pod("bank", "a")), "", true),
            (Event::InitDone, "bank", false),
        ];
        for (step, (event, news, is_in_shop)) in steps.into_iter().enumerate() {
            assert_eq!(pods.handle_event(event).concat(), news, "step {step}");
            assert_eq!(pods.are_in("shop"), is_in_shop, "step {step}");
        }
        assert!(pods.are_in("bank"));
    }
}
