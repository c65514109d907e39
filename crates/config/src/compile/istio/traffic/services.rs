//! Visibility of Services, and the targets of those with type ExternalName.

use std::collections::BTreeMap;

use federation_crds::Kind;
use mesh::model::{Host, HostnameEndpoint, Labels, ObjectRef, Resolution, ServiceEntryConfig, ServiceName};

use crate::compile::compiled::Compiled;
use crate::resolve::Resolved;
use crate::resolve::hosts::alias_target;

pub(super) fn compile(resolved: &Resolved<'_>, compiled: &mut Compiled) {
    for name in resolved.hosts.services() {
        let Some(visible_to) = resolved.hosts.visibility(name).filter(|it| !it.is_everywhere()) else { continue };
        compiled.services.entry(name.clone()).or_default().visible_to = visible_to.into_owned();
    }
    for (name, service) in &resolved.local.services {
        let Some(external_name) = &service.names.external_name else { continue };
        let target = alias_target(external_name, name, resolved.local);
        let config = compiled.services.entry(name.clone()).or_default();
        if let Host::External(host) = &target {
            config.entry = Some(entry(name, host));
        }
        config.alias = Some(target);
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
