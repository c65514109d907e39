//! Merges the DestinationRules that one namespace has for a host.

use std::collections::BTreeSet;

use federation_crds::istio::{DestinationRule, destination_rule as crd};
use mesh::CollectTree as _;
use mesh::model::{HostPattern, Labels, Visibility};

use super::super::objects::{Notes, Object};
use super::super::traffic_policy::PolicyLevel;
use crate::finding::codes;

/// The rules of one host and namespace before compilation: levels are merged uncompiled, so that a subset inherits the
/// effective policy.
#[derive(Clone)]
pub(super) struct RuleGroup<'a> {
    /// The oldest DestinationRule in the group.
    pub(super) object: Object,
    pub(super) host: HostPattern,
    pub(super) visible_to: Visibility,
    /// As written. Istio does not merge a rule that has `*` with one that has the default.
    pub(super) export_to: BTreeSet<String>,
    pub(super) selector: Labels,
    pub(super) policy: Option<(Object, PolicyLevel<'a>)>,
    pub(super) subsets: Vec<(Object, String, &'a crd::Subset)>,
}

/// Namespace, host, `exportTo` and selector: rules are merged when all of these are equal.
pub(super) type MergeKey = (String, HostPattern, BTreeSet<String>, Labels);

impl<'a> RuleGroup<'a> {
    pub(super) fn of(object: Object, host: HostPattern, visible_to: Visibility, rule: &'a DestinationRule) -> Self {
        let spec = &rule.spec;
        let level = spec.traffic_policy.as_ref().map(|it| (it, "spec.trafficPolicy".to_owned()));
        let subset = |(index, it)| (object.clone(), format!("spec.subsets[{index}]"), it);
        let namespace = |name: &String| if name == "." { object.namespace.to_string() } else { name.clone() };
        Self {
            host,
            export_to: spec.export_to.iter().filter(|_| spec.workload_selector.is_none()).map(namespace).collect_tree(),
            visible_to,
            selector: spec.workload_selector.as_ref().map(|it| it.match_labels.clone()).unwrap_or_default(),
            policy: level.map(|level| (object.clone(), level)),
            subsets: spec.subsets.iter().enumerate().map(subset).collect(),
            object,
        }
    }

    pub(super) fn key(&self) -> MergeKey {
        (self.object.namespace.to_string(), self.host.clone(), self.export_to.clone(), self.selector.clone())
    }

    /// A newer rule that lists more namespaces is merged for the namespaces of this one, and stands alone for the others.
    pub(super) fn merge_wider(&mut self, newer: &mut Self, notes: &mut Notes<'_>) {
        if !newer.export_to.is_superset(&self.export_to) {
            return;
        }
        self.merge(newer.clone(), notes);
        if let Visibility::Namespaces(others) = &mut newer.visible_to {
            others.retain(|namespace| !self.visible_to.includes(namespace));
        }
    }

    /// A newer rule adds subsets that the older ones do not have, and its policy if they have none.
    pub(super) fn merge(&mut self, newer: Self, notes: &mut Notes<'_>) {
        let hint = format!("move all settings for the host into {}", self.object.reference);
        if let Some((owner, _)) = &self.policy
            && newer.policy.is_some()
        {
            let message = format!("{} is older and already has a traffic policy for the same host", owner.reference);
            notes.add(codes::OBJECT_WITHOUT_EFFECT, "spec.trafficPolicy", message, hint.clone());
        }
        self.policy = self.policy.take().or(newer.policy);
        for (owner, path, subset) in newer.subsets {
            match self.subsets.iter().find(|(_, _, known)| known.name == subset.name) {
                Some((older, ..)) => {
                    let message = format!("{} is older and already defines subset {:?}", older.reference, subset.name);
                    notes.add(codes::OBJECT_WITHOUT_EFFECT, format!("{path}.name"), message, hint.clone());
                }
                None => self.subsets.push((owner, path, subset)),
            }
        }
    }
}
