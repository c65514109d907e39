//! Finds the policies of a workload, and the workloads of a policy, without a look at any other.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::{Manifest, ManifestKey};
use incremental::Table;
use mesh::CollectTree as _;
use mesh::model::{Labels, Namespace, Workload};

use super::policies::{Level, Selection, Targets, has_label};
use super::stage::Stage;
use super::store::Store;
use crate::object::{IMPLIED_LABEL, by_age, reference_of};

/// An object that configures workloads, and those workloads.
#[derive(PartialEq)]
pub(crate) struct Policy {
    pub(crate) manifest: Manifest,
    pub(crate) selection: Selection,
}

/// Where a policy is entered. Without a namespace, it is for the workloads of all.
#[derive(Hash)]
enum Place<'a> {
    General(Option<&'a str>),
    /// One of the labels of its selector.
    Label(Option<&'a str>, (&'a str, &'a str)),
    Pod(&'a str),
}

impl Place<'_> {
    /// The policies, each with the labels that a workload must have.
    const POLICIES: Table<Self, (ManifestKey, Labels)> = Table::declare();
}

/// The workloads of each policy of [`Level::Workload`].
const SELECTED: Table<ManifestKey, String> = Table::declare();
/// The names of the labels under which the policies of a namespace, or (`None`) of the mesh, are entered.
const LABEL_NAMES: Table<Option<String>, String> = Table::declare();
/// The namespaces that have workloads.
const NAMESPACES: Table<(), Namespace> = Table::declare();

impl Store {
    /// `None` unless the object exists and configures workloads. The first call enters it into the index.
    pub(crate) fn policy(&self, key: &ManifestKey) -> Option<Arc<Policy>> {
        Targets::of(self.object(key)?)?;
        Arc::unwrap_or_clone(self.memo(Stage::Objects, key, |store, key| {
            let manifest = store.object(key)?;
            let mut findings = Vec::new();
            let selection = store.selection(&Targets::of(manifest)?, &reference_of(key.clone()), &mut findings);
            store.report(findings);
            store.index_policy(key, &selection);
            Some(Arc::new(Policy { manifest: manifest.clone(), selection }))
        }))
    }

    fn index_policy(&self, key: &ManifestKey, selection: &Selection) {
        let enter = |place, labels: &Labels| Place::POLICIES.write(&self.graph, &place, (key.clone(), labels.clone()));
        match selection {
            Selection::Pods(pods) => pods.iter().for_each(|pod| enter(Place::Pod(pod), &Labels::new())),
            Selection::Labels { namespace, labels } => match labels.first_key_value() {
                Some((name, value)) => {
                    // Through a memo, so that all policies share one row.
                    self.memo(Stage::Objects, &(namespace.clone(), name.clone()), |store, (namespace, name)| {
                        LABEL_NAMES.write(&store.graph, namespace, name.clone())
                    });
                    enter(Place::Label(namespace.as_deref(), (name, value)), labels);
                }
                None => enter(Place::General(namespace.as_deref()), labels),
            },
        }
    }

    /// Enters a workload into the index. Returns the policies that select it by its labels or by a target.
    pub(crate) fn index_workload(&self, key: &str, workload: &Workload) -> BTreeSet<ManifestKey> {
        let names = self.memo(Stage::Parts, &workload.namespace, |store, namespace| {
            NAMESPACES.write(&store.graph, &(), namespace.clone());
            [None, Some(namespace.to_string())].map(|scope| (LABEL_NAMES.all(&store.graph, &scope), scope))
        });
        let labels = workload.labels.iter().map(|(name, value)| (name.as_str(), value.as_str())).chain([IMPLIED_LABEL]);
        let places = labels.flat_map(|label| {
            let used = names.iter().filter(move |(names, _)| names.binary_search_by_key(&label.0, |it| it).is_ok());
            used.map(move |(_, scope)| Place::Label(scope.as_deref(), label))
        });
        let candidates =
            places.chain([Place::Pod(key)]).flat_map(|place| Place::POLICIES.unsorted(&self.graph, &place));
        let matching = candidates.filter(|it| it.1.iter().all(|(name, value)| has_label(workload, name, value)));
        let policies: BTreeSet<_> = matching.map(|it| it.0.clone()).collect_tree();
        policies.iter().for_each(|policy| SELECTED.write(&self.graph, policy, key.to_owned()));
        policies
    }

    /// The policies for all workloads of a namespace or (`None`) of the mesh, oldest first.
    pub(crate) fn general_policies(&self, namespace: Option<&str>) -> Arc<Vec<Arc<Policy>>> {
        self.memo(Stage::Merges, &namespace.map(str::to_owned), |store, namespace| {
            let keys = Place::POLICIES.all(&store.graph, &Place::General(namespace.as_deref()));
            let mut policies = Vec::from_iter(keys.iter().filter_map(|it| store.policy(&it.0)));
            policies.sort_by(|a, b| by_age(&a.manifest, &b.manifest));
            policies
        })
    }

    /// For a policy without a selector: the name of an older one of its kind and namespace.
    pub(crate) fn older_general_policy(&self, policy: &Policy) -> Option<String> {
        let Selection::Labels { namespace, labels } = &policy.selection else { return None };
        let all = labels.is_empty().then(|| self.general_policies(namespace.as_deref()))?;
        let oldest = all.iter().find(|it| it.manifest.kind() == policy.manifest.kind())?.manifest.key();
        (oldest != policy.manifest.key()).then_some(oldest.name)
    }

    /// The keys of the workloads that a policy applies to, sorted.
    pub(crate) fn selected_by(&self, policy: &Policy) -> Box<dyn Iterator<Item = String> + '_> {
        match policy.selection.level() {
            Level::Workload => {
                Box::new(SELECTED.all(&self.graph, &policy.manifest.key()).into_iter().map(Arc::unwrap_or_clone))
            }
            Level::Namespace => Box::new(self.workloads_in(policy.manifest.namespace()).map(|it| it.0.clone())),
            Level::Mesh => Box::new(self.workloads().iter().map(|it| it.0.clone())),
        }
    }

    /// The namespaces that have workloads, sorted.
    pub(crate) fn meshed_namespaces(&self) -> Vec<Arc<Namespace>> {
        NAMESPACES.all(&self.graph, &())
    }
}
