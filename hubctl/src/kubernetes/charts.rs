//! Generates and tests the Helm charts in `deploy/charts`.
//!
//! A chart's objects, schema, defaults and README are generated from [`super::manifests`] and [`super::values`]. Its
//! templates only put the values into those objects, and `tests` compares the outcome with what `hubctl` applies.

mod generate;
mod tests;

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::manifests::{Gateways, Member, ServiceType};
use super::values::{ClusterValues, HubValues, to_yaml};
