//! Tests of the configuration compiler against the manual, recorded answers of Istio, and documents of newer agents.

#![expect(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail the test by panicking"
)]

mod costs;
mod docs;
mod istio_recording;
mod newer_documents;
mod shared_gateway;
mod views;
