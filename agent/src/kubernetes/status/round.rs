//! The versions of the inputs that one round of writes has seen. Pure.

use std::collections::BTreeSet;
use std::sync::Arc;

use config::{LocalCluster, Severity};
use federation_crds::ManifestKey;
use mesh::model::changed_keys;

use super::in_force::InForce;
use super::plan::{Analysis, Inputs};
use super::warnings::{Warning, warnings};
use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::kubernetes::watch::Objects;

pub(super) struct Round {
    pub(super) in_force: Arc<InForce>,
    pub(super) analysis: Arc<Analysis>,
    pub(super) objects: Arc<Objects>,
    pub(super) local: Arc<LocalCluster>,
    pub(super) signed_exports: Arc<SignedExports>,
    pub(super) facts: Arc<RemoteFacts>,
}

impl Round {
    pub(super) fn inputs(&self) -> Inputs<'_> {
        let Self { in_force, analysis, objects, local, signed_exports, facts } = self;
        let has_pod_range = facts.hub_facts.pod_ranges.contains_key(signed_exports.cluster());
        Inputs {
            in_force,
            analysis,
            refused: &objects.refused,
            local,
            signed_exports,
            accepted: &facts.accepted,
            has_pod_range,
        }
    }

    /// One that was made again is among them: it has no conditions, although its name and generation may be the same.
    pub(super) fn deleted_since<'a>(&'a self, last: &'a Self) -> impl Iterator<Item = &'a ManifestKey> {
        let [old, new] = [last, self].map(|it| &it.in_force.inventory.manifests);
        let changed =
            new.changed_since(old).into_iter().chain(changed_keys(&last.objects.refused, &self.objects.refused));
        changed.filter(move |key| {
            let [before, after] = [old, new].map(|all| all.get(key)?.metadata().uid.as_ref());
            let exists = new.get(key).is_some() || self.objects.refused.contains_key(key);
            !exists || (before.is_some() && before != after)
        })
    }

    pub(super) fn may_have_other_warnings(&self, last: &Self) -> bool {
        self.in_force.findings != last.in_force.findings
            || self.analysis.findings != last.analysis.findings
            || self.objects.refused != last.objects.refused
            || self.facts.refused != last.facts.refused
    }

    pub(super) fn warnings(&self) -> BTreeSet<Warning> {
        // Most Services have an informational finding, which is no reason for a warning.
        let serious = self.analysis.findings.iter().filter(|finding| finding.severity != Severity::Info);
        warnings(self.in_force.findings.iter().chain(serious), &self.objects.refused, &self.facts.refused)
    }
}
