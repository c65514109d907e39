//! `isthmus.externalHosts`: the hosts that each namespace may export with a Service of type ExternalName.
//!
//! Anyone who can edit a namespace can create such a Service. Without this list, they could publish every server that
//! the gateways reach.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::Namespace;
use serde::Deserialize;
use serde_json::Value;

use super::field_reader::FieldReader;

const FORMAT: &str = "use a list such as [{namespace: shop, hosts: [db.example.com]}]";

/// The allowed hosts, by namespace.
pub type ExternalHosts = BTreeMap<Namespace, BTreeSet<String>>;

/// One element of the list.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Grant {
    namespace: Namespace,
    hosts: Vec<String>,
}

/// Reads the list. An invalid element allows nothing, and leaves the other elements in effect.
pub(super) fn read(value: &Value, path: &str, reader: &mut FieldReader) -> ExternalHosts {
    if !value.is_array() && !value.is_null() {
        reader.invalid(path, "is not a list", FORMAT);
    }

    let mut allowed = ExternalHosts::new();
    for (index, element) in value.as_array().into_iter().flatten().enumerate() {
        let path = format!("{path}[{index}]");
        match crate::typed_field::deserialize::<Grant>(&path, element) {
            Ok(grant) => allowed.entry(grant.namespace).or_default().extend(valid_hosts(grant.hosts, &path, reader)),
            Err(error) => reader.invalid(&error.path, &error.message, FORMAT),
        }
    }
    allowed
}

fn valid_hosts(hosts: Vec<String>, path: &str, reader: &mut FieldReader) -> Vec<String> {
    let mut valid = Vec::new();
    for (index, host) in hosts.into_iter().enumerate() {
        match federation_crds::external_host_name(&host) {
            Ok(()) => valid.push(host),
            Err(error) => reader.invalid(&format!("{path}.hosts[{index}]"), &error.message, &error.hint),
        }
    }
    valid
}
