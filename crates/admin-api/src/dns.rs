//! The routes of the DNS shim.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::answer::Answer;
use crate::ordered_map::OrderedMap;
use crate::raw::Raw;
use crate::route::{Route, route};

route! {
    /// The names that the shim serves.
    GetView, "/debug/view", DnsView
}
route! {
    /// The size of the cache of upstream answers.
    GetCache, "/debug/cache", Cache
}
route! {
    /// Whether the name server of the shim's own pod resolves `clusterset.local`.
    GetPodResolver, "/debug/pod-resolver", PodResolver
}

/// What the shim would answer to a question.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Explain {
    /// The name. The shim rejects a query without it.
    pub name: Option<String>,
    /// The record type; `A` by default.
    pub record_type: Option<String>,
}

impl Route for Explain {
    const PATH: &'static str = "/debug/explain";
    type Document = Answer<Explanation>;

    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        Self { name: parameter("name").map(str::to_owned), record_type: parameter("type").map(str::to_owned) }
    }

    fn parameters(&self) -> Vec<(&'static str, String)> {
        let all = [("name", &self.name), ("type", &self.record_type)];
        all.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect()
    }
}

/// The shim's configuration.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DnsView {
    /// The agent's revision that the view reflects.
    pub revision: u64,
    /// The name of the cluster; null before the first contact with the agent.
    pub cluster: Option<String>,
    /// The time since the last contact with the agent; null while connected.
    pub age_ms: Option<u64>,
    /// The services that have names, by `<namespace>/<name>`.
    pub hosts: OrderedMap<Raw<HostEntry>>,
}

/// A [`mesh::model::HostEntry`]. No client reads its fields.
#[derive(Debug, Clone, Deserialize)]
pub struct HostEntry {}

impl From<&mesh::model::HostEntry> for Raw<HostEntry> {
    fn from(entry: &mesh::model::HostEntry) -> Self {
        Self::of_model(entry)
    }
}

/// The size of the cache.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Cache {
    /// The number of cached answers.
    pub entries: u64,
    /// Their total size.
    pub bytes: u64,
}

/// The result of a query to the pod's name server.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PodResolver {
    /// The name server, if the pod has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name_server: Option<IpAddr>,
    /// Why the zone does not resolve; null if it does.
    pub error: Option<String>,
}

/// An answer and its reasons.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Explanation {
    /// The name, in lower case and without the trailing dot.
    pub name: String,
    /// The record type, in upper case.
    #[serde(rename = "type")]
    pub record_type: String,
    /// The revision of the view.
    pub revision: u64,
    /// The name of the cluster; null before the first contact with the agent.
    pub cluster: Option<String>,
    /// The answer.
    pub decision: Raw<Decision>,
    /// The reasons, as sentences.
    pub because: Vec<String>,
}

/// The fields of a [`mesh::request::DnsDecision`] that clients read.
#[derive(Debug, Clone, Deserialize)]
pub struct Decision {
    /// What the shim answers.
    pub outcome: Outcome,
}

impl From<&mesh::request::DnsDecision> for Raw<Decision> {
    fn from(decision: &mesh::request::DnsDecision) -> Self {
        Self::of_model(decision)
    }
}

/// What the shim answers.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// These records.
    Records(Vec<Record>),
    /// Aliases, followed by the upstream answer for the last one.
    Follow {
        /// The CNAME records.
        aliases: Vec<Record>,
        /// The name that is forwarded.
        to: String,
    },
    /// Aliases that lead to no records.
    Dangling {
        /// The CNAME records.
        aliases: Vec<Record>,
        /// Whether the last name exists.
        exists: bool,
    },
    /// The zone's SOA record.
    #[serde(rename = "start")]
    Soa,
    /// The name has no records of the type.
    NoData,
    /// The name does not exist.
    NxDomain,
    /// The upstream answer.
    Forward,
    /// An outcome of a newer shim.
    #[serde(untagged)]
    Unknown(Value),
}

/// A resource record.
#[derive(Debug, Clone, Deserialize)]
pub struct Record {
    /// The owner name.
    pub name: String,
    /// The time to live, in seconds.
    pub ttl: u32,
    /// The type and content.
    pub data: RecordData,
}

/// The type and content of a record.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecordData {
    /// A or AAAA.
    Address(IpAddr),
    /// SRV.
    Port {
        /// The weight among the records of the name.
        weight: u16,
        /// The port of the target.
        port: u16,
        /// The host name of the target.
        target: String,
    },
    /// CNAME.
    Alias(String),
    /// PTR.
    Name(String),
    /// TXT.
    Text(String),
    /// A type of a newer shim.
    #[serde(untagged)]
    Unknown(Value),
}
