//! Compiles the manifests of one cluster into the configuration of its proxies.
//!
//! All functions are pure. [`local::build`] reads the cluster's services, endpoints, workloads and exports, [`resolve`]
//! follows the references between objects, [`compile()`]
//! compiles the users' configuration (the kinds of Istio, the Gateway API and Isthmus) into the neutral model of `mesh`, and
//! [`analyze`] checks a set of manifests as a whole. The agent compiles; `hubctl analyze` and `hubctl fleet apply` use the
//! same functions.
//!
//! It does not parse manifests (`federation_crds` reads and validates single objects) and does not fetch them.
//!
//! Invariants:
//! * Compilation is total: validated objects always compile, and configuration without effect is a [`Finding`].
//! * The order of the manifests does not matter. Where Istio prefers the older object, the creation time decides, then the
//!   name.
//! * Nothing is ignored silently.
//!
//! Start reading at [`compile()`].

pub mod analyze;
mod auto_addresses;
pub mod compile;
mod compiled;
pub mod finding;
pub mod gateway_api;
mod gateway_status;
pub mod gateways;
pub mod incremental;
mod input;
mod inventory;
mod json_size;
pub mod local;
mod memo;
pub mod mesh_config;
mod object;
mod pod_listeners;
pub mod resolve;
mod responses;
mod security;
mod size_limit;
pub mod support;
mod telemetry;
mod traffic;
pub mod typed_field;

pub use compile::compile;
pub use compiled::{Compiled, SharedSecret};
pub use finding::{Code, Finding, Severity};
pub use input::{ImportedGroup, ImportedService, Input};
pub use inventory::{Configuration, Inventory, LostObject, Outline, Pod, SharedInventory, Slices, Unread, is_route};
pub use local::{InvalidExport, LocalCluster, LocalExport, LocalService};
pub use object::{key_of, reference_of};
pub use resolve::gateways::GATEWAY_ROLE_LABEL;
