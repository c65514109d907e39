//! The single entry point: compiles all manifests of a cluster into the configuration of its proxies.
//!
//! `istio`, [`gateway_api`] and `responses` each compile their own kinds and do not import each other. The other modules
//! hold what they share, and the limits on the result.

pub(crate) mod compiled;
pub(crate) mod configured;
pub mod exported;
mod failing;
pub mod gateway_api;
pub(crate) mod istio;
mod json_size;

mod pod_listeners;
mod proxy_protocol;
mod request_limits;
mod responses;
pub(crate) mod secrets;
mod size_limit;
pub(crate) mod steps;
mod unprotected;
mod widen;
pub(crate) mod workload;

use crate::resolve::input::{Input, SharedInput};
use crate::resolve::stage::Subject;
use crate::resolve::store::Store;
use compiled::Compiled;
use configured::{Changed, Configured};
use size_limit::RuleSizes;

/// Compiles the configuration of a cluster. It never fails and does not depend on the order of the manifests.
pub fn compile(input: &Input<'_>) -> Compiled {
    Compiler::new(&input.into()).configured.to_compiled()
}

/// Follows a cluster. A clone takes constant time, and can then follow other changes.
#[derive(Debug, Clone)]
pub struct Compiler {
    pub(crate) store: Store,
    configured: Configured,
    sizes: RuleSizes,
}

impl Compiler {
    /// Compiles everything.
    pub fn new(input: &SharedInput) -> Self {
        let mut compiler =
            Self { store: Store::new(input), configured: Configured::default(), sizes: RuleSizes::default() };
        compiler.settle(&compiler.store.subjects(), &mut Changed::default());
        compiler
    }

    /// Compiles what depends on the difference from the previous input.
    pub fn update(&mut self, input: &SharedInput) -> Changed {
        let (subjects, mut changed) = self.take_input(input);
        self.settle(&subjects, &mut changed);
        self.configured.add_members(&mut changed);
        changed
    }

    /// The result for the newest input.
    pub fn configured(&self) -> &Configured {
        &self.configured
    }

    /// The computations, for their statistics.
    pub fn graph(&self) -> &incremental::Graph {
        &self.store.graph
    }

    /// Returns the subjects that may have come or gone, and the results that were discarded.
    pub(crate) fn take_input(&mut self, input: &SharedInput) -> (Vec<Subject>, Changed) {
        if self.store.has_settings_of(input) {
            return (self.store.update(input), Changed::default());
        }
        self.store = Store::new(input);
        (self.store.subjects(), std::mem::take(&mut self.configured).keys())
    }

    pub(crate) fn settle(&mut self, subjects: &[Subject], changed: &mut Changed) {
        for subject in subjects {
            steps::follow(&self.store, subject, &self.sizes);
        }
        for change in self.store.graph.settle(&self.store) {
            self.configured.apply(change, changed);
        }
    }
}
