//! Visibility of Services, their part in the clusterset, and the targets of those with type ExternalName.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::Kind;
use mesh::model::{
    Host, HostnameEndpoint, Labels, ObjectRef, Resolution, ServiceConfig, ServiceEntryConfig, ServiceName,
};

use super::destination_rule;
use crate::resolve::Resolved;
use crate::resolve::hosts::alias_target;

pub(super) fn configure(resolved: &Resolved<'_>, name: &ServiceName, config: &mut ServiceConfig) {
    config.visible_to = resolved.hosts.visibility(name).unwrap_or_default().into_owned();
    let external_name = resolved.services().get(name).and_then(|it| it.external_name.as_ref());
    config.alias = external_name.map(|it| alias_target(it, name, resolved));
    if let Some(Host::External(host)) = &config.alias {
        config.entry = Some(entry(name, host));
    }
    if let (Some(host), true) = (&config.alias, resolved.services().get(name).is_some_and(|it| it.is_exported)) {
        config.host_rules = destination_rule::of_exported_host(resolved, name, &host.text());
    }

    if resolved.needs_export_to_join(name) && resolved.imported().contains_key(name) {
        Arc::make_mut(config.clusters.get_or_insert_default()).exported_only = true;
    }
}

/// The endpoint of an external host, if no ServiceEntry defines it.
fn entry(name: &ServiceName, host: &str) -> ServiceEntryConfig {
    let host = HostnameEndpoint {
        host: host.to_owned(),
        ports: BTreeMap::new(),
        labels: Labels::new(),
        locality: String::new(),
        weight: 1,
    };
    let origin = ObjectRef {
        kind: Kind::Service.as_str().to_owned(),
        namespace: name.namespace().to_string(),
        name: name.name().to_owned(),
    };
    ServiceEntryConfig { hosts: vec![host], ..ServiceEntryConfig::new(origin, Resolution::Dns) }
}
