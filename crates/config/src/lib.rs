//! Compiles the manifests of one cluster into the configuration of its proxies.
//!
//! The crate is a pipeline of pure functions. Each stage depends only on the stages before it:
//!
//! 1. [`Inventory`] holds the objects and pods of a cluster, as a source hands them over.
//! 2. [`resolve`] builds the cluster's services, endpoints, workloads and exports ([`local::build`]), and follows the
//!    references between objects.
//! 3. [`compile()`] compiles the users' configuration (the kinds of Istio, the Gateway API and Isthmus) into the neutral
//!    model of `mesh`. A [`Compiler`] follows a cluster, and repeats only what has read a changed input (ADR 44).
//! 4. [`analyze`] checks a set of manifests as a whole.
//!
//! The agent compiles; `hubctl analyze` and `hubctl fleet apply` use the same functions.
//!
//! It does not fetch manifests. `federation_crds` parses and validates single objects, and [`read_manifests`] adds the
//! validation of MeshConfig.
//!
//! Invariants:
//! * Compilation is total: validated objects always compile, and configuration without effect is a [`Finding`].
//! * The order of the manifests does not matter. Where Istio prefers the older object, the creation time decides, then the
//!   name.
//! * Nothing is ignored silently.
//!
//! Start reading at [`compile()`].

// These modules depend on no stage.
mod auto_addresses;
pub mod finding;
mod finding_set;
mod gateway_status;
pub mod mesh_config;
mod object;
pub mod support;
pub mod typed_field;

// The stages, in order.
mod inventory;

pub mod resolve;

pub mod compile;

pub mod analyze;

pub use compile::compiled::{Compiled, Entries, SharedSecret};
pub use compile::configured::{Changed, Configured};
pub use compile::exported::{ExportedRouting, exported_routing};
pub use compile::secrets::read_secret;
pub use compile::{Compiler, compile, gateway_api};
pub use finding::{Code, Finding, Severity};
pub use finding_set::FindingSet;
pub use inventory::{
    Configuration, DeclaredSlices, Inventory, LostObject, Outline, Pod, SharedInventory, Slices, Substitute, Unread,
    is_route, is_substitute,
};
pub use mesh_config::read_manifests;
pub use object::{key_of, reference_of};
pub use resolve::gateway_labels::GATEWAY_ROLE_LABEL;
pub use resolve::host_names::host_names;
pub use resolve::input::{ImportedGroup, ImportedService, Input, SharedInput};
pub use resolve::local::{self, InvalidExport, LocalCluster, LocalExport, LocalService};
