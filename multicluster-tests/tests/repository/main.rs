//! Checks of the repository itself: module structure, dependencies and the manual. They start no mesh.

#![expect(clippy::expect_used, clippy::panic, reason = "helpers of a test fail the test by panicking")]

mod cycles;
mod docs_reference;
mod file_reads;
mod installed_configuration;
mod layering;
mod links;
mod root_namespace;
mod security_page;
mod sources;
mod stored_profile;
mod unused_dependencies;
