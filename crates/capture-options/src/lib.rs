//! The settings of traffic capture, and the pod annotations that change them.
//!
//! The injector checks a pod's annotations with this crate, and the sidecar builds its ruleset from them, so both accept
//! the same annotations. It does no I/O.

mod annotations;
mod name_servers;
mod options;

pub use annotations::{AnnotationError, is_capture_annotation, read_annotations};
pub use name_servers::{DNS_PORT, SidecarNameServer, name_server_addresses, name_servers};
pub use options::{Backend, IncludeList, Interface, Options, OptionsError, Setting};
