//! The conditions of routes and rate limits on an HTTP request.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{ClaimMatch, StringMatch};
use crate::model::{Labels, Namespace};

/// Conditions that must all hold.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HttpMatch {
    /// Its name, for explain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The path without its query, as Envoy matches paths.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uri: Option<StringMatch>,
    /// `exact` and `prefix` of [`Self::uri`] ignore case.
    #[serde(default)]
    pub ignore_uri_case: bool,
    /// `http` or `https`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheme: Option<StringMatch>,
    /// Match on the HTTP method.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub method: Option<StringMatch>,
    /// The authority as the client wrote it, port included.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authority: Option<StringMatch>,
    /// By lower-case name. A match that is `Present` requires the header with any value.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, StringMatch>,
    /// Like `headers`, for the names in [`Self::IGNORED_HEADERS`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub literal_headers: BTreeMap<String, StringMatch>,
    /// Headers that must not match.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub without_headers: BTreeMap<String, StringMatch>,
    /// Claims of the verified token (`@request.auth.claims…` among the headers); only gateways see any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub claims: Vec<ClaimMatch>,
    /// Claims that must not match (among `withoutHeaders`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_claims: Vec<ClaimMatch>,
    /// Query parameters by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub query_params: BTreeMap<String, StringMatch>,
    /// The destination port.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// Labels of the client's workload.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub source_labels: Labels,
    /// Namespace of the client's workload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source_namespace: Option<Namespace>,
    /// Gateways that it is for; empty = those of `HostRoutes::gateways`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub gateways: BTreeSet<String>,
}

impl HttpMatch {
    /// Keys of `headers` that proxies up to version 0.4 ignore.
    pub const IGNORED_HEADERS: [&str; 4] = ["uri", "scheme", "method", "authority"];
}
