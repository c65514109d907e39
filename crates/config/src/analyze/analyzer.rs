//! Follows the findings of a cluster, with the same computations and records as the compiler (ADR 44).

use std::sync::Arc;

use federation_crds::{Manifest, credentials};
use mesh::model::Secret;

use super::checks;
use super::credentials::{KEY_PAIRS, rejected};
use super::excerpt::Gaps;
use super::members::{CheckedNames, KnownNames, Members};
use crate::compile::Compiler;
use crate::compile::configured::{Changed, Configured};
use crate::finding::{Finding, codes};
use crate::finding_set::FindingSet;
use crate::inventory::SharedInventory;
use crate::resolve::input::{Input, SharedInput};
use crate::resolve::stage::{Stage, Subject};
use crate::resolve::{Resolved, local};

/// A compiler that also runs the checks. A clone takes constant time.
#[derive(Debug, Clone)]
pub struct Analyzer {
    compiler: Compiler,
    input: SharedInput,
    gaps: Arc<Gaps>,
    members: Arc<Members>,
    /// The members are no input of the computations, so their check is kept here. It may be of an earlier input.
    checked_names: Option<CheckedNames>,
}

impl Analyzer {
    /// Analyzes a cluster. It shares what `compiler` has compiled of it.
    pub fn new(mut compiler: Compiler, input: SharedInput, gaps: Gaps) -> Self {
        compiler.update(&input);
        let mut analyzer = Self { compiler, input, gaps: Arc::new(gaps), members: Arc::default(), checked_names: None };
        analyzer.settle(&analyzer.compiler.store.subjects());
        analyzer
    }

    pub(super) fn of(input: &Input<'_>, gaps: &Gaps) -> Self {
        let input = input.into();
        Self::new(Compiler::new(&input), input, gaps.clone())
    }

    /// Sets the members with which the names of clusters and trust domains are compared. While they stay the same, later
    /// findings compare only the names in the objects that have changed since this call.
    #[must_use]
    pub fn with_members(mut self, members: Arc<Members>) -> Self {
        self.members = members;
        self.checked_names = (!self.members.is_complete).then(|| self.check_names());
        self
    }

    /// Checks what depends on the difference from the previous input.
    pub fn update(&mut self, input: SharedInput) {
        let (subjects, _) = self.compiler.take_input(&input);
        self.input = input;
        self.settle(&subjects);
    }

    /// All findings that need no other cluster's objects. `check` is as for [`check_key_pairs`](super::check_key_pairs).
    pub fn findings(&self, check: impl FnMut(&Secret) -> Result<(), String>) -> FindingSet {
        let mut all = self.configured().findings.clone();
        for finding in rejected(&KEY_PAIRS.unsorted(self.compiler.graph(), &()), check, &all) {
            all.add(Arc::new(finding));
        }
        self.check_names().findings().into_iter().for_each(|finding| all.add(Arc::new(finding)));
        all
    }

    /// Returns the findings that `candidate` would have if it were applied to `newest`. `analyzed` is the inventory
    /// from which the analyzer's input was built.
    ///
    /// Findings about Secrets and about missing pods are left out, because they do not show a mistake at that moment.
    /// An agent reads a Secret only once an object refers to it, and the pods of a Deployment in the same file start
    /// later.
    pub fn of_candidate(
        mut self,
        candidate: &Manifest,
        analyzed: &SharedInventory,
        newest: &SharedInventory,
    ) -> Vec<Finding> {
        let mut with = newest.clone();
        with.manifests.set(&candidate.key(), Some(candidate));
        let local = Arc::new(local::update(&self.input.local, analyzed, &with, &self.input.mesh.trust_domain));
        self.update(SharedInput { manifests: with.manifests, local, ..self.input.clone() });

        let secrets = credentials(candidate);
        let own = self.configured().findings.of(crate::reference_of(candidate.key()));
        let is_about_secret = |finding: &Finding| secrets.iter().any(|secret| secret.path == finding.path);
        let own = own.filter(|finding| !is_about_secret(finding) && !is_about_missing_pods(finding));
        own.cloned().chain(self.known_names().check(candidate)).collect()
    }

    /// The computations, for their statistics.
    pub fn graph(&self) -> &incremental::Graph {
        self.compiler.graph()
    }

    pub(super) fn configured(&self) -> &Configured {
        self.compiler.configured()
    }

    /// The findings without a check of key pairs, sorted. Those that the gaps explain are only remarks.
    pub(super) fn excused_findings(&self) -> Vec<Finding> {
        let mut findings = Vec::from_iter(self.configured().findings.iter().cloned());
        findings.extend(self.check_names().findings());
        self.gaps.excuse(&self.input.manifests, &mut findings);
        findings.sort();
        findings.dedup();
        findings
    }

    fn check_names(&self) -> CheckedNames {
        CheckedNames::new(self.checked_names.as_ref(), &self.input, &self.members, &self.known_names())
    }

    fn known_names(&self) -> KnownNames<'_> {
        let mut names = KnownNames::new(&self.members, &self.input.mesh, self.input.manifests.settings());
        if self.members.is_complete {
            let workloads = self.input.local.workloads.keys().filter_map(|key| self.configured().workload(key));
            names.partners.extend(workloads.flat_map(|it| &it.inbound.partner_domains).map(String::as_str));
        }
        names
    }

    fn settle(&mut self, subjects: &[Subject]) {
        for subject in subjects.iter().filter(|it| !matches!(it, Subject::Workload(_))) {
            let gaps = Arc::clone(&self.gaps);
            self.compiler
                .store
                .follow(Stage::Analysis, subject, move |store, it| checks::run(&Resolved::new(store), it, &gaps));
        }
        self.compiler.settle(subjects, &mut Changed::default());
    }
}

/// Whether a finding says that no pod has the labels of a selector or a subset.
fn is_about_missing_pods(Finding { code, path, .. }: &Finding) -> bool {
    let of_selector = path.starts_with("spec.selector") || path.starts_with("spec.workloadSelector");
    let matches_nothing = [codes::NO_MATCHING_WORKLOADS, codes::REFERENCED_RESOURCE_NOT_FOUND].contains(code);
    (of_selector && matches_nothing) || *code == codes::SUBSET_NOT_EVERYWHERE
}

/// The [findings](Analyzer::findings) of a cluster that does not change.
pub fn of_running_cluster(input: &Input<'_>, check: impl FnMut(&Secret) -> Result<(), String>) -> Vec<Finding> {
    Analyzer::of(input, &Gaps::default()).findings(check).iter().cloned().collect()
}
