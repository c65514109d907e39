//! Tests of how each configuration kind is parsed and validated, and of the CRDs.

mod advice;
mod crds;
mod files;
mod manifests;
mod refused;
mod security;
mod traffic_kinds;
